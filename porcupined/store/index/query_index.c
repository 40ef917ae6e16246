// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A member of a set has two rows: one in the scope of its domain, and one in that of all domains. The key is the set,
 * the scope and the position. The value is the bucket, and the name if it differs from the position.
 *
 * A scope is the CRC32C of the domain, since an LMDB key cannot hold a long domain twice. Domains may share a scope, so
 * a walk checks each name.
 */
#include "porcupined/store/index/query_index.h"

#include <errno.h>
#include <stdio.h>

#include "porcupined/mail/value/account_ref.h"
#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/index/naming_index.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define KEY_HEAD (1 + sizeof(uint32_t))

struct set_key {
	size_t len;
	char data[KEY_HEAD + STORE_ADDRESS_MAX];
};

/* Domains need no further rows: their keys are those of INDEX_DOMAIN. */
static size_t key_head_len(enum store_set set)
{
	return set == STORE_SET_DOMAINS ? 0 : KEY_HEAD;
}

static void key_init(struct set_key *key, enum store_set set, const char *domain, const char *position)
{
	const uint32_t scope = domain ? crc32c(0, domain, strlen(domain)) : 0;
	const size_t head = key_head_len(set), len = strlen(position);

	keel_assert(len < STORE_ADDRESS_MAX);
	key->data[0] = (char)set;
	memcpy(key->data + 1, &scope, sizeof(scope));
	memcpy(key->data + head, position, len + 1);
	key->len = head + len;
}

static int name_copy(const char *text, size_t len, char out[STORE_ADDRESS_MAX])
{
	if (len >= STORE_ADDRESS_MAX)
		return -EIO;
	memcpy(out, text, len);
	out[len] = '\0';
	return 0;
}

/* ---- changes ---- */

int query_index_write(struct index *ix, MDB_txn *txn, enum store_set set, const char *name, const uint16_t *bucket)
{
	const char *const domains[] = { NULL, query_name_domain(name) };
	char buffer[STORE_ADDRESS_MAX];
	const char *position = query_name_position(name, buffer);
	const size_t name_len = position == name ? 0 : strlen(name);

	for (size_t i = 0; i < KEEL_COUNT(domains); i++) {
		struct set_key key;
		int ret;

		key_init(&key, set, domains[i], position);
		if (bucket)
			ret = index_put(ix, txn, INDEX_SET, key.data, key.len, bucket, sizeof(*bucket), name, name_len);
		else
			ret = index_delete(ix, txn, INDEX_SET, key.data, key.len);
		if (ret && ret != -ENOENT)
			return ret;
	}
	return 0;
}

int query_index_account(struct index *ix, MDB_txn *txn, struct record_text name, const struct index_account *row)
{
	char text[STORE_ADDRESS_MAX];
	struct index_account old;
	unsigned before = 0, after = 0;
	int ret = name_copy(name.at, name.len, text);

	if (ret)
		return ret;
	ret = index_get(ix, txn, INDEX_ACCOUNT, name.at, name.len, &old, sizeof(old), NULL, NULL);
	if (ret && ret != -ENOENT)
		return ret;
	if (!ret)
		before = query_account_sets(text, old.flags, old.bucket);
	if (row)
		after = query_account_sets(text, row->flags, row->bucket);
	if (after && before == after && old.bucket == row->bucket)
		return 0;
	ret = 0;
	for (enum store_set set = STORE_SET_USERS; !ret && set < STORE_SETS; set++) {
		if (after & 1u << set)
			ret = query_index_write(ix, txn, set, text, &row->bucket);
		else if (before & 1u << set)
			ret = query_index_write(ix, txn, set, text, NULL);
	}
	return ret;
}

int query_index_alias(struct index *ix, MDB_txn *txn, struct record_text name)
{
	char text[STORE_ADDRESS_MAX];
	uint16_t bucket;
	int ret = name_copy(name.at, name.len, text);

	if (ret || account_link_is_name(text))
		return ret;
	ret = index_get(ix, txn, INDEX_ALIAS, name.at, name.len, NULL, 0, NULL, NULL);
	if (ret && ret != -ENOENT)
		return ret;
	bucket = query_name_bucket(text);
	return query_index_write(ix, txn, STORE_SET_ALIASES, text, ret ? NULL : &bucket);
}

/* ---- queries ---- */

static int row_name(enum store_set set, const MDB_val *key, const MDB_val *value, char out[STORE_ADDRESS_MAX])
{
	const size_t head = key_head_len(set), bucket = sizeof(uint16_t);

	if (set != STORE_SET_DOMAINS && value->mv_size > bucket)
		return name_copy((const char *)value->mv_data + bucket, value->mv_size - bucket, out);
	return name_copy((const char *)key->mv_data + head, key->mv_size - head, out);
}

/* The selected keys begin with range, and none is below start. */
static void query_bounds(const struct store_query *query, struct set_key *range, struct set_key *start)
{
	const char *position = query->prefix ? query->prefix : "";

	if (query->set == STORE_SET_DOMAINS && query->domain)
		position = query->domain;
	key_init(range, query->set, query->domain, position);
	if (query->after && strcmp(query->after, position) > 0)
		position = query->after;
	key_init(start, query->set, query->domain, position);
}

static int term_visit(const char *position, const MDB_val *value, const struct store_visitor *visitor)
{
	struct store_account row = { 0 };

	if (value->mv_size < sizeof(row.bucket))
		return -EIO;
	memcpy(&row.bucket, value->mv_data, sizeof(row.bucket));
	snprintf(row.address, sizeof(row.address), "%s", position);
	return visitor->account(&row, visitor->arg);
}

static int cursor_walk(struct index *ix, MDB_cursor *cursor, const struct store_query *query,
		       const struct store_visitor *visitor)
{
	struct set_key range, start;
	MDB_val key, value;
	uint64_t visited = 0;
	int code;

	query_bounds(query, &range, &start);
	key = (MDB_val){ start.len, start.data };
	code = index_cursor_get(cursor, &key, &value, start.len ? MDB_SET_RANGE : MDB_FIRST);
	for (; !code; code = index_cursor_get(cursor, &key, &value, MDB_NEXT)) {
		char name[STORE_ADDRESS_MAX];
		int ret;

		if (key.mv_size < range.len || memcmp(key.mv_data, range.data, range.len) != 0)
			return 0;
		ret = row_name(query->set, &key, &value, name);
		if (ret)
			return ret;
		if (!query_matches(query, name))
			continue;
		if (query->set == STORE_SET_NAMED)
			ret = term_visit(name, &value, visitor);
		else
			ret = address_visit(ix, mdb_cursor_txn(cursor), query->set, name, visitor);
		visited++;
		if (ret || visited == query->limit)
			return ret;
	}
	return code == MDB_NOTFOUND ? 0 : index_error(code);
}

static int set_walk(struct index *ix, MDB_txn *txn, const struct store_query *query,
		    const struct store_visitor *visitor)
{
	const enum index_table table = query->set == STORE_SET_DOMAINS ? INDEX_DOMAIN : INDEX_SET;
	MDB_cursor *cursor;
	int ret = index_error(mdb_cursor_open(txn, ix->dbi[table], &cursor));

	if (ret)
		return ret;
	ret = cursor_walk(ix, cursor, query, visitor);
	mdb_cursor_close(cursor);
	return ret;
}

int store_query_run(struct store *store, const struct store_query *query, const struct store_visitor *visitor)
{
	struct index *ix = &store->index;
	MDB_txn *txn;
	int ret = store_barrier(store);

	if (ret)
		return ret;
	txn = index_read(ix);
	if (!txn)
		return -EAGAIN;
	if (query_is_naming(query))
		ret = naming_index_visit(ix, txn, query, visitor);
	else
		ret = set_walk(ix, txn, query, visitor);
	index_read_end(ix, &txn);
	return ret;
}
