/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a node tells others of itself and of its replicas. No I/O and no clock. */
#ifndef PORCUPINED_CLUSTER_PLACEMENT_REPORT_H
#define PORCUPINED_CLUSTER_PLACEMENT_REPORT_H

#include "porcupined/cluster/placement/map.h"

enum {
	CLUSTER_NODE_FULL = 1,
	CLUSTER_NODE_FAILED = 2,          /* a local error has stopped its replicas */
	CLUSTER_NODE_SLOW = 4,            /* its disk is far slower than those of its peers */
	CLUSTER_NODE_STALLED = 8,         /* its disk has completed nothing for CLUSTER_STALL_MS */
	CLUSTER_NODE_ASKING = 16,         /* its peers are to probe their disks, for comparison */
	CLUSTER_NODE_PROBED = 32,         /* it has done so for long enough that disk_ms is current */
	CLUSTER_NODE_NO_SPLIT_SPACE = 64, /* a split waits, because its disk has no room for the new indexes */
	CLUSTER_NODE_DIVERGED = 128,      /* it has found that the replicas of a shard differ */
	/* The flags from here on travel in the header of a status. */
	CLUSTER_NODE_UNSENT = 256,   /* it cannot send mail that other nodes can */
	CLUSTER_NODE_FAILING = 512,  /* its own requests fail */
	CLUSTER_NODE_OUT = 1024,     /* and those of most nodes do not */
	CLUSTER_NODE_DAMAGED = 2048, /* it has records that are not repaired yet */
	/* Any of these: calls avoid it. */
	CLUSTER_NODE_AVOIDED = CLUSTER_NODE_SLOW | CLUSTER_NODE_OUT,
	/* Any of these: it is given no work that another node can do. */
	CLUSTER_NODE_IMPAIRED = CLUSTER_NODE_FAILED | CLUSTER_NODE_STALLED | CLUSTER_NODE_AVOIDED,
};

enum { CLUSTER_NODE_STUCK = 128 /* hand-overs of a shard that it leads keep failing */ };

enum {
	CLUSTER_ROW_LEADER = 1,
	CLUSTER_ROW_EMPTY = 2,        /* needs a copy of the state */
	CLUSTER_ROW_DAMAGED = 4,      /* is to be replaced */
	CLUSTER_ROW_SETTLED = 8,      /* a leader whose configuration is committed; only then 'members' is filled */
	CLUSTER_ROW_VOTER = 16,       /* in its own configuration */
	CLUSTER_ROW_BEHIND = 32,      /* lacks commands that other replicas had seconds ago */
	CLUSTER_ROW_RELEASED = 64,    /* is leaving, and no request depends on it any more */
	CLUSTER_ROW_RELAYED = 128,    /* the link to another replica of the group is down, or has just been */
	CLUSTER_ROW_IDLE = 256,       /* needs no heartbeats; travels in the header of a status */
	CLUSTER_ROW_PREPARED = 512,   /* can apply the group's split without a pause; only if all nodes know the flag */
	CLUSTER_ROW_HALF_FULL = 1024, /* of a tiebreaker; see tiebreaker.h */
	CLUSTER_ROW_EXHAUSTED = 2048, /* likewise */
	CLUSTER_ROW_INDIVISIBLE = 4096, /* see cluster_rate_is_indivisible() */
};

#define CLUSTER_HOT_RATE_MIN 20 /* commands a second, below which a shard does not split for its load */

struct cluster_row {
	uint64_t group, replica;
	unsigned flags;
	uint16_t last; /* bucket, as the replica's own store has it */
	uint64_t term, applied;
	uint64_t bytes;      /* stored; while empty, copied so far */
	uint32_t rate;       /* commands a second, smoothed */
	uint32_t write_rate; /* their bytes a second */
	/* Bit i is replica i of the group's placement in the map of the report's index. */
	uint16_t members, voters;
};

/* A zeroed one is empty. */
struct cluster_report {
	uint64_t map_index;
	uint64_t free_bytes; /* above the reserve */
	unsigned flags;
	uint32_t busy;     /* CPU time of the process, in thousandths of its CPUs, smoothed */
	uint32_t delay_us; /* of a journal commit plus that of applying a command, queueing included, smoothed */
	unsigned count;
	struct cluster_row *rows; /* by rising group */
	/* These two travel in the header of a status, and are not part of the report's encoding. */
	uint32_t disk_ms;     /* of a write or a sync, without queueing, smoothed */
	uint64_t unreachable; /* a node that it reaches only through a third one, or 0 */
};

/* What an observer knows of a node. An array of these is parallel to the map's nodes. */
struct cluster_sighting {
	bool up;
	bool unanswered;                     /* up, but it has let a call wait, or its link is down */
	bool relayed;                        /* up, but only through a third node */
	uint64_t silent_ms;                  /* as far as the observer has been watching */
	const struct cluster_report *report; /* the last one; empty if there was none */
};

/* Whether a shard is busy, but would be hardly less so after a split. rest is the rate without its busiest bucket. */
bool cluster_rate_is_indivisible(uint32_t rate, uint32_t rest);
/* NULL if there is none. */
const struct cluster_row *cluster_report_find(const struct cluster_report *report, uint64_t group);
/* Appends the report, with the rows that wanted() accepts; NULL accepts all. Returns 0 or out->failed. */
int cluster_report_encode(const struct cluster_report *report, bool (*wanted)(const struct cluster_row *row, void *arg),
			  void *arg, struct keel_buffer *out);
/* Replaces the report. Returns false, and leaves it, for anything else than an encoding. */
bool cluster_report_decode(struct cluster_report *report, const void *data, size_t len);
void cluster_report_free(struct cluster_report *report);

#endif
