// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/file_name.h"

#include <stdio.h>

#include "porcupined/message/charset.h"
#include "porcupined/message/parameter.h"
#include "porcupined/message/word.h"
#include "tools/lib/keel/number.h"

#define CHARSET_MAX 64

/* Replaces the buffer's content by its bytes from that offset on, without the percent encoding. */
static void percent_decode(struct keel_buffer *text, size_t at)
{
	size_t len = 0;

	while (at < text->len) {
		const int high = text->data[at] == '%' && at + 2 < text->len ? keel_hex_digit(text->data[at + 1]) : -1;
		const int low = high < 0 ? -1 : keel_hex_digit(text->data[at + 2]);

		text->data[len++] = low < 0 ? text->data[at] : (uint8_t)(high << 4 | low);
		at += low < 0 ? 1 : 3;
	}
	text->len = len;
}

/* text: CHARSET'LANGUAGE'VALUE */
static int extended_append(struct keel_buffer *out, struct keel_buffer *text)
{
	const uint8_t *end = text->data + text->len, *first = memchr(text->data, '\'', text->len);
	const uint8_t *second = first ? memchr(first + 1, '\'', (size_t)(end - first - 1)) : NULL;
	struct message_charset charset;
	char name[CHARSET_MAX] = "";
	int ret;

	if (second)
		snprintf(name, sizeof(name), "%.*s", (int)(first - text->data), (const char *)text->data);
	percent_decode(text, second ? (size_t)(second + 1 - text->data) : 0);
	ret = message_charset_init(&charset, name);
	if (ret)
		return ret;
	ret = message_charset_feed(&charset, text->data, text->len, out);
	if (!ret)
		ret = message_charset_end(&charset, out);
	message_charset_free(&charset);
	return ret;
}

static int parameter_append(struct keel_buffer *out, const struct keel_buffer *name, struct keel_buffer *text)
{
	int ret;

	if (name->failed || text->failed)
		return name->failed ? name->failed : text->failed;
	if (!text->len)
		return 0;
	if (name->len && name->data[name->len - 1] == '*')
		ret = extended_append(out, text);
	else
		ret = message_word_decode(out, text->data, text->len);
	return ret ? ret : keel_buffer_putc(out, '\n');
}

int message_file_names_append(struct keel_buffer *out, struct message_text raw)
{
	struct keel_buffer name = { 0 }, text = { 0 };
	struct message_value value;
	int ret = 0;

	if (!raw.len || !memchr(raw.at, '*', raw.len))
		return 0;
	message_value_read(&value, raw);
	for (unsigned i = 0; !ret && i < value.count; i++) {
		keel_buffer_clear(&name);
		keel_buffer_clear(&text);
		if (message_value_parameter(&value, i, &name, &text))
			ret = parameter_append(out, &name, &text);
	}
	keel_buffer_free(&name);
	keel_buffer_free(&text);
	return ret;
}
