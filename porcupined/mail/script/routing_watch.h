/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Collects the changes of routing that a thread makes through script.h. Each is derived within the change's own
 * transaction, so concurrent changes cannot hide each other. The watch belongs to the thread, so that no command has to
 * remember it.
 */
#ifndef PORCUPINED_MAIL_SCRIPT_ROUTING_WATCH_H
#define PORCUPINED_MAIL_SCRIPT_ROUTING_WATCH_H

#include "porcupined/mail/script/routing.h"

struct routing_change {
	struct routing_change *next;
	struct store_account account;
	struct routing before, after;
};

struct routing_watch {
	const char *site_account;       /* as for routing_load() */
	struct routing_change *changes; /* one for each account; before and after may be equal */
};

void routing_watch_start(struct routing_watch *watch, const char *site_account);
/* The changes stay until routing_watch_exit(). */
void routing_watch_stop(void);
void routing_watch_exit(struct routing_watch *watch);

/* ---- for script.c ---- */

/* Blocks. Sets *out to the effect of edits that are not committed yet, or to NULL without a watch. 0 or -errno. */
int routing_change_alloc(struct routing_change **out, struct mail *mail, const struct store_account *before,
			 const struct store_account *after, const struct store_property_edit *edits, size_t n_edits);
/* Moves the change, which may be NULL, to the watch. */
void routing_change_record(struct routing_change **change);
void routing_change_free(struct routing_change **change);

#endif
