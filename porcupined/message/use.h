/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Special uses of mailboxes (RFC 6154). Each use belongs to the one mailbox with the highest score for it. Replicas file
 * mail by these scores, so a change of them needs a new version of the store's commands.
 */
#ifndef PORCUPINED_MESSAGE_USE_H
#define PORCUPINED_MESSAGE_USE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum message_use {
	MESSAGE_USE_ARCHIVE = 1 << 0,
	MESSAGE_USE_DRAFTS = 1 << 1,
	MESSAGE_USE_JUNK = 1 << 2,
	MESSAGE_USE_SENT = 1 << 3,
	MESSAGE_USE_TRASH = 1 << 4,
};

struct message_use_claim {
	const char *name;
	uint32_t uses;  /* enum message_use, given at its creation or by message_use_settle() */
	uint64_t order; /* greater for a later creation */
	bool had_mail, subscribed;
};

/* Returns the uses that the mailbox competes for, and its score if there are any. */
uint32_t message_use_score(const struct message_use_claim *claim, uint64_t *score);
/*
 * A raised UIDNEXT makes every mailbox count as one that has had mail. Returns the use that claims[i] has by its name and
 * could lose that way, or 0. The caller stores it with the mailbox before the raise.
 */
uint32_t message_use_settle(const struct message_use_claim *claims, size_t n, size_t i);

#endif
