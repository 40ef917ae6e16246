/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "porcupined/store/index/index.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/store/index/index_fault.h"
#include "porcupined/store/index/life.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/heap.h"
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

void index_damage(struct index *ix, const char *why)
{
	pthread_mutex_lock(&ix->lock_damage);
	if (!atomic_exchange(&ix->damaged, true)) {
		index_distrust(ix);
		keel_log(KEEL_LOG_ERROR, "store: the index is damaged and will be rebuilt", "path", ix->path, "why",
			 why, NULL);
		if (ix->on_damage)
			ix->on_damage(ix->on_damage_arg);
	}
	pthread_mutex_unlock(&ix->lock_damage);
}

int index_code_review(struct index *ix, int code)
{
	switch (code) {
	case MDB_CORRUPTED:
	case MDB_PAGE_NOTFOUND:
	case MDB_CURSOR_FULL:
	case MDB_PAGE_FULL:
	case MDB_MAP_RESIZED:
	case MDB_INCOMPATIBLE:
	case MDB_BAD_DBI:
		index_damage(ix, "a page is corrupt or cannot be read");
		break;
	default:
		break;
	}
	return code;
}

/* Outside a guard, LMDB aborts after this returns. */
static void index_on_assert(MDB_env *env, const char *message)
{
	index_damage(mdb_env_get_userctx(env), message);
	index_fault_raise();
}

static void signature_check(struct index *ix)
{
	const unsigned writes = ix->writes;
	const uint64_t expected = ix->signature, found = life_signature(ix->dir);

	if (writes % 2 || writes != ix->writes)
		return;
	if (expected && found && found != expected)
		index_damage(ix, "another program has written to its file");
}

/* A node has up to five threads for each CPU. Its settings can give a small machine as many as one with 128 CPUs. */
static unsigned readers_max(void)
{
	const long cpus = sysconf(_SC_NPROCESSORS_CONF);

	return 8 * (cpus > 128 ? (unsigned)cpus : 128);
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
		code = mdb_env_set_maxreaders(ix->env, readers_max());
	/* NOSYNC: after a crash of the machine the index is made anew, so it need never wait for the disk. */
	if (!code) {
		struct keel_heap_gaps gaps;

		/* LMDB callocs 2 MiB for its list of dirty pages, and uses little of it. */
		keel_heap_gaps_fill(&gaps);
		code = mdb_env_open(ix->env, path, MDB_NOSYNC | MDB_NOTLS | MDB_NOMEMINIT, 0600);
		keel_heap_gaps_free(&gaps);
	}
	if (!code)
		code = mdb_txn_begin(ix->env, NULL, 0, &txn);
	for (int i = 0; !code && i < INDEX_TABLE_COUNT; i++)
		code = mdb_dbi_open(txn, names[i], MDB_CREATE | flags_of[i], &ix->dbi[i]);
	/* A cursor's table follows from its handle. */
	keel_assert(code || ix->dbi[INDEX_TABLE_COUNT - 1] == ix->dbi[0] + INDEX_TABLE_COUNT - 1);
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
	struct index_meta meta = { 0 };
	MDB_txn *txn;
	int dir, r = 0;

	memset(ix, 0, sizeof(*ix));
	pthread_mutex_init(&ix->lock, NULL);
	pthread_mutex_init(&ix->lock_damage, NULL);
	ix->uuid = *uuid;
	ix->small = small;
	ix->dir = -1;
	if ((mkdir(path, 0700) && errno != EEXIST) || !(ix->path = strdup(path)) ||
	    (dir = ix->dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0) {
		r = -errno;
		goto fail;
	}
	index_fault_watch(dir);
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
	ix->signature = life_mark(dir);

	txn = index_read(ix);
	r = txn ? index_meta_get(ix, txn, &meta) : -ENOMEM;
	if (txn)
		index_read_end(ix, &txn);
	ix->covered = meta.covered;
	*fresh |= !meta.covered; /* it has ended before its first rows were whole */
	/* recover() replaces a damaged one. */
	if (!r || ix->damaged)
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
	if (ix->path) {
		index_fault_forget(ix->dir);
		keel_close_at(&ix->dir);
	}
	free(keel_take(ix->path));
}

int index_clear(struct index *ix, MDB_txn *txn)
{
	int r = 0;

	for (int i = 0; !r && i < INDEX_TABLE_COUNT; i++)
		if (i != INDEX_META)
			r = index_error(index_code_review(ix, mdb_drop(txn, ix->dbi[i], 0)));
	memset(ix->meta.sums, 0, sizeof(ix->meta.sums));
	return r;
}

int index_begin(struct index *ix, MDB_txn **txn)
{
	int r;

	if (!ix->env)
		return -EIO;
	if (ix->distrusted || !life_unchanged(ix->dir)) {
		signature_check(ix);
		if (!ix->distrusted)
			keel_log(KEEL_LOG_WARNING,
				 "store: the index file was changed from outside; the next start rebuilds it", NULL);
		index_distrust(ix);
	}
	if (ix->damaged)
		return -EIO;
	r = index_error(index_code_review(ix, mdb_txn_begin(ix->env, NULL, 0, txn)));
	if (r)
		return r;
	ix->writes++;
	ix->writer = *txn;
	ix->meta = (struct index_meta){ 0 };
	r = index_meta_get(ix, *txn, &ix->meta);
	if (!r && ix->meta.covered != ix->covered) {
		index_damage(ix, "it has lost transactions");
		r = -EIO;
	}
	if (r)
		index_abort(txn);
	return r;
}

/* Also an aborted transaction may have written pages. */
static void writer_end(struct index *ix, bool committed)
{
	for (struct index_scan *scan = ix->scans; scan; scan = scan->next) {
		if (committed)
			scan->sum += scan->change;
		scan->change = 0;
	}
	ix->writer = NULL;
	ix->signature = life_stamp(ix->dir);
	ix->writes++;
}

int index_commit(struct index *ix, MDB_txn **txn, uint64_t covered)
{
	int r;

	ix->meta.covered = covered;
	r = index_put(ix, *txn, INDEX_META, INDEX_META_KEY, strlen(INDEX_META_KEY), &ix->meta, sizeof(ix->meta), NULL,
		      0);
	if (r) {
		index_abort(txn);
		return r;
	}
	r = index_error(index_code_review(ix, mdb_txn_commit(keel_take(*txn))));
	writer_end(ix, !r);
	if (!r)
		__atomic_store_n(&ix->covered, covered, __ATOMIC_RELEASE);
	return r;
}

void index_abort(MDB_txn **txn)
{
	struct index *ix;

	if (!*txn)
		return;
	ix = mdb_env_get_userctx(mdb_txn_env(*txn));
	mdb_txn_abort(keel_take(*txn));
	writer_end(ix, false);
}

struct reading {
	MDB_env *env;
	MDB_txn *txn; /* an idle one, or NULL */
};

static int reading_start(void *arg)
{
	struct reading *reading = arg;

	if (reading->txn && !mdb_txn_renew(reading->txn))
		return 0;
	if (reading->txn)
		mdb_txn_abort(keel_take(reading->txn));
	return mdb_txn_begin(reading->env, NULL, MDB_RDONLY, &reading->txn);
}

/* An outdated page at the top of the file shows an intact, earlier index. A rebuild commits with 0 until it ends. */
static bool reading_is_current(struct index *ix, MDB_txn *txn, uint64_t covered)
{
	struct index_meta meta = { .covered = 1 };

	if (!index_meta_get(ix, txn, &meta) && (!meta.covered || meta.covered >= covered))
		return true;
	index_damage(ix, "its last transaction is lost or cannot be read");
	return false;
}

MDB_txn *index_read(struct index *ix)
{
	const uint64_t now = keel_clock_ms(CLOCK_MONOTONIC_COARSE);
	struct reading reading = { 0 };
	uint64_t covered;

	if (ix->checked_ms != now) {
		ix->checked_ms = now;
		signature_check(ix);
	}
	if (ix->damaged)
		return NULL;
	pthread_mutex_lock(&ix->lock);
	reading.env = ix->env;
	covered = __atomic_load_n(&ix->covered, __ATOMIC_ACQUIRE);
	ix->readers++;
	if (ix->n_idle)
		reading.txn = ix->idle[--ix->n_idle];
	pthread_mutex_unlock(&ix->lock);
	if (reading.env && !index_code_review(ix, index_fault_guard(reading_start, &reading)) &&
	    reading_is_current(ix, reading.txn, covered))
		return reading.txn;
	if (reading.txn)
		mdb_txn_abort(reading.txn);
	index_reader_leave(ix, reading.env);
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

int index_meta_get(struct index *ix, MDB_txn *txn, struct index_meta *meta)
{
	const int r =
		index_get(ix, txn, INDEX_META, INDEX_META_KEY, strlen(INDEX_META_KEY), meta, sizeof(*meta), NULL, NULL);

	return r == -ENOENT ? 0 : r;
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
	for (code = index_cursor_get(cursor, &k, &v, MDB_FIRST); !code;
	     code = index_cursor_get(cursor, &k, &v, MDB_NEXT)) {
		struct index_body row;
		struct index_segment seg;

		if (v.mv_size < sizeof(row))
			continue;
		memcpy(&row, v.mv_data, sizeof(row));
		if (row.refs)
			continue;
		code = index_cursor_delete(cursor);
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
