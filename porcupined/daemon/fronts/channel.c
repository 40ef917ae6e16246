// SPDX-License-Identifier: GPL-2.0-or-later
/* The core's end of a link. It never waits for the front, and takes no descriptor from it. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "porcupined/daemon/fronts/front.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define READ_SIZE (128u << 10)
#define INPUT_KEPT (1u << 20)
#define CONGESTED_FRAMES 64         /* above which new clients wait in the kernel's backlog */
#define OUTPUT_MAX (64u << 20)      /* of unread replies, above which no request is read */
#define CALLS_MAX ((size_t)1 << 30) /* bytes of the calls in progress */

struct front_frame {
	STAILQ_ENTRY(front_frame) link;
	struct link_header header;
	struct keel_buffer payload;
	size_t sent;
	int fd;
};

/* ---- sending ---- */

static void frame_drop(struct front *front)
{
	KEEL_AUTO_FREE struct front_frame *frame = STAILQ_FIRST(&front->output);

	STAILQ_REMOVE_HEAD(&front->output, link);
	front->output_frames--;
	front->output_bytes -= sizeof(*frame) + frame->payload.len;
	keel_close_at(&frame->fd);
	keel_buffer_free(&frame->payload);
}

/* Returns 0 when the whole frame has gone, or -errno. */
static int frame_write(int socket, struct front_frame *frame)
{
	union {
		struct cmsghdr header;
		char space[CMSG_SPACE(sizeof(int))];
	} control = { .space = { 0 } };
	const size_t in_header = frame->sent < sizeof(frame->header) ? frame->sent : sizeof(frame->header);
	const size_t in_payload = frame->sent - in_header;
	struct iovec pieces[] = { { (char *)&frame->header + in_header, sizeof(frame->header) - in_header },
				  { in_payload ? frame->payload.data + in_payload : frame->payload.data,
				    frame->payload.len - in_payload } };
	struct msghdr message = { .msg_iov = pieces, .msg_iovlen = KEEL_COUNT(pieces) };
	ssize_t n;

	if (frame->fd >= 0) {
		control.header.cmsg_len = CMSG_LEN(sizeof(int));
		control.header.cmsg_level = SOL_SOCKET;
		control.header.cmsg_type = SCM_RIGHTS;
		memcpy(CMSG_DATA(&control.header), &frame->fd, sizeof(int));
		message.msg_control = &control;
		message.msg_controllen = sizeof(control);
	}
	n = sendmsg(socket, &message, MSG_NOSIGNAL);
	if (n < 0)
		return errno == EINTR ? -EAGAIN : -errno;
	keel_close_at(&frame->fd);
	frame->sent += (size_t)n;
	return frame->sent == sizeof(frame->header) + frame->payload.len ? 0 : -EAGAIN;
}

bool front_is_congested(const struct front *front)
{
	return front->output_frames > CONGESTED_FRAMES;
}

static void output_write(struct front *front)
{
	int ret = 0;

	while (!ret && !STAILQ_EMPTY(&front->output)) {
		ret = frame_write(front->fd, STAILQ_FIRST(&front->output));
		if (!ret)
			frame_drop(front);
	}
	if (ret && ret != -EAGAIN) {
		front_end(front, ret == -EPIPE || ret == -ECONNRESET ? NULL : "the link has failed");
		return;
	}
	if (ret)
		event_add(&front->writable, NULL);
	if (front->output_bytes > OUTPUT_MAX)
		event_del(&front->readable);
	else
		event_add(&front->readable, NULL);
	fronts_accept_update(front->fronts);
}

static void link_writable(evutil_socket_t fd, short what, void *front)
{
	output_write(front);
}

static void shared_update(const struct front *front)
{
	const struct node *node = front->fronts->node;

	front->shared->writable = mail_writable(node->mail);
	front->shared->log_level = keel_log_get_level();
	front->shared->is_empty = node->empty;
}

static void frame_send(struct front *front, struct link_header header, struct keel_buffer *payload, int fd)
{
	struct front_frame *frame = front->fd < 0 || payload->failed ? NULL : malloc(sizeof(*frame));
	const bool is_first = STAILQ_EMPTY(&front->output);

	if (!frame) {
		keel_buffer_free(payload);
		keel_close_at(&fd);
		front_end(front, "the core is out of memory");
		return;
	}
	header.len = (uint32_t)payload->len;
	header.has_fd = fd >= 0;
	*frame = (struct front_frame){ .header = header, .payload = *payload, .fd = fd };
	*payload = (struct keel_buffer){ 0 };
	STAILQ_INSERT_TAIL(&front->output, frame, link);
	front->output_frames++;
	front->output_bytes += sizeof(*frame) + frame->payload.len;
	shared_update(front);
	if (is_first || front_is_congested(front) || front->output_bytes > OUTPUT_MAX)
		output_write(front);
}

void front_send(struct front *front, enum link_order kind, struct keel_buffer *payload, int fd)
{
	frame_send(front, (struct link_header){ .kind = kind }, payload, fd);
}

/* ---- calls ---- */

bool front_call_parsed(struct front_call *call)
{
	call->is_malformed |= codec_finish(&call->in) != 0;
	return !call->is_malformed;
}

int front_call_refuse(struct front_call *call, const char *why)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };

	keel_count(&node_metric.front_refusals);
	keel_log_limited(&limit, KEEL_LOG_ERROR, "a front has exceeded its rights", "front", FRONT_NAME, "request",
			 front_requests[call->kind].name, "why", why, NULL);
	return -EPERM;
}

void front_call_end(struct front_call *call, int64_t result)
{
	struct front *front = call->front;
	const struct link_header header = { .kind = LINK_REPLY,
					    .result = call->reply.failed ? call->reply.failed : result,
					    .id = call->id };

	if (header.result < 0)
		keel_buffer_free(&call->reply);
	if (call->is_malformed)
		front_end(front, "it has sent a malformed request");
	if (call->id)
		frame_send(front, header, &call->reply, keel_take_fd(call->reply_fd));
	keel_close_at(&call->reply_fd);
	keel_buffer_free(&call->reply);
	front->call_bytes -= call->size;
	free(call);
	front_put(front);
}

static void call_start(struct front *front, const struct link_header *header, const uint8_t *payload)
{
	const struct front_request *request = &front_requests[header->kind];
	const size_t size = request->size + header->len;
	struct front_call *call = front->call_bytes + size > CALLS_MAX ? NULL : calloc(1, size);
	int64_t result;

	if (!call) {
		if (header->id)
			frame_send(front,
				   (struct link_header){ .kind = LINK_REPLY, .result = -ENOMEM, .id = header->id },
				   &(struct keel_buffer){ 0 }, -1);
		else
			front_end(front, "its calls need too much memory");
		return;
	}
	*call = (struct front_call){
		.front = front, .kind = header->kind, .id = header->id, .size = size, .reply_fd = -1
	};
	call->in = codec_reader(memcpy((char *)call + request->size, payload, header->len), header->len, NULL);
	call->out = codec_writer(&call->reply);
	front->call_bytes += size;
	front->references++;
	result = request->handle(call);
	if (result != FRONT_PENDING)
		front_call_end(call, result);
}

/* ---- receiving ---- */

static bool header_is_valid(const struct front *front, const struct link_header *header)
{
	if (header->len > LINK_FRAME_MAX || header->kind >= LINK_REQUESTS)
		return false;
	return front->is_ready != (header->kind == LINK_READY);
}

static void input_dispatch(struct front *front)
{
	struct keel_buffer *input = &front->input;
	struct link_header header;
	size_t used = 0;

	while (front->fd >= 0 && input->len - used >= sizeof(header)) {
		memcpy(&header, input->data + used, sizeof(header));
		if (!header_is_valid(front, &header)) {
			front_end(front, "it has sent a malformed request");
			return;
		}
		if (input->len - used - sizeof(header) < header.len)
			break;
		call_start(front, &header, input->data + used + sizeof(header));
		used += sizeof(header) + header.len;
	}
	keel_buffer_drop(input, used);
	if (!input->len && input->cap > INPUT_KEPT)
		keel_buffer_free(input);
}

static void link_readable(evutil_socket_t fd, short what, void *arg)
{
	struct front *front = arg;
	ssize_t n;

	if (keel_buffer_reserve(&front->input, READ_SIZE)) {
		front_end(front, "the core is out of memory");
		return;
	}
	n = recv(fd, front->input.data + front->input.len, READ_SIZE, 0);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n <= 0) {
		front_end(front, NULL);
		return;
	}
	front->input.len += (size_t)n;
	input_dispatch(front);
}

void front_channel_open(struct front *front)
{
	struct event_base *base = front->fronts->base;

	STAILQ_INIT(&front->output);
	event_assign(&front->readable, base, front->fd, EV_READ | EV_PERSIST, link_readable, front);
	event_assign(&front->writable, base, front->fd, EV_WRITE, link_writable, front);
}

void front_channel_close(struct front *front)
{
	event_del(&front->readable);
	event_del(&front->writable);
	keel_close_at(&front->fd);
	while (!STAILQ_EMPTY(&front->output))
		frame_drop(front);
}
