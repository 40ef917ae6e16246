// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/text.h"

#include <iconv.h>

#define DOS_END 0x1a
#define UTF8_CHARACTER_MAX 4 /* bytes */

__attribute__((format(printf, 3, 4))) static int text_refuse(struct keel_buffer *error, int ret, const char *format,
							     ...)
{
	va_list ap;

	va_start(ap, format);
	if (error)
		keel_buffer_vprintf(error, format, ap);
	va_end(ap);
	return ret;
}

unsigned keel_text_line(const void *text, size_t n)
{
	const uint8_t *at = text;
	unsigned line = 1;

	for (size_t i = 0; i < n; i++)
		line += at[i] == '\r' || (at[i] == '\n' && (!i || at[i - 1] != '\r'));
	return line;
}

/* The text may hold passwords. */
static void text_wipe(struct keel_buffer *text)
{
	if (text->len)
		explicit_bzero(text->data, text->len);
	keel_buffer_free(text);
}

/* After -EILSEQ, out has the text before the invalid bytes. */
static int text_convert(iconv_t converter, const struct keel_buffer *text, struct keel_buffer *out)
{
	char *from = (char *)text->data, *to;
	size_t left = text->len, room;
	int ret = 0;

	if (keel_buffer_reserve(out, (left + 1) * UTF8_CHARACTER_MAX))
		return -ENOMEM;
	to = (char *)out->data;
	room = out->cap;
	/* The second call flushes a letter that waits for its accents, as in Windows-1258. */
	if (iconv(converter, &from, &left, &to, &room) == (size_t)-1 ||
	    iconv(converter, NULL, NULL, &to, &room) == (size_t)-1)
		ret = -EILSEQ;
	out->len = out->cap - room;
	return ret;
}

int keel_text_decode(struct keel_buffer *text, const char *encoding, struct keel_buffer *error)
{
	struct keel_buffer out = { 0 };
	iconv_t converter;
	int ret;

	if (keel_text_is_utf16(text->data, text->len))
		encoding = "UTF-16";
	if (!encoding || !*encoding || keel_text_bom(text->data, text->len))
		return 0;
	converter = iconv_open("UTF-8", encoding);
	if (converter == (iconv_t)-1)
		return text_refuse(error, -EINVAL, "cannot convert from %s: this system's iconv lacks that encoding",
				   encoding);
	ret = text_convert(converter, text, &out);
	iconv_close(converter);
	if (!ret && text->limit && out.len > text->limit)
		ret = -EMSGSIZE;
	if (ret == -EILSEQ)
		text_refuse(error, ret, "line %u is not valid %s", keel_text_line(out.data, out.len), encoding);
	else if (ret == -EMSGSIZE)
		text_refuse(error, ret, "the text has more than %zu bytes in UTF-8", text->limit);
	else if (ret)
		text_refuse(error, ret, "out of memory");
	if (ret) {
		text_wipe(&out);
		return ret;
	}
	out.limit = text->limit;
	if (out.limit && out.cap > out.limit)
		out.cap = out.limit;
	text_wipe(text);
	*text = out;
	return 0;
}

int keel_text_normalize(struct keel_buffer *text, const char *encoding, struct keel_buffer *error)
{
	const int ret = keel_text_decode(text, encoding, error);
	size_t len = 0;

	if (ret)
		return ret;
	if (!text->data && keel_buffer_reserve(text, 1))
		return text_refuse(error, -ENOMEM, "out of memory");
	for (size_t i = keel_text_bom(text->data, text->len); i < text->len; i++) {
		const bool cr = text->data[i] == '\r';

		text->data[len++] = cr ? '\n' : text->data[i];
		i += cr && i + 1 < text->len && text->data[i + 1] == '\n';
	}
	len -= len && text->data[len - 1] == DOS_END;
	/* This also wipes the rest of a password. */
	memset(text->data + len, 0, text->len - len + 1);
	text->len = len;
	return 0;
}
