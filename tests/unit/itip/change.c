// SPDX-License-Identifier: GPL-2.0-or-later
/* The messages that the changes of organizers and attendees cause, and what they do to the others' copies. */
#include <errno.h>

#include "tests/unit/itip/office.h"
#include "tools/lib/keel/cleanup.h"

#define BOTH GUEST("bob") GUEST("cat")
#define MEETING CALENDAR(EVENT(ON("01") "SUMMARY:Plan\n" BOTH))
#define SERIES CALENDAR(EVENT(DAILY BOTH))

static const char *bob_answers(const char *line)
{
	return edit(BOB, GUEST("bob"), line);
}

static void tag_read(enum person person, char tag[ITIP_TAG_SIZE])
{
	ck_assert_int_eq(itip_tag(office.copies[person], strlen(office.copies[person]), tag), 0);
}

START_TEST(invitation)
{
	sends(put(ANN, CALENDAR(EVENT(ON("01") "SUMMARY:Plan\nX-ODD;a=\"b\":\nX-MOZ-LASTACK:1\n" ANSWER(
			       "ann",
			       "ACCEPTED") "ATTENDEE;PARTSTAT=ACCEPTED:mailto:ann@alias.test\n" BOTH ALARM("-PT5M")))),
	      "REQUEST bob cat");
	assert_has(office.copies[ANN], "SUMMARY:Plan\nX-ODD;a=\"b\":\n");
	assert_has(copy(ANN), "ATTENDEE;SCHEDULE-STATUS=1.1:mailto:bob@x.test");
	assert_has(copy(ANN), "VALARM");
	assert_lacks(office.objects[0], "VALARM");
	assert_lacks(office.objects[0], "X-MOZ");
	assert_lacks(office.objects[0], "SCHEDULE-");
	assert_has(office.objects[0], "DTSTAMP:20270115T080000Z");
	assert_has(office.mails[0], "From: \"Ann\" <ann@x.test>\r\nTo: <bob@x.test>,\r\n <cat@x.test>\r\n");
	assert_has(office.mails[0], "Subject: Invitation: Plan\r\n");
	assert_has(copy(CAT), "SUMMARY:Plan");
	assert_lacks(copy(CAT), "METHOD");
}
END_TEST

START_TEST(text_stays_text)
{
	sends(put(ANN,
		  CALENDAR("BEGIN:VEVENT\nUID:u\nORGANIZER;CN=A^nBcc^'\\:mailto:ann@x.test\n" ON("01") "SUMMARY:a\\nBcc: eve@x.test\n" GUEST(
			  "bob") "ATTENDEE:mailto:eve@x.test%0D%0ABcc:\nATTENDEE:mailto:a>b@x.test\nEND:VEVENT\n")),
	      "REQUEST bob");
	assert_lacks(office.mails[0], "\nBcc");
	assert_has(office.mails[0], "From: =?utf-8?q?A_Bcc=22=5C?= <ann@x.test>");
	assert_has(copy(ANN), "SCHEDULE-STATUS=3.7:mailto:a>b");
}
END_TEST

START_TEST(silent_events)
{
	static const char *const texts[] = {
		CALENDAR(EVENT("DTSTART:20200101T100000Z\n" BOTH)),
		CALENDAR(EVENT(ON("01") ANSWER("bob", "ACCEPTED") GUEST("cat"))),
		CALENDAR(EVENT(ON("01") "ATTENDEE;SCHEDULE-AGENT=CLIENT:mailto:bob@x.test\n"
					"ATTENDEE;SCHEDULE-AGENT=NONE:mailto:cat@x.test\n")),
		CALENDAR(EVENT(ON("01") "STATUS:CANCELLED\n" BOTH)),
		CALENDAR("BEGIN:VEVENT\nUID:u\nORGANIZER:mailto:dan@x.test\n" ON("01") BOTH "END:VEVENT\n"),
	};

	for (size_t i = 0; i < KEEL_COUNT(texts); i++) {
		office.copies[ANN] = NULL;
		sends(put(ANN, texts[i]), "");
		ck_assert(!office.is_edited);
	}
}
END_TEST

START_TEST(forced)
{
	put(ANN, MEETING);
	sends(edit(ANN, "ATTENDEE;", "ATTENDEE;SCHEDULE-FORCE-SEND=REQUEST;"), "REQUEST bob");
	assert_lacks(copy(ANN), "FORCE");
	sends(edit(BOB, "ORGANIZER;", "ORGANIZER;SCHEDULE-FORCE-SEND=REPLY;"), "REPLY ann");
	assert_lacks(copy(BOB), "FORCE");
}
END_TEST

START_TEST(insignificant_change)
{
	put(ANN, MEETING);
	sends(edit(ANN, "END:VEVENT", "SEQUENCE:4\nSTATUS:CONFIRMED\nLOCATION:\n" ALARM("-PT1M") "END:VEVENT"), "");
	ck_assert(!office.is_edited);
	sends(edit(ANN, "DTEND;TZID=Europe/Berlin:20300301T110000", "DURATION:PT1H"), "");
	sends(bob_answers(ANSWER("bob", "ACCEPTED")), "REPLY ann");
	ck_assert_str_eq(answers(ANN, BOB), "A");
	sends(edit(BOB, "END:VEVENT", ALARM("-PT2M") "END:VEVENT"), "");
	ck_assert(!office.is_edited);
}
END_TEST

START_TEST(update_keeps_answers_and_move_resets_them)
{
	put(ANN, MEETING);
	bob_answers(ANSWER("bob", "ACCEPTED") "CLASS:PRIVATE\n" ALARM("-PT2M"));
	assert_lacks(office.objects[0], "VALARM");
	assert_lacks(office.objects[0], "cat@");
	assert_has(office.objects[0], "SUMMARY:Plan");
	sends(edit(ANN, "SUMMARY:Plan", "SUMMARY:Budget"), "REQUEST bob cat");
	assert_has(copy(BOB), "SUMMARY:Budget");
	assert_has(copy(BOB), "TRIGGER:-PT2M");
	assert_has(copy(BOB), "CLASS:PRIVATE");
	ck_assert_str_eq(answers(BOB, BOB), "A");
	sends(edit(ANN, ON("01"), ON("02")), "REQUEST bob cat");
	assert_has(copy(ANN), "SEQUENCE:1");
	assert_has(copy(BOB), "TRIGGER:-PT2M");
	ck_assert_str_eq(answers(ANN, BOB), "N");
	ck_assert_str_eq(answers(BOB, BOB), "N");
}
END_TEST

START_TEST(shorter_series_keeps_answers)
{
	put(ANN, SERIES);
	bob_answers(ANSWER("bob", "ACCEPTED"));
	sends(edit(ANN, "FREQ=DAILY;COUNT=31", "COUNT=31;INTERVAL=1;FREQ=DAILY"), "");
	sends(edit(ANN, "COUNT=31", "COUNT=5"), "REQUEST bob cat");
	ck_assert_str_eq(answers(ANN, BOB), "A");
	edit(ANN, "COUNT=5", "COUNT=6");
	ck_assert_str_eq(answers(ANN, BOB), "N");
}
END_TEST

START_TEST(attendees_come_and_go)
{
	put(ANN, MEETING);
	sends(put(ANN, CALENDAR(EVENT(ON("01") "SUMMARY:Plan\n" GUEST("bob") GUEST("dan")))),
	      "CANCEL cat, REQUEST dan");
	assert_lacks(office.objects[0], "STATUS:CANCELLED");
	assert_has(copy(CAT), "STATUS:CANCELLED");
	sends(bob_answers(ANSWER("bob", "ACCEPTED")), "REPLY ann");
	ck_assert_str_eq(answers(ANN, BOB), "A");
	sends(put(ANN, CALENDAR(EVENT(ON("01") "SUMMARY:Secret\n" GUEST("cat") GUEST("dan")))),
	      "CANCEL bob, REQUEST cat, REQUEST dan");
	assert_lacks(office.objects[0], "Secret");
	assert_lacks(copy(CAT), "CANCELLED");
	sends(put(ANN, NULL), "CANCEL cat dan");
	assert_has(copy(CAT), "STATUS:CANCELLED");
	sends(put(CAT, NULL), "");
}
END_TEST

START_TEST(deletion_undone)
{
	const char *kept;

	put(ANN, MEETING);
	kept = copy(ANN);
	put(ANN, NULL);
	sends(put(ANN, kept), "REQUEST bob cat");
	assert_lacks(copy(BOB), "CANCELLED");
}
END_TEST

START_TEST(moved_by_deletion)
{
	char *kept;

	put(ANN, CALENDAR(EVENT(ON("01") "LAST-MODIFIED:20270115T080000Z\n" BOTH)));
	bob_answers(ANSWER("bob", "ACCEPTED"));
	kept = office.copies[ANN];
	office.copies[ANN] = NULL;
	sends(put(ANN, kept), "");
	put(ANN, NULL);
	office.now += 60;
	strstr(kept, "T080000Z")[strlen("T080")] = '1';
	sends(put(ANN, kept), "REQUEST bob cat");
	assert_lacks(copy(BOB), "CANCELLED");
	ck_assert_str_eq(answers(ANN, BOB), "N");
}
END_TEST

START_TEST(work_is_bounded)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer parts = {}, text = {};

	keel_buffer_printf(
		&parts, "BEGIN:VEVENT\nUID:u\nORGANIZER;CN=%0100000d:mailto:ann@x.test\n" DAILY BOTH "END:VEVENT\n", 0);
	for (int year = 2031; year < 3031; year++)
		keel_buffer_printf(&parts, "BEGIN:VEVENT\nUID:u\nRECURRENCE-ID:%d0101T000000Z\n" BOTH "END:VEVENT\n",
				   year);
	keel_buffer_printf(&text, CALENDAR("%s"), keel_buffer_text(&parts));
	put(ANN, keel_buffer_text(&text));
	ck_assert_int_eq(office.error, CONTENT_BAD_INSTANCES);
	receive(BOB, mail_make("REQUEST", keel_buffer_text(&parts)), (struct itip_receipt){ .is_confirmed = true });
	ck_assert_int_eq(office.error, CONTENT_BAD_INSTANCES);
}
END_TEST

START_TEST(organizer_removed)
{
	put(ANN, MEETING);
	sends(put(BOB, CALENDAR("BEGIN:VEVENT\nUID:u\n" ON("01") "END:VEVENT\n")), "");
	sends(put(ANN, CALENDAR("BEGIN:VEVENT\nUID:u\n" ON("01") "END:VEVENT\n")), "CANCEL bob cat");
}
END_TEST

START_TEST(one_instance)
{
	put(ANN, SERIES);
	bob_answers(ANSWER("bob", "ACCEPTED"));
	sends(extend(ANN, EVENT(INSTANCE("03") "DTSTART:20300303T150000Z\n" ANSWER("bob", "ACCEPTED") GUEST("dan"))),
	      "REQUEST dan, REQUEST bob, CANCEL cat");
	assert_lacks(copy(DAN), "RRULE");
	ck_assert_str_eq(answers(BOB, BOB), "AN");
	assert_has(copy(CAT), INSTANCE("03") ON("03") "STATUS:CANCELLED");
	sends(edit(DAN, GUEST("dan"), ANSWER("dan", "TENTATIVE")), "REPLY ann");
	ck_assert_str_eq(answers(ANN, DAN), "T");

	sends(edit(ANN, "RRULE", EXCEPT("05") "RRULE"), "CANCEL bob cat");
	assert_has(copy(BOB), INSTANCE("05") ON("05") "STATUS:CANCELLED");
	sends(edit(ANN, "RRULE", "LOCATION:Roof\nRRULE"), "REQUEST bob, REQUEST cat");
	assert_has(copy(CAT), EXCEPT("03"));
	assert_lacks(copy(CAT), "dan@");
	ck_assert_str_eq(answers(BOB, BOB), "AN");
	sends(edit(ANN, EXCEPT("05"), ""), "REQUEST bob, REQUEST cat");
	assert_lacks(copy(BOB), "EXDATE");

	sends(edit(ANN, "DTSTART:20300303T150000Z\n", "DTSTART:20300303T150000Z\n" GUEST("cat")), "REQUEST cat");
	assert_has(copy(CAT), "DTSTART:20300303T150000Z");
	assert_lacks(copy(CAT), "EXDATE");
	sends(put(ANN, NULL), "CANCEL bob cat, CANCEL dan");
	assert_has(copy(DAN), "STATUS:CANCELLED");
}
END_TEST

START_TEST(only_an_instance_remains)
{
	put(ANN, CALENDAR(EVENT(DAILY BOTH) EVENT(INSTANCE("03") ON("04") BOTH)));
	sends(edit(ANN, "ATTENDEE;SCHEDULE-STATUS=1.1:mailto:bob@x.test\n", ""), "CANCEL bob, REQUEST bob");
	assert_has(copy(BOB), "STATUS:CANCELLED");
	assert_lacks(strstr(copy(BOB), "RECURRENCE-ID"), "CANCELLED");
	sends(edit(BOB, ON("04") GUEST("bob"), ON("04") ANSWER("bob", "ACCEPTED")), "REPLY ann");
}
END_TEST

START_TEST(attendee_declines)
{
	put(ANN, SERIES);
	bob_answers(ANSWER("bob", "ACCEPTED"));
	sends(edit(BOB, "RRULE", EXCEPT("31") "RRULE"), "REPLY ann");
	assert_has(copy(ANN), INSTANCE("31") ON("31"));
	ck_assert_str_eq(answers(ANN, BOB), "AD");
	sends(extend(BOB, EVENT(INSTANCE("04") ON("04") ANSWER("bob", "TENTATIVE"))), "REPLY ann");
	sends(edit(CAT, GUEST("cat"), ANSWER("cat", "ACCEPTED")), "REPLY ann");
	ck_assert_str_eq(answers(ANN, CAT), "AAA");

	/* The overrides that hold only answers follow the master. */
	sends(edit(ANN, "RRULE", GUEST("dan") "RRULE"), "REQUEST dan");
	assert_lacks(copy(DAN), "EXDATE");
	ck_assert_str_eq(answers(ANN, BOB), "ATD");
	edit(ANN, "RRULE", "LOCATION:Roof\nRRULE");
	ck_assert_str_eq(answers(BOB, BOB), "ATD");

	office.is_reply_unwanted = true;
	sends(put(CAT, NULL), "");
	office.is_reply_unwanted = false;
	sends(put(BOB, NULL), "REPLY ann");
	ck_assert_str_eq(answers(ANN, BOB), "DDD");
}
END_TEST

START_TEST(stale_copy_keeps_answers)
{
	char first[ITIP_TAG_SIZE], second[ITIP_TAG_SIZE];
	const char *stale;

	put(ANN, SERIES);
	stale = copy(ANN);
	tag_read(ANN, first);
	bob_answers(ANSWER("bob", "ACCEPTED"));
	edit(BOB, "RRULE", EXCEPT("05") "RRULE");
	tag_read(ANN, second);
	ck_assert_str_eq(first, second);
	office.basis = ITIP_BASIS_TAG;
	sends(put(ANN, stale), "");
	ck_assert_str_eq(answers(ANN, BOB), "AD");

	tag_read(CAT, first);
	edit(CAT, GUEST("cat"), ANSWER("cat", "ACCEPTED"));
	tag_read(CAT, second);
	ck_assert_str_ne(first, second);
	/* A client that has the current version may record an answer that came by another way. */
	office.basis = ITIP_BASIS_CURRENT;
	edit(ANN, "PARTSTAT=ACCEPTED", "PARTSTAT=TENTATIVE");
	ck_assert_str_eq(answers(ANN, BOB), "TD");
}
END_TEST

START_TEST(attendee_clients)
{
	const char *stale;

	put(ANN, MEETING);
	stale = copy(BOB);
	edit(ANN, ON("01"), ON("02"));
	office.basis = ITIP_BASIS_UNKNOWN;
	put(BOB, stale);
	ck_assert_int_eq(office.error, -ESTALE);
	sends(put(BOB, CALENDAR(EVENT(ON("02") "SEQUENCE:9\nSUMMARY:Plan\n" ANSWER("bob", "ACCEPTED")))), "REPLY ann");
	assert_has(office.objects[0], "SEQUENCE:1\n");
	edit(ANN, "SUMMARY:Plan", "SUMMARY:Budget");
	assert_has(copy(BOB), "Budget");
	edit(CAT, "ORGANIZER;", "ORGANIZER;SCHEDULE-AGENT=CLIENT;");
	sends(edit(CAT, GUEST("cat"), ANSWER("cat", "ACCEPTED")), "");
}
END_TEST

START_TEST(new_copy_of_an_attendee)
{
	sends(put(BOB, CALENDAR(EVENT(ON("01") "DTSTAMP:20261201T000000Z\n" ANSWER("bob", "ACCEPTED")))), "");
	ck_assert(!office.is_edited);
	sends(put(CAT, CALENDAR(EVENT(ON("01") "DTSTAMP:20270115T075900Z\n"
					       "ATTENDEE;PARTSTAT=ACCEPTED:MAILTO:cat@alias.test\n"))),
	      "REPLY ann");
	assert_has(office.mails[0], "From: <cat@alias.test>");
}
END_TEST

START_TEST(apple_addresses)
{
	sends(put(ANN, CALENDAR(EVENT(ON("01") "ATTENDEE;EMAIL=bob@x.test:urn:uuid:1\n"))), "REQUEST bob");
	assert_has(office.objects[0], "ATTENDEE;EMAIL=bob@x.test:mailto:bob@x.test");
}
END_TEST

START_TEST(organizer_changes_to_an_alias)
{
	put(ANN, CALENDAR(EVENT(DAILY GUEST("bob"))));
	ck_assert_str_eq(edit(ANN, "mailto:ann@x.test", "mailto:ann@alias.test"), "");
	assert_has(copy(ANN), "mailto:ann@x.test");
}
END_TEST

START_TEST(heir_of_the_organizer)
{
	put(BOB, CALENDAR("BEGIN:VEVENT\nUID:u\nORGANIZER:mailto:bob@alias.test\n" DAILY
			  "X-OSNC-RECIPIENT:bob@alias.test\n" GUEST("cat") "END:VEVENT\n"));
	assert_lacks(copy(BOB), "X-OSNC-RECIPIENT");
	office.copies[BOB] = (char[]){ CALENDAR("BEGIN:VEVENT\nUID:u\nORGANIZER:mailto:bob@alias.test\n" DAILY
						"X-OSNC-RECIPIENT:bob@alias.test\n" GUEST("cat") "END:VEVENT\n") };
	ck_assert_str_eq(put(BOB, NULL), "");
}
END_TEST

START_TEST(duplicate_of_a_past_invitation)
{
	put(ANN, CALENDAR(EVENT("DTSTART:20200301T100000Z\nX-OSNC-RECIPIENT:ann@x.test\n" GUEST("bob"))));
	ck_assert_str_eq(edit(ANN, "DTSTART:2020", "DTSTART:2030"), "REQUEST bob");
}
END_TEST

START_TEST(own_title_stays_private)
{
	put(ANN, CALENDAR(EVENT(DAILY "SUMMARY:Offer\nLOCATION:Hall\n" GUEST("bob"))));
	ck_assert_str_eq(edit(BOB, "SUMMARY:Offer", "SUMMARY:Stall them"), "");
	ck_assert_str_eq(edit(BOB, GUEST("bob"), ANSWER("bob", "ACCEPTED")), "REPLY ann");
	assert_lacks(office.objects[0], "Stall");
	assert_lacks(office.mails[0], "Stall");
	ck_assert_str_eq(answers(ANN, BOB), "A");
}
END_TEST

START_TEST(kinds_of_copies)
{
	put(ANN, CALENDAR(EVENT(DAILY GUEST("bob"))));
	ck_assert(copy_describe(ANN, 5).was_sent && !copy_describe(ANN, 5).recipient);
	ck_assert(!copy_describe(BOB, 5).was_sent && copy_describe(BOB, 5).recipient);
	ck_assert(copy_describe(ANN, 5).is_fresh && !copy_describe(ANN, 600).is_fresh);
	ck_assert_int_eq(receive(CAT, office.mails[0], (struct itip_receipt){ .is_confirmed = true }),
			 ITIP_OUTCOME_ADDED);
	ck_assert(!copy_describe(CAT, 5).was_sent);
	edit(BOB, "X-OSNC-RECIPIENT:bob@x.test\n", "");
	assert_has(copy(BOB), "X-OSNC-RECIPIENT:bob@x.test");
}
END_TEST

START_TEST(a_member_stays_one_whatever_the_client_drops)
{
	const struct itip_receipt proven = { .sender = "ann@x.test", .is_known = true };

	put(ANN, CALENDAR(EVENT(DAILY GUEST("bob") GUEST("dan"))));
	receive(CAT, office.mails[0], proven);
	edit(CAT, ";X-OSNC-ADDED=TRUE", "");
	edit(ANN, "mailto:bob@", "mailto:eve@");
	for (size_t i = 0; i < office.n_mails; i++)
		if (strstr(office.objects[i], "METHOD:CANCEL"))
			ck_assert_int_eq(receive(CAT, office.mails[i], proven), ITIP_OUTCOME_CANCELLED);
	assert_has(copy(CAT), "STATUS:CANCELLED");
}
END_TEST

/* Dan stands for a group that has Bob as a member. */
START_TEST(a_group_replaces_its_member)
{
	put(ANN, CALENDAR(EVENT(DAILY GUEST("bob"))));
	sends(edit(ANN, "mailto:bob@", "mailto:dan@"), "CANCEL bob, REQUEST dan");
	ck_assert_int_eq(receive(BOB, office.mails[1], (struct itip_receipt){ .sender = "ann@x.test" }),
			 ITIP_OUTCOME_UPDATED);
	assert_lacks(copy(BOB), "STATUS:CANCELLED");
}
END_TEST

/* Again Dan stands for Bob's group, and is not invited to the moved instance. */
START_TEST(a_group_leaves_its_member_an_instance)
{
#define MOVED(guests) EVENT(INSTANCE("03") ON("04") "SUMMARY:Moved\n" guests)
	const struct itip_receipt receipt = { .sender = "ann@x.test" };

	put(ANN, CALENDAR(EVENT(DAILY GUEST("bob")) MOVED(GUEST("bob"))));
	sends(put(ANN, CALENDAR(EVENT(DAILY GUEST("bob") GUEST("dan")) MOVED(GUEST("bob")))), "REQUEST dan");
	assert_has(copy(DAN), "EXDATE");
	ck_assert_int_eq(receive(BOB, office.mails[0], receipt), ITIP_OUTCOME_UPDATED);
	assert_has(copy(BOB), "Moved");
	assert_lacks(copy(BOB), "EXDATE");

	sends(put(ANN, CALENDAR(EVENT(DAILY "SUMMARY:New\n" GUEST("bob") GUEST("dan")) MOVED(""))), "REQUEST bob dan");
	assert_lacks(copy(BOB), "Moved");
	assert_has(copy(BOB), "EXDATE");
	assert_lacks(copy(BOB), "UNINVITED");
}
END_TEST

START_TEST(a_group_leaves_its_member_an_instance_of_the_master)
{
#define WITH_DAN EVENT(INSTANCE("03") ON("03") GUEST("cat") GUEST("dan"))
	put(ANN, CALENDAR(EVENT(DAILY GUEST("cat"))));
	sends(extend(ANN, WITH_DAN), "REQUEST dan");
	sends(put(ANN, CALENDAR(EVENT(DAILY GUEST("cat") GUEST("a-group")) WITH_DAN)), "REQUEST a-g");
	assert_has(copy(CAT), "a-group");
	assert_lacks(copy(CAT), "EXDATE");
}
END_TEST

START_TEST(a_series_replaces_a_lost_cancellation)
{
	put(ANN, CALENDAR(EVENT(DAILY GUEST("bob"))));
	office.is_mail_held = true;
	sends(extend(ANN, MOVED("")), "CANCEL bob");
	office.is_mail_held = false;
	sends(edit(ANN, "RRULE", "SUMMARY:New\nRRULE"), "REQUEST bob");
	assert_has(copy(BOB), "EXDATE");
	assert_lacks(copy(BOB), "RECURRENCE-ID");
}
END_TEST

/* Dan stands for a mailing list that has Bob. */
START_TEST(a_name_leaves_the_instance_of_a_mailing_list)
{
	office.is_mail_held = true;
	put(ANN, CALENDAR(EVENT(DAILY GUEST("dan")) MOVED(GUEST("dan"))));
	receive(BOB, office.mails[0], (struct itip_receipt){ .sender = "ann@x.test", .is_known = true });
	office.is_mail_held = false;
	sends(edit(ANN, "RRULE", GUEST("bob") "RRULE"), "REQUEST bob");
	assert_has(copy(BOB), "Moved");
	assert_lacks(copy(BOB), "EXDATE");
}
END_TEST

START_TEST(a_member_answers_by_the_alias_that_is_invited)
{
#define ALIAS "ATTENDEE:mailto:cat@alias.test\n"
	put(ANN, CALENDAR(EVENT(DAILY GUEST("a-group")) MOVED(GUEST("a-group"))));
	put(ANN, CALENDAR(EVENT(DAILY GUEST("a-group") ALIAS) MOVED(GUEST("a-group"))));
	sends(edit(CAT, ALIAS, "ATTENDEE;PARTSTAT=ACCEPTED:mailto:cat@alias.test\n"), "REPLY ann");
	assert_has(copy(ANN), "ACCEPTED");
}
END_TEST

START_TEST(a_removed_alias_does_not_count_as_a_group)
{
	put(ANN, CALENDAR(EVENT(DAILY GUEST("a-group") ALIAS)));
	sends(put(ANN, CALENDAR(EVENT(DAILY GUEST("a-group")))), "CANCEL cat");
	assert_lacks(copy(CAT), "STATUS:CANCELLED");
	sends(put(ANN, CALENDAR(EVENT(DAILY))), "CANCEL a-g");
	assert_has(copy(CAT), "STATUS:CANCELLED");
}
END_TEST

START_TEST(an_answered_instance_outlasts_the_group)
{
	put(ANN, CALENDAR(EVENT(DAILY GUEST("a-group"))));
	extend(CAT, EVENT(INSTANCE("03") ON("03")
				  GUEST("a-group") "ATTENDEE;X-OSNC-ADDED=TRUE;PARTSTAT=ACCEPTED:mailto:cat@x.test\n"));
	put(ANN, CALENDAR(EVENT(DAILY GUEST("a-group") GUEST("cat"))));
	sends(put(ANN, CALENDAR(EVENT(DAILY GUEST("cat")))), "CANCEL a-g");
	assert_has(copy(CAT), "PARTSTAT=ACCEPTED");
	assert_lacks(copy(CAT), "STATUS:CANCELLED");
}
END_TEST

/* The last change arrives first, and spares the instance that an earlier one takes. */
START_TEST(an_overtaken_cancellation_still_takes_an_instance)
{
#define TITLED(title, guests) EVENT(DAILY "SUMMARY:" title "\n" GUEST("a-group") guests)
	const struct itip_receipt receipt = { .sender = "ann@x.test", .is_known = true };
	const char *late;

	put(ANN, CALENDAR(TITLED("A", GUEST("b-group")) MOVED(GUEST("b-group"))));
	office.is_mail_held = true;
	sends(put(ANN, CALENDAR(TITLED("B", "") MOVED(""))), "REQUEST a-g, CANCEL b-g");
	late = office.mails[1];
	put(ANN, CALENDAR(TITLED("C", "") MOVED("")));
	ck_assert_int_eq(receive(CAT, office.mails[0], receipt), ITIP_OUTCOME_UPDATED);
	assert_has(copy(CAT), "Moved");
	assert_lacks(copy(CAT), "STATUS:CANCELLED");
	receive(CAT, late, receipt);
	assert_has(copy(CAT), "Moved");
	assert_has(strstr(copy(CAT), "Moved"), "STATUS:CANCELLED");
}
END_TEST

START_TEST(an_overtaken_series_leaves_a_later_instance)
{
	const char *late;

	put(ANN, CALENDAR(EVENT(DAILY GUEST("bob")) MOVED("")));
	office.is_mail_held = true;
	sends(edit(ANN, "RRULE", "SUMMARY:New\nRRULE"), "REQUEST bob");
	late = office.mails[0];
	office.is_mail_held = false;
	sends(edit(ANN, "SUMMARY:Moved", GUEST("bob") "SUMMARY:Moved"), "REQUEST bob");
	ck_assert_int_eq(receive(BOB, late, (struct itip_receipt){ .sender = "ann@x.test" }), ITIP_OUTCOME_UPDATED);
	assert_has(copy(BOB), "Moved");
	assert_lacks(copy(BOB), "EXDATE");
	assert_lacks(copy(BOB), "X-OSNC-ADDED");
}
END_TEST

/* The groups get different messages, of which the second does not replace the series. */
START_TEST(two_series_of_one_change_take_an_instance)
{
#define ONLY_A EVENT(INSTANCE("05") ON("06") GUEST("a-group"))
	put(ANN, CALENDAR(TITLED("A", GUEST("b-group")) MOVED(GUEST("a-group") GUEST("b-group")) ONLY_A));
	sends(put(ANN, CALENDAR(TITLED("B", GUEST("b-group")) MOVED("") ONLY_A)), "REQUEST a-g, REQUEST b-g");
	assert_has(copy(CAT), "Moved");
	assert_has(strstr(copy(CAT), "Moved"), "STATUS:CANCELLED");
}
END_TEST

int main(void)
{
	const TTest *const tests[] = { invitation,
				       text_stays_text,
				       silent_events,
				       forced,
				       insignificant_change,
				       update_keeps_answers_and_move_resets_them,
				       shorter_series_keeps_answers,
				       attendees_come_and_go,
				       deletion_undone,
				       moved_by_deletion,
				       work_is_bounded,
				       organizer_removed,
				       one_instance,
				       only_an_instance_remains,
				       attendee_declines,
				       stale_copy_keeps_answers,
				       attendee_clients,
				       new_copy_of_an_attendee,
				       apple_addresses,
				       organizer_changes_to_an_alias,
				       heir_of_the_organizer,
				       duplicate_of_a_past_invitation,
				       own_title_stays_private,
				       kinds_of_copies,
				       a_member_stays_one_whatever_the_client_drops,
				       a_group_replaces_its_member,
				       a_group_leaves_its_member_an_instance,
				       a_group_leaves_its_member_an_instance_of_the_master,
				       a_series_replaces_a_lost_cancellation,
				       a_name_leaves_the_instance_of_a_mailing_list,
				       a_member_answers_by_the_alias_that_is_invited,
				       a_removed_alias_does_not_count_as_a_group,
				       an_answered_instance_outlasts_the_group,
				       an_overtaken_cancellation_still_takes_an_instance,
				       an_overtaken_series_leaves_a_later_instance,
				       two_series_of_one_change_take_an_instance };

	return office_run("itip_change", tests, KEEL_COUNT(tests));
}
