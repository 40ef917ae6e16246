// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/link/queue.h"

#include <stdlib.h>
#include <sys/param.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

struct link_frame *link_frame_new(struct link_header header, struct keel_buffer *payload, int fd)
{
	struct link_frame *frame = payload->failed ? NULL : malloc(sizeof(*frame));

	if (!frame)
		return NULL;
	header.len = (uint32_t)payload->len;
	header.has_fd = fd >= 0;
	*frame = (struct link_frame){ .header = header, .payload = *payload, .fd = fd };
	*payload = (struct keel_buffer){ 0 };
	return frame;
}

void link_frame_free(struct link_frame **at)
{
	KEEL_AUTO_FREE struct link_frame *frame = keel_take(*at);

	if (!frame)
		return;
	if (frame->is_secret && frame->payload.len)
		explicit_bzero(frame->payload.data, frame->payload.len);
	keel_close_at(&frame->fd);
	keel_buffer_free(&frame->payload);
}

void link_queue_append(struct link_queue *queue, struct link_frame *frame)
{
	keel_assert(!frame->next && frame->payload.len == frame->header.len);
	if (queue->first)
		queue->last->next = frame;
	else
		queue->first = frame;
	queue->last = frame;
	queue->count++;
	queue->bytes += sizeof(*frame) + frame->payload.len;
}

struct link_frame *link_queue_take(struct link_queue *queue)
{
	struct link_frame *frame = queue->first;

	if (!frame)
		return NULL;
	queue->first = keel_take(frame->next);
	queue->count--;
	queue->bytes -= sizeof(*frame) + frame->payload.len;
	queue->written = 0;
	return frame;
}

static void queue_drop(struct link_queue *queue)
{
	struct link_frame *frame = link_queue_take(queue);

	link_frame_free(&frame);
}

void link_queue_clear(struct link_queue *queue)
{
	while (queue->first)
		queue_drop(queue);
}

size_t link_queue_gather(const struct link_queue *queue, struct iovec pieces[LINK_QUEUE_PIECES])
{
	size_t count = 0, written = queue->written;

	for (struct link_frame *frame = queue->first; frame && count + 2 <= LINK_QUEUE_PIECES; frame = frame->next) {
		const size_t in_header = MIN(written, sizeof(frame->header)), in_payload = written - in_header;

		if (count && frame->fd >= 0)
			break;
		pieces[count++] = (struct iovec){ .iov_base = (char *)&frame->header + in_header,
						  .iov_len = sizeof(frame->header) - in_header };
		if (frame->payload.len)
			pieces[count++] = (struct iovec){ .iov_base = frame->payload.data + in_payload,
							  .iov_len = frame->payload.len - in_payload };
		written = 0;
	}
	return count;
}

void link_queue_advance(struct link_queue *queue, size_t bytes)
{
	while (bytes) {
		size_t left;

		keel_assert(queue->first);
		left = sizeof(struct link_header) + queue->first->payload.len - queue->written;
		if (bytes < left) {
			queue->written += bytes;
			return;
		}
		bytes -= left;
		queue_drop(queue);
	}
}
