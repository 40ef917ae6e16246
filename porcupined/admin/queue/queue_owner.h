/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The accounts to which queue entries belong. The calls block. See Documentation/design/persons.md. */
#ifndef PORCUPINED_ADMIN_QUEUE_QUEUE_OWNER_H
#define PORCUPINED_ADMIN_QUEUE_QUEUE_OWNER_H

#include <jansson.h>

#include "porcupined/mail/mail.h"
#include "porcupined/mail/queue/queue.h"

/* What one command has looked up. A zeroed one is empty. */
struct queue_owners {
	json_t *addresses, *matches; /* by reference; matches also by the address of an entry without one */
	bool is_loaded, has_account;
	struct store_account account; /* at the selected address */
	uint64_t since;               /* when another person last gave up that address, or 0 */
	int error;                    /* of a look-up; its entries count as another's */
};

void queue_owners_exit(struct queue_owners *owners);
/*
 * Whether the entry belongs to the account at the address or, if there is none, to a removed account that sent it from there. The
 * address must be the same in all calls.
 */
bool queue_owners_match(struct queue_owners *owners, struct mail *mail, const char *address,
			const struct queue_entry *entry, uint64_t arrived);
/* The present address of the entry's account or, if that is removed, the one in the entry. May return NULL. */
const char *queue_owners_address(struct queue_owners *owners, struct mail *mail, const struct queue_entry *entry);

#endif
