// SPDX-License-Identifier: GPL-2.0-or-later
/* The backend of the mail interface in a front. Bodies are spooled by the core; only their last piece waits here. */
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "porcupined/front/process/core.h"
#include "porcupined/mail/backend.h"
#include "porcupined/mail/wire/request.h"
#include "porcupined/mail/wire/rows.h"
#include "tools/lib/keel/cleanup.h"

#define TAIL_MAX (64u << 10)

struct remote_body {
	uint32_t number; /* see struct link_piece */
	bool is_accepted;
	uint64_t sent;
	struct keel_buffer tail;
};

struct remote_call {
	struct core_call call;
	struct mail_call *outer;
	struct keel_buffer rows;
};

static pthread_mutex_t numbers_lock = PTHREAD_MUTEX_INITIALIZER;
static struct keel_buffer free_numbers; /* of uint32_t */
static uint32_t greatest_number;

/* ---- bodies ---- */

static uint32_t number_alloc(void)
{
	uint32_t number;

	pthread_mutex_lock(&numbers_lock);
	if (free_numbers.len) {
		free_numbers.len -= sizeof(number);
		memcpy(&number, free_numbers.data + free_numbers.len, sizeof(number));
	} else {
		number = ++greatest_number;
	}
	pthread_mutex_unlock(&numbers_lock);
	return number;
}

/* Only after the frame that ends the body in the core has been sent. */
static void number_free(uint32_t number)
{
	pthread_mutex_lock(&numbers_lock);
	keel_buffer_append(&free_numbers, &number, sizeof(number));
	pthread_mutex_unlock(&numbers_lock);
}

static struct link_piece body_tail(const struct remote_body *body)
{
	return (struct link_piece){ body->number, body->is_accepted, body->tail.data, body->tail.len };
}

static int body_flush(struct remote_body *body)
{
	struct keel_buffer request = { 0 };
	struct codec c = codec_writer(&request);
	struct link_piece piece;

	if (!body->number)
		body->number = number_alloc();
	piece = body_tail(body);
	link_code_piece(&c, &piece);
	body->sent += piece.len;
	keel_buffer_clear(&body->tail);
	return core_send(LINK_BODY_APPEND, &request, NULL);
}

static int body_open(struct mail *mail, void **spool)
{
	*spool = calloc(1, sizeof(struct remote_body));
	return *spool ? 0 : -ENOMEM;
}

/* The core reports its own errors, such as a full disk, at the next read or at the command. */
static int body_append(void *spool, const void *data, size_t n)
{
	struct remote_body *body = spool;
	const uint8_t *at = data;
	int ret = 0;

	while (!ret && n) {
		const size_t len = MIN(n, TAIL_MAX - body->tail.len);

		ret = len ? keel_buffer_append(&body->tail, at, len) : body_flush(body);
		at += len;
		n -= len;
	}
	return ret;
}

static int piece_read(const struct remote_body *body, uint64_t offset, void *out, size_t n)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };
	struct keel_buffer request = { 0 };
	int64_t result;

	keel_buffer_le32(&request, body->number);
	keel_buffer_le64(&request, offset);
	keel_buffer_le32(&request, (uint32_t)n);
	result = core_ask(LINK_BODY_READ, &request, &answer);
	if (result < 0)
		return (int)result;
	keel_assert(answer.payload.len == n);
	memcpy(out, answer.payload.data, n);
	return 0;
}

static int body_read(const void *spool, uint64_t offset, void *out, size_t n)
{
	const struct remote_body *body = spool;
	const uint64_t size = body->sent + body->tail.len;
	uint8_t *at = out;

	if (offset > size || n > size - offset)
		return -EINVAL;
	while (n && offset < body->sent) {
		const size_t len = MIN(MIN(n, LINK_PIECE_MAX), body->sent - offset);
		const int ret = piece_read(body, offset, at, len);

		if (ret)
			return ret;
		at += len;
		offset += len;
		n -= len;
	}
	if (n)
		memcpy(at, body->tail.data + (offset - body->sent), n);
	return 0;
}

static void body_exempt(void *spool)
{
	((struct remote_body *)spool)->is_accepted = true;
}

static void body_close(void *spool)
{
	KEEL_AUTO_FREE struct remote_body *body = spool;
	struct keel_buffer request = { 0 };

	keel_buffer_free(&body->tail);
	if (!body->number)
		return;
	keel_buffer_le32(&request, body->number);
	if (!core_send(LINK_BODY_CLOSE, &request, NULL))
		number_free(body->number);
}

/* ---- calls ---- */

static void submit_describe(const struct mail_submit *submit, struct keel_buffer *queued, struct link_mail *head)
{
	for (size_t i = 0; i < submit->n_deliveries; i++)
		keel_buffer_putc(queued, submit->deliveries[i].queued);
	head->queued = queued->data;
	head->queued_count = queued->len;
	if (submit->body)
		head->piece = body_tail(submit->body->spool);
}

static int call_encode(struct remote_call *remote, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer queued = { 0 };
	const struct mail_call *call = remote->outer;
	struct link_mail head = { .is_visible = call->visible || mail_call_blocks(call) };
	struct codec c = codec_writer(out);
	union mail_request request;

	memcpy(&request, call, request_size(call->op));
	if (call->op == MAIL_OP_SUBMIT)
		submit_describe(&request.submit, &queued, &head);
	if (call->op == MAIL_OP_LIST)
		request.list.rows = &remote->rows;
	if (call->op == MAIL_OP_RESOLVE && request.resolve.author) {
		head.has_author = true;
		head.author = *request.resolve.author;
	}
	link_code_mail(&c, &head);
	return queued.failed ? queued.failed : request_code(&c, &request);
}

static int list_finish(struct remote_call *remote, struct codec *reply)
{
	const struct mail_list *outer = KEEL_CONTAINER_OF(remote->outer, struct mail_list, call);
	union mail_request request = { .list = *outer };
	int ret;

	request.list.rows = &remote->rows;
	ret = request_code_result(reply, &request);
	return ret ? ret : rows_visit(outer, &remote->rows);
}

static void call_end(struct core_call *call, int64_t result, struct codec *reply, int fd)
{
	KEEL_AUTO_FREE struct remote_call *remote = KEEL_CONTAINER_OF(call, struct remote_call, call);
	int ret = (int)result;

	if (!ret && remote->outer->op == MAIL_OP_LIST)
		ret = list_finish(remote, reply);
	else if (!ret)
		ret = request_code_result(reply, (union mail_request *)(void *)remote->outer);
	keel_buffer_free(&remote->rows);
	mail_call_end(remote->outer, ret);
}

static int call_start(struct mail *mail, struct mail_call *call)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer request = { 0 };
	struct remote_call *remote;
	int ret;

	if (call->nowait)
		return -EAGAIN;
	remote = malloc(sizeof(*remote));
	if (!remote)
		return -ENOMEM;
	*remote = (struct remote_call){ .call.done = call_end, .outer = call };
	ret = call_encode(remote, &request);
	if (!ret)
		ret = core_send(LINK_MAIL, &request, &remote->call);
	if (!ret)
		return MAIL_STARTED;
	free(remote);
	return ret;
}

static int backend_writable(struct mail *mail)
{
	return core_shared->writable;
}

static bool backend_has_node(struct mail *mail, const char *host)
{
	struct keel_buffer request = { 0 };
	struct codec c = codec_writer(&request);

	codec_text(&c, &host);
	return core_ask(LINK_HAS_NODE, &request, NULL) > 0;
}

struct mail *core_mail(void)
{
	static const struct mail_backend backend = { .start = call_start,
						     .writable = backend_writable,
						     .body_open = body_open,
						     .body_append = body_append,
						     .body_read = body_read,
						     .body_exempt = body_exempt,
						     .body_close = body_close,
						     .has_node = backend_has_node };
	static struct mail mail = { &backend };

	return &mail;
}
