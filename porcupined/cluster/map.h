/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The cluster map: the state of the root group, and the commands that change it. No I/O and no clock. */
#ifndef PORCUPINED_CLUSTER_MAP_H
#define PORCUPINED_CLUSTER_MAP_H

#include "tools/lib/keel/buffer.h"

#define CLUSTER_NODES_MAX 9
#define CLUSTER_TOKENS_MAX 32
#define CLUSTER_DIGEST_SIZE 32
#define CLUSTER_NAME_SIZE 256
#define CLUSTER_ADDRESS_SIZE 264
#define CLUSTER_FOUNDER_ID 1

struct cluster_node {
	uint64_t id; /* the root group's index at which it joined */
	bool leaving;
	uint16_t version;                 /* the greatest version of store commands that it applies */
	uint8_t key[CLUSTER_DIGEST_SIZE]; /* SHA-256 of its public key */
	char name[CLUSTER_NAME_SIZE];
	char host[CLUSTER_NAME_SIZE];       /* in its SMTP greeting */
	char address[CLUSTER_ADDRESS_SIZE]; /* HOST:PORT for peers */
};

struct cluster_token {
	uint8_t digest[CLUSTER_DIGEST_SIZE]; /* SHA-256 of its secret */
	uint64_t expires;                    /* Unix seconds */
};

struct cluster_map {
	uint64_t index; /* of the last command that changed it */
	/* Added to the mail shard's indexes: a store that belonged to an earlier cluster has passed the low ones. */
	uint64_t store_base;
	unsigned node_count, token_count;
	struct cluster_node nodes[CLUSTER_NODES_MAX];
	struct cluster_token tokens[CLUSTER_TOKENS_MAX];
};

/* The values are stored in the journal. */
enum cluster_command_type {
	CLUSTER_TOKEN = 1,  /* adds token */
	CLUSTER_JOIN = 2,   /* uses up token, and adds node under a new id */
	CLUSTER_UPDATE = 3, /* replaces the version, host and address of node.id */
	CLUSTER_LEAVE = 4,  /* asks the groups to drop node.id */
	CLUSTER_REMOVE = 5, /* forgets node.id, which is leaving */
};

struct cluster_command {
	enum cluster_command_type type;
	uint64_t time; /* the proposer's, Unix seconds */
	struct cluster_token token;
	struct cluster_node node;
};

/* X(name, text) */
#define CLUSTER_RESULTS(X) \
	X(OK, "done") \
	X(BAD_TOKEN, "the token is unknown, used or expired; create another with porcupinectl cluster token") \
	X(TOKENS, "32 tokens are unused; wait until one expires") \
	X(NODES, "the cluster has 9 nodes, which is the limit") \
	X(NAME_TAKEN, "the cluster has a node of that name; remove it first (porcupinectl cluster remove), or set cluster.name") \
	X(ADDRESS_TAKEN, "the cluster has a node at that address; remove it first (porcupinectl cluster remove), or set cluster.address") \
	X(OLD_VERSION, "the node runs an older release than the cluster; upgrade it first") \
	X(BAD_NODE, "the node's name, host name or address is empty or has spaces or control characters") \
	X(NO_NODE, "the cluster has no such node") \
	X(LAST_NODE, "it is the cluster's last node")

enum cluster_result {
#define X(name, text) CLUSTER_##name,
	CLUSTER_RESULTS(X)
#undef X
};

const char *cluster_result_text(enum cluster_result result);

/* Both return NULL if there is none. Names are compared without case. */
const struct cluster_node *cluster_map_find(const struct cluster_map *map, uint64_t id);
const struct cluster_node *cluster_map_find_name(const struct cluster_map *map, const char *name);
/* Whether the id belonged to a node. An id above the map's index may belong to one that this map does not know yet. */
bool cluster_map_has_removed(const struct cluster_map *map, uint64_t id);
/* The greatest version of store commands that every node applies. */
unsigned cluster_map_version(const struct cluster_map *map);
bool cluster_node_valid(const struct cluster_node *node);
/* Applies the command at a later index. Any result but CLUSTER_OK leaves the map unchanged. */
enum cluster_result cluster_map_apply(struct cluster_map *map, uint64_t index, const struct cluster_command *command);

/* The encoders append, and return 0 or out->failed. The decoders return false for anything else than an encoding. */
int cluster_map_encode(const struct cluster_map *map, struct keel_buffer *out);
bool cluster_map_decode(struct cluster_map *map, const void *data, size_t len);
int cluster_command_encode(const struct cluster_command *command, struct keel_buffer *out);
bool cluster_command_decode(struct cluster_command *command, const void *data, size_t len);

#endif
