// SPDX-License-Identifier: GPL-2.0-or-later
/* The range of buckets that a store has. It is that of the latest RECORD_RANGE, so it goes wherever the log goes. */
#include <errno.h>

#include "porcupined/store/state.h"
#include "tools/lib/keel/cursor.h"

struct store_range store_range(const struct store *store)
{
	const uint32_t packed = store->range;

	return (struct store_range){ (uint16_t)(packed >> 16), (uint16_t)packed };
}

void range_set(struct store *store, struct store_range range)
{
	store->range = (uint32_t)range.first << 16 | range.last;
}

int range_decode(const void *payload, size_t n, struct store_range *range)
{
	struct keel_cursor c;

	keel_cursor_init(&c, payload, n);
	range->first = keel_cursor_le16(&c);
	range->last = keel_cursor_le16(&c);
	if (!keel_cursor_ok(&c) || keel_cursor_left(&c) || range->first > range->last || range->last >= STORE_BUCKETS)
		return -EBADMSG;
	return 0;
}

bool range_excludes(struct store_range range, const struct record *record)
{
	return !store_range_has(range, record->bucket) && record->type != RECORD_BODY &&
	       record->type != RECORD_APPLIED && record->type != RECORD_RANGE;
}

static int range_read(struct index *ix, struct store_range *range)
{
	MDB_txn *txn = index_read(ix);
	const uint8_t *payload;
	uint64_t lsn;
	size_t n;
	int r;

	if (!txn)
		return -EAGAIN;
	*range = RANGE_WHOLE;
	r = index_get(ix, txn, INDEX_APPLIED, INDEX_RANGE_KEY, sizeof(INDEX_RANGE_KEY), &lsn, sizeof(lsn), &payload,
		      &n);
	if (!r)
		r = range_decode(payload, n, range);
	index_read_end(ix, &txn);
	return r == -ENOENT ? 0 : r;
}

int range_load(struct store *store, struct keel_buffer *error)
{
	struct store_range range;
	const int r = range_read(&store->index, &range);

	if (r) {
		keel_buffer_printf(error, "%s: cannot read the range of buckets: %s", store->path, strerror(-r));
		return r;
	}
	range_set(store, range);
	/* By the feature bit, since the record of the range may be lost. */
	if (store->config.proposer || store->config.partial || !(store->incompat & FEATURE_RANGE))
		return 0;
	keel_buffer_printf(error,
			   "%s: the store holds only one shard of a cluster's mail; use a running node of the cluster",
			   store->path);
	return -EREMOTE;
}

int range_check(const struct store *store, const struct store_txn *txn)
{
	const struct store_range range = store_range(store);
	size_t n;
	const struct txn_record *rows = txn_records(txn, &n);

	if (txn->split && (txn->split->at <= range.first || txn->split->at > range.last))
		return -EREMOTE;
	if (txn->change && !store_range_has(range, txn->change->bucket))
		return -EREMOTE;
	for (size_t i = 0; i < n; i++)
		if (range_excludes(range, &rows[i].record))
			return -EREMOTE;
	return 0;
}
