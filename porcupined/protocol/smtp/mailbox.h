/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Extracts the address from the argument of MAIL or RCPT. Real clients write RFC 822 addresses there, not only paths. */
#ifndef PORCUPINED_PROTOCOL_SMTP_MAILBOX_H
#define PORCUPINED_PROTOCOL_SMTP_MAILBOX_H

#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/cursor.h"

/*
 * Reads up to white space outside angle brackets, which are optional. Replaces the content of out with the address,
 * without quoting, comments, display name and source route. *local_len is the offset of the '@' before the domain, or
 * the whole length. Returns false unless there is exactly one address, which may be empty. Checks no characters.
 */
bool smtp_mailbox_scan(struct keel_cursor *c, struct keel_buffer *out, size_t *local_len);

#endif
