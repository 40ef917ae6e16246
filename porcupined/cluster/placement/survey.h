/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The planner's picture of the cluster during one round. Each step updates it as if the step had taken effect. */
#ifndef PORCUPINED_CLUSTER_PLACEMENT_SURVEY_H
#define PORCUPINED_CLUSTER_PLACEMENT_SURVEY_H

#include "porcupined/cluster/placement/plan.h"

/* Pressure is a node's utilization, in thousandths. */
#define PRESSURE_WARM 500 /* from here on, a node above the mean takes no more work for the sake of balance */
#define PRESSURE_HOT 600  /* from here on, a node well above the mean sheds work */
#define PRESSURE_MARGIN 40

/* A node that is silent for this long is not just restarting. */
#define RESTART_MS 10000

#define WEIGHT_UNIT 1024 /* of a replica without data */
/* Work is counted in commands a second, times these. */
#define WORK_REPLICA 2
#define WORK_LEADER 1 /* in addition */
/* The delay of a node with less work says little: it may be old, or come from a single sync. */
#define WORK_NOTABLE (20 * WORK_REPLICA)

struct survey_node {
	const struct cluster_node *node;
	const struct cluster_report *report;
	uint64_t silent_ms;
	bool up;       /* has reported, and its replicas run */
	bool eligible; /* is neither leaving, draining nor replaced */
	bool full;
	bool moving;       /* was gaining or losing a replica when the round began */
	bool taken;        /* has received a replica in this pass of balancing */
	unsigned zone;     /* equal for the nodes of one zone */
	unsigned listed;   /* replicas in any state and group */
	unsigned copies;   /* joining replicas of shards */
	unsigned leaders;  /* shards that it is to lead */
	unsigned exposed;  /* of those, the ones that have a replica on a silent node */
	int64_t weight;    /* of the replicas that are to stay */
	int64_t bytes;     /* of those */
	int64_t room;      /* free bytes, less those still to arrive */
	int64_t freeing;   /* the part of 'room' that replicas still take, until they have left */
	int64_t work;      /* of its replicas */
	int64_t pressure;  /* see above */
	int64_t work_cost; /* the pressure of 2^20 units of work */
	unsigned *shards;  /* positions of the shards that list it */
	unsigned shard_count;
};

struct survey_replica {
	uint64_t id;
	enum cluster_replica_state state;
	struct survey_node *node;
	bool tiebreaker; /* of a shard; in the root group it has the state like any other */
	bool damaged;
	bool relayed;       /* lacks the link to another replica */
	bool good;          /* its node is up, and it has the state undamaged */
	bool member, voter; /* in the group's configuration, if the group is 'settled' */
};

struct survey_group {
	const struct cluster_shard *shard;
	bool root;
	bool settled;                  /* its leader has reported a committed configuration for this very map */
	bool split_applied;            /* by some replica */
	bool exposed;                  /* has a replica on a silent node, so its leader may have to send a copy */
	bool splitting;                /* has a split that is due, running or ends in this round */
	bool indivisible;              /* one bucket has nearly all of its commands, by some replica's report */
	struct survey_node *leader;    /* by the reports; NULL if there is none */
	struct survey_node *preferred; /* by the map */
	struct survey_node *surplus;   /* is expected to lose its replica when the running move ends */
	int64_t bytes, rate, weight;
	unsigned count;
	struct survey_replica replicas[CLUSTER_REPLICAS_MAX];
};

struct survey {
	const struct cluster_map *map;
	const struct cluster_policy *policy;
	struct cluster_command *command;
	struct survey_node *nodes;   /* parallel to the map's */
	struct survey_group *groups; /* parallel to the map's shards, followed by the root group */
	struct survey_node **order;  /* scratch space for one pointer per node */
	unsigned *positions;         /* holds the nodes' lists of shards */
	unsigned eligible;           /* nodes */
	unsigned usable;             /* eligible nodes that are up */
	bool doubtful;               /* most nodes look silent, so the observer may be the one that is cut off */
	bool repairing;              /* a shard lacks a replica that some node could hold, or is getting it */
	bool dividing;               /* shards are splitting to reach their number, and moves can wait for that */
	int64_t rate;                /* of all shards */
	int64_t pressure;            /* the mean of the usable nodes */
};

/* survey.c */
/* Returns 0 or -ENOMEM. The survey must be freed either way. */
int cluster_survey_init(struct survey *survey, const struct cluster_map *map, const struct cluster_sighting *sightings,
			const struct cluster_policy *policy, struct cluster_command *command);
void cluster_survey_free(struct survey *survey);
/* Appends a step; 'group' or 'node' may be NULL. Returns false if the command is full. */
bool cluster_survey_step(struct survey *survey, enum cluster_step_type type, const struct survey_group *group,
			 const struct survey_node *node);
/* Counts a replica of the group for the node (sign 1), or takes it back (sign -1). */
void cluster_survey_charge(const struct survey_group *group, struct survey_node *node, int sign);
/* Both append the step and update the survey. They return false if the command is full. */
bool cluster_survey_add(struct survey *survey, struct survey_group *group, struct survey_node *node);
bool cluster_survey_lead(struct survey *survey, struct survey_group *group, struct survey_node *node);
const struct survey_replica *cluster_survey_find(const struct survey_group *group, const struct survey_node *node);
/* Whether the group has a leader and 'replicas' ready, good replicas on eligible nodes, and no others. */
bool cluster_survey_is_calm(const struct survey_group *group, unsigned replicas);

/* repair.c */
/* Records the changes that the groups' leaders have completed, and retires replicas that can be spared. */
void cluster_repair_advance(struct survey *survey);
/* Adds replicas to the groups that lack some. */
void cluster_repair_start(struct survey *survey);
/* Whether the replica is to stay, unless its group has too many. */
bool cluster_repair_keeps(const struct survey *survey, const struct survey_replica *replica);
/* The replicas of the group that are to stay and are in the node's zone, other than the node's own. */
unsigned cluster_repair_zone_count(const struct survey *survey, const struct survey_group *group,
				   const struct survey_node *node);
/* The replica that the group can best do without, once it has one on 'added' too; 'added' may be NULL. */
struct survey_replica *cluster_repair_victim(const struct survey *survey, struct survey_group *group,
					     const struct survey_node *added);

/* balance.c */
void cluster_balance_replicas(struct survey *survey);
/* leader.c */
void cluster_balance_leaders(struct survey *survey);

static inline bool survey_node_accepts(const struct survey_node *node)
{
	return node->up && node->eligible && !node->full;
}

/* The pressure that so much work causes on the node. */
static inline int64_t survey_node_strain(const struct survey_node *node, int64_t work)
{
	return work * node->work_cost >> 20;
}

static inline bool survey_node_is_hot(const struct survey *survey, const struct survey_node *node)
{
	return node->pressure >= PRESSURE_HOT && node->pressure > survey->pressure + PRESSURE_MARGIN;
}

/* Whether the node stays well short of being hot with that much more work, even if it costs double. */
static inline bool survey_node_stays_cool(const struct survey *survey, const struct survey_node *node, int64_t work)
{
	const int64_t strain = survey_node_strain(node, 2 * work), pressure = node->pressure + strain;

	return !strain || pressure <= PRESSURE_WARM || pressure + PRESSURE_MARGIN / 2 <= survey->pressure;
}

/*
 * Whether 'from' gains by losing that work, and 'to' stays clearly below its present pressure. 'from' keeps enough work
 * to show its delay, or it would look idle and get the work back.
 */
static inline bool survey_node_relieves(const struct survey_node *from, const struct survey_node *to, int64_t work)
{
	return survey_node_strain(from, work) > 1 && from->work - work >= WORK_NOTABLE + WORK_NOTABLE / 2 &&
	       to->pressure + survey_node_strain(to, work + work / 2) + PRESSURE_MARGIN < from->pressure;
}

/* Whether the shard causes most of the node's work. It would then make any other node hot too. */
static inline bool survey_node_is_dominated(const struct survey_node *node, const struct survey_group *group)
{
	return 5 * group->rate * (WORK_REPLICA + (group->leader == node ? WORK_LEADER : 0)) > 3 * node->work;
}

static inline bool survey_node_is_cramped(const struct survey_node *node)
{
	return node->full || node->room < node->bytes / 10;
}

#endif
