/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Does a message have a text in it? Both are decoded, and case does not count (RFC 3501 6.4.4). The content's error is
 * set if the message cannot be read, and to -EMSGSIZE for a text that is too long.
 */
#ifndef PORCUPINED_PROTOCOL_IMAP_SEARCH_MATCH_H
#define PORCUPINED_PROTOCOL_IMAP_SEARCH_MATCH_H

#include "porcupined/protocol/imap/content/content.h"
#include "porcupined/protocol/imap/parse.h"

/* The day of its Date field, since 1970-01-01, as the writer's calendar had it; 0 without one. c->fields was loaded. */
int64_t imap_match_sent(const struct imap_content *c);
/* A field of that name with the text in it; NULL: any line of the header. fields: c->head or c->fields. */
bool imap_match_header(struct imap_content *c, const struct keel_buffer *fields, const struct imap_text *field,
		       const struct imap_text *text);
/* A text part with the text in it. The structure was read. */
bool imap_match_body(struct imap_content *c, const struct imap_text *text);
/* The same, or a line of the header of the message or of any part. */
bool imap_match_text(struct imap_content *c, const struct imap_text *text);

/* The zone of the grams that a search in that field looks for. */
uint32_t imap_match_zone(const struct imap_text *field);
/* Gives grams every text in which the three functions above look. The structure was read. */
void imap_match_collect(struct imap_content *c, struct message_grams *grams);

#endif
