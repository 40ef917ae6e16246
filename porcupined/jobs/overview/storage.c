// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/overview/storage.h"

#include "porcupined/cluster/admin/replicas.h"
#include "porcupined/store/upkeep/space.h"

/* The numbers of a shard's row. Nodes send the rows to each other. */
enum { ROW_FIRST, ROW_LAST, ROW_MAIL, ROW_KEPT };

struct census {
	struct store_space sum;
	json_t *shards;
	bool lacks_store;
};

static void store_add(struct census *census, struct store *store)
{
	struct store_space space;

	if (!store_space_get(store, &space)) {
		census->lacks_store = true;
		return;
	}
#define X(field) census->sum.field += space.field;
	STORE_SPACE_FIELDS(X)
#undef X
	if (census->shards)
		json_array_append_new(census->shards,
				      json_pack("[i, i, I, I]", space.range.first, space.range.last,
						(json_int_t)space.mail_bytes, (json_int_t)space.kept_bytes));
}

static int replica_add(struct mail_replica *replica, void *census)
{
	store_add(census, replica->store);
	return 0;
}

void storage_report(const struct node *node, json_t *sums, json_t *shards)
{
	struct census census = { .shards = shards };

	if (node->member)
		replicas_each(node->member, replica_add, &census);
	else
		store_add(&census, node->store);
	if (census.lacks_store)
		return;
#define X(field) json_object_set_new(sums, #field, json_integer((json_int_t)census.sum.field));
	STORE_SPACE_FIELDS(X)
#undef X
}

static json_int_t row_get(const json_t *row, size_t column)
{
	return json_integer_value(json_array_get(row, column));
}

/* Of two rows that begin together, the wider one comes first: a replica may have yet to apply a split. */
static bool row_precedes(const json_t *row, const json_t *other)
{
	if (row_get(row, ROW_FIRST) != row_get(other, ROW_FIRST))
		return row_get(row, ROW_FIRST) < row_get(other, ROW_FIRST);
	return row_get(row, ROW_LAST) > row_get(other, ROW_LAST);
}

/* Returns the first row that begins at that bucket or later, or NULL. */
static const json_t *row_find(const json_t *shards, json_int_t bucket)
{
	const json_t *best = NULL, *row;
	size_t i;

	json_array_foreach(shards, i, row) {
		const json_int_t first = row_get(row, ROW_FIRST), last = row_get(row, ROW_LAST);

		if (first < bucket || last < first || last >= STORE_BUCKETS)
			continue;
		if (!best || row_precedes(row, best))
			best = row;
	}
	return best;
}

json_t *storage_describe(const json_t *shards)
{
	uint64_t mail = 0, kept = 0;
	json_int_t next = 0, counted = 0;

	for (const json_t *row; (row = row_find(shards, next));) {
		mail += (uint64_t)row_get(row, ROW_MAIL);
		kept += (uint64_t)row_get(row, ROW_KEPT);
		next = row_get(row, ROW_LAST) + 1;
		counted += next - row_get(row, ROW_FIRST);
	}
	return json_pack("{s:I, s:I, s:b}", "mail_bytes", (json_int_t)mail, "kept_bytes", (json_int_t)kept, "complete",
			 counted == STORE_BUCKETS);
}
