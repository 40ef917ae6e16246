/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The tokens of a command (RFC 3501 9). A command lies whole in memory, its literals behind their {n}CRLF. Each reader takes its token from
 * the cursor, or returns false and the command is not understood. Quoted strings are unescaped in place: a command is read once.
 */
#ifndef PORCUPINED_PROTOCOL_IMAP_PARSE_H
#define PORCUPINED_PROTOCOL_IMAP_PARSE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

struct imap_cursor {
	uint8_t *at, *end;
};

/* Borrowed from the command. */
struct imap_text {
	const uint8_t *at;
	size_t len;
};

bool imap_take(struct imap_cursor *c, char octet);
/* The word, whatever its case, if no other letter or digit follows. */
bool imap_take_word(struct imap_cursor *c, const char *word);
/* atom; astring: also a quoted string or a literal; pattern: an astring that may have % and *. */
bool imap_take_atom(struct imap_cursor *c, struct imap_text *out);
bool imap_take_astring(struct imap_cursor *c, struct imap_text *out);
bool imap_take_pattern(struct imap_cursor *c, struct imap_text *out);
/* The octets of a sequence-set or "$"; what they mean: set.h. */
bool imap_take_set(struct imap_cursor *c, struct imap_text *out);
/* A command's tag: no more than most octets, and a space or the end behind it, which stays. */
bool imap_take_tag(struct imap_cursor *c, size_t most, struct imap_text *out);
bool imap_take_number(struct imap_cursor *c, uint64_t *out);
/* date, perhaps quoted: days since 1970-01-01. */
bool imap_take_date(struct imap_cursor *c, int64_t *days);
/* date-time: Unix seconds; before 1970 negative, in two's complement. */
bool imap_take_date_time(struct imap_cursor *c, uint64_t *seconds);

bool imap_text_is(const struct imap_text *text, const char *word);
/* Does the command so far end in a literal's announcement? Its octets; sync: the client waits for our word. 0, -ENOENT or -EMSGSIZE. */
int imap_literal(const uint8_t *line, size_t len, uint64_t *octets, bool *sync);
/* INTERNALDATE: quoted, in UTC. */
void imap_date_append(struct keel_buffer *out, uint64_t seconds);

#endif
