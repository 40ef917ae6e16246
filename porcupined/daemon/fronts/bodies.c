// SPDX-License-Identifier: GPL-2.0-or-later
/* The bodies that a front is receiving. */
#include <errno.h>
#include <sys/param.h>

#include "porcupined/daemon/fronts/calls.h"

#define BODIES_MAX (1u << 22) /* a few for each of the most sessions */
#define SLICE_SIZE (64u << 10)

/* A zeroed one is unused. */
struct spooled {
	struct mail_body body;
	int error;
	bool is_used;
};

static size_t bodies_count(const struct front *front)
{
	return front->bodies.len / sizeof(struct spooled);
}

/* The front takes new numbers in order, but its threads may send them in another. Returns NULL if out of memory. */
static struct spooled *spooled_find(struct front *front, uint32_t number)
{
	keel_assert(number && number <= BODIES_MAX);
	while (bodies_count(front) < number)
		if (keel_buffer_append(&front->bodies, &(struct spooled){ 0 }, sizeof(struct spooled)))
			return NULL;
	return (struct spooled *)(void *)front->bodies.data + number - 1;
}

static void spooled_append(struct spooled *spooled, struct mail *mail, const struct link_piece *piece)
{
	if (!spooled->is_used)
		spooled->error = (piece->is_accepted ? mail_body_open_accepted : mail_body_open)(mail, &spooled->body);
	spooled->is_used = true;
	if (!spooled->error && piece->is_next)
		mail_body_next(&spooled->body);
	if (!spooled->error && piece->len)
		spooled->error = mail_body_append(&spooled->body, piece->data, piece->len);
	if (spooled->error)
		mail_body_close(&spooled->body);
}

/* A spool keeps as much memory as its longest write, whatever its limits, and this body may stay open for minutes. */
static void spooled_append_slices(struct spooled *spooled, struct mail *mail, struct link_piece piece)
{
	size_t left = piece.len;

	for (;;) {
		piece.len = MIN(left, SLICE_SIZE);
		spooled_append(spooled, mail, &piece);
		left -= piece.len;
		if (!left)
			return;
		piece.data += piece.len;
		piece.is_next = false;
	}
}

static void spooled_close(struct spooled *spooled)
{
	mail_body_close(&spooled->body);
	*spooled = (struct spooled){ 0 };
}

/* Reads a body's number. */
static struct spooled *spooled_code(struct front_call *call)
{
	const uint32_t number = codec_number(&call->in, 0, (uint32_t)bodies_count(call->front));

	codec_require(&call->in, number);
	return number ? spooled_find(call->front, number) : NULL;
}

FRONT_HANDLER(body_append)
{
	struct link_piece piece = { 0 };
	struct spooled *spooled;

	link_code_piece(&call->in, &piece);
	codec_require(&call->in, piece.body && piece.body <= BODIES_MAX);
	if (!front_call_parsed(call))
		return -EPROTO;
	spooled = spooled_find(call->front, piece.body);
	if (spooled)
		spooled_append_slices(spooled, call->front->fronts->node->mail, piece);
	else
		front_end(call->front, "the core is out of memory");
	return 0;
}

FRONT_HANDLER(body_read)
{
	const struct spooled *spooled = spooled_code(call);
	uint64_t offset = 0;
	uint32_t len;
	int ret;

	codec_u64(&call->in, &offset);
	len = codec_number(&call->in, 0, LINK_BODY_READ_MAX);
	if (!front_call_parsed(call) || !spooled)
		return -EPROTO;
	if (spooled->error)
		return spooled->error;
	if (!len || offset > spooled->body.size || len > spooled->body.size - offset)
		return -EINVAL;
	ret = keel_buffer_reserve(&call->reply, len);
	if (!ret)
		ret = mail_body_read(&spooled->body, offset, call->reply.data, len);
	call->reply.len = ret ? 0 : len;
	return ret;
}

FRONT_HANDLER(body_close)
{
	struct spooled *spooled = spooled_code(call);

	if (front_call_parsed(call) && spooled)
		spooled_close(spooled);
	return 0;
}

void front_bodies_exit(struct front *front)
{
	for (uint32_t number = 1; number <= bodies_count(front); number++)
		spooled_close(spooled_find(front, number));
	keel_buffer_free(&front->bodies);
}

int front_body_take(struct front_mail_call *state)
{
	const struct link_piece *piece = &state->head.piece;
	struct front *front = state->job.call.front;
	struct mail_submit *submit = &state->request.submit;
	const uint64_t claimed = submit->body->size;
	struct spooled whole = { 0 };

	if (piece->body > bodies_count(front))
		return front_call_refuse(&state->job.call, "a body that it has not sent");
	if (piece->body) {
		whole = *spooled_find(front, piece->body);
		*spooled_find(front, piece->body) = (struct spooled){ 0 };
	}
	spooled_append(&whole, front->fronts->node->mail, piece);
	state->body = whole.body;
	submit->body = &state->body;
	if (whole.error)
		return whole.error;
	return state->body.size == claimed ? 0 : front_call_refuse(&state->job.call, "a body that it has not sent");
}
