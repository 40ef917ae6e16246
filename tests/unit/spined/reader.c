// SPDX-License-Identifier: GPL-2.0-or-later
/* The loader process under the real seccomp filter. The other steps of confine() need root, and are left out. */
#include "daemons/spined/reader.h"

#include <check.h>
#include <event2/event.h>
#include <linux/futex.h>
#include <stdlib.h>
#include <sys/wait.h>

#define confine confine_as_root
#include "daemons/spined/confinement.c" /* NOLINT(bugprone-suspicious-include): filter_calls() is static */
#undef confine

int confine(struct keel_buffer *error);

int confine(struct keel_buffer *error)
{
	return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) ? -errno : filter_calls();
}

static bool load_hangs;

static int number_compare(const void *a, const void *b)
{
	return *(const int *)a - *(const int *)b;
}

/* Stands for a libbpf that sorts the symbols of a large object, then needs a system call that the filter forbids. */
void object_load(const struct object_order *order, struct object_answer *answer, int *fds)
{
	static int symbols[1024];

	if (load_hangs)
		syscall(SYS_futex, symbols, FUTEX_WAIT, 0, NULL);
	qsort(symbols, KEEL_COUNT(symbols), sizeof(*symbols), number_compare);
	syscall(SYS_getppid);
}

static void answer_copy(const struct object_answer *answer, const int *fds, struct keel_buffer *error, void *arg)
{
	ck_assert_msg(answer, "%s", keel_buffer_text(error));
	*(struct object_answer *)arg = *answer;
}

START_TEST(error_names_the_forbidden_call)
{
	static const struct object_map maps[1];
	static struct object_answer answer;
	const struct object_order order = { .old = maps };
	struct event_base *base = event_base_new();
	struct reader *reader;

	ck_assert_int_eq(reader_start(base, &order, 300, answer_copy, &answer, &reader), 0);
	event_base_dispatch(base);
	event_base_free(base);
	ck_assert_int_eq(answer.status, -EPERM);
	ck_assert_str_eq(answer.said, "the object reader was killed for a forbidden system call: getppid");
}
END_TEST

static void error_copy(const struct object_answer *answer, const int *fds, struct keel_buffer *error, void *arg)
{
	ck_assert_ptr_null(answer);
	keel_buffer_puts(arg, keel_buffer_text(error));
}

START_TEST(load_time_ends_a_load)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	static const struct object_map maps[1];
	const struct object_order order = { .old = maps };
	struct event_base *base = event_base_new();
	struct reader *reader;

	load_hangs = true;
	ck_assert_int_eq(reader_start(base, &order, 1, error_copy, &error, &reader), 0);
	load_hangs = false;
	event_base_dispatch(base);
	event_base_free(base);
	ck_assert_str_eq(keel_buffer_text(&error), "timed out loading the object's programs (load_time)");
	ck_assert_int_eq(waitpid(-1, NULL, WNOHANG), -1);
}
END_TEST

/* A limit on CPU time would cap a larger load_time. */
START_TEST(no_other_limit_ends_a_load)
{
	struct rlimit before, after;
	int status;
	pid_t pid;

	ck_assert_int_eq(getrlimit(RLIMIT_CPU, &before), 0);
	pid = fork();
	if (!pid)
		_exit(limit_resources() || getrlimit(RLIMIT_CPU, &after) || after.rlim_cur != before.rlim_cur);
	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	ck_assert_int_eq(status, 0);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("spined_reader");
	TCase *tcase = tcase_create("reader");
	SRunner *runner;
	int failed;

	tcase_set_timeout(tcase, 0);
	tcase_add_test(tcase, error_names_the_forbidden_call);
	tcase_add_test(tcase, load_time_ends_a_load);
	tcase_add_test(tcase, no_other_limit_ends_a_load);
	suite_add_tcase(suite, tcase);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? 1 : 0;
}
