// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/heap.h"

#include <malloc.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/thread.h"

#define PROCESSES 50
#define BUFFER_SIZE (1u << 20)
#define GAP_SIZE ((2u << 20) + 8)

static atomic_int started;
/* A sanitizer's heap has no gaps, so a test can simulate one that has gaps_left of them and nothing beyond. */
static bool is_simulated;
static unsigned gaps_left;
/* It has no arenas either, so a test can go past it. */
static atomic_bool is_glibc;

void *__libc_malloc(size_t size);
void *__libc_realloc(void *block, size_t size);
void __libc_free(void *block);
int __libc_mallopt(int parameter, int value);
void *__real_realloc(void *block, size_t size);
void *__wrap_realloc(void *block, size_t size);
void __real_free(void *block);
void __wrap_free(void *block);
void *__real_malloc(size_t size);
void *__wrap_malloc(size_t size);
int __real_mallopt(int parameter, int value);
int __wrap_mallopt(int parameter, int value);
size_t __real_malloc_usable_size(void *block);
size_t __wrap_malloc_usable_size(void *block);

void *__wrap_malloc(size_t size)
{
	if (is_glibc)
		return __libc_malloc(size);
	if (!is_simulated)
		return __real_malloc(size);
	if (!gaps_left)
		return NULL;
	gaps_left--;
	return __real_malloc(size);
}

void *__wrap_realloc(void *block, size_t size)
{
	return is_glibc ? __libc_realloc(block, size) : __real_realloc(block, size);
}

void __wrap_free(void *block)
{
	(is_glibc ? __libc_free : __real_free)(block);
}

int __wrap_mallopt(int parameter, int value)
{
	if (is_glibc)
		return __libc_mallopt(parameter, value);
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

static char *_Atomic freed;
static atomic_bool may_end;

static void *buffer_use(void *arg)
{
	char *volatile buffer = malloc(BUFFER_SIZE);
	char *middle = buffer + BUFFER_SIZE / 2;

	for (size_t i = 0; i < BUFFER_SIZE; i++)
		((volatile char *)buffer)[i] = 1;
	free(buffer);
	freed = middle;
	while (!may_end)
		usleep(1000);
	return NULL;
}

static bool page_is_resident(char *at)
{
	unsigned char state = 0;

	ck_assert_int_eq(mincore(at - (uintptr_t)at % (uintptr_t)sysconf(_SC_PAGESIZE), 1, &state), 0);
	return state & 1;
}

/* With _i, the thread has ended. */
START_TEST(a_trim_reaches_the_end_of_another_threads_arena)
{
	bool was_resident, is_resident;
	pthread_t thread;
	int ret;

	may_end = _i;
	is_glibc = true;
	keel_heap_init();
	ret = keel_thread_start(&thread, "user", buffer_use, NULL);
	while (!ret && !freed)
		usleep(1000);
	if (!ret && _i)
		pthread_join(thread, NULL);
	is_glibc = false;
	ck_assert_int_eq(ret, 0);
	was_resident = page_is_resident(freed);
	is_glibc = true;
	keel_heap_trim();
	is_glibc = false;
	is_resident = page_is_resident(freed);
	may_end = true;
	if (!_i)
		pthread_join(thread, NULL);
	ck_assert(was_resident && !is_resident);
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
	tcase_add_loop_test(tc, a_trim_reaches_the_end_of_another_threads_arena, 0, 2);
	tcase_add_test(tc, a_fill_that_exhausts_memory_returns_all_of_it);
	return suite_run("keel_heap", tc);
}
