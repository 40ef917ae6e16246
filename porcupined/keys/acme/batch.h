/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The next order: its names, and its place within the authority's limits. Pure. */
#ifndef PORCUPINED_KEYS_ACME_BATCH_H
#define PORCUPINED_KEYS_ACME_BATCH_H

#include "porcupined/keys/acme/view.h"

#define ACME_BATCH_NAMES_MAX 25 /* the least that a profile of Let's Encrypt allows */
#define ACME_NEW_PER_WEEK 40    /* of Let's Encrypt's 50 for a registered domain, which its other servers share */

struct acme_selection {
	bool at_once;             /* failed orders are due without their pause */
	const char *forced;       /* the only name to order, also if it is not due; or NULL */
	json_t *done[ACME_KINDS]; /* objects of the names to leave out; may be NULL */
};

/* Returns a new array of names and sets *kind, or returns NULL if no order is to start. */
json_t *acme_batch_next(const struct acme_view *view, const struct acme_selection *selection, enum acme_kind *kind);
/* Returns a new array of the registered domains below which names wait for ACME_NEW_PER_WEEK. */
json_t *acme_batch_delayed(const struct acme_view *view);

#endif
