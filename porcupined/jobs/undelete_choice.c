// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/undelete_choice.h"

#include <stdlib.h>
#include <string.h>

static int number_compare(uint64_t a, uint64_t b)
{
	return (a > b) - (a < b);
}

static int body_compare(const void *a, const void *b)
{
	const struct undelete_body *x = a, *y = b;

	return memcmp(&x->id, &y->id, sizeof(x->id));
}

void undelete_items_weigh(struct undelete_item *items, struct undelete_body *bodies, size_t n_bodies)
{
	if (n_bodies)
		qsort(bodies, n_bodies, sizeof(*bodies), body_compare);
	for (size_t first = 0, end = 0; first < n_bodies; first = end) {
		while (end < n_bodies && !body_compare(&bodies[first], &bodies[end]))
			end++;
		if (end - first < bodies[first].references)
			continue;
		for (size_t i = first; i < end; i++)
			items[bodies[i].item].bytes += bodies[first].bytes / (end - first);
	}
}

/* By owner, and the newest first. */
static int owner_compare(const void *a, const void *b)
{
	const struct undelete_item *x = a, *y = b;
	int order = memcmp(&x->owner, &y->owner, sizeof(x->owner));

	if (!order)
		order = number_compare(y->deleted, x->deleted);
	if (!order)
		order = number_compare(y->is_account, x->is_account);
	return order ? order : number_compare(y->index, x->index);
}

/* Every replica gets the same order, so nodes that erase at the same time erase the same mail. */
static int rank_compare(const void *a, const void *b)
{
	const struct undelete_item *x = a, *y = b;
	const int order = number_compare(y->rank, x->rank);

	return order ? order : owner_compare(a, b);
}

uint64_t undelete_items_rank(struct undelete_item *items, size_t n)
{
	uint64_t kept = 0;

	if (!n)
		return 0;
	qsort(items, n, sizeof(*items), owner_compare);
	/* The rank is what the owner keeps when the item is its oldest. */
	for (size_t i = 0; i < n; i++) {
		if (i && memcmp(&items[i - 1].owner, &items[i].owner, sizeof(items->owner)) != 0)
			kept = 0;
		kept += items[i].bytes;
		items[i].rank = items[i].bytes ? kept : 0;
	}
	qsort(items, n, sizeof(*items), rank_compare);
	return items[0].rank;
}

size_t undelete_items_choose(struct undelete_item *items, size_t n, uint64_t bytes)
{
	uint64_t freed = 0;

	undelete_items_rank(items, n);
	for (size_t i = 0; i < n && !items[i].is_protected; i++) {
		freed += items[i].bytes;
		if (freed >= bytes)
			return i + 1;
	}
	return 0;
}
