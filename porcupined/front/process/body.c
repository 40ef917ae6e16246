// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Bodies. An ordinary one stays here until its command, so that the checks read it without a request. The core spools
 * a large one, and any for which this process has no allowance left; only their last piece waits here.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "porcupined/front/process/backend.h"
#include "tools/lib/keel/cleanup.h"

#define TAIL_MAX (64u << 10)  /* that any body may keep */
#define EXTRA_MAX (32u << 20) /* that all bodies together may keep beyond that */

struct remote_body {
	uint32_t number; /* see struct link_piece */
	bool is_accepted, is_next;
	int error;
	uint64_t sent;
	size_t extra; /* its part of extra_total */
	struct keel_buffer tail, lines;
};

static pthread_mutex_t numbers_lock = PTHREAD_MUTEX_INITIALIZER;
static struct keel_buffer free_numbers; /* of uint32_t */
static uint32_t greatest_number;
static _Atomic size_t extra_total;
static size_t extra_limit;

void core_bodies_limit(uint64_t bytes)
{
	extra_limit = MIN(bytes, EXTRA_MAX);
}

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

struct link_piece remote_body_tail(const void *spool)
{
	const struct remote_body *body = spool;

	return (struct link_piece){ body->number, body->is_accepted, body->is_next, body->tail.data, body->tail.len };
}

struct keel_buffer *remote_body_lines(void *spool)
{
	return &((struct remote_body *)spool)->lines;
}

/* Returns false if the tail may not grow. */
static bool tail_extend(struct remote_body *body)
{
	if (body->sent || TAIL_MAX + body->extra >= LINK_PIECE_MAX)
		return false;
	if (atomic_fetch_add(&extra_total, TAIL_MAX) >= extra_limit) {
		extra_total -= TAIL_MAX;
		return false;
	}
	body->extra += TAIL_MAX;
	return true;
}

static void tail_free(struct remote_body *body)
{
	keel_buffer_free(&body->tail);
	extra_total -= body->extra;
	body->extra = 0;
}

static int body_flush(struct remote_body *body)
{
	struct keel_buffer request = { 0 };
	struct codec c = codec_writer(&request);
	struct link_piece piece;

	if (!body->number)
		body->number = number_alloc();
	piece = remote_body_tail(body);
	link_code_piece(&c, &piece);
	body->sent += piece.len;
	body->is_next = false;
	tail_free(body);
	return core_send(LINK_BODY_APPEND, &request, NULL);
}

int remote_body_open(struct mail *mail, void **spool)
{
	*spool = calloc(1, sizeof(struct remote_body));
	return *spool ? 0 : -ENOMEM;
}

/* The core reports its own errors, such as a full disk, at the next read or at the command. */
int remote_body_append(void *spool, const void *data, size_t n)
{
	struct remote_body *body = spool;
	const uint8_t *at = data;
	int ret = body->error;

	while (!ret && n) {
		const size_t len = MIN(n, TAIL_MAX + body->extra - body->tail.len);

		if (len)
			ret = keel_buffer_append(&body->tail, at, len);
		else if (!tail_extend(body))
			ret = body_flush(body);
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

int remote_body_read(const void *spool, uint64_t offset, void *out, size_t n)
{
	const struct remote_body *body = spool;
	const uint64_t size = body->sent + body->tail.len;
	uint8_t *at = out;

	if (offset > size || n > size - offset)
		return -EINVAL;
	while (n && offset < body->sent) {
		const size_t len = MIN(MIN(n, LINK_BODY_READ_MAX), body->sent - offset);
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

void remote_body_next(void *spool)
{
	struct remote_body *body = spool;

	if (!body->error)
		body->error = body_flush(body);
	body->is_next = true;
}

void remote_body_exempt(void *spool)
{
	((struct remote_body *)spool)->is_accepted = true;
}

void remote_body_close(void *spool)
{
	KEEL_AUTO_FREE struct remote_body *body = spool;
	struct keel_buffer request = { 0 };

	tail_free(body);
	keel_buffer_free(&body->lines);
	if (!body->number)
		return;
	keel_buffer_le32(&request, body->number);
	if (!core_send(LINK_BODY_CLOSE, &request, NULL))
		number_free(body->number);
}
