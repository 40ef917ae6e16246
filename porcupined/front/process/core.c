// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/process/core.h"
#include "porcupined/node/node.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "porcupined/front/net/served.h"
#include "porcupined/front/process/lane.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define UNSENT_MAX (256u << 10) /* bytes, above which a loop does not wait for the end of its round */

struct lane {
	struct lane_input input;
	atomic_bool is_taken; /* by a worker, for one call */
	/* Of a loop or the main thread. */
	struct event *readable, *flush;
	struct keel_post_box *box;
	bool is_unsettled; /* see core_settle() */
};

struct waiter {
	struct core_call call;
	struct keel_completion completion; /* for a thread without a lane */
	struct core_answer *answer;
	int64_t result;
	bool is_done;
};

/* The shared page is mapped over this, so the servers count their metrics in it. */
static union {
	struct link_shared shared;
	char page[LINK_SHARED_SIZE];
} area __attribute__((aligned(LINK_SHARED_SIZE)));
/* Without the alignment, ASan would put a red zone behind the alias, in the middle of the page. */
extern struct node_metrics node_metric __attribute__((alias("area"), aligned(LINK_SHARED_SIZE)));
struct link_shared *const core_shared = &area.shared;

/* These do not change once the other threads run. */
static struct node *front_node;
static core_order_fn *order_receive;
static struct lane main_lane = { .input.fd = LINK_FD };
static struct lane *lanes; /* from lane 1 on: first the loops', then the workers' */
static size_t lane_count, loop_lane_count;

/* The orders that the main thread has handled. */
static struct {
	pthread_mutex_t lock;
	pthread_cond_t grown;
	_Atomic uint32_t count;
} orders = { .lock = PTHREAD_MUTEX_INITIALIZER, .grown = PTHREAD_COND_INITIALIZER };

/* A call's address reaches the main thread by way of the core, which orders nothing in C's memory model. This does. */
static _Atomic uint64_t calls_sent;
static _Thread_local struct lane *own_lane;
static _Thread_local struct link_frame *handled; /* while its callback runs */

void core_abandon(const char *what, int error)
{
	dprintf(STDERR_FILENO, LINK_PROGRAM ": %s: %s\n", what, strerror(-error));
	_exit(1);
}

void core_share(int fd)
{
	if (mmap(&area, sizeof(area), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0) == MAP_FAILED)
		core_abandon("cannot map the shared page", -errno);
	close(fd);
	served_session = &core_shared->session;
}

/* ---- receiving ---- */

static bool orders_are_behind(const struct link_header *header)
{
	return (int32_t)(orders.count - header->orders) < 0;
}

/* A call ends after the events that it has caused, and a client gets the rules of the time of its arrival. */
static void orders_await(const struct link_header *header)
{
	if (!orders_are_behind(header))
		return;
	pthread_mutex_lock(&orders.lock);
	while (orders_are_behind(header))
		pthread_cond_wait(&orders.grown, &orders.lock);
	pthread_mutex_unlock(&orders.lock);
}

static void orders_advance(uint32_t count)
{
	if (orders.count == count)
		return;
	pthread_mutex_lock(&orders.lock);
	orders.count = count;
	pthread_mutex_unlock(&orders.lock);
	pthread_cond_broadcast(&orders.grown);
}

static void lane_add(struct codec *payload, int fd)
{
	struct lane *grown = reallocarray(lanes, lane_count + 1, sizeof(*lanes));

	if (!grown || fd < 0)
		core_abandon("cannot open a lane", grown ? -EMFILE : -ENOMEM);
	lanes = grown;
	lanes[lane_count++] = (struct lane){ .input.fd = fd };
	loop_lane_count += codec_flag(payload, false);
}

static void frame_handle(struct link_frame *frame)
{
	const struct link_header *header = &frame->header;
	struct codec payload = codec_reader(frame->payload.data, header->len, NULL);
	const int fd = keel_take_fd(frame->fd);
	struct core_call *call;

	if (header->kind == LINK_LANE) {
		lane_add(&payload, fd);
		return;
	}
	if (header->kind != LINK_REPLY) {
		order_receive(header->kind, &payload, fd);
		return;
	}
	if (!calls_sent)
		core_abandon("the core answers before any request", -EPROTO);
	memcpy((void *)&call, &(uintptr_t){ (uintptr_t)header->id }, sizeof(uintptr_t));
	call->done(call, header->result, &payload, fd);
}

static void lane_handle(struct lane *lane)
{
	keel_assert(!handled);
	keel_log_set_level(core_shared->log_level);
	front_node->empty = core_shared->is_empty;
	while ((handled = link_queue_take(&lane->input.frames))) {
		if (lane != &main_lane)
			orders_await(&handled->header);
		frame_handle(handled);
		if (lane == &main_lane)
			orders_advance(handled->header.orders);
		link_frame_free(&handled);
	}
}

struct keel_buffer core_reply_take(void)
{
	const struct keel_buffer payload = handled->payload;

	handled->payload = (struct keel_buffer){ 0 };
	return payload;
}

static void lane_readable(evutil_socket_t fd, short what, void *arg)
{
	struct lane *lane = arg;

	lane_input_collect(&lane->input);
	/* Only once for each poll: a session that posts to its own loop in order to yield relies on a poll in between. */
	keel_post_box_claim(what & EV_READ ? lane->box : NULL);
	lane_handle(lane);
	keel_post_box_claim(NULL);
}

/* ---- sending ---- */

static void requests_flush(void)
{
	struct lane *lane = own_lane;

	/* Every other thread may wait for this one, so it never waits itself. */
	if (lane == &main_lane) {
		if (!outbox_write() && event_add(lane->flush, NULL))
			core_abandon("cannot watch the link", -ENOMEM);
		return;
	}
	outbox_flush(lane ? &lane->input : NULL);
	if (!lane)
		return;
	lane->is_unsettled = false;
	/* The socket no longer announces the frames that were read meanwhile. */
	if (lane->input.frames.first)
		event_active(lane->readable, EV_TIMEOUT, 0);
}

static void flush_run(evutil_socket_t fd, short what, void *arg)
{
	requests_flush();
}

void core_tick(void)
{
	outbox_write();
}

void core_settle(void)
{
	if (own_lane && own_lane->is_unsettled)
		requests_flush();
}

static bool lane_is_direct(const struct lane *lane)
{
	return lane && lane != &main_lane;
}

/* The reply comes on that lane, or else by way of the main thread. Returns the bytes that wait, or -errno. */
static ssize_t request_queue(enum link_request kind, struct keel_buffer *request, const struct core_call *call,
			     const struct lane *lane)
{
	const struct link_header header = { .kind = kind,
					    .id = (uintptr_t)call,
					    .lane = lane_is_direct(lane) ? (uint32_t)(lane - lanes) + 1 : 0 };
	const int error = request->len > LINK_FRAME_MAX ? -EMSGSIZE : request->failed;
	struct link_frame *frame = error ? NULL : link_frame_new(header, request, -1);

	if (!frame) {
		if (request->len)
			explicit_bzero(request->data, request->len);
		keel_buffer_free(request);
		return error ? error : -ENOMEM;
	}
	frame->is_secret = link_request_is_secret(kind);
	calls_sent++;
	return (ssize_t)outbox_append(frame);
}

int core_send(enum link_request kind, struct keel_buffer *request, struct core_call *call)
{
	const ssize_t waiting = request_queue(kind, request, call, own_lane);

	if (waiting < 0)
		return (int)waiting;
	if (!lane_is_direct(own_lane) || (size_t)waiting > UNSENT_MAX) {
		requests_flush();
		return 0;
	}
	own_lane->is_unsettled |= !call;
	event_active(own_lane->flush, EV_WRITE, 0);
	return 0;
}

void core_send_later(enum link_request kind, struct keel_buffer *request)
{
	request_queue(kind, request, NULL, NULL);
}

void core_release(enum link_request kind, uint64_t number)
{
	struct keel_buffer request = { 0 };

	keel_buffer_le64(&request, number);
	if (core_send(kind, &request, NULL))
		core_abandon("cannot write to the core", -ENOMEM);
}

uint64_t core_number(void)
{
	static _Atomic uint64_t last;

	return ++last;
}

static void job_finish(struct keel_post *post)
{
	struct core_job *job = KEEL_CONTAINER_OF(post, struct core_job, post);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer answer = job->answer;
	struct codec reply = codec_reader(answer.data, answer.len, NULL);

	job->done(job, job->result, &reply);
}

static void job_end(struct core_call *call, int64_t result, struct codec *reply, int fd)
{
	struct core_job *job = KEEL_CONTAINER_OF(call, struct core_job, call);

	job->result = result;
	job->answer = core_reply_take();
	job->post.run = job_finish;
	keel_post_send(job->box, &job->post);
}

int core_job_start(enum link_request kind, struct keel_buffer *request, struct core_job *job)
{
	job->call.done = job_end;
	job->answer = (struct keel_buffer){ 0 };
	return core_send(kind, request, &job->call);
}

/* ---- waiting ---- */

static void waiter_end(struct core_call *call, int64_t result, struct codec *reply, int fd)
{
	struct waiter *waiter = KEEL_CONTAINER_OF(call, struct waiter, call);

	waiter->result = result;
	if (waiter->answer)
		*waiter->answer = (struct core_answer){ .payload = core_reply_take(), .fd = fd };
	waiter->is_done = true;
	keel_completion_end(&waiter->completion, 0);
}

bool core_may_wait(void)
{
	return own_lane != &main_lane && !handled;
}

static void lane_await(struct lane *lane, const bool *is_done)
{
	outbox_flush(&lane->input);
	lane->is_unsettled = false;
	while (!*is_done) {
		lane_input_await(&lane->input);
		lane_handle(lane);
	}
}

void core_await(const bool *is_done)
{
	keel_assert(lane_is_direct(own_lane));
	lane_await(own_lane, is_done);
}

/* Returns NULL if the workers have taken all of theirs. */
static struct lane *lane_borrow(void)
{
	for (size_t i = loop_lane_count; i < lane_count; i++)
		if (!atomic_exchange(&lanes[i].is_taken, true))
			return &lanes[i];
	return NULL;
}

static int64_t waiter_wait(struct waiter *waiter, struct lane *lane)
{
	keel_worker_set_blocked(true);
	if (lane)
		lane_await(lane, &waiter->is_done);
	else
		outbox_flush(NULL);
	keel_completion_wait(&waiter->completion);
	keel_worker_set_blocked(false);
	return waiter->result;
}

int64_t core_ask(enum link_request kind, struct keel_buffer *request, struct core_answer *answer)
{
	struct waiter waiter = { .call.done = waiter_end, .answer = answer };
	struct lane *lane = own_lane;
	int64_t result;

	keel_assert(core_may_wait());
	if (answer) {
		keel_assert(!answer->payload.data);
		answer->fd = -1;
	}
	if (!lane)
		lane = lane_borrow();
	keel_completion_init(&waiter.completion);
	result = request_queue(kind, request, &waiter.call, lane);
	if (result >= 0)
		result = waiter_wait(&waiter, lane);
	if (lane && lane != own_lane)
		lane->is_taken = false;
	return result;
}

int64_t core_ask_long(enum link_request kind, struct keel_buffer *request, struct core_answer *answer)
{
	int64_t result;

	keel_worker_wait_begin();
	result = core_ask(kind, request, answer);
	keel_worker_wait_end();
	return result;
}

struct codec core_answer_reader(const struct core_answer *answer)
{
	return codec_reader(answer->payload.data, answer->payload.len, NULL);
}

void core_answer_free(struct core_answer *answer)
{
	keel_buffer_free(&answer->payload);
}

/* ---- the start ---- */

static void lane_watch(struct lane *lane, struct event_base *base)
{
	keel_assert(!own_lane);
	own_lane = lane;
	lane->readable = event_new(base, lane->input.fd, EV_READ | EV_PERSIST, lane_readable, lane);
	lane->flush = event_new(base, LINK_FD, EV_WRITE, flush_run, NULL);
	if (!lane->readable || !lane->flush || event_add(lane->readable, NULL))
		core_abandon("cannot watch the link", -ENOMEM);
}

size_t core_loop_lanes(void)
{
	return loop_lane_count;
}

void core_lane_attach(struct event_base *base, struct keel_post_box *box)
{
	static _Atomic size_t attached;
	const size_t index = attached++;

	keel_assert(index < loop_lane_count);
	lanes[index].box = box;
	lane_watch(&lanes[index], base);
}

void core_open(struct node *node, core_order_fn *receive)
{
	front_node = node;
	order_receive = receive;
	if (evutil_make_socket_nonblocking(LINK_FD))
		core_abandon("cannot watch the link", -errno);
	lane_watch(&main_lane, node->base);
}
