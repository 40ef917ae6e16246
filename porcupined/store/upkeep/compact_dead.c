// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The index is soft state, and a lost write can hide its rows without a trace near them. So a pass of compaction first
 * lists the records that the index calls dead, then verifies the whole index, and drops no record but those.
 */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/store/index/index_check.h"
#include "porcupined/store/upkeep/compact.h"
#include "porcupined/store/upkeep/repair.h"

#define INDEX_CHEAP (64u << 20) /* bytes; an index of this size is verified for any pass */

struct dead_search {
	struct store *store;
	store_progress_fn progress;
	void *arg;
};

static int lsn_compare(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

static int search_pace(void *arg, uint64_t bytes)
{
	const struct dead_search *search = arg;

	if (search->store->splitting)
		return -EINPROGRESS;
	return search->progress && search->progress(0, 0, search->arg) ? -ECANCELED : 0;
}

static int segment_survey(struct store *store, uint64_t id, struct keel_buffer *lsns)
{
	int r = -EINPROGRESS;

	pthread_mutex_lock(&store->lock_layout);
	if (!store->splitting)
		r = compact_survey(store, id, lsns);
	pthread_mutex_unlock(&store->lock_layout);
	return r;
}

static int segment_search(struct dead_search *search, uint64_t id, struct keel_buffer *lsns)
{
	int r = segment_survey(search->store, id, lsns);

	if (r == -EBADMSG) {
		store_repair(search->store);
		r = segment_survey(search->store, id, lsns);
	}
	return r ? r : search_pace(search, 0);
}

int compact_dead_find(struct store *store, struct keel_buffer *candidates, store_progress_fn progress, void *arg,
		      struct keel_buffer *lsns)
{
	struct candidate *rows = (void *)candidates->data;
	const size_t n = candidates->len / sizeof(*rows);
	struct dead_search search = { store, progress, arg };
	size_t kept = 0;
	int r = 0;

	for (size_t i = 0; i < n; i++) {
		r = segment_search(&search, rows[i].id, lsns);
		if (r && r != -EBADMSG)
			return r;
		/* A run would carry its deleted messages, but drop the records that delete them. */
		if (!r)
			rows[kept++] = rows[i];
	}
	candidates->len = kept * sizeof(*rows);
	r = 0;
	if (lsns->len) {
		qsort(lsns->data, lsns->len / sizeof(uint64_t), sizeof(uint64_t), lsn_compare);
		r = store_index_check(store, search_pace, &search);
	}
	/* A damaged index is rebuilt without the caller. */
	if (r)
		return r == -EBADMSG ? -EAGAIN : r;
	return kept < n ? -EBADMSG : 0;
}

bool compact_dead_has(const struct keel_buffer *lsns, uint64_t lsn)
{
	return lsns->len && bsearch(&lsn, lsns->data, lsns->len / sizeof(lsn), sizeof(lsn), lsn_compare);
}

bool compact_dead_is_affordable(struct store *store, const struct keel_buffer *candidates)
{
	const struct candidate *rows = (const void *)candidates->data;
	const uint64_t index = store_index_size(store);
	uint64_t dead = 0;

	for (size_t i = 0; i < candidates->len / sizeof(*rows); i++)
		dead += rows[i].dead;
	return index <= INDEX_CHEAP + dead || keeper_room(store) < index;
}
