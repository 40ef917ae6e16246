// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/workqueue.h"

#include <errno.h>
#include <glob.h>
#include <unistd.h>

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/thread.h"

#define LIMIT 2
#define ITEMS 12
#define AWAIT(condition) \
	while (!(condition)) \
	usleep(1000)

struct item {
	struct keel_work work;
	atomic_uint runs, inside, requested, seen;
	atomic_bool blocks;
	struct item *next;
	pthread_t thread;
};

static struct keel_workqueue *queue;
static struct item items[ITEMS];

static atomic_bool threads_refused;

typeof(pthread_create) __real_pthread_create, __wrap_pthread_create;

int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *arg), void *arg)
{
	return threads_refused ? EAGAIN : __real_pthread_create(thread, attributes, run, arg);
}

static void item_run(struct keel_work *work)
{
	struct item *item = KEEL_CONTAINER_OF(work, struct item, work);

	if (item->inside++)
		abort();
	item->thread = pthread_self();
	item->seen = item->requested;
	AWAIT(!item->blocks);
	item->inside--;
	item->runs++;
	if (item->next)
		keel_work_queue_next(&item->next->work);
}

static size_t threads_count(void)
{
	glob_t found;
	size_t count;

	ck_assert(!glob("/proc/self/task/*", 0, NULL, &found));
	count = found.gl_pathc;
	globfree(&found);
	return count;
}

static void setup(void)
{
	ck_assert_int_eq(keel_workqueue_new("test", LIMIT, &queue), 0);
	for (unsigned i = 0; i < ITEMS; i++)
		items[i] = (struct item){ .work = { queue, item_run } };
}

static void teardown(void)
{
	for (unsigned i = 0; i < ITEMS; i++)
		keel_work_stop(&items[i].work);
	keel_workqueue_free(&queue);
}

START_TEST(no_request_is_lost_and_runs_do_not_overlap)
{
	for (unsigned i = 0; i < 20000; i++) {
		items[i % 3].requested++;
		keel_work_queue(&items[i % 3].work);
	}
	for (unsigned i = 0; i < 3; i++)
		AWAIT(items[i].seen == items[i].requested);
}
END_TEST

START_TEST(blocked_items_stop_no_other_and_their_threads_end)
{
	const size_t before = threads_count();

	items[0].work.class = _i;
	for (unsigned i = 1; i < ITEMS; i++) {
		items[i].work.class = _i;
		items[i].blocks = true;
		keel_work_queue(&items[i].work);
	}
	keel_work_queue(&items[0].work);
	AWAIT(items[0].runs);
	for (unsigned i = 1; i < ITEMS; i++)
		items[i].blocks = false;
	AWAIT(threads_count() <= before + (size_t)KEEL_WORK_CLASSES * LIMIT);
}
END_TEST

START_TEST(items_above_the_limit_wait)
{
	const uint64_t began = keel_clock_ms(CLOCK_MONOTONIC);

	for (unsigned i = 0; i <= LIMIT; i++) {
		items[i].work.class = KEEL_WORK_BACKGROUND;
		items[i].blocks = i < LIMIT;
		keel_work_queue(&items[i].work);
	}
	AWAIT(items[LIMIT].runs);
	ck_assert_uint_ge(keel_clock_ms(CLOCK_MONOTONIC) - began, 200);
	for (unsigned i = 0; i < LIMIT; i++)
		items[i].blocks = false;
}
END_TEST

START_TEST(the_earliest_timer_counts)
{
	const uint64_t began = keel_clock_ms(CLOCK_MONOTONIC);

	keel_work_queue_after(&items[1].work, 3600000);
	keel_work_queue_after(&items[0].work, 3600000);
	keel_work_queue_after(&items[0].work, 40);
	keel_work_queue_after(&items[0].work, 3600000);
	AWAIT(items[0].runs);
	ck_assert_uint_ge(keel_clock_ms(CLOCK_MONOTONIC) - began, 30);
	ck_assert_uint_eq(items[1].runs, 0);
}
END_TEST

START_TEST(the_next_item_takes_the_same_thread)
{
	items[0].next = &items[1];
	keel_work_queue(&items[0].work);
	AWAIT(items[1].runs);
	ck_assert(pthread_equal(items[0].thread, items[1].thread));
}
END_TEST

START_TEST(work_runs_when_no_thread_can_start)
{
	threads_refused = true;
	for (unsigned i = 0; i < ITEMS; i++)
		keel_work_queue(&items[i].work);
	for (unsigned i = 0; i < ITEMS; i++)
		AWAIT(items[i].runs);
	threads_refused = false;
}
END_TEST

static void *unblock_run(void *arg)
{
	usleep(20000);
	items[0].blocks = false;
	return NULL;
}

START_TEST(a_stop_waits_for_the_run_and_allows_no_other)
{
	pthread_t thread;

	items[0].blocks = true;
	keel_work_queue(&items[0].work);
	AWAIT(items[0].inside);
	ck_assert(!keel_thread_start(&thread, "unblock", unblock_run, NULL));
	keel_work_stop(&items[0].work);
	ck_assert_uint_eq(items[0].runs, 1);
	pthread_join(thread, NULL);
	keel_work_queue(&items[0].work);
	keel_work_queue(&items[1].work);
	AWAIT(items[1].runs);
	keel_work_stop(&items[0].work);
	ck_assert_uint_eq(items[0].runs, 1);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("workqueue");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, no_request_is_lost_and_runs_do_not_overlap);
	tcase_add_loop_test(tc, blocked_items_stop_no_other_and_their_threads_end, 0, KEEL_WORK_CLASSES);
	tcase_add_test(tc, items_above_the_limit_wait);
	tcase_add_test(tc, the_earliest_timer_counts);
	tcase_add_test(tc, the_next_item_takes_the_same_thread);
	tcase_add_test(tc, work_runs_when_no_thread_can_start);
	tcase_add_test(tc, a_stop_waits_for_the_run_and_allows_no_other);
	return suite_run("keel_workqueue", tc);
}
