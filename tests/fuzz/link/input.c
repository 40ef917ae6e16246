// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/fuzz/link/input.h"

#include <string.h>
#include <sys/param.h>

#include "tools/lib/keel/cleanup.h"

#define MARK 0xfe
#define FIRST_INDEX 0xc0 /* no byte of a placeholder ends a text */

static struct {
	uint8_t bytes[128];
	size_t size;
} values[PLACEHOLDERS];

bool input_frame_next(struct keel_cursor *in, struct frame *frame)
{
	if (keel_cursor_left(in) < sizeof(frame->head))
		return false;
	keel_cursor_copy(in, &frame->head, sizeof(frame->head));
	frame->head.len = (uint16_t)MIN(frame->head.len, keel_cursor_left(in));
	frame->payload = keel_cursor_take(in, frame->head.len);
	return true;
}

void frame_append(struct keel_buffer *out, const struct frame *frame)
{
	keel_buffer_append(out, &frame->head, sizeof(frame->head));
	keel_buffer_append(out, frame->payload, frame->head.len);
}

void placeholder_set(enum placeholder which, const void *value, size_t size)
{
	keel_assert(size && size <= sizeof(values[which].bytes));
	keel_assert(!values[which].size || values[which].size == size);
	memcpy(values[which].bytes, value, size);
	values[which].size = size;
}

size_t placeholder_size(enum placeholder which)
{
	keel_assert(values[which].size);
	return MAX(values[which].size, 2);
}

void placeholder_write(enum placeholder which, void *out)
{
	uint8_t *bytes = out;

	memset(bytes, '.', placeholder_size(which));
	bytes[0] = MARK;
	bytes[1] = FIRST_INDEX + which;
}

void placeholders_replace(uint8_t *data, size_t size)
{
	for (size_t at = 0; at + 1 < size; at++) {
		const unsigned which = (uint8_t)(data[at + 1] - FIRST_INDEX);

		if (data[at] != MARK || which >= PLACEHOLDERS || placeholder_size(which) > size - at)
			continue;
		memcpy(data + at, values[which].bytes, values[which].size);
		at += values[which].size - 1;
	}
}
