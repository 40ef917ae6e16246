// SPDX-License-Identifier: GPL-2.0-or-later
/* A store as a replica: its changes are proposed as commands, and its log is synced only on demand. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "porcupined/store/replica/command.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/thread.h"

#define WRITEBACK_STEP (4u << 20)
#define REJOIN "run porcupinectl cluster remove on another node, move this directory aside and join again"

bool replica_is_member(int dir)
{
	return !faccessat(dir, "cluster", F_OK, 0);
}

int replica_diverge(struct store *store)
{
	return store->incompat & FEATURE_REPLICA ? store_need(store, FEATURE_DIVERGED) : 0;
}

int replica_attach(struct store *store, struct keel_buffer *error)
{
	int r;

	if (!store->config.proposer) {
		if (store->incompat & FEATURE_REPLICA)
			atomic_store(&store->writable, -EROFS);
		return 0;
	}
	if (store->manifest.missing.len) {
		keel_buffer_printf(error, "%s: segments of the replica are missing; put them back, or " REJOIN,
				   store->path);
		return -ENODATA;
	}
	if (store->incompat & FEATURE_DIVERGED || store->manifest.renew) {
		keel_buffer_printf(error, "%s: the replica has lost records; " REJOIN, store->path);
		return -EBADMSG;
	}
	/* With every bit set now, no command depends on a write of STORE. */
	r = store_need(store, FEATURE_MAILBOXES | FEATURE_EXTENSIONS | FEATURE_REPLICA);
	if (r)
		keel_buffer_printf(error, "cannot write %s/STORE: %s", store->path, strerror(-r));
	else
		store->proposer = store->config.proposer;
	return r;
}

int store_replica_leave(const char *path, bool renew, struct keel_buffer *error)
{
	KEEL_CLEANUP(store_close) struct store *store = NULL;
	struct store_config config;
	int r;

	store_config_defaults(&config);
	config.create = config.background_compaction = false;
	config.partial = true;
	config.reserve = UINT64_MAX / 2; /* no spare segment */
	r = store_open(path, &config, error, &store);
	if (r)
		return r;
	if (renew && store->manifest.missing.len) {
		keel_buffer_printf(error, "%s: segments are missing; put them back first", path);
		return -ENODATA;
	}
	if (renew) {
		pthread_mutex_lock(&store->manifest.lock);
		store->manifest.renew = true;
		store->manifest.dirty = true;
		pthread_mutex_unlock(&store->manifest.lock);
		r = manifest_flush(store);
	}
	if (!r)
		r = store_identity_write(store->dir, &store->uuid, store->node, store->compat,
					 store->incompat & ~FEATURES_CLUSTER);
	if (r)
		keel_buffer_printf(error, "cannot make %s a lone store: %s", path, strerror(-r));
	return r;
}

/* ---- proposals ---- */

static unsigned proposal_flags(const struct store_txn *txn)
{
	const unsigned directory = 1u << RECORD_ACCOUNT | 1u << RECORD_ACCOUNT_REMOVED | 1u << RECORD_DOMAIN |
				   1u << RECORD_DOMAIN_REMOVED | 1u << RECORD_ALIAS | 1u << RECORD_ALIAS_REMOVED;
	size_t n;
	const struct txn_record *rows = txn_records(txn, &n);

	for (size_t i = 0; i < n; i++)
		if (directory >> rows[i].record.type & 1)
			return STORE_PROPOSAL_DIRECTORY;
	if (txn->body)
		return STORE_PROPOSAL_MESSAGE;
	return txn->urgent ? STORE_PROPOSAL_AWAITED : 0;
}

void replica_propose(struct store_txn *txn)
{
	const struct store_command_call call = {
		.reports = txn->report, .n_reports = txn->report_room, .done = txn->done, .arg = txn->arg
	};
	struct store_proposer *proposer = txn->store->proposer;
	const unsigned flags = proposal_flags(txn);
	const int writable = store_writable(txn->store);
	struct keel_buffer command = { 0 };
	int r = writable == -EROFS || txn->body ? writable : 0;

	if (r == -ENOSPC && txn_may_use_reserve(txn))
		r = 0;
	if (!r)
		r = store_command_encode_txn(txn, &command);
	store_txn_free(&txn);
	if (r) {
		keel_buffer_free(&command);
		call.done(call.arg, r);
		return;
	}
	proposer->propose(proposer, &command, flags, &call);
}

static int proposal_wait(struct store *store, struct keel_buffer *command, const struct store_command_call *call,
			 struct keel_completion *waiter)
{
	keel_completion_init(waiter);
	store->proposer->propose(store->proposer, command, 0, call);
	return keel_completion_wait(waiter);
}

int store_digest_propose(struct store *store, uint64_t token)
{
	struct keel_completion waiter;
	const struct store_command_call call = { .done = keel_completion_end, .arg = &waiter };
	struct keel_buffer command = { 0 };
	const int r = store_command_encode_digest(store, token, &command);

	if (!r)
		return proposal_wait(store, &command, &call, &waiter);
	keel_buffer_free(&command);
	return r;
}

int replica_propose_change(struct store *store, const struct store_account *account,
			   const struct store_message *messages, size_t n, const struct store_command_change *change,
			   struct store_message *reports, uint8_t *outcomes)
{
	struct keel_completion waiter;
	const struct store_command_call call = { .reports = reports,
						 .n_reports = reports ? n : 0,
						 .outcomes = outcomes,
						 .done = keel_completion_end,
						 .arg = &waiter };
	struct keel_buffer command = { 0 };
	int r = store_writable(store) == -EROFS
			? -EROFS
			: store_command_encode_change(store, account, messages, n, change, &command);

	if (r) {
		keel_buffer_free(&command);
		return r;
	}
	r = proposal_wait(store, &command, &call, &waiter);
	if (r)
		return r;
	/* A change that is applied but not visible is neither done nor refused. */
	return store_barrier(store) ? -ETIMEDOUT : 0;
}

/* ---- syncs ---- */

void replica_written(struct store *store)
{
	const uint64_t waiting = store->active_at - store->writeback_at;

	pthread_mutex_lock(&store->segments.lock);
	store->written = (struct log_position){ store->active->id, store->active_at, store->next_lsn - 1 };
	pthread_mutex_unlock(&store->segments.lock);
	/* Otherwise the sync at the segment's end would hold up all commands while the whole segment is written. */
	if (waiting >= WRITEBACK_STEP) {
		sync_file_range(store->active->fd, (off_t)store->writeback_at, (off_t)waiting, SYNC_FILE_RANGE_WRITE);
		store->writeback_at = store->active_at;
	}
}

/* After a failed sync the page cache may show records that will never reach the disk; a start must not find them. */
static void segment_cut_unsynced(const struct segment *segment)
{
	if (ftruncate(segment->fd, (off_t)(segment->durable_end ? segment->durable_end : SEGMENT_HEADER)))
		keel_log(KEEL_LOG_WARNING, "store: cannot truncate a segment after a failed sync", "segment",
			 KEEL_N(segment->id), "error", strerror(errno), NULL);
}

static int log_sync(struct store *store, const struct log_position *position)
{
	struct segment *segment = segment_pin(&store->segments, position->segment);
	int r;

	if (!segment)
		return -EIO;
	r = fdatasync(segment->fd) ? -errno : 0;
	if (r) {
		segment_cut_unsynced(segment);
	} else {
		manifest_extend(store, segment, position->end);
		/* The journal may now drop these records, so a start must not take their loss for a torn tail. */
		store->manifest.dirty = true;
		atomic_store(&store->synced_lsn, position->lsn);
	}
	segment_unpin(&store->segments, segment);
	return r;
}

int store_sync(struct store *store)
{
	struct log_position written;
	int r;

	if (!store->proposer)
		return 0;
	pthread_mutex_lock(&store->lock_sync);
	pthread_mutex_lock(&store->segments.lock);
	written = store->written;
	pthread_mutex_unlock(&store->segments.lock);
	if (!store->sync_error && written.lsn > atomic_load(&store->synced_lsn)) {
		store->sync_error = log_sync(store, &written);
		if (store->sync_error) {
			atomic_store(&store->writable, -EROFS);
			keel_count(&store_metric.failures);
			keel_log(KEEL_LOG_ERROR, "store: cannot sync the log; read-only until the next start", "error",
				 strerror(-store->sync_error), NULL);
		}
	}
	r = store->sync_error;
	pthread_mutex_unlock(&store->lock_sync);
	if (!r)
		manifest_flush(store); /* the records are durable even if this fails; the keeper retries */
	return r;
}
