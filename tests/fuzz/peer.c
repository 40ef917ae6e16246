// SPDX-License-Identifier: GPL-2.0-or-later
/* The wire format between nodes: a stream of frames. Every frame that decodes must encode to the same bytes. */
#include <stdlib.h>

#include "porcupined/cluster/transport/core/frame.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int frame_encode(struct keel_buffer *out, const struct peer_frame *frame)
{
	if (frame->type < PEER_HELLO)
		return peer_frame_encode(out, &frame->message);
	peer_frame_begin(out, frame->type);
	keel_buffer_append(out, frame->body, frame->len);
	return peer_frame_end(out, 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct peer_frame frame;
	struct keel_buffer again = { 0 };
	enum peer_result result;

	while ((result = peer_frame_decode(&frame, data, size)) == PEER_OK) {
		keel_buffer_clear(&again);
		if (frame.size > size || frame_encode(&again, &frame) || again.len != frame.size ||
		    memcmp(again.data, data, frame.size) != 0)
			abort();
		data += frame.size;
		size -= frame.size;
	}
	if (result == PEER_INCOMPLETE && (frame.size <= size || frame.size > PEER_HEADER_SIZE + PEER_RELAY_MAX))
		abort();
	keel_buffer_free(&again);
	return 0;
}
