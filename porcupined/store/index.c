/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "porcupined/store/index.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/store/life.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define INDEX_MAP (256ull << 30) /* address space; the file grows as needed */
#define INDEX_MAP_SMALL (32ull << 30)
#define INDEX_MAP_MIN (16ull << 20)

int index_error(int code)
{
	switch (code) {
	case 0:
		return 0;
	case MDB_NOTFOUND:
		return -ENOENT;
	case MDB_MAP_FULL:
		return -ENOSPC;
	case MDB_READERS_FULL:
		return -EAGAIN;
	default:
		return code > 0 ? -code : -EIO;
	}
}

void index_distrust(struct index *ix)
{
	ix->distrusted = true;
	unlinkat(ix->dir, LIFE_FILE, 0);
}

/* LMDB aborts after this returns; the restart must not meet the same pages. */
static void index_on_assert(MDB_env *env, const char *message)
{
	index_distrust(mdb_env_get_userctx(env));
	keel_log(KEEL_LOG_ERROR, "store: index is corrupt; the next start rebuilds it", "lmdb", message, NULL);
}

/* index_error() for calls that read pages. */
static int index_page_error(struct index *ix, int code)
{
	if (code == MDB_CORRUPTED || code == MDB_PAGE_NOTFOUND)
		index_distrust(ix);
	return index_error(code);
}

static int index_map(struct index *ix, const char *path, uint64_t size)
{
	static const char *const names[] = {
#define X(name, text, flags) text,
		INDEX_TABLES(X)
#undef X
	};
	static const unsigned flags_of[] = {
#define X(name, text, flags) flags,
		INDEX_TABLES(X)
#undef X
	};
	MDB_txn *txn = NULL;
	int code = mdb_env_create(&ix->env);

	if (!code)
		code = mdb_env_set_mapsize(ix->env, size);
	if (!code)
		code = mdb_env_set_userctx(ix->env, ix);
	if (!code)
		code = mdb_env_set_assert(ix->env, index_on_assert);
	if (!code)
		code = mdb_env_set_maxdbs(ix->env, INDEX_TABLE_COUNT);
	if (!code)
		code = mdb_env_set_maxreaders(ix->env, 2 * INDEX_READERS);
	/* NOSYNC: after a crash of the machine the index is made anew, so it need never wait for the disk. */
	if (!code)
		code = mdb_env_open(ix->env, path, MDB_NOSYNC | MDB_NOTLS | MDB_NOMEMINIT, 0600);
	if (!code)
		code = mdb_txn_begin(ix->env, NULL, 0, &txn);
	for (int i = 0; !code && i < INDEX_TABLE_COUNT; i++)
		code = mdb_dbi_open(txn, names[i], MDB_CREATE | flags_of[i], &ix->dbi[i]);
	if (!code)
		code = mdb_txn_commit(txn);
	else if (txn)
		mdb_txn_abort(txn);
	if (code && ix->env) {
		mdb_env_close(ix->env);
		ix->env = NULL;
	}
	return index_error(code);
}

/* The map is the index's size limit. Under RLIMIT_AS it takes a quarter of the address space, a small one 1/256, or less if it must. */
static int open_env(struct index *ix, const char *path)
{
	const uint64_t wanted = ix->small ? INDEX_MAP_SMALL : INDEX_MAP;
	uint64_t size = wanted;
	struct rlimit limit;
	int r;

	while (!getrlimit(RLIMIT_AS, &limit) && size > limit.rlim_cur / (ix->small ? 256 : 4) && size > INDEX_MAP_MIN)
		size /= 2;
	while ((r = index_map(ix, path, size)) == -ENOMEM && size > INDEX_MAP_MIN)
		size /= 2;
	if (!r && size < wanted)
		keel_log(KEEL_LOG_NOTICE, "store: the address space limit (RLIMIT_AS) restricts the size of the index",
			 "bytes", KEEL_N(size), NULL);
	return r;
}

static void remove_files(int dir)
{
	static const char *const files[] = { LIFE_FILE, LIFE_ROWS, "lock.mdb" };

	for (size_t i = 0; i < KEEL_COUNT(files); i++)
		unlinkat(dir, files[i], 0);
}

int index_open(struct index *ix, const char *path, const struct store_id *uuid, bool small, struct keel_buffer *error,
	       bool *fresh)
{
	MDB_txn *txn;
	int dir, r = 0;

	memset(ix, 0, sizeof(*ix));
	pthread_mutex_init(&ix->lock, NULL);
	ix->uuid = *uuid;
	ix->small = small;
	ix->dir = -1;
	if ((mkdir(path, 0700) && errno != EEXIST) || !(ix->path = strdup(path)) ||
	    (dir = ix->dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0) {
		r = -errno;
		goto fail;
	}
	*fresh = !life_usable(dir, uuid);
	if (*fresh)
		remove_files(dir);
	/* "Not clean" must be on disk before the first change is. */
	r = life_write(dir, uuid, false);
	if (!r)
		r = open_env(ix, path);
	if (r && !*fresh) { /* nothing in it is worth keeping */
		remove_files(dir);
		*fresh = true;
		r = life_write(dir, uuid, false);
		if (!r)
			r = open_env(ix, path);
	}
	if (r)
		goto fail;
	life_mark(dir);
	txn = index_read(ix);
	r = txn ? index_get(ix, txn, INDEX_META, "covered", 7, &ix->covered, sizeof(ix->covered), NULL, NULL) : -ENOMEM;
	if (txn)
		index_read_end(ix, &txn);
	if (r == -ENOENT) { /* ended before its first rows were whole */
		*fresh = true;
		r = 0;
	}
	if (!r)
		return 0;
fail:
	keel_buffer_printf(error, "index %s: %s", path, strerror(-r));
	index_close(ix, false);
	return r;
}

int index_remap(struct index *ix)
{
	while (ix->n_idle)
		mdb_txn_abort(ix->idle[--ix->n_idle]);
	mdb_env_close(keel_take(ix->env));
	return open_env(ix, ix->path);
}

int index_remap_idle(struct index *ix)
{
	int r = -EBUSY;

	pthread_mutex_lock(&ix->lock);
	if (ix->env && !ix->readers)
		r = index_remap(ix);
	pthread_mutex_unlock(&ix->lock);
	return r;
}

void index_close(struct index *ix, bool clean)
{
	if (ix->retired)
		index_retired_close(ix);
	if (ix->env) {
		while (ix->n_idle)
			mdb_txn_abort(ix->idle[--ix->n_idle]);
		/* The rows first, then the mark that they are whole. */
		clean = clean && !ix->distrusted && life_unchanged(ix->dir) && !mdb_env_sync(ix->env, 1);
		mdb_env_close(ix->env);
		ix->env = NULL;
		if (clean)
			life_write(ix->dir, &ix->uuid, true);
	}
	if (ix->path)
		keel_close_at(&ix->dir);
	free(keel_take(ix->path));
}

int index_clear(struct index *ix, MDB_txn *txn)
{
	int r = 0;

	for (int i = 0; !r && i < INDEX_TABLE_COUNT; i++)
		if (i != INDEX_META)
			r = index_error(mdb_drop(txn, ix->dbi[i], 0));
	return r;
}

int index_begin(struct index *ix, MDB_txn **txn)
{
	if (!ix->env)
		return -EIO;
	if (!ix->distrusted && !life_unchanged(ix->dir)) {
		keel_log(KEEL_LOG_WARNING, "store: the index file was changed from outside; the next start rebuilds it",
			 NULL);
		index_distrust(ix);
	}
	return index_error(mdb_txn_begin(ix->env, NULL, 0, txn));
}

int index_commit(struct index *ix, MDB_txn **txn, uint64_t covered)
{
	int r = index_put(ix, *txn, INDEX_META, "covered", 7, &covered, sizeof(covered), NULL, 0);

	if (r) {
		index_abort(txn);
		return r;
	}
	r = index_page_error(ix, mdb_txn_commit(keel_take(*txn)));
	life_stamp(ix->dir);
	if (!r)
		__atomic_store_n(&ix->covered, covered, __ATOMIC_RELEASE);
	return r;
}

void index_abort(MDB_txn **txn)
{
	if (*txn)
		mdb_txn_abort(keel_take(*txn));
}

MDB_txn *index_read(struct index *ix)
{
	MDB_txn *txn = NULL;
	MDB_env *env;

	pthread_mutex_lock(&ix->lock);
	env = ix->env;
	ix->readers++;
	if (ix->n_idle)
		txn = ix->idle[--ix->n_idle];
	pthread_mutex_unlock(&ix->lock);
	if (txn) {
		if (!mdb_txn_renew(txn))
			return txn;
		mdb_txn_abort(txn);
	}
	if (env && !mdb_txn_begin(env, NULL, MDB_RDONLY, &txn))
		return txn;
	index_reader_leave(ix, env);
	return NULL;
}

void index_read_end(struct index *ix, MDB_txn **txn)
{
	MDB_txn *t = keel_take(*txn);
	const MDB_env *env = mdb_txn_env(t);

	mdb_txn_reset(t);
	pthread_mutex_lock(&ix->lock);
	if (env == ix->env && ix->n_idle < INDEX_READERS) {
		ix->readers--;
		ix->idle[ix->n_idle++] = t;
		t = NULL;
	}
	pthread_mutex_unlock(&ix->lock);
	if (!t)
		return;
	mdb_txn_abort(t);
	index_reader_leave(ix, env);
}

int index_get(struct index *ix, MDB_txn *txn, enum index_table table, const void *key, size_t key_len, void *out,
	      size_t n, const uint8_t **rest, size_t *rest_len)
{
	MDB_val k = { key_len, (void *)key }, v;
	int code = mdb_get(txn, ix->dbi[table], &k, &v);

	if (code)
		return index_page_error(ix, code);
	if (v.mv_size < n)
		return -EIO;
	if (n)
		memcpy(out, v.mv_data, n);
	if (rest) {
		*rest = (const uint8_t *)v.mv_data + n;
		*rest_len = v.mv_size - n;
	}
	return 0;
}

int index_put(struct index *ix, MDB_txn *txn, enum index_table table, const void *key, size_t key_len, const void *row,
	      size_t n, const void *rest, size_t rest_len)
{
	MDB_val k = { key_len, (void *)key }, v = { n + rest_len, NULL };
	int code = mdb_put(txn, ix->dbi[table], &k, &v, MDB_RESERVE);

	if (code)
		return index_page_error(ix, code);
	memcpy(v.mv_data, row, n);
	if (rest_len)
		memcpy((uint8_t *)v.mv_data + n, rest, rest_len);
	return 0;
}

int index_update(struct index *ix, MDB_txn *txn, enum index_table table, const void *key, size_t key_len,
		 const void *row, size_t n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer whole = { 0 };
	MDB_val k = { key_len, (void *)key }, v;
	int code = mdb_get(txn, ix->dbi[table], &k, &v);

	if (code || v.mv_size < n)
		return code ? index_error(code) : -EIO;
	/* A copy: LMDB may write over what it gave. */
	if (keel_buffer_append(&whole, v.mv_data, v.mv_size))
		return whole.failed;
	return index_put(ix, txn, table, key, key_len, row, n, whole.data + n, whole.len - n);
}

int index_delete(struct index *ix, MDB_txn *txn, enum index_table table, const void *key, size_t key_len)
{
	MDB_val k = { key_len, (void *)key };

	return index_error(mdb_del(txn, ix->dbi[table], &k, NULL));
}

int index_move_body(struct index *ix, MDB_txn *txn, const struct store_id *body, uint64_t from, uint64_t from_offset,
		    uint64_t to, uint64_t to_offset)
{
	struct index_body row;
	int r = index_get(ix, txn, INDEX_BODY, body, sizeof(*body), &row, sizeof(row), NULL, NULL);

	if (r)
		return r;
	if (row.segment != from || row.offset != from_offset)
		return 0;
	row.segment = to;
	row.offset = to_offset;
	return index_put(ix, txn, INDEX_BODY, body, sizeof(*body), &row, sizeof(row), NULL, 0);
}

int index_move_flags(struct index *ix, MDB_txn *txn, const struct record_flags *flags, uint64_t lsn, uint64_t to)
{
	struct index_entry_key key = index_entry_key(&flags->mailbox, flags->target);
	struct index_entry row;
	int r = index_get(ix, txn, INDEX_ENTRY, &key, sizeof(key), &row, sizeof(row), NULL, NULL);

	if (r || row.flags_lsn != lsn)
		return r ? r : -ENOENT;
	row.flags_segment = to;
	return index_update(ix, txn, INDEX_ENTRY, &key, sizeof(key), &row, sizeof(row));
}

int index_named_key(const struct store_id *account, const struct record_text *name, struct index_named_key *key)
{
	uint8_t digest[EVP_MAX_MD_SIZE];
	unsigned n;

	if (!EVP_Digest(name->at, name->len, digest, &n, EVP_sha256(), NULL))
		return -EIO;
	key->account = *account;
	memcpy(key->digest, digest, sizeof(key->digest));
	return 0;
}

struct store_message index_message(const struct store_id *mailbox, uint64_t lsn, const struct index_entry *row)
{
	return (struct store_message){ .mailbox = *mailbox,
				       .id = row->id,
				       .body = row->body,
				       .lsn = lsn,
				       .modseq = row->modseq,
				       .date = row->date,
				       .size = row->size,
				       .uid = row->uid,
				       .flags = row->flags,
				       .keyword_digest = row->keyword_digest };
}

int index_drop_orphans(struct index *ix, MDB_txn *txn, uint64_t *dropped)
{
	MDB_cursor *cursor;
	MDB_val k, v;
	int code = mdb_cursor_open(txn, ix->dbi[INDEX_BODY], &cursor);

	*dropped = 0;
	if (code)
		return index_error(code);
	for (code = mdb_cursor_get(cursor, &k, &v, MDB_FIRST); !code; code = mdb_cursor_get(cursor, &k, &v, MDB_NEXT)) {
		struct index_body row;
		struct index_segment seg;

		if (v.mv_size < sizeof(row))
			continue;
		memcpy(&row, v.mv_data, sizeof(row));
		if (row.refs)
			continue;
		code = mdb_cursor_del(cursor, 0);
		if (code)
			break;
		++*dropped;
		if (!index_get(ix, txn, INDEX_SEGMENT, &row.segment, 8, &seg, sizeof(seg), NULL, NULL)) {
			seg.dead += record_space(row.length);
			index_put(ix, txn, INDEX_SEGMENT, &row.segment, 8, &seg, sizeof(seg), NULL, 0);
		}
	}
	mdb_cursor_close(cursor);
	return code == MDB_NOTFOUND ? 0 : index_error(code);
}
