// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/placement/contact.h"

/* In sixths of the election timeout. By OVERDUE, the groups of a silent leader have normally elected another. */
#define PING_AFTER 5
#define OVERDUE 16
#define CLAIM_SPAN 8

#define SEARCH_INTERVAL_MS 400
#define RELAY_STALE_MS 1200 /* without a frame through the relay, after which another may take its place */
#define RELAY_DEAD_MS 2000
#define RELAYED_AFTER_MS 900 /* a node that has just started reaches its peers one after the other */
#define DOUBT_MS 10000
#define RELAPSE_MS 60000
#define HOLD_FIRST_MS 2000
#define HOLD_MOST_MS 60000

static uint64_t sixths(const struct cluster_contact *contact, unsigned count)
{
	return (uint64_t)contact->unit_ms * count / 6;
}

static bool time_is_within(uint64_t time, uint64_t span, uint64_t now)
{
	return time && now < time + span;
}

void cluster_contact_await(struct cluster_contact *contact, uint64_t now)
{
	if (!contact->await_time)
		contact->await_time = now;
}

void cluster_contact_hear(struct cluster_contact *contact)
{
	contact->await_time = 0;
	contact->deaf = contact->held;
}

void cluster_contact_hear_relayed(struct cluster_contact *contact, uint64_t relay, bool deaf, uint64_t now)
{
	/* Both ends prefer the lower id, and so agree on one relay. */
	if (relay <= contact->relay || !time_is_within(contact->relay_time, RELAY_STALE_MS, now)) {
		contact->relay = relay;
		contact->relay_time = now;
	}
	if (!time_is_within(contact->claim_last, RELAY_STALE_MS, now))
		contact->claim_first = now;
	contact->claim_last = deaf ? now : 0;
}

void cluster_contact_resume(struct cluster_contact *contact, uint64_t now)
{
	if (contact->await_time && !contact->deaf)
		contact->await_time = now;
}

/* The claims that a paused node finds waiting arrive all at once, and so span no time. */
static bool peer_is_deaf(const struct cluster_contact *contact, uint64_t now)
{
	return time_is_within(contact->claim_last, RELAY_STALE_MS, now) &&
	       contact->claim_last >= contact->claim_first + sixths(contact, CLAIM_SPAN);
}

bool cluster_contact_is_overdue(const struct cluster_contact *contact, uint64_t now)
{
	if (contact->await_time && now >= contact->await_time + sixths(contact, OVERDUE))
		return true;
	return peer_is_deaf(contact, now);
}

bool cluster_contact_relays(const struct cluster_contact *contact, uint64_t now)
{
	return time_is_within(contact->relay_time, RELAY_DEAD_MS, now) &&
	       (contact->deaf || time_is_within(contact->claim_last, RELAY_STALE_MS, now));
}

bool cluster_contact_is_doubtful(const struct cluster_contact *contact, uint64_t now)
{
	return time_is_within(contact->relayed_time, DOUBT_MS, now);
}

/* A link that fails again soon after its return stays out for longer each time. */
static void hold_grow(struct cluster_contact *contact, uint64_t now)
{
	if (!time_is_within(contact->relayed_time, RELAPSE_MS, now))
		contact->hold_ms = 0;
	else if (!contact->hold_ms)
		contact->hold_ms = HOLD_FIRST_MS;
	else
		contact->hold_ms = contact->hold_ms < HOLD_MOST_MS / 2 ? 2 * contact->hold_ms : HOLD_MOST_MS;
}

static unsigned detour_update(struct cluster_contact *contact, uint64_t now)
{
	const bool detours = contact->unanswered && cluster_contact_relays(contact, now);
	const bool begins = detours && !contact->detour_time;
	const bool was_relayed = contact->relayed;

	if (begins)
		contact->detour_time = now;
	if (!detours)
		contact->detour_time = 0;
	contact->relayed = detours && now >= contact->detour_time + RELAYED_AFTER_MS;
	if (contact->relayed && !was_relayed)
		hold_grow(contact, now);
	if (contact->relayed)
		contact->relayed_time = now;
	if (begins || (detours && !time_is_within(contact->relay_time, RELAY_STALE_MS, now)))
		return CLUSTER_CONTACT_LOST;
	return 0;
}

unsigned cluster_contact_update(struct cluster_contact *contact, bool linked, uint64_t now)
{
	const uint64_t ping_ms = sixths(contact, PING_AFTER);
	const bool silent = !linked || (contact->await_time && now >= contact->await_time + sixths(contact, OVERDUE));
	unsigned actions;

	if (silent && contact->relayed)
		contact->hold_end = now + contact->hold_ms;
	/* A doubtful link is better than none. */
	contact->held = now < contact->hold_end && time_is_within(contact->relay_time, RELAY_STALE_MS, now);
	contact->deaf = silent || contact->held;
	contact->unanswered = contact->deaf || peer_is_deaf(contact, now);
	actions = detour_update(contact, now);
	if (contact->await_time && now >= contact->await_time + ping_ms && now >= contact->ping_time + ping_ms) {
		contact->ping_time = now;
		actions |= CLUSTER_CONTACT_PING;
	}
	if (time_is_within(contact->search_time, SEARCH_INTERVAL_MS, now))
		return actions;
	if (cluster_contact_relays(contact, now))
		actions |= CLUSTER_CONTACT_RELAY;
	if (contact->deaf && !time_is_within(contact->relay_time, RELAY_STALE_MS, now))
		actions |= CLUSTER_CONTACT_SEARCH;
	if (actions & (CLUSTER_CONTACT_RELAY | CLUSTER_CONTACT_SEARCH))
		contact->search_time = now;
	return actions;
}
