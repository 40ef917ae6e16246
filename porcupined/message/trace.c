// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/message.h"

#define SHOWN_MAX 320 /* octets of one value of Received: a line stays far below 998 (RFC 5322 2.1.1) */

/* Sets of bytes that a value must not have, by their place in the field. Controls belong to all. */
enum { AVOID_CONTROL = 1, AVOID_COMMENT = 2, AVOID_TOKEN = 4, AVOID_ALL = 7 };

static const uint8_t avoided[256] = {
	[0 ... 0x1f] = AVOID_ALL,
	[0x7f] = AVOID_ALL,
	['('] = AVOID_COMMENT | AVOID_TOKEN,
	[')'] = AVOID_COMMENT | AVOID_TOKEN,
	['\\'] = AVOID_COMMENT | AVOID_TOKEN,
	[' '] = AVOID_TOKEN,
	['<'] = AVOID_TOKEN,
	['>'] = AVOID_TOKEN,
	['"'] = AVOID_TOKEN,
	[';'] = AVOID_TOKEN,
	[','] = AVOID_TOKEN,
};

/* A value that came from outside: the bytes to avoid become '?'. */
static void append_limited(struct keel_buffer *out, const char *text, unsigned avoid, size_t limit)
{
	const size_t n = strnlen(text, limit);

	if (!n || keel_buffer_append(out, text, n))
		return;
	for (uint8_t *end = out->data + out->len, *at = end - n; at < end; at++)
		if (avoided[*at] & avoid)
			*at = '?';
}

static void append_clean(struct keel_buffer *out, const char *text, unsigned avoid)
{
	append_limited(out, text, avoid, SHOWN_MAX);
}

/* All or nothing: forgets what was appended after 'before' if it failed. */
static int finish(struct keel_buffer *out, size_t before)
{
	if (out->failed)
		out->len = before;
	return out->failed;
}

int message_trace_append(struct keel_buffer *out, const struct message_trace *trace)
{
	const size_t before = out->len;

	keel_buffer_puts(out, "Received: from ");
	append_clean(out, *trace->helo ? trace->helo : "unknown", AVOID_TOKEN);
	if (trace->address && *trace->address) {
		keel_buffer_puts(out, strchr(trace->address, ':') ? " ([IPv6:" : " ([");
		append_clean(out, trace->address, AVOID_TOKEN);
		keel_buffer_puts(out, "])");
	}
	if (trace->user) {
		keel_buffer_puts(out, " (");
		append_clean(out, trace->user, AVOID_COMMENT);
		keel_buffer_puts(out, ")");
	}
	keel_buffer_puts(out, "\r\n\tby ");
	append_clean(out, trace->host, AVOID_TOKEN);
	keel_buffer_puts(out, " with ");
	append_clean(out, trace->with, AVOID_TOKEN);
	if (trace->tls) {
		keel_buffer_puts(out, " (");
		append_clean(out, trace->tls, AVOID_COMMENT);
		keel_buffer_puts(out, ")");
	}
	if (trace->id) {
		keel_buffer_puts(out, " id ");
		append_clean(out, trace->id, AVOID_TOKEN);
	}
	keel_buffer_puts(out, ";\r\n\t");
	message_date_append(out, trace->time);
	keel_buffer_puts(out, "\r\n");
	return finish(out, before);
}

static int field(struct keel_buffer *out, const char *name, const char *value, const char *end)
{
	const size_t before = out->len;

	keel_buffer_puts(out, name);
	append_limited(out, value, AVOID_CONTROL, SIZE_MAX); /* a shortened address would be another one */
	keel_buffer_puts(out, end);
	return finish(out, before);
}

int message_return_path_append(struct keel_buffer *out, const char *address)
{
	return field(out, "Return-Path: <", address, ">\r\n");
}

int message_delivered_to_append(struct keel_buffer *out, const char *address)
{
	return field(out, "Delivered-To: ", address, "\r\n");
}

int message_front_append(struct keel_buffer *out, const char *return_path, const char *delivered_to)
{
	const char *end = strchr(delivered_to, MESSAGE_FRONT_SEPARATOR);

	if (!*delivered_to)
		return 0;
	message_return_path_append(out, return_path);
	if (!end)
		return message_delivered_to_append(out, delivered_to);
	keel_buffer_puts(out, "Delivered-To: ");
	for (const char *at = delivered_to; *at; at++) {
		if (*at != MESSAGE_FRONT_SEPARATOR)
			keel_buffer_putc(out, (uint8_t)*at < ' ' || *at == 0x7f ? '?' : (uint8_t)*at);
		else if (at[1] && at[1] != MESSAGE_FRONT_SEPARATOR) /* an empty line would end the header */
			keel_buffer_puts(out, "\r\n");
	}
	return keel_buffer_puts(out, "\r\n");
}

/* RFC 5321 4.1.2 Dot-string, with UTF-8 as an atom's letter (RFC 6531 3.3). */
static bool is_dot_string(const char *text)
{
	bool dot = true;

	for (; *text; text++) {
		if (*text == '.' ? dot
				 : (uint8_t)*text <= ' ' || *text == 0x7f || strchr("()<>[]:;@\\,\"", *text) != NULL)
			return false;
		dot = *text == '.';
	}
	return !dot;
}

int message_address_append(struct keel_buffer *out, const char *local, const char *domain)
{
	const size_t before = out->len;

	if (!*local && !*domain)
		return 0;
	if (is_dot_string(local)) {
		keel_buffer_puts(out, local);
	} else {
		keel_buffer_putc(out, '"');
		for (; *local; local++) {
			if (*local == '"' || *local == '\\')
				keel_buffer_putc(out, '\\');
			keel_buffer_putc(out, (uint8_t)*local);
		}
		keel_buffer_putc(out, '"');
	}
	if (*domain) {
		keel_buffer_putc(out, '@');
		keel_buffer_puts(out, domain);
	}
	return finish(out, before);
}
