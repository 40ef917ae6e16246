/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The cluster map: the state of the root group, and the commands that change it. No I/O and no clock. */
#ifndef PORCUPINED_CLUSTER_PLACEMENT_MAP_H
#define PORCUPINED_CLUSTER_PLACEMENT_MAP_H

#include "porcupined/cluster/placement/record.h"
#include "porcupined/mail/value/version.h"
#include "tools/lib/keel/buffer.h"

#define CLUSTER_NODES_MAX 1024
#define CLUSTER_TOKENS_MAX 32
#define CLUSTER_BUCKETS 4096
#define CLUSTER_REPLICAS_MAX 9 /* of one group, in any state */
#define CLUSTER_STEPS_MAX 128
#define CLUSTER_DIGEST_SIZE 32
#define CLUSTER_NAME_SIZE 256
#define CLUSTER_ZONE_SIZE 64
#define CLUSTER_ADDRESS_SIZE 264
#define CLUSTER_KEY_AUTHORITY "ca" /* the record with the CA, once it has been replaced */
#define CLUSTER_FOUNDER_ID 1
#define CLUSTER_ROOT_GROUP 1
#define CLUSTER_FIRST_GROUP 2 /* the shard that a cluster starts with */

struct cluster_node {
	uint64_t id;                      /* the root group's index at which it joined */
	bool leaving;                     /* is to lose its replicas, and then its membership */
	bool draining;                    /* is to lose its replicas, and stays a member */
	bool replaced;                    /* has been silent for too long; like draining, until it returns */
	bool tiebreaker;                  /* votes and keeps a journal, but has no store; never changes */
	uint16_t version;                 /* the greatest that it supports; see mail/value/version.h */
	uint8_t key[CLUSTER_DIGEST_SIZE]; /* SHA-256 of its public key */
	char name[CLUSTER_NAME_SIZE];
	char host[CLUSTER_NAME_SIZE];       /* in its SMTP greeting */
	char address[CLUSTER_ADDRESS_SIZE]; /* HOST:PORT for peers */
	char zone[CLUSTER_ZONE_SIZE];       /* "" is a zone of its own */
};

struct cluster_token {
	uint8_t digest[CLUSTER_DIGEST_SIZE]; /* SHA-256 of its secret */
	uint64_t expires;                    /* Unix seconds */
	uint64_t issuer;                     /* a node of the map, or 0 if unknown; not part of a command */
};

/* The values are stored. A node keeps a replica for as long as the map lists it, in whichever state. */
enum cluster_replica_state {
	CLUSTER_REPLICA_JOINING, /* the group's leader is to add and promote it */
	CLUSTER_REPLICA_READY,   /* has been a voter */
	CLUSTER_REPLICA_LEAVING, /* the group's leader is to remove it */
};

struct cluster_replica {
	uint64_t id; /* the map's index at its creation << 32 | its node, so a group never sees an id twice */
	enum cluster_replica_state state;
};

/* The placement of a shard, or of the root group, which has no buckets. */
struct cluster_shard {
	uint64_t group;
	uint16_t first, last; /* buckets, inclusive */
	uint64_t leader;      /* the node that should lead, or 0 */
	/* Not 0: the buckets from split_at on are becoming this group. Until then the replicas do not change. */
	uint64_t split_group;
	uint16_t split_at;
	unsigned count;
	struct cluster_replica replicas[CLUSTER_REPLICAS_MAX];
};

/* A zeroed one is empty. */
struct cluster_map {
	uint64_t index; /* of the last command that changed it */
	/* Added to the shards' indexes: a store that belonged to an earlier cluster has passed the low ones. */
	uint64_t store_base;
	uint64_t next_group;
	/*
	 * False for encoding 1, which release 0.2.0 wrote for a new cluster: every node is joining both groups. The
	 * planner's first command sets it. Until then, commands must change the map exactly as in that release.
	 */
	bool placed;
	uint16_t finished; /* the version up to which upgrades are finished, or 0 */
	unsigned node_count, token_count, shard_count;
	struct cluster_node *nodes;   /* by rising id */
	struct cluster_shard *shards; /* by rising bucket; they cover all buckets */
	struct cluster_shard root;
	struct cluster_token tokens[CLUSTER_TOKENS_MAX];
	struct cluster_records records;
};

/* The values are stored in the journal. */
enum cluster_step_type {
	CLUSTER_STEP_ADD = 1, /* gives group a joining replica on node, which has none */
	CLUSTER_STEP_READY,   /* node's joining replica of group is a voter */
	CLUSTER_STEP_RETIRE,  /* node's replica of group is to leave; another must stay ready */
	CLUSTER_STEP_DROP,    /* node's leaving replica is out of group's committed configuration */
	CLUSTER_STEP_LEAD,    /* node, which has a ready replica, is to lead group */
	CLUSTER_STEP_SPLIT, /* group, whose replicas are all ready, is to hand the buckets from bucket on to a new group */
	CLUSTER_STEP_SPLIT_END, /* a replica of group has applied its split: the new shard gets the same replicas */
	CLUSTER_STEP_REPLACE,   /* sets node's 'replaced' */
	CLUSTER_STEP_RETURN,    /* clears it */
	CLUSTER_STEP_FORGET,    /* removes node, which is leaving and has no replica */
};

struct cluster_step {
	enum cluster_step_type type;
	uint16_t bucket;
	uint64_t group, node;
};

/* The values are stored in the journal; 5 is reserved. */
enum cluster_command_type {
	CLUSTER_TOKEN = 1,  /* adds token, which node.id has issued */
	CLUSTER_JOIN = 2,   /* uses up token, and adds node under a new id */
	CLUSTER_UPDATE = 3, /* replaces the version, host, address and zone of node.id */
	CLUSTER_LEAVE = 4,  /* sets 'leaving' of node.id, and drops its tokens */
	CLUSTER_DRAIN = 6,  /* gives node.id the value of node.draining */
	CLUSTER_STEPS = 7,  /* all steps, in order, or none */
	CLUSTER_REVOKE = 8, /* drops token */
	CLUSTER_PUT = 9,    /* gives the record 'key' the value; if 'planned' is not 0, only on the map of that index */
	CLUSTER_DELETE = 10,    /* drops the record 'key', if there is one; 'planned' as for CLUSTER_PUT */
	CLUSTER_AUTHORITY = 11, /* makes the value the record CLUSTER_KEY_AUTHORITY, and drops all tokens */
	CLUSTER_RECOVER = 12,   /* the actions in 'value', on the map 'planned'; see recovery.h */
	CLUSTER_FINISH = 13,    /* raises 'finished' to node.version, which all nodes must support */
	CLUSTER_COMMAND_END
};

struct cluster_command {
	enum cluster_command_type type;
	uint64_t time; /* the proposer's, Unix seconds */
	struct cluster_token token;
	struct cluster_node node;
	uint64_t planned; /* the index of the map that the steps were made for; any other refuses them */
	unsigned step_count;
	struct cluster_step steps[CLUSTER_STEPS_MAX];
	char key[CLUSTER_KEY_SIZE];
	size_t value_len;
	uint8_t value[CLUSTER_VALUE_MAX];
};

/* X(name, text) */
#define CLUSTER_RESULTS(X) \
	X(OK, "done") \
	X(BAD_TOKEN, "the token is unknown, used or expired; create another with porcupinectl cluster token") \
	X(TOKENS, "32 tokens are unused; revoke one (porcupinectl cluster tokens list), or wait until one expires") \
	X(NODES, "the cluster has 1024 nodes, which is the limit") \
	X(NAME_TAKEN, "the cluster has a node of that name; remove it first (porcupinectl cluster remove), or set cluster.name") \
	X(ADDRESS_TAKEN, "the cluster has a node at that address; remove it first (porcupinectl cluster remove), or set cluster.address") \
	X(OLD_VERSION, "the node runs an older release than the cluster; upgrade it first") \
	X(BAD_NODE, "the node's name, host name, address or zone is empty or has spaces or control characters") \
	X(NO_NODE, "the cluster has no such node") \
	X(LAST_NODE, "it is the cluster's last node") \
	X(UPGRADING, "a node runs a release that cannot do this; upgrade all nodes first (see porcupinectl cluster status)") \
	X(OUTDATED, "the map was changed concurrently") \
	X(BAD_STEP, "a step does not fit the map") \
	X(BAD_RECORD, "the name is empty or has spaces or control characters") \
	X(RECORDS, "the cluster's settings would exceed 128 KiB; unset one (porcupinectl cluster settings)") \
	X(LEAVING, "a node is still leaving, and would receive the new key; wait until it is gone (see porcupinectl cluster status)") \
	X(NO_MEMORY, "out of memory") \
	X(UNFINISHED, "a tiebreaker needs every node upgraded; see porcupinectl upgrade status") \
	X(HAS_TIEBREAKER, "the cluster already has a tiebreaker; remove it first (porcupinectl cluster remove)") \
	X(NOT_A_PAIR, "a tiebreaker needs a cluster of exactly two servers and one shard (see porcupinectl cluster status)") \
	X(LAST_STORE, "it is the last server, and the tiebreaker has no mailboxes")

enum cluster_result {
#define X(name, text) CLUSTER_##name,
	CLUSTER_RESULTS(X)
#undef X
};

#define CLUSTER_RESULT_MAX CLUSTER_LAST_STORE /* the values are sent to other nodes */

const char *cluster_result_text(enum cluster_result result);

static inline uint64_t cluster_replica_node(uint64_t replica)
{
	return replica & UINT32_MAX;
}

/* Whether the node is to have replicas. */
static inline bool cluster_node_is_usable(const struct cluster_node *node)
{
	return !node->leaving && !node->draining && !node->replaced;
}

/* The map of a new cluster: one node with the root group and one shard. Both return 0 or -ENOMEM. */
int cluster_map_found(struct cluster_map *map, uint64_t index, const struct cluster_node *founder);
int cluster_map_copy(struct cluster_map *copy, const struct cluster_map *map);
void cluster_map_free(struct cluster_map *map);
/* Gives a map that is not placed the placement that its nodes imply. Returns 0 or -ENOMEM. */
int cluster_map_imply(struct cluster_map *map);

/* These return NULL if there is none. Names are compared without case. */
const struct cluster_node *cluster_map_find(const struct cluster_map *map, uint64_t id);
const struct cluster_node *cluster_map_find_name(const struct cluster_map *map, const char *name);
const struct cluster_node *cluster_map_find_tiebreaker(const struct cluster_map *map);
/* Also finds the root group. Takes time in proportion to the number of shards. */
const struct cluster_shard *cluster_map_find_group(const struct cluster_map *map, uint64_t group);
const struct cluster_replica *cluster_shard_find_node(const struct cluster_shard *shard, uint64_t node);
const struct cluster_shard *cluster_map_find_bucket(const struct cluster_map *map, uint16_t bucket);

bool cluster_replica_is_tiebreaker(const struct cluster_map *map, uint64_t replica);
/* Whether the id belonged to a node. An id above the map's index may belong to one that this map does not know yet. */
bool cluster_map_has_removed(const struct cluster_map *map, uint64_t id);
/* The greatest version that every node supports. */
unsigned cluster_map_version(const struct cluster_map *map);
/* The greatest version whose commands and formats may be used. */
unsigned cluster_map_active_version(const struct cluster_map *map);
bool cluster_node_valid(const struct cluster_node *node);
/* Whether the command needs encoding 2 or later, and makes the map placed. */
bool cluster_command_is_placing(const struct cluster_command *command);
/*
 * Returns true, with the command, if the map can record that CLUSTER_VERSION_OLDEST is active. A node of that release
 * needs the record to serve all requests of this one.
 */
bool cluster_map_finish_oldest(const struct cluster_map *map, struct cluster_command *command);
/* Applies the command at a later index. Any result but CLUSTER_OK leaves the map unchanged. */
enum cluster_result cluster_map_apply(struct cluster_map *map, uint64_t index, const struct cluster_command *command);
/* Applies one step in place, as the command at that index would. A failure leaves the map unchanged. */
enum cluster_result cluster_map_step(struct cluster_map *map, uint64_t index, const struct cluster_step *step);

/*
 * The encoders append, and return 0 or out->failed. The decoders return false for anything else than an encoding. A
 * decoded map must be freed.
 */
int cluster_map_encode(const struct cluster_map *map, struct keel_buffer *out);
bool cluster_map_decode(struct cluster_map *map, const void *data, size_t len);
int cluster_command_encode(const struct cluster_command *command, struct keel_buffer *out);
bool cluster_command_decode(struct cluster_command *command, const void *data, size_t len);

#endif
