/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verdict on a cluster, from what one node knows of all of them. No I/O. */
#ifndef PORCUPINED_CLUSTER_HEALTH_H
#define PORCUPINED_CLUSTER_HEALTH_H

#include "porcupined/cluster/map.h"

#define CLUSTER_SUMMARY_SIZE 512

/* X(name, text) */
#define CLUSTER_STATES(X) \
	X(HEALTHY, "healthy") \
	X(DEGRADED, "degraded") \
	X(UNAVAILABLE, "unavailable") \
	X(JOINING, "joining") \
	X(FAILED, "failed") \
	X(REMOVED, "removed")

enum cluster_state {
#define X(name, text) CLUSTER_##name,
	CLUSTER_STATES(X)
#undef X
};

struct cluster_node_view {
	const struct cluster_node *node;
	bool up;      /* reachable, with running replicas */
	bool full;    /* takes no new mail */
	bool current; /* has the mail, and is not far behind */
	bool voter;
	bool promoting; /* is still to become a voter of a group */
	bool leader;
	uint64_t applied;
};

struct cluster_view {
	struct cluster_node_view nodes[CLUSTER_NODES_MAX];
	unsigned count;
	/* Of the observing node. */
	bool removed;
	bool joining;           /* needs a copy of the mail */
	const char *copy_error; /* of its last attempt, or "" */
	const char *error;      /* the cause for which its replicas have stopped, or NULL */
};

struct cluster_health {
	enum cluster_state state;
	unsigned up;
	unsigned survives; /* further failures of nodes, whichever they are, after which a majority remains */
	bool room;         /* a majority of the voters takes new mail */
	char summary[CLUSTER_SUMMARY_SIZE];
};

void cluster_health_assess(struct cluster_health *health, const struct cluster_view *view);
const char *cluster_state_name(enum cluster_state state);
const char *cluster_role_name(const struct cluster_node_view *node);

static inline bool cluster_state_serves(enum cluster_state state)
{
	return state == CLUSTER_HEALTHY || state == CLUSTER_DEGRADED;
}

#endif
