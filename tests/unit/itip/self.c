// SPDX-License-Identifier: GPL-2.0-or-later
/* A user whom the parts of one meeting invite in different ways. */
#include <stdio.h>

#include "tests/unit/itip/office.h"
#include "tools/lib/keel/cleanup.h"

#define ALIAS "ATTENDEE:mailto:cat@alias.test\n"
#define ALIAS_ANSWER(answer) "ATTENDEE;PARTSTAT=" answer ":mailto:cat@alias.test\n"
#define GROUP GUEST("a-group")
#define MOVED(guests) EVENT(INSTANCE("03") ON("04") "SUMMARY:Moved\n" guests)

static const char *meeting_put(const char *in_series, const char *in_instance)
{
	char text[1024];

	snprintf(text, sizeof(text), CALENDAR(EVENT(DAILY "%s") MOVED("%s")), in_series, in_instance);
	return put(ANN, text);
}

static size_t occurrences(const char *text, const char *piece)
{
	size_t n = 0;

	for (; (text = strstr(text, piece)); text++)
		n++;
	return n;
}

static void instance_readdress(const char *usual, const char *other)
{
	meeting_put(usual, usual);
	meeting_put(usual, other);
	assert_lacks(copy(CAT), "STATUS:CANCELLED");
	edit(ANN, "RRULE", "SUMMARY:New\nRRULE");
	assert_has(copy(CAT), "SUMMARY:New");
	assert_has(copy(CAT), "SUMMARY:Moved");
	assert_lacks(copy(CAT), "EXDATE");
}

START_TEST(an_instance_stays_under_the_other_address)
{
	instance_readdress(ALIAS, GUEST("cat"));
	memset(office.copies, 0, sizeof(office.copies));
	instance_readdress(GUEST("cat"), ALIAS);
}
END_TEST

START_TEST(one_of_two_addresses_leaves_an_instance)
{
	meeting_put(ALIAS, ALIAS GUEST("cat"));
	sends(meeting_put(ALIAS, GUEST("cat")), "CANCEL cat");
	assert_lacks(copy(CAT), "STATUS:CANCELLED");
	sends(meeting_put(ALIAS, ""), "CANCEL cat");
	assert_has(copy(CAT), "STATUS:CANCELLED");
}
END_TEST

static void parts_answer(const char *usual, const char *other)
{
	meeting_put(usual, other);
	sends(edit(CAT, ALIAS, ALIAS_ANSWER("ACCEPTED")), "REPLY ann");
	sends(edit(CAT, GUEST("cat"), ANSWER("cat", "TENTATIVE")), "REPLY ann");
	assert_has(copy(ANN), "ACCEPTED");
	ck_assert_str_eq(answers(ANN, CAT), "T");
	sends(put(CAT, NULL), "REPLY ann, REPLY ann");
	ck_assert_uint_eq(occurrences(copy(ANN), "DECLINED"), 2);
}

START_TEST(each_part_is_answered_by_its_own_address)
{
	parts_answer(ALIAS, GUEST("cat"));
	memset(office.copies, 0, sizeof(office.copies));
	parts_answer(GUEST("cat"), ALIAS);
}
END_TEST

START_TEST(either_of_two_lines_takes_the_answer)
{
	put(ANN, CALENDAR(EVENT(DAILY ALIAS GUEST("cat"))));
	sends(edit(CAT, ALIAS, ALIAS_ANSWER("ACCEPTED")), "REPLY ann");
	assert_has(office.mails[0], "From: <cat@alias.test>");
	sends(edit(CAT, GUEST("cat"), ANSWER("cat", "TENTATIVE")), "REPLY ann");
	ck_assert_str_eq(answers(ANN, CAT), "T");
}
END_TEST

static void remaining_address_declines(const char *remaining)
{
	memset(office.copies, 0, sizeof(office.copies));
	meeting_put(ALIAS GUEST("cat"), ALIAS GUEST("cat"));
	meeting_put(remaining, remaining);
	sends(put(CAT, NULL), "REPLY ann");
	ck_assert_uint_eq(occurrences(copy(ANN), "DECLINED"), 2);
}

START_TEST(a_removed_address_does_not_answer)
{
	remaining_address_declines(ALIAS);
	remaining_address_declines(GUEST("cat"));
}
END_TEST

START_TEST(nobody_answers_for_another)
{
	put(ANN, CALENDAR(EVENT(DAILY GUEST("bob") GUEST("cat"))));
	sends(edit(CAT, GUEST("bob"), ANSWER("bob", "ACCEPTED")), "");
}
END_TEST

START_TEST(a_member_has_a_line_in_a_series_that_names_it_once)
{
	meeting_put(GROUP, GROUP GUEST("cat"));
	edit(ANN, "RRULE", "SUMMARY:New\nRRULE");
	ck_assert_str_eq(answers(CAT, CAT), "NN");
}
END_TEST

/* The removed alias leaves the line that a rename would leave. */
START_TEST(a_members_answers_outlast_a_rename)
{
	put(ANN, CALENDAR(EVENT(DAILY GROUP ALIAS)));
	edit(CAT, ALIAS, ALIAS_ANSWER("ACCEPTED"));
	extend(CAT, EVENT(INSTANCE("03") ON("03") GROUP ALIAS_ANSWER("DECLINED")));
	put(ANN, CALENDAR(EVENT(DAILY GROUP)));
	edit(ANN, "RRULE", "SUMMARY:New\nRRULE");
	assert_has(copy(CAT), "SUMMARY:New");
	ck_assert_str_eq(answers(CAT, CAT), "AD");
}
END_TEST

/* The organizer has no answer in the new line. */
START_TEST(a_new_address_is_asked_again)
{
	put(ANN, CALENDAR(EVENT(DAILY GUEST("cat"))));
	edit(CAT, GUEST("cat"), ANSWER("cat", "ACCEPTED"));
	put(ANN, CALENDAR(EVENT(DAILY ALIAS)));
	assert_lacks(copy(CAT), "STATUS:CANCELLED");
	assert_lacks(copy(CAT), "ACCEPTED");
}
END_TEST

START_TEST(an_answer_outlasts_the_cancellation_of_the_series)
{
	const struct itip_receipt receipt = { .sender = "ann@x.test", .is_known = true };

	meeting_put(GUEST("cat"), GUEST("cat"));
	edit(CAT, "Moved\n" GUEST("cat"), "Moved\n" ANSWER("cat", "DECLINED"));
	office.is_mail_held = true;
	sends(meeting_put("", GUEST("cat")), "CANCEL cat, REQUEST cat");
	receive(CAT, office.mails[0], receipt);
	receive(CAT, office.mails[1], receipt);
	ck_assert_uint_eq(occurrences(copy(CAT), "STATUS:CANCELLED"), 1);
	ck_assert_str_eq(answers(CAT, CAT), "ND");
}
END_TEST

START_TEST(a_revived_series_asks_again)
{
	put(ANN, CALENDAR(EVENT(DAILY GUEST("bob") GUEST("cat"))));
	edit(CAT, GUEST("cat"), ANSWER("cat", "ACCEPTED"));
	put(ANN, CALENDAR(EVENT(DAILY GUEST("bob"))));
	put(ANN, CALENDAR(EVENT(DAILY GUEST("bob") GUEST("cat"))));
	ck_assert_str_eq(answers(CAT, CAT), "N");
}
END_TEST

int main(void)
{
	const TTest *const tests[] = { an_instance_stays_under_the_other_address,
				       one_of_two_addresses_leaves_an_instance,
				       each_part_is_answered_by_its_own_address,
				       either_of_two_lines_takes_the_answer,
				       a_removed_address_does_not_answer,
				       nobody_answers_for_another,
				       a_member_has_a_line_in_a_series_that_names_it_once,
				       a_members_answers_outlast_a_rename,
				       a_new_address_is_asked_again,
				       an_answer_outlasts_the_cancellation_of_the_series,
				       a_revived_series_asks_again };

	return office_run("itip_self", tests, KEEL_COUNT(tests));
}
