// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/process/lane.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "porcupined/front/process/core.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define READ_SIZE (96u << 10) /* the rest of a longer frame is read straight into its payload */

static void memory_require(bool has_memory)
{
	if (!has_memory)
		core_abandon("cannot read from the core", -ENOMEM);
}

static int fd_take(struct lane_input *input)
{
	int fd;

	keel_assert(input->fds.len >= sizeof(fd));
	memcpy(&fd, input->fds.data, sizeof(fd));
	keel_buffer_drop(&input->fds, sizeof(fd));
	return fd;
}

/* Returns whether the core has sent a descriptor. */
static bool fd_keep(struct lane_input *input, struct msghdr *message)
{
	int fd = -1;

	if (CMSG_FIRSTHDR(message))
		memcpy(&fd, CMSG_DATA(CMSG_FIRSTHDR(message)), sizeof(fd));
	if (fd < 0 && !(message->msg_flags & MSG_CTRUNC))
		return false;
	memory_require(!keel_buffer_append(&input->fds, &fd, sizeof(fd)));
	return true;
}

static void partial_review(struct lane_input *input)
{
	if (input->partial->payload.len == input->partial->header.len)
		link_queue_append(&input->frames, keel_take(input->partial));
}

static void bytes_split(struct lane_input *input)
{
	const struct keel_buffer *bytes = &input->bytes;
	size_t used = 0;

	while (bytes->len - used >= sizeof(struct link_header)) {
		struct link_frame *frame = calloc(1, sizeof(*frame));
		size_t len;

		memory_require(frame);
		memcpy(&frame->header, bytes->data + used, sizeof(frame->header));
		used += sizeof(frame->header);
		frame->fd = frame->header.has_fd ? fd_take(input) : -1;
		len = MIN(frame->header.len, bytes->len - used);
		if (frame->header.len) {
			keel_buffer_reserve(&frame->payload, frame->header.len);
			memory_require(!keel_buffer_append(&frame->payload, bytes->data + used, len));
		}
		used += len;
		input->partial = frame;
		partial_review(input);
	}
	keel_buffer_drop(&input->bytes, used);
}

/* Returns whether the socket may have more: a read also ends behind the first frame that has a descriptor. */
static bool input_read(struct lane_input *input, int flags)
{
	union {
		struct cmsghdr header;
		char space[CMSG_SPACE(sizeof(int))];
	} control;
	struct link_frame *partial = input->partial;
	struct keel_buffer *to = partial ? &partial->payload : &input->bytes;
	struct iovec room = { .iov_len = (partial ? partial->header.len : READ_SIZE) - to->len };
	struct msghdr message = {
		.msg_iov = &room, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof(control)
	};
	bool has_fd;
	ssize_t n;

	memory_require(!keel_buffer_reserve(to, room.iov_len));
	room.iov_base = to->data + to->len;
	n = recvmsg(input->fd, &message, flags | MSG_CMSG_CLOEXEC);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	if (n <= 0)
		_exit(0);
	to->len += (size_t)n;
	has_fd = fd_keep(input, &message);
	if (partial)
		partial_review(input);
	else
		bytes_split(input);
	return has_fd || input->partial;
}

void lane_input_await(struct lane_input *input)
{
	while (!input->frames.first)
		input_read(input, input->partial ? MSG_WAITALL : 0);
}

/* With one read for each round of a loop, a reply would wait a round for each new client in front of it. */
void lane_input_collect(struct lane_input *input)
{
	for (unsigned reads = 0; reads < LINK_ARRIVALS_MAX; reads++)
		if (!input_read(input, MSG_DONTWAIT))
			return;
}
