// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/problem/result.h"

#include <check.h>
#include <stdio.h>

#include "porcupined/node/problem/blame.h"
#include "porcupined/node/problem/provider.h"
#include "tools/lib/keel/cleanup.h"

#define DELAY INT64_C(120000)
#define HOUR (30 * DELAY)
#define NODES 4

/* Check runs each test in a process of its own. */
static int64_t now = INT64_C(1800000000000);
static struct result_set nodes[NODES];
static struct provider_set providers;
static struct problem_list list;
static struct problem_set other_findings;
static enum problem_kind kind = PROBLEM_SENDING_FAILS;
static const char *route = "";
static bool has_route = true;
static uint32_t serial;
static unsigned beginnings;

static bool route_exists(const char *name, const void *arg)
{
	return has_route;
}

static bool problem_is_unknown(const struct problem *problem, void *arg)
{
	return false;
}

static const struct problem *problem_open(void)
{
	const struct problem *problem = problem_set_find(&list.problems, kind, route);

	return problem && !problem->ended ? problem : NULL;
}

static const char *problem_text(void)
{
	const struct problem *problem = problem_open();

	return problem ? problem->text : "";
}

/* Does the reporter's work for that time. */
static void time_pass(int64_t duration)
{
	for (const int64_t end = now + duration; now < end; now += DELAY / 2) {
		KEEL_CLEANUP(problem_set_exit) struct problem_set findings = { 0 };
		KEEL_CLEANUP(result_set_exit) struct result_set all = { 0 };
		const struct result_review review = {
			.results = &all, .list = &list, .delay = DELAY, .route_exists = route_exists
		};
		const struct problem_review update = {
			.findings = &findings, .now = now, .delay = DELAY, .is_unknown = problem_is_unknown
		};
		const bool was_open = problem_open();

		for (size_t i = 0; i < NODES; i++) {
			json_auto_t *rows = result_set_encode(&nodes[i], now);

			result_set_decode(&all, rows, now);
		}
		provider_set_report(&providers, now, DELAY, &all);
		problem_set_copy(&findings, &other_findings);
		result_review_run(&review, &findings);
		problem_list_update(&list, &update);
		beginnings += !was_open && problem_open();
	}
}

/* A new message to a new address of a new party. */
static struct result result_make(enum result_fate fate)
{
	struct result result = { .kind = kind, .fate = fate, .date = ++now, .tried = now, .answer = "550 listed" };

	result.message = result.address = result.party = ++serial;
	snprintf(result.route, sizeof(result.route), "%s", route);
	return result;
}

static void result_put(struct result result)
{
	static unsigned turn;

	result.tried = ++now;
	result_set_add(&nodes[turn++ % NODES], &result);
}

static void messages_put(enum result_fate fate, unsigned count)
{
	while (count--)
		result_put(result_make(fate));
}

static bool fails_after_an_hour(void)
{
	time_pass(HOUR);
	return problem_open();
}

START_TEST(a_quiet_site_needs_four_failures_of_any_nodes)
{
	kind = _i ? PROBLEM_RECEIVING_FAILS : PROBLEM_SENDING_FAILS;
	messages_put(RESULT_ACCEPTED, 100);
	for (unsigned i = 0; i < 4; i++) {
		ck_assert(!fails_after_an_hour());
		messages_put(RESULT_FAILED, 1);
	}
	ck_assert(fails_after_an_hour());
	ck_assert_str_eq(problem_text(), "4 of the last 5 messages have failed; the commonest answer: 550 listed");
	messages_put(RESULT_ACCEPTED, 3);
	ck_assert(!fails_after_an_hour());
}
END_TEST

START_TEST(the_commonest_answer_is_quoted)
{
	for (unsigned i = 0; i < 9; i++) {
		struct result result = result_make(RESULT_FAILED);

		result.cause = i % 2 ? 100 : i;
		snprintf(result.answer, sizeof(result.answer), "answer\033%u", i);
		result_put(result);
	}
	ck_assert(fails_after_an_hour());
	ck_assert_ptr_nonnull(strstr(problem_text(), ": answer?7"));
}
END_TEST

START_TEST(one_party_needs_ten_failures)
{
	for (unsigned i = 0; i < 10; i++) {
		struct result result = result_make(RESULT_FAILED);

		if (i == 9) {
			time_pass(5 * DELAY);
			ck_assert_uint_eq(problem_set_size(&list.pending), 0);
		}
		result.party = 1;
		result_put(result);
	}
	ck_assert(fails_after_an_hour());
}
END_TEST

static void unreached_put(unsigned count, uint32_t party)
{
	while (count--) {
		struct result result = result_make(RESULT_FAILED);

		result.is_unanswered = true;
		result.party = party ?: result.party;
		result_put(result);
	}
}

START_TEST(unknown_domains_without_an_answer_may_be_mistyped)
{
	messages_put(RESULT_ACCEPTED, 1);
	time_pass(HOUR);
	unreached_put(_i ? 9 : 4, 0);
	ck_assert(!fails_after_an_hour());
	/* The tenth, or the domain that has accepted the first message. */
	unreached_put(1, _i ? 0 : 1);
	ck_assert(fails_after_an_hour());
}
END_TEST

static void provider_put(enum result_fate fate, unsigned count)
{
	while (count--) {
		const struct result result = result_make(fate);

		provider_set_note(&providers, &result);
	}
}

START_TEST(a_provider_needs_three_refusals_in_a_row)
{
	struct result repeated;

	route = "provider.big.example";
	provider_put(RESULT_FAILED, 2);
	provider_put(RESULT_ACCEPTED, 1);
	repeated = result_make(RESULT_FAILED);
	for (unsigned i = 0; i < 5; i++) {
		*(_i ? &repeated.message : &repeated.address) = ++serial;
		provider_set_note(&providers, &repeated);
	}
	provider_put(RESULT_FAILED, 1);
	ck_assert(!fails_after_an_hour());
	provider_put(RESULT_FAILED, 1);
	for (unsigned i = 0; i < 2 * PROVIDERS_MAX; i++) {
		struct result other = result_make(RESULT_FAILED);

		snprintf(other.route, sizeof(other.route), "provider.%u.example", i);
		provider_set_note(&providers, &other);
	}
	ck_assert(fails_after_an_hour());
	if (_i)
		provider_put(RESULT_ACCEPTED, 1);
	else
		now += 72 * HOUR;
	ck_assert(!fails_after_an_hour());
}
END_TEST

START_TEST(a_block_of_the_whole_site_explains_that_of_a_provider)
{
	messages_put(RESULT_FAILED, 4);
	route = "provider.big.example";
	provider_put(RESULT_FAILED, 3);
	ck_assert(!fails_after_an_hour());
	route = "";
	ck_assert(problem_open());
	messages_put(RESULT_ACCEPTED, 3);
	route = "provider.big.example";
	ck_assert(!fails_after_an_hour());
	provider_put(RESULT_FAILED, 1);
	ck_assert(fails_after_an_hour());
}
END_TEST

START_TEST(an_address_or_a_mailing_counts_once)
{
	for (unsigned i = 0; i < 50; i++) {
		struct result result = result_make(RESULT_FAILED);

		*(_i ? &result.address : &result.message) = 1;
		result_put(result);
	}
	ck_assert(!fails_after_an_hour());
}
END_TEST

START_TEST(one_recipient_makes_a_message_succeed)
{
	for (unsigned i = 0; i < 20; i++) {
		struct result result = result_make(RESULT_ACCEPTED);

		result_put(result);
		result.fate = RESULT_FAILED;
		result.address += 1000;
		result_put(result);
	}
	ck_assert(!fails_after_an_hour());
}
END_TEST

START_TEST(retries_do_not_displace_successes)
{
	struct result dead[8];

	for (size_t i = 0; i < KEEL_COUNT(dead); i++) {
		dead[i] = result_make(RESULT_FAILED);
		messages_put(RESULT_ACCEPTED, 1);
	}
	for (unsigned round = 0; round < 4; round++) {
		for (size_t i = 0; i < KEEL_COUNT(dead); i++)
			result_put(dead[i]);
		ck_assert(!fails_after_an_hour());
	}
}
END_TEST

START_TEST(a_share_near_the_threshold_makes_one_problem)
{
	for (unsigned round = 0; round < 8; round++) {
		for (unsigned i = 0; i < 8; i++) {
			messages_put(RESULT_ACCEPTED, 1);
			messages_put(RESULT_FAILED, round % 2 ? 2 : 5);
		}
		ck_assert(fails_after_an_hour());
	}
	ck_assert_uint_eq(beginnings, 1);
}
END_TEST

START_TEST(failures_of_an_ended_problem_do_not_begin_the_next)
{
	messages_put(RESULT_FAILED, 30);
	time_pass(16 * DELAY);
	messages_put(RESULT_FAILED, 30);
	messages_put(RESULT_ACCEPTED, 2);
	time_pass(2 * DELAY);
	ck_assert(problem_open());
	ck_assert_ptr_nonnull(strstr(problem_text(), "(successes since: 2; 3 in a row end the problem)"));
	messages_put(RESULT_ACCEPTED, 1);
	time_pass(2 * DELAY);
	ck_assert(!problem_open());
	messages_put(RESULT_FAILED, 1);
	ck_assert(!fails_after_an_hour());
}
END_TEST

START_TEST(only_a_success_ends_a_problem)
{
	messages_put(RESULT_FAILED, 5);
	ck_assert(fails_after_an_hour());
	for (size_t i = 0; i < NODES; i++)
		result_set_exit(&nodes[i]);
	ck_assert(fails_after_an_hour());
	messages_put(RESULT_ACCEPTED, 1);
	ck_assert(!fails_after_an_hour());
}
END_TEST

START_TEST(a_route_is_judged_alone)
{
	route = "route.to.partner.example";
	messages_put(RESULT_ACCEPTED, 20);
	messages_put(RESULT_HOP_DOWN, 1);
	route = "";
	messages_put(RESULT_ACCEPTED, 500);
	ck_assert(!fails_after_an_hour());
	route = "route.to.partner.example";
	ck_assert(problem_open());
	if (_i)
		has_route = false;
	else
		messages_put(RESULT_ACCEPTED, 1);
	ck_assert(!fails_after_an_hour());
}
END_TEST

START_TEST(a_hop_that_answers_again_is_not_down)
{
	const struct result down = result_make(RESULT_HOP_DOWN), typo = result_make(RESULT_EXCUSED);

	result_set_add(&nodes[0], &down);
	result_set_add(&nodes[0], &typo);
	ck_assert_uint_eq(result_set_size(&nodes[0]), 0);
}
END_TEST

START_TEST(a_known_cause_explains_its_failures)
{
	kind = PROBLEM_RECEIVING_FAILS;
	problem_note(&other_findings, PROBLEM_MILTER_DOWN, "", "n1", "down");
	messages_put(RESULT_FAILED, 10);
	ck_assert(!fails_after_an_hour());
	problem_set_exit(&other_findings);
	ck_assert(!fails_after_an_hour());
	messages_put(RESULT_FAILED, 4);
	ck_assert(fails_after_an_hour());
}
END_TEST

START_TEST(sets_are_bounded_and_skip_malformed_rows)
{
	json_auto_t *rows =
		json_loads("[1, [\"node-down\", \"\", 1, 1, 1, 1, 1, 0, 0, \"\", false],"
			   "[\"sending-fails\", \"\", 7, 1, 1, 1, 1, 0, 0, \"\", false],"
			   "[\"sending-fails\", \"\", 1, 1, 1, 1, 1, -9223372036854775807, 0, \"\", false]]",
			   0, NULL);

	ck_assert_uint_eq(json_array_size(rows), 4);
	result_set_decode(&nodes[0], rows, now);
	ck_assert_uint_eq(result_set_size(&nodes[0]), 0);
	for (unsigned i = 0; i < 2 * RESULTS_MAX; i++) {
		struct result result = result_make(RESULT_FAILED);

		snprintf(result.route, sizeof(result.route), "%u", i);
		result_set_add(&nodes[0], &result);
	}
	ck_assert_uint_eq(result_set_size(&nodes[0]), RESULTS_MAX);
}
END_TEST

START_TEST(typing_errors_are_not_the_sites_fault)
{
	static const struct {
		bool counts;
		unsigned code;
		const char *status, *text;
	} cases[] = {
		{ true, 550, "5.7.1", "your address is on a block list" },
		{ true, 451, "4.7.0", "your address has a poor reputation" },
		{ true, 550, "5.0.0", "192.0.2.1 is listed at dnsbl.example" },
		{ true, 550, "5.0.0", "relay not permitted" },
		{ true, 554, "5.0.0", "no service" },
		{ true, 553, "5.1.8", "Sender address rejected: Domain not found" },
		{ true, 550, "5.4.5", "Daily sending quota exceeded" },
		{ true, 554, "5.2.0", "limited for the Reputation of your address" },
		{ true, 0, "4.4.1", "connection timed out" },
		{ false, 550, "5.1.1", "<spam@far.example> is not here" },
		{ false, 550, "5.0.0", "Unrouteable address" },
		{ false, 550, "5.7.1", "No such user!" },
		{ false, 550, "5.4.1", "Recipient address rejected: Access denied" },
		{ false, 450, "4.1.2", "Domain not found" },
		{ false, 452, "4.2.2", "out of storage" },
		{ false, 552, "5.3.4", "too big" },
		{ false, 451, "4.7.1", "Greylisted, come back later" },
		{ false, 0, "5.1.2", "the domain does not exist" },
		{ false, 0, "4.4.3", "no DNS server answers for the domain" },
	};
	const struct blame_attempt parked = { .status = "4.4.1", .text = "connection timed out", .lacks_mx = true };

	for (size_t i = 0; i < KEEL_COUNT(cases); i++) {
		const struct blame_attempt attempt = { .code = cases[i].code,
						       .status = cases[i].status,
						       .text = cases[i].text };

		ck_assert_msg(blame_attempt_counts(&attempt) == cases[i].counts, "%s", attempt.text);
	}
	ck_assert(!blame_attempt_counts(&parked));
}
END_TEST

START_TEST(a_known_cause_hides_neither_an_outage_nor_lost_mail)
{
	const struct result_review review = { .results = &nodes[0], .list = &list, .delay = DELAY };
	char outage[512];

	kind = PROBLEM_RECEIVING_FAILS;
	problem_note(&other_findings, PROBLEM_MILTER_FAILS, "", "n1", "fails");
	messages_put(RESULT_FAILED, 4 * NODES);
	ck_assert(!fails_after_an_hour());
	result_review_outage(&review, &other_findings, outage, sizeof(outage));
	ck_assert_str_eq(outage, "4 of the last 4 messages have failed; the commonest answer: 550 listed");
	for (unsigned i = 0; i < 4; i++) {
		struct result result = result_make(RESULT_FAILED);

		result.cause = RESULT_CAUSE_FINAL;
		result_put(result);
	}
	ck_assert(fails_after_an_hour());
}
END_TEST

int main(void)
{
	const TTest *const once[] = { the_commonest_answer_is_quoted,
				      one_party_needs_ten_failures,
				      a_block_of_the_whole_site_explains_that_of_a_provider,
				      one_recipient_makes_a_message_succeed,
				      retries_do_not_displace_successes,
				      a_share_near_the_threshold_makes_one_problem,
				      failures_of_an_ended_problem_do_not_begin_the_next,
				      only_a_success_ends_a_problem,
				      a_hop_that_answers_again_is_not_down,
				      a_known_cause_explains_its_failures,
				      sets_are_bounded_and_skip_malformed_rows,
				      typing_errors_are_not_the_sites_fault,
				      a_known_cause_hides_neither_an_outage_nor_lost_mail };
	const TTest *const twice[] = { a_quiet_site_needs_four_failures_of_any_nodes,
				       an_address_or_a_mailing_counts_once, a_route_is_judged_alone,
				       unknown_domains_without_an_answer_may_be_mistyped,
				       a_provider_needs_three_refusals_in_a_row };
	Suite *suite = suite_create("problem");
	TCase *tests = tcase_create("result");
	SRunner *runner = srunner_create(suite);
	int failed;

	for (size_t i = 0; i < KEEL_COUNT(once); i++)
		tcase_add_test(tests, once[i]);
	for (size_t i = 0; i < KEEL_COUNT(twice); i++)
		tcase_add_loop_test(tests, twice[i], 0, 2);
	/* The default of 4 seconds is too short on a busy machine. */
	tcase_set_timeout(tests, 120);
	suite_add_tcase(suite, tests);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
