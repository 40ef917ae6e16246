// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/string.h"

static bool can_be_quoted(const uint8_t *text, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!text[i] || text[i] == '\r' || text[i] == '\n' || text[i] > 127)
			return false;
	return true;
}

static void append_quoted(struct keel_buffer *out, const uint8_t *text, size_t n)
{
	size_t from = 0;

	keel_buffer_putc(out, '"');
	for (size_t i = 0; i < n; i++) {
		if (text[i] != '"' && text[i] != '\\')
			continue;
		keel_buffer_append(out, text + from, i - from);
		keel_buffer_putc(out, '\\');
		from = i;
	}
	keel_buffer_append(out, text + from, n - from);
	keel_buffer_putc(out, '"');
}

void imap_quoted_append(struct keel_buffer *out, const void *text, size_t n)
{
	append_quoted(out, text, n);
}

void imap_octets_append(struct keel_buffer *out, const void *octets, size_t n)
{
	uint8_t *at, *end;

	if (keel_buffer_append(out, octets, n))
		return;
	end = out->data + out->len;
	for (at = end - n; (at = memchr(at, '\0', (size_t)(end - at))); at++)
		*at = '?';
}

static void append_literal(struct keel_buffer *out, const uint8_t *text, size_t n)
{
	keel_buffer_putc(out, '{');
	keel_buffer_decimal(out, n);
	keel_buffer_puts(out, "}\r\n");
	imap_octets_append(out, text, n);
}

void imap_string_append(struct keel_buffer *out, const void *text, size_t n)
{
	if (!n) /* an empty buffer has no octets to point to */
		keel_buffer_puts(out, "\"\"");
	else if (can_be_quoted(text, n))
		append_quoted(out, text, n);
	else
		append_literal(out, text, n);
}

void imap_nstring_append(struct keel_buffer *out, const void *text, size_t n)
{
	if (text)
		imap_string_append(out, text, n);
	else
		keel_buffer_puts(out, "NIL");
}

/* 1*ASTRING-CHAR of RFC 3501 9. */
static bool is_atom(const uint8_t *text, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (text[i] <= ' ' || text[i] >= 127 || strchr("(){%*\"\\", text[i]))
			return false;
	return n && !(n == 3 && !strncasecmp((const char *)text, "NIL", 3));
}

void imap_astring_append(struct keel_buffer *out, const void *text, size_t n)
{
	if (is_atom(text, n))
		keel_buffer_append(out, text, n);
	else
		imap_string_append(out, text, n);
}
