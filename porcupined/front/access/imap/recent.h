/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Arbitrates \Recent among the sessions of this node without waiting for the store. It is a cache of fixed size: if a
 * claim is evicted before it was saved, the next session sees those messages as recent too (RFC 3501 2.3.2).
 */
#ifndef PORCUPINED_FRONT_ACCESS_IMAP_RECENT_H
#define PORCUPINED_FRONT_ACCESS_IMAP_RECENT_H

#include "porcupined/protocol/imap/imap.h"
#include "porcupined/mail/mail.h"

struct recent_mark {
	struct store_id mailbox;
	uint32_t uidvalidity;
	uint32_t first; /* the lowest UID that is unclaimed */
};

/* Members of mailstore_backend. */
uint32_t mailstore_recent_claim(void *arg, uint32_t end);
void mailstore_recent_save(void *arg);
int mailstore_recent_count(void *arg, const struct imap_mailbox *mailbox, uint64_t *n);

#endif
