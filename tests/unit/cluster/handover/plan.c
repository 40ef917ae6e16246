// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/handover/plan.h"

#include <errno.h>

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"

static struct handover_plan plan;

static void teardown(void)
{
	handover_plan_free(&plan);
}

static struct store_delivery to(uint16_t bucket)
{
	return (struct store_delivery){
		{ { 1, (uint8_t)bucket } }, bucket, .size = 100, .flags = 3, .return_path = "from@a",
		.delivered_to = "to@b"
	};
}

static struct store_delivery queued(void)
{
	struct store_delivery delivery = to(3000);

	delivery.queued = true;
	return delivery;
}

static bool odd_refers(const struct handover_holder *holder, uint16_t bucket)
{
	return bucket % 2;
}

static void assert_labelled(size_t i, enum store_hidden kind, uint16_t bucket, uint16_t home, uint16_t peer)
{
	const struct store_delivery *entry = &plan.deliveries[i], original = to(home);
	const struct store_id account = store_hidden_id(kind, bucket);
	struct handover_label label;

	ck_assert_mem_eq(&entry->account, &account, sizeof(account));
	ck_assert(entry->bucket == bucket && entry->size == 100 && entry->flags == 3);
	ck_assert(handover_label_parse(&label, entry->delivered_to, strlen(entry->delivered_to)));
	ck_assert_mem_eq(&label.account, &original.account, sizeof(account));
	ck_assert(label.bucket == home && label.peer == peer);
	ck_assert_str_eq(entry->delivered_to + HANDOVER_LABEL_LENGTH, "to@b");
}

START_TEST(one_shard_changes_nothing)
{
	const struct store_delivery all[] = { to(0), to(4095), queued() }, near[] = { to(100), to(199) };

	ck_assert_int_eq(handover_plan_build(&plan, &(struct handover_holder){ 0, 4095 }, all, 3), 0);
	ck_assert(plan.deliveries == all && plan.n == 3 && plan.local == 3);
	ck_assert_int_eq(handover_plan_build(&plan, &(struct handover_holder){ 100, 199 }, near, 2), 0);
	ck_assert(plan.deliveries == near && plan.n == 2 && plan.local == 2);
}
END_TEST

START_TEST(copies_come_before_references)
{
	const struct store_delivery all[] = { to(201), to(98), to(150), queued(), to(99), to(200) };
	const struct handover_holder holder = { 100, 199, 120, .refers = odd_refers };
	const struct store_id queue = store_hidden_id(STORE_QUEUE, 100);

	ck_assert_int_eq(handover_plan_build(&plan, &holder, all, KEEL_COUNT(all)), 0);
	ck_assert(plan.n == 8 && plan.local == 2 && plan.deliveries[0].bucket == 150);
	ck_assert(plan.deliveries[1].bucket == 100 && !memcmp(&plan.deliveries[1].account, &queue, sizeof(queue)));
	assert_labelled(2, STORE_OUTBOX, 100, 98, HANDOVER_NO_BUCKET);
	assert_labelled(3, STORE_OUTBOX, 100, 200, HANDOVER_NO_BUCKET);
	assert_labelled(4, STORE_HOLDS, 120, 201, 100);
	assert_labelled(5, STORE_OUTBOX, 100, 201, 120);
	assert_labelled(6, STORE_HOLDS, 120, 99, 100);
	assert_labelled(7, STORE_OUTBOX, 100, 99, 120);
}
END_TEST

START_TEST(the_largest_message_fits_a_transaction)
{
	enum { N = 65000 };
	static struct store_delivery all[N];
	const struct handover_holder holder = { 0, 0, .refers = odd_refers };

	for (size_t i = 0; i < N; i++)
		all[i] = to(1);
	ck_assert(!handover_plan_build(&plan, &holder, all, N) && plan.n == N);
	ck_assert(!handover_plan_build(&plan, &holder, all, HANDOVER_REFERENCES_MAX) && plan.n < N);
}
END_TEST

START_TEST(the_only_shard_needs_the_queues_id)
{
	const struct store_account queue = { { { 9 } }, 77 };
	struct handover_holder holder = { 0, 4095 };
	struct store_delivery delivery = queued();

	delivery.account = (struct store_id){ { 0 } };
	ck_assert_int_eq(handover_plan_build(&plan, &holder, &delivery, 1), -EREMOTE);
	holder.queue = &queue;
	ck_assert_int_eq(handover_plan_build(&plan, &holder, &delivery, 1), 0);
	ck_assert(plan.local == 1 && plan.deliveries->bucket == 77 && plan.deliveries->account.octet[0] == 9);
}
END_TEST

START_TEST(malformed_labels_are_refused)
{
	static const char *const texts[] = { "", "000000000000000000000000000000000fff0ff",
					     "0000000000000000000000000000000010000000",
					     "0000000000000000000000000000000000001000",
					     "000000000000000000000000000000000FFF0000" };
	struct handover_label label;

	for (size_t i = 0; i < KEEL_COUNT(texts); i++)
		ck_assert(!handover_label_parse(&label, texts[i], strlen(texts[i])));
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("plan");

	tcase_add_checked_fixture(tc, NULL, teardown);
	tcase_add_test(tc, one_shard_changes_nothing);
	tcase_add_test(tc, copies_come_before_references);
	tcase_add_test(tc, the_largest_message_fits_a_transaction);
	tcase_add_test(tc, the_only_shard_needs_the_queues_id);
	tcase_add_test(tc, malformed_labels_are_refused);
	return suite_run("handover_plan", tc);
}
