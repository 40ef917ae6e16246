// SPDX-License-Identifier: GPL-2.0-or-later
/* The core's end of a link. It never waits for the front, and takes no descriptor from it. */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "porcupined/daemon/fronts/front.h"
#include "porcupined/node/trace/event.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define READ_SIZE (128u << 10)
#define FRAMES_AT_ONCE 32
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

static size_t frame_left(const struct front_frame *frame)
{
	return sizeof(frame->header) + frame->payload.len - frame->sent;
}

static void frame_gather(struct front_frame *frame, struct msghdr *message)
{
	const size_t in_header = MIN(frame->sent, sizeof(frame->header)), in_payload = frame->sent - in_header;

	message->msg_iov[message->msg_iovlen++] =
		(struct iovec){ (char *)&frame->header + in_header, sizeof(frame->header) - in_header };
	if (frame->payload.len)
		message->msg_iov[message->msg_iovlen++] =
			(struct iovec){ frame->payload.data + in_payload, frame->payload.len - in_payload };
}

/* Only the first frame of a write may have a descriptor. Returns the number of bytes, or -errno. */
static ssize_t frames_write(struct front *front)
{
	union {
		struct cmsghdr header;
		char space[CMSG_SPACE(sizeof(int))];
	} control = { .space = { 0 } };
	struct front_frame *first = STAILQ_FIRST(&front->output), *frame = first;
	struct iovec pieces[2 * FRAMES_AT_ONCE];
	struct msghdr message = { .msg_iov = pieces };
	ssize_t n;

	for (int i = 0; i < FRAMES_AT_ONCE && frame && (!i || frame->fd < 0); i++, frame = STAILQ_NEXT(frame, link))
		frame_gather(frame, &message);
	if (first->fd >= 0) {
		control.header.cmsg_len = CMSG_LEN(sizeof(int));
		control.header.cmsg_level = SOL_SOCKET;
		control.header.cmsg_type = SCM_RIGHTS;
		memcpy(CMSG_DATA(&control.header), &first->fd, sizeof(int));
		message.msg_control = &control;
		message.msg_controllen = sizeof(control);
	}
	n = sendmsg(front->fd, &message, MSG_NOSIGNAL);
	if (n < 0)
		return errno == EINTR ? -EAGAIN : -errno;
	keel_close_at(&first->fd);
	return n;
}

/* Returns 0, or -EAGAIN if a frame has gone only in part. */
static int frames_advance(struct front *front, size_t bytes)
{
	while (bytes) {
		struct front_frame *frame = STAILQ_FIRST(&front->output);

		if (bytes < frame_left(frame)) {
			frame->sent += bytes;
			return -EAGAIN;
		}
		bytes -= frame_left(frame);
		frame_drop(front);
	}
	return 0;
}

bool front_is_congested(const struct front *front)
{
	return front->output_frames > CONGESTED_FRAMES;
}

static void output_write(struct front *front)
{
	int ret = 0;

	while (!ret && !STAILQ_EMPTY(&front->output)) {
		const ssize_t n = frames_write(front);

		ret = n < 0 ? (int)n : frames_advance(front, (size_t)n);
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

void front_shared_update(const struct front *front)
{
	const struct node *node = front->fronts->node;

	front->shared->log_level = keel_log_get_level();
	/* A web front outlasts the store. */
	if (!front->fronts->loop)
		return;
	front->shared->writable = mail_writable(node->mail);
	front->shared->is_empty = node->empty;
	front->shared->is_replicated = mail_replicated(node->mail);
	front->shared->is_tracing = trace_is_on(node->trace);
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
	front_shared_update(front);
	/* The frames of one round of the loop share a write. */
	if (front_is_congested(front) || front->output_bytes > OUTPUT_MAX)
		output_write(front);
	else if (is_first)
		event_active(&front->writable, EV_WRITE, 0);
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
	keel_log_limited(&limit, KEEL_LOG_ERROR, "a front has exceeded its rights", "front", call->front->fronts->name,
			 "request", front_requests[call->kind].name, "why", why, NULL);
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
	/* A call ends after the events that it has caused. */
	front_events_flush(front);
	if (call->id)
		frame_send(front, header, &call->reply, keel_take_fd(call->reply_fd));
	keel_close_at(&call->reply_fd);
	keel_buffer_free(&call->reply);
	front->call_bytes -= call->size;
	if (link_request_is_secret(call->kind))
		explicit_bzero(call, call->size);
	free(call);
	front_put(front);
}

static void call_run(struct front_call *call)
{
	const struct front_request *request = &front_requests[call->kind];
	int64_t result;

	call->in = codec_reader((char *)call + request->size, call->size - request->size, NULL);
	if (front_is_one_of(call->front, request->askers))
		result = request->handle(call);
	else if (request->askers & FRONT_SUBMITTER && !LIST_EMPTY(&call->front->submitters))
		result = -EAGAIN; /* a login has been revoked during its message */
	else
		result = front_call_refuse(call, "a request of another front");
	if (result != FRONT_PENDING)
		front_call_end(call, result);
}

void front_call_repeat(struct front_call *call)
{
	if (call->front->fd < 0) {
		front_call_end(call, -ECANCELED);
		return;
	}
	memset(call + 1, 0, front_requests[call->kind].size - sizeof(*call));
	call_run(call);
}

static void call_start(struct front *front, const struct link_header *header, uint8_t *payload)
{
	const struct front_request *request = &front_requests[header->kind];
	const size_t size = request->size + header->len;
	struct front_call *call = front->call_bytes + size > CALLS_MAX ? NULL : calloc(1, size);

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
	memcpy((char *)call + request->size, payload, header->len);
	if (link_request_is_secret(header->kind))
		explicit_bzero(payload, header->len);
	call->out = codec_writer(&call->reply);
	front->call_bytes += size;
	front->idle_ticks = 0;
	front->references++;
	call_run(call);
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

void front_channel_finish(struct front *front, unsigned ms)
{
	const uint64_t deadline = mail_now() + ms;

	for (uint64_t now; front->fd >= 0 && (now = mail_now()) < deadline;) {
		struct pollfd link = { front->fd, STAILQ_EMPTY(&front->output) ? POLLIN : POLLIN | POLLOUT };

		if (poll(&link, 1, (int)(deadline - now)) > 0)
			link_readable(front->fd, EV_READ, front);
		if (front->fd >= 0)
			output_write(front);
	}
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
