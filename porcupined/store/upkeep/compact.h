/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One run of compaction: which segments, and which of their records go on. */
#ifndef PORCUPINED_STORE_UPKEEP_COMPACT_H
#define PORCUPINED_STORE_UPKEEP_COMPACT_H

#include "porcupined/store/state.h"
#include "porcupined/store/upkeep/compact_plan.h"

/* One record to carry over. */
struct carry {
	struct record record;
	uint64_t segment, offset;
	size_t payload; /* of state and entries: offset in payloads */
	uint64_t to;    /* offset in the new segment */
};

struct run {
	struct store *store;
	uint64_t *ids; /* the segments */
	size_t n;
	struct keel_buffer carries; /* struct carry */
	struct keel_buffer payloads;
	struct keel_buffer counted;     /* struct carry of mailboxes that lose entries: one COUNTER each */
	const struct keel_buffer *dead; /* see compact_dead_find() */
	struct footer_trailer top;      /* greatest LSN and clocks of the segments: no number is given out twice */
	uint64_t done, total;
	store_progress_fn progress;
	void *arg;
};

/* live.c: fills carries, payloads and counted from the footers of the run's segments. 0 or -errno; -EBADMSG: one of them is damaged, and
 * marked so. */
int compact_gather(struct run *run);
/* live.c: appends the LSN of each record of the segment that the index calls dead. Fails like compact_gather(). */
int compact_survey(struct store *store, uint64_t segment, struct keel_buffer *lsns);
/* live.c: false if the segment is known to have no dead records other than flags, counters and the like. */
bool compact_would_erase(struct store *store, uint64_t segment);
/*
 * compact_dead.c: the sorted LSNs of the candidates' records that are certainly dead. The caller holds lock_compact.
 * Returns 0, -ECANCELED, -EINPROGRESS (a split has begun) or -errno. After -EBADMSG the result is valid too, and the
 * damaged candidates are removed. [blocks]
 */
int compact_dead_find(struct store *store, struct keel_buffer *candidates, store_progress_fn progress, void *arg,
		      struct keel_buffer *lsns);
bool compact_dead_has(const struct keel_buffer *lsns, uint64_t lsn);
/* Whether compacting the candidates frees enough to pay for compact_dead_find(). */
bool compact_dead_is_affordable(struct store *store, const struct keel_buffer *candidates);
/* compact.c: appends the struct candidate of the sealed segments that are small, or dead by at least that percentage. */
int compact_candidates(struct store *store, unsigned min_dead, struct keel_buffer *out);
/* compact.c: the bytes that a run may write if 'spared' bytes must stay free. */
uint64_t compact_room(struct store *store, uint64_t spared);
/* compact.c: rewrites the candidates in their order. The caller holds lock_compact. Fails like store_compact(). */
int compact_list(struct store *store, struct keel_buffer *list, uint64_t spared, store_progress_fn progress, void *arg,
		 uint64_t *freed);
/*
 * compact.c: one pass over the segments that are so dead. The caller holds lock_compact. progress may be NULL.
 * -EINPROGRESS: a split has interrupted it, or compact_ration() has deferred some.
 */
int compact_if_worthwhile(struct store *store, unsigned min_dead, bool rationed, store_progress_fn progress, void *arg);
/* compact_split.c: compact_if_due(), unless the process is busy with splits or with another store's compaction. */
void compact_in_turn(struct store *store);
/* Between these two calls and shortly after, no store of the process gets its turn. */
void compact_hold(void);
void compact_release(void);

/* compact_ration.c: removes the struct candidate that must wait for other stores. Returns whether there was any. */
bool compact_ration(struct store *store, struct keel_buffer *list);
/* Makes the other stores wait for this one, until its compact_ration() knows more. */
void compact_claim_begin(struct store *store);
/* Notes a completed run. */
void compact_claim_advance(struct store *store);
/* Whether another compact_ration() would be in vain. */
bool compact_claim_waits(struct store *store);
/* Whether the store has shared segments left to compact, and its turn can be expected. */
bool compact_claim_is_pending(struct store *store);

#endif
