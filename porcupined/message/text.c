// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/text.h"

#include <errno.h>

#define SLICE 8192            /* octets decoded at once: bounds the memory */
#define ASIDES_MAX (1u << 20) /* bytes of one part */

int message_text_finder_init(struct message_text_finder *f, const char *encoding, const char *charset,
			     const void *needle, size_t n, bool is_loose)
{
	struct message_text_finder new = { .asides.limit = ASIDES_MAX };
	int ret = message_charset_init(&new.charset, charset);

	if (ret)
		return ret;
	ret = message_finder_init(&new.finder, needle, n, is_loose);
	if (ret) {
		message_charset_free(&new.charset);
		return ret;
	}
	message_transfer_init(&new.transfer, encoding);
	keel_buffer_init(&new.octets, 0);
	keel_buffer_init(&new.text, 0);
	*f = new;
	return 0;
}

void message_text_finder_free(struct message_text_finder *f)
{
	message_charset_free(&f->charset);
	message_finder_free(&f->finder);
	keel_buffer_free(&f->octets);
	keel_buffer_free(&f->text);
	keel_buffer_free(&f->visible);
	keel_buffer_free(&f->asides);
}

int message_text_finder_next(struct message_text_finder *f, const char *encoding, const char *charset)
{
	struct message_charset new;
	const int ret = message_charset_init(&new, charset);

	if (ret)
		return ret;
	message_charset_free(&f->charset);
	f->charset = new;
	message_transfer_init(&f->transfer, encoding);
	message_finder_end(&f->finder);
	f->is_html = false;
	f->html = (struct message_html){ 0 };
	keel_buffer_clear(&f->asides);
	return 0;
}

static int utf8_feed(struct message_text_finder *f, const void *text, size_t n)
{
	if (!f->is_html) {
		message_finder_feed(&f->finder, text, n);
		return 0;
	}
	f->html.asides = &f->asides;
	keel_buffer_clear(&f->visible);
	message_html_feed(&f->html, text, n, &f->visible);
	message_finder_feed(&f->finder, f->visible.data, f->visible.len);
	return f->visible.failed;
}

static void visible_end(struct message_text_finder *f)
{
	message_html_end(&f->html, &f->visible);
	message_finder_feed(&f->finder, f->visible.data, f->visible.len);
	message_finder_end(&f->finder);
	f->visible.len = 0;
}

static int html_end(struct message_text_finder *f)
{
	keel_buffer_clear(&f->visible);
	visible_end(f);
	f->html = (struct message_html){ .has_no_tags = true };
	message_html_feed(&f->html, f->asides.data, f->asides.len, &f->visible);
	visible_end(f);
	return f->asides.failed == -ENOMEM ? -ENOMEM : f->visible.failed;
}

/* UTF-8 goes to the finder as it is: it reads what is broken in it as message_charset_feed() does. */
static int look(struct message_text_finder *f, const void *octets, size_t n)
{
	int ret;

	if (f->charset.known && !f->charset.converter)
		return utf8_feed(f, octets, n);
	keel_buffer_clear(&f->text);
	ret = message_charset_feed(&f->charset, octets, n, &f->text);
	return ret ? ret : utf8_feed(f, f->text.data, f->text.len);
}

int message_text_finder_feed(struct message_text_finder *f, const void *data, size_t n)
{
	const uint8_t *at = data;
	int ret = 0;

	while (n && !ret && !f->finder.found) {
		const size_t step = n < SLICE ? n : SLICE;

		if (f->transfer.encoding == MESSAGE_ENCODING_PLAIN) {
			ret = look(f, at, step);
		} else {
			keel_buffer_clear(&f->octets);
			ret = message_transfer_feed(&f->transfer, at, step, &f->octets);
			if (!ret)
				ret = look(f, f->octets.data, f->octets.len);
		}
		at += step;
		n -= step;
	}
	return ret;
}

int message_text_finder_end(struct message_text_finder *f)
{
	int ret;

	keel_buffer_clear(&f->octets);
	ret = message_transfer_end(&f->transfer, &f->octets);
	if (!ret)
		ret = look(f, f->octets.data, f->octets.len);
	keel_buffer_clear(&f->text);
	if (!ret)
		ret = message_charset_end(&f->charset, &f->text);
	if (!ret)
		ret = utf8_feed(f, f->text.data, f->text.len);
	if (!ret && f->is_html)
		ret = html_end(f);
	message_finder_end(&f->finder);
	return ret;
}

bool message_text_finder_found(const struct message_text_finder *f)
{
	return message_finder_found(&f->finder);
}
