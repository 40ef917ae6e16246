/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Forced recovery of the groups that have lost their majority: what the surviving nodes have, the plan that follows
 * from it, and its effect on the map. No I/O and no clock. See Documentation/design/recovery.md.
 */
#ifndef PORCUPINED_CLUSTER_PLACEMENT_RECOVERY_H
#define PORCUPINED_CLUSTER_PLACEMENT_RECOVERY_H

#include "porcupined/cluster/placement/map.h"

#define CLUSTER_UUID_SIZE 16
/* A map that is made without the root group skips this many indexes, which the lost nodes may have used. */
#define CLUSTER_RECOVERY_INDEX_GAP (UINT64_C(1) << 20)

/* ---- Inventories ---- */

/* The values are sent to other nodes. */
enum {
	CLUSTER_HOLDING_STATE = 1,   /* runs, and has the group's state and a log */
	CLUSTER_HOLDING_BUSY = 2,    /* is being opened, split, installed or recovered */
	CLUSTER_HOLDING_DAMAGED = 4, /* scrub has found damage */
};

/* A replica that its node's map lists. */
struct cluster_holding {
	uint64_t group, replica;
	unsigned flags;
	/* The rest is set with CLUSTER_HOLDING_STATE. */
	uint16_t first, last; /* buckets, as its store has them */
	uint64_t last_term, last_index;
	unsigned voter_count; /* of the latest configuration in its log */
	uint64_t voters[CLUSTER_REPLICAS_MAX];
};

/* A node's answer. A zeroed one stands for a node that is down. */
struct cluster_inventory {
	uint64_t map_index;
	bool full, failed;
	uint8_t uuid[CLUSTER_UUID_SIZE]; /* of its stores; zeros if it has none */
	unsigned peer_count, holding_count;
	uint64_t *peers; /* the nodes that it reaches */
	struct cluster_holding *holdings;
};

/* Appends, and returns 0 or out->failed. */
int cluster_inventory_encode(const struct cluster_inventory *inventory, struct keel_buffer *out);
/* Returns false, with a zeroed inventory, for anything else than an encoding. */
bool cluster_inventory_decode(struct cluster_inventory *inventory, const void *data, size_t len);
void cluster_inventory_free(struct cluster_inventory *inventory);

/* ---- Plans ---- */

/* The values are stored in the journal. */
enum cluster_recovery_type {
	CLUSTER_RECOVERY_SPLIT_END = 1, /* a survivor has applied the split of group */
	CLUSTER_RECOVERY_SALVAGE,       /* group continues from the state on node */
	CLUSTER_RECOVERY_DISCARD,       /* group continues empty, on node */
	CLUSTER_RECOVERY_WAIT,          /* group has no surviving replica, and keeps its placement */
	CLUSTER_RECOVERY_ABANDON,       /* node loses all other replicas; with the last one, its membership */
};

struct cluster_recovery_action {
	enum cluster_recovery_type type;
	uint64_t group, node;
	uint16_t first, last; /* buckets of the group; not part of the command */
};

enum cluster_recovery_verdict {
	CLUSTER_RECOVERY_PLANNED,
	CLUSTER_RECOVERY_NEEDLESS, /* every group has a majority */
	/* The others concern the plan's node. */
	CLUSTER_RECOVERY_UNSETTLED,  /* its map or a replica is changing; a later attempt will do */
	CLUSTER_RECOVERY_REACHABLE,  /* it has not answered, but another survivor reaches it */
	CLUSTER_RECOVERY_FAILED,     /* a local error has stopped its replicas */
	CLUSTER_RECOVERY_UNRECORDED, /* its store has applied a split that no surviving map knows */
};

struct cluster_recovery {
	enum cluster_recovery_verdict verdict;
	uint64_t node;
	uint64_t planned;    /* the index of the map */
	uint64_t founder;    /* the node that continues the root group, or 0 if that has a majority */
	unsigned waiting;    /* shards that stay without a replica */
	unsigned recovering; /* groups that continue on one node */
	uint8_t uuid[CLUSTER_UUID_SIZE];
	unsigned count;
	struct cluster_recovery_action *actions;
};

/* The inventories are parallel to the map's nodes. Returns 0 or -ENOMEM; the plan must be freed either way. */
int cluster_recovery_plan(struct cluster_recovery *plan, const struct cluster_map *map,
			  const struct cluster_inventory *inventories, bool discard);
void cluster_recovery_free(struct cluster_recovery *plan);

/* ---- The map ---- */

/* 'map' is the one of the plan. Returns 0, -ENOMEM, or -E2BIG if the actions exceed one command. */
int cluster_recovery_command(const struct cluster_recovery *plan, const struct cluster_map *map,
			     struct cluster_command *command);
/* The part of cluster_map_apply() for CLUSTER_RECOVER. */
enum cluster_result cluster_recovery_apply(struct cluster_map *map, uint64_t index,
					   const struct cluster_command *command);

/* The last recovery of a group. */
struct cluster_origin {
	uint64_t group;
	uint64_t index;       /* of the map that it made */
	uint16_t first, last; /* the group's buckets then */
	bool empty;           /* CLUSTER_RECOVERY_DISCARD */
};

/* Visits the origins until visit() returns true, which is returned. */
bool cluster_origins_each(const struct cluster_map *map, bool (*visit)(const struct cluster_origin *origin, void *arg),
			  void *arg);
/* Whether a recovery has made that replica, which then must not start as an ordinary new one. Sets *origin if so. */
bool cluster_origin_find(const struct cluster_map *map, uint64_t group, uint64_t replica,
			 struct cluster_origin *origin);
/* The identity that an empty store is to get. Returns false if the map has none. */
bool cluster_origin_uuid(const struct cluster_map *map, uint8_t uuid[CLUSTER_UUID_SIZE]);

#endif
