/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists of mail addresses (RFC 5322 3.4, and its obsolete forms) as IMAP shows them (RFC 3501 7.4.2). */
#ifndef PORCUPINED_IMAP_ADDRESS_H
#define PORCUPINED_IMAP_ADDRESS_H

#include "porcupined/message/field.h"

/* As in ENVELOPE: a group begins with its name in local and no domain, and ends with no member at all. */
struct imap_address {
	struct message_text name, route, local, domain;
};

typedef int imap_address_visitor(const struct imap_address *address, void *arg);

/* Visits the addresses of a field's value. Returns 0, -ENOMEM, or the nonzero result that ended the visit. */
int imap_addresses_each(struct message_text value, imap_address_visitor *visit, void *arg);

/*
 * Appends the addresses of a field's value, each in parentheses, without those around the list; nothing if there is none. What is no address
 * is shown with what can be read of it; no domain, or no local-part, is "", as NIL there means a group. 0 or -ENOMEM, -EMSGSIZE.
 */
int imap_addresses_append(struct keel_buffer *out, struct message_text value);

#endif
