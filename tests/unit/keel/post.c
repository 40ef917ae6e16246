// SPDX-License-Identifier: GPL-2.0-or-later
/* The system calls of a post. worker.c tests the order of posts. */
#include "tools/lib/keel/post.h"

#include <event2/event.h>
#include <stdbool.h>
#include <unistd.h>

#include "tests/unit/keel/suite.h"

static struct event_base *base;
static struct keel_post_box *box;
static unsigned reads, writes, runs;

typeof(read) __real_read, __wrap_read;
typeof(write) __real_write, __wrap_write;

ssize_t __wrap_read(int fd, void *data, size_t len)
{
	reads++;
	return __real_read(fd, data, len);
}

ssize_t __wrap_write(int fd, const void *data, size_t len)
{
	writes++;
	return __real_write(fd, data, len);
}

static void post_count(struct keel_post *post)
{
	runs++;
}

static void post_repeat(struct keel_post *post)
{
	post->run = post_count;
	keel_post_send(box, post);
}

static void box_open(bool edge)
{
	struct event_config *config = event_config_new();

	if (!edge)
		event_config_avoid_method(config, "epoll");
	base = event_base_new_with_config(config);
	event_config_free(config);
	ck_assert_int_eq(keel_post_box_new(base, &box), 0);
}

static void box_close(void)
{
	keel_post_box_claim(NULL);
	keel_post_box_free(&box);
	event_base_free(base);
}

/* With _i, the base has edge-triggered events. Without them, an unread counter would keep it awake. */
START_TEST(each_post_wakes_the_base_once)
{
	struct keel_post post = { .run = post_count };

	box_open(_i);
	for (unsigned i = 1; i <= 3; i++) {
		keel_post_send(box, &post);
		event_base_loop(base, EVLOOP_ONCE);
		ck_assert_uint_eq(runs, i);
	}
	event_base_loop(base, EVLOOP_NONBLOCK);
	ck_assert_uint_eq(reads, _i ? 0 : 3);
	box_close();
}
END_TEST

START_TEST(the_owner_posts_without_a_write)
{
	struct keel_post post = { .run = post_repeat };

	box_open(_i);
	keel_post_box_claim(box);
	keel_post_send(box, &post);
	event_base_loop(base, EVLOOP_ONCE);
	ck_assert_uint_eq(runs, 1);
	ck_assert_uint_eq(writes, 0);
	box_close();
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("post");

	tcase_add_loop_test(tc, each_post_wakes_the_base_once, 0, 2);
	tcase_add_loop_test(tc, the_owner_posts_without_a_write, 0, 2);
	return suite_run("keel_post", tc);
}
