/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opening and closing a store; its identity; its clock. */
#include "porcupined/store/store.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/log/document.h"
#include "porcupined/store/replica/command.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

#define STORE_VERSION 1
/* Feature bits this version knows. Unknown compat bits are ignored; unknown ro-compat or incompat bits refuse the store. */
#define KNOWN_RO_COMPAT 0u
#define KNOWN_INCOMPAT FEATURES_KNOWN

uint64_t store_hlc(struct store *store)
{
	uint64_t now, last = atomic_load_explicit(&store->hlc, memory_order_relaxed), next;

	now = keel_clock_ms(CLOCK_REALTIME) << 16;
	do
		next = last + 1 > now ? last + 1 : now;
	while (!atomic_compare_exchange_weak(&store->hlc, &last, next));
	return next;
}

struct store_id store_new_id(struct store *store)
{
	uint64_t clock = __builtin_bswap64(store_hlc(store)), node = __builtin_bswap64(store->origin);
	struct store_id id;

	memcpy(id.octet, &clock, 8);
	memcpy(id.octet + 8, &node, 8);
	return id;
}

void store_config_defaults(struct store_config *c)
{
	*c = (struct store_config){ .segment_size = 64u << 20,
				    .body_memory = 256u << 10,
				    .total_memory = 64u << 20,
				    .message_size = 50u << 20,
				    .reserve = 64u << 20,
				    .background_compaction = true,
				    .create = true };
}

int store_writable(const struct store *store)
{
	return atomic_load(&store->writable);
}

const char *store_strerror(const struct store *store, int error)
{
	if (error == -EROFS && store->incompat & FEATURE_REPLICA && !store->proposer)
		return "the store is a replica of a cluster's mail; make the change through a running node";
	return strerror(-error);
}

/* ---- identity ----------------------------------------------------------------------------------- */

static void uuid_text(const struct store_id *id, char out[37])
{
	const uint8_t *u = id->octet;

	snprintf(out, 37, "%02x%02x%02x%02x-%02x%02x-%02x%02x-%02x%02x-%02x%02x%02x%02x%02x%02x", u[0], u[1], u[2],
		 u[3], u[4], u[5], u[6], u[7], u[8], u[9], u[10], u[11], u[12], u[13], u[14], u[15]);
}

static int uuid_parse(const char *text, struct store_id *id)
{
	size_t n = 0;

	for (const char *at = text; *at && n < 16;) {
		unsigned octet;

		if (*at == '-') {
			at++;
			continue;
		}
		if (sscanf(at, "%2x", &octet) != 1)
			return -EBADMSG;
		id->octet[n++] = (uint8_t)octet;
		at += 2;
	}
	return n == 16 ? 0 : -EBADMSG;
}

int store_identity_write(int dir, const struct store_id *id, uint64_t node, unsigned compat, unsigned incompat)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	char uuid[37];

	uuid_text(id, uuid);
	keel_buffer_printf(&text, "osnc-store %d\nuuid %s\nnode %016" PRIx64 "\ncompat %x\nro-compat 0\nincompat %x\n",
			   STORE_VERSION, uuid, node, compat, incompat);
	return document_seal(&text) ? text.failed : keel_disk_replace_in(dir, "STORE", text.data, text.len);
}

static int identity_write(const struct store *store, unsigned incompat)
{
	return store_identity_write(store->dir, &store->uuid, store->node, store->compat, incompat);
}

static int identity_make(struct store *store)
{
	if (getrandom(&store->uuid, sizeof(store->uuid), 0) != sizeof(store->uuid) ||
	    getrandom(&store->node, sizeof(store->node), 0) != sizeof(store->node))
		return -EIO;
	store->uuid.octet[6] = (store->uuid.octet[6] & 0x0f) | 0x40; /* RFC 9562 5.4 */
	store->uuid.octet[8] = (store->uuid.octet[8] & 0x3f) | 0x80;
	store->incompat = store->config.create_finished ? FEATURES_FINISHED(CLUSTER_VERSION_LATEST) : 0;
	return identity_write(store, store->incompat);
}

int store_need(struct store *store, unsigned incompat)
{
	int r;

	if ((store->incompat & incompat) == incompat)
		return 0;
	pthread_mutex_lock(&store->lock_identity);
	r = identity_write(store, store->incompat | incompat);
	if (!r)
		store->incompat |= incompat;
	pthread_mutex_unlock(&store->lock_identity);
	return r;
}

int store_identity_rewrite(struct store *store)
{
	int r;

	pthread_mutex_lock(&store->lock_identity);
	r = identity_write(store, store->incompat);
	pthread_mutex_unlock(&store->lock_identity);
	return r;
}

static int identity_read(struct store *store, struct keel_buffer *error)
{
	KEEL_AUTO_CLOSE int fd = openat(store->dir, "STORE", O_RDONLY | O_CLOEXEC);
	char text[512] = "", uuid[64], *crc_line;
	unsigned version, compat, ro_compat, incompat, crc;
	ssize_t n;

	if (fd < 0)
		return -errno;
	n = read(fd, text, sizeof(text) - 1);
	crc_line = n > 0 ? strstr(text, "\ncrc ") : NULL;
	if (n > 0 && sscanf(text, "osnc-store %u", &version) == 1 && version > STORE_VERSION) {
		keel_buffer_printf(error, "%s: store version %u, this program supports %d: upgrade it", store->path,
				   version, STORE_VERSION);
		return -EPROTONOSUPPORT;
	}
	if (!crc_line || sscanf(crc_line, "\ncrc %x", &crc) != 1 ||
	    crc != crc32c(0, text, (size_t)(crc_line + 1 - text)) ||
	    sscanf(text, "osnc-store %u uuid %63s node %" SCNx64 " compat %x ro-compat %x incompat %x", &version, uuid,
		   &store->node, &compat, &ro_compat, &incompat) != 6 ||
	    uuid_parse(uuid, &store->uuid)) {
		keel_buffer_printf(error, "%s/STORE: damaged", store->path);
		return -EBADMSG;
	}
	if (incompat & ~KNOWN_INCOMPAT || ro_compat & ~KNOWN_RO_COMPAT) {
		keel_buffer_printf(
			error,
			"%s: store has features this program does not support (ro-compat %x, incompat %x): upgrade it",
			store->path, ro_compat & ~KNOWN_RO_COMPAT, incompat & ~KNOWN_INCOMPAT);
		return -EPROTONOSUPPORT;
	}
	store->compat = compat;
	store->incompat = incompat;
	return 0;
}

int store_lock_take(int dir, const char *path, int *lock, struct keel_buffer *error)
{
	char pid[32] = "";
	int n;

	*lock = openat(dir, "lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (*lock < 0) {
		keel_buffer_printf(error, "%s/lock: %s", path, strerror(errno));
		return -errno;
	}
	if (flock(*lock, LOCK_EX | LOCK_NB)) {
		if (pread(*lock, pid, sizeof(pid) - 1, 0) < 0)
			pid[0] = '\0';
		pid[strcspn(pid, "\n")] = '\0';
		keel_buffer_printf(error, "%s: in use by process %s", path, pid[0] ? pid : "(unknown)");
		return -EBUSY;
	}
	n = snprintf(pid, sizeof(pid), "%ld\n", (long)getpid());
	if (ftruncate(*lock, 0) || pwrite(*lock, pid, (size_t)n, 0) != n) {
		keel_buffer_printf(error, "%s/lock: %s", path, strerror(errno));
		return -errno;
	}
	return 0;
}

static int open_dir(struct store *store, struct keel_buffer *error)
{
	int r;

	if (store->config.create && mkdir(store->path, 0700) && errno != EEXIST) {
		r = -errno;
		keel_buffer_printf(error, "%s: %s", store->path, strerror(-r));
		return r;
	}
	store->dir = open(store->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (store->dir < 0) {
		r = -errno;
		keel_buffer_printf(error, "%s: %s", store->path, strerror(-r));
		return r;
	}
	r = store_lock_take(store->dir, store->path, &store->lock, error);
	if (!r)
		r = install_complete(store->dir, store->path, error);
	if (r)
		return r;
	r = identity_read(store, error);
	/* Its maker may have been killed before the name was durable; segments are about to rely on it. */
	if (!r && fsync(store->dir)) {
		r = -errno;
		keel_buffer_printf(error, "%s: %s", store->path, strerror(-r));
	}
	if (r != -ENOENT)
		return r;
	/* A log without its identity is not ours to overwrite. */
	if (!faccessat(store->dir, "log", F_OK, 0)) {
		keel_buffer_printf(error, "%s: has a log but no STORE file: restore that file from the store's source",
				   store->path);
		return -EBADMSG;
	}
	if (!store->config.create) {
		keel_buffer_printf(error, "%s: store not found%s", store->path,
				   replica_is_member(store->dir) ? "; use a running node of the cluster" : "");
		return -ENOENT;
	}
	r = identity_make(store);
	if (r)
		keel_buffer_printf(error, "%s/STORE: %s", store->path, strerror(-r));
	return r;
}

/* ---- open, close ------------------------------------------------------------------------------------ */

static void init_locks(struct store *store)
{
	pthread_mutex_init(&store->lock_commit, NULL);
	pthread_mutex_init(&store->lock_identity, NULL);
	pthread_mutex_init(&store->lock_index, NULL);
	pthread_cond_init(&store->indexed, NULL);
	pthread_mutex_init(&store->lock_rows, NULL);
	pthread_mutex_init(&store->lock_sync, NULL);
	pthread_mutex_init(&store->lock_keeper, NULL);
	pthread_mutex_init(&store->lock_room, NULL);
	pthread_cond_init(&store->sealed, NULL);
	pthread_mutex_init(&store->lock_compact, NULL);
	pthread_mutex_init(&store->lock_layout, NULL);
	pthread_mutex_init(&store->lock_split, NULL);
	pthread_mutex_init(&store->lock_watch, NULL);
	pthread_mutex_init(&store->manifest.lock, NULL);
}

static int join(const char *path, const char *name, char **out)
{
	return asprintf(out, "%s/%s", path, name) < 0 ? -ENOMEM : 0;
}

static int start(struct store *store)
{
	int r = 0;

	if (!store->config.workqueue) {
		r = keel_workqueue_new("store", 0, &store->own_workqueue);
		store->config.workqueue = store->own_workqueue;
	}
	if (!r)
		r = commit_start(store);
	if (r)
		return r;
	indexer_start(store);
	keeper_start(store);
	return 0;
}

int store_open(const char *path, const struct store_config *config, struct keel_buffer *error, struct store **out)
{
	KEEL_AUTO_FREE char *log = NULL;
	KEEL_AUTO_FREE char *index = NULL;
	struct store *store = calloc(1, sizeof(*store));
	bool fresh;
	int r;

	if (!store)
		return -ENOMEM;
	store->config = *config;
	store->dir = store->lock = store->segments.dir = -1;
	init_locks(store);
	store->path = strdup(path);
	r = !store->path || join(path, "log", &log) || join(path, "index", &index) ? -ENOMEM : 0;
	if (config->split_path && !(store->split_path = strdup(config->split_path)))
		r = -ENOMEM;
	if (!r)
		r = open_dir(store, error);
	store->origin = config->proposer ? config->origin : store->node;
	if (!r)
		r = segment_table_open(&store->segments, log, &store->uuid, store->incompat & FEATURE_REPLICA, error);
	if (!r)
		r = manifest_load(store, error);
	if (!r)
		r = index_open(&store->index, index, &store->uuid, store->incompat & FEATURE_RANGE, error, &fresh);
	if (!r)
		r = recover(store, fresh, error);
	if (!r)
		r = range_load(store, error);
	store->open_octets = store->segments.octets_read;
	if (!r) {
		r = start(store);
		if (r)
			keel_buffer_printf(error, "threads: %s", strerror(-r));
	}
	store->started = !r;
	if (!r && store->manifest.renew && !store->manifest.missing.len && !(store->incompat & FEATURE_REPLICA)) {
		r = uidvalidity_renew(store);
		if (r)
			keel_buffer_printf(error, "cannot assign new UIDVALIDITY values in %s: %s", path, strerror(-r));
	}
	if (!r)
		r = replica_attach(store, error);
	if (r) {
		store_close(&store);
		return r;
	}
	subdirectory_remove(path, STORE_SPLIT_INDEX);
	compact_schedule(store);
	*out = store;
	return 0;
}

void store_close(struct store **at)
{
	struct store *store = keel_take(*at);
	bool clean = false;

	if (!store)
		return;
	if (store->started) {
		commit_stop(store);
		store_sync(store); /* a segment that was abandoned is not sealed */
		keeper_drain(store);
		keeper_stop(store);
		indexer_stop(store);
		manifest_flush(store);
		clean = !store->index_error && store->indexed_lsn == store->queued_lsn;
	}
	keel_workqueue_free(&store->own_workqueue);
	split_discard(store);
	compact_claim_drop(store);
	manifest_free(&store->manifest);
	uid_free(&store->uids);
	keel_buffer_free(&store->events);
	index_close(&store->index, clean);
	if (store->segments.dir >= 0)
		segment_table_close(&store->segments);
	keel_close_at(&store->lock);
	keel_close_at(&store->dir);
	free(store->split_path);
	free(store->path);
	free(store);
}

uint64_t store_bytes(struct store *store)
{
	uint64_t bytes = 0;

	pthread_mutex_lock(&store->segments.lock);
	for (size_t i = 0; i < store->segments.n; i++) {
		const struct segment *s = store->segments.rows[i];

		if (s->sealed)
			bytes += s->size - s->dead;
		else
			bytes += s->id == store->written.segment ? store->written.end : s->durable_end;
	}
	pthread_mutex_unlock(&store->segments.lock);
	return bytes;
}

int store_get_status(struct store *store, struct store_status *out)
{
	struct store_status got = { .node = store->node,
				    .synced_lsn = atomic_load(&store->synced_lsn),
				    .quarantined = store->quarantined,
				    .missing_segments = store->manifest.missing.len / sizeof(uint64_t),
				    .open_octets_read = store->open_octets,
				    .writable = store_writable(store) };
	struct index_segment row;
	MDB_cursor *cursor;
	MDB_txn *txn;
	MDB_stat st;
	MDB_val k, v;
	int code;

	uuid_text(&store->uuid, got.uuid);
	pthread_mutex_lock(&store->lock_index);
	got.next_lsn = (store->promised_lsn > got.synced_lsn ? store->promised_lsn : got.synced_lsn) + 1;
	got.indexed_lsn = store->indexed_lsn;
	pthread_mutex_unlock(&store->lock_index);
	pthread_mutex_lock(&store->segments.lock);
	got.segments = store->segments.n;
	for (size_t i = 0; i < store->segments.n; i++)
		got.octets += store->segments.rows[i]->size;
	pthread_mutex_unlock(&store->segments.lock);
	txn = index_read(&store->index);
	if (!txn)
		return -EAGAIN;
	code = mdb_stat(txn, store->index.dbi[INDEX_ACCOUNT], &st);
	got.accounts = code ? 0 : st.ms_entries;
	code = mdb_stat(txn, store->index.dbi[INDEX_ENTRY], &st);
	got.messages = code ? 0 : st.ms_entries;
	code = mdb_cursor_open(txn, store->index.dbi[INDEX_SEGMENT], &cursor);
	if (!code) {
		while (!index_cursor_get(cursor, &k, &v, MDB_NEXT)) {
			memcpy(&row, v.mv_data, sizeof(row));
			got.live_octets += row.total > row.dead ? row.total - row.dead : 0;
		}
		mdb_cursor_close(cursor);
	}
	index_read_end(&store->index, &txn);
	got.messages -= hidden_count_bookkeeping(store, got.messages);
	*out = got;
	return index_error(code);
}
