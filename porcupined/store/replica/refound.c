// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/replica/refound.h"

#include <errno.h>
#include <fcntl.h>
#include <time.h>

#include "porcupined/store/replica/command.h"
#include "porcupined/store/state.h"
#include "porcupined/store/txn/renew.h"
#include "tools/lib/keel/cleanup.h"

/* No shard writes this many records a second. */
#define LSNS_PER_SECOND (UINT64_C(1) << 20)
#define LSN_GAP (UINT64_C(1) << 32)

struct store_id store_uuid(const struct store *store)
{
	return store->uuid;
}

int store_create(const char *path, const struct store_id *uuid)
{
	KEEL_AUTO_CLOSE int dir = directory_make(AT_FDCWD, path);

	return dir < 0 ? dir : store_identity_write(dir, uuid, 0, 0, 0);
}

/*
 * Other shards remember LSNs of this one. Their marks would take a new hand-over with an old LSN for a repeat, and their
 * references would name another account's body. An empty store knows nothing of its predecessor, so the clock decides.
 */
static uint64_t lsn_choose(uint64_t next)
{
	const uint64_t by_clock = (uint64_t)time(NULL) * LSNS_PER_SECOND;

	return by_clock > next ? by_clock : next + LSN_GAP;
}

/* The index of the last command is a record that every store may have, and that compaction keeps. */
static int lsn_advance(struct store *store)
{
	KEEL_CLEANUP(store_txn_free) struct store_txn *txn = NULL;
	uint64_t applied;
	const struct txn_record row = { .record = { .type = RECORD_APPLIED, .length = sizeof(applied) } };
	int err = store_command_applied(store, &applied);

	if (!err)
		err = store_txn_new(store, &txn);
	if (!err)
		err = txn_record_append(txn, &row, &applied);
	if (err)
		return err;
	/* The commit thread has written nothing yet, so the gap lies between two segments. */
	store->next_lsn = lsn_choose(store->next_lsn);
	return store_commit_wait(store, &txn);
}

int store_refound(const char *path, enum store_refound_mode mode, struct keel_buffer *error)
{
	KEEL_CLEANUP(store_close) struct store *store = NULL;
	struct store_config config;
	uint64_t last_change;
	int err;

	store_config_defaults(&config);
	config.create = config.background_compaction = false;
	config.partial = true;
	config.reserve = 0;
	config.segment_size = 1u << 20;
	err = store_open(path, &config, error, &store);
	if (err)
		return err;
	atomic_store(&store->writable, 0); /* a replica opens read-only */
	last_change = (atomic_load(&store->hlc) >> 16) / 1000;
	err = lsn_advance(store);
	if (!err && mode == STORE_REFOUND_RAISE)
		err = store_counters_raise(store, last_change);
	else if (!err)
		err = uidvalidity_renew(store);
	if (err)
		keel_buffer_printf(error, "cannot update the mailboxes in %s: %s", path, strerror(-err));
	return err;
}
