/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Entries that the owner of their queue has delegated to this node for one attempt. They are items of a queue without
 * an intake. This node records a delivery or a refusal as for its own, and leaves all else to the owner, which polls.
 * Outbound thread only.
 */
#ifndef PORCUPINED_QUEUE_DELEGATE_H
#define PORCUPINED_QUEUE_DELEGATE_H

#include "porcupined/queue/peers.h"

/* The numbers are part of the protocol. */
enum delegate_state {
	DELEGATE_OPEN,
	DELEGATE_SETTLED,  /* delivered or bounced */
	DELEGATE_DEFERRED, /* by a server, or for want of one */
	DELEGATE_FAILED,   /* refused without a server's reply */
	DELEGATE_UNTRIED,  /* such as after a lost claim */
};

struct delegate_result {
	enum delegate_state state;
	uint64_t claimed_at;  /* MODSEQ of a claim that passes to the owner, or 0 */
	struct attempt reply; /* of DELEGATE_DEFERRED */
};

/* For the owner: appends an entry to PEERS_DELEGATE; takes the next result, or returns false if there is none. */
void delegate_entry_encode(const struct item *item, struct tls_need need, struct keel_buffer *out);
bool delegate_result_decode(struct keel_cursor *in, struct delegate_result *result);

/* PEERS_DELEGATE has entries, PEERS_RESULTS their numbers. The answer is this node's incarnation and results. */
void delegate_answer_entries(struct outbound *outbound, struct keel_cursor *in, struct keel_buffer *answer);
void delegate_answer_results(struct outbound *outbound, struct keel_cursor *in, struct keel_buffer *answer);
/* Forgets the entries whose owner no longer polls. */
void delegate_expire(struct outbound *outbound);
/* After dispatch_free(). */
void delegate_exit(struct outbound *outbound);

#endif
