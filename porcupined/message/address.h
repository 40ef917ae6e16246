/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists of mail addresses (RFC 5322 3.4, and its obsolete forms). */
#ifndef PORCUPINED_MESSAGE_ADDRESS_H
#define PORCUPINED_MESSAGE_ADDRESS_H

#include "porcupined/message/field.h"

/* As in IMAP's ENVELOPE: a group begins with its name in local and no domain, and ends with no member at all. */
struct message_address {
	struct message_text name, route, local, domain;
};

typedef int message_address_visitor(const struct message_address *address, void *arg);

/* Visits the addresses of a field's value. Returns 0, -ENOMEM, or the nonzero result that ended the visit. */
int message_addresses_each(struct message_text value, message_address_visitor *visit, void *arg);

#endif
