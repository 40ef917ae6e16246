// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/html.h"
#include "porcupined/message/preview.h"

#include <unictype.h>

#include "porcupined/message/utf8.h"

#define HTML_STEP 1024

struct preview {
	struct keel_buffer *out;
	const uint8_t *at, *end;
	struct message_utf8 utf8;
	size_t count, max; /* characters written, and their limit */
	bool quoted;
	bool space; /* a space is due before the next character */
	bool with_quotes;
};

static void character_put(struct preview *p, uint32_t code)
{
	uint8_t bytes[4];

	if (code <= ' ' || (code >= 0x7f && code <= 0xa0) || uc_is_property_white_space(code)) {
		p->space = p->count;
		return;
	}
	/* Newsletters pad their first line with invisible characters; within a word these have a meaning. */
	if ((p->quoted && !p->with_quotes) ||
	    ((p->space || !p->count) && uc_is_property_default_ignorable_code_point(code)))
		return;
	p->count += 1 + p->space;
	if (p->count > p->max)
		return;
	if (p->space)
		keel_buffer_putc(p->out, ' ');
	p->space = false;
	keel_buffer_append(p->out, bytes, message_utf8_write(bytes, code));
}

static void byte_put(struct preview *p, uint8_t byte)
{
	uint32_t codes[2];

	for (unsigned i = 0, n = message_utf8_take(&p->utf8, byte, codes); i < n; i++)
		character_put(p, codes[i]);
}

static void plain_read(struct preview *p)
{
	for (bool line_start = true; p->at < p->end && p->count < p->max; byte_put(p, *p->at++)) {
		if (line_start)
			p->quoted = *p->at == '>';
		line_start = *p->at == '\n';
	}
}

static void html_read(struct preview *p)
{
	struct message_html html = { .skips_quotes = !p->with_quotes };
	const uint8_t *at = p->at, *end = p->end;
	struct keel_buffer text = { 0 };

	while (at < end && p->count < p->max && !text.failed) {
		const size_t n = end - at < HTML_STEP ? (size_t)(end - at) : HTML_STEP;

		keel_buffer_clear(&text);
		message_html_feed(&html, at, n, &text);
		at += n;
		if (at == end)
			message_html_end(&html, &text);
		for (size_t i = 0; i < text.len; i++)
			byte_put(p, text.data[i]);
	}
	if (text.failed)
		p->out->failed = text.failed;
	keel_buffer_free(&text);
}

int message_preview_append(struct keel_buffer *out, struct message_text text, bool html)
{
	for (int with_quotes = 0; with_quotes < 2 && text.len; with_quotes++) {
		struct preview p = { out, text.at, text.at + text.len, .max = MESSAGE_PREVIEW_MAX,
				     .with_quotes = with_quotes };

		(html ? html_read : plain_read)(&p);
		if (p.count)
			break;
	}
	return out->failed;
}

int message_html_append(struct keel_buffer *out, struct message_text html)
{
	struct preview p = { out, html.at, html.at + html.len, .max = SIZE_MAX, .with_quotes = true };

	html_read(&p);
	return out->failed;
}
