// SPDX-License-Identifier: GPL-2.0-or-later
/* The queue of the commit thread, and when that starts on it. */
#include "porcupined/store/replica/command.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"

#define LAZY_SPACE_MAX (512u << 10)
#define LAZY_SPACE_MIN 1024u /* that a transaction counts as */

/* For a queue that the commit thread is not about to take. The caller holds the lock. */
static void commit_schedule(struct store *store, const struct store_txn *added)
{
	if (!added->lazy || store->lazy_space + added->space >= LAZY_SPACE_MAX) {
		store->lazy_space = 0;
		keel_work_queue(&store->committer);
		return;
	}
	if (!store->lazy_space)
		keel_work_queue_after(&store->committer, STORE_LAZY_MS);
	store->lazy_space += added->space > LAZY_SPACE_MIN ? added->space : LAZY_SPACE_MIN;
}

void store_command_hurry(struct store *store)
{
	pthread_mutex_lock(&store->lock_commit);
	if (store->lazy_space)
		keel_work_queue(&store->committer);
	store->lazy_space = 0;
	pthread_mutex_unlock(&store->lock_commit);
}

void store_commit(struct store *store, struct store_txn **txn, void (*done)(void *arg, int error), void *arg)
{
	struct store_txn *t = keel_take(*txn);
	bool first;

	t->done = done;
	t->arg = arg;
	if (!t->command && store->proposer) {
		replica_propose(t);
		return;
	}
	if (!t->command) {
		t->origin = store->origin;
		t->clock = store_hlc(store);
	}
	t->began = keel_clock_ns(CLOCK_MONOTONIC);
	t->next = NULL;
	pthread_mutex_lock(&store->lock_commit);
	first = !store->queue;
	*store->queue_end = t;
	store->queue_end = &t->next;
	/* Under the lock: once the transaction is done, its caller may close the store. */
	if (first || store->lazy_space)
		commit_schedule(store, t);
	pthread_mutex_unlock(&store->lock_commit);
}
