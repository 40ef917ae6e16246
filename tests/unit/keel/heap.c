// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/heap.h"

#include <pthread.h>
#include <stdatomic.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/unit/keel/suite.h"

#define PROCESSES 50

static atomic_int started;

static void *trim_with_the_other(void *arg)
{
	started++;
	while (started < 2)
		;
	keel_heap_trim();
	return NULL;
}

static void process_run(void)
{
	pthread_t thread;

	if (pthread_create(&thread, NULL, trim_with_the_other, NULL))
		_exit(EXIT_FAILURE);
	trim_with_the_other(NULL);
	pthread_join(thread, NULL);
	_exit(EXIT_SUCCESS);
}

START_TEST(two_threads_may_do_the_first_trim)
{
	for (int i = 0; i < PROCESSES; i++) {
		const pid_t pid = fork();
		int status;

		if (!pid)
			process_run();
		ck_assert_int_eq(waitpid(pid, &status, 0), pid);
		ck_assert_int_eq(status, 0);
	}
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("heap");

	tcase_add_test(tc, two_threads_may_do_the_first_trim);
	return suite_run("keel_heap", tc);
}
