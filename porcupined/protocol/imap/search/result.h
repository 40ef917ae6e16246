/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The result of SEARCH and SORT: its options, its response, and the saved set (RFC 4731, RFC 5182, RFC 5267 3). */
#ifndef PORCUPINED_PROTOCOL_IMAP_SEARCH_RESULT_H
#define PORCUPINED_PROTOCOL_IMAP_SEARCH_RESULT_H

#include "porcupined/protocol/imap/session.h"

enum imap_result_option {
	IMAP_RESULT_MIN = 1 << 0,
	IMAP_RESULT_MAX = 1 << 1,
	IMAP_RESULT_ALL = 1 << 2,
	IMAP_RESULT_COUNT = 1 << 3,
	IMAP_RESULT_SAVE = 1 << 4,
};

struct imap_result {
	unsigned options;        /* enum imap_result_option; 0 selects the basic response */
	bool modseq;             /* a search key has asked for MODSEQ */
	const uint32_t *matches; /* indexes of the view, in the order of the response */
	size_t count;
};

/* Parses "RETURN (...) " if it is there. */
bool imap_result_options_take(struct imap_cursor *c, unsigned *options);
/* Saves the result if requested, and appends the response; verb names the basic one. Returns 0 or -ENOMEM. */
int imap_result_report(struct imap_session *s, const struct imap_result *result, const char *verb,
		       struct keel_buffer *out);

#endif
