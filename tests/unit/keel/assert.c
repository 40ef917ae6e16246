// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/assert.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/unit/keel/suite.h"

START_TEST(condition_is_evaluated_once)
{
	int count = 0;

	keel_assert(++count);
	ck_assert_int_eq(count, 1);
}
END_TEST

static const int failing_line = __LINE__ + 3;
static void invariant_break(int applied, int committed)
{
	keel_assert(applied <= committed);
}

START_TEST(failure_names_the_place_and_aborts)
{
	char got[512] = "", want[512];
	int ends[2], status;
	pid_t child;

	ck_assert_int_eq(pipe(ends), 0);
	child = fork();
	if (!child) {
		setrlimit(RLIMIT_CORE, &(struct rlimit){ 0 });
		prctl(PR_SET_NAME, "applier");
		dup2(ends[1], STDERR_FILENO);
		invariant_break(2, 1);
		_exit(0);
	}
	close(ends[1]);
	ck_assert_int_eq(waitpid(child, &status, 0), child);
	ck_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
	ck_assert_int_gt(read(ends[0], got, sizeof(got) - 1), 0);
	snprintf(
		want, sizeof(want),
		"keel_assert: assertion failed at %s:%d in invariant_break(), thread \"applier\": applied <= committed\n",
		__FILE__, failing_line);
	ck_assert_str_eq(got, want);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("assert");

	tcase_add_test(tc, condition_is_evaluated_once);
	tcase_add_test(tc, failure_names_the_place_and_aborts);
	return suite_run("keel_assert", tc);
}
