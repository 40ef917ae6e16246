/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How a replica that has lost a part of its journal gets a complete log again. Each replica of the group gives an
 * outline of the entries that it has, and a pure function makes a plan of them. See Documentation/design/recovery.md.
 */
#ifndef PORCUPINED_CLUSTER_SHARD_OUTLINE_H
#define PORCUPINED_CLUSTER_SHARD_OUTLINE_H

#include "porcupined/cluster/raft/replica.h"

#define OUTLINE_SPANS_MAX 8192 /* that are sent; the last ones */

/* The snapshot_progress of a tiebreaker. Its snapshot may lie inside a command, so no store continues from there. */
#define OUTLINE_NO_STATE UINT64_MAX

/* Consecutive entries of one term. */
struct outline_span {
	uint64_t first, last, term;
	uint64_t previous_term; /* of the entry before the first; 0 if unknown */
};

/* A zeroed one is that of a replica that has never had an entry. */
struct outline {
	bool rejoining;   /* it may have had a later term and more entries */
	bool has_machine; /* its state machine can be used */
	uint64_t term;
	uint64_t witnessed; /* the greatest index that it has seen applied on any replica */
	uint64_t map_index; /* of its node */

	uint64_t progress; /* of the machine, in its own measure */
	uint64_t applied;  /* the index of the machine's last command, or 0 */

	struct replica_snapshot snapshot; /* the index is 0 if it has none */
	uint64_t snapshot_progress;       /* that a machine needs to continue from there */
	struct keel_buffer spans;         /* struct outline_span, by rising index */
};

enum outline_verdict {
	OUTLINE_READY,
	OUTLINE_REPAIR, /* the same, but the machine is damaged or behind the base, and must be repaired first */
	OUTLINE_LACKS,  /* no replica has some entry that may be committed */
};

struct outline_plan {
	enum outline_verdict verdict;
	unsigned source;              /* the intact replica whose machine is furthest ahead, or 0 */
	struct replica_snapshot base; /* the new log follows it */
	uint64_t base_progress;
	struct replica_position last; /* of the new log */
	uint64_t term;                /* above every term in which the replica may have voted */
};

struct outline_survey {
	const struct outline *outlines; /* of all replicas; the first is the one to be restored */
	unsigned count;
	unsigned majority;                                 /* at most that of the group's voters */
	const struct replica_configuration *configuration; /* the present one if no change is under way, or NULL */
	uint64_t time;                                     /* on a clock that rises faster than terms do */
};

void outline_plan_make(struct outline_plan *plan, const struct outline_survey *survey);
/* The term at that index in the log that ends at 'last', or 0 if the outlines do not tell. */
uint64_t outline_term_find(const struct outline_survey *survey, const struct replica_position *last, uint64_t index);
/* The last index of a span that is part of that log. Its first entry, at least, must be. */
uint64_t outline_term_end(const struct outline_survey *survey, const struct replica_position *last,
			  const struct outline_span *span);
/* The span that has the entry, or NULL. */
const struct outline_span *outline_span_find(const struct outline *outline, const struct replica_position *entry);

/* Adds an entry after the last one. A failure is left in outline->spans.failed. */
void outline_entry_add(struct outline *outline, const struct replica_position *entry, uint64_t previous_term);
void outline_free(struct outline *outline);
/* Returns 0 or out->failed. */
int outline_encode(const struct outline *outline, struct keel_buffer *out);
/* Fills a zeroed outline, which must be freed in any case. Returns false for anything else than an encoding. */
bool outline_decode(struct outline *outline, const void *data, size_t len);

#endif
