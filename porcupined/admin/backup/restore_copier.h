/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of restore_mail(), which copies one account's mailboxes one after another. */
#ifndef PORCUPINED_ADMIN_BACKUP_RESTORE_COPIER_H
#define PORCUPINED_ADMIN_BACKUP_RESTORE_COPIER_H

#include "porcupined/admin/backup/restore.h"
#include "porcupined/admin/backup/restore_mailbox.h"
#include "porcupined/admin/backup/restore_resource.h"

struct copier {
	struct restore *restore;
	struct mail *mail;
	const struct store_saved_account *saved;
	const struct store_account *account;
	bool damaged_only;
	bool whole, may_keep_uids;
	struct keel_buffer mailboxes;     /* struct store_mailbox: the account's, at the start */
	void *by_id, *by_name;            /* trees of those */
	struct restore_match *matches;    /* for each saved message */
	struct message_use_claim *claims; /* for each saved mailbox, if it may keep its UIDs */
	struct restore_resources resources;

	const char *saved_name; /* the target may have another */
	struct store_mailbox target;
	struct restore_batch batch;
};

static inline int copier_command(const struct copier *copier, enum mail_command command, uint32_t uid)
{
	return restore_submit(copier->restore, &(struct mail_submit){ .command = command,
								      .account = copier->account,
								      .mailbox = copier->target.id,
								      .name = copier->target.name,
								      .uid = uid });
}

static inline struct restore_match *copier_match(const struct copier *copier, const struct store_saved_message *message)
{
	return &copier->matches[message - copier->saved->messages];
}

/* ---- restore_message.c ---- */

bool copier_has_message(const struct copier *copier, const struct store_saved_message *message);
int copier_messages_copy(struct copier *copier, const struct store_saved_message *messages, size_t n, bool keeps_uids);

/* ---- restore_uids.c ---- */

/* Sets *keeps if the target has the backup's UIDVALIDITY from a restore, and has not yet passed the gap. */
int copier_uids_adopt(struct copier *copier, const struct store_saved_mailbox *saved, bool *keeps);
int copier_uids_finish(struct copier *copier, const struct store_saved_mailbox *saved);
/* Both sides of a fork have counted on under one UIDVALIDITY, and clients may remember the UIDs of the lost side. */
int copier_uids_separate(const struct copier *copier, const struct store_saved_mailbox *saved);

#endif
