/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the index says of addresses: accounts, domains, aliases. */
#include <errno.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/mail/value/alias_digest.h"
#include "porcupined/store/index/link.h"
#include "porcupined/store/index/query_index.h"
#include "tools/lib/keel/cleanup.h"

static int account_get(struct index *ix, MDB_txn *txn, const char *address, size_t len, struct store_account *out)
{
	struct index_account row;
	struct store_account got;
	const uint8_t *hash;
	size_t hash_len;
	int r;

	if (!len || len >= STORE_ADDRESS_MAX)
		return -ENOENT;
	r = index_get(ix, txn, INDEX_ACCOUNT, address, len, &row, sizeof(row), &hash, &hash_len);
	if (r)
		return r;
	if (hash_len != row.hash_len || hash_len >= STORE_HASH_MAX)
		return -EIO;
	got = (struct store_account){ .id = row.id,
				      .bucket = row.bucket,
				      .flags = row.flags,
				      .quota = row.quota,
				      .created = row.created,
				      .lsn = row.lsn };
	memcpy(got.address, address, len);
	memcpy(got.hash, hash, hash_len);
	*out = got;
	return 0;
}

/* An incomplete store cannot tell that a name does not exist, so mail and logins must fail temporarily. */
static int absence_qualify(const struct store *store, int r)
{
	return r == -ENOENT && store->manifest.missing.len ? -ENODATA : r;
}

/* An account that is kept after its removal has an address that begins with a control character. */
static int account_get_by_id(struct index *ix, MDB_txn *txn, const struct store_id *id, struct store_account *out)
{
	struct record_text address;
	struct index_account row;
	const int r = link_account_get(ix, txn, id, &address, &row);

	if (r)
		return r;
	return (uint8_t)*address.at < ' ' ? -ENOENT : account_get(ix, txn, address.at, address.len, out);
}

static int account_get_by_name(struct index *ix, MDB_txn *txn, const char *name, struct store_account *out)
{
	const size_t len = strlen(name);
	struct store_account ref;

	if (account_ref_parse(name, &ref))
		return account_get_by_id(ix, txn, &ref.id, out);
	if (account_link_is_name(name) && len < STORE_ADDRESS_MAX)
		return link_get(ix, txn, (struct record_text){ name, (uint16_t)len }, out);
	return account_get(ix, txn, name, len, out);
}

int store_view_open(struct store *store, struct store_view *view)
{
	*view = (struct store_view){ store, index_read(&store->index) };
	return view->txn ? 0 : -EAGAIN;
}

void store_view_close(struct store_view *view)
{
	if (view->txn)
		index_read_end(&view->store->index, &view->txn);
}

static int view_account_find(const struct store_view *view, const char *address, struct store_account *out)
{
	return absence_qualify(view->store, account_get_by_name(&view->store->index, view->txn, address, out));
}

int store_view_account_locate(const struct store_view *view, const char *address, struct store_account *out)
{
	char link[STORE_ADDRESS_MAX];
	const int r = view_account_find(view, address, out);

	if (r != -ENOENT)
		return r;
	account_link_name(address, link);
	return view_account_find(view, link, out);
}

int store_view_domain_find(const struct store_view *view, const char *domain)
{
	struct index *ix = &view->store->index;
	uint64_t lsn;
	int r = -ENOENT;

	if (*domain)
		r = index_get(ix, view->txn, INDEX_DOMAIN, domain, strlen(domain), &lsn, sizeof(lsn), NULL, NULL);
	return absence_qualify(view->store, r);
}

int store_account_locate(struct store *store, const char *address, struct store_account *out)
{
	KEEL_CLEANUP(store_view_close) struct store_view view = { 0 };
	const int r = store_view_open(store, &view);

	return r ? r : store_view_account_locate(&view, address, out);
}

int store_account_find(struct store *store, const char *address, struct store_account *out)
{
	KEEL_CLEANUP(store_view_close) struct store_view view = { 0 };
	const int r = store_view_open(store, &view);

	return r ? r : view_account_find(&view, address, out);
}

int store_domain_find(struct store *store, const char *domain)
{
	KEEL_CLEANUP(store_view_close) struct store_view view = { 0 };
	const int r = store_view_open(store, &view);

	return r ? r : store_view_domain_find(&view, domain);
}

/* Appends each target and the separator. */
static int alias_targets_append(const uint8_t *payload, size_t len, char separator, struct keel_buffer *out)
{
	struct record_alias alias;
	size_t at = 0;

	if (record_get_alias(payload, len, &alias))
		return -EIO;
	for (uint16_t i = 0; i < alias.n; i++) {
		uint16_t n;

		memcpy(&n, alias.targets.at + at, 2);
		keel_buffer_append(out, alias.targets.at + at + 2, n);
		keel_buffer_putc(out, (uint8_t)separator);
		at += 2u + n;
	}
	return out->failed;
}

int alias_guard(struct index *ix, MDB_txn *txn, struct record_text name, uint64_t digest)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer targets = { 0 };
	const uint8_t *payload;
	uint64_t lsn;
	size_t len;
	int r = index_get(ix, txn, INDEX_ALIAS, name.at, name.len, &lsn, sizeof(lsn), &payload, &len);

	if (!r)
		r = alias_targets_append(payload, len, ',', &targets);
	if (r && r != -ENOENT)
		return r;
	if (targets.len)
		targets.data[targets.len - 1] = '\0';
	return store_alias_digest(targets.len ? (const char *)targets.data : "") == digest ? 0 : -ESTALE;
}

int store_view_alias_find(const struct store_view *view, const char *address, struct keel_buffer *targets)
{
	struct index *ix = &view->store->index;
	const uint8_t *payload;
	size_t len;
	uint64_t lsn;
	int r = -ENOENT;

	if (*address)
		r = index_get(ix, view->txn, INDEX_ALIAS, address, strlen(address), &lsn, sizeof(lsn), &payload, &len);
	if (!r)
		r = alias_targets_append(payload, len, '\0', targets);
	return absence_qualify(view->store, r);
}

int store_alias_find(struct store *store, const char *address, struct keel_buffer *targets)
{
	KEEL_CLEANUP(store_view_close) struct store_view view = { 0 };
	const int r = store_view_open(store, &view);

	return r ? r : store_view_alias_find(&view, address, targets);
}

/* Places the cursor at the first key above after. */
static int walk_begin(MDB_cursor *cursor, const char *after, MDB_val *k, MDB_val *v)
{
	const size_t len = strlen(after);
	int code;

	*k = (MDB_val){ len, (void *)after };
	code = index_cursor_get(cursor, k, v, len ? MDB_SET_RANGE : MDB_FIRST);
	if (code || k->mv_size != len || memcmp(k->mv_data, after, len) != 0)
		return code;
	return index_cursor_get(cursor, k, v, MDB_NEXT);
}

/* Walks a table from the first key above after; each() gets key and row, borrowed. */
static int walk(struct store *store, enum index_table table, const char *after,
		int (*each)(const MDB_val *k, const MDB_val *v, void *arg), void *arg)
{
	MDB_txn *txn;
	MDB_cursor *cursor;
	MDB_val k, v;
	int code, r = store_barrier(store);

	if (r)
		return r;
	txn = index_read(&store->index);
	if (!txn)
		return -EAGAIN;
	code = mdb_cursor_open(txn, store->index.dbi[table], &cursor);
	if (!code) {
		for (code = walk_begin(cursor, after, &k, &v); !code && !r;
		     code = index_cursor_get(cursor, &k, &v, MDB_NEXT))
			r = each(&k, &v, arg);
		mdb_cursor_close(cursor);
	}
	index_read_end(&store->index, &txn);
	return r ? r : code == MDB_NOTFOUND ? 0 : index_error(code);
}

struct each_account {
	int (*each)(const struct store_account *account, void *arg);
	void *arg;
};

static int one_account(const MDB_val *k, const MDB_val *v, void *arg)
{
	struct each_account *e = arg;
	struct store_account a = { 0 };
	struct index_account row;

	if (v->mv_size < sizeof(row) || k->mv_size >= sizeof(a.address))
		return -EIO;
	memcpy(&row, v->mv_data, sizeof(row));
	if (v->mv_size - sizeof(row) != row.hash_len || row.hash_len >= sizeof(a.hash))
		return -EIO;
	a.id = row.id;
	a.bucket = row.bucket;
	a.flags = row.flags;
	a.quota = row.quota;
	a.created = row.created;
	a.lsn = row.lsn;
	memcpy(a.address, k->mv_data, k->mv_size);
	memcpy(a.hash, (const uint8_t *)v->mv_data + sizeof(row), row.hash_len);
	return e->each(&a, e->arg);
}

int store_each_account(struct store *store, int (*each)(const struct store_account *account, void *arg), void *arg)
{
	return store_each_account_after(store, "", each, arg);
}

int store_each_account_after(struct store *store, const char *after,
			     int (*each)(const struct store_account *account, void *arg), void *arg)
{
	return walk(store, INDEX_ACCOUNT, after, one_account, &(struct each_account){ each, arg });
}

struct each_domain {
	int (*each)(const char *domain, void *arg);
	void *arg;
};

static int one_domain(const MDB_val *k, const MDB_val *v, void *arg)
{
	struct each_domain *e = arg;
	char domain[STORE_ADDRESS_MAX] = "";

	if (k->mv_size >= sizeof(domain))
		return -EIO;
	memcpy(domain, k->mv_data, k->mv_size);
	return e->each(domain, e->arg);
}

int store_each_domain(struct store *store, int (*each)(const char *domain, void *arg), void *arg)
{
	return walk(store, INDEX_DOMAIN, "", one_domain, &(struct each_domain){ each, arg });
}

struct each_alias {
	int (*each)(const char *alias, const char *targets, void *arg);
	void *arg;
};

static int one_alias(const MDB_val *k, const MDB_val *v, void *arg)
{
	struct each_alias *e = arg;
	char name[STORE_ADDRESS_MAX] = "";
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer targets = { 0 };
	int r;

	if (k->mv_size >= sizeof(name) || v->mv_size < 8)
		return -EIO;
	memcpy(name, k->mv_data, k->mv_size);
	if (account_link_is_name(name))
		return 0;
	r = alias_targets_append((const uint8_t *)v->mv_data + 8, v->mv_size - 8, ',', &targets);
	if (r)
		return r;
	targets.data[targets.len - 1] = '\0';
	return e->each(name, (const char *)targets.data, e->arg);
}

int store_each_alias(struct store *store, int (*each)(const char *alias, const char *targets, void *arg), void *arg)
{
	return walk(store, INDEX_ALIAS, "", one_alias, &(struct each_alias){ each, arg });
}

int address_visit(struct index *ix, MDB_txn *txn, enum store_set set, const char *name,
		  const struct store_visitor *visitor)
{
	const enum index_table table = set == STORE_SET_ALIASES ? INDEX_ALIAS : INDEX_ACCOUNT;
	const MDB_val key = { strlen(name), (void *)name };
	const uint8_t *row;
	MDB_val value;
	int r;

	if (set == STORE_SET_DOMAINS)
		return visitor->domain(name, visitor->arg);
	r = index_get(ix, txn, table, name, key.mv_size, NULL, 0, &row, &value.mv_size);
	if (r)
		return r == -ENOENT ? -EIO : r;
	value.mv_data = (void *)row;
	if (set == STORE_SET_ALIASES)
		return one_alias(&key, &value, &(struct each_alias){ visitor->alias, visitor->arg });
	return one_account(&key, &value, &(struct each_account){ visitor->account, visitor->arg });
}
