// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/heap.h"

#include <malloc.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/unit/keel/suite.h"

#define PROCESSES 50
#define BUFFER_SIZE (1u << 20)
#define GAP_SIZE ((2u << 20) + 8)

static atomic_int started;
/* A sanitizer's heap has no gaps, so a test can simulate one that has gaps_left of them and nothing beyond. */
static bool is_simulated;
static unsigned gaps_left;

void *__real_malloc(size_t size);
void *__wrap_malloc(size_t size);
int __real_mallopt(int parameter, int value);
int __wrap_mallopt(int parameter, int value);
size_t __real_malloc_usable_size(void *block);
size_t __wrap_malloc_usable_size(void *block);

void *__wrap_malloc(size_t size)
{
	if (!is_simulated)
		return __real_malloc(size);
	if (!gaps_left)
		return NULL;
	gaps_left--;
	return __real_malloc(size);
}

int __wrap_mallopt(int parameter, int value)
{
	return is_simulated ? 1 : __real_mallopt(parameter, value);
}

size_t __wrap_malloc_usable_size(void *block)
{
	return is_simulated ? GAP_SIZE : __real_malloc_usable_size(block);
}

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

static void *buffer_use(void *arg)
{
	void *volatile buffer = malloc(BUFFER_SIZE);

	free(buffer);
	for (int i = 0; i < 60; i++)
		keel_heap_thread_tick();
	return NULL;
}

START_TEST(a_thread_returns_the_end_of_its_arena)
{
	const size_t before = mallinfo2().arena;
	pthread_t thread;

	keel_heap_init();
	ck_assert_int_eq(pthread_create(&thread, NULL, buffer_use, NULL), 0);
	pthread_join(thread, NULL);
	ck_assert_uint_lt(mallinfo2().arena, before + BUFFER_SIZE / 2);
}
END_TEST

START_TEST(no_gaps_are_filled_without_init)
{
	struct keel_heap_gaps gaps;

	keel_heap_gaps_fill(&gaps);
	ck_assert_uint_eq(gaps.count, 0);
}
END_TEST

START_TEST(a_fill_that_exhausts_memory_returns_all_of_it)
{
	struct keel_heap_gaps gaps;

	is_simulated = true;
	gaps_left = 3;
	keel_heap_init();
	keel_heap_gaps_fill(&gaps);
	is_simulated = false;
	ck_assert_uint_eq(gaps_left, 0);
	ck_assert_uint_eq(gaps.count, 0);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("heap");

	tcase_add_test(tc, two_threads_may_do_the_first_trim);
	tcase_add_test(tc, no_gaps_are_filled_without_init);
	tcase_add_test(tc, a_thread_returns_the_end_of_its_arena);
	tcase_add_test(tc, a_fill_that_exhausts_memory_returns_all_of_it);
	return suite_run("keel_heap", tc);
}
