// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A row's key is the set, a naming_key() and the holder; its value is the holder's bucket. An alias is given by its name.
 * An account is given by its id, which a rename keeps, and the checksum of the property's key.
 */
#include "porcupined/store/index/naming_index.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/mail/value/naming.h"
#include "porcupined/store/index/link.h"
#include "porcupined/store/index/query_index.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define KEY_HEAD (1 + sizeof(uint32_t))

struct holder {
	uint16_t bucket;
	size_t len;
	uint8_t key[KEY_HEAD + STORE_ADDRESS_MAX];
};

static struct holder holder_of_account(const struct store_id *id, uint16_t bucket, uint32_t property)
{
	struct holder holder = { bucket, KEY_HEAD + sizeof(*id) + sizeof(property), { STORE_SET_NAMING_ACCOUNTS } };

	memcpy(mempcpy(holder.key + KEY_HEAD, id, sizeof(*id)), &property, sizeof(property));
	return holder;
}

/* ---- changes ---- */

static int key_compare(const void *one, const void *other)
{
	const uint32_t a = *(const uint32_t *)one, b = *(const uint32_t *)other;

	return (a > b) - (a < b);
}

static size_t keys_count(const struct keel_buffer *keys)
{
	return keys->len / sizeof(uint32_t);
}

/* Adds or deletes the holder's row for each of the keys that is not among the sorted exceptions. */
static int rows_write(struct index *ix, MDB_txn *txn, struct holder *holder, const struct keel_buffer *keys,
		      const struct keel_buffer *exceptions, bool is_present)
{
	if (keys->failed)
		return keys->failed;
	for (size_t at = 0; at < keys->len; at += sizeof(uint32_t)) {
		const void *key = keys->data + at;
		int ret;

		if (exceptions && exceptions->len &&
		    bsearch(key, exceptions->data, keys_count(exceptions), sizeof(uint32_t), key_compare))
			continue;
		memcpy(holder->key + 1, key, sizeof(uint32_t));
		if (is_present)
			ret = index_put(ix, txn, INDEX_SET, holder->key, holder->len, &holder->bucket,
					sizeof(holder->bucket), NULL, 0);
		else
			ret = index_delete(ix, txn, INDEX_SET, holder->key, holder->len);
		if (ret && ret != -ENOENT)
			return ret;
	}
	return 0;
}

static int hash_write(struct index *ix, MDB_txn *txn, const struct index_account *row, const void *hash,
		      bool is_present)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer keys = { 0 };
	struct holder holder = holder_of_account(&row->id, row->bucket, 0);

	naming_hash_keys(hash, row->hash_len, &keys);
	return rows_write(ix, txn, &holder, &keys, NULL, is_present);
}

int naming_index_account(struct index *ix, MDB_txn *txn, struct record_text name, const struct index_account *row,
			 const void *hash)
{
	struct index_account old;
	const uint8_t *old_hash;
	size_t len;
	int ret = index_get(ix, txn, INDEX_ACCOUNT, name.at, name.len, &old, sizeof(old), &old_hash, &len);

	if (!ret)
		ret = len == old.hash_len ? hash_write(ix, txn, &old, old_hash, false) : -EIO;
	if (ret && ret != -ENOENT)
		return ret;
	return row ? hash_write(ix, txn, row, hash, true) : 0;
}

static void alias_keys(const struct record_alias *alias, struct keel_buffer *keys)
{
	const char *at = alias->targets.at;

	for (uint16_t i = 0; i < alias->n; i++) {
		uint16_t len;

		memcpy(&len, at, sizeof(len));
		naming_target_keys(at + sizeof(len), len, keys);
		at += sizeof(len) + len;
	}
	if (keys->len)
		qsort(keys->data, keys_count(keys), sizeof(uint32_t), key_compare);
}

/* A change of one member of a large group writes one row. */
int naming_index_alias(struct index *ix, MDB_txn *txn, const struct record_alias *alias)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer before = { 0 }, after = { 0 };
	const struct record_text name = alias->alias;
	struct holder holder = { .len = KEY_HEAD + name.len, .key = { STORE_SET_NAMING_ALIASES } };
	struct record_alias old = { .n = 0 };
	const uint8_t *payload;
	uint64_t lsn;
	size_t len;
	int ret = index_get(ix, txn, INDEX_ALIAS, name.at, name.len, &lsn, sizeof(lsn), &payload, &len);

	if (ret && ret != -ENOENT)
		return ret;
	if (name.len >= STORE_ADDRESS_MAX || (!ret && record_get_alias(payload, len, &old)))
		return -EIO;
	memcpy(holder.key + KEY_HEAD, name.at, name.len);
	holder.bucket = query_name_bucket((const char *)holder.key + KEY_HEAD);
	alias_keys(&old, &before);
	alias_keys(alias, &after);
	ret = after.failed ? after.failed : rows_write(ix, txn, &holder, &before, &after, false);
	return ret ? ret : rows_write(ix, txn, &holder, &after, &before, true);
}

int naming_index_property(struct index *ix, MDB_txn *txn, const struct property_found *found, bool is_present)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer keys = { 0 };
	struct holder holder;

	naming_property_keys(found->key.at, found->key.len, found->value, found->len, &keys);
	if (!keys.len)
		return keys.failed;
	holder = holder_of_account(&found->account, (uint16_t)found->row.bucket,
				   crc32c(0, found->key.at, found->key.len));
	return rows_write(ix, txn, &holder, &keys, NULL, is_present);
}

/* ---- queries ---- */

/* Appends the name of a row's holder, in STORE_ADDRESS_MAX bytes. */
static int holder_collect(struct index *ix, MDB_txn *txn, const MDB_val *key, struct keel_buffer *names)
{
	struct record_text text = { (const char *)key->mv_data + KEY_HEAD, (uint16_t)(key->mv_size - KEY_HEAD) };
	char name[STORE_ADDRESS_MAX] = "";
	struct index_account row;
	struct store_id id;

	if (*(const uint8_t *)key->mv_data == STORE_SET_NAMING_ACCOUNTS) {
		int ret;

		if (text.len < sizeof(id))
			return -EIO;
		memcpy(&id, text.at, sizeof(id));
		ret = link_account_get(ix, txn, &id, &text, &row);
		if (ret)
			return ret == -ENOENT ? 0 : ret;
	}
	if (text.len >= sizeof(name))
		return -EIO;
	memcpy(name, text.at, text.len);
	return keel_buffer_append(names, name, sizeof(name));
}

static int holders_collect(struct index *ix, MDB_txn *txn, enum store_set set, uint32_t wanted,
			   struct keel_buffer *names)
{
	uint8_t head[KEY_HEAD] = { (uint8_t)set };
	MDB_val key = { sizeof(head), head }, value;
	MDB_cursor *cursor;
	int ret = 0, code = mdb_cursor_open(txn, ix->dbi[INDEX_SET], &cursor);

	if (code)
		return index_error(code);
	memcpy(head + 1, &wanted, sizeof(wanted));
	code = index_cursor_get(cursor, &key, &value, MDB_SET_RANGE);
	while (!ret && !code && key.mv_size > KEY_HEAD && !memcmp(key.mv_data, head, KEY_HEAD)) {
		ret = holder_collect(ix, txn, &key, names);
		code = index_cursor_get(cursor, &key, &value, MDB_NEXT);
	}
	mdb_cursor_close(cursor);
	if (ret || code == MDB_NOTFOUND)
		return ret;
	return index_error(code);
}

static int name_compare(const void *a, const void *b)
{
	return strcmp(a, b);
}

int naming_index_visit(struct index *ix, MDB_txn *txn, const struct store_query *query,
		       const struct store_visitor *visitor)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { 0 };
	const enum store_set set = query->set == STORE_SET_NAMING_ALIASES ? STORE_SET_ALIASES : STORE_SET_USERS;
	int ret = 0;

	for (const char *at = query->prefix; !ret && at && *at; at += NAMING_KEY_DIGITS) {
		uint32_t key;

		if (keel_hex_decode(at, sizeof(key), &key))
			return -EINVAL;
		ret = holders_collect(ix, txn, query->set, be32toh(key), &names);
	}
	if (names.len)
		qsort(names.data, names.len / STORE_ADDRESS_MAX, STORE_ADDRESS_MAX, name_compare);
	for (size_t at = 0; !ret && at < names.len; at += STORE_ADDRESS_MAX) {
		const char *name = (const char *)names.data + at;

		if (!at || strcmp(name, name - STORE_ADDRESS_MAX) != 0)
			ret = address_visit(ix, txn, set, name, visitor);
	}
	return ret;
}
