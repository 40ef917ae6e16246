// SPDX-License-Identifier: GPL-2.0-or-later
/* The scrub's pace over a whole pass of 2 TB in 14 days, minute by minute. */
#include "porcupined/jobs/scrub_pace.h"

#include <check.h>

#define TOTAL UINT64_C(2000000000000)
#define DAY UINT64_C(86400)

static const struct {
	uint64_t busy_from, busy_until; /* seconds of each day */
	uint64_t outage;                /* seconds at the beginning */
	uint64_t busy_percent_max;      /* of the bytes are read while clients read */
} days[] = {
	{ 0, 0, 0, 0 },
	{ 0, DAY, 0, 100 },
	{ DAY / 2, DAY, 0, 1 },
	{ 0, DAY, 4 * DAY, 100 },
};

START_TEST(a_pass_ends_in_its_period_and_yields_to_clients)
{
	struct scrub_pace pace = { .period = 14 * DAY, .elapsed = days[_i].outage, .total = TOTAL };
	uint64_t busy_bytes = 0;

	for (; pace.done < TOTAL; pace.elapsed += 60) {
		uint64_t rate;

		pace.busy = pace.elapsed % DAY >= days[_i].busy_from && pace.elapsed % DAY < days[_i].busy_until;
		rate = scrub_pace_rate(&pace);
		ck_assert_uint_le(rate, 4000000);
		pace.done += 60 * rate;
		busy_bytes += pace.busy ? 60 * rate : 0;
		ck_assert_uint_lt(pace.elapsed, pace.period);
	}
	ck_assert_uint_le(busy_bytes * 100 / pace.done, days[_i].busy_percent_max);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("scrub pace");
	TCase *cases = tcase_create("pace");
	SRunner *runner;
	int failed;

	tcase_add_loop_test(cases, a_pass_ends_in_its_period_and_yields_to_clients, 0, sizeof(days) / sizeof(*days));
	suite_add_tcase(suite, cases);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
