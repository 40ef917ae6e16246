// SPDX-License-Identifier: GPL-2.0-or-later
#include <check.h>
#include <stdlib.h>

#include "porcupined/mail/queue/queue.h"

START_TEST(pauses_grow_up_to_the_most)
{
	uint64_t before = 0;

	ck_assert_uint_eq(queue_pause(1, 300, 14400, 0), 300);
	ck_assert_uint_eq(queue_pause(2, 300, 14400, 0), 451);
	for (unsigned i = 1; i < 40; i++) {
		const uint64_t pause = queue_pause(i, 300, 14400, 0);

		ck_assert(pause > before || pause == 14400);
		ck_assert_uint_le(pause, 14400);
		before = pause;
	}
	ck_assert_uint_eq(before, 14400);
	ck_assert_uint_eq(queue_pause(9, 300, 60, 0), 60);
	ck_assert_uint_eq(queue_pause(UINT32_MAX, 1, 3, 0), 3);
	for (uint32_t i = 0; i < 256; i++) {
		ck_assert_uint_le(queue_pause(1, 1000, 14400, i), 1000);
		ck_assert_uint_gt(queue_pause(1, 1000, 14400, i), 800);
	}
	ck_assert_uint_eq(queue_pause(1, 1, 1, 255), 1);
}
END_TEST

/* RFC 5321 5.1: by preference; equals in any order, each as often as the others. */
START_TEST(by_preference_and_chance)
{
	unsigned first[4] = { 0 };

	for (uint32_t seed = 0; seed < 3000; seed++) {
		struct queue_exchange list[] = { { "d", 20 }, { "a", 10 }, { "b", 10 }, { "c", 10 }, { "e", 5 } };

		ck_assert_uint_eq(queue_route(list, 5, "here", seed * 2654435761u), 5);
		ck_assert_str_eq(list[0].name, "e");
		ck_assert_str_eq(list[4].name, "d");
		first[list[1].name[0] - 'a']++;
	}
	for (int i = 0; i < 3; i++)
		ck_assert_uint_gt(first[i], 800);
}
END_TEST

/* RFC 5321 5.1: those that are no better than we are would send it back. */
START_TEST(our_own_name)
{
	struct queue_exchange list[] = { { "a", 10 }, { "Here.Example", 20 }, { "b", 20 }, { "c", 30 } };
	struct queue_exchange dotted[] = { { "here.example.", 10 }, { "b", 20 } };
	struct queue_exchange longer[] = { { "here.example.org", 10 }, { "here.exampl", 20 } };

	ck_assert_uint_eq(queue_route(list, 4, "here.example", 7), 1);
	ck_assert_str_eq(list[0].name, "a");
	ck_assert_uint_eq(queue_route(dotted, 2, "here.example", 7), 0);
	ck_assert_uint_eq(queue_route(longer, 2, "here.example", 7), 2);
	ck_assert_uint_eq(queue_route(longer, 0, "here.example", 7), 0);
}
END_TEST

/* RFC 7505 3 */
START_TEST(null_mx)
{
	const struct queue_exchange null[] = { { "", 0 } }, dot[] = { { ".", 0 } }, one[] = { { "a", 0 } },
				    two[] = { { "", 0 }, { "a", 1 } };

	ck_assert(queue_route_null(null, 1) && queue_route_null(dot, 1));
	ck_assert(!queue_route_null(one, 1) && !queue_route_null(two, 2) && !queue_route_null(null, 0));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("queue_route");
	TCase *tc = tcase_create("route");
	SRunner *runner;
	int failed;

	tcase_add_test(tc, pauses_grow_up_to_the_most);
	tcase_add_test(tc, by_preference_and_chance);
	tcase_add_test(tc, our_own_name);
	tcase_add_test(tc, null_mx);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
