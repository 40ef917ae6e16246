// SPDX-License-Identifier: GPL-2.0-or-later
/* The limits that hold for the whole node or cluster, which the core counts. */
#include <errno.h>

#include "porcupined/front/process/core.h"
#include "porcupined/front/process/service.h"
#include "porcupined/net/capacity.h"
#include "porcupined/node/tally.h"
#include "tools/lib/keel/assert.h"

enum slot_state { SLOT_FREE, SLOT_ARRIVING, SLOT_HELD, SLOT_VICTIM, SLOT_LEAVING };

struct admission_call {
	struct core_call call;
	bool is_done;
	struct capacity_slot *slot;
	enum capacity_verdict verdict;
};

/* Of struct capacity_slot *, by the core's number. The core names a victim on the lane that has admitted it. */
static _Thread_local struct keel_buffer slots;

static struct capacity_slot **slot_place(uint32_t number)
{
	return number < slots.len / sizeof(void *) ? (struct capacity_slot **)(void *)slots.data + number : NULL;
}

static struct keel_buffer slot_request(uint32_t number)
{
	struct keel_buffer request = { 0 };

	keel_buffer_le32(&request, number);
	return request;
}

static void slot_enter(struct capacity_slot *slot, uint32_t number)
{
	for (size_t count = slots.len / sizeof(void *); count <= number; count++)
		if (keel_buffer_append(&slots, (const void *)&(void *){ NULL }, sizeof(void *)))
			core_abandon("cannot count a session", -ENOMEM);
	*slot_place(number) = slot;
	slot->number = number;
	slot->state = SLOT_HELD;
}

void core_slot_receive(struct codec *payload, struct capacity_owner *owner, struct capacity_slot *slot)
{
	const uint32_t number = codec_number(payload, 0, UINT32_MAX);

	if (number == LINK_NO_SESSION)
		return;
	slot_enter(slot, number);
	slot->owner = owner;
	slot->state = SLOT_ARRIVING;
}

void core_slot_move(struct capacity_slot *from, struct capacity_slot *to)
{
	if (from->state != SLOT_ARRIVING)
		return;
	slot_enter(to, from->number);
	to->owner = from->owner;
	from->state = SLOT_FREE;
}

/* The next frame may already make the session a victim, so it is entered here, and not after the wait. */
static void admission_end(struct core_call *call, int64_t result, struct codec *reply, int fd)
{
	struct admission_call *admission = KEEL_CONTAINER_OF(call, struct admission_call, call);

	admission->verdict = result < 0 ? CAPACITY_NO_DESCRIPTORS : (enum capacity_verdict)result;
	if (admission->verdict == CAPACITY_GRANTED)
		slot_enter(admission->slot, codec_number(reply, 0, UINT32_MAX));
	admission->is_done = true;
}

enum capacity_verdict core_capacity_get(struct capacity_slot *slot, const struct capacity_request *request)
{
	struct admission_call admission = { .call.done = admission_end, .slot = slot };
	struct capacity_request copy = *request;
	struct keel_buffer frame = { 0 };
	struct codec c = codec_writer(&frame);

	keel_assert(slot->state == SLOT_FREE);
	slot->owner = request->owner;
	LINK_CODE_VALUE(&c, copy.client);
	LINK_CODE_VALUE(&c, copy.protocol);
	LINK_CODE_VALUE(&c, copy.descriptors);
	codec_bool(&c, &copy.trusted);
	codec_u64(&c, &copy.client_max);
	if (core_send(LINK_SESSION_GET, &frame, &admission.call))
		return CAPACITY_NO_DESCRIPTORS;
	core_await(&admission.is_done);
	return admission.verdict;
}

enum capacity_verdict core_capacity_move(struct capacity_slot *slot, const struct in6_addr *client, uint64_t client_max)
{
	struct keel_buffer request = slot_request(slot->number);
	int64_t result;

	keel_buffer_append(&request, client, sizeof(*client));
	keel_buffer_le64(&request, client_max);
	result = core_ask(LINK_SESSION_MOVE, &request, NULL);
	return result < 0 ? CAPACITY_NO_DESCRIPTORS : (enum capacity_verdict)result;
}

/* Returns false if the slot held nothing. */
static bool slot_leave(struct capacity_slot *slot)
{
	const bool was_held = slot->state != SLOT_FREE;

	if (slot->state == SLOT_VICTIM)
		LIST_REMOVE(slot, link);
	if (was_held)
		*slot_place(slot->number) = NULL;
	slot->state = SLOT_FREE;
	return was_held;
}

void core_capacity_put(struct capacity_slot *slot)
{
	struct keel_buffer request;

	if (!slot_leave(slot))
		return;
	request = slot_request(slot->number);
	/* The core frees the sessions of a front that ends, and would count this one for ever. */
	if (core_send(LINK_SESSION_PUT, &request, NULL))
		core_abandon("cannot end a session", -ENOMEM);
}

void core_capacity_renew(struct capacity_slot *slot)
{
	struct keel_buffer request = slot_request(slot->number);

	core_send_later(LINK_SESSION_RENEW, &request);
}

size_t core_capacity_client_sessions(const struct in6_addr *client)
{
	struct keel_buffer request = { 0 };
	int64_t result;

	keel_buffer_append(&request, client, sizeof(*client));
	result = core_ask(LINK_SESSION_COUNT, &request, NULL);
	return result < 0 ? 0 : (size_t)result;
}

static void victim_evict(struct capacity_slot *slot)
{
	struct capacity_owner *owner = slot->owner;

	slot->state = SLOT_VICTIM;
	LIST_INSERT_HEAD(&owner->victims, slot, link);
	if (owner->notified)
		return;
	owner->notified = true;
	owner->notify(owner);
}

void core_victim_receive(struct codec *payload)
{
	struct capacity_slot **place = slot_place(codec_number(payload, 0, UINT32_MAX));

	/* The session may have ended meanwhile. */
	if (!place || !*place)
		return;
	/* A client that still waits for its loop asks for admission anew. */
	if ((*place)->state == SLOT_ARRIVING)
		core_capacity_put(*place);
	else if ((*place)->state == SLOT_HELD)
		victim_evict(*place);
}

struct capacity_slot *core_capacity_victim_take(struct capacity_owner *owner)
{
	struct capacity_slot *slot = LIST_FIRST(&owner->victims);

	if (slot) {
		LIST_REMOVE(slot, link);
		slot->state = SLOT_LEAVING;
	} else {
		owner->notified = false;
	}
	return slot;
}

static int64_t tally_ask(enum link_tally_op op, uint64_t key, uint64_t amount, uint64_t depth)
{
	struct keel_buffer request = { 0 };

	keel_buffer_le32(&request, op);
	keel_buffer_le64(&request, key);
	keel_buffer_le64(&request, amount);
	keel_buffer_le64(&request, depth);
	return core_ask(LINK_TALLY, &request, NULL);
}

uint64_t core_tally_level(uint64_t key)
{
	const int64_t level = tally_ask(LINK_TALLY_LEVEL, key, 0, 0);

	return level < 0 ? TALLY_LEVEL_MAX : (uint64_t)level;
}

bool core_tally_take(uint64_t key, uint64_t cost, uint64_t depth)
{
	return tally_ask(LINK_TALLY_TAKE, key, cost, depth) > 0;
}

void core_tally_add(uint64_t key, int64_t amount)
{
	tally_ask(LINK_TALLY_ADD, key, (uint64_t)amount, 0);
}

void core_tally_flush(void)
{
	tally_ask(LINK_TALLY_FLUSH, 0, 0, 0);
}
