/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For tests that plant a fault or measure files, which the store's background work would disturb. */
#ifndef TESTS_UNIT_STORE_SETTLE_H
#define TESTS_UNIT_STORE_SETTLE_H

#include <check.h>
#include <unistd.h>

#include "porcupined/store/state.h"

/* Waits until a lone store has sealed its full segments, created its spare one, and saved its manifest. */
static inline void store_settle(struct store *store)
{
	keeper_drain(store);
	pthread_mutex_lock(&store->lock_keeper);
	while (!store->spare) {
		pthread_mutex_unlock(&store->lock_keeper);
		usleep(1000);
		pthread_mutex_lock(&store->lock_keeper);
	}
	pthread_mutex_unlock(&store->lock_keeper);
	ck_assert_int_eq(manifest_flush(store), 0);
}

#endif
