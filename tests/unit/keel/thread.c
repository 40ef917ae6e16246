// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/thread.h"

#include <errno.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/parallel.h"

struct self {
	char name[KEEL_THREAD_NAME_SIZE];
	size_t stack_size;
};

static void *self_describe(void *arg)
{
	struct self *self = arg;
	pthread_attr_t attributes;

	pthread_getname_np(pthread_self(), self->name, sizeof(self->name));
	pthread_getattr_np(pthread_self(), &attributes);
	pthread_attr_getstacksize(&attributes, &self->stack_size);
	pthread_attr_destroy(&attributes);
	return self;
}

START_TEST(name_is_copied_and_cut)
{
	char name[] = "0123456789abcdefgh";
	struct self self;
	pthread_t thread;
	void *result;

	ck_assert_int_eq(keel_thread_start(&thread, name, self_describe, &self), 0);
	name[0] = '\0';
	pthread_join(thread, &result);
	ck_assert_ptr_eq(result, &self);
	ck_assert_str_eq(self.name, "0123456789abcde");
}
END_TEST

START_TEST(stack_has_the_size)
{
	struct self self;
	pthread_t thread;

	ck_assert_int_eq(keel_thread_start_sized(&thread, "tiny", 1, self_describe, &self), -EINVAL);
	ck_assert_int_eq(keel_thread_start_sized(&thread, "sized", 3u << 20, self_describe, &self), 0);
	pthread_join(thread, NULL);
	ck_assert_uint_eq(self.stack_size, 3u << 20);
}
END_TEST

START_TEST(completion_may_end_before_the_wait)
{
	struct keel_completion completion;

	keel_completion_init(&completion);
	keel_completion_end(&completion, -EIO);
	ck_assert_int_eq(keel_completion_wait(&completion), -EIO);
}
END_TEST

static pthread_t waiter;

static void signal_ignore(int number)
{
}

static void *waiter_interrupt(void *completion)
{
	for (int i = 0; i < 20; i++) {
		pthread_kill(waiter, SIGUSR1);
		usleep(1000); /* lets the waiter block again */
	}
	keel_completion_end(completion, -ENOSPC);
	return NULL;
}

START_TEST(completion_outlasts_signals)
{
	struct keel_completion completion = { .error = 0 };
	pthread_t thread;

	sigaction(SIGUSR1, &(struct sigaction){ .sa_handler = signal_ignore }, NULL);
	waiter = pthread_self();
	keel_completion_init(&completion);
	ck_assert_int_eq(keel_thread_start(&thread, "interrupter", waiter_interrupt, &completion), 0);
	ck_assert_int_eq(keel_completion_wait(&completion), -ENOSPC);
	pthread_join(thread, NULL);
}
END_TEST

static void *owner_use(void *arg)
{
	const struct keel_owner *owner = arg;

	keel_owner_check(owner);
	return NULL;
}

static void *owner_claim(void *owner)
{
	keel_owner_claim(owner);
	return NULL;
}

static void *owner_release(void *owner)
{
	keel_owner_release(owner);
	return NULL;
}

static void run_elsewhere(void *(*run)(void *arg), struct keel_owner *owner)
{
	pthread_t thread;

	ck_assert_int_eq(keel_thread_start(&thread, "other", run, owner), 0);
	pthread_join(thread, NULL);
}

START_TEST(any_thread_passes_while_unclaimed)
{
	struct keel_owner owner = { 0 };

	run_elsewhere(owner_use, &owner);
	keel_owner_claim(&owner);
	keel_owner_check(&owner);
	keel_owner_release(&owner);
	run_elsewhere(owner_use, &owner);
}
END_TEST

START_TEST(other_thread_aborts_while_claimed)
{
	void *(*const intrusions[])(void *owner) = { owner_use, owner_claim, owner_release };
	struct keel_owner owner = { 0 };

	setrlimit(RLIMIT_CORE, &(struct rlimit){ 0 });
	keel_owner_claim(&owner);
	run_elsewhere(intrusions[_i], &owner);
}
END_TEST

struct visits {
	pthread_barrier_t together;
	atomic_int counts[1000];
	size_t failing;
};

static int index_visit(void *arg, size_t i)
{
	struct visits *visits = arg;

	if (i <= KEEL_PARALLEL_THREADS_MAX)
		pthread_barrier_wait(&visits->together);
	visits->counts[i]++;
	return i >= visits->failing ? -EIO : 0;
}

START_TEST(parallel_loop_visits_each_index_until_a_failure)
{
	struct visits visits = { .failing = _i ? 500 : 1000 };

	pthread_barrier_init(&visits.together, NULL, KEEL_PARALLEL_THREADS_MAX + 1);
	ck_assert_int_eq(keel_parallel_for("loop", SIZE_MAX, 1000, index_visit, &visits), _i ? -EIO : 0);
	for (size_t i = 0; i < visits.failing; i++)
		ck_assert_int_eq(visits.counts[i], 1);
	for (size_t i = visits.failing + KEEL_PARALLEL_THREADS_MAX + 1; i < 1000; i++)
		ck_assert_int_eq(visits.counts[i], 0);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("thread");

	tcase_add_test(tc, name_is_copied_and_cut);
	tcase_add_test(tc, stack_has_the_size);
	tcase_add_test(tc, completion_may_end_before_the_wait);
	tcase_add_test(tc, completion_outlasts_signals);
	tcase_add_test(tc, any_thread_passes_while_unclaimed);
	tcase_add_loop_test_raise_signal(tc, other_thread_aborts_while_claimed, SIGABRT, 0, 3);
	tcase_add_loop_test(tc, parallel_loop_visits_each_index_until_a_failure, 0, 2);
	return suite_run("keel_thread", tc);
}
