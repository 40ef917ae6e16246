/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verdict on a cluster, from what one node knows of all of them. No I/O. */
#ifndef PORCUPINED_CLUSTER_PLACEMENT_HEALTH_H
#define PORCUPINED_CLUSTER_PLACEMENT_HEALTH_H

#include "porcupined/cluster/placement/report.h"

#define CLUSTER_SUMMARY_SIZE 512

/* X(name, text). The values up to UNAVAILABLE are sent to other nodes. */
#define CLUSTER_STATES(X) \
	X(HEALTHY, "healthy") \
	X(DEGRADED, "degraded") \
	X(UNAVAILABLE, "unavailable") \
	X(FAILED, "failed") \
	X(REMOVED, "removed")

enum cluster_state {
#define X(name, text) CLUSTER_##name,
	CLUSTER_STATES(X)
#undef X
};

enum cluster_disk_state { CLUSTER_DISK_OK, CLUSTER_DISK_SLOW, CLUSTER_DISK_STALLED };

struct cluster_view {
	const struct cluster_map *map;
	const struct cluster_sighting *sightings;
	unsigned replicas; /* that a shard should have */
	/* Growth is no fault: new shards and nodes get some seconds before they count against the cluster's health. */
	bool splitting;    /* a shard has just been added */
	uint64_t newcomer; /* the nodes from this id on have just been added; 0 if none has */
};

struct cluster_shard_health {
	enum cluster_state state; /* healthy, degraded or unavailable */
	unsigned voters, voters_up;
	unsigned survives;
	bool room;                     /* a majority of the voters takes new mail */
	uint64_t leader;               /* node, or 0 */
	uint64_t applied;              /* the most of any replica */
	const struct cluster_row *row; /* of the store that has applied most, or NULL */
};

/* A node's part in the shards. */
struct cluster_node_health {
	unsigned replicas, voters, leaders;
	bool joining; /* a group lacks voters, and this node is to become one */
	bool behind;
	uint64_t applied, lag, bytes, rate;
};

struct cluster_health {
	enum cluster_state state;
	unsigned up;
	unsigned survives; /* further failures of nodes, whichever they are, after which every shard has a majority */
	unsigned shards_degraded, shards_unavailable;
	unsigned repairs; /* replicas that are being added */
	char summary[CLUSTER_SUMMARY_SIZE];
};

/* What the node of that replica last reported of it, or NULL. */
const struct cluster_row *cluster_view_row(const struct cluster_view *view, const struct cluster_shard *shard,
					   const struct cluster_replica *replica);
bool cluster_view_votes(const struct cluster_view *view, const struct cluster_shard *shard,
			const struct cluster_replica *replica);
const struct cluster_sighting *cluster_view_sighting(const struct cluster_view *view, uint64_t node);
/* The node that this one reaches only through a third, or NULL. */
const struct cluster_node *cluster_view_unreachable(const struct cluster_view *view, uint64_t node);
enum cluster_disk_state cluster_sighting_disk(const struct cluster_sighting *sighting);
const char *cluster_disk_state_name(enum cluster_disk_state state);
/* 'wanted' is from cluster_view_wanted(). */
void cluster_shard_assess(struct cluster_shard_health *health, const struct cluster_view *view,
			  const struct cluster_shard *shard, unsigned wanted);
/* The number of voters that the group should have, given the nodes that there are. */
unsigned cluster_view_wanted(const struct cluster_view *view, uint64_t group);
/* 'nodes' has room for the map's nodes. */
void cluster_health_assess(struct cluster_health *health, struct cluster_node_health *nodes,
			   const struct cluster_view *view);
const char *cluster_state_name(enum cluster_state state);

/* The first appends and returns 0 or out->failed. The second consumes an encoding, or returns false. */
struct keel_cursor;
int cluster_health_encode(const struct cluster_health *health, struct keel_buffer *out);
bool cluster_health_decode(struct cluster_health *health, struct keel_cursor *in);

static inline bool cluster_state_serves(enum cluster_state state)
{
	return state == CLUSTER_HEALTHY || state == CLUSTER_DEGRADED;
}

#endif
