/* SPDX-License-Identifier: GPL-2.0-or-later */
/* People at x.test, each with one copy of the event, whose mail arrives at once. Cat is in each "*-group". */
#ifndef TESTS_UNIT_ITIP_OFFICE_H
#define TESTS_UNIT_ITIP_OFFICE_H

#include <check.h>

#include "porcupined/protocol/itip/itip.h"

#define CALENDAR(parts) "BEGIN:VCALENDAR\nVERSION:2.0\nPRODID:test\n" parts "END:VCALENDAR\n"
#define EVENT(lines) "BEGIN:VEVENT\nUID:u\nORGANIZER;CN=Ann:mailto:ann@x.test\n" lines "END:VEVENT\n"
#define ON(day) "DTSTART;TZID=Europe/Berlin:203003" day "T100000\nDTEND;TZID=Europe/Berlin:203003" day "T110000\n"
#define INSTANCE(day) "RECURRENCE-ID;TZID=Europe/Berlin:203003" day "T100000\n"
#define EXCEPT(day) "EXDATE;TZID=Europe/Berlin:203003" day "T100000\n"
#define DAILY ON("01") "RRULE:FREQ=DAILY;COUNT=31\n"
#define GUEST(name) "ATTENDEE:mailto:" name "@x.test\n"
#define ANSWER(name, answer) "ATTENDEE;PARTSTAT=" answer ":mailto:" name "@x.test\n"
#define ALARM(trigger) "BEGIN:VALARM\nACTION:DISPLAY\nTRIGGER:" trigger "\nEND:VALARM\n"

#define sends(call, log) ck_assert_str_eq(call, log)
#define assert_has(text, piece) ck_assert_msg(strstr(text, piece), "no %s in %s", piece, text)
#define assert_lacks(text, piece) ck_assert_msg(!strstr(text, piece), "%s in %s", piece, text)

enum person { ANN, BOB, CAT, DAN, PEOPLE };

struct office {
	int64_t now;
	enum itip_basis basis;
	bool is_reply_unwanted, is_mail_held;
	char *copies[PEOPLE];

	/* Of the last call. */
	int error;
	bool is_edited, is_from_stranger;
	size_t n_mails;
	char *mails[ITIP_MAILS_MAX], *objects[ITIP_MAILS_MAX];
};

extern struct office office;

/* Stores the text, or deletes for NULL. Returns the messages, such as "REQUEST bob cat, CANCEL dan". */
const char *put(enum person person, const char *text);
/* Stores the person's copy, with the first occurrence of a text replaced. */
const char *edit(enum person person, const char *from, const char *to);
/* Replaces the END:VCALENDAR by the part and that line. */
const char *extend(enum person person, const char *part);
/* Of the person's copy, which has changed so many seconds ago. Its pointers are only to be compared with NULL. */
struct itip_copy copy_describe(enum person person, int64_t age);
/* Unfolded, and with LF. */
const char *copy(enum person person);
/* The guest's PARTSTAT in each part of the person's copy, by its first letters. */
const char *answers(enum person person, enum person guest);
enum itip_outcome receive(enum person person, const char *mail, struct itip_receipt receipt);
const char *mail_make(const char *method, const char *parts);
int office_run(const char *name, const TTest *const *tests, size_t n);

#endif
