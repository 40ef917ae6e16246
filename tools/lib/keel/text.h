/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Text files as editors save them. Pure. */
#ifndef KEEL_TEXT_H
#define KEEL_TEXT_H

#include <errno.h>

#include "tools/lib/keel/buffer.h"

#define KEEL_TEXT_UTF16 "the file is in UTF-16: save it as UTF-8"

/* Returns the length of the UTF-8 byte order mark that text begins with, or 0. */
static inline size_t keel_text_bom(const void *text, size_t n)
{
	return n >= 3 && !memcmp(text, "\xef\xbb\xbf", 3) ? 3 : 0;
}

static inline bool keel_text_is_utf16(const void *text, size_t n)
{
	return n >= 2 && (!memcmp(text, "\xff\xfe", 2) || !memcmp(text, "\xfe\xff", 2));
}

/* Removes a byte order mark, and turns CRLF and CR into LF. Returns 0, or -EILSEQ for KEEL_TEXT_UTF16. */
static inline int keel_text_normalize(struct keel_buffer *text)
{
	size_t len = 0;

	if (keel_text_is_utf16(text->data, text->len))
		return -EILSEQ;
	for (size_t i = keel_text_bom(text->data, text->len); i < text->len; i++) {
		const bool cr = text->data[i] == '\r';

		text->data[len++] = cr ? '\n' : text->data[i];
		i += cr && i + 1 < text->len && text->data[i + 1] == '\n';
	}
	text->len = len;
	return 0;
}

#endif
