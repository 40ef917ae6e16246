/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Walks over the kept messages and accounts of one local store. The functions block, and return 0 or -errno. */
#ifndef PORCUPINED_DAEMON_UNDELETE_SWEEP_H
#define PORCUPINED_DAEMON_UNDELETE_SWEEP_H

#include "porcupined/mail/kept.h"
#include "porcupined/store/store.h"

struct undelete_sweep {
	struct mail *mail;
	uint64_t now, period; /* see kept_term_is_over() */
	uint64_t before;      /* what was deleted before this Unix time is erased too */

	uint64_t messages, accounts; /* erased so far; the former without those of the latter */
};

struct undelete_size {
	uint64_t deleted, bytes;
};

struct undelete_total {
	uint64_t messages, bytes; /* with those of the accounts */
	uint64_t accounts;
};

/* Erases what is due, through the mail interface, and so in all replicas. */
int undelete_sweep_run(struct undelete_sweep *sweep, struct store *store);
/* Appends a struct undelete_size for each kept message and account. */
int undelete_sizes_collect(struct store *store, struct keel_buffer *sizes);
/* Sorts the sizes, and returns the least value of undelete_sweep.before that erases that many bytes, or else all. */
uint64_t undelete_sizes_cut(struct keel_buffer *sizes, uint64_t bytes);
/* Adds the store's figures, without reading each message's row. */
int undelete_total_add(struct store *store, struct undelete_total *total);

#endif
