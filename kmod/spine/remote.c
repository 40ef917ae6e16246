// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/remote.h"

#include <linux/hash.h>
#include <linux/jiffies.h>
#include <linux/slab.h>
#include <linux/timekeeping.h>

#define IDLE (60 * HZ) /* longer than anybody repeats a request */

struct spine_answer {
	struct spine_message message;
	u32 room;
	u8 payload[];
};

/* ---- all of an endpoint ---------------------------------------------------------------------------------------- */

void spine_remotes_begin(struct spine_remotes *remotes)
{
	xa_init_flags(&remotes->number, XA_FLAGS_ALLOC);
}

static void forget(struct spine_remotes *remotes, struct spine_remote *remote)
{
	u32 i;

	remotes->last = NULL;
	hlist_del(&remote->node);
	xa_erase(&remotes->number, remote->number);
	for (i = 0; i < OSNC_SPINE_WINDOW; i++)
		kfree(remote->answer[i]);
	kfree_sensitive(remote);
}

void spine_remotes_free(struct spine_remotes *remotes)
{
	struct spine_remote *remote;
	unsigned long number;

	xa_for_each(&remotes->number, number, remote) forget(remotes, remote);
	xa_destroy(&remotes->number);
}

/* Whoever wants to fill one bucket can, as with any hash without a secret; there are few remotes. */
static u32 bucket(const struct spine_address *address, u32 endpoint)
{
	const u32 *word = (const u32 *)address;

	BUILD_BUG_ON(sizeof(*address) != 20); /* no holes: it is hashed and compared whole */
	return hash_32(word[1] ^ word[2] * 3 ^ word[3] * 5 ^ word[4] * 7 ^ endpoint * GOLDEN_RATIO_32,
		       SPINE_REMOTE_BITS);
}

struct spine_remote *spine_remote_search(struct spine_remotes *remotes, const struct spine_address *address,
					 u32 endpoint)
{
	struct spine_remote *remote;

	hlist_for_each_entry(remote, &remotes->address[bucket(address, endpoint)], node)
	{
		if (spine_remote_matches(remote, address, endpoint)) {
			remotes->last = remote;
			return remote;
		}
	}
	return NULL;
}

/* Who asked last, and long ago, can be forgotten: nothing of what it said will come again. */
static void make_room(struct spine_remotes *remotes)
{
	struct spine_remote *remote, *oldest = NULL;
	unsigned long number;

	xa_for_each(&remotes->number, number,
		    remote) if (!remote->incarnation && (!oldest || time_before(remote->heard, oldest->heard)))
		oldest = remote;
	if (oldest && time_after(jiffies, oldest->heard + IDLE))
		forget(remotes, oldest);
}

struct spine_remote *spine_remote_create(struct spine_remotes *remotes, const struct spine_address *address,
					 u32 endpoint)
{
	const struct xa_limit limit = XA_LIMIT(0, OSNC_SPINE_REMOTES_MAX - 1);
	struct spine_remote *remote = kzalloc(sizeof(*remote), GFP_ATOMIC | __GFP_ACCOUNT | __GFP_NOWARN);
	int ret;

	if (!remote)
		return NULL;
	remote->address = *address;
	remote->endpoint = endpoint;
	remote->heard = jiffies;
	spine_receiver_begin(&remote->receiver, OSNC_SPINE_WINDOW);
	ret = xa_alloc(&remotes->number, &remote->number, remote, limit, GFP_ATOMIC);
	if (ret == -EBUSY) {
		make_room(remotes);
		ret = xa_alloc(&remotes->number, &remote->number, remote, limit, GFP_ATOMIC);
	}
	if (ret) {
		kfree(remote);
		return NULL;
	}
	hlist_add_head(&remote->node, &remotes->address[bucket(address, endpoint)]);
	return remote;
}

/* ---- it is asked ----------------------------------------------------------------------------------------------- */

/* It rises by the clock, so that it does also when the machine begins anew: 15 a second, and half of all numbers are 4 years. */
void spine_remote_renew(struct spine_remote *remote)
{
	static atomic_t last;
	const u32 now = (u32)(ktime_get_real_ns() >> 26);
	int old = atomic_read(&last);
	u32 next;

	do {
		next = !old || (s32)(now - (u32)old) > 0 ? now : (u32)old + 1;
		next += !next;
	} while (!atomic_try_cmpxchg(&last, &old, (int)next));
	remote->incarnation = next;
	remote->sent = 0;
}

/* ---- it asks --------------------------------------------------------------------------------------------------- */

enum osnc_spine_drop spine_remote_take(struct spine_remote *remote, const struct spine_message *request, bool room)
{
	const struct spine_receiver before = remote->receiver;
	const u32 place = request->sequence % OSNC_SPINE_WINDOW;
	enum osnc_spine_drop drop;
	u32 open = remote->open;

	remote->heard = jiffies;
	drop = spine_receiver_take(&remote->receiver, request->incarnation, request->sequence);
	if (drop)
		return drop;
	if (remote->receiver.incarnation != before.incarnation)
		open = 0; /* whoever asked then waits no more */
	if (open & BIT(place))
		drop = OSNC_SPINE_DROP_AHEAD;
	else if (!room)
		drop = OSNC_SPINE_DROP_FULL;
	if (drop) {
		remote->receiver = before;
		return drop;
	}
	remote->open = open | BIT(place);
	remote->asked[place] = request->sequence;
	return OSNC_SPINE_DROP_NONE;
}

static void keep(struct spine_answer **place, const struct spine_message *message, const u8 *payload)
{
	struct spine_answer *answer = *place;

	if (!answer || answer->room < message->length) {
		const u32 room = message->length > OSNC_SPINE_AM_SHORT ? OSNC_SPINE_AM_MEDIUM : OSNC_SPINE_AM_SHORT;

		kfree(answer);
		*place = answer =
			kmalloc(struct_size(answer, payload, room), GFP_ATOMIC | __GFP_ACCOUNT | __GFP_NOWARN);
		if (!answer) /* if this one gets lost, its asker waits in vain */
			return;
		answer->room = room;
	}
	answer->message = *message;
	memcpy(answer->payload, payload, message->length);
}

enum osnc_spine_drop spine_remote_answer(struct spine_remote *remote, struct spine_letter *letter)
{
	struct spine_message *message = &letter->message;
	const u32 place = message->sequence % OSNC_SPINE_WINDOW;

	if (message->incarnation != remote->receiver.incarnation)
		return OSNC_SPINE_DROP_INCARNATION;
	if (!(remote->open & BIT(place)) || remote->asked[place] != message->sequence)
		return OSNC_SPINE_DROP_STALE;
	remote->open &= ~BIT(place);
	spine_remote_credit(remote, message);
	keep(&remote->answer[place], message, spine_letter_payload(letter));
	return OSNC_SPINE_DROP_NONE;
}

bool spine_remote_repeat(const struct spine_remote *remote, struct spine_letter *letter)
{
	const struct spine_message *request = &letter->message;
	const struct spine_answer *answer = remote->answer[request->sequence % OSNC_SPINE_WINDOW];

	if (!answer || answer->message.sequence != request->sequence ||
	    answer->message.incarnation != request->incarnation)
		return false;
	letter->message = answer->message;
	memcpy(spine_letter_payload(letter), answer->payload, answer->message.length);
	spine_remote_credit(remote, &letter->message);
	return true;
}

/* A request takes the place of the one that was a window before it: up to the first that still waits there is room. */
void spine_remote_credit(const struct spine_remote *remote, struct spine_message *message)
{
	const u32 open = remote->open | remote->open << OSNC_SPINE_WINDOW;

	message->ack = remote->receiver.whole;
	message->credits = __ffs(open >> (message->ack + 1) % OSNC_SPINE_WINDOW | BIT(OSNC_SPINE_WINDOW));
}
