/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists of mail addresses (RFC 5322 3.4, and its obsolete forms) as IMAP shows them (RFC 3501 7.4.2). */
#ifndef PORCUPINED_PROTOCOL_IMAP_CONTENT_ADDRESS_H
#define PORCUPINED_PROTOCOL_IMAP_CONTENT_ADDRESS_H

#include "porcupined/message/address.h"

/*
 * Appends the addresses of a field's value, each in parentheses, without those around the list; nothing if there is none. What is no address
 * is shown with what can be read of it; no domain, or no local-part, is "", as NIL there means a group. 0 or -ENOMEM, -EMSGSIZE.
 */
int imap_addresses_append(struct keel_buffer *out, struct message_text value);

#endif
