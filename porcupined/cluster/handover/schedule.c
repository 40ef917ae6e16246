// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/handover/schedule.h"

#include <errno.h>

#include "porcupined/mail/value/types.h"
#include "tools/lib/keel/assert.h"

static struct handover_lane *schedule_lanes(const struct handover_schedule *schedule, size_t *n)
{
	*n = schedule->lanes.len / sizeof(struct handover_lane);
	return (struct handover_lane *)(void *)schedule->lanes.data;
}

/* A failed buffer refuses all later appends, but its content is intact. */
static int buffer_append(struct keel_buffer *buffer, const void *data, size_t n)
{
	const int ret = keel_buffer_append(buffer, data, n);

	buffer->failed = 0;
	return ret;
}

int handover_schedule_init(struct handover_schedule *schedule)
{
	const struct handover_lane all = { .last = STORE_BUCKETS - 1 };

	*schedule = (struct handover_schedule){ 0 };
	return buffer_append(&schedule->lanes, &all, sizeof(all));
}

void handover_schedule_exit(struct handover_schedule *schedule)
{
	size_t n;
	struct handover_lane *lanes = schedule_lanes(schedule, &n);

	for (size_t i = 0; i < n; i++)
		keel_buffer_free(&lanes[i].items);
	keel_buffer_free(&schedule->lanes);
}

struct handover_lane *handover_schedule_find(const struct handover_schedule *schedule, uint16_t bucket)
{
	size_t low = 0, high;
	struct handover_lane *lanes = schedule_lanes(schedule, &high);

	while (high - low > 1) {
		const size_t middle = low + (high - low) / 2;

		if (lanes[middle].first <= bucket)
			low = middle;
		else
			high = middle;
	}
	return &lanes[low];
}

int handover_schedule_add(struct handover_schedule *schedule, struct handover_item item)
{
	return buffer_append(&handover_schedule_find(schedule, item.bucket)->items, &item, sizeof(item));
}

/* Starts a lane at that bucket, which is not the first of its lane. */
static int schedule_divide(struct handover_schedule *schedule, uint16_t at)
{
	const struct handover_lane *old = handover_schedule_find(schedule, at);
	struct handover_lane halves[2] = { { .first = old->first, .last = at - 1 },
					   { .first = at, .last = old->last } };
	struct handover_lane *lane, *lanes;
	size_t n;
	const struct handover_item *items = handover_lane_items(old, &n);

	keel_assert(!old->busy && at > old->first);
	for (size_t i = 0; i < n; i++)
		keel_buffer_append(&halves[items[i].bucket >= at].items, &items[i], sizeof(*items));
	if (halves[0].items.failed || halves[1].items.failed ||
	    buffer_append(&schedule->lanes, &halves[1], sizeof(*halves))) {
		keel_buffer_free(&halves[0].items);
		keel_buffer_free(&halves[1].items);
		return -ENOMEM;
	}
	lanes = schedule_lanes(schedule, &n);
	for (lane = &lanes[n - 2]; lane->first > at; lane--)
		lane[1] = *lane;
	keel_buffer_free(&lane->items);
	memcpy(lane, halves, sizeof(halves));
	return 0;
}

int handover_schedule_narrow(struct handover_schedule *schedule, uint16_t bucket, uint16_t first, uint16_t last)
{
	int ret = 0;

	if (first > handover_schedule_find(schedule, bucket)->first)
		ret = schedule_divide(schedule, first);
	if (!ret && last < handover_schedule_find(schedule, bucket)->last)
		ret = schedule_divide(schedule, last + 1);
	return ret;
}

const struct handover_item *handover_lane_items(const struct handover_lane *lane, size_t *n)
{
	*n = lane->items.len / sizeof(struct handover_item) - lane->head;
	return *n ? (const struct handover_item *)(const void *)lane->items.data + lane->head : NULL;
}

bool handover_lane_is_ready(const struct handover_lane *lane, uint64_t now)
{
	size_t n;

	return handover_lane_items(lane, &n) && !lane->busy && lane->due <= now;
}

void handover_lane_advance(struct handover_lane *lane, size_t n)
{
	keel_assert(lane->head + n <= lane->items.len / sizeof(struct handover_item));
	lane->failures = 0;
	lane->due = 0;
	lane->trouble = (struct handover_trouble){ 0 };
	lane->refused = false;
	lane->head += n;
	/* Moving the rest only when it is the smaller part keeps a long backlog linear. */
	if (2 * lane->head * sizeof(struct handover_item) < lane->items.len)
		return;
	keel_buffer_drop(&lane->items, lane->head * sizeof(struct handover_item));
	lane->head = 0;
	if (!lane->items.len)
		keel_buffer_free(&lane->items);
}

void handover_lane_fail(struct handover_lane *lane, uint64_t now)
{
	uint64_t pause = lane->failures ? HANDOVER_PAUSE_FIRST_MS : 0;

	for (unsigned i = 1; i < lane->failures && pause < HANDOVER_PAUSE_MAX_MS; i++)
		pause *= 2;
	lane->failures++;
	lane->due = now + (pause < HANDOVER_PAUSE_MAX_MS ? pause : HANDOVER_PAUSE_MAX_MS);
}
