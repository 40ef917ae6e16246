// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/collection/table.h"

#include <errno.h>
#include <stdlib.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

/* FNV-1a. Its last byte would barely reach the high bits, so SplitMix64's finalizer follows. */
uint64_t collection_hash(uint64_t seed, const void *bytes, size_t len)
{
	uint64_t hash = UINT64_C(0xcbf29ce484222325);

	for (unsigned shift = 0; shift < 64; shift += 8)
		hash = (hash ^ (uint8_t)(seed >> shift)) * UINT64_C(0x100000001b3);
	for (size_t i = 0; i < len; i++)
		hash = (hash ^ ((const uint8_t *)bytes)[i]) * UINT64_C(0x100000001b3);
	hash = (hash ^ hash >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	hash = (hash ^ hash >> 27) * UINT64_C(0x94d049bb133111eb);
	return hash ^ hash >> 31;
}

uint64_t collection_digest(const struct resource *resource)
{
	return resource->is_deletion ? 0 : collection_hash(resource->version, resource->name, strlen(resource->name));
}

int collection_row_new(const struct store_message *message, const uint8_t *bytes, size_t len,
		       struct collection_row **out)
{
	const size_t header_len = resource_header_length(bytes, len);
	KEEL_AUTO_FREE struct collection_row *row = NULL;

	if (!header_len)
		return -EBADMSG;
	row = calloc(1, sizeof(*row) + header_len + 1);
	if (!row)
		return -ENOMEM;
	row->message = *message;
	memcpy(row->text, bytes, header_len);
	if (!resource_header_parse(row->text, &row->resource))
		return -EBADMSG;
	*out = keel_take(row);
	return 0;
}

/* ---- updates ---- */

static int row_compare(const void *one, const void *other)
{
	const struct resource *a = &(*(struct collection_row *const *)one)->resource;
	const struct resource *b = &(*(struct collection_row *const *)other)->resource;
	const int order = strcmp(a->name, b->name);

	if (order)
		return order;
	if (a->is_deletion != b->is_deletion)
		return a->is_deletion - b->is_deletion;
	return (a->version < b->version) - (a->version > b->version);
}

static int uid_compare(const void *one, const void *other)
{
	const struct collection_row *a = *(struct collection_row *const *)one;
	const struct collection_row *b = *(struct collection_row *const *)other;

	return strcmp(a->resource.uid, b->resource.uid) ?: row_compare(one, other);
}

static int version_compare(const void *one, const void *other)
{
	const uint64_t a = (*(struct collection_row *const *)one)->resource.version;
	const uint64_t b = (*(struct collection_row *const *)other)->resource.version;

	return a != b ? (a > b) - (a < b) : row_compare(one, other);
}

/* X(member of the table, its order) */
#define ORDERS(X) X(rows, row_compare) X(by_uid, uid_compare) X(by_version, version_compare)

/* Returns the index of the first row that is not before the key. */
static size_t order_seek(struct collection_row *const *rows, size_t n, const struct collection_row *key,
			 comparison_fn_t compare)
{
	size_t low = 0;

	while (low < n) {
		const size_t middle = low + (n - low) / 2;

		if (compare((const void *)&rows[middle], (const void *)&key) < 0)
			low = middle + 1;
		else
			n = middle;
	}
	return low;
}

static struct collection_row **rows_new(size_t n)
{
	return (struct collection_row **)calloc(n + 1, sizeof(struct collection_row *));
}

/* Searches from *at on. After a recovery, an LSN can belong to another message. */
static struct collection_row *row_seek(const struct collection_table *table, const struct store_message *message,
				       size_t *at)
{
	while (*at < table->n && table->arrived[*at]->message.lsn < message->lsn)
		++*at;
	if (*at == table->n || table->arrived[*at]->message.lsn != message->lsn)
		return NULL;
	if (memcmp(&table->arrived[*at]->message.id, &message->id, sizeof(message->id)) != 0)
		return NULL;
	return table->arrived[(*at)++];
}

/* Fills next from the remaining old rows and the fresh ones. */
static void order_merge(struct collection_row **next, struct collection_row *const *old, size_t n_old,
			struct collection_row **fresh, size_t n_fresh, comparison_fn_t compare)
{
	size_t k = 0;

	qsort((void *)fresh, n_fresh, sizeof(struct collection_row *), compare);
	for (size_t i = 0; i < n_old; i++) {
		if (old[i]->is_gone)
			continue;
		while (k < n_fresh && compare((void *)&fresh[k], (const void *)&old[i]) < 0)
			*next++ = fresh[k++];
		*next++ = old[i];
	}
	while (k < n_fresh)
		*next++ = fresh[k++];
}

static void arrays_free(struct collection_table *table)
{
	free((void *)table->arrived);
	free((void *)table->rows);
	free((void *)table->by_uid);
	free((void *)table->by_version);
}

static void row_note(struct collection_table *table, const struct resource *resource)
{
	if (resource->version > table->state.top)
		table->state.top = resource->version;
	if (resource->is_deletion && !resource->is_imported && resource->version < table->first_deletion)
		table->first_deletion = resource->version;
}

static void table_sum(struct collection_table *table)
{
	table->first_deletion = UINT64_MAX;
	for (size_t i = 0; i < table->n; i++) {
		const struct resource *resource = &table->rows[i]->resource;

		row_note(table, resource);
		if (!collection_table_counts(table, i))
			continue;
		table->names++;
		table->resources += !resource->is_deletion;
		table->state.digest += collection_digest(resource);
	}
}

int collection_table_update(struct collection_table *table, const struct store_message *messages, size_t n,
			    collection_row_loader *load, void *arg)
{
	struct collection_table next = {
		.arrived = rows_new(n), .rows = rows_new(n), .by_uid = rows_new(n), .by_version = rows_new(n)
	};
	struct collection_row **fresh = rows_new(n);
	size_t at = 0, n_fresh = 0;
	int ret = 0;

	if (!next.arrived || !next.rows || !next.by_uid || !next.by_version || !fresh) {
		free((void *)fresh);
		collection_table_exit(&next);
		collection_table_exit(table);
		return -ENOMEM;
	}
	for (size_t i = 0; i < table->n; i++)
		table->rows[i]->is_gone = true;
	for (size_t i = 0; !ret && i < n; i++) {
		struct collection_row *row = row_seek(table, &messages[i], &at);

		if (!row) {
			ret = load(&messages[i], &row, arg);
			if (!row)
				continue;
			fresh[n_fresh++] = row;
		}
		row->is_gone = false;
		row->message = messages[i];
		next.arrived[next.n++] = row;
	}
#define X(order, compare) order_merge(next.order, table->order, table->n, fresh, n_fresh, compare);
	ORDERS(X)
#undef X
	free((void *)fresh);
	for (size_t i = 0; i < table->n; i++)
		if (table->rows[i]->is_gone)
			free(table->rows[i]);
	arrays_free(table);
	if (ret)
		collection_table_exit(&next);
	table_sum(&next);
	*table = next;
	return ret;
}

static bool rows_grow(struct collection_row ***rows, size_t n)
{
	/* In steps, so that most calls move nothing. */
	void *larger = reallocarray((void *)*rows, (n | 0xff) + 2, sizeof(struct collection_row *));

	if (larger)
		*rows = (struct collection_row **)larger;
	return larger;
}

/* Searches from 'at' on, since a restore can bring rows that compare as equal. */
static void order_remove(struct collection_row **rows, size_t n, size_t at, const struct collection_row *row)
{
	while (at < n && rows[at] != row)
		at++;
	keel_assert(at < n);
	memmove((void *)(rows + at), (void *)(rows + at + 1), (n - at - 1) * sizeof(struct collection_row *));
}

static void order_insert(struct collection_row **rows, size_t n, struct collection_row *row, comparison_fn_t compare)
{
	const size_t at = order_seek(rows, n, row, compare);

	memmove((void *)(rows + at + 1), (void *)(rows + at), (n - at) * sizeof(struct collection_row *));
	rows[at] = row;
}

int collection_table_replace(struct collection_table *table, struct collection_row *row)
{
	const struct collection_row *current = collection_table_find(table, row->resource.name);
	size_t count;
	const size_t first = collection_table_locate(table, row->resource.name, &count);

	if (!rows_grow(&table->arrived, table->n) || !rows_grow(&table->rows, table->n) ||
	    !rows_grow(&table->by_uid, table->n) || !rows_grow(&table->by_version, table->n)) {
		free(row);
		return -ENOMEM;
	}
	if (current) {
		table->state.digest -= collection_digest(&current->resource);
		table->resources--;
	}
	table->names += !count;
	for (; count; count--, table->n--) {
		KEEL_AUTO_FREE struct collection_row *old = table->rows[first];

		order_remove(table->arrived, table->n, 0, old);
#define X(order, compare) order_remove(table->order, table->n, order_seek(table->order, table->n, old, compare), old);
		ORDERS(X)
#undef X
	}
#define X(order, compare) order_insert(table->order, table->n, row, compare);
	ORDERS(X)
#undef X
	table->arrived[table->n++] = row;
	table->state.digest += collection_digest(&row->resource);
	table->resources += !row->resource.is_deletion;
	row_note(table, &row->resource);
	return 0;
}

void collection_table_exit(struct collection_table *table)
{
	for (size_t i = 0; i < table->n; i++)
		free(table->rows[i]);
	arrays_free(table);
	*table = (struct collection_table){ 0 };
}

/* ---- look-ups ---- */

/* It is before all rows of that name. */
static struct collection_row key_make(const char *name, const char *uid)
{
	return (struct collection_row){ .resource = { .name = name, .uid = uid, .version = UINT64_MAX } };
}

size_t collection_table_locate(const struct collection_table *table, const char *name, size_t *count)
{
	const struct collection_row key = key_make(name, "");
	const size_t first = order_seek(table->rows, table->n, &key, row_compare);

	*count = 0;
	while (first + *count < table->n && !strcmp(table->rows[first + *count]->resource.name, name))
		++*count;
	return first;
}

size_t collection_table_seek_uid(const struct collection_table *table, const char *uid)
{
	const struct collection_row key = key_make("", uid);

	return order_seek(table->by_uid, table->n, &key, uid_compare);
}

size_t collection_table_seek_after(const struct collection_table *table, uint64_t version)
{
	const struct collection_row key = { .resource = { .name = "", .version = version + 1 } };

	return key.resource.version ? order_seek(table->by_version, table->n, &key, version_compare) : table->n;
}

bool collection_row_counts(const struct collection_table *table, const struct collection_row *row)
{
	size_t count;

	return table->names == table->n ||
	       table->rows[collection_table_locate(table, row->resource.name, &count)] == row;
}

bool collection_table_counts(const struct collection_table *table, size_t index)
{
	return !index || strcmp(table->rows[index - 1]->resource.name, table->rows[index]->resource.name) != 0;
}

const struct collection_row *collection_table_find(const struct collection_table *table, const char *name)
{
	size_t count;
	const size_t first = collection_table_locate(table, name, &count);

	return count && !table->rows[first]->resource.is_deletion ? table->rows[first] : NULL;
}

const struct collection_row *collection_table_find_uid(const struct collection_table *table, const char *uid)
{
	for (size_t i = collection_table_seek_uid(table, uid); i < table->n; i++) {
		const struct collection_row *row = table->by_uid[i];

		if (strcmp(row->resource.uid, uid) != 0)
			break;
		if (!row->resource.is_deletion && collection_row_counts(table, row))
			return row;
	}
	return NULL;
}
