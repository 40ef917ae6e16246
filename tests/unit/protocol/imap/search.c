// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/imap/dialogue.h"

#define FOUND(keys, numbers) "C: a SEARCH " keys "\nS: * SEARCH" numbers "\nS: a OK Searched\n"
#define BAD(keys) "C: a SEARCH " keys "\nS: a" SYNTAX
/* 1: seen, flagged, old; 2: with texts; 3: deleted, a keyword, a multipart; 4: nothing special, large. */
#define FOUR                                                                                                                               \
	"M: From: Ann <ann@d.example>\\r\\nTo: b@d.example\\r\\nSubject: Hello\\r\\nDate: Mon, 02 Jan 2006 23:30:00 -0700\\r\\n\\r\\nmorning\\r\\n\n" \
	"F: \\Seen \\Flagged\nD: 86400\n"                                                                                                   \
	"M: From: Bob\\r\\nCc: c@d.example\\r\\nBcc: e@d.example\\r\\nSubject: =?utf-8?q?Gr=C3=BC=C3=9Fe?=\\r\\n an uns\\r\\nX-Y: z\\r\\n"        \
	"Date: 4 Jan 2006 10:00:00 +0000\\r\\nContent-Transfer-Encoding: base64\\r\\n\\r\\nTW9yZ2VuIFJvdA==\\r\\n\n"                           \
	"F: \\Answered \\Draft\n"                                                                                                            \
	"M: Subject: parts\\r\\nContent-Type: multipart/mixed; boundary=x\\r\\n\\r\\n--x\\r\\n\\r\\nfirst\\r\\n--x\\r\\nContent-Type: text/html; charset=iso-8859-1\\r\\n"   \
	"Content-Transfer-Encoding: quoted-printable\\r\\n\\r\\ncaf=E9 se=\\r\\ncond\\r\\n--x\\r\\nContent-Type: image/png\\r\\n\\r\\nhidden\\r\\n--x--\\r\\n\n" \
	"F: \\Deleted $Junk\nD: 1136300000\n"                                                                                                \
	"M: \\r\\n\\*1000y\\r\\n\n"
#define BEGIN                                                                                                                              \
	FOUR LOGIN "C: s SELECT INBOX\nS: * FLAGS (" FLAGS " $Junk)\nS: * OK [PERMANENTFLAGS (" FLAGS " $Junk \\*)] Permanent flags\n"      \
	"S: * 4 EXISTS\nS: * 0 RECENT\n" UNSEEN("2") "S: * OK [UIDVALIDITY 1] UIDs are valid\nS: * OK [UIDNEXT 5] Next UID\n"                 \
	"S: * OK [HIGHESTMODSEQ 4] Greatest\nS: s OK [READ-WRITE] Selected\n"
#define EIGHT "BODY o BODY o BODY o BODY o TEXT o TEXT o TEXT o TEXT o "

/* clang-format off */
static const struct dialogue dialogues[] = {
{ "3501-6.4.4 flags and keywords, each and its opposite",
	BEGIN FOUND("ALL", " 1 2 3 4") FOUND("SEEN", " 1") FOUND("unseen", " 2 3 4") FOUND("FLAGGED", " 1") FOUND("UNFLAGGED", " 2 3 4") FOUND("ANSWERED", " 2") FOUND("UNANSWERED", " 1 3 4")
	FOUND("DELETED", " 3") FOUND("UNDELETED", " 1 2 4") FOUND("DRAFT", " 2") FOUND("UNDRAFT", " 1 3 4") FOUND("KEYWORD $junk", " 3") FOUND("UNKEYWORD $Junk", " 1 2 4")
	FOUND("KEYWORD x", "") FOUND("UNKEYWORD x", " 1 2 3 4") LOGOUT },
{ "3501-6.4.4 no message is recent: NEW and RECENT find nothing, OLD all",
	BEGIN FOUND("NEW", "") FOUND("RECENT", "") FOUND("OLD", " 1 2 3 4") LOGOUT },
{ "3501-6.4.4 numbers and UIDs; UID SEARCH answers UIDs",
	BEGIN FOUND("2:3", " 2 3") FOUND("*", " 4") FOUND("UID 3:99", " 3 4") FOUND("1,4 UID 4", " 4") "C: a STORE 3 FLAGS.SILENT (\\Deleted)\nS: a OK Stored\nC: a EXPUNGE\nS: * 3 EXPUNGE\nS: a OK Expunged\n"
	"C: a UID SEARCH ALL\nS: * SEARCH 1 2 4\nS: a OK Searched\nC: a UID SEARCH 3\nS: * SEARCH 4\nS: a OK Searched\nC: a SEARCH UID 4\nS: * SEARCH 3\nS: a OK Searched\n"
	FOUND("4", "") BAD("UID 0") BAD("UID") LOGOUT },
{ "3501-6.4.4 sizes and internal dates",
	BEGIN FOUND("LARGER 1000", " 4") FOUND("SMALLER 1004", " 1 2 3") FOUND("LARGER 1003", " 4") FOUND("LARGER 1004", "") FOUND("BEFORE 2-Jan-1970", "") FOUND("BEFORE \"3-Jan-1970\"", " 1")
	FOUND("ON 02-jan-1970", " 1") FOUND("ON 3-Jan-2006", " 3") FOUND("SINCE 3-Jan-2006", " 3") FOUND("SINCE 1-Jan-2006 BEFORE 3-Jan-2006", " 2 4") FOUND("BEFORE 1-Jan-1800", "") FOUND("ON 1-Jan-1800", "") FOUND("SINCE 1-Jan-1800", " 1 2 3 4")
	BAD("LARGER") BAD("LARGER x") BAD("ON 1-Foo-2006") BAD("ON 0-Jan-2006") BAD("ON \"1-Jan-2006") BAD("ON 2006-01-01") BAD("SMALLER 99999999999999999999") LOGOUT },
{ "3501-6.4.4 dates of the Date field, as its writer's calendar had them",
	BEGIN FOUND("SENTON 2-Jan-2006", " 1") FOUND("SENTON 3-Jan-2006", "") FOUND("SENTBEFORE 4-Jan-2006", " 1 3 4") FOUND("SENTSINCE 3-Jan-2006", " 2") FOUND("SENTSINCE 2-Jan-1970", " 1 2") LOGOUT },
{ "3501-6.4.4 fields: decoded, in any case",
	BEGIN FOUND("FROM ANN", " 1") FOUND("FROM d.example", " 1") FOUND("TO b@", " 1") FOUND("CC c@d", " 2") FOUND("BCC e@d", " 2") FOUND("SUBJECT hello", " 1") FOUND("SUBJECT \"e an u\"", " 2")
	"R: a SEARCH CHARSET UTF-8 SUBJECT {7+}\\r\\ngr\\xc3\\xbc\\xc3\\x9fe\\r\\n\nS: * SEARCH 2\nS: a OK Searched\n"
	FOUND("HEADER X-Y z", " 2") FOUND("HEADER x-y \"\"", " 2") FOUND("HEADER X-Y a", "") FOUND("HEADER From \"\"", " 1 2") BAD("HEADER X-Y") BAD("FROM") LOGOUT },
{ "3501-6.4.4 BODY and TEXT: parts are decoded, what is no text is passed over",
	BEGIN FOUND("BODY \"morgen rot\"", " 2") FOUND("BODY morning", " 1") FOUND("BODY first", " 3") FOUND("BODY \"caf\" BODY second", " 3") FOUND("BODY hidden", "") FOUND("BODY parts", "")
	FOUND("TEXT parts", " 3") FOUND("TEXT bob", " 2") FOUND("TEXT x-y", " 2") FOUND("TEXT morgen", " 2") FOUND("BODY yyyyy", " 4") FOUND("BODY \"\"", " 1 2 3 4")
	"R: a SEARCH BODY {5+}\\r\\nCAF\\xc3\\x89\\r\\n\nS: * SEARCH 3\nS: a OK Searched\n" LOGOUT },
{ "3501-6.4.4 AND, OR, NOT, and parentheses",
	BEGIN FOUND("SEEN DELETED", "") FOUND("OR SEEN DELETED", " 1 3") FOUND("NOT SEEN", " 2 3 4") FOUND("NOT NOT SEEN", " 1") FOUND("OR (SEEN FLAGGED) (OR DRAFT 4)", " 1 2 4")
	FOUND("NOT (OR 1 2)", " 3 4") FOUND("(1:3) NOT (2)", " 1 3") FOUND("OR BODY first SUBJECT hello", " 1 3") FOUND("OR SEEN BODY first", " 1 3") FOUND("NOT BODY first UNSEEN", " 2 4")
	FOUND("NOT KEYWORD $Junk", " 1 2 4") BAD("") BAD("OR SEEN") BAD("OR") BAD("NOT") BAD("()") BAD("(SEEN") BAD("SEEN)") BAD("SEEN  DELETED") BAD("FOO") BAD("ALLX") LOGOUT },
{ "3501-6.4.4 character sets: US-ASCII and UTF-8",
	BEGIN "C: a SEARCH CHARSET us-ascii ALL\nS: * SEARCH 1 2 3 4\nS: a OK Searched\nC: a SEARCH CHARSET KOI8-R TEXT x\nS: a NO [BADCHARSET (US-ASCII UTF-8)] Unknown character set\n"
	BAD("CHARSET") BAD("CHARSET UTF-8") LOGOUT },
{ "4731-3.1 RETURN: MIN, MAX, COUNT, ALL; without a word ALL",
	BEGIN "C: a SEARCH RETURN (MIN MAX COUNT) UNSEEN\nS: * ESEARCH (TAG \"a\") MIN 2 MAX 4 COUNT 3\nS: a OK Searched\nC: a SEARCH RETURN (ALL) OR SEEN 3:4\nS: * ESEARCH (TAG \"a\") ALL 1,3:4\nS: a OK Searched\n"
	"C: a SEARCH RETURN () ALL\nS: * ESEARCH (TAG \"a\") ALL 1:4\nS: a OK Searched\nC: a UID SEARCH RETURN (COUNT) ALL\nS: * ESEARCH (TAG \"a\") UID COUNT 4\nS: a OK Searched\n"
	"C: a SEARCH RETURN (MIN ALL) NEW\nS: * ESEARCH (TAG \"a\")\nS: a OK Searched\nC: a SEARCH RETURN (COUNT) CHARSET UTF-8 NEW\nS: * ESEARCH (TAG \"a\") COUNT 0\nS: a OK Searched\n"
	BAD("RETURN ALL") BAD("RETURN (X) ALL") BAD("RETURN (ALL") BAD("RETURN (ALL)") BAD("RETURN (ALL)SEEN") LOGOUT },
{ "7162-3.1.5 MODSEQ: found by it, the answer tells the greatest",
	BEGIN "C: a SEARCH MODSEQ 3\nS: * SEARCH 3 4 (MODSEQ 4)\nS: * OK [HIGHESTMODSEQ 4] Greatest\nS: a OK Searched\nC: a SEARCH MODSEQ 9\nS: * SEARCH\nS: a OK Searched\nC: a SEARCH MODSEQ \"/flags/\\\\draft\" all 2 1:3\nS: * SEARCH 2 3 (MODSEQ 3)\nS: a OK Searched\n"
	BAD("MODSEQ") BAD("MODSEQ \"/flags\"") LOGOUT },
{ "4731-3.2 with RETURN the MODSEQ is that of what is told",
	BEGIN "C: a SEARCH RETURN (MIN) MODSEQ 1\nS: * ESEARCH (TAG \"a\") MIN 1 MODSEQ 1\nS: * OK [HIGHESTMODSEQ 4] Greatest\nS: a OK Searched\nC: a SEARCH RETURN (MAX) 1:3 MODSEQ 1\nS: * ESEARCH (TAG \"a\") MAX 3 MODSEQ 3\nS: a OK Searched\n"
	"C: a SEARCH RETURN (MIN MAX) MODSEQ 2\nS: * ESEARCH (TAG \"a\") MIN 2 MAX 4 MODSEQ 4\nS: a OK Searched\nC: a SEARCH RETURN (MIN COUNT) MODSEQ 1\nS: * ESEARCH (TAG \"a\") MIN 1 COUNT 4 MODSEQ 4\nS: a OK Searched\n" LOGOUT },
{ "3501-6.4.4 a chain of ORs, nested to the left or to the right",
	BEGIN FOUND("OR OR OR 1 2 9 4", " 1 2 4") FOUND("OR 1 OR 9 OR 3 4 UNSEEN", " 3 4") FOUND("OR OR 1 OR 9 2 NOT OR 1 OR 2 3", " 1 2 4") FOUND("OR OR 9 3 (OR 1 2 SEEN)", " 1 3")
	FOUND(EIGHT EIGHT EIGHT EIGHT "TEXT n SEEN", " 1") BAD("OR OR 1 2") BAD("OR 1 OR 2") BAD("OR 1 OR") BAD("(OR OR 1 2) 3") LOGOUT },
{ "3501-6.4.4 numbers beyond the mailbox match nothing; a space may end the command",
	BEGIN FOUND("1:100 NOT DELETED", " 1 2 4") FOUND("7,9:8", "") FOUND("9:*", " 4") FOUND("2,100", " 2") FOUND("NOT 9", " 1 2 3 4") FOUND("ALL ", " 1 2 3 4") FOUND("OR 1 2 ", " 1 2")
	FOUND("OR UID 4 (1:2 2:3)", " 2 4") FOUND("OR 4 SEEN", " 1 4") BAD("OR 1 ") BAD("(ALL ") BAD("9,x") LOGOUT },
{ "3501-6.4.4 an empty mailbox has no matches",
	SELECT("0", "", "1", "1") FOUND("1:*", "") FOUND("*", "") FOUND("UID 1:*", "") LOGOUT },
{ "3501-6.4.4 addresses are also found as ENVELOPE shows them",
	"M: From: <a (x)@ (y) b.example>\\r\\nTo: g: \"c\"@d.example, e @ f.example;\\r\\nSubject: a @ b\\r\\n\\r\\n\n" SELECT("1", UNSEEN("1"), "2", "1")
	FOUND("FROM a@b.example", " 1") FOUND("FROM \"(x)\"", " 1") FOUND("TO c@d.example", " 1") FOUND("HEADER to E@F.", " 1") FOUND("TO lee@f", "") FOUND("SUBJECT a@b", "") LOGOUT },
{ "5032-3 OLDER and YOUNGER include the boundary",
	BEGIN FOUND("OLDER 100", " 1 2 4") FOUND("OLDER 101", " 1") FOUND("YOUNGER 100", " 2 3 4") FOUND("YOUNGER 99", " 3") FOUND("YOUNGER 4294967295", " 1 2 3 4")
	BAD("OLDER 0") BAD("YOUNGER") BAD("YOUNGER 4294967296") LOGOUT },
{ "5182-2.1 the saved result serves every command, with numbers or UIDs",
	BEGIN FOUND("$", "") "C: a SEARCH RETURN (SAVE) OR 1 3:4\nS: a OK Searched\n" FOUND("$", " 1 3 4") FOUND("UID $ UNSEEN", " 3 4") FOUND("NOT $", " 2")
	"C: a FETCH $ UID\nS: * 1 FETCH (UID 1)\nS: * 3 FETCH (UID 3)\nS: * 4 FETCH (UID 4)\nS: a OK Fetched\n"
	"C: a UID SEARCH RETURN (SAVE) $ UNSEEN\nS: a OK Searched\nC: a UID STORE $ +FLAGS.SILENT (\\Flagged)\nS: a OK Stored\n" FOUND("FLAGGED", " 1 3 4")
	"C: a UID EXPUNGE $\nS: * 3 EXPUNGE\nS: a OK Expunged\n" FOUND("$", " 3") FOUND("1,$", " 1 3")
	"C: a COPY $ INBOX\nS: * 4 EXISTS\nS: a OK [COPYUID 1 4 5] Copied\n" FOUND("$", " 3") LOGOUT },
{ "5182-2.1 BAD keeps the saved result; NO and SELECT empty it",
	SELECT_THREE "C: a SEARCH RETURN (SAVE) 2\nS: a OK Searched\n" BAD("RETURN (SAVE) FOO") FOUND("1", " 1") FOUND("$", " 2")
	"C: a SEARCH RETURN (SAVE) CHARSET x ALL\nS: a NO [BADCHARSET (US-ASCII UTF-8)] Unknown character set\n" FOUND("$", "")
	"C: a STORE $ FLAGS (\\Deleted)\nS: a OK Stored\n" FOUND("DELETED", "")
	"C: a SEARCH RETURN (SAVE) 2\nS: a OK Searched\nC: a UNSELECT\nS: a OK Closed\nC: s SELECT INBOX\n" OPENED("3", UNSEEN("1"), "4", "3") "S: s OK [READ-WRITE] Selected\n" FOUND("$", "") LOGOUT },
{ "5182-2.4 SAVE with MIN and MAX keeps only those",
	BEGIN "C: a SEARCH RETURN (SAVE MIN) UNSEEN\nS: * ESEARCH (TAG \"a\") MIN 2\nS: a OK Searched\n" FOUND("$", " 2")
	"C: a SEARCH RETURN (MAX SAVE MIN) UNSEEN\nS: * ESEARCH (TAG \"a\") MIN 2 MAX 4\nS: a OK Searched\n" FOUND("$", " 2 4")
	"C: a SEARCH RETURN (SAVE MAX COUNT) UNSEEN\nS: * ESEARCH (TAG \"a\") MAX 4 COUNT 3\nS: a OK Searched\n" FOUND("$", " 2 3 4") LOGOUT },
{ "a text that cannot be read just now fails the search",
	BEGIN "X: fail read 11 1\nC: a SEARCH BODY morning\nS: a NO [UNAVAILABLE] Try again later\n"
	"X: fail read 5\nC: a SEARCH BODY morning\nS: a NO [UNAVAILABLE] Try again later\n"
	"X: fail read 23\nC: a SEARCH BODY morning\nS: a NO [UNAVAILABLE] Try again later\n" LOGOUT },
{ "3501-6.4.4 a damaged message fails the search; an expunged one matches nothing",
	BEGIN "X: fail read 74\nC: a SEARCH BODY morning\nS: * NO The message with UID 1 is damaged\nS: a NO [SERVERBUG] A message is damaged\n"
	"X: fail read 74\nC: a SEARCH NOT SUBJECT x\nS: * NO The message with UID 1 is damaged\nS: a NO [SERVERBUG] A message is damaged\n"
	"X: fail message 2\nC: a SEARCH LARGER 0\nS: * SEARCH 2 3 4\nS: a OK Searched\n" LOGOUT },
};
/* clang-format on */

DIALOGUE_SUITE("imap_search")
