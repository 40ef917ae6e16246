/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a node tells others of itself and of its replicas. No I/O and no clock. */
#ifndef PORCUPINED_CLUSTER_PLACEMENT_REPORT_H
#define PORCUPINED_CLUSTER_PLACEMENT_REPORT_H

#include "porcupined/cluster/placement/map.h"

enum { CLUSTER_NODE_FULL = 1, CLUSTER_NODE_FAILED = 2 /* a local error has stopped its replicas */ };

enum {
	CLUSTER_ROW_LEADER = 1,
	CLUSTER_ROW_EMPTY = 2,     /* needs a copy of the state */
	CLUSTER_ROW_DAMAGED = 4,   /* is to be replaced */
	CLUSTER_ROW_SETTLED = 8,   /* a leader whose configuration is committed; only then 'members' is filled */
	CLUSTER_ROW_VOTER = 16,    /* in its own configuration */
	CLUSTER_ROW_BEHIND = 32,   /* lacks commands that other replicas had seconds ago */
	CLUSTER_ROW_RELEASED = 64, /* is leaving, and no request depends on it any more */
};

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
};

/* What an observer knows of a node. An array of these is parallel to the map's nodes. */
struct cluster_sighting {
	bool up;
	uint64_t silent_ms;                  /* as far as the observer has been watching */
	const struct cluster_report *report; /* the last one; empty if there was none */
};

/* NULL if there is none. */
const struct cluster_row *cluster_report_find(const struct cluster_report *report, uint64_t group);
/* Appends the report, with the rows that wanted() accepts; NULL accepts all. Returns 0 or out->failed. */
int cluster_report_encode(const struct cluster_report *report, bool (*wanted)(const struct cluster_row *row, void *arg),
			  void *arg, struct keel_buffer *out);
/* Replaces the report. Returns false, and leaves it, for anything else than an encoding. */
bool cluster_report_decode(struct cluster_report *report, const void *data, size_t len);
void cluster_report_free(struct cluster_report *report);

#endif
