// SPDX-License-Identifier: GPL-2.0-or-later
/* Editing and reading properties. The commit thread checks the conditions, and adds the removals that are due. */
#include "porcupined/store/index/property.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/index/apply.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"

/* A sweep removes expired properties of all accounts, so it waits for the index. */
#define SWEEP_EVERY 32 /* transactions */
#define SWEEP_EDITS 16 /* with so many, a transaction always sweeps */
#define SWEEP_MAX 128  /* removals, beyond one for each edit */

static int property_append(struct store_txn *txn, struct txn_record row, const struct record_property *property)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer payload = { 0 };
	const int r = record_put_property(&payload, property);

	row.record.length = (uint32_t)payload.len;
	return r ? r : txn_record_append(txn, &row, payload.data);
}

int store_txn_property(struct store_txn *txn, const struct store_account *account,
		       const struct store_property_edit *edit, uint64_t now)
{
	static const enum txn_guard guards[] = {
		[STORE_IF_ANY] = TXN_GUARD_OWNER, [STORE_IF_ABSENT] = TXN_GUARD_ABSENT, [STORE_IF_SAME] = TXN_GUARD_CURRENT
	};
	const struct store_property *given = &edit->property;
	struct record_property property = { .key = { given->key, (uint16_t)strnlen(given->key, UINT16_MAX) } };
	struct txn_record row = { .record = { .type = edit->remove ? RECORD_PROPERTY_REMOVED : RECORD_PROPERTY,
					      .bucket = account->bucket,
					      .account = account->id },
				  .expected = given->lsn };

	if (edit->condition > STORE_IF_SAME || store_id_is_hidden(&account->id))
		return -EINVAL;
	if (property.key.len >= STORE_PROPERTY_KEY_MAX)
		return -ENAMETOOLONG;
	if (!edit->remove && given->len > STORE_PROPERTY_VALUE_MAX)
		return -EFBIG;
	if (!edit->remove)
		property = (struct record_property){ given->expires, property.key, given->value, given->len };
	row.record.object = store_new_id(txn->store);
	row.guard = guards[edit->condition];
	memcpy(&row.source, &now, sizeof(now));
	return property_append(txn, row, &property);
}

/* ---- on the commit thread ---- */

struct edit {
	struct record_text key; /* in the transaction, which must not grow meanwhile */
	size_t place;
	bool had_expiry, has_expiry; /* before the transaction, and by this edit */
};

struct review {
	struct store_id account;
	uint64_t now;
	struct keel_buffer edits; /* struct edit, sorted once all are there */
	struct store_txn *removals;
	uint64_t wanted; /* further removals */
	bool expired_only;
};

static int edit_compare_keys(const void *a, const void *b)
{
	const struct record_text *x = &((const struct edit *)a)->key, *y = &((const struct edit *)b)->key;
	const int order = memcmp(x->at, y->at, x->len < y->len ? x->len : y->len);

	return order ? order : x->len - y->len;
}

static int edit_compare(const void *a, const void *b)
{
	const int order = edit_compare_keys(a, b);

	return order ? order : ((const struct edit *)a)->place < ((const struct edit *)b)->place ? -1 : 1;
}

static int edit_check(struct review *review, MDB_txn *rows, const struct store_txn *txn, const struct txn_record *row)
{
	struct property_found found = { review->account };
	struct record_property property;
	bool present;
	int r = record_get_property(txn->small.data + row->at + RECORD_HEADER, row->record.length, &property);

	if (r || memcmp(&row->record.account, &review->account, sizeof(review->account)) != 0)
		return -EINVAL;
	found.key = property.key;
	r = property_get(&txn->store->index, rows, &found);
	if (r && r != -ENOENT)
		return r;
	present = !r && !property_is_expired(&found.row, review->now);
	if (row->guard == TXN_GUARD_ABSENT && present)
		return -EEXIST;
	if (row->guard == TXN_GUARD_CURRENT && (!present || found.row.lsn != row->expected))
		return -ESTALE;
	return keel_buffer_append(&review->edits,
				  &(struct edit){ property.key, row->at, found.row.expires,
						  property.expires && row->record.type == RECORD_PROPERTY },
				  sizeof(struct edit));
}

static int edits_check(struct review *review, MDB_txn *rows, const struct store_txn *txn)
{
	struct index_mailbox inbox;
	size_t n;
	const struct txn_record *row = txn_records(txn, &n);
	int r = mailbox_get(&txn->store->index, rows, &review->account, &review->account, &inbox);

	for (size_t i = 0; r == -ENOENT && i < n; i++)
		if (row[i].guard == TXN_GUARD_NEW &&
		    !memcmp(&row[i].record.account, &review->account, sizeof(review->account)))
			r = 0;
	for (size_t i = 0; !r && i < n; i++)
		if (row[i].guard >= TXN_GUARD_OWNER)
			r = edit_check(review, rows, txn, &row[i]);
	return r;
}

/* Sorts the edits, and corrects the number of the account's properties that expire for the last edit of each key. */
static void edits_count(struct review *review, uint64_t *expiring)
{
	struct edit *edits = (struct edit *)(void *)review->edits.data;
	const size_t n = review->edits.len / sizeof(*edits);

	if (!edits)
		return;
	qsort(edits, n, sizeof(*edits), edit_compare);
	for (size_t i = 0; i < n; i++)
		if (i + 1 == n || edit_compare_keys(&edits[i], &edits[i + 1]))
			*expiring = *expiring + edits[i].has_expiry - edits[i].had_expiry;
}

static int removal_add(const struct property_found *found, void *arg)
{
	struct review *review = arg;
	const struct txn_record row = { .record = { .type = RECORD_PROPERTY_REMOVED,
						    .bucket = (uint16_t)found->row.bucket,
						    .account = found->account } };

	if (!review->wanted || (review->expired_only && !property_is_expired(&found->row, review->now)))
		return 1;
	if (!memcmp(&found->account, &review->account, sizeof(review->account)) &&
	    bsearch(&(struct edit){ found->key }, review->edits.data, review->edits.len / sizeof(struct edit),
		    sizeof(struct edit), edit_compare_keys))
		return 0;
	review->wanted--;
	return property_append(review->removals, row, &(struct record_property){ .key = found->key });
}

/* Collects the removals that keep the account within its limit, or else those of some expired properties. */
static int removals_collect(struct review *review, MDB_txn *rows, const struct store_txn *txn, bool sweeps)
{
	const uint64_t room = TXN_RECORDS_MAX - txn->records.len / sizeof(struct txn_record);
	const uint64_t quota = txn->edits + (sweeps ? SWEEP_MAX : 0);
	struct index *ix = &txn->store->index;
	uint64_t expiring;
	int r = property_count_expiring(ix, rows, &review->account, &expiring);

	if (r)
		return r;
	edits_count(review, &expiring);
	review->expired_only = expiring <= STORE_PROPERTIES_EXPIRING;
	review->wanted = !review->expired_only ? expiring - STORE_PROPERTIES_EXPIRING : quota < room ? quota : room;
	if (review->wanted > room)
		return -EMLINK;
	r = property_walk_expiring(ix, rows, review->expired_only && sweeps ? NULL : &review->account, removal_add,
				   review);
	return r < 0 ? r : review->wanted && !review->expired_only ? -EMLINK : 0;
}

static const struct txn_record *edit_first(const struct store_txn *txn)
{
	const struct txn_record *row = (const void *)txn->records.data;

	while (row->guard < TXN_GUARD_OWNER)
		row++;
	return row;
}

/* By an id that the proposer has chosen, so that replicas agree. */
static bool txn_sweeps(const struct store_txn *txn)
{
	return txn->edits >= SWEEP_EDITS ||
	       !(crc32c(0, &edit_first(txn)->record.object, sizeof(struct store_id)) % SWEEP_EVERY);
}

static uint64_t *edited_lsn(struct store *store, const struct store_id *account)
{
	return &store->edited_lsn[crc32c(0, account, sizeof(*account)) % EDITORS];
}

void properties_prepare(struct store *store, struct store_txn *txn)
{
	const uint64_t covered = __atomic_load_n(&store->index.covered, __ATOMIC_ACQUIRE);

	txn->guarded |= txn_sweeps(txn) || covered < store->renamed_lsn ||
			covered < *edited_lsn(store, &edit_first(txn)->record.account);
}

int properties_check(struct store *store, struct store_txn *txn)
{
	struct review review = { edit_first(txn)->record.account };
	MDB_txn *rows = index_read(&store->index);
	const struct txn_record *removals;
	size_t n;
	int r = rows ? store_txn_new(store, &review.removals) : -EAGAIN;

	memcpy(&review.now, &edit_first(txn)->source, sizeof(review.now));
	if (!r)
		r = edits_check(&review, rows, txn);
	if (!r)
		r = removals_collect(&review, rows, txn, txn_sweeps(txn));
	if (!r)
		r = txn_records_append(txn, review.removals, 0);
	if (!r) {
		*edited_lsn(store, &review.account) = store->next_lsn;
		for (removals = txn_records(review.removals, &n); n; removals++, n--)
			*edited_lsn(store, &removals->record.account) = store->next_lsn;
	}
	if (rows)
		index_read_end(&store->index, &rows);
	keel_buffer_free(&review.edits);
	store_txn_free(&review.removals);
	return r;
}

/* ---- reading ---- */

struct reading {
	const struct store_property_query *query;
	int (*each)(const struct store_property *property, void *arg);
	void *arg;
};

static int reading_visit(const struct property_found *found, void *arg)
{
	const struct reading *reading = arg;
	char key[STORE_PROPERTY_KEY_MAX];

	if (property_is_expired(&found->row, reading->query->now))
		return reading->query->prefix ? 0 : -ENOENT;
	*(char *)mempcpy(key, found->key.at, found->key.len) = '\0';
	return reading->each(&(struct store_property){ key, reading->query->keys_only ? NULL : found->value, found->len,
						       found->row.expires, found->row.lsn },
			     reading->arg);
}

int store_each_property(struct store *store, const struct store_id *account, const struct store_property_query *query,
			int (*each)(const struct store_property *property, void *arg), void *arg)
{
	struct property_found found = { *account, { query->key, (uint16_t)strnlen(query->key, UINT16_MAX) } };
	struct reading reading = { query, each, arg };
	MDB_txn *rows;
	int r;

	if (found.key.len >= STORE_PROPERTY_KEY_MAX)
		return query->prefix ? 0 : -ENOENT;
	r = store_barrier(store);
	rows = r ? NULL : index_read(&store->index);
	if (!rows)
		return r ? r : -EAGAIN;
	if (query->prefix)
		r = property_walk(&store->index, rows, account, &found.key, reading_visit, &reading);
	else if (!(r = property_get(&store->index, rows, &found)))
		r = reading_visit(&found, &reading);
	index_read_end(&store->index, &rows);
	return r;
}
