// SPDX-License-Identifier: GPL-2.0-or-later
/* The loader process under the real seccomp filter. The other steps of confine() need root, and are left out. */
#include "daemons/spined/reader.h"

#include <check.h>
#include <event2/event.h>
#include <stdlib.h>

#define confine confine_as_root
#include "daemons/spined/confinement.c" /* NOLINT(bugprone-suspicious-include): filter_calls() is static */
#undef confine

int confine(struct keel_buffer *error);

int confine(struct keel_buffer *error)
{
	return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) ? -errno : filter_calls();
}

static int number_compare(const void *a, const void *b)
{
	return *(const int *)a - *(const int *)b;
}

/* Stands for a libbpf that sorts the symbols of a large object, then needs a system call that the filter forbids. */
void object_load(const struct object_order *order, struct object_answer *answer, int *fds)
{
	static int symbols[1024];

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

int main(void)
{
	Suite *suite = suite_create("spined_reader");
	TCase *tcase = tcase_create("reader");
	SRunner *runner;
	int failed;

	tcase_set_timeout(tcase, 0);
	tcase_add_test(tcase, error_names_the_forbidden_call);
	suite_add_tcase(suite, tcase);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? 1 : 0;
}
