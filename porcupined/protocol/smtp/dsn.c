// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/smtp/dsn.h"

#include <strings.h>

#include "tools/lib/keel/number.h"

/* In the order of the bits of enum smtp_notify. */
static const char *const notify_names[] = { "NEVER", "SUCCESS", "FAILURE", "DELAY" };

#define NOTIFY_COUNT (sizeof(notify_names) / sizeof(notify_names[0]))

static uint8_t notify_find(const char *text, size_t len)
{
	for (unsigned i = 0; i < NOTIFY_COUNT; i++)
		if (len == strlen(notify_names[i]) && !strncasecmp(text, notify_names[i], len))
			return (uint8_t)(1u << i);
	return 0;
}

uint8_t smtp_notify_parse(const char *text, size_t len)
{
	uint8_t notify = 0;

	for (size_t start = 0, at = 0; at <= len; at++) {
		uint8_t bit;

		if (at < len && text[at] != ',')
			continue;
		bit = notify_find(text + start, at - start);
		if (!bit)
			return 0;
		notify |= bit;
		start = at + 1;
	}
	return notify & SMTP_NOTIFY_NEVER && notify != SMTP_NOTIFY_NEVER ? 0 : notify;
}

void smtp_notify_append(struct keel_buffer *out, uint8_t notify)
{
	const char *separator = "";

	for (unsigned i = 0; i < NOTIFY_COUNT; i++) {
		if (!(notify >> i & 1))
			continue;
		keel_buffer_puts(out, separator);
		keel_buffer_puts(out, notify_names[i]);
		separator = ",";
	}
}

int smtp_xtext_octet(const char *text, size_t len)
{
	int octet;

	if (len < 3 || *text != '+' || keel_hex_digit(text[1]) < 0 || keel_hex_digit(text[2]) < 0)
		return -1;
	octet = keel_hex_digit(text[1]) * 16 + keel_hex_digit(text[2]);
	return octet < ' ' || octet == 0x7f ? -1 : octet;
}

void smtp_xtext_encode(struct keel_buffer *out, const char *text)
{
	for (const uint8_t *at = (const uint8_t *)text; *at; at++)
		if (*at <= ' ' || *at > '~' || *at == '+' || *at == '=')
			keel_buffer_printf(out, "+%02X", *at);
		else
			keel_buffer_putc(out, *at);
}

void smtp_xtext_decode(struct keel_buffer *out, const char *xtext)
{
	while (*xtext) {
		const int octet = smtp_xtext_octet(xtext, strnlen(xtext, 3));

		keel_buffer_putc(out, (uint8_t)(octet < 0 ? *xtext : octet));
		xtext += octet < 0 ? 1 : 3;
	}
}
