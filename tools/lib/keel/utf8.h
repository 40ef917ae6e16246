/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Validation of UTF-8. Users link libunistring. */
#ifndef KEEL_UTF8_H
#define KEEL_UTF8_H

#include <unistr.h>

#include "tools/lib/keel/buffer.h"

/* Completes the message of keel_utf8_check() for a command line. */
#define KEEL_UTF8_OPTION " with --encoding"

/* Well-formed UTF-8 (RFC 3629): no overlong forms, no surrogates, nothing above U+10FFFF. */
static inline bool keel_is_utf8(const uint8_t *text, size_t len)
{
	return !len || !u8_check(text, len);
}

/*
 * Validates a file that keel_text_decode() has passed. Returns 0; -EBADMSG for a NUL byte; or -EILSEQ, whose message
 * advises to name the encoding, and ends with how. Appends the cause to error.
 */
int keel_utf8_check(const struct keel_buffer *text, const char *how, struct keel_buffer *error);

#endif
