// SPDX-License-Identifier: GPL-2.0-or-later
/* A front's calls of the mail interface, and the bodies that it is receiving. */
#include <errno.h>
#include <string.h>

#include "porcupined/daemon/fronts/calls.h"
#include "porcupined/daemon/fronts/rights.h"
#include "porcupined/mail/wire/rows.h"
#include "tools/lib/keel/cleanup.h"

#define BODIES_MAX (1u << 22) /* a few for each of the most sessions */

/* A zeroed one is unused. */
struct spooled {
	struct mail_body body;
	int error;
	bool is_used;
};

/* ---- bodies ---- */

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
	if (!spooled->error && piece->len)
		spooled->error = mail_body_append(&spooled->body, piece->data, piece->len);
	if (spooled->error)
		mail_body_close(&spooled->body);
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
		spooled_append(spooled, call->front->fronts->node->mail, &piece);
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
	len = codec_number(&call->in, 0, LINK_PIECE_MAX);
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

/* Moves the body, with its last piece, to the call. */
static int body_take(struct front_mail_call *state)
{
	const struct link_piece *piece = &state->head.piece;
	struct front *front = state->call.front;
	struct mail_submit *submit = &state->request.submit;
	const uint64_t claimed = submit->body->size;
	struct spooled whole = { 0 };

	if (piece->body > bodies_count(front))
		return front_call_refuse(&state->call, "a body that it has not sent");
	if (piece->body) {
		whole = *spooled_find(front, piece->body);
		*spooled_find(front, piece->body) = (struct spooled){ 0 };
	}
	spooled_append(&whole, front->fronts->node->mail, piece);
	state->body = whole.body;
	submit->body = &state->body;
	if (whole.error)
		return whole.error;
	return state->body.size == claimed ? 0 : front_call_refuse(&state->call, "a body that it has not sent");
}

/* ---- calls ---- */

static int submit_prepare(struct front_mail_call *state)
{
	const struct store_account *queue = &state->call.front->fronts->node->queue;
	struct mail_submit *submit = &state->request.submit;
	struct store_delivery *deliveries = (struct store_delivery *)submit->deliveries;

	for (size_t i = 0; i < submit->n_deliveries; i++) {
		if (!deliveries[i].queued)
			continue;
		deliveries[i].account = queue->id;
		deliveries[i].bucket = queue->bucket;
	}
	submit->skips_lease = false;
	return submit->body ? body_take(state) : 0;
}

static void result_encode(struct front_mail_call *state)
{
	union mail_request *request = &state->request;

	if (request->call.op == MAIL_OP_ACCOUNT)
		explicit_bzero(request->account.account->hash, sizeof(request->account.account->hash));
	if (request->call.op == MAIL_OP_LIST) {
		request->list.first = 0;
		request->list.last = STORE_BUCKETS - 1;
	}
	request_code_result(&state->call.out, request);
}

static void state_exit(struct front_mail_call *state)
{
	mail_body_close(&state->body);
	codec_memory_free(&state->memory);
}

static int call_finish(struct front_mail_call *state)
{
	const int error = state->request.call.error;

	if (!error)
		result_encode(state);
	state_exit(state);
	return error;
}

static void call_done(struct mail_call *call)
{
	struct front_mail_call *state = KEEL_CONTAINER_OF(call, struct front_mail_call, request.call);

	front_call_end(&state->call, call_finish(state));
}

/* The interface derives the bucket and the deadline anew. */
static enum mail_outcome call_run(struct front_mail_call *state)
{
	const struct fronts *fronts = state->call.front->fronts;
	union mail_request *request = &state->request;
	const struct mail_call asked = request->call;

	request->call = (struct mail_call){ .box = fronts->box,
					    .done = call_done,
					    .synced = asked.synced,
					    .visible = state->head.is_visible,
					    .timeout_ms = asked.timeout_ms };
	if (asked.op == MAIL_OP_RESOLVE)
		return mail_resolve(fronts->node->mail, &request->resolve);
	if (asked.op == MAIL_OP_ACCOUNT)
		return mail_account(fronts->node->mail, &request->account);
	if (asked.op == MAIL_OP_SUBMIT)
		return mail_submit(fronts->node->mail, &request->submit);
	rows_collect(&request->list, request->list.rows);
	return mail_list(fronts->node->mail, &request->list);
}

void front_site_account_allow(struct front *front)
{
	const struct rules *rules = front->fronts->rules;
	struct keel_buffer *known = &front->site_accounts;
	const char *last = known->len ? (const char *)known->data + known->len - STORE_ADDRESS_MAX : "";

	_Static_assert(sizeof(rules->sieve_site_account) == STORE_ADDRESS_MAX, "a row is the whole array");
	if (*rules->sieve_site_account && strcmp(rules->sieve_site_account, last) != 0)
		keel_buffer_append(known, rules->sieve_site_account, STORE_ADDRESS_MAX);
}

static int call_prepare(struct front_mail_call *state)
{
	const struct fronts *fronts = state->call.front->fronts;
	const struct rights rights = { &state->call.front->site_accounts, &fronts->node->queue };
	const char *why;

	state->call.in.memory = &state->memory;
	if (!rights_mail_decode(&state->call.in, &state->head, &state->request)) {
		state->call.is_malformed = !state->call.in.exhausted;
		return -ENOMEM;
	}
	why = rights_mail_check(&rights, &state->request);
	if (why)
		return front_call_refuse(&state->call, why);
	return state->request.call.op == MAIL_OP_SUBMIT ? submit_prepare(state) : 0;
}

FRONT_HANDLER(mail)
{
	struct front_mail_call *state = KEEL_CONTAINER_OF(call, struct front_mail_call, call);
	const int ret = call_prepare(state);

	if (ret) {
		state_exit(state);
		return ret;
	}
	return call_run(state) == MAIL_PENDING ? FRONT_PENDING : call_finish(state);
}

FRONT_HANDLER(has_node)
{
	const char *host = NULL;

	codec_text(&call->in, &host);
	return front_call_parsed(call) && mail_has_node(call->front->fronts->node->mail, host);
}
