/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Brings one account's index up to date, in steps of one segment. A walk visits the mailboxes that have changed, and in
 * each the segments and the gaps between them. Any step may be the last, and any file may be missing or wrong.
 */
#ifndef PORCUPINED_SEARCH_UPDATE_H
#define PORCUPINED_SEARCH_UPDATE_H

#include "porcupined/search/files.h"

struct node;
struct store;

/* A zeroed one is at the start of a walk, and knows no mailbox. */
struct search_walk {
	struct store_id mailbox; /* those before it are done */
	bool is_inside;          /* of that mailbox */
	uint64_t lsn;            /* up to which that is done */
	uint64_t stamp;          /* of that mailbox, when the walk entered it */
	bool has_gap;            /* it lacks mail */
	bool is_limited;         /* a mailbox of this walk lacks mail for want of room; the caller resets it */
	int error;               /* for which the walk adds no more mail; the same */
	struct keel_buffer done; /* the sorted stamps of mailboxes that were up to date */
};

enum search_action { SEARCH_FINISH, SEARCH_PASS, SEARCH_REMOVE, SEARCH_MERGE, SEARCH_VERIFY, SEARCH_EXTRACT };

/* One step. */
struct search_update {
	/* Set by the caller. */
	const struct node *node;
	struct search_account account;
	struct search_walk *walk;

	/* Set by search_update_plan(). */
	enum search_action action;
	uint64_t bytes;    /* of the account's files; search_update_run() adjusts it */
	uint64_t messages; /* that the step has indexed */

	/* Private. */
	struct segment_name names[2]; /* to extract: the first has the last LSN of the gap, or 0 at the end */
	struct keel_buffer page;
};

/* Both return 0 or -errno, and may block. After SEARCH_FINISH the walk is at its start again. */
int search_update_plan(struct search_update *update, struct store *store);
/* Without room, no message is added. A walk's error -ELIBBAD: the libraries have changed since the node's start. */
int search_update_run(struct search_update *update, bool has_room);
void search_update_exit(struct search_update *update);

/* For the two files of this. */

void search_walk_leave(struct search_walk *walk);

static inline const struct store_message *search_update_page(const struct search_update *update, size_t *n)
{
	*n = update->page.len / sizeof(struct store_message);
	return (const struct store_message *)(const void *)update->page.data;
}

#endif
