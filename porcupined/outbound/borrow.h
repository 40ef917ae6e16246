/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Entries that the owner of their queue has lent to this node for one attempt. They are items of a queue without an
 * intake. This node records a delivery or a refusal as for its own, and leaves all else to the owner, which polls.
 * Outbound thread only.
 */
#ifndef PORCUPINED_OUTBOUND_BORROW_H
#define PORCUPINED_OUTBOUND_BORROW_H

#include "porcupined/outbound/peers.h"

/* The numbers are part of the protocol. */
enum borrow_state {
	BORROW_OPEN,
	BORROW_SETTLED,  /* delivered or bounced */
	BORROW_DEFERRED, /* by a server */
	BORROW_FAILED,   /* without a server's decision */
	BORROW_UNTRIED,  /* such as after a lost claim */
};

struct borrow_result {
	enum borrow_state state;
	uint64_t claimed_at;  /* MODSEQ of a claim that passes to the owner, or 0 */
	struct attempt reply; /* of BORROW_DEFERRED */
};

/* For the owner: appends an entry to PEERS_LEND; takes the next result, or returns false if there is none. */
void borrow_entry_encode(const struct item *item, struct tls_need need, struct keel_buffer *out);
bool borrow_result_decode(struct keel_cursor *in, struct borrow_result *result);

/* PEERS_LEND has entries, PEERS_RESULTS their numbers. Both answers are this node's incarnation and a result for each. */
void borrow_answer_lend(struct outbound *outbound, struct keel_cursor *in, struct keel_buffer *answer);
void borrow_answer_results(struct outbound *outbound, struct keel_cursor *in, struct keel_buffer *answer);
/* Forgets the entries whose owner no longer polls. */
void borrow_expire(struct outbound *outbound);
/* After dispatch_free(). */
void borrow_exit(struct outbound *outbound);

#endif
