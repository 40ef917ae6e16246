// SPDX-License-Identifier: GPL-2.0-or-later
/* The frames from the core to a front. Each goes on the lane of the thread that needs it, and no write waits. */
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "porcupined/daemon/fronts/front.h"
#include "porcupined/node/tls_names.h"
#include "porcupined/node/trace/event.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define CONGESTED_FRAMES 64    /* above which new clients wait in the kernel's backlog */
#define OUTPUT_MAX (64u << 20) /* of unread replies, above which no request is read */
#define WORKER_LANES_MAX 16    /* further workers get their replies from the front's main thread */
#define SOCKET_BYTES (1 << 20)

/* ---- writing ---- */

/* Returns 0, -EAGAIN if the socket is full, or -errno. */
static int frames_write(struct front_lane *lane)
{
	union {
		struct cmsghdr header;
		char space[CMSG_SPACE(sizeof(int))];
	} control = { .space = { 0 } };
	struct link_frame *first = lane->output.first;
	struct iovec pieces[LINK_QUEUE_PIECES];
	struct msghdr message = { .msg_iov = pieces, .msg_iovlen = link_queue_gather(&lane->output, pieces) };
	ssize_t n;

	if (first->fd >= 0) {
		control.header.cmsg_len = CMSG_LEN(sizeof(int));
		control.header.cmsg_level = SOL_SOCKET;
		control.header.cmsg_type = SCM_RIGHTS;
		memcpy(CMSG_DATA(&control.header), &first->fd, sizeof(int));
		message.msg_control = &control;
		message.msg_controllen = sizeof(control);
	}
	n = sendmsg(lane->fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
	if (n < 0)
		return errno == EINTR ? -EAGAIN : -errno;
	lane->front->output_fds -= first->fd >= 0;
	keel_close_at(&first->fd);
	link_queue_advance(&lane->output, (size_t)n);
	return lane->output.written ? -EAGAIN : 0;
}

/* A captured front can falsify its count of arrivals, so this bounds the sockets that wait in the core. */
bool front_is_congested(const struct front *front)
{
	return front->lanes->output.count > CONGESTED_FRAMES || front->output_fds > CONGESTED_FRAMES;
}

void front_lane_write(struct front_lane *lane)
{
	const size_t before = lane->output.bytes;
	struct front *front = lane->front;
	int ret = 0;

	while (!ret && lane->output.first)
		ret = frames_write(lane);
	front->output_bytes -= before - lane->output.bytes;
	if (ret && ret != -EAGAIN) {
		front_end(front, ret == -EPIPE || ret == -ECONNRESET ? NULL : "the link has failed");
		return;
	}
	if (ret)
		event_add(&lane->writable, NULL);
	if (front->output_bytes > OUTPUT_MAX)
		event_del(&front->readable);
	else
		event_add(&front->readable, NULL);
	fronts_accept_update(front->fronts);
}

static void lane_writable(evutil_socket_t fd, short what, void *lane)
{
	front_lane_write(lane);
}

void front_shared_update(const struct front *front)
{
	const struct node *node = front->fronts->node;

	front->shared->log_level = keel_log_get_level();
	/* The last term renews a front's offers long before the core forgets their keys. */
	front->shared->tls_epoch =
		front->fronts->tls_serial + tls_names_serial() + front->offer_count / (FRONT_OFFERS / 4);
	/* A web front outlasts the store. */
	if (!front->fronts->loop)
		return;
	front->shared->writable = mail_writable(node->mail);
	front->shared->is_empty = node->empty;
	front->shared->is_replicated = mail_replicated(node->mail);
	front->shared->is_tracing = trace_is_on(node->trace);
}

/* The frames of one round of the loop share a write. */
static void frame_queue(struct front_lane *lane, struct link_frame *frame)
{
	const size_t before = lane->output.bytes;
	struct front *front = lane->front;

	if (!frame->header.lane && frame->header.kind != LINK_REPLY)
		front->orders++;
	frame->header.orders = front->orders;
	if (!lane->output.first)
		event_active(&lane->writable, EV_WRITE, 0);
	link_queue_append(&lane->output, frame);
	front->output_bytes += lane->output.bytes - before;
	front->output_fds += frame->fd >= 0;
}

void front_frame_send(struct front *front, struct link_header header, struct keel_buffer *payload, int fd)
{
	struct link_frame *frame = front->fd < 0 ? NULL : link_frame_new(header, payload, fd);
	struct front_lane *lane = &front->lanes[header.lane];

	keel_assert(header.lane < front->lane_count);
	if (!frame) {
		keel_buffer_free(payload);
		keel_close_at(&fd);
		front_end(front, "the core is out of memory");
		return;
	}
	frame_queue(lane, frame);
	front_shared_update(front);
	if (lane->output.count > CONGESTED_FRAMES || front->output_bytes > OUTPUT_MAX)
		front_lane_write(lane);
}

void front_send(struct front *front, enum link_order kind, struct keel_buffer *payload, int fd)
{
	front_frame_send(front, (struct link_header){ .kind = kind }, payload, fd);
}

uint32_t front_lane_choose(struct front *front)
{
	if (!front->loop_count)
		return 0;
	front->next_loop = front->next_loop % front->loop_count + 1;
	return front->next_loop;
}

/* ---- the sockets ---- */

int front_sockets_create(int pair[2])
{
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		return -errno;
	/* A message should fit one write. The kernel grants at most net.core.wmem_max. */
	for (int i = 0; i < 2; i++)
		setsockopt(pair[i], SOL_SOCKET, SO_SNDBUF, &(int){ SOCKET_BYTES }, sizeof(int));
	return 0;
}

static void lane_add(struct front *front, int fd)
{
	struct front_lane *lane = &front->lanes[front->lane_count++];

	*lane = (struct front_lane){ .front = front, .fd = fd };
	event_assign(&lane->writable, front->fronts->base, fd, EV_WRITE, lane_writable, lane);
}

static int lane_create(struct front *front)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer payload = { 0 };
	struct codec c = codec_writer(&payload);
	struct link_frame *order;
	int pair[2];
	const int ret = front_sockets_create(pair);

	if (ret)
		return ret;
	codec_flag(&c, front->lane_count <= front->loop_count);
	lane_add(front, pair[0]);
	/* The core reads no lane, so a front must not be able to fill one. */
	shutdown(pair[0], SHUT_RD);
	order = link_frame_new((struct link_header){ .kind = LINK_LANE }, &payload, pair[1]);
	if (!order) {
		close(pair[1]);
		return -ENOMEM;
	}
	frame_queue(front->lanes, order);
	return 0;
}

int front_lanes_open(struct front *front)
{
	const struct fronts *fronts = front->fronts;
	uint32_t count = 1;
	int ret = 0;

	if (fronts->kind <= LINK_ACCESS)
		front->loop_count = fronts->loop_count;
	else if (fronts->kind == LINK_DAV || fronts->kind == LINK_WEB)
		front->loop_count = 1;
	if (front->loop_count)
		count += front->loop_count + MIN(front->loop_count + 1, WORKER_LANES_MAX);
	front->lanes = calloc(count, sizeof(*front->lanes));
	if (!front->lanes)
		return -ENOMEM;
	lane_add(front, front->fd);
	while (!ret && front->lane_count < count)
		ret = lane_create(front);
	return ret;
}

void front_lanes_close(struct front *front)
{
	for (uint32_t i = 0; i < front->lane_count; i++) {
		struct front_lane *lane = &front->lanes[i];

		event_del(&lane->writable);
		link_queue_clear(&lane->output);
		if (i)
			keel_close_at(&lane->fd);
	}
	front->output_bytes = 0;
	front->output_fds = 0;
	keel_close_at(&front->fd);
}
