/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Verdicts on a search's text keys that need no reading of the message: those of the index, and of the node that has the
 * mail. Hints may be missing for any reason, since the search then reads the message. A message is an index of the view.
 */
#ifndef PORCUPINED_PROTOCOL_IMAP_SEARCH_HINT_H
#define PORCUPINED_PROTOCOL_IMAP_SEARCH_HINT_H

#include "porcupined/protocol/imap/search/key.h"
#include "porcupined/protocol/imap/selected/view.h"

#define IMAP_HINTS_MAX 256u  /* keys */
#define IMAP_BATCH_MAX 1024u /* messages */

/* A zeroed one has no hints. */
struct imap_hints {
	size_t count;    /* of the hinted keys */
	size_t messages; /* in the view */
	bool is_remote;
	bool has_failed;
	struct keel_buffer candidates; /* for each key that was narrowed so far, a bit for each message */
	struct keel_buffer question;
	struct keel_buffer batch;    /* uint32_t messages in rising order; filled by the caller */
	struct keel_buffer verdicts; /* count of them for each message of the batch */
	size_t passed;               /* messages of the batch that the search has left behind */
};

void imap_hints_free(struct imap_hints *hints);
size_t imap_hints_memory(const struct imap_hints *hints);
/* Gives the key a hint, if it can have one. */
void imap_hints_add(struct imap_hints *hints, struct imap_key *key, bool is_loose);
/* Asks the index about each hinted key in turn. Without uses_index, only finds out is_remote. Returns 0 or -ENOMEM. */
int imap_hints_narrow(struct imap_hints *hints, const struct imap_key *key, const struct imap_view *view,
		      bool uses_index, const struct imap_backend *backend, void *arg);
/* The first message from that one on that the index has not excluded for the key. */
size_t imap_hints_next(const struct imap_hints *hints, const struct imap_key *key, size_t from);

/* Moves on to a message. Returns false if the batch has ended before it. */
bool imap_hints_advance(struct imap_hints *hints, size_t message);
/* Has the batch matched where the mail is, and cuts it to the messages that were answered. Returns 0 or -ENOMEM. */
int imap_hints_match(struct imap_hints *hints, const struct imap_view *view, const struct imap_backend *backend,
		     void *arg);
enum imap_verdict imap_hints_verdict(const struct imap_hints *hints, const struct imap_key *key, size_t message);

#endif
