// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/utf7.h"

#include <errno.h>
#include <string.h>

#include "porcupined/message/utf8.h"

static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+,";

static void put_unit(struct message_utf7_writer *w, uint32_t unit)
{
	w->bits = w->bits << 16 | unit;
	for (w->n += 16; w->n >= 6; w->n -= 6)
		keel_buffer_putc(w->out, (uint8_t)digits[w->bits >> (w->n - 6) & 63]);
	w->bits &= 63;
}

void message_utf7_end(struct message_utf7_writer *w)
{
	if (w->n)
		keel_buffer_putc(w->out, (uint8_t)digits[w->bits << (6 - w->n) & 63]);
	if (w->shifted)
		keel_buffer_putc(w->out, '-');
	w->shifted = false;
	w->n = 0;
	w->bits = 0;
}

void message_utf7_put(struct message_utf7_writer *w, uint32_t code, bool shift)
{
	if (!shift && code >= ' ' && code < 0x7f) {
		message_utf7_end(w);
		keel_buffer_putc(w->out, (uint8_t)code);
		if (code == '&')
			keel_buffer_putc(w->out, '-');
		return;
	}
	if (!w->shifted)
		keel_buffer_putc(w->out, '&');
	w->shifted = true;
	if (code > 0xffff)
		put_unit(w, 0xd800 + ((code - 0x10000) >> 10));
	put_unit(w, code > 0xffff ? 0xdc00 + (code & 0x3ff) : code);
}

/* The next 16 bits; 0 at the '-', which is taken. */
static int take_unit(struct message_utf7_reader *r, uint32_t *unit)
{
	for (; r->at < r->end && *r->at != '-'; r->at++) {
		const char *digit = *r->at ? strchr(digits, *r->at) : NULL;

		if (!digit)
			return -EINVAL;
		r->bits = r->bits << 6 | (uint32_t)(digit - digits);
		r->n += 6;
		if (r->n < 16)
			continue;
		r->n -= 16;
		*unit = r->bits >> r->n & 0xffff;
		r->bits &= (1u << r->n) - 1;
		r->at++;
		return 1;
	}
	/* what is left over is padding */
	if (r->at == r->end || r->n >= 6 || r->bits)
		return -EINVAL;
	r->at++;
	return 0;
}

int message_utf7_next(struct message_utf7_reader *r, uint32_t *code)
{
	const bool first = !r->begun;
	uint32_t low;
	int ret;

	r->begun = true;
	if (first && r->at < r->end && *r->at == '-') {
		*code = '&';
		return 1;
	}
	ret = take_unit(r, code);
	if (ret <= 0 || *code < 0xd800 || *code > 0xdfff)
		return ret;
	if (*code > 0xdbff || take_unit(r, &low) != 1 || low < 0xdc00 || low > 0xdfff)
		return -EINVAL;
	*code = 0x10000 + ((*code - 0xd800) << 10) + (low - 0xdc00);
	return 1;
}

size_t message_utf7_decode(const char *name, size_t name_len, uint8_t *out, size_t max)
{
	struct message_utf7_reader reader = { (const uint8_t *)name, (const uint8_t *)name + name_len };
	size_t len = 0;
	uint32_t code;
	int ret = 0;

	while (!ret && reader.at < reader.end && len < max) {
		if (*reader.at != '&') {
			out[len++] = *reader.at++;
			continue;
		}
		reader = (struct message_utf7_reader){ reader.at + 1, reader.end };
		while (len < max && (ret = message_utf7_next(&reader, &code)) > 0)
			len += message_utf8_write(out + len, code);
	}
	return ret ? 0 : len;
}
