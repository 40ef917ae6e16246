/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which segments to rewrite, so that a store's dead bytes stay within a bound. Pure. */
#ifndef PORCUPINED_STORE_UPKEEP_COMPACT_PLAN_H
#define PORCUPINED_STORE_UPKEEP_COMPACT_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define COMPACT_DEAD_MIN (64u << 10) /* bytes; a store with less has nothing to gain */

/* A segment that may be compacted. */
struct candidate {
	uint64_t id;
	uint64_t live; /* bytes of records that go on */
	uint64_t dead; /* bytes that do not */
	uint64_t need; /* bytes they take in the output, with their rows of its footer */
	bool small;
	bool is_open; /* it must be sealed first */
};

struct compact_goal {
	/* Work starts if more than the first share of the bytes is dead, and ends at the second. */
	unsigned start_percent, end_percent;
	uint64_t room;       /* free bytes that the rewriting of one segment may take */
	uint64_t step_bytes; /* the choice ends with the segment that brings its live bytes to this number */
};

/*
 * Moves the segments to rewrite to the front of rows, deadest first, and returns their number. A segment that is no
 * deader than end_percent is never chosen, so the bytes written for each freed byte are bounded.
 */
size_t compact_plan(struct candidate *rows, size_t n, const struct compact_goal *goal);

#endif
