/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files of the mailstore need of each other for other users' mailboxes. All of it blocks. */
#ifndef PORCUPINED_FRONT_ACCESS_IMAP_MAILSTORE_SHARED_H
#define PORCUPINED_FRONT_ACCESS_IMAP_MAILSTORE_SHARED_H

#include "porcupined/front/access/imap/mailstore.h"
#include "porcupined/protocol/imap/mailbox/sharing.h"

/* mailstore_shared.c */
extern const struct imap_sharing mailstore_sharing;

/* mailstore_acl.c: the functions of struct imap_sharing. */
int mailstore_acl_list(void *arg, const struct imap_mailbox *mailbox, const char *identifier,
		       int (*each)(const struct imap_acl_entry *entry, void *each_arg), void *each_arg);
int mailstore_acl_change(void *arg, const struct imap_mailbox *mailbox, struct imap_acl_change *change);

/* mailstore_subscription.c: the user's own choices to subscribe to other users' mailboxes, or not to. */
int mailstore_choices_load(struct mailstore *m, struct keel_buffer *choices);
/* Leaves *subscribed as it is if the user has made no choice. */
void mailstore_choices_apply(const struct keel_buffer *choices, const struct store_id *mailbox, bool *subscribed);
int mailstore_shared_subscribe(void *arg, const struct imap_mailbox *mailbox, bool on);

#endif
