// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/parse.h"

#include <errno.h>
#include <strings.h>

#define LITERAL_DIGITS 19 /* fewer than a 64-bit number may have */

static bool is_atom_octet(uint8_t octet)
{
	return octet > ' ' && octet < 0x7f && !strchr("(){%*\"\\]", octet);
}

/* RFC 3501 9 astring-char, and UTF-8: clients send names of users so. */
static bool is_astring_octet(uint8_t octet)
{
	return is_atom_octet(octet) || octet == ']' || octet >= 0x80;
}

static bool is_pattern_octet(uint8_t octet)
{
	return is_astring_octet(octet) || octet == '%' || octet == '*';
}

static bool is_set_octet(uint8_t octet)
{
	return (octet >= '0' && octet <= '9') || (octet && strchr(":,*$", octet));
}

static bool take_run(struct imap_cursor *c, bool (*fits)(uint8_t octet), struct imap_text *out)
{
	const uint8_t *from = c->at;

	while (c->at < c->end && fits(*c->at))
		c->at++;
	*out = (struct imap_text){ from, (size_t)(c->at - from) };
	return out->len;
}

bool imap_take(struct imap_cursor *c, char octet)
{
	if (c->at == c->end || *c->at != (uint8_t)octet)
		return false;
	c->at++;
	return true;
}

/* Words are tried from long tables, and nearly all differ in the first letter. */
static bool initial_differs(const uint8_t *at, size_t len, const char *word)
{
	return len && *word && (*at | 0x20) != ((uint8_t)*word | 0x20);
}

bool imap_take_word(struct imap_cursor *c, const char *word)
{
	size_t n;

	if (initial_differs(c->at, (size_t)(c->end - c->at), word))
		return false;
	n = strlen(word);
	if ((size_t)(c->end - c->at) < n || strncasecmp((const char *)c->at, word, n) != 0)
		return false;
	if (c->at + n < c->end && is_atom_octet(c->at[n]) && !strchr("[<", c->at[n]))
		return false;
	c->at += n;
	return true;
}

bool imap_take_atom(struct imap_cursor *c, struct imap_text *out)
{
	return take_run(c, is_atom_octet, out);
}

static bool take_quoted(struct imap_cursor *c, struct imap_text *out)
{
	uint8_t *to = ++c->at;

	out->at = to;
	for (; c->at < c->end && *c->at != '"'; c->at++) {
		if (*c->at == '\\' && ++c->at == c->end)
			return false;
		*to++ = *c->at;
	}
	out->len = (size_t)(to - out->at);
	return imap_take(c, '"');
}

static bool take_literal(struct imap_cursor *c, struct imap_text *out)
{
	uint64_t n;

	c->at++;
	if (!imap_take_number(c, &n))
		return false;
	imap_take(c, '+');
	if (!imap_take(c, '}') || !imap_take(c, '\r') || !imap_take(c, '\n') || n > (uint64_t)(c->end - c->at))
		return false;
	*out = (struct imap_text){ c->at, (size_t)n };
	c->at += n;
	return !memchr(out->at, '\0', out->len);
}

static bool take_string(struct imap_cursor *c, bool (*fits)(uint8_t octet), struct imap_text *out)
{
	if (c->at == c->end)
		return false;
	return *c->at == '"' ? take_quoted(c, out) : *c->at == '{' ? take_literal(c, out) : take_run(c, fits, out);
}

bool imap_take_astring(struct imap_cursor *c, struct imap_text *out)
{
	return take_string(c, is_astring_octet, out);
}

bool imap_take_pattern(struct imap_cursor *c, struct imap_text *out)
{
	return take_string(c, is_pattern_octet, out);
}

bool imap_take_set(struct imap_cursor *c, struct imap_text *out)
{
	return take_run(c, is_set_octet, out);
}

static bool is_tag_octet(uint8_t octet)
{
	return octet < 0x80 && octet != '+' && is_astring_octet(octet);
}

bool imap_take_tag(struct imap_cursor *c, size_t most, struct imap_text *out)
{
	return take_run(c, is_tag_octet, out) && out->len <= most && (c->at == c->end || *c->at == ' ');
}

bool imap_take_number(struct imap_cursor *c, uint64_t *out)
{
	uint64_t value = 0;
	const uint8_t *from = c->at;

	for (; c->at < c->end && *c->at >= '0' && *c->at <= '9'; c->at++) {
		if (c->at - from == LITERAL_DIGITS)
			return false;
		value = value * 10 + (*c->at - '0');
	}
	*out = value;
	return c->at > from;
}

bool imap_text_is(const struct imap_text *text, const char *word)
{
	if (initial_differs(text->at, text->len, word))
		return false;
	return strlen(word) == text->len && !strncasecmp((const char *)text->at, word, text->len);
}

int imap_literal(const uint8_t *line, size_t len, uint64_t *octets, bool *sync)
{
	const uint8_t *at = line + len;
	struct imap_cursor c;

	if (!len || *--at != '}')
		return -ENOENT;
	*sync = at == line || at[-1] != '+';
	at -= !*sync;
	c.end = (uint8_t *)at;
	while (at > line && at[-1] >= '0' && at[-1] <= '9')
		at--;
	c.at = (uint8_t *)at;
	if (at == line || at[-1] != '{' || c.at == c.end)
		return -ENOENT;
	return imap_take_number(&c, octets) ? 0 : -EMSGSIZE;
}
