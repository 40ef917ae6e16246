// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/link/table.h"

#include <errno.h>
#include <search.h>

#include "tools/lib/keel/assert.h"

static int number_compare(const void *a, const void *b)
{
	const uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;

	return (left > right) - (left < right);
}

int link_table_add(struct link_table *table, uint64_t *number)
{
	uint64_t **found = (uint64_t **)tsearch(number, &table->tree, number_compare);

	if (!found)
		return -ENOMEM;
	if (*found != number)
		return -EEXIST;
	table->count++;
	return 0;
}

void link_table_remove(struct link_table *table, uint64_t *number)
{
	keel_assert(link_table_find(table, *number) == number);
	tdelete(number, &table->tree, number_compare);
	table->count--;
}

uint64_t *link_table_find(const struct link_table *table, uint64_t number)
{
	uint64_t **found = (uint64_t **)tfind(&number, &table->tree, number_compare);

	return found ? *found : NULL;
}

uint64_t *link_table_any(const struct link_table *table)
{
	return table->tree ? *(uint64_t **)table->tree : NULL;
}
