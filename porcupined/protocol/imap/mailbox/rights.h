/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rights as letters (RFC 4314 2.1), and the flags that they protect. */
#ifndef PORCUPINED_PROTOCOL_IMAP_MAILBOX_RIGHTS_H
#define PORCUPINED_PROTOCOL_IMAP_MAILBOX_RIGHTS_H

#include "porcupined/protocol/imap/mailbox/sharing.h"
#include "porcupined/protocol/imap/parse.h"

#define IMAP_RIGHTS_FLAGS (IMAP_RIGHT_SEEN | IMAP_RIGHT_WRITE | IMAP_RIGHT_DELETE_MESSAGES)

/* Returns false if a letter is unknown. */
bool imap_rights_read(const struct imap_text *letters, uint32_t *rights);
/* As one astring. */
void imap_rights_append(struct keel_buffer *out, uint32_t rights);
/* Each letter after a space, for LISTRIGHTS. */
void imap_rights_append_each(struct keel_buffer *out, uint32_t rights);
/* Removes the flags that the rights do not allow to change. */
void imap_flags_restrict(struct imap_flags *flags, uint32_t rights);

#endif
