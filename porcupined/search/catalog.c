// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/search/catalog.h"

#include "tools/lib/keel/assert.h"

#define DUE_EVERY 4

void catalog_free(struct catalog *catalog)
{
	size_t n;
	struct catalog_row *rows = catalog_rows(catalog, &n);

	for (size_t i = 0; i < n; i++)
		keel_buffer_free(&rows[i].walk.done);
	keel_buffer_free(&catalog->rows);
	*catalog = (struct catalog){ 0 };
}

struct catalog_row *catalog_get(struct catalog *catalog, const struct search_account *account)
{
	size_t n, low = 0;
	struct catalog_row *rows = catalog_rows(catalog, &n);

	for (size_t high = n; low < high;) {
		const size_t middle = low + (high - low) / 2;
		const int order = memcmp(&rows[middle].account.id, &account->id, sizeof(account->id));

		if (!order)
			return &rows[middle];
		if (order < 0)
			low = middle + 1;
		else
			high = middle;
	}
	if (keel_buffer_reserve(&catalog->rows, sizeof(*rows))) {
		catalog->rows.failed = 0;
		return NULL;
	}
	rows = catalog_rows(catalog, &n);
	memmove(rows + low + 1, rows + low, (n - low) * sizeof(*rows));
	rows[low] = (struct catalog_row){ .account = *account };
	catalog->rows.len += sizeof(*rows);
	catalog->turns[CATALOG_REST]++;
	return &rows[low];
}

void catalog_remove(struct catalog *catalog, struct catalog_row *row)
{
	size_t n;
	const struct catalog_row *rows = catalog_rows(catalog, &n), *end = rows + n;

	catalog->bytes -= row->bytes;
	catalog->limited -= row->is_limited;
	catalog->turns[row->turn]--;
	keel_buffer_free(&row->walk.done);
	memmove(row, row + 1, (size_t)(end - row - 1) * sizeof(*row));
	catalog->rows.len -= sizeof(*row);
}

void catalog_set_turn(struct catalog *catalog, struct catalog_row *row, enum catalog_turn turn)
{
	catalog->turns[row->turn]--;
	catalog->turns[turn]++;
	row->turn = turn;
}

void catalog_set_bytes(struct catalog *catalog, struct catalog_row *row, uint64_t bytes)
{
	catalog->bytes += bytes - row->bytes;
	row->bytes = bytes;
}

void catalog_set_limited(struct catalog *catalog, struct catalog_row *row, bool is_limited)
{
	catalog->limited += (size_t)is_limited - row->is_limited;
	row->is_limited = is_limited;
}

struct catalog_row *catalog_next(struct catalog *catalog)
{
	const bool is_due_first = ++catalog->steps % DUE_EVERY == 0 && catalog->turns[CATALOG_DUE];
	const enum catalog_turn turn = catalog->turns[CATALOG_URGENT] && !is_due_first ? CATALOG_URGENT : CATALOG_DUE;
	size_t n, at = catalog->next[turn];
	struct catalog_row *rows = catalog_rows(catalog, &n);

	if (!catalog->turns[turn])
		return NULL;
	keel_assert(n);
	while (rows[at % n].turn != turn)
		at++;
	catalog->next[turn] = at % n + 1;
	return &rows[at % n];
}

struct catalog_row *catalog_victim(const struct catalog *catalog, const struct catalog_row *claimant, uint64_t now)
{
	size_t n;
	struct catalog_row *rows = catalog_rows(catalog, &n), *oldest = NULL;

	if (claimant && !claimant->searched)
		return NULL;
	for (size_t i = 0; i < n; i++)
		if (rows[i].bytes && (!oldest || rows[i].searched < oldest->searched))
			oldest = &rows[i];
	if (!claimant || !oldest || !oldest->searched)
		return oldest;
	return oldest->searched < claimant->searched && oldest->searched + CATALOG_KEEP_MS < now ? oldest : NULL;
}
