/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Strings of IMAP (RFC 3501 4.3, 9), whatever octets they are made of. All append to out; a failure stays in out->failed.
 * A NUL, which no string may hold, goes out as '?': the length stays.
 */
#ifndef PORCUPINED_PROTOCOL_IMAP_STRING_H
#define PORCUPINED_PROTOCOL_IMAP_STRING_H

#include <stddef.h>

#include "tools/lib/keel/buffer.h"

/* Quoted if it can be; else a literal: octets above 127, CR, LF, NUL. */
void imap_string_append(struct keel_buffer *out, const void *text, size_t n);
/* The same; text NULL = NIL. */
void imap_nstring_append(struct keel_buffer *out, const void *text, size_t n);
/* Quoted, for text without CR, LF and NUL. Only IMAP4rev2 permits UTF-8 in it. */
void imap_quoted_append(struct keel_buffer *out, const void *text, size_t n);
/* The octets of a literal, or a piece of them. */
void imap_octets_append(struct keel_buffer *out, const void *octets, size_t n);
/* An atom if it can be one and does not read as NIL, else a string. */
void imap_astring_append(struct keel_buffer *out, const void *text, size_t n);

#endif
