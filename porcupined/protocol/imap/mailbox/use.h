/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Special uses of mailboxes (RFC 6154). Each use belongs to the one mailbox with the highest score for it. */
#ifndef PORCUPINED_PROTOCOL_IMAP_MAILBOX_USE_H
#define PORCUPINED_PROTOCOL_IMAP_MAILBOX_USE_H

#include "porcupined/protocol/imap/imap.h"
#include "porcupined/protocol/imap/parse.h"

#define IMAP_USES 5 /* bits of enum imap_use */

/* Returns the uses that the mailbox competes for, and its score if there are any. */
uint32_t imap_use_score(const struct imap_mailbox *mailbox, bool subscribed, uint64_t *score);
/* Appends " \Sent" and so on. */
void imap_uses_append(struct keel_buffer *out, uint32_t uses);
/* Takes CREATE's "(USE (\Sent))". Returns 0, -EINVAL, or -EOPNOTSUPP for an unknown or virtual use. */
int imap_uses_take(struct imap_cursor *c, uint32_t *uses);

#endif
