// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/process/core.h"
#include "porcupined/node/node.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "porcupined/front/net/served.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define READ_SIZE (256u << 10)
#define INPUT_KEPT (1u << 20)

struct waiter {
	struct core_call call;
	struct keel_completion completion;
	struct core_answer *answer;
	int64_t result;
};

/* The shared page is mapped over this, so the servers count their metrics in it. */
static union {
	struct link_shared shared;
	char page[LINK_SHARED_SIZE];
} area __attribute__((aligned(LINK_SHARED_SIZE)));
/* Without the alignment, ASan would put a red zone behind the alias, in the middle of the page. */
extern struct node_metrics node_metric __attribute__((alias("area"), aligned(LINK_SHARED_SIZE)));
struct link_shared *const core_shared = &area.shared;

static pthread_mutex_t send_lock = PTHREAD_MUTEX_INITIALIZER;
/* A call's address reaches the main thread by way of the core, which orders nothing in C's memory model. This does. */
static atomic_bool has_sent;
static _Thread_local bool is_main_thread;
static struct {
	core_order_fn *receive;
	struct keel_buffer input;
	struct keel_buffer fds; /* of int, for the frames that have one; -1 if this process had no room for it */
} reader;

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

/* ---- sending ---- */

/* The core reads all the time, and never waits for this process, so this wait ends. */
static void pieces_write(struct iovec *pieces, int count)
{
	while (count) {
		ssize_t n = writev(LINK_FD, pieces, count);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			_exit(0);
		for (; count && (size_t)n >= pieces->iov_len; pieces++, count--)
			n -= (ssize_t)pieces->iov_len;
		if (count)
			*pieces = (struct iovec){ (char *)pieces->iov_base + n, pieces->iov_len - (size_t)n };
	}
}

int core_send(enum link_request kind, struct keel_buffer *request, struct core_call *call)
{
	struct link_header header = { .len = (uint32_t)request->len, .kind = kind, .id = (uintptr_t)call };
	struct iovec pieces[] = { { &header, sizeof(header) }, { request->data, request->len } };
	const int ret = request->len > LINK_FRAME_MAX ? -EMSGSIZE : request->failed;

	if (!ret) {
		pthread_mutex_lock(&send_lock);
		atomic_store_explicit(&has_sent, true, memory_order_release);
		pieces_write(pieces, KEEL_COUNT(pieces));
		pthread_mutex_unlock(&send_lock);
	}
	if (link_request_is_secret(kind) && request->len)
		explicit_bzero(request->data, request->len);
	keel_buffer_free(request);
	return ret;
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
	const size_t len = keel_cursor_left(&reply->in);

	job->result = result;
	if (len && keel_buffer_append(&job->answer, keel_cursor_take(&reply->in, len), len))
		job->result = -ENOMEM;
	job->post.run = job_finish;
	keel_post_send(job->box, &job->post);
}

int core_job_start(enum link_request kind, struct keel_buffer *request, struct core_job *job)
{
	job->call.done = job_end;
	job->answer = (struct keel_buffer){ 0 };
	return core_send(kind, request, &job->call);
}

static void waiter_end(struct core_call *call, int64_t result, struct codec *reply, int fd)
{
	struct waiter *waiter = KEEL_CONTAINER_OF(call, struct waiter, call);
	const size_t len = keel_cursor_left(&reply->in);

	waiter->result = result;
	if (waiter->answer) {
		waiter->answer->fd = fd;
		if (len && keel_buffer_append(&waiter->answer->payload, keel_cursor_take(&reply->in, len), len))
			waiter->result = -ENOMEM;
	}
	keel_completion_end(&waiter->completion, 0);
}

bool core_may_wait(void)
{
	return !is_main_thread;
}

int64_t core_ask(enum link_request kind, struct keel_buffer *request, struct core_answer *answer)
{
	struct waiter waiter = { .call.done = waiter_end, .answer = answer };
	int ret;

	keel_assert(core_may_wait());
	if (answer)
		answer->fd = -1;
	keel_completion_init(&waiter.completion);
	ret = core_send(kind, request, &waiter.call);
	if (ret)
		return ret;
	keel_worker_set_blocked(true);
	keel_completion_wait(&waiter.completion);
	keel_worker_set_blocked(false);
	return waiter.result;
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

/* ---- receiving ---- */

static int fd_take(void)
{
	int fd;

	keel_assert(reader.fds.len >= sizeof(fd));
	memcpy(&fd, reader.fds.data, sizeof(fd));
	keel_buffer_drop(&reader.fds, sizeof(fd));
	return fd;
}

/* A read ends behind the first frame that has a descriptor. */
static void input_read(void)
{
	union {
		struct cmsghdr header;
		char space[CMSG_SPACE(sizeof(int))];
	} control;
	struct iovec room = { .iov_len = READ_SIZE };
	struct msghdr message = {
		.msg_iov = &room, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof(control)
	};
	int fd = -1;
	ssize_t n;

	if (keel_buffer_reserve(&reader.input, READ_SIZE))
		core_abandon("cannot read from the core", -ENOMEM);
	room.iov_base = reader.input.data + reader.input.len;
	n = recvmsg(LINK_FD, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n <= 0)
		_exit(0);
	reader.input.len += (size_t)n;
	if (CMSG_FIRSTHDR(&message))
		memcpy(&fd, CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof(fd));
	if (fd < 0 && !(message.msg_flags & MSG_CTRUNC))
		return;
	if (keel_buffer_append(&reader.fds, &fd, sizeof(fd)))
		core_abandon("cannot read from the core", -ENOMEM);
}

static void frame_dispatch(const struct link_header *header, const uint8_t *data)
{
	struct codec payload = codec_reader(data, header->len, NULL);
	const int fd = header->has_fd ? fd_take() : -1;
	struct core_call *call;

	if (header->kind != LINK_REPLY) {
		reader.receive(header->kind, &payload, fd);
		return;
	}
	if (!atomic_load_explicit(&has_sent, memory_order_acquire))
		core_abandon("the core answers before any request", -EPROTO);
	memcpy((void *)&call, &(uintptr_t){ (uintptr_t)header->id }, sizeof(uintptr_t));
	call->done(call, header->result, &payload, fd);
}

static void link_readable(evutil_socket_t fd, short what, void *arg)
{
	struct keel_buffer *input = &reader.input;
	struct link_header header;
	size_t used = 0;

	input_read();
	keel_log_set_level(core_shared->log_level);
	((struct node *)arg)->empty = core_shared->is_empty;
	while (input->len - used >= sizeof(header)) {
		memcpy(&header, input->data + used, sizeof(header));
		if (input->len - used - sizeof(header) < header.len)
			break;
		frame_dispatch(&header, input->data + used + sizeof(header));
		used += sizeof(header) + header.len;
	}
	keel_buffer_drop(input, used);
	if (!input->len && input->cap > INPUT_KEPT)
		keel_buffer_free(input);
}

void core_open(struct node *node, core_order_fn *receive)
{
	struct event *readable = event_new(node->base, LINK_FD, EV_READ | EV_PERSIST, link_readable, node);

	is_main_thread = true;
	reader.receive = receive;
	if (!readable || event_add(readable, NULL))
		core_abandon("cannot watch the link", -ENOMEM);
}
