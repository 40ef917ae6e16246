/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The member's conclusions from the map and the reports. Unless stated otherwise, they belong to its thread. */
#ifndef PORCUPINED_CLUSTER_MEMBER_VIEW_H
#define PORCUPINED_CLUSTER_MEMBER_VIEW_H

#include "porcupined/cluster/member/member.h"
#include "porcupined/cluster/placement/health.h"

/* What other threads know of the nodes: arrays parallel to the map's. The reports have no rows. */
struct member_loads {
	struct cluster_sighting *sightings;
	struct cluster_report *reports;
};

struct member_view {
	struct member_loads loads; /* other threads may read them under the member's lock */
	_Atomic int writable;
	struct cluster_health health;
	struct cluster_node_health *node_health; /* parallel to the map's nodes; scratch */
	/* Private to view.c. */
	struct keel_buffer listed;          /* of unsigned: the positions of the map's shards that list this node */
	struct cluster_sighting *sightings; /* parallel to the map's nodes */
	uint64_t split_time, join_time;     /* when the map last gained a shard, and a node */
	uint64_t newcomer;                  /* the least id among the nodes of that series of joins */
};

/* Valid until the next frame or change of the map. */
struct cluster_view member_view(struct member *member);
/* Sizes the arrays that are parallel to the nodes of 'map', and swaps it with the member's. Returns 0 or -ENOMEM. */
int member_view_switch(struct member *member, struct cluster_map *map);
void member_view_free(struct member *member);
/* The nth of the map's shards that list this node, or NULL after the last. */
const struct cluster_shard *member_listed_shard(const struct member *member, unsigned n);
/* Whether every node reports all its replicas to this one. */
bool member_sees_all(const struct member *member);
void member_loads_publish(struct member *member);
/* Brings member->view.health and the metrics up to date. */
void member_health_publish(struct member *member);
/* Adds this node's own trouble to the verdict on the cluster. */
void member_health_localize(struct member *member, struct cluster_health *health);

#endif
