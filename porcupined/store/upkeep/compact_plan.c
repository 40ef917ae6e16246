// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/upkeep/compact_plan.h"

#include <stdlib.h>

static bool share_exceeds(uint64_t dead, uint64_t live, unsigned percent)
{
	return dead * 100 > (dead + live) * percent;
}

static double candidate_share(const struct candidate *row)
{
	return row->dead ? (double)row->dead / (double)(row->dead + row->live) : 0;
}

static int candidate_compare(const void *a, const void *b)
{
	const struct candidate *x = a, *y = b;
	const double first = candidate_share(x), second = candidate_share(y);

	if (first != second)
		return first > second ? -1 : 1;
	return x->id < y->id ? -1 : x->id > y->id;
}

size_t compact_plan(struct candidate *rows, size_t n, const struct compact_goal *goal)
{
	uint64_t live = 0, dead = 0, copied = 0;
	size_t chosen = 0;

	for (size_t i = 0; i < n; i++) {
		live += rows[i].live;
		dead += rows[i].dead;
	}
	if (dead < COMPACT_DEAD_MIN || !share_exceeds(dead, live, goal->start_percent))
		return 0;
	qsort(rows, n, sizeof(*rows), candidate_compare);
	for (size_t i = 0; i < n && copied < goal->step_bytes; i++) {
		const struct candidate row = rows[i];

		if (!share_exceeds(dead, live, goal->end_percent))
			break;
		/* The excess lies in segments that have no room, and rewriting the others would not remove it. */
		if (!share_exceeds(row.dead, row.live, goal->end_percent))
			break;
		if (row.need > goal->room)
			continue;
		rows[i] = rows[chosen];
		rows[chosen++] = row;
		dead -= row.dead;
		copied += row.live;
	}
	return chosen;
}
