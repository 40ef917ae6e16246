// SPDX-License-Identifier: GPL-2.0-or-later
/* Received messages: forged, replayed, overtaken, and shaped as other servers send them. */
#include <errno.h>

#include "tests/unit/itip/office.h"
#include "tools/lib/keel/cleanup.h"

#define REVISION(sequence, day) "SEQUENCE:" #sequence "\nDTSTAMP:202701" day "T000000Z\n"
#define FIRST EVENT(DAILY REVISION(1, "02") GUEST("bob"))
#define SECOND EVENT(DAILY REVISION(2, "04") "SUMMARY:Second\n" GUEST("bob"))
#define OF(organizer, lines) "BEGIN:VEVENT\nUID:u\nORGANIZER" organizer "\n" DAILY lines GUEST("bob") "END:VEVENT\n"
#define FROM(name) ((struct itip_receipt){ .sender = name "@x.test", .is_known = true })
#define CLICK ((struct itip_receipt){ .is_confirmed = true })

#define gives(person, method, parts, receipt, expected) \
	outcome_check(person, mail_make(method, parts), receipt, ITIP_OUTCOME_##expected, __LINE__)

static void outcome_check(enum person person, const char *mail, struct itip_receipt receipt, enum itip_outcome expected,
			  int line)
{
	const char *before = office.copies[person];
	const enum itip_outcome outcome = receive(person, mail, receipt);

	ck_assert_msg(!office.error && outcome == expected, "line %d: outcome %d, error %d", line, outcome,
		      office.error);
	ck_assert_msg(itip_outcome_changes(outcome) == (before != office.copies[person]), "line %d", line);
}

START_TEST(who_may_add)
{
	gives(BOB, "REQUEST", FIRST, (struct itip_receipt){ .is_known = true }, UNPROVEN);
	gives(BOB, "REQUEST", FIRST, (struct itip_receipt){ .sender = "ann@x.test" }, UNKNOWN_SENDER);
	gives(BOB, "REQUEST", OF(":mailto:boss@y.test", ""), FROM("cat"), NOT_ORGANIZER);
	gives(ANN, "REQUEST", FIRST, FROM("cat"), OWN);
	gives(BOB, "CANCEL", FIRST, FROM("ann"), APPLIED);
	gives(BOB, "REQUEST",
	      "X-WR-CALNAME:x\n" EVENT(DAILY "X-OSNC-SENDER:eve@x.test\nX-OSNC-DERIVED:1\n" ANSWER("bob", "ACCEPTED")
					       ALARM("-PT1M")),
	      FROM("ann"), ADDED);
	ck_assert_str_eq(answers(BOB, BOB), "N");
	assert_lacks(copy(BOB), "eve@");
	assert_lacks(copy(BOB), "DERIVED");
	assert_lacks(copy(BOB), "VALARM");
	assert_lacks(copy(BOB), "CALNAME");
}
END_TEST

START_TEST(who_may_update)
{
	gives(BOB, "REQUEST", OF(";SENT-BY=\"mailto:dan@x.test\":mailto:ann@x.test", ""), FROM("cat"), ADDED);
	gives(BOB, "REQUEST", SECOND, FROM("eve"), NOT_ORGANIZER);
	gives(BOB, "CANCEL", SECOND, FROM("eve"), NOT_ORGANIZER);
	gives(BOB, "REQUEST", OF(";SENT-BY=\"mailto:eve@x.test\":mailto:ann@x.test", "SEQUENCE:1\n"), FROM("eve"),
	      NOT_ORGANIZER);
	gives(BOB, "REQUEST", OF(":mailto:eve@x.test", "SEQUENCE:1\n"), FROM("cat"), OTHER_ORGANIZER);
	gives(BOB, "REQUEST", OF(":mailto:eve@x.test", "SEQUENCE:1\n"), CLICK, OTHER_ORGANIZER);
	gives(BOB, "REQUEST", FIRST, FROM("dan"), UPDATED);
	gives(BOB, "REQUEST", SECOND, FROM("cat"), UPDATED);
	gives(BOB, "CANCEL", SECOND, FROM("ANN"), CANCELLED);
}
END_TEST

START_TEST(own_events_are_safe)
{
	put(BOB, CALENDAR("BEGIN:VEVENT\nUID:u\n" DAILY "END:VEVENT\n"));
	gives(BOB, "REQUEST", SECOND, FROM("ann"), OTHER_ORGANIZER);
	gives(BOB, "CANCEL", SECOND, CLICK, OTHER_ORGANIZER);
	put(ANN, CALENDAR(EVENT(DAILY)));
	gives(ANN, "REQUEST", SECOND, FROM("ann"), OWN);
	gives(ANN, "CANCEL", SECOND, CLICK, OWN);
}
END_TEST

START_TEST(order)
{
	gives(BOB, "REQUEST", SECOND, FROM("ann"), ADDED);
	gives(BOB, "REQUEST", SECOND, FROM("ann"), CURRENT);
	gives(BOB, "REQUEST", EVENT(DAILY REVISION(1, "09") GUEST("bob")), FROM("ann"), OUTDATED);
	gives(BOB, "REQUEST", EVENT(DAILY REVISION(2, "03") GUEST("bob")), CLICK, OUTDATED);
	gives(BOB, "CANCEL", FIRST, FROM("ann"), OUTDATED);
	gives(BOB, "CANCEL", EVENT(INSTANCE("03") REVISION(1, "09")), FROM("ann"), OUTDATED);
	gives(BOB, "REQUEST", EVENT(INSTANCE("03") ON("04") REVISION(3, "08") GUEST("bob")), FROM("ann"), UPDATED);
	/* This update of the series was overtaken by that of the instance. */
	gives(BOB, "REQUEST", EVENT(DAILY REVISION(2, "06") GUEST("bob")), FROM("ann"), UPDATED);
	assert_has(copy(BOB), INSTANCE("03"));
	gives(BOB, "CANCEL", EVENT(REVISION(4, "10")), FROM("ann"), CANCELLED);
	gives(BOB, "CANCEL", EVENT(REVISION(4, "10")), FROM("ann"), APPLIED);
	gives(BOB, "REQUEST", EVENT(DAILY REVISION(4, "10") GUEST("bob")), FROM("ann"), OUTDATED);
}
END_TEST

START_TEST(own_override_survives)
{
	gives(BOB, "REQUEST", FIRST, FROM("ann"), ADDED);
	extend(BOB, EVENT(INSTANCE("03") ON("03") ANSWER("bob", "DECLINED")));
	gives(BOB, "REQUEST", SECOND, FROM("ann"), UPDATED);
	ck_assert_str_eq(answers(BOB, BOB), "ND");
	receive(BOB, mail_make("REQUEST", SECOND),
		(struct itip_receipt){ .is_confirmed = true, .answer = ITIP_ACCEPTED });
	ck_assert_str_eq(answers(BOB, BOB), "AD");
	ck_assert_uint_eq(office.n_mails, 1);
}
END_TEST

START_TEST(replies)
{
	gives(ANN, "REPLY", EVENT(ANSWER("bob", "ACCEPTED")), FROM("bob"), NOT_FOUND);
	put(ANN, CALENDAR(EVENT(DAILY "SEQUENCE:1\n" GUEST("bob") GUEST("cat"))));
	gives(CAT, "REPLY", EVENT(REVISION(1, "02") ANSWER("bob", "ACCEPTED")), FROM("bob"), NOT_FOUND);
	gives(ANN, "REPLY", EVENT(REVISION(1, "02") ANSWER("bob", "ACCEPTED")), FROM("cat"), NOT_ATTENDEE);
	gives(ANN, "REPLY", EVENT(REVISION(1, "02") ANSWER("dan", "ACCEPTED")), FROM("dan"), NOT_ATTENDEE);
	gives(ANN, "REPLY", EVENT(REVISION(0, "02") ANSWER("bob", "ACCEPTED")), FROM("bob"), OUTDATED);
	gives(ANN, "REPLY",
	      EVENT(REVISION(1, "03") "SUMMARY:Mine\n" ANSWER("bob", "ACCEPTED") ANSWER("cat", "DECLINED")),
	      FROM("bob"), ANSWERED);
	ck_assert_str_eq(answers(ANN, CAT), "N");
	assert_lacks(copy(ANN), "Mine");
	gives(ANN, "REPLY", EVENT(REVISION(1, "03") ANSWER("bob", "ACCEPTED")), FROM("bob"), APPLIED);
	gives(ANN, "REPLY", EVENT(REVISION(1, "02") ANSWER("bob", "DECLINED")), FROM("bob"), OUTDATED);
	gives(ANN, "REPLY", EVENT("RECURRENCE-ID:20300303T033333Z\n" REVISION(1, "04") ANSWER("bob", "DECLINED")),
	      FROM("bob"), OUTDATED);
	gives(ANN, "REPLY", "BEGIN:VEVENT\nUID:u\n" REVISION(1, "04") ANSWER("cat", "TENTATIVE") "END:VEVENT\n",
	      FROM("cat"), ANSWERED);
	gives(ANN, "REPLY", EVENT(REVISION(1, "02") ANSWER("dan", "ACCEPTED")), CLICK, ANSWERED);
	ck_assert_str_eq(answers(ANN, DAN), "A");
}
END_TEST

START_TEST(all_day_instance_of_exchange)
{
	put(ANN, CALENDAR(EVENT("DTSTART;VALUE=DATE:20300301\nRRULE:FREQ=DAILY\n" GUEST("bob"))));
	gives(ANN, "REPLY",
	      EVENT(REVISION(0, "02") "RECURRENCE-ID;TZID=Asia/Tokyo:20300303T000000\n"
				      "DTSTART;TZID=Asia/Tokyo:20300303T000000\n" ANSWER("bob", "DECLINED")),
	      FROM("bob"), ANSWERED);
	assert_has(copy(ANN), "RECURRENCE-ID;VALUE=DATE:20300303\n");
}
END_TEST

START_TEST(invitation_of_a_group)
{
	gives(CAT, "REQUEST", FIRST, FROM("ann"), ADDED);
	ck_assert_str_eq(answers(CAT, CAT), "N");
	gives(DAN, "REQUEST", EVENT(DAILY GUEST("bob") GUEST("dan")), FROM("ann"), ADDED);
	gives(DAN, "CANCEL", SECOND, FROM("ann"), UPDATED);
	assert_lacks(copy(DAN), "STATUS:CANCELLED");
	gives(CAT, "CANCEL", SECOND, FROM("ann"), CANCELLED);
	gives(DAN, "CANCEL", EVENT(REVISION(2, "04") "STATUS:CANCELLED\n" GUEST("bob")), FROM("ann"), CANCELLED);
}
END_TEST

/* Cat is in both groups, and Dan in neither. */
START_TEST(removal_of_one_of_two_groups)
{
#define BOTH EVENT(DAILY REVISION(1, "02") GUEST("a-group") GUEST("b-group"))
#define REMOVAL(sequence, lines, group) EVENT(lines REVISION(sequence, "04") GUEST(group))
	gives(DAN, "REQUEST", BOTH, FROM("ann"), ADDED);
	gives(DAN, "CANCEL", REMOVAL(2, DAILY, "a-group"), FROM("ann"), CANCELLED);

	gives(CAT, "REQUEST", BOTH, FROM("ann"), ADDED);
	gives(CAT, "CANCEL", REMOVAL(0, DAILY, "a-group"), FROM("ann"), OUTDATED);
	gives(CAT, "CANCEL", REMOVAL(2, INSTANCE("03") ON("03"), "b-group"), FROM("ann"), UPDATED);
	gives(CAT, "CANCEL", REMOVAL(2, INSTANCE("03") ON("03"), "b-group"), FROM("ann"), APPLIED);
	assert_lacks(copy(CAT), "STATUS:CANCELLED");
	gives(CAT, "CANCEL", REMOVAL(3, INSTANCE("03") ON("03"), "a-group"), FROM("ann"), CANCELLED);
	gives(CAT, "CANCEL", REMOVAL(4, DAILY, "a-group"), FROM("ann"), UPDATED);
	gives(CAT, "CANCEL", REMOVAL(4, DAILY, "a-group"), FROM("ann"), APPLIED);
	gives(CAT, "CANCEL", REMOVAL(5, DAILY, "b-group"), FROM("ann"), CANCELLED);
}
END_TEST

START_TEST(another_server_cancels_for_each_attendee)
{
	gives(CAT, "REQUEST", EVENT(DAILY REVISION(1, "02") GUEST("a-group") GUEST("cat")), FROM("ann"), ADDED);
	gives(CAT, "CANCEL", REMOVAL(2, DAILY, "cat"), FROM("ann"), CANCELLED);
}
END_TEST

/* Both messages of the change have one revision. Exchange sets the STATUS, and sabre does not. */
START_TEST(another_server_replaces_a_member_by_a_group)
{
#define NAMED EVENT(DAILY REVISION(1, "02") GUEST("cat"))
#define REPLACED REMOVAL(2, DAILY, "a-group")
	static const char *const removals[] = { REMOVAL(2, DAILY, "cat"),
						REMOVAL(2, DAILY "STATUS:CANCELLED\n", "cat") };

	for (size_t i = 0; i < 2 * KEEL_COUNT(removals); i++) {
		office.copies[CAT] = NULL;
		gives(CAT, "REQUEST", NAMED, FROM("ann"), ADDED);
		if (i % 2) {
			gives(CAT, "CANCEL", removals[i / 2], FROM("ann"), CANCELLED);
			gives(CAT, "REQUEST", REMOVAL(2, DAILY, "cat"), FROM("ann"), OUTDATED);
		}
		gives(CAT, "REQUEST", REPLACED, FROM("ann"), UPDATED);
		gives(CAT, "CANCEL", removals[i / 2], FROM("ann"), APPLIED);
		assert_lacks(copy(CAT), "STATUS:CANCELLED");
		gives(CAT, "CANCEL", REMOVAL(2, DAILY "STATUS:CANCELLED\n" GUEST("cat"), "a-group"), FROM("ann"),
		      CANCELLED);
		gives(CAT, "REQUEST", REPLACED, FROM("ann"), OUTDATED);
	}
}
END_TEST

START_TEST(the_guest_of_an_instance_gets_the_cancellation_of_the_series)
{
	gives(BOB, "REQUEST", EVENT(INSTANCE("03") ON("04") REVISION(2, "03") GUEST("bob")), FROM("ann"), ADDED);
	gives(BOB, "CANCEL", EVENT(REVISION(1, "02") GUEST("bob")), FROM("ann"), APPLIED);
	gives(BOB, "CANCEL", EVENT(REVISION(1, "04") GUEST("bob")), FROM("ann"), CANCELLED);

	put(DAN, CALENDAR(EVENT(INSTANCE("03") ON("04") REVISION(2, "03") GUEST("dan"))));
	gives(DAN, "CANCEL", EVENT(REVISION(1, "02") GUEST("dan")), FROM("ann"), APPLIED);
}
END_TEST

START_TEST(another_server_expands_a_group)
{
	gives(CAT, "REQUEST", EVENT(DAILY REVISION(1, "02") GUEST("a-group")), FROM("ann"), ADDED);
	gives(CAT, "REQUEST", REMOVAL(2, DAILY, "cat"), FROM("ann"), UPDATED);
	gives(CAT, "CANCEL", REMOVAL(2, DAILY "STATUS:CANCELLED\n", "a-group"), FROM("ann"), APPLIED);
	gives(CAT, "CANCEL", REMOVAL(3, DAILY "STATUS:CANCELLED\n", "a-group"), FROM("ann"), CANCELLED);
}
END_TEST

START_TEST(another_server_cancels_later_with_the_same_sequence)
{
	gives(CAT, "REQUEST", EVENT(DAILY REVISION(2, "02") GUEST("a-group")), FROM("ann"), ADDED);
	gives(CAT, "CANCEL", REMOVAL(2, DAILY "STATUS:CANCELLED\n", "cat"), FROM("ann"), CANCELLED);
}
END_TEST

/* As Nextcloud does. */
START_TEST(a_cancellation_repeats_the_revision_of_each_part)
{
#define SERIES EVENT(DAILY REVISION(1, "02") GUEST("bob"))
#define LATER EVENT(INSTANCE("03") ON("04") REVISION(2, "03") GUEST("bob"))
	gives(BOB, "REQUEST", SERIES LATER, FROM("ann"), ADDED);
	gives(BOB, "CANCEL", SERIES LATER, FROM("ann"), CANCELLED);
	assert_has(strstr(copy(BOB), "RECURRENCE-ID"), "STATUS:CANCELLED");
	gives(BOB, "REQUEST", LATER, FROM("ann"), OUTDATED);
}
END_TEST

START_TEST(a_second_cancellation_outranks_a_late_request)
{
	gives(BOB, "REQUEST", FIRST, FROM("ann"), ADDED);
	gives(BOB, "CANCEL", REMOVAL(2, DAILY, "bob"), FROM("ann"), CANCELLED);
	gives(BOB, "CANCEL", REMOVAL(4, DAILY "STATUS:CANCELLED\n", "bob"), FROM("ann"), CANCELLED);
	gives(BOB, "REQUEST", REMOVAL(3, DAILY, "bob"), FROM("ann"), OUTDATED);
}
END_TEST

START_TEST(an_override_lists_only_groups)
{
	gives(CAT, "REQUEST",
	      EVENT(DAILY REVISION(1, "02") GUEST("a-group") GUEST("cat"))
		      EVENT(INSTANCE("03") ON("03") REVISION(1, "02") GUEST("a-group") GUEST("b-group")),
	      FROM("ann"), ADDED);
	gives(CAT, "CANCEL", REMOVAL(2, DAILY, "a-group"),
	      ((struct itip_receipt){ .is_confirmed = true, .answer = ITIP_ACCEPTED }), UPDATED);
	assert_lacks(copy(CAT), "STATUS:CANCELLED");
	assert_lacks(copy(CAT), "ACCEPTED");
}
END_TEST

START_TEST(removal_from_a_series_judges_each_override)
{
#define OVERRIDE(day, guests) EVENT(INSTANCE(day) ON(day) REVISION(1, "02") guests)
	gives(CAT, "REQUEST", BOTH OVERRIDE("03", GUEST("a-group")) OVERRIDE("04", GUEST("a-group") GUEST("c-group")),
	      FROM("ann"), ADDED);
	gives(CAT, "CANCEL", REMOVAL(2, DAILY, "a-group"), FROM("ann"), CANCELLED);
	gives(CAT, "CANCEL", EVENT(INSTANCE("03") ON("03") REVISION(3, "05")), FROM("ann"), APPLIED);
	gives(CAT, "CANCEL", REMOVAL(4, DAILY, "b-group"), FROM("ann"), CANCELLED);
	gives(CAT, "CANCEL", REMOVAL(4, DAILY, "b-group"), FROM("ann"), APPLIED);
	gives(CAT, "CANCEL", EVENT(INSTANCE("04") ON("04") REVISION(5, "05")), FROM("ann"), CANCELLED);
}
END_TEST

START_TEST(malformed)
{
	static const char *const parts[] = {
		FIRST "BEGIN:VEVENT\nUID:u\nORGANIZER:mailto:bob@x.test\n" INSTANCE("03") ON("03") "END:VEVENT\n",
		FIRST "BEGIN:VEVENT\nUID:v\n" INSTANCE("03") ON("03") "END:VEVENT\n",
		FIRST FIRST,
		"BEGIN:VEVENT\nUID:u\n" DAILY "END:VEVENT\n",
	};

	for (size_t i = 0; i < KEEL_COUNT(parts); i++) {
		receive(BOB, mail_make("REQUEST", parts[i]), CLICK);
		ck_assert_int_eq(office.error, CONTENT_BAD_OBJECT);
	}
	receive(BOB, mail_make("PUBLISH", FIRST), CLICK);
	ck_assert_int_eq(office.error, -ENOENT);
}
END_TEST

START_TEST(parts_of_a_message)
{
	static const char enclosed[] =
		"Content-Type: message/rfc822\n\nContent-Type: text/calendar\n\n" CALENDAR("METHOD:REQUEST\n" FIRST);
	static const char nested[] = "Content-Type: multipart/mixed; boundary=a\n\n--a\n"
				     "Content-Type: multipart/alternative; boundary=b\n\n--b\n\nHello\n--b\n"
				     "Content-Type: application/ics\n\n" CALENDAR("METHOD:REQUEST\n" EVENT(
					     DAILY "SUMMARY:\xc3\r\n \xa4\n")) "--b--\n--a--\n";

	outcome_check(BOB, enclosed, FROM("ann"), ITIP_OUTCOME_UNPROVEN, __LINE__);
	outcome_check(BOB, enclosed, CLICK, ITIP_OUTCOME_ADDED, __LINE__);
	outcome_check(CAT, nested, FROM("ann"), ITIP_OUTCOME_ADDED, __LINE__);
	assert_has(copy(CAT), "SUMMARY:\xc3\xa4\n");
}
END_TEST

/* Each message claims to be from Bob. */
START_TEST(a_stranger_is_named)
{
	gives(CAT, "REQUEST", OF(":mailto:bob@x.test", GUEST("cat")), CLICK, ADDED);
	ck_assert(!office.is_from_stranger);
	gives(DAN, "REQUEST", FIRST, CLICK, ADDED);
	ck_assert(office.is_from_stranger);
	gives(DAN, "REQUEST", SECOND, CLICK, UPDATED);
	ck_assert(office.is_from_stranger);
}
END_TEST

int main(void)
{
	const TTest *const tests[] = { who_may_add,
				       who_may_update,
				       own_events_are_safe,
				       order,
				       own_override_survives,
				       replies,
				       all_day_instance_of_exchange,
				       invitation_of_a_group,
				       removal_of_one_of_two_groups,
				       another_server_cancels_for_each_attendee,
				       another_server_replaces_a_member_by_a_group,
				       the_guest_of_an_instance_gets_the_cancellation_of_the_series,
				       another_server_expands_a_group,
				       another_server_cancels_later_with_the_same_sequence,
				       a_cancellation_repeats_the_revision_of_each_part,
				       a_second_cancellation_outranks_a_late_request,
				       an_override_lists_only_groups,
				       removal_from_a_series_judges_each_override,
				       a_stranger_is_named,
				       malformed,
				       parts_of_a_message };

	return office_run("itip_receive", tests, KEEL_COUNT(tests));
}
