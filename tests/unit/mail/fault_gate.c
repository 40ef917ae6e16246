// SPDX-License-Identifier: GPL-2.0-or-later
#include <check.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "porcupined/mail/fault_gate.h"

static long major_faults;

int __wrap_getrusage(int who, struct rusage *usage);

int __wrap_getrusage(int who, struct rusage *usage)
{
	ck_assert_int_eq(who, RUSAGE_THREAD);
	*usage = (struct rusage){ .ru_majflt = major_faults };
	return 0;
}

/* Runs work that takes that long and has that many faults. Returns whether the gate is open afterwards. */
static bool work_run(struct fault_gate *gate, uint64_t *now, uint64_t duration, long faults)
{
	const uint64_t start = *now;

	ck_assert(fault_gate_enter(gate, start));
	major_faults += faults;
	*now += duration;
	fault_gate_leave(gate, start, *now);
	return fault_gate_enter(gate, *now);
}

START_TEST(only_slow_work_with_a_fault_closes_the_gate)
{
	struct fault_gate gate = { 0 };
	uint64_t now = 1000000;

	major_faults = 7;
	ck_assert(work_run(&gate, &now, FAULT_GATE_SLOW_US, 0));
	ck_assert(work_run(&gate, &now, FAULT_GATE_SLOW_US - 1, 1));
	now += FAULT_GATE_SAMPLE_US;
	ck_assert(work_run(&gate, &now, FAULT_GATE_SLOW_US, 0));
	ck_assert(!work_run(&gate, &now, FAULT_GATE_SLOW_US, 1));
	now += FAULT_GATE_CLOSED_US;
	ck_assert(!fault_gate_enter(&gate, now - 1));
	ck_assert(work_run(&gate, &now, FAULT_GATE_SLOW_US, 0));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("mail_fault_gate");
	TCase *tc = tcase_create("mail_fault_gate");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_add_test(tc, only_slow_work_with_a_fault_closes_the_gate);
	suite_add_tcase(suite, tc);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
