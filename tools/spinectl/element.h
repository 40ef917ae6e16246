/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The keys and values of maps as users type them. Pure. */
#ifndef SPINECTL_ELEMENT_H
#define SPINECTL_ELEMENT_H

#include "tools/lib/keel/buffer.h"

/*
 * Converts the comma-separated fields of @text, which spinectl(8) describes, to exactly @size bytes at @out.
 * Returns 0, or -EINVAL with @error.
 */
int element_parse(const char *text, uint8_t *out, size_t size, struct keel_buffer *error);

/* The same for something other than a map, which @what names in the error. */
int element_parse_for(const char *what, const char *text, uint8_t *out, size_t size, struct keel_buffer *error);

/* Appends the bytes in that syntax: as a number if @number is set and their size allows it, else in hexadecimal. */
void element_format(const uint8_t *data, size_t size, bool number, struct keel_buffer *out);

#endif
