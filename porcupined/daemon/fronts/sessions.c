// SPDX-License-Identifier: GPL-2.0-or-later
/* A front's part in the limits of the node and the cluster. The bounds are the core's own. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/daemon/fronts/front.h"
#include "porcupined/net/limits.h"
#include "porcupined/net/listener.h"
#include "porcupined/node/tally.h"
#include "tools/lib/keel/cleanup.h"

struct front_session {
	struct capacity_slot slot;
	uint32_t lane; /* of its loop, on which LINK_VICTIM cannot overtake the admission */
};

static struct front_session *session_of(struct capacity_slot *slot)
{
	return KEEL_CONTAINER_OF(slot, struct front_session, slot);
}

static size_t slots_count(const struct front *front)
{
	return front->sessions.len / sizeof(void *);
}

size_t front_sessions_peak(const struct front *front)
{
	return slots_count(front);
}

static struct capacity_slot **slot_place(const struct front *front, size_t number)
{
	return (struct capacity_slot **)(void *)front->sessions.data + number;
}

struct capacity_slot *front_slot_find(const struct front *front, uint32_t number)
{
	return number < slots_count(front) ? *slot_place(front, number) : NULL;
}

struct capacity_slot *front_slot_code(struct front_call *call)
{
	struct capacity_slot *slot = front_slot_find(call->front, codec_number(&call->in, 0, UINT32_MAX));

	codec_require(&call->in, slot);
	return slot;
}

uint64_t front_ticket_code(const struct front *front, const struct connection_ticket *ticket)
{
	return tally_key(front->secret, ticket, offsetof(struct connection_ticket, code));
}

static bool slot_enter(struct front *front, struct capacity_slot *slot)
{
	struct keel_buffer *unused = &front->free_sessions;

	if (unused->len) {
		unused->len -= sizeof(slot->number);
		memcpy(&slot->number, unused->data + unused->len, sizeof(slot->number));
	} else {
		slot->number = (uint32_t)slots_count(front);
		if (keel_buffer_append(&front->sessions, (const void *)&(void *){ NULL }, sizeof(void *)))
			return false;
	}
	*slot_place(front, slot->number) = slot;
	return true;
}

static void slot_free(struct front *front, struct capacity_slot *slot)
{
	capacity_put(front->fronts->node->capacity, slot);
	*slot_place(front, slot->number) = NULL;
	keel_buffer_append(&front->free_sessions, &slot->number, sizeof(slot->number));
	free(session_of(slot));
}

static bool protocol_is_the_fronts(const struct fronts *fronts, uint8_t protocol)
{
	const struct node *node = fronts->node;

	for (size_t i = 0; i < node->n_listeners; i++)
		if (node->listeners[i].protocol == protocol)
			return node->listeners[i].kind->front == fronts->kind;
	return false;
}

/* Returns the verdict, or -ENOMEM. */
static int slot_grant(struct front *front, uint32_t lane, const struct capacity_request *request, uint32_t *number)
{
	struct capacity *capacity = front->fronts->node->capacity;
	struct front_session *session = calloc(1, sizeof(*session));
	struct capacity_slot *slot;
	int result;

	if (!session)
		return -ENOMEM;
	session->lane = lane;
	slot = &session->slot;
	result = (int)capacity_get(capacity, slot, request);
	if (result == CAPACITY_GRANTED && !slot_enter(front, slot)) {
		capacity_put(capacity, slot);
		result = -ENOMEM;
	}
	if (result == CAPACITY_GRANTED)
		*number = slot->number;
	else
		free(session);
	return result;
}

/* A newcomer must not take the place that an earlier connection waits for. */
static bool client_is_waiting(const struct fronts *fronts, const struct capacity_request *request)
{
	const struct in6_addr waiting = peer_waiting_client(request->client);

	if (!fronts->rules->settings.connection_wait || !request->client_max)
		return false;
	return capacity_client_sessions(fronts->node->capacity, &waiting) > 0;
}

uint32_t front_session_admit(struct front *front, uint32_t lane, const struct connection_ticket *ticket)
{
	struct fronts *fronts = front->fronts;
	const struct rules *rules = fronts->rules;
	const struct origin origin = peer_identify_ticket(rules, ticket);
	struct capacity_request request = {
		.owner = &fronts->sessions,
		.client = origin.client,
		.protocol = (uint8_t)ticket->protocol,
		.trusted = peer_is_exempt(rules, &origin),
		/* The front may not have reported the sessions that have just ended. */
		.is_tentative = true,
	};
	uint32_t number = LINK_NO_SESSION;

	if (fronts->kind > LINK_ACCESS || keel_networks_contain(&rules->proxies, &origin.address))
		return number;
	peer_request_complete(&request, rules, fronts->kind == LINK_ACCESS);
	if (client_is_waiting(fronts, &request))
		return number;
	slot_grant(front, lane, &request, &number);
	return number;
}

FRONT_HANDLER(session_get)
{
	struct fronts *fronts = call->front->fronts;
	struct capacity_request request = { .owner = &fronts->sessions,
					    .now = mail_now(),
					    .total_max = fronts->rules->settings.connections,
					    .reserved = fronts->rules->settings.reserved_connections };
	uint32_t number = LINK_NO_SESSION;
	int result;

	LINK_CODE_VALUE(&call->in, request.client);
	LINK_CODE_VALUE(&call->in, request.protocol);
	LINK_CODE_VALUE(&call->in, request.descriptors);
	codec_require(&call->in, request.descriptors == 1 || request.descriptors == 2);
	codec_bool(&call->in, &request.trusted);
	codec_u64(&call->in, &request.client_max);
	if (!front_call_parsed(call))
		return -EPROTO;
	if (!protocol_is_the_fronts(fronts, request.protocol))
		return front_call_refuse(call, "another protocol's session");
	result = slot_grant(call->front, call->lane, &request, &number);
	codec_u32(&call->out, &number);
	return result;
}

FRONT_HANDLER(session_move)
{
	struct capacity_slot *slot = front_slot_code(call);
	struct in6_addr client = { 0 };
	uint64_t client_max = 0;

	LINK_CODE_VALUE(&call->in, client);
	codec_u64(&call->in, &client_max);
	if (!front_call_parsed(call))
		return -EPROTO;
	return capacity_move(call->front->fronts->node->capacity, slot, &client, client_max, mail_now());
}

FRONT_HANDLER(session_put)
{
	struct capacity_slot *slot = front_slot_code(call);

	if (front_call_parsed(call) && slot)
		slot_free(call->front, slot);
	return 0;
}

FRONT_HANDLER(session_renew)
{
	struct capacity_slot *slot = front_slot_code(call);

	if (front_call_parsed(call))
		capacity_renew(call->front->fronts->node->capacity, slot, mail_now());
	return 0;
}

FRONT_HANDLER(session_count)
{
	struct in6_addr client = { 0 };

	LINK_CODE_VALUE(&call->in, client);
	if (!front_call_parsed(call))
		return -EPROTO;
	return (int64_t)capacity_client_sessions(call->front->fronts->node->capacity, &client);
}

static void victims_pass(struct keel_post *post)
{
	struct fronts *fronts = KEEL_CONTAINER_OF(post, struct fronts, victims_post);
	struct capacity_slot *slot;

	while ((slot = capacity_victim_take(fronts->node->capacity, &fronts->sessions))) {
		const struct link_header header = { .kind = LINK_VICTIM, .lane = session_of(slot)->lane };
		struct keel_buffer payload = { 0 };

		keel_buffer_le32(&payload, slot->number);
		front_frame_send(fronts->front, header, &payload, -1);
	}
}

static void victims_notify(struct capacity_owner *owner)
{
	struct fronts *fronts = KEEL_CONTAINER_OF(owner, struct fronts, sessions);

	keel_post_send(fronts->box, &fronts->victims_post);
}

void front_sessions_init(struct fronts *fronts)
{
	fronts->sessions.notify = victims_notify;
	fronts->victims_post.run = victims_pass;
}

void front_sessions_exit(struct front *front)
{
	for (size_t i = 0; i < slots_count(front); i++)
		if (*slot_place(front, i))
			slot_free(front, *slot_place(front, i));
	keel_buffer_free(&front->sessions);
	keel_buffer_free(&front->free_sessions);
}

FRONT_HANDLER(message_rate)
{
	const struct fronts *fronts = call->front->fronts;
	const uint64_t per_minute = fronts->rules->settings.messages_per_minute;
	bool is_refund = false;
	uint64_t key = 0;

	codec_u64(&call->in, &key);
	codec_bool(&call->in, &is_refund);
	if (!front_call_parsed(call))
		return -EPROTO;
	if (!is_refund)
		return limits_take(fronts->node->limits, key, LIMITS_MESSAGES, mail_now(), per_minute);
	limits_refund(fronts->node->limits, key, LIMITS_MESSAGES, per_minute);
	return 0;
}

/* The buckets of password guessing are of other kinds, and so out of its reach. */
FRONT_HANDLER(tally)
{
	struct tally *tally = call->front->fronts->node->tally;
	const enum link_tally_op op = codec_number(&call->in, 0, LINK_TALLY_ADD);
	uint64_t key = 0, amount = 0, depth = 0;

	codec_u64(&call->in, &key);
	codec_u64(&call->in, &amount);
	codec_u64(&call->in, &depth);
	codec_require(&call->in, depth <= TALLY_LEVEL_MAX);
	codec_require(&call->in, op != LINK_TALLY_ADD || amount + TALLY_LEVEL_MAX <= 2 * TALLY_LEVEL_MAX);
	if (!front_call_parsed(call))
		return -EPROTO;
	if (op == LINK_TALLY_LEVEL)
		return (int64_t)tally_level(tally, TALLY_SENDING, key, mail_now());
	if (op == LINK_TALLY_TAKE)
		return amount <= depth && tally_take(tally, TALLY_SENDING, key, amount, depth, mail_now());
	if (op == LINK_TALLY_FLUSH)
		tally_flush(tally);
	else
		tally_add(tally, TALLY_SENDING, key, (int64_t)amount, mail_now());
	return 0;
}
