// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/imap/dialogue.h"

/* clang-format off */
#define SORTED(criteria, numbers) "C: a SORT (" criteria ") UTF-8 ALL\nS: * SORT " numbers "\nS: a OK Sorted\n"
#define THREADED(arguments, threads) "C: a THREAD " arguments "\nS: * THREAD" threads "\nS: a OK Threaded\n"
#define BAD(command) "C: a " command "\nS: a" SYNTAX
#define FOUR \
	"M: From: Zoe <amy@d.example>\\r\\nTo: x@d.example\\r\\nSubject: Re: [list] beta\\r\\nDate: 2 Jan 2006 23:30 -0700\\r\\n\\r\\n\\*300a\nD: 400\n" \
	"M: From: =?utf-8?q?=C3=84rne?= <ZED@d.example>\\r\\nCc: b@d.example\\r\\nSubject: _\\r\\nDate: 3 Jan 2006 01:00 +0000\\r\\n\\r\\n\nD: 300\n" \
	"M: From: bob@d.example, a@d.example\\r\\nTo: Al <y@d.example>\\r\\nSubject: BETA (fwd)\\r\\nDate: soon\\r\\n\\r\\n\\*200a\nD: 200\n" \
	"M: Cc: a@d.example\\r\\nDate: 1 Jan 1960 00:00 +0000\\r\\n\\r\\n\nD: 300\n" SELECT("4", UNSEEN("1"), "5", "4")
/* A message of January 2006. */
#define MAIL(day, id, subject, fields) \
	"M: Date: " day " Jan 2006 00:00 +0000\\r\\nMessage-ID: <" id "@x>\\r\\nSubject: " subject "\\r\\n" fields "\\r\\n\n"
#define REFERENCES(ids) "References: " ids "\\r\\n"
#define SELECT_SIX SELECT("6", UNSEEN("1"), "7", "6")

static const struct dialogue dialogues[] = {
{ "5256-3 SORT by each criterion",
	FOUR SORTED("ARRIVAL", "3 2 4 1") SORTED("REVERSE ARRIVAL", "1 2 4 3") SORTED("DATE", "4 3 2 1") SORTED("SIZE", "4 2 3 1")
	SORTED("subject", "4 1 3 2") SORTED("REVERSE SUBJECT", "2 1 3 4") SORTED("FROM", "4 1 3 2") SORTED("TO", "2 4 1 3")
	SORTED("CC", "1 3 4 2") SORTED("DISPLAYFROM", "4 2 3 1") SORTED("DISPLAYTO", "2 4 3 1") LOGOUT },
{ "5256-3 SORT by several criteria, of some messages, by UID",
	FOUR SORTED("SUBJECT DATE", "4 3 1 2") SORTED("REVERSE TO REVERSE SIZE", "3 1 2 4") SORTED("CC REVERSE CC CC DATE", "3 1 4 2")
	"C: a SORT (DATE) US-ASCII SUBJECT beta\nS: * SORT 3 1\nS: a OK Sorted\nC: a SORT (DATE) \"utf-8\" SEEN\nS: * SORT\nS: a OK Sorted\n"
	"X: expunge 2\nC: a NOOP\nS: * 2 EXPUNGE\nS: a OK Done\n" SORTED("DATE", "3 2 1")
	"C: a UID SORT (DATE) UTF-8 MODSEQ 2\nS: * SORT 4 3 (MODSEQ 4)\nS: * OK [HIGHESTMODSEQ 5] Greatest\nS: a OK Sorted\n" LOGOUT },
{ "5267-3 ESORT follows the sort order",
	FOUR "C: a SORT RETURN (MIN MAX COUNT ALL) (REVERSE ARRIVAL) UTF-8 ALL\n"
	"S: * ESEARCH (TAG \"a\") MIN 1 MAX 3 COUNT 4 ALL 1:2,4,3\nS: a OK Sorted\n"
	"C: a UID SORT RETURN () (DATE) UTF-8 2:4\nS: * ESEARCH (TAG \"a\") UID ALL 4,3,2\nS: a OK Sorted\n"
	"C: a SORT RETURN (SAVE MIN) (DATE) UTF-8 ALL\nS: * ESEARCH (TAG \"a\") MIN 4\nS: a OK Sorted\n"
	THREADED("REFERENCES UTF-8 $", " (4)") LOGOUT },
{ "5256-5 arguments that do not follow the grammar",
	SELECT_ONE BAD("SORT () UTF-8 ALL") BAD("SORT DATE UTF-8 ALL") BAD("SORT (REVERSE) UTF-8 ALL") BAD("SORT (COLOUR) UTF-8 ALL")
	BAD("SORT (DATE) ALL") BAD("SORT (DATE) UTF-8") BAD("THREAD REFS UTF-8 ALL") BAD("THREAD REFERENCES ALL")
	BAD("THREAD RETURN () REFERENCES UTF-8 ALL")
	"C: a SORT (DATE) x ALL\nS: a NO [BADCHARSET (US-ASCII UTF-8)] Unknown character set\n" LOGOUT },
{ "5256-3 ORDEREDSUBJECT: the oldest message of a subject is the parent",
	MAIL("5", "a", "Re: one", "") MAIL("2", "b", "two", "") MAIL("3", "c", "ONE", "") MAIL("4", "d", "[l] one", "")
	MAIL("1", "e", "Fwd: two", "") MAIL("3", "f", "three", REFERENCES("<a@x>")) SELECT_SIX
	THREADED("ORDEREDSUBJECT UTF-8 ALL", " (5 2)(3 (4)(1))(6)") THREADED("ORDEREDSUBJECT UTF-8 SEEN", "") LOGOUT },
{ "5256-3 REFERENCES: links, missing messages, In-Reply-To",
	MAIL("4", "c", "c", REFERENCES("<a@x>\\r\\n <lost@x>")) MAIL("1", "a", "a", "")
	MAIL("2", "b", "b", "In-Reply-To: of today <a@x> <c@x>\\r\\n") MAIL("5", "d", "d", REFERENCES("<a@x> <b@x>") "In-Reply-To: <c@x>\\r\\n")
	MAIL("7", "e", "e", REFERENCES("<gone@x>")) MAIL("6", "f", "f", REFERENCES("none") "In-Reply-To: <gone@x>\\r\\n") SELECT_SIX
	THREADED("REFERENCES UTF-8 ALL", " (2 (3 4)(1))((6)(5))") THREADED("REFERENCES UTF-8 1,4:5", " ((1)(4))(5)")
	THREADED("REFERENCES UTF-8 SEEN", "") LOGOUT },
{ "5256-3 REFERENCES: cycles, duplicate IDs and quoting",
	MAIL("1", "a", "a", REFERENCES("<b@x>")) MAIL("2", "b", "b", REFERENCES("<a@x>")) MAIL("3", "a", "again", "")
	MAIL("4", "d", "d", REFERENCES("<d@x>")) MAIL("5", "e", "e", REFERENCES("<d@x> <f@x> <\"a\"(c) @x>")) MAIL("6", "f", "f", "") SELECT_SIX
	THREADED("REFERENCES UTF-8 ALL", " (2 1 5)(3)(4)(6)") LOGOUT },
{ "5256-3 REFERENCES: roots with one subject merge",
	MAIL("1", "a", "Re: one", "") MAIL("2", "b", "one", "") MAIL("3", "c", "two", "") MAIL("4", "d", "two", "")
	MAIL("5", "e", "", "") MAIL("6", "f", "Re:", "") SELECT_SIX THREADED("REFERENCES UTF-8 ALL", " (2 1)((3)(4))(5)(6)") LOGOUT },
{ "5256-3 a damaged message stays in the result; a temporary failure gives none",
	FOUR "X: fail read 74 1\nC: a SORT (SUBJECT DATE) UTF-8 ALL\nS: * NO The message with UID 2 is damaged\nS: * SORT 4 2 3 1\nS: a OK Sorted\n"
	"X: fail read 74\nC: a THREAD REFERENCES UTF-8 1,3\nS: * NO The message with UID 1 is damaged\nS: * THREAD (1)(3)\nS: a OK Threaded\n"
	"X: fail read 11 2\nC: a SORT (FROM) UTF-8 ALL\nS: a NO [UNAVAILABLE] Try again later\n"
	"X: fail read 11\nC: a THREAD REFERENCES UTF-8 ALL\nS: a NO [UNAVAILABLE] Try again later\n" LOGOUT },
};
/* clang-format on */

DIALOGUE_SUITE("imap_sort")
