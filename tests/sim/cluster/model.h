/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A cluster that obeys the planner in rounds, without Raft. Every round checks that the plan is valid and safe. */
#ifndef TESTS_SIM_CLUSTER_MODEL_H
#define TESTS_SIM_CLUSTER_MODEL_H

#include "porcupined/cluster/placement/plan.h"

#define MODEL_ROUND_MS 500

struct model_node {
	uint64_t id;
	bool down;
	uint64_t silent_ms;
	uint64_t capacity; /* bytes */
	unsigned cost;     /* microseconds of a unit of work */
	unsigned disk_us;
	struct cluster_report report;
};

struct model_replica {
	uint64_t id;
	unsigned copying; /* rounds to go */
	bool voter, damaged;
};

struct model_group {
	uint64_t leader; /* replica */
	unsigned count;
	struct model_replica members[CLUSTER_REPLICAS_MAX];
};

struct model {
	struct cluster_map map;
	struct cluster_policy policy;
	struct cluster_command command; /* of the last round */
	uint64_t random;
	unsigned noise; /* percent by which reported loads and sizes are off */
	unsigned node_count;
	unsigned steps[CLUSTER_STEP_FORGET + 1]; /* so far, by type */
	struct model_node nodes[CLUSTER_NODES_MAX];
	struct cluster_sighting sightings[CLUSTER_NODES_MAX];
	struct model_group groups[CLUSTER_FIRST_GROUP + CLUSTER_BUCKETS];
	uint64_t bytes[CLUSTER_BUCKETS];
	uint32_t rates[CLUSTER_BUCKETS];
};

/* All nodes have joined, and the planner has not run. With 'zones', node i is in zone i % zones. */
struct model *model_alloc(unsigned nodes, unsigned zones);
void model_free(struct model *model);
struct model_node *model_join(struct model *model, const char *zone);
void model_edit(struct model *model, enum cluster_command_type type, unsigned node, bool draining);
void model_load(struct model *model, uint64_t bucket_bytes, uint32_t bucket_rate);
void model_report(struct model *model);
void model_run(struct model *model, unsigned rounds);
/* Runs until the cluster is balanced, and returns the rounds. Fails after 'limit'. */
unsigned model_settle(struct model *model, unsigned limit);
/* Of shards; the root group does not count. */
unsigned model_count_replicas(const struct model *model, unsigned node);
unsigned model_count_leaders(const struct model *model, unsigned node);

#endif
