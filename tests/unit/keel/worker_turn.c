// SPDX-License-Identifier: GPL-2.0-or-later
/* Turns in a worker pool. A job that waits for another one here ends only if the pool gives that one its turn. */
#include <dirent.h>
#include <event2/event.h>
#include <event2/thread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <unistd.h>

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/stall.h"
#include "tools/lib/keel/worker.h"

#define SLOTS 4
#define TASKS 400

struct task {
	struct keel_worker_job job;
	_Atomic unsigned started; /* its place among the starts, from 1 on */
	bool done;
};

static struct event_base *base;
static struct keel_post_box *box;
static struct keel_worker_pool *pool;
static struct task tasks[TASKS];
static size_t n_tasks;
static _Atomic unsigned starts;
static sem_t entered, gate;

static void setup(void)
{
	evthread_use_pthreads();
	base = event_base_new();
	ck_assert_int_eq(keel_post_box_new(base, &box), 0);
	ck_assert_int_eq(keel_worker_pool_new(SLOTS, &pool), 0);
	sem_init(&entered, 0, 0);
	sem_init(&gate, 0, 0);
}

static void teardown(void)
{
	for (size_t i = 0; i < n_tasks; i++)
		sem_post(&gate);
	keel_worker_pool_free(&pool);
	keel_post_box_free(&box);
	for (size_t i = 0; i < n_tasks; i++)
		ck_assert(tasks[i].done);
	event_base_free(base);
	libevent_global_shutdown();
}

static void run_short(struct keel_worker_job *job)
{
	KEEL_CONTAINER_OF(job, struct task, job)->started = ++starts;
}

/* Keeps its slot until the gate opens. */
static void run_blocked(struct keel_worker_job *job)
{
	run_short(job);
	sem_post(&entered);
	sem_wait(&gate);
}

/* Ends only with the pool. */
static void run_endless(struct keel_worker_job *job)
{
	run_short(job);
	sem_post(&entered);
	while (keel_worker_yield())
		usleep(500);
}

static void run_away(struct keel_worker_job *job)
{
	keel_worker_wait_begin();
	run_blocked(job);
	keel_worker_wait_end();
}

static void task_done(struct keel_worker_job *job)
{
	KEEL_CONTAINER_OF(job, struct task, job)->done = true;
}

static struct task *submit(uint64_t owner, enum keel_worker_kind kind, void (*run)(struct keel_worker_job *job))
{
	struct task *task = &tasks[n_tasks++];

	task->job = (struct keel_worker_job){ .run = run, .done = task_done, .back = box, .owner = owner };
	keel_worker_submit(pool, kind, &task->job);
	return task;
}

static void task_wait(const struct task *task)
{
	while (!task->done)
		event_base_loop(base, EVLOOP_ONCE);
}

static void entries_wait(unsigned n)
{
	while (n--)
		sem_wait(&entered);
}

/* Each queue that can use a slot gets about as many turns meanwhile. */
static void rounds_wait(unsigned n)
{
	while (--n)
		submit(9, KEEL_WORKER_QUICK, run_short);
	task_wait(submit(9, KEEL_WORKER_QUICK, run_short));
}

START_TEST(one_owner_leaves_a_slot)
{
	for (int i = 0; i < 20; i++)
		submit(1, KEEL_WORKER_QUICK, run_blocked);
	entries_wait(SLOTS - 1);
	task_wait(submit(2, KEEL_WORKER_QUICK, run_short));
	ck_assert_uint_eq(keel_worker_waiting(pool, KEEL_WORKER_QUICK), 20 - (SLOTS - 1));
}
END_TEST

START_TEST(long_jobs_of_many_owners_give_way)
{
	for (uint64_t i = 0; i < 200; i++)
		submit(1 + i % 5, KEEL_WORKER_QUICK, run_endless);
	entries_wait(5 * 16);
	for (int kind = 0; kind < KEEL_WORKER_KINDS; kind++)
		task_wait(submit(9, (enum keel_worker_kind)kind, run_short));
	rounds_wait(40);
	/* An owner's paused jobs are bounded, and with them its threads. */
	ck_assert_uint_ge(keel_worker_waiting(pool, KEEL_WORKER_QUICK), 200 - 5 * (16 + SLOTS));
}
END_TEST

START_TEST(an_owners_short_job_passes_its_long_ones)
{
	for (int i = 0; i < 8; i++)
		submit(1, KEEL_WORKER_QUICK, run_endless);
	task_wait(submit(1, KEEL_WORKER_QUICK, run_short));
	ck_assert(!tasks[0].done);
}
END_TEST

START_TEST(waiting_jobs_of_one_owner_leave_spare_threads)
{
	for (int i = 0; i < 300; i++)
		submit(1, KEEL_WORKER_QUICK, run_away);
	entries_wait(64);
	rounds_wait(10);
	ck_assert_uint_eq(keel_worker_waiting(pool, KEEL_WORKER_QUICK), 300 - 64);
}
END_TEST

static size_t threads_count(void)
{
	DIR *directory = opendir("/proc/self/task");
	size_t n = 0;

	ck_assert_ptr_nonnull(directory);
	for (const struct dirent *entry; (entry = readdir(directory));)
		n += *entry->d_name != '.';
	closedir(directory);
	return n;
}

static void burst_run(void)
{
	const size_t first = n_tasks;

	for (int i = 0; i < 40; i++)
		submit(1, KEEL_WORKER_QUICK, run_away);
	entries_wait(40);
	for (int i = 0; i < 40; i++)
		sem_post(&gate);
	for (size_t i = first; i < n_tasks; i++)
		task_wait(&tasks[i]);
}

START_TEST(spare_threads_end_after_a_burst)
{
	const size_t before = threads_count();

	burst_run();
	while (threads_count() > before)
		usleep(100000);
	ck_assert_uint_eq(threads_count(), before);
	burst_run();
}
END_TEST

/* One slot serves a backlog of one kind, and then a single job of another kind or owner. */
START_TEST(a_backlog_does_not_delay_others)
{
	static const enum keel_worker_kind kinds[][2] = {
		{ KEEL_WORKER_QUICK, KEEL_WORKER_QUICK }, { KEEL_WORKER_QUICK, KEEL_WORKER_SLOW },
		{ KEEL_WORKER_SLOW, KEEL_WORKER_SLOW },   { KEEL_WORKER_SLOW, KEEL_WORKER_CONTROL },
		{ KEEL_WORKER_SLOW, KEEL_WORKER_QUICK },
	};
	const bool many_owners = kinds[_i][0] != kinds[_i][1];
	const struct task *single;

	for (int i = 0; i < SLOTS; i++)
		submit(0, KEEL_WORKER_QUICK, run_blocked);
	entries_wait(SLOTS);
	for (uint64_t i = 0; i < 100; i++)
		submit(many_owners ? 2 + i : 2, kinds[_i][0], run_short);
	single = submit(1, kinds[_i][1], run_short);
	sem_post(&gate);
	task_wait(single);
	ck_assert_uint_le(single->started, SLOTS + 3);
}
END_TEST

/* ---- jobs that hang; the calls follow each other at once, so each counts as a second of sleep ---- */

static bool stall_is_found(unsigned calls, unsigned seconds)
{
	pthread_t thread;

	while (calls--) {
		if (keel_worker_find_stalled(pool, seconds, &thread))
			return true;
		usleep(100);
	}
	return false;
}

static void run_asking(struct keel_worker_job *job)
{
	keel_worker_set_blocked(true);
	run_blocked(job);
	keel_worker_set_blocked(false);
}

static void run_spinning(struct keel_worker_job *job)
{
	sem_post(&entered);
	while (sem_trywait(&gate))
		;
}

/* Sleeps at the gate after each yield. */
static void run_stepping(struct keel_worker_job *job)
{
	for (int i = 0; i < 20; i++) {
		keel_worker_yield();
		run_blocked(job);
	}
}

START_TEST(only_a_job_that_sleeps_without_a_reason_hangs)
{
	submit(1, KEEL_WORKER_QUICK, run_away);
	submit(1, KEEL_WORKER_QUICK, run_asking);
	entries_wait(2);
	ck_assert(!stall_is_found(100, 10));
	submit(1, KEEL_WORKER_QUICK, run_blocked);
	entries_wait(1);
	ck_assert(!stall_is_found(10, 10));
	while (!stall_is_found(1, 10))
		;
}
END_TEST

START_TEST(a_job_that_spins_hangs)
{
	submit(1, KEEL_WORKER_QUICK, run_spinning);
	entries_wait(1);
	while (!stall_is_found(1, 1))
		usleep(100000);
}
END_TEST

START_TEST(a_job_that_yields_does_not_hang)
{
	submit(1, KEEL_WORKER_QUICK, run_stepping);
	for (int i = 0; i < 20; i++) {
		entries_wait(1);
		ck_assert(!stall_is_found(5, 5));
		sem_post(&gate);
	}
}
END_TEST

/* Returns the number of the sample that finds a hang, for a thread that gets that much CPU time in each. */
static unsigned stall_samples(uint64_t cpu_ns)
{
	struct keel_stall stall = { 0 };
	unsigned n = 1;

	while (!keel_stall_update(&stall, (struct keel_stall_sample){ .cpu_ns = n * cpu_ns }, 60))
		n++;
	return n;
}

START_TEST(neither_a_slow_machine_nor_a_pause_hastens_the_verdict)
{
	ck_assert_uint_eq(stall_samples(0), 60);
	ck_assert_uint_eq(stall_samples(KEEL_STALL_SAMPLE_NS), 60);
	ck_assert_uint_eq(stall_samples(KEEL_STALL_SAMPLE_NS / 20), 20 * 60);
	ck_assert_uint_eq(stall_samples(KEEL_STALL_SAMPLE_NS * 3600), 60);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, one_owner_leaves_a_slot);
	tcase_add_test(tc, long_jobs_of_many_owners_give_way);
	tcase_add_test(tc, an_owners_short_job_passes_its_long_ones);
	tcase_add_test(tc, waiting_jobs_of_one_owner_leave_spare_threads);
	tcase_add_test(tc, spare_threads_end_after_a_burst);
	tcase_add_loop_test(tc, a_backlog_does_not_delay_others, 0, 5);
	tcase_add_test(tc, only_a_job_that_sleeps_without_a_reason_hangs);
	tcase_add_test(tc, a_job_that_spins_hangs);
	tcase_add_test(tc, a_job_that_yields_does_not_hang);
	tcase_add_test(tc, neither_a_slow_machine_nor_a_pause_hastens_the_verdict);
	return suite_run("worker_turn", tc);
}
