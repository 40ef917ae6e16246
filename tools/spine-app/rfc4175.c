// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/spine-app/rfc4175.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "bpf/include/applications.h"

#define RTP_HEADER 12
#define EXTENDED_SEQUENCE 2
#define SEGMENT_HEADER 6
#define SEGMENT_FLAG 0x8000 /* in the line number: the second field; in the offset: another header follows */

static size_t be16_get(const uint8_t *at)
{
	return (size_t)at[0] << 8 | at[1];
}

/* RFC 3550, 5.1 and 5.3.1. Narrows *@length to the end of the payload and returns its start; 0: malformed. */
static size_t rtp_find_payload(const uint8_t *packet, size_t *length)
{
	size_t start;

	if (*length < RTP_HEADER || packet[0] >> 6 != 2)
		return 0;
	start = RTP_HEADER + 4 * (packet[0] & 0x0f);
	if (packet[0] & 0x10) {
		if (*length < start + 4)
			return 0;
		start += 4 + 4 * be16_get(packet + start + 2);
	}
	if (packet[0] & 0x20) {
		if (packet[*length - 1] > *length)
			return 0;
		*length -= packet[*length - 1];
	}
	return start <= *length ? start : 0;
}

int rfc4175_draw(const uint8_t *packet, size_t length, const struct spine_window *window, uint8_t *screen)
{
	const size_t start = rtp_find_payload(packet, &length);
	size_t header = start + EXTENDED_SEQUENCE, data = header;

	if (!start)
		return -EINVAL;
	for (bool more = true; more; data += SEGMENT_HEADER) {
		if (length < data + SEGMENT_HEADER)
			return -EINVAL;
		more = be16_get(packet + data + 4) & SEGMENT_FLAG;
	}
	for (const size_t headers_end = data; header < headers_end; header += SEGMENT_HEADER) {
		const size_t size = be16_get(packet + header);
		const size_t row = be16_get(packet + header + 2) & ~SEGMENT_FLAG;
		const size_t column = (be16_get(packet + header + 4) & ~SEGMENT_FLAG) * VIDEO_PIXEL;

		if (size > length - data)
			return -EINVAL;
		if (row < window->rows && column < window->width)
			memcpy(screen + window->origin + row * window->stride + column, packet + data,
			       size < window->width - column ? size : window->width - column);
		data += size;
	}
	return packet[1] >> 7;
}
