// SPDX-License-Identifier: GPL-2.0-or-later
/* Guessing on a cluster whose frames the test carries. */
#include "porcupined/account/login/guess.h"

#include <stdio.h>

#include "tests/unit/keel/suite.h"

#define NODES 64
#define PER_CLIENT 10
#define PER_ACCOUNT 80

static struct tally *nodes[NODES];
static uint64_t now;
static const char *hash;
static bool trusted;
static struct limits *buckets;
static uint64_t wait_ms;

static void wake(void *arg)
{
	/* frames_carry() visits all nodes. */
}

static void setup(void)
{
	now = 1000;
	hash = "hash";
	trusted = false;
	wait_ms = 0;
	ck_assert_int_eq(limits_new(&buckets), 0);
	for (int i = 0; i < NODES; i++) {
		ck_assert_int_eq(tally_new(&nodes[i]), 0);
		tally_watch(nodes[i], wake, NULL);
	}
}

static void teardown(void)
{
	limits_free(&buckets);
	for (int i = 0; i < NODES; i++)
		tally_free(&nodes[i]);
}

static void frames_carry(void)
{
	for (int from = 0; from < NODES; from++) {
		struct keel_buffer records = { 0 };

		tally_changes_take(nodes[from], &records);
		for (int to = 0; records.len && to < NODES; to++)
			if (to != from)
				tally_merge(nodes[to], records.data, records.len, now);
		keel_buffer_free(&records);
	}
}

/* Password 0 is the right one. */
static enum guess_verdict begin(struct guess *guess, int node, int client, const char *user, int password)
{
	char text[16];
	struct guess_request request = { { PER_CLIENT, PER_ACCOUNT }, .trusted = trusted, user, hash, text };

	request.buckets = buckets;
	request.wait_ms = wait_ms;
	request.client.s6_addr[0] = (uint8_t)client;
	snprintf(text, sizeof(text), "%d", password);
	guess_init(guess, nodes[node % NODES], &request, now);
	return guess_begin(guess, false, now);
}

/* A whole login, on the next node. Returns whether the client learns the result. */
static bool login(int client, const char *user, int password)
{
	static int node;
	struct guess guess;
	enum guess_verdict verdict = begin(&guess, node++, client, user, password);

	if (verdict == GUESS_GRANTED) {
		guess_end(&guess, password ? GUESS_WRONG : GUESS_UNCHARGED, now);
		verdict = guess_release(&guess, now + GUESS_HOLD_MS);
	}
	if (verdict == GUESS_GRANTED && !password)
		guess_remember(&guess, now);
	frames_carry();
	return verdict == GUESS_GRANTED || verdict == GUESS_REPEATED;
}

START_TEST(a_client_gets_its_limit_and_then_one_a_minute)
{
	int answered = 0;

	for (int i = 1; i <= 30; i++)
		answered += login(1, i % 2 ? "anna" : "bert", i);
	ck_assert_int_eq(answered, PER_CLIENT);
	ck_assert(!login(1, "anna", 0));
	ck_assert(login(2, "anna", 0));
	for (int second = 0; second < 600; second++) {
		now += 1000;
		answered += login(1, "anna", 100 + second);
	}
	ck_assert_int_eq(answered, PER_CLIENT + 10);
}
END_TEST

START_TEST(the_owner_passes_the_limit_of_the_account)
{
	int answered = 0;

	ck_assert(login(200, "anna", 0));
	for (int i = 1; i <= 150; i++)
		answered += login(i, "anna", i);
	ck_assert_int_eq(answered, PER_ACCOUNT);
	ck_assert(login(200, "anna", 0));
	ck_assert(!login(201, "anna", 0));
	ck_assert(login(201, "bert", 0));
	ck_assert(!login(201, "anna", 0));
	trusted = true;
	ck_assert(login(202, "anna", 0));
	trusted = false;
	hash = "another";
	ck_assert(login(201, "anna", 0));
}
END_TEST

START_TEST(a_stale_password_counts_once)
{
	int answered = 0;

	for (int i = 0; i < 100; i++)
		answered += login(1, "anna", 7);
	ck_assert_int_eq(answered, PER_CLIENT);
	ck_assert(login(1, "anna", 0));
	ck_assert(login(1, "bert", 0));
	ck_assert(login(1, "bert", 8));
}
END_TEST

START_TEST(webmail_has_a_limit_for_each_account)
{
	int answered = 0;

	trusted = true;
	for (int i = 1; i <= 30; i++)
		answered += login(1, "anna", i);
	ck_assert_int_eq(answered, PER_CLIENT);
	ck_assert(login(1, "bert", 0));
}
END_TEST

START_TEST(a_few_logins_wait_if_their_turn_is_near)
{
	struct guess guesses[5];

	for (int i = 1; i <= PER_CLIENT; i++)
		ck_assert(login(1, "anna", i));
	wait_ms = 45000;
	ck_assert_int_eq(begin(&guesses[0], 0, 1, "bert", 0), GUESS_CLIENT_EXCEEDED);
	now += 20000;
	ck_assert_int_eq(begin(&guesses[0], 0, 1, "anna", 1), GUESS_CLIENT_EXCEEDED);
	for (int i = 0; i < 5; i++)
		ck_assert_int_eq(begin(&guesses[i], 0, 1, "bert", i), i < 4 ? GUESS_WAIT : GUESS_CLIENT_EXCEEDED);
	now += 41000;
	ck_assert_int_eq(guess_begin(&guesses[1], false, now), GUESS_GRANTED);
	guess_end(&guesses[1], GUESS_WRONG, now);
	for (int i = 2; i < 4; i++)
		ck_assert_int_eq(guess_begin(&guesses[i], false, now), GUESS_CLIENT_EXCEEDED);
	guess_leave(&guesses[0]);
}
END_TEST

START_TEST(logins_in_flight_make_others_wait)
{
	struct guess guesses[PER_CLIENT + 1], *last = &guesses[PER_CLIENT];

	for (int i = 0; i < PER_CLIENT; i++)
		ck_assert_int_eq(begin(&guesses[i], i, 1, "anna", i), GUESS_GRANTED);
	frames_carry();
	ck_assert_int_eq(begin(last, 20, 1, "anna", 99), GUESS_WAIT);
	ck_assert_int_eq(guess_begin(last, true, now), GUESS_WAIT);
	guess_end(&guesses[0], GUESS_UNCHARGED, now);
	frames_carry();
	ck_assert_int_eq(guess_begin(last, false, now), GUESS_GRANTED);
}
END_TEST

/* The charges arrive while the hashes are computed. */
START_TEST(one_guess_on_each_node_at_once)
{
	static struct guess guesses[NODES];

	for (int i = 0; i < NODES; i++)
		ck_assert_int_eq(begin(&guesses[i], i, 1, "anna", i), GUESS_GRANTED);
	frames_carry();
	for (int i = 0; i < NODES; i++) {
		guess_end(&guesses[i], i ? GUESS_WRONG : GUESS_UNCHARGED, now);
		ck_assert_int_eq(guess_release(&guesses[i], now), GUESS_WAIT);
	}
	frames_carry();
	for (int i = 0; i < NODES; i++)
		ck_assert_int_eq(guess_release(&guesses[i], now), GUESS_CLIENT_EXCEEDED);
}
END_TEST

/* An imported hash can be faster than a frame. */
START_TEST(fast_hashes_on_four_nodes)
{
	static struct guess guesses[4 * PER_CLIENT];
	int answered = 0;

	for (int i = 0; i < 4 * PER_CLIENT; i++) {
		ck_assert_int_eq(begin(&guesses[i], i % 4, 1, "anna", i + 1), GUESS_GRANTED);
		guess_end(&guesses[i], GUESS_WRONG, now);
		answered += guess_release(&guesses[i], now + GUESS_HOLD_MS - 1) == GUESS_GRANTED;
	}
	ck_assert_int_eq(answered, 4);
	frames_carry();
	for (int i = 4; i < 4 * PER_CLIENT; i++)
		ck_assert_int_eq(guess_release(&guesses[i], now + GUESS_HOLD_MS), GUESS_CLIENT_EXCEEDED);
}
END_TEST

static bool locks_out_office(int client, const char *user, int password)
{
	struct guess guess;
	const enum guess_verdict verdict = begin(&guess, 0, client, user, password);

	ck_assert_int_eq(verdict, GUESS_CLIENT_EXCEEDED);
	return guess_locks_out_office(&guess, verdict, now);
}

static void failures_exhaust(int client, const char *user)
{
	static int password;

	while (login(client, user, ++password))
		;
}

START_TEST(only_an_office_is_locked_out)
{
	for (int day = 0; day < 5; day++) {
		now += UINT64_C(86400000);
		ck_assert(login(1, "anna", 0) && login(1, "bert", 0));
		ck_assert(login(2, "anna", 0) && login(2, "bert", 0) && login(2, "carl", 0));
	}
	ck_assert(login(2, "erik", -1));
	failures_exhaust(1, "dora");
	failures_exhaust(2, "dora");
	ck_assert(!locks_out_office(1, "erik", 0));
	ck_assert(locks_out_office(2, "erik", 0));

	/* Neither a stale password nor an account's own failures are the neighbours' fault. */
	ck_assert(!locks_out_office(2, "erik", -1));
	failures_exhaust(2, "anna");
	ck_assert(!locks_out_office(2, "anna", 0));

	now += 8 * UINT64_C(86400000);
	failures_exhaust(2, "dora");
	ck_assert(!locks_out_office(2, "erik", 0));
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("guess");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, a_client_gets_its_limit_and_then_one_a_minute);
	tcase_add_test(tc, the_owner_passes_the_limit_of_the_account);
	tcase_add_test(tc, a_stale_password_counts_once);
	tcase_add_test(tc, only_an_office_is_locked_out);
	tcase_add_test(tc, webmail_has_a_limit_for_each_account);
	tcase_add_test(tc, a_few_logins_wait_if_their_turn_is_near);
	tcase_add_test(tc, logins_in_flight_make_others_wait);
	tcase_add_test(tc, one_guess_on_each_node_at_once);
	tcase_add_test(tc, fast_hashes_on_four_nodes);
	return suite_run("serve_guess", tc);
}
