// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/core/window.h"

/* a - b, as RFC 1982 has it. */
static __s32 distance(__u32 a, __u32 b)
{
	return (__s32)(a - b);
}

static __u32 at_most_window(__u32 credits)
{
	return credits < SPINE_WINDOW ? credits : SPINE_WINDOW;
}

static void restart(struct spine_receiver *receiver, __u32 incarnation)
{
	receiver->incarnation = incarnation;
	receiver->highest = receiver->whole = 0;
	receiver->seen = 1; /* there is no number 0: nobody misses it */
}

void spine_receiver_begin(struct spine_receiver *receiver, __u32 credits)
{
	restart(receiver, 0);
	receiver->credits = at_most_window(credits);
}

static int was_seen(const struct spine_receiver *receiver, __u32 sequence)
{
	const __s32 below = distance(receiver->highest, sequence);

	return below >= 0 && (below >= SPINE_WINDOW || receiver->seen >> below & 1);
}

static void mark(struct spine_receiver *receiver, __u32 sequence)
{
	const __s32 above = distance(sequence, receiver->highest);

	if (above > 0) {
		receiver->seen = above < SPINE_WINDOW ? receiver->seen << above | 1 : 1;
		receiver->highest = sequence;
	} else {
		receiver->seen |= 1ull << -above;
	}
	while (receiver->whole != receiver->highest && was_seen(receiver, receiver->whole + 1))
		receiver->whole++;
}

static enum osnc_spine_drop take_any(struct spine_receiver *receiver, __u32 incarnation, __u32 sequence)
{
	const int later = !receiver->incarnation || distance(incarnation, receiver->incarnation) > 0;
	const __u32 whole = later ? 0 : receiver->whole;
	const __s32 beyond = distance(sequence, whole);

	if (!incarnation || (!later && incarnation != receiver->incarnation))
		return OSNC_SPINE_DROP_INCARNATION;
	if (beyond > (__s32)receiver->credits)
		return OSNC_SPINE_DROP_AHEAD;
	if (beyond <= -SPINE_WINDOW || (later && beyond <= 0))
		return OSNC_SPINE_DROP_STALE;
	if (!later && (beyond <= 0 || was_seen(receiver, sequence)))
		return OSNC_SPINE_DROP_DUPLICATE;
	if (later)
		restart(receiver, incarnation);
	mark(receiver, sequence);
	return OSNC_SPINE_DROP_NONE;
}

enum osnc_spine_drop spine_receiver_take(struct spine_receiver *receiver, __u32 incarnation, __u32 sequence)
{
	/* the usual case: the next request, with no gap before it */
	if (sequence != receiver->whole + 1 || receiver->highest != receiver->whole || !incarnation ||
	    incarnation != receiver->incarnation || !receiver->credits)
		return take_any(receiver, incarnation, sequence);
	receiver->seen = receiver->seen << 1 | 1;
	receiver->highest = receiver->whole = sequence;
	return OSNC_SPINE_DROP_NONE;
}

void spine_sender_begin(struct spine_sender *sender, __u32 credits)
{
	sender->next = 1;
	sender->acked = 0;
	sender->limit = at_most_window(credits);
}

int spine_sender_next(struct spine_sender *sender, __u32 *sequence)
{
	if (distance(sender->next, sender->limit) > 0)
		return 0;
	*sequence = sender->next++;
	return 1;
}

void spine_sender_acknowledge(struct spine_sender *sender, __u32 ack, __u32 credits)
{
	const __u32 limit = ack + at_most_window(credits);

	if (distance(ack, sender->acked) < 0 || distance(ack, sender->next) >= 0)
		return;
	sender->acked = ack;
	if (distance(limit, sender->limit) > 0)
		sender->limit = limit;
}
