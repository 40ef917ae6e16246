/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Mail that this node cannot send is delegated to another node, which makes one attempt; see delegate.h for its side.
 * The items stay busy meanwhile, and both tries count as one attempt. Outbound thread only.
 */
#ifndef PORCUPINED_QUEUE_DELEGATION_H
#define PORCUPINED_QUEUE_DELEGATION_H

#include <string.h>

#include "porcupined/queue/dispatch.h"

enum delegation_scope {
	DELEGATION_MESSAGE,     /* the failure may be this message's alone */
	DELEGATION_DESTINATION, /* no server has begun a session */
};

/*
 * Whether another node may do better. A refusal without a server's reply may come from this node's resolver. A failed
 * check of TLS or DNSSEC (4.7.5) may be an attack, which another node must not give a further chance.
 */
static inline bool outcome_may_be_local(const struct smtp_outcome *outcome)
{
	if (outcome->fate == SMTP_FATE_REFUSED)
		return !outcome->code;
	return outcome->fate == SMTP_FATE_LATER && strcmp(outcome->status, "4.7.5") != 0;
}

/* As settle() with one outcome for all items, but after another node has tried if that may help. */
void delegation_settle(struct outbound *outbound, struct item **items, size_t n, const struct attempt *failure,
		       enum delegation_scope scope);
/* After the post box has run for the last time, and before dispatch_free(). */
void delegations_free(struct outbound *outbound);

#endif
