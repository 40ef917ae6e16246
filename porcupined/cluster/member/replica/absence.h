/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's measurements for the forecast of an absence. Everything here belongs to the member's thread. */
#ifndef PORCUPINED_CLUSTER_MEMBER_REPLICA_ABSENCE_H
#define PORCUPINED_CLUSTER_MEMBER_REPLICA_ABSENCE_H

#include <jansson.h>

#include "porcupined/cluster/placement/absence.h"

struct member;
struct member_group;

struct member_absence {
	struct cluster_growth growth;
	uint64_t written_bytes; /* to the journal, since the last measurement */
	uint64_t last_index;    /* of the log at that time; 0 if this replica was not current */
	uint64_t missed_bytes;
	bool has_measured;
};

/* At each slow tick. Also publishes the metric. */
void member_absence_measure(struct member *member, uint64_t elapsed_ms);
/* The absence for a status, or NULL if there is none. */
json_t *member_absence_describe(struct member *member);
/* A committed index up to which another replica's own journal is durable, or 0. The group must be running. */
uint64_t member_replica_progress(struct member_group *group, uint64_t replica);

#endif
