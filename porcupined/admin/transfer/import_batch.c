// SPDX-License-Identifier: GPL-2.0-or-later
/* The changes of an import go to the store in batches, which share a sync. One is filled while another is committed. */
#include <errno.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "porcupined/admin/transfer/import.h"
#include "tools/lib/keel/cleanup.h"

#define BATCH_CHANGES 480      /* with the receipts, fewer than the commit thread takes at once */
#define BATCH_BYTES (8u << 20) /* new mail waits behind a batch */

struct import_batch {
	struct store_txn *txns[BATCH_CHANGES + 1];
	struct store_message reports[BATCH_CHANGES + 1];
	struct import_change changes[BATCH_CHANGES + 1];
	size_t n;
	uint64_t size;
	struct keel_buffer receipts;
	sem_t ended; /* once for each change */
	atomic_int error;
};

static void batch_free(struct import_batch **at)
{
	struct import_batch *batch = keel_take(*at);

	if (!batch)
		return;
	for (size_t i = 0; i < batch->n; i++)
		store_txn_free(&batch->txns[i]);
	keel_buffer_free(&batch->receipts);
	sem_destroy(&batch->ended);
	free(batch);
}

static int batch_append(struct import *im, struct import_change *change)
{
	struct import_batch *batch = im->filling;

	if (!batch) {
		batch = im->filling = calloc(1, sizeof(*batch));
		if (!batch) {
			store_txn_free(&change->txn);
			return -ENOMEM;
		}
		sem_init(&batch->ended, 0, 0);
	}
	store_txn_report(change->txn, &batch->reports[batch->n], 1);
	batch->txns[batch->n] = keel_take(change->txn);
	batch->changes[batch->n++] = *change;
	batch->size += change->size;
	return keel_buffer_append(&batch->receipts, change->receipts, change->n_receipts * sizeof(*change->receipts));
}

static void batch_change_ended(void *arg, int error)
{
	struct import_batch *batch = arg;
	int none = 0;

	atomic_compare_exchange_strong(&batch->error, &none, error);
	sem_post(&batch->ended);
}

/* Returns whether the change has taken effect. */
static bool change_count(struct import *im, const struct import_change *change, const struct store_message *report)
{
	struct import_target *target = change->target;

	if (!target || !report->uid) /* mail for a removed account gets no UID */
		return !target;
	im->t->messages++;
	target->added++;
	if (change->uid && change->uid != report->uid) {
		target->renumbered++;
		target->overtaken |= change->uid >= target->first_uid;
	}
	return true;
}

static int batch_wait(struct import *im)
{
	KEEL_CLEANUP(batch_free) struct import_batch *batch = keel_take(im->committing);
	bool complete = true;

	if (!batch)
		return 0;
	for (size_t i = 0; i < batch->n; i++)
		while (sem_wait(&batch->ended) && errno == EINTR)
			;
	for (size_t i = 0; i < batch->n; i++)
		complete &= change_count(im, &batch->changes[i], &batch->reports[i]);
	if (batch->error || !complete)
		return batch->error && batch->error != -ENOENT ? batch->error : -EIDRM;
	/* Only now: a receipt without its message would lose that message for every later import. */
	return keel_buffer_append(&im->unwritten, batch->receipts.data, batch->receipts.len);
}

static int batch_receipts_append(struct import *im)
{
	struct import_change change = { 0 };
	int ret = store_txn_new(im->t->store, &change.txn);

	if (!ret)
		ret = import_receipts_write(im, change.txn);
	if (!ret)
		return batch_append(im, &change);
	store_txn_free(&change.txn);
	return ret;
}

static int batch_submit(struct import *im)
{
	int ret = batch_wait(im);

	if (!ret && im->unwritten.len)
		ret = batch_receipts_append(im);
	/* After a failure, later messages would take the UIDs past those that were lost. */
	if (ret)
		batch_free(&im->filling);
	im->committing = keel_take(im->filling);
	if (im->committing)
		store_commit_all(im->t->store, im->committing->txns, im->committing->n, batch_change_ended,
				 im->committing);
	return ret;
}

int import_batch_add(struct import *im, struct import_change *change)
{
	const int ret = batch_append(im, change);

	if (ret || (im->filling->n < BATCH_CHANGES && im->filling->size < BATCH_BYTES))
		return ret;
	return batch_submit(im);
}

int import_batch_flush(struct import *im)
{
	int ret;

	do {
		ret = batch_submit(im);
	} while (im->committing);
	return ret ? ret : store_barrier(im->t->store);
}

void import_batch_free(struct import *im)
{
	batch_free(&im->filling);
}
