/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Special uses of mailboxes (RFC 6154). Each use belongs to the one mailbox with the highest score for it. Replicas file
 * mail by these scores, so a change of them needs a new version of the store's commands.
 */
#ifndef PORCUPINED_MESSAGE_USE_H
#define PORCUPINED_MESSAGE_USE_H

#include <stdbool.h>
#include <stdint.h>

struct message_use_claim {
	const char *name;
	uint32_t uses;  /* given at its creation: Archive, Drafts, Junk, Sent and Trash, from bit 0 on */
	uint64_t order; /* greater for a later creation */
	bool had_mail, subscribed;
};

/* Returns the uses that the mailbox competes for, and its score if there are any. */
uint32_t message_use_score(const struct message_use_claim *claim, uint64_t *score);

#endif
