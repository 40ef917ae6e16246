// SPDX-License-Identifier: GPL-2.0-or-later
/* Requests to the commit thread, for a caller that may block. */
#include "porcupined/store/state.h"
#include "tools/lib/keel/thread.h"

int store_commit_wait(struct store *store, struct store_txn **txn)
{
	struct keel_completion committed;
	size_t n;
	int error;

	txn_records(*txn, &n);
	if (!n && !(*txn)->change) {
		store_txn_free(txn);
		return 0;
	}
	keel_completion_init(&committed);
	store_commit(store, txn, keel_completion_end, &committed);
	error = keel_completion_wait(&committed);
	if (error)
		return error;
	return store_barrier(store);
}

void commit_segment_end(struct store *store)
{
	struct keel_completion ended;

	keel_completion_init(&ended);
	store->end_request = &ended;
	keel_work_queue(&store->committer);
	keel_completion_wait(&ended);
}
