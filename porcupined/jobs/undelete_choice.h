/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the kept mail that is erased early for lack of disk space. Pure. */
#ifndef PORCUPINED_JOBS_UNDELETE_CHOICE_H
#define PORCUPINED_JOBS_UNDELETE_CHOICE_H

#include "porcupined/mail/value/types.h"

/* A kept message, or a removed account as a whole. */
struct undelete_item {
	struct store_id owner; /* the account */
	uint64_t deleted;      /* Unix seconds */
	uint64_t bytes;        /* that erasing it frees */
	size_t index;          /* the caller's; also orders the items of one second */
	bool is_account;
	bool is_protected; /* must stay, and so must all that would come after it */
	uint64_t rank;     /* private */
};

/* One item's reference to a body whose space compaction can reclaim. */
struct undelete_body {
	struct store_id id;
	uint32_t bytes, references; /* of the body, in the whole store */
	size_t item;
};

/* Adds each body's bytes to its items, unless mail that is not kept refers to it too. Sorts the bodies. */
void undelete_items_weigh(struct undelete_item *items, struct undelete_body *bodies, size_t n_bodies);
/* Returns the most bytes that the items of one account free. Reorders the items. */
uint64_t undelete_items_rank(struct undelete_item *items, size_t n);
/*
 * Reorders the items, and returns how many of the first ones free that many bytes; 0 if that is not possible. Each is the
 * oldest of the account that then keeps the most.
 */
size_t undelete_items_choose(struct undelete_item *items, size_t n, uint64_t bytes);

#endif
