// SPDX-License-Identifier: GPL-2.0-or-later
/* The footer's last bytes also occur by chance and in stored xz files, so its index must account for all before it. */
#include "jvm-broker/broker/xz.h"

#include <assert.h>
#include <string.h>

#include "tools/lib/keel/cursor.h"

#define FOOTER_SIZE 12
#define BACKWARD_SIZE_AT 4
#define ALIGNMENT 4
#define VARINT_BITS_MAX 63

static uint64_t varint_take(struct keel_cursor *c)
{
	uint64_t value = 0;

	for (unsigned shift = 0; shift < VARINT_BITS_MAX; shift += 7) {
		const uint8_t byte = keel_cursor_u8(c);

		value |= (uint64_t)(byte & 0x7f) << shift;
		if (!(byte & 0x80))
			break;
	}
	return value;
}

/* The .xz File Format, section 4: an indicator, a count, and the packed and unpacked size of each block */
static bool index_covers(const uint8_t *index, size_t len, uint64_t blocks_size)
{
	struct keel_cursor c;
	uint64_t sum = 0;

	keel_cursor_init(&c, index, len);
	if (keel_cursor_u8(&c))
		return false;
	for (uint64_t count = varint_take(&c); count && keel_cursor_ok(&c); count--) {
		sum += (varint_take(&c) + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
		varint_take(&c);
	}
	return keel_cursor_ok(&c) && sum == blocks_size;
}

size_t xz_stream_size(const uint8_t *data, size_t len)
{
	const uint8_t ending[] = { data[6], data[7], 'Y', 'Z' }; /* the header's flags and a magic number */
	const uint8_t *found;

	assert(len >= XZ_HEADER_SIZE);
	/* The index must follow the previous candidate, so that no byte is parsed twice. */
	for (size_t from = XZ_HEADER_SIZE, end; (found = memmem(data + from, len - from, ending, sizeof(ending)));
	     from = end) {
		struct keel_cursor c;
		uint64_t index_size;
		size_t footer;

		end = (size_t)(found - data) + sizeof(ending);
		footer = end - FOOTER_SIZE;
		keel_cursor_init(&c, data + footer + BACKWARD_SIZE_AT, sizeof(uint32_t));
		index_size = ((uint64_t)keel_cursor_le32(&c) + 1) * ALIGNMENT;
		if (from + index_size > footer)
			continue;
		if (index_covers(data + footer - index_size, index_size, footer - index_size - XZ_HEADER_SIZE))
			return end;
	}
	return len;
}
