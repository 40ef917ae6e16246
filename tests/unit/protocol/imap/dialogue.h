/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs scripts (script.h has their form) with the client's octets whole, octet by octet and cut at random, and the messages cut alike: S and E
 * must come out the same. Then each allocation fails in its turn: what comes out must be a start of the script up to an answer that says so,
 * all memory must come back, and no password be left in it.
 */
#ifndef TESTS_UNIT_PROTOCOL_IMAP_DIALOGUE_H
#define TESTS_UNIT_PROTOCOL_IMAP_DIALOGUE_H

#include <check.h>
#include <stdlib.h>

#include "tests/unit/protocol/imap/script.h"

struct dialogue {
	const char *name; /* begins with the clause that is tested */
	const char *script;
	struct imap_config config; /* hostname and message_size (100000) have defaults */
	bool secure;               /* TLS from the first octet */
	bool no_plaintext;
	enum imap_reason refuse; /* the greeting */
};

/* What most dialogues begin with. */
#define EARLY(more) "CAPABILITY IMAP4rev1 IMAP4rev2 LITERAL+ ID ENABLE SASL-IR " more
#define LATE                                                                                                                               \
	"CAPABILITY IMAP4rev1 IMAP4rev2 LITERAL+ ID ENABLE IDLE NAMESPACE CHILDREN UNSELECT UIDPLUS MOVE CONDSTORE ESEARCH LIST-EXTENDED " \
	"SEARCHRES WITHIN SORT SORT=DISPLAY ESORT THREAD=REFERENCES THREAD=ORDEREDSUBJECT PREVIEW " \
	"LIST-STATUS SPECIAL-USE STATUS=SIZE QUOTA APPENDLIMIT=100000 BINARY CREATE-SPECIAL-USE MULTIAPPEND QRESYNC"
#define GREETING "S: * OK [" EARLY("AUTH=PLAIN") "] mx.example IMAP ready\n"
#define LOGIN GREETING "C: l LOGIN u@d.example sesame\nE: LOGIN u@d.example sesame\nS: l OK [" LATE "] Logged in\n"
#define LOGOUT "C: z LOGOUT\nS: * BYE Logging out\nS: z OK Goodbye\nE: CLOSE\n"
#define SYNTAX " BAD Syntax error in arguments\n"

#define FLAGS "\\Answered \\Flagged \\Deleted \\Seen \\Draft"
/* What SELECT tells of a mailbox, the first to be made, without keywords. */
#define OPENED(exists, unseen, uidnext, modseq)                                                                                            \
	"S: * FLAGS (" FLAGS ")\nS: * OK [PERMANENTFLAGS (" FLAGS " \\*)] Permanent flags\nS: * " exists " EXISTS\nS: * 0 RECENT\n" unseen   \
	"S: * OK [UIDVALIDITY 1] UIDs are valid\nS: * OK [UIDNEXT " uidnext "] Next UID\nS: * OK [HIGHESTMODSEQ " modseq "] Greatest\n"
#define UNSEEN(n) "S: * OK [UNSEEN " n "] First unseen\n"
#define SELECT(exists, unseen, uidnext, modseq)                                                                                            \
	LOGIN "C: s SELECT INBOX\n" OPENED(exists, unseen, uidnext, modseq) "S: s OK [READ-WRITE] Selected\n"
/* Messages of 13 octets, and the mailbox opened. */
#define ONE "M: A: b\\r\\n\\r\\none\\r\\n\n"
#define SELECT_ONE ONE SELECT("1", UNSEEN("1"), "2", "1")
#define THREE ONE "M: A: b\\r\\n\\r\\ntwo\\r\\n\nM: A: b\\r\\n\\r\\nsix\\r\\n\n"
#define SELECT_THREE THREE SELECT("3", UNSEEN("1"), "4", "3")

/* Runs each; a failure names the dialogue, the way it was cut, and shows both transcripts. Number of failures. */
unsigned dialogue_run(const struct dialogue *dialogues, size_t n);

/* A program of the Check library that runs the file's dialogues. */
#define DIALOGUE_SUITE(name)                                                                                                               \
	START_TEST(dialogues_hold)                                                                                                         \
	{                                                                                                                                  \
		ck_assert_uint_eq(dialogue_run(dialogues, sizeof(dialogues) / sizeof(dialogues[0])), 0);                                   \
	}                                                                                                                                  \
	END_TEST                                                                                                                           \
	int main(void)                                                                                                                     \
	{                                                                                                                                  \
		Suite *suite = suite_create(name);                                                                                         \
		TCase *tc = tcase_create("dialogues");                                                                                     \
		SRunner *runner;                                                                                                           \
		int failed;                                                                                                                \
                                                                                                                                           \
		tcase_set_timeout(tc, 300);                                                                                                \
		tcase_add_test(tc, dialogues_hold);                                                                                        \
		suite_add_tcase(suite, tc);                                                                                                \
		runner = srunner_create(suite);                                                                                            \
		srunner_run_all(runner, CK_NORMAL);                                                                                        \
		failed = srunner_ntests_failed(runner);                                                                                    \
		srunner_free(runner);                                                                                                      \
		return failed ? EXIT_FAILURE : EXIT_SUCCESS;                                                                               \
	}

#endif
