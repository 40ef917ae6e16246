/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What SEARCH looks for (RFC 3501 6.4.4, RFC 7162 3.1.5): a tree of keys, laid out as an array. */
#ifndef PORCUPINED_PROTOCOL_IMAP_SEARCH_KEY_H
#define PORCUPINED_PROTOCOL_IMAP_SEARCH_KEY_H

#include "porcupined/protocol/imap/imap.h"
#include "porcupined/protocol/imap/parse.h"

#define IMAP_KEYS_MAX 16384u   /* of one command */
#define IMAP_KEYS_DEPTH 2048u  /* of parentheses, NOT and OR; a chain of ORs is one level */
#define IMAP_KEYS_READING 256u /* that read whole messages */
#define IMAP_KEYS_SETS 1024u   /* each takes a bit for each message */

/* In order of what it costs to answer them. */
enum imap_key_kind {
	IMAP_KEY_AND, /* all that are inside; none: every message */
	IMAP_KEY_OR,
	IMAP_KEY_NOT,
	IMAP_KEY_RECENT, /* and without flags */
	IMAP_KEY_OLD,
	IMAP_KEY_SET, /* chosen by number or UID */
	IMAP_KEY_FLAGS,
	IMAP_KEY_NO_FLAGS,
	IMAP_KEY_KEYWORD, /* by name: text */
	IMAP_KEY_MODSEQ,
	IMAP_KEY_LARGER, /* from here on the index is asked */
	IMAP_KEY_SMALLER,
	IMAP_KEY_BEFORE,
	IMAP_KEY_ON,
	IMAP_KEY_SINCE,
	IMAP_KEY_OLDER, /* number: seconds (RFC 5032) */
	IMAP_KEY_YOUNGER,
	IMAP_KEY_SENT_BEFORE, /* from here on the header is read */
	IMAP_KEY_SENT_ON,
	IMAP_KEY_SENT_SINCE,
	IMAP_KEY_HEADER,
	IMAP_KEY_BODY, /* from here on the whole message */
	IMAP_KEY_TEXT,
};

struct imap_key {
	uint8_t kind;          /* enum imap_key_kind */
	bool uid;              /* SET */
	uint16_t hint;         /* see hint.h: 1 + its number among the hinted keys, or 0 */
	uint32_t next, inside; /* AND, OR, NOT: the first inside; next: beside it. 0 = none */
	uint32_t flags;
	uint64_t number; /* octets, MODSEQ, or days since 1970: an int64_t */
	struct imap_text field, text;
	size_t bits;           /* SET: where the caller has what was chosen */
	size_t from, upcoming; /* SET, or with a hint: the caller's next chosen message, as seen from that one */
};

/* Takes all keys up to the end of the command. Appends struct imap_key; the first is the AND of all. text is borrowed.
 * Returns NONE, SYNTAX, NO_MEMORY or the limit that was exceeded. */
enum imap_reason imap_keys_take(struct imap_cursor *c, struct keel_buffer *keys);

#endif
