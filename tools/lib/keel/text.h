/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Text files as editors save them. A byte order mark or the user names the encoding; it is never guessed. */
#ifndef KEEL_TEXT_H
#define KEEL_TEXT_H

#include <errno.h>

#include "tools/lib/keel/buffer.h"

/* For a stream that is read in pieces, and therefore not converted. */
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

/* Returns the number of the line that follows the first n bytes. Lines end in LF, CRLF or CR. */
unsigned keel_text_line(const void *text, size_t n);

/*
 * Converts a file to UTF-8 from the encoding of its byte order mark or, without a mark, from encoding, which is a name
 * of iconv(3). If that is NULL or empty too, the bytes stay as they are: keel_utf8_check() validates them. The buffer's
 * limit applies to the result too. Returns 0, or -errno with the cause appended to error, which may be NULL.
 */
int keel_text_decode(struct keel_buffer *text, const char *encoding, struct keel_buffer *error);

/*
 * keel_text_decode(), which then removes the byte order mark and the end mark of DOS, and turns CRLF and CR into LF.
 * After a success, text->data is not NULL and a NUL follows the text.
 */
int keel_text_normalize(struct keel_buffer *text, const char *encoding, struct keel_buffer *error);

#endif
