/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether a message meets the keys of a search. The cheapest keys come first, and the message's bytes last. */
#ifndef PORCUPINED_PROTOCOL_IMAP_SEARCH_CRITERIA_H
#define PORCUPINED_PROTOCOL_IMAP_SEARCH_CRITERIA_H

#include "porcupined/protocol/imap/content/content.h"
#include "porcupined/protocol/imap/search/hint.h"
#include "porcupined/protocol/imap/session.h"

/* A slice is measured in bytes read; other work counts as the bytes that take as long. */
#define IMAP_SEARCH_SLICE (IMAP_SLICE_READ / 4) /* decoding and matching cost more than copying */

/* A message is an index of the view. */
struct imap_criteria {
	/* Set by the caller. */
	struct imap_content content; /* of the last message; has the error, and counts the work */
	struct keel_buffer keys;
	uint64_t now;

	bool has_sets, has_modseq;
	bool has_texts; /* a key decodes a header or a body */

	/* Private. */
	size_t message;
	struct imap_hints hints;
	size_t narrowed; /* keys */
	bool uses_index;
	bool needs_uncached; /* a hinted key needs more than the common fields */
};

void imap_criteria_free(struct imap_criteria *q);
size_t imap_criteria_memory(const struct imap_criteria *q);
/* Gives each set its bits in s->chosen. A number beyond the mailbox matches nothing. Returns 0 or -errno. */
int imap_criteria_prepare(struct imap_session *s, struct imap_criteria *q);
/* Asks the index about the next key, which may wait. Returns 0 or -ENOMEM. */
int imap_criteria_narrow(struct imap_session *s, struct imap_criteria *q);

static inline bool imap_criteria_are_narrowed(const struct imap_criteria *q)
{
	return !q->hints.count || q->narrowed == q->hints.count;
}

/* Returns the first message from that one on that the sets and the index may allow, or a number beyond the view. */
size_t imap_criteria_next(const struct imap_session *s, struct imap_criteria *q, size_t from);
/* For messages in rising order. */
bool imap_criteria_match(struct imap_session *s, struct imap_criteria *q, size_t message);

#endif
