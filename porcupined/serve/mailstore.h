/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An account's mail as the IMAP engine wants it: imap_backend over the store. */
#ifndef PORCUPINED_SERVE_MAILSTORE_H
#define PORCUPINED_SERVE_MAILSTORE_H

#include <pthread.h>

#include "porcupined/imap/imap.h"
#include "porcupined/store/store.h"

struct mailstore {
	struct store *store;
	struct store_account account;
	uint64_t quota; /* octets, 0 = none */
	/* the open mailbox */
	struct store_watch watch;
	bool watching;
	pthread_mutex_t lock;
	struct keel_buffer changes; /* struct imap_change that nobody has taken; under lock */
	bool overflow;              /* there were more than are kept; under lock */
	void (*changed)(void *arg); /* on a thread of the store: must be short */
	void *arg;
	/* the message that is read */
	struct store_reader *reader;
	struct keel_buffer front;
	bool front_due;
	/* the message that comes */
	struct store_body *body;
};

extern const struct imap_backend mailstore_backend; /* arg: struct mailstore */

/* changed: called after something has changed in the open mailbox, until mailstore_end(). */
void mailstore_begin(struct mailstore *m, struct store *store, const struct store_account *account, uint64_t quota,
		     void (*changed)(void *arg), void *arg);
void mailstore_end(struct mailstore *m);

#endif
