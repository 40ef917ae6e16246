/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The algorithms of THREAD (RFC 5256 3). Neither recurses, so threads may have any depth. */
#ifndef PORCUPINED_PROTOCOL_IMAP_SEARCH_THREAD_H
#define PORCUPINED_PROTOCOL_IMAP_SEARCH_THREAD_H

#include "porcupined/protocol/imap/content/item.h"
#include "porcupined/protocol/imap/search/order.h"

/* Zeroed, except for the first two members, it has no messages. */
struct imap_threads {
	bool by_references; /* else ORDEREDSUBJECT */
	uint64_t seed;      /* unknown to senders, who could otherwise crowd one place of the table */

	struct keel_buffer messages, nodes;
	struct keel_buffer table; /* from the hash of a message ID, later of a subject, to a node */
	size_t used;              /* slots of the table */
	uint32_t epoch;           /* links that were cut */
	uint64_t steps;           /* taken through the tree; the caller may reset it */
};

/* Adds the next message of the mailbox, and its sent date to dates. Returns 0 or -errno. */
int imap_threads_add(struct imap_threads *t, const struct imap_thread_item *item, uint32_t number,
		     struct imap_order *dates);
/* Appends the THREAD response, once dates is sorted. Returns 0, or -errno and appends nothing. */
int imap_threads_write(struct imap_threads *t, const struct imap_order *dates, struct keel_buffer *out);
void imap_threads_free(struct imap_threads *t);

#endif
