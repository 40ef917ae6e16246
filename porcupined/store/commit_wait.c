// SPDX-License-Identifier: GPL-2.0-or-later
/* A commit for a caller that may block. */
#include "porcupined/store/state.h"

struct wait {
	pthread_mutex_t lock;
	pthread_cond_t cond;
	bool ended;
	int error;
};

static void wait_done(void *arg, int error)
{
	struct wait *w = arg;

	pthread_mutex_lock(&w->lock);
	w->ended = true;
	w->error = error;
	pthread_cond_signal(&w->cond);
	pthread_mutex_unlock(&w->lock);
}

int store_commit_wait(struct store *store, struct store_txn **txn)
{
	struct wait w = { PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER, false, 0 };
	size_t n;

	txn_records(*txn, &n);
	if (!n) {
		store_txn_free(txn);
		return 0;
	}
	store_commit(store, txn, wait_done, &w);
	pthread_mutex_lock(&w.lock);
	while (!w.ended)
		pthread_cond_wait(&w.cond, &w.lock);
	pthread_mutex_unlock(&w.lock);
	return w.error ? w.error : store_barrier(store);
}
