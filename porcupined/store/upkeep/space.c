// SPDX-License-Identifier: GPL-2.0-or-later
/* The keeper measures, so that a request for the figures neither walks all mailboxes nor waits for a stalled disk. */
#include "porcupined/store/upkeep/space.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "porcupined/mail/value/hidden.h"
#include "porcupined/mail/value/kept.h"
#include "porcupined/store/index/index_check.h"
#include "porcupined/store/state.h"
#include "porcupined/store/txn/handover.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"

/* The pause between two measurements is about a thousand times their cost. */
#define MAILBOX_PAUSE_MS 1
#define SEGMENT_PAUSE_MS 10
#define PAUSE_MAX_MS 600000

struct measurement {
	struct store *store;
	MDB_txn *txn;
	struct store_space space;
	uint64_t pause_ms;
};

static bool account_is_removed(const struct measurement *measurement, const struct store_id *account)
{
	const uint8_t *address;
	size_t len;

	if (index_get(&measurement->store->index, measurement->txn, INDEX_ACCOUNT_ID, account, sizeof(*account), NULL,
		      0, &address, &len))
		return false;
	return len && kept_account_is_name((const char *)address);
}

static void mailbox_count(struct measurement *measurement, const struct store_id *account, uint64_t bytes)
{
	if (store_id_has_kind(account, STORE_KEPT) || account_is_removed(measurement, account))
		measurement->space.kept_bytes += bytes;
	else if (!store_id_is_hidden(account))
		measurement->space.mail_bytes += bytes;
}

static int mailboxes_measure(struct measurement *measurement)
{
	MDB_cursor *cursor;
	MDB_val key, value;
	int code = mdb_cursor_open(measurement->txn, measurement->store->index.dbi[INDEX_MAILBOX], &cursor);

	if (code)
		return index_error(code);
	while (!(code = index_cursor_get(cursor, &key, &value, MDB_NEXT))) {
		struct index_mailbox row;
		struct store_id account;

		if (key.mv_size < sizeof(account) || value.mv_size < sizeof(row))
			continue;
		memcpy(&account, key.mv_data, sizeof(account));
		memcpy(&row, value.mv_data, sizeof(row));
		if (row.octets)
			mailbox_count(measurement, &account, row.octets);
		measurement->pause_ms += MAILBOX_PAUSE_MS;
	}
	mdb_cursor_close(cursor);
	return code == MDB_NOTFOUND ? 0 : index_error(code);
}

/* After a split, several stores of the node have the same file. */
static uint64_t segment_links_count(const struct store *store, uint64_t id)
{
	struct stat file;
	char name[32];

	if (!(store->incompat & FEATURE_RANGE))
		return 1;
	segment_name(name, id, false);
	return fstatat(store->segments.dir, name, &file, 0) ? 1 : MAX(file.st_nlink, 1);
}

static void segment_measure(struct measurement *measurement, uint64_t id)
{
	struct store *store = measurement->store;
	const uint64_t links = segment_links_count(store, id);
	const struct segment *segment;
	struct index_segment row = { 0 };
	uint64_t size = 0;

	index_get(&store->index, measurement->txn, INDEX_SEGMENT, &id, sizeof(id), &row, sizeof(row), NULL, NULL);
	pthread_mutex_lock(&store->segments.lock);
	segment = segment_find(&store->segments, id);
	if (segment)
		size = segment->sealed ? segment->size : row.total;
	pthread_mutex_unlock(&store->segments.lock);
	measurement->space.used_bytes += size / links;
	/* The dead part of a shared file is mostly the other stores' mail. */
	if (links == 1)
		measurement->space.dead_bytes += MIN(row.dead, size);
	measurement->pause_ms += SEGMENT_PAUSE_MS;
}

static int space_measure(struct measurement *measurement)
{
	struct store *store = measurement->store;
	KEEL_AUTO_FREE uint64_t *ids = NULL;
	size_t n = 0;
	int ret = segment_ids(&store->segments, &ids, &n);

	if (ret)
		return ret;
	measurement->space.used_bytes = store_index_size(store);
	measurement->txn = index_read(&store->index);
	if (!measurement->txn)
		return -EAGAIN;
	for (size_t i = 0; i < n; i++)
		segment_measure(measurement, ids[i]);
	ret = mailboxes_measure(measurement);
	index_read_end(&store->index, &measurement->txn);
	return ret;
}

/* The gauges are the sums over the stores of the process. */
static void space_publish(struct store *store, const struct store_space *space, bool is_known)
{
	struct store_gauge *gauge = &store->gauge;

	pthread_mutex_lock(&store->lock_keeper);
#define X(field) store_metric.field += (int64_t)(space->field - gauge->space.field);
	STORE_SPACE_FIELDS(X)
#undef X
	gauge->space = *space;
	gauge->is_known = is_known;
	pthread_mutex_unlock(&store->lock_keeper);
}

bool store_space_get(struct store *store, struct store_space *out)
{
	const struct store_range range = store_range(store);
	bool is_known;

	pthread_mutex_lock(&store->lock_keeper);
	*out = store->gauge.space;
	is_known = store->gauge.is_known;
	pthread_mutex_unlock(&store->lock_keeper);
	return is_known && out->range.first == range.first && out->range.last == range.last;
}

bool space_update(struct store *store)
{
	struct measurement measurement = { .store = store, .space.range = store_range(store) };
	const uint64_t now = keel_clock_ms(CLOCK_MONOTONIC), lsn = store_visible_lsn(store);
	struct store_gauge *gauge = &store->gauge;
	struct store_space last;

	if (!store->config.measures_space)
		return true;
	if (now < gauge->due_ms && store_space_get(store, &last))
		return lsn == gauge->lsn && !gauge->is_compacted;
	gauge->is_compacted = false;
	if (space_measure(&measurement))
		return false;
	space_publish(store, &measurement.space, true);
	gauge->lsn = lsn;
	gauge->due_ms = now + MIN(measurement.pause_ms, PAUSE_MAX_MS);
	return true;
}

void space_withdraw(struct store *store)
{
	space_publish(store, &(struct store_space){ 0 }, false);
}
