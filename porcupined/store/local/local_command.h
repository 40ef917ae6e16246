/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands of the mail interface as transactions of a store. Private to the local backend. */
#ifndef PORCUPINED_STORE_LOCAL_LOCAL_COMMAND_H
#define PORCUPINED_STORE_LOCAL_LOCAL_COMMAND_H

#include "porcupined/mail/mail.h"
#include "porcupined/store/store.h"

/* Whether the command is one transaction that can be built without waiting for the disk. */
bool local_command_is_direct(const struct mail_submit *request);
/* Builds the transaction of a direct command, and hashes its body. Returns 0, or -errno with *txn NULL. */
int local_command_build(struct store *store, struct mail_submit *request, struct store_txn **txn);
/* Runs any command and waits until its effect is visible. Returns 0, -ETIMEDOUT (unknown) or another error. */
int local_command_run(struct store *store, struct mail_submit *request);

/* Parts of local_command_build() that other commands share. */
int local_body_take(struct store *store, struct mail_submit *request, struct store_body **out);
int local_properties_edit(struct store_txn *txn, const struct store_account *account,
			  const struct mail_submit *request);
/* Commits *txn unless building it failed with error; frees it either way. [blocks] */
int local_txn_finish(struct store *store, struct store_txn **txn, int error);
/* local_import.c: as local_command_build(), for MAIL_IMPORT. [blocks] */
int local_import_build(struct store *store, const struct mail_submit *request, struct store_txn **txn);
/* local_kept.c: runs a command with keep_seconds. [blocks] */
int local_kept_run(struct store *store, const struct mail_submit *request);

#endif
