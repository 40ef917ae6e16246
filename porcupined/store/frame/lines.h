/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Full lines of base64: 'width' letters and CRLF. The width is a multiple of 4 and there is no padding, so each such
 * line encodes back to itself. Most bytes of mail pass through here, at several times the speed of keel/base64.h.
 */
#ifndef PORCUPINED_STORE_FRAME_LINES_H
#define PORCUPINED_STORE_FRAME_LINES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "porcupined/store/frame/frame.h"

static inline bool lines_width_is_valid(size_t width)
{
	return width >= FRAME_WIDTH_MIN && width <= FRAME_WIDTH_MAX && width % 4 == 0;
}

static inline size_t lines_decoded_length(size_t count, size_t width)
{
	return count * (width / 4 * 3);
}

/* Decodes the full lines at the start of text, and returns their number. out has room for n bytes. */
size_t lines_decode(const uint8_t *text, size_t n, size_t width, uint8_t *out);
/* Writes count lines. The decoded bytes may be the last bytes of that output. */
void lines_encode(const uint8_t *decoded, size_t count, size_t width, uint8_t *out);

#endif
