// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/net/linger.h"

#include <fcntl.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/unit/keel/suite.h"

#define BEGIN 1000

struct pair {
	int ours, peer;
};

static struct event_base *base;
static struct linger_set *linger;

static void set_up(void)
{
	base = event_base_new();
	ck_assert_int_eq(linger_new(base, &linger), 0);
}

static void tear_down(void)
{
	linger_free(&linger);
	event_base_free(base);
}

/* A session that has said its last word. */
static struct pair ended(void)
{
	int fds[2];

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
	ck_assert_int_eq(write(fds[0], "bye", 3), 3);
	linger_close(linger, fds[0], BEGIN);
	return (struct pair){ fds[0], fds[1] };
}

static bool is_open(struct pair pair)
{
	event_base_loop(base, EVLOOP_NONBLOCK);
	return fcntl(pair.ours, F_GETFD) >= 0;
}

static void read_to_the_end(struct pair pair)
{
	char text[8];

	ck_assert_int_eq(read(pair.peer, text, sizeof(text)), 3);
	ck_assert_int_eq(read(pair.peer, text, sizeof(text)), 0);
}

START_TEST(until_the_peer_closes)
{
	const struct pair pair = ended();

	ck_assert_int_eq(write(pair.peer, "more", 4), 4);
	read_to_the_end(pair);
	ck_assert(is_open(pair));
	close(pair.peer);
	ck_assert(!is_open(pair));
}
END_TEST

START_TEST(a_slow_reader_gets_more_time)
{
	const struct pair slow = ended(), quick = ended();

	read_to_the_end(quick);
	linger_tick(linger, BEGIN + LINGER_SECONDS - 1);
	ck_assert(is_open(quick));
	linger_tick(linger, BEGIN + LINGER_SECONDS);
	ck_assert(!is_open(quick));
	linger_tick(linger, BEGIN + LINGER_SECONDS_MOST - 1);
	ck_assert(is_open(slow));
	linger_tick(linger, BEGIN + LINGER_SECONDS_MOST);
	ck_assert(!is_open(slow));
}
END_TEST

START_TEST(a_flood_is_cut_off)
{
	static const char octets[4096];
	const struct pair pair = ended();

	for (size_t sent = 0; sent <= LINGER_OCTETS; sent += sizeof(octets)) {
		ck_assert(is_open(pair));
		ck_assert_int_eq(write(pair.peer, octets, sizeof(octets)), sizeof(octets));
	}
	ck_assert(!is_open(pair));
}
END_TEST

START_TEST(the_oldest_makes_room)
{
	const struct pair first = ended(), second = ended();

	for (int i = 2; i < LINGER_SOCKETS; i++)
		ended();
	ck_assert(is_open(first));
	ended();
	ck_assert(!is_open(first));
	ck_assert(is_open(second));
}
END_TEST

START_TEST(the_end_resets_nobody)
{
	const struct pair pair = ended();

	ck_assert_int_eq(write(pair.peer, "more", 4), 4);
	linger_free(&linger);
	ck_assert(!is_open(pair));
	read_to_the_end(pair);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, set_up, tear_down);
	tcase_add_test(tc, until_the_peer_closes);
	tcase_add_test(tc, a_slow_reader_gets_more_time);
	tcase_add_test(tc, a_flood_is_cut_off);
	tcase_add_test(tc, the_oldest_makes_room);
	tcase_add_test(tc, the_end_resets_nobody);
	return suite_run("linger", tc);
}
