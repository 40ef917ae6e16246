// SPDX-License-Identifier: GPL-2.0-or-later
#include <check.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "porcupined/serve/fault_gate.h"

static long major_faults;

int __wrap_getrusage(int who, struct rusage *usage);

int __wrap_getrusage(int who, struct rusage *usage)
{
	ck_assert_int_eq(who, RUSAGE_THREAD);
	*usage = (struct rusage){ .ru_majflt = major_faults };
	return 0;
}

START_TEST(only_slow_work_with_a_fault_closes_the_gate)
{
	struct fault_gate gate = { 0 };
	uint64_t now = 5000;

	fault_gate_report(&gate, 0, now);
	ck_assert(fault_gate_is_open(&gate, now));
	major_faults++;
	fault_gate_report(&gate, now - FAULT_GATE_SLOW_US + 1, now);
	ck_assert(fault_gate_is_open(&gate, now));
	fault_gate_report(&gate, now - FAULT_GATE_SLOW_US, now);
	now += FAULT_GATE_CLOSED_US;
	ck_assert(!fault_gate_is_open(&gate, now - 1));
	ck_assert(fault_gate_is_open(&gate, now));
	fault_gate_report(&gate, 0, now);
	ck_assert(fault_gate_is_open(&gate, now));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("serve_fault_gate");
	TCase *tc = tcase_create("serve_fault_gate");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_add_test(tc, only_slow_work_with_a_fault_closes_the_gate);
	suite_add_tcase(suite, tc);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
