/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Text in a named charset to UTF-8, in pieces of any size. Octets that are no character become U+FFFD. US-ASCII is read as UTF-8, which it is
 * a part of: texts without a charset often are that. Charsets that have a bigger twin which everybody means (ISO-8859-1: windows-1252) are
 * read as the twin. Only charsets of a table are known: a sender cannot make iconv load any module there is.
 */
#ifndef PORCUPINED_MESSAGE_CHARSET_H
#define PORCUPINED_MESSAGE_CHARSET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "porcupined/message/utf8.h"
#include "tools/lib/keel/buffer.h"

struct message_charset {
	void *converter;            /* owned: an iconv_t; NULL = UTF-8, or unknown */
	bool known;                 /* false: only ASCII is understood */
	uint8_t unit;               /* octets to go on by behind a broken character */
	uint8_t pair_min, pair_max; /* the range of both bytes of a two-byte character; 0 if there are none */
	uint8_t held;               /* octets in start */
	uint8_t start[16];          /* of a character whose end is to come */
	struct message_utf8 utf8;
};

/* name in any case; NULL or "" = US-ASCII. 0, or -errno if the system lacks memory or files (c needs no free then). */
int message_charset_init(struct message_charset *c, const char *name);
void message_charset_free(struct message_charset *c);
/*
 * Opens a converter of each charset and keeps it in held, an empty buffer, until message_charsets_release(). glibc unloads the module of a charset that nobody
 * has open: a header that changes it with each word would take 58 microseconds a word, not 1.4. What cannot be opened is left out.
 */
void message_charsets_hold(struct keel_buffer *held);
void message_charsets_release(struct keel_buffer *held);
/* Whether there is such a charset (RFC 3501 6.4.4: BADCHARSET). */
bool message_charset_known(const char *name);
/* Both append to out and return 0, or its -ENOMEM or -EMSGSIZE. end: the text is over, another may follow. */
int message_charset_feed(struct message_charset *c, const void *data, size_t n, struct keel_buffer *out);
int message_charset_end(struct message_charset *c, struct keel_buffer *out);

#endif
