/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files of a synchronization share. Functions block, and return 0 or -errno. */
#ifndef PORCUPINED_ADMIN_DIRECTORY_SYNC_H
#define PORCUPINED_ADMIN_DIRECTORY_SYNC_H

#include "porcupined/admin/directory/plan.h"
#include "porcupined/admin/directory/provision.h"
#include "porcupined/mail/lease.h"

struct sync {
	const struct admin *admin;
	struct keel_buffer *error;
	struct lease lease;
	json_t *changes;              /* the report's rows */
	json_t *inherited;            /* the references that name its new accounts already; may be NULL */
	size_t rows[2], row_bytes[2]; /* of changes, and of skips and failures */
	size_t counts[PLAN_ACTIONS];
	size_t failed;
	size_t missing;     /* entries, if they are too many */
	size_t done, total; /* for progress */
};

/* apply.c. Goes on after a change that the store refuses, and counts it as failed. */
int sync_apply(struct sync *sync, const struct plan *plan, enum plan_action first, enum plan_action end);

/* details.c */
int sync_names_store(const struct sync *sync, const struct plan *plan, const struct directory_listing *listing);
/* Sets sync->inherited, before the accounts are created. */
int sync_inherited_find(struct sync *sync, const struct plan *plan, bool logs);

/* skipped.c */
int sync_skipped_store(const struct sync *sync, const struct plan *plan);

/* sync.c */
/* Returns a JSON string of at most so many bytes, or NULL if the text is not UTF-8. */
json_t *sync_text_cut(const char *text, size_t max);
/* Adds a row to the report. cause is NULL unless the change has failed. */
void sync_report(struct sync *sync, const struct plan_change *change, const char *cause);
/* Between steps. Errors: -ECANCELED; those of lease_take() if it is held. */
int sync_continue(struct sync *sync);

#endif
