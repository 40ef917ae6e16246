/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Deleting so that porcupinectl undelete can undo it, and erasing for good. See Documentation/design/restore.md. The
 * calls block.
 */
#ifndef PORCUPINED_MAIL_KEPT_H
#define PORCUPINED_MAIL_KEPT_H

#include "porcupined/mail/mail.h"
#include "porcupined/mail/value/kept.h"

#define KEPT_MAILBOX_KEY "deleted/" /* and the mailbox's id in hexadecimal */

/* A deleted mailbox, as a property of its account. */
struct kept_mailbox {
	struct store_id id;
	struct store_id successor; /* the mailbox that has brought it back; zero until then */
	struct kept_term term;
	uint32_t uses;
	uint32_t messages; /* that it had */
	char name[STORE_NAME_MAX];
};

struct kept_mailbox_edit {
	struct store_property_edit edit; /* points to the other members */
	char key[sizeof(KEPT_MAILBOX_KEY) + 2 * sizeof(struct store_id)];
	char value[KEPT_STAMP_LENGTH + 16 + STORE_NAME_MAX];
};

void kept_mailbox_format(const struct kept_mailbox *mailbox, struct kept_mailbox_edit *out);
bool kept_mailbox_parse(const struct store_property *property, struct kept_mailbox *out);

/* Whether the command deletes mail, so that kept_submit() has something to keep. */
bool kept_applies(const struct mail_submit *request);
/*
 * mail_submit(), which keeps the mail that the command deletes for that many seconds. While a node of the cluster is too
 * old for that, the mail is deleted for good, with a warning in the log.
 */
enum mail_outcome kept_submit(struct mail *mail, struct mail_submit *request, uint32_t seconds);
/* Erases kept messages of one bucket. Returns 0, LEGAL_HOLD_REFUSAL or -errno. */
int kept_messages_erase(struct mail *mail, uint16_t bucket, struct store_message *messages, size_t n);
/* The same, in spite of a legal hold, for messages that are beyond repair. A replica cannot verify that they are. */
int kept_lost_erase(struct mail *mail, uint16_t bucket, struct store_message *messages, size_t n);
/* Erases a kept account with its mail. Returns 0, -ENOENT if it is erased or undeleted already, or -errno. */
int kept_account_erase(struct mail *mail, const struct store_account *account);

#endif
