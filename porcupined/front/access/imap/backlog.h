/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Changes of a session's open mailbox that its IMAP engine has not taken yet. Those of the session's own commands are
 * always kept; those of others are bounded. Thread-safe.
 */
#ifndef PORCUPINED_FRONT_ACCESS_IMAP_BACKLOG_H
#define PORCUPINED_FRONT_ACCESS_IMAP_BACKLOG_H

#include <pthread.h>
#include <stdatomic.h>

#include "porcupined/front/access/imap/allowance.h"
#include "porcupined/protocol/imap/imap.h"

struct backlog {
	atomic_bool own; /* set by the caller while a command of the session changes mail */
	pthread_mutex_t lock;
	struct allowance memory;
	struct keel_buffer changes; /* struct imap_change */
	size_t taken;               /* bytes at its start */
	size_t foreign;             /* changes among them that are not the session's own */
	size_t arrivals;            /* not its own, since the account reached its memory limit */
	int error;                  /* changes were dropped */
};

/* limit: of allowance_init(). Returns 0 or -ENOMEM; backlog_exit() is due in both cases. */
int backlog_init(struct backlog *backlog, const struct store_id *account, size_t limit);
void backlog_exit(struct backlog *backlog);
void backlog_add(struct backlog *backlog, const struct imap_change *change);
/* The changes() of struct imap_backend. */
int backlog_take(struct backlog *backlog, struct keel_buffer *out);
void backlog_clear(struct backlog *backlog);

#endif
