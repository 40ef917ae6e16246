// SPDX-License-Identifier: GPL-2.0-or-later
#include <sys/wait.h>
#include <unistd.h>

#include "porcupined/node/cpu.h"
#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/clock.h"

#define WORK_NS UINT64_C(100000000)

static uint64_t children_ns(void)
{
	const uint64_t own = keel_clock_ns(CLOCK_PROCESS_CPUTIME_ID);

	return node_cpu_ns() - own;
}

START_TEST(a_child_counts_also_after_its_end)
{
	struct node_cpu_child child = { 0 };
	const pid_t pid = fork();
	siginfo_t ended;

	if (!pid) {
		while (keel_clock_ns(CLOCK_PROCESS_CPUTIME_ID) < WORK_NS)
			continue;
		_exit(0);
	}
	node_cpu_add(&child, pid);
	ck_assert_int_eq(waitid(P_PID, (id_t)pid, &ended, WEXITED | WNOWAIT), 0);
	ck_assert_uint_ge(children_ns(), WORK_NS);
	node_cpu_remove(&child);
	ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
	node_cpu_remove(&child);
	ck_assert_uint_ge(children_ns(), WORK_NS);
	ck_assert_uint_lt(children_ns(), 2 * WORK_NS);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("cpu");

	tcase_add_test(tc, a_child_counts_also_after_its_end);
	return suite_run("node_cpu", tc);
}
