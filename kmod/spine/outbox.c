// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/outbox.h"

#include "kmod/spine/cpu.h"
#include "kmod/spine/datagram.h"
#include "kmod/spine/inbox.h"
#include "kmod/spine/link.h"
#include "kmod/spine/run.h"

/* On its way on this machine or the link; what is said to it at once on this machine comes back here. */
static __always_inline enum osnc_spine_drop post(struct spine_device *device, struct spine_letter *letter)
{
	if (letter->other.family != OSNC_SPINE_FAMILY_LINK)
		return spine_datagram_send(device, letter);
	if (spine_address_is_own(&letter->other, device->lower->dev_addr)) {
		if (spine_cpu_is_elsewhere(device))
			spine_cpu_defer(device, letter);
		else if (spine_inbox_receive(device, letter))
			spine_inbox_receive(device, letter);
		return OSNC_SPINE_DROP_NONE;
	}
	/* what an extension sends gets a frame: a row of them that ask each other must not grow on one stack */
	if (!this_cpu_read(spine_frame_top) && spine_link_hand_over(device, letter))
		return OSNC_SPINE_DROP_NONE;
	return spine_link_send(device, letter);
}

void spine_outbox_post(struct spine_device *device, struct spine_letter *letter)
{
	if (post(device, letter))
		atomic_long_inc(&device->drop[OSNC_SPINE_DROP_LINK]);
}

/* The same, for @endpoint, which has counted the message as sent. */
static __always_inline enum osnc_spine_drop post_for(struct spine_endpoint *endpoint, struct spine_device *device,
						     struct spine_letter *letter)
{
	const enum osnc_spine_drop drop = post(device, letter);

	if (unlikely(drop)) {
		spin_lock(&endpoint->lock);
		endpoint->sent[OSNC_SPINE_DROP_NONE]--;
		endpoint->sent[drop]++;
		spin_unlock(&endpoint->lock);
	}
	return drop;
}

/* ---- of host programs ------------------------------------------------------------------------------------------- */

/* @slot: the kernel's copy of all but the payload, which the program may still change. With the lock held. */
static enum osnc_spine_drop write_letter(struct spine_endpoint *endpoint, const struct osnc_spine_slot *slot,
					 const u8 *payload, struct spine_letter *letter)
{
	struct spine_message *message = &letter->message;
	struct spine_remote *remote = spine_remote_get(&endpoint->remotes, slot->remote);
	const bool asks = slot->type == OSNC_SPINE_AM_REQUEST;
	const bool tagged = remote && (asks ? remote->tagged : endpoint->tagged);
	enum osnc_spine_drop drop = OSNC_SPINE_DROP_NONE;

	if (!asks && slot->type != OSNC_SPINE_AM_REPLY)
		return OSNC_SPINE_DROP_TYPE;
	if (slot->flags & ~(asks ? OSNC_SPINE_AM_ASK : 0))
		return OSNC_SPINE_DROP_FLAGS;
	if (slot->length > OSNC_SPINE_AM_MEDIUM)
		return OSNC_SPINE_DROP_LENGTH;
	if (!remote || (asks && !remote->incarnation))
		return OSNC_SPINE_DROP_REMOTE;
	*message = (struct spine_message){
		.type = slot->type,
		.flags = slot->flags | (tagged ? OSNC_SPINE_AM_TAGGED : 0),
		.handler = slot->handler,
		.length = slot->length,
		.destination = remote->endpoint,
		.source = endpoint->number,
		.incarnation = asks ? remote->incarnation : slot->incarnation,
		.sequence = slot->sequence,
		.key = asks ? remote->key : endpoint->key,
	};
	memcpy(message->argument, slot->argument, sizeof(message->argument));
	memcpy(spine_letter_payload(letter), payload, slot->length);
	letter->other = remote->address;
	if (!asks)
		drop = spine_remote_answer(remote, letter);
	spine_letter_close(letter, asks ? remote->secret : endpoint->secret);
	return drop;
}

static enum osnc_spine_drop send_one(struct spine_endpoint *endpoint, const struct osnc_spine_slot *shared)
{
	struct osnc_spine_slot slot __uninitialized;
	enum osnc_spine_drop drop = OSNC_SPINE_DROP_LINK;
	struct spine_device *device;
	struct spine_letter letter __uninitialized;

	memcpy(&slot, shared, offsetof(struct osnc_spine_slot, payload));
	barrier(); /* nothing of it is read again */
	local_bh_disable();
	rcu_read_lock();
	device = READ_ONCE(endpoint->device);
	if (device) {
		spin_lock(&endpoint->lock);
		drop = write_letter(endpoint, &slot, shared->payload, &letter);
		endpoint->sent[drop]++;
		spin_unlock(&endpoint->lock);
		if (!drop)
			drop = post_for(endpoint, device, &letter);
	}
	rcu_read_unlock();
	local_bh_enable();
	return drop;
}

int spine_outbox_flush(struct spine_endpoint *endpoint)
{
	u32 count, i;

	if (!READ_ONCE(endpoint->device))
		return -ENODEV;
	mutex_lock(&endpoint->sending);
	count = spine_ring_queued(&endpoint->ring);
	for (i = 0; i < count; i++) {
		struct osnc_spine_slot *slot = spine_ring_next(&endpoint->ring);

		WRITE_ONCE(slot->reason, send_one(endpoint, slot));
		spine_ring_done(&endpoint->ring);
		cond_resched();
	}
	mutex_unlock(&endpoint->sending);
	return (int)count;
}

/* ---- of extensions --------------------------------------------------------------------------------------------- */

int spine_outbox_request(struct spine_endpoint *endpoint, const struct spine_target *target, const u8 *octets,
			 u16 handler)
{
	struct spine_device *device = READ_ONCE(endpoint->device);
	struct spine_remote *remote;
	struct spine_letter letter __uninitialized;
	struct spine_message *message = &letter.message;

	if (!device)
		return -ENODEV;
	if (spine_message_parse(octets, OSNC_SPINE_AM_HEADER + OSNC_SPINE_AM_MEDIUM, message))
		return -EINVAL;
	message->type = OSNC_SPINE_AM_REQUEST;
	message->flags = message->reason = message->credits = 0;
	message->ack = 0;
	message->handler = handler;
	message->source = endpoint->number;
	message->destination = target->endpoint;
	message->key = target->key;
	letter.other = target->address;
	spin_lock(&endpoint->lock);
	remote = spine_remote_meet(&endpoint->remotes, &target->address, target->endpoint);
	if (remote) {
		if (!remote->incarnation)
			spine_remote_renew(remote);
		remote->key = target->key;
		message->incarnation = remote->incarnation;
		message->sequence = ++remote->sent;
	}
	endpoint->sent[remote ? OSNC_SPINE_DROP_NONE : OSNC_SPINE_DROP_CROWDED]++;
	spin_unlock(&endpoint->lock);
	if (!remote)
		return -ENOSPC;
	memcpy(spine_letter_payload(&letter), octets + OSNC_SPINE_AM_HEADER, message->length);
	spine_letter_close(&letter, NULL);
	return post_for(endpoint, device, &letter) ? -EIO : 0;
}
