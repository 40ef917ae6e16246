/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The criteria of SORT (RFC 5256 3, RFC 5957), and a message's key for them. */
#ifndef PORCUPINED_PROTOCOL_IMAP_SEARCH_SORT_H
#define PORCUPINED_PROTOCOL_IMAP_SEARCH_SORT_H

#include "porcupined/protocol/imap/content/item.h"
#include "porcupined/protocol/imap/parse.h"

struct imap_sort {
	struct {
		uint8_t item; /* enum imap_item */
		bool reverse;
	} criteria[IMAP_ITEM_DISPLAYTO - IMAP_ITEM_ARRIVAL + 1];
	unsigned count;
};

/* Parses the list of criteria into a zeroed sort. */
bool imap_sort_take(struct imap_cursor *c, struct imap_sort *sort);
/*
 * Appends a key whose bytewise order is the requested order; no key is a proper prefix of another. A message that
 * cannot be read has empty values. Returns 0, or -errno after a temporary failure.
 */
int imap_sort_key_append(const struct imap_sort *sort, struct imap_content *content, struct keel_buffer *out);

#endif
