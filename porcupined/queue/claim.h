/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Claims on queue entries. Two nodes of a cluster may both believe that they own the queue, so a node sends the final
 * dot or a DSN only after it has set QUEUE_CLAIMED. A lone node needs no claims. Outbound thread only.
 */
#ifndef PORCUPINED_QUEUE_CLAIM_H
#define PORCUPINED_QUEUE_CLAIM_H

#include "porcupined/queue/dispatch.h"

#define CLAIM_RETRY_SECONDS 2

/* True if this node has set the entry's flag, and has not seen it cleared since. */
static inline bool claim_is_own(const struct item *item)
{
	return item->claimed_at > item->unclaimed_at;
}

static inline bool claim_is_foreign(const struct item *item)
{
	return item->message.flags & QUEUE_CLAIMED && !claim_is_own(item);
}

static inline bool claim_allows(const struct outbound *o, const struct item *item)
{
	return !o->replicated || claim_is_own(item);
}

/*
 * Tries to claim up to SMTP_CLIENT_RECIPIENTS busy items of one queue; claim_allows() then tells the result for each. Returns true
 * if done() follows, false if the attempt has ended. The items may be released or removed meanwhile.
 */
bool claim_take(struct outbound *o, struct item *const *items, size_t n, void (*done)(void *arg), void *arg);
/* Clears the flag of as many busy items, whoever set it, and then releases them. */
void claim_clear(struct outbound *o, struct item *const *items, size_t n);
/* Takes the flags and MODSEQ of an entry from the queue's list or watch. */
void claim_observe(struct outbound *o, struct item *item, const struct store_message *message);

#endif
