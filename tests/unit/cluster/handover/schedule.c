// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/handover/schedule.h"

#include "porcupined/mail/value/types.h"
#include "tests/unit/keel/suite.h"

#define ITEMS 5000

static struct handover_schedule schedule;
static struct {
	uint16_t bucket;
	bool sent;
} model[ITEMS];

static void setup(void)
{
	memset(model, 0, sizeof(model));
	ck_assert_int_eq(handover_schedule_init(&schedule), 0);
}

static void teardown(void)
{
	handover_schedule_exit(&schedule);
}

/* The lane has exactly the unsent items of its buckets, in order. */
static void lane_verify(const struct handover_lane *lane, size_t added)
{
	size_t n, at = 0;
	const struct handover_item *items = handover_lane_items(lane, &n);

	for (size_t lsn = 0; lsn < added; lsn++)
		if (!model[lsn].sent && model[lsn].bucket >= lane->first && model[lsn].bucket <= lane->last)
			ck_assert(at < n && items[at++].lsn == lsn);
	ck_assert_uint_eq(at, n);
}

START_TEST(lanes_keep_the_order_of_their_buckets)
{
	unsigned seed = (unsigned)_i;

	for (size_t added = 0; added < ITEMS; added++) {
		const uint16_t bucket = (uint16_t)(rand_r(&seed) % STORE_BUCKETS), width = 1u << rand_r(&seed) % 12;
		struct handover_lane *lane;
		const struct handover_item *items;
		size_t n;

		model[added].bucket = bucket;
		ck_assert_int_eq(handover_schedule_add(&schedule, (struct handover_item){ added, bucket }), 0);
		if (rand_r(&seed) % 200 == 0)
			ck_assert(!handover_schedule_narrow(&schedule, bucket, bucket & -width, bucket | (width - 1)));
		lane = handover_schedule_find(&schedule, bucket);
		ck_assert(lane->first <= bucket && bucket <= lane->last && handover_lane_is_ready(lane, 0));
		if (rand_r(&seed) % 20)
			continue;
		lane_verify(lane, added + 1);
		items = handover_lane_items(lane, &n);
		n = 1 + (size_t)rand_r(&seed) % n;
		for (size_t i = 0; i < n; i++)
			model[items[i].lsn].sent = true;
		handover_lane_advance(lane, n);
	}
	for (unsigned bucket = 0; bucket < STORE_BUCKETS;) {
		const struct handover_lane *lane = handover_schedule_find(&schedule, (uint16_t)bucket);

		ck_assert_uint_eq(lane->first, bucket);
		lane_verify(lane, ITEMS);
		bucket = lane->last + 1u;
	}
}
END_TEST

START_TEST(failures_delay_only_their_lane)
{
	static const uint64_t pauses[] = { 0, 50, 100, 200, 400, 800, 1000, 1000 };
	struct handover_lane *dead;

	ck_assert(!handover_lane_is_ready(handover_schedule_find(&schedule, 0), 0));
	ck_assert(!handover_schedule_add(&schedule, (struct handover_item){ 1, 10 }));
	ck_assert(!handover_schedule_add(&schedule, (struct handover_item){ 2, 3000 }));
	ck_assert(!handover_schedule_narrow(&schedule, 10, 0, 2047));
	dead = handover_schedule_find(&schedule, 10);
	for (size_t i = 0; i < sizeof(pauses) / sizeof(*pauses); i++) {
		handover_lane_fail(dead, 5000);
		ck_assert(!handover_lane_is_ready(dead, 4999 + pauses[i]) &&
			  handover_lane_is_ready(dead, 5000 + pauses[i]));
		ck_assert(handover_lane_is_ready(handover_schedule_find(&schedule, 3000), 0));
	}
	dead->busy = true;
	ck_assert(!handover_lane_is_ready(dead, UINT64_MAX));
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("schedule");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_loop_test(tc, lanes_keep_the_order_of_their_buckets, 0, 4);
	tcase_add_test(tc, failures_delay_only_their_lane);
	return suite_run("handover_schedule", tc);
}
