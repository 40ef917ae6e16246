// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/imap/dialogue.h"

#define OK "S: a OK Fetched\n"
#define SERVED(n, what) "S: * " n " FETCH (" what ")\n"
/* Message 1: a multipart with a text and a message in it. */
#define NESTED                                                                                                                             \
	"M: From: a@d.example\\r\\nSubject: one\\r\\nContent-Type: multipart/mixed; boundary=x\\r\\n\\r\\npre\\r\\n--x\\r\\n\\r\\ntext\\r\\n--x\\r\\n"     \
	"Content-Type: message/rfc822\\r\\n\\r\\nSubject: two\\r\\nTo: b@d.example\\r\\n\\r\\nbody\\r\\n--x--\\r\\n\nF: \\Seen\n"
#define SELECT_NESTED NESTED SELECT("1", "", "2", "1")
#define BODIES                                                                                                                             \
	"((\"text\" \"plain\" (\"charset\" \"us-ascii\") NIL NIL \"7bit\" 4 0)(\"message\" \"rfc822\" NIL NIL NIL \"7bit\" 37 "                \
	"(NIL \"two\" NIL NIL NIL ((NIL NIL \"b\" \"d.example\")) NIL NIL NIL NIL) (\"text\" \"plain\" (\"charset\" \"us-ascii\") NIL NIL \"7bit\" 4 0) 3)"

/* clang-format off */
static const struct dialogue dialogues[] = {
{ "3501-6.4.5 one attribute, a list, ALL, FAST and FULL",
	"M: From: a@d.example\\r\\nDate: x\\r\\n\\r\\none\\r\\n\nF: \\Flagged\n" SELECT("1", UNSEEN("1"), "2", "1")
	"C: a FETCH 1 FLAGS\n" SERVED("1", "FLAGS (\\Flagged)") OK "C: a FETCH 1 (UID RFC822.SIZE INTERNALDATE)\n" SERVED("1", "UID 1 RFC822.SIZE 35 INTERNALDATE \"02-Jan-2006 15:04:05 +0000\"") OK
	"C: a FETCH 1 fast\n" SERVED("1", "FLAGS (\\Flagged) INTERNALDATE \"02-Jan-2006 15:04:05 +0000\" RFC822.SIZE 35") OK
	"C: a FETCH 1 ALL\n" SERVED("1", "FLAGS (\\Flagged) INTERNALDATE \"02-Jan-2006 15:04:05 +0000\" RFC822.SIZE 35 "
	"ENVELOPE (\"x\" NIL ((NIL NIL \"a\" \"d.example\")) ((NIL NIL \"a\" \"d.example\")) ((NIL NIL \"a\" \"d.example\")) NIL NIL NIL NIL NIL)") OK
	"C: a FETCH 1 FULL\n" SERVED("1", "FLAGS (\\Flagged) INTERNALDATE \"02-Jan-2006 15:04:05 +0000\" RFC822.SIZE 35 "
	"ENVELOPE (\"x\" NIL ((NIL NIL \"a\" \"d.example\")) ((NIL NIL \"a\" \"d.example\")) ((NIL NIL \"a\" \"d.example\")) NIL NIL NIL NIL NIL) "
	"BODY (\"text\" \"plain\" (\"charset\" \"us-ascii\") NIL NIL \"7bit\" 5 1)") OK LOGOUT },
{ "3501-6.4.5 BODY and BODYSTRUCTURE without a section",
	SELECT_NESTED "C: a FETCH 1 BODY\n" SERVED("1", "BODY " BODIES " \"mixed\")") OK "C: a FETCH 1 BODYSTRUCTURE\n"
	SERVED("1", "BODYSTRUCTURE ((\"text\" \"plain\" (\"charset\" \"us-ascii\") NIL NIL \"7bit\" 4 0 NIL NIL NIL NIL)(\"message\" \"rfc822\" NIL NIL NIL \"7bit\" 37 "
	"(NIL \"two\" NIL NIL NIL ((NIL NIL \"b\" \"d.example\")) NIL NIL NIL NIL) (\"text\" \"plain\" (\"charset\" \"us-ascii\") NIL NIL \"7bit\" 4 0 NIL NIL NIL NIL) 3 NIL NIL NIL NIL) "
	"\"mixed\" (\"boundary\" \"x\") NIL NIL NIL)") OK LOGOUT },
{ "3501-6.4.5 sections: the whole, HEADER, TEXT, parts, MIME, what is in a message in a message",
	SELECT_NESTED "C: a FETCH 1 BODY[HEADER]\nS: * 1 FETCH (BODY[HEADER] {78}\nS: From: a@d.example\nS: Subject: one\nS: Content-Type: multipart/mixed; boundary=x\nS: \nS: )\n" OK
	"C: a FETCH 1 BODY[1]\nS: * 1 FETCH (BODY[1] {4}\nS: text)\n" OK "C: a FETCH 1 BODY[1.MIME]\nS: * 1 FETCH (BODY[1.MIME] {2}\nS: \nS: )\n" OK
	"C: a FETCH 1 body[2.mime]\nS: * 1 FETCH (BODY[2.MIME] {32}\nS: Content-Type: message/rfc822\nS: \nS: )\n" OK
	"C: a FETCH 1 BODY[2]\nS: * 1 FETCH (BODY[2] {37}\nS: Subject: two\nS: To: b@d.example\nS: \nS: body)\n" OK
	"C: a FETCH 1 (BODY[2.HEADER] BODY[2.TEXT] BODY[2.1])\nS: * 1 FETCH (BODY[2.HEADER] {33}\nS: Subject: two\nS: To: b@d.example\nS: \nS:  BODY[2.TEXT] {4}\nS: body BODY[2.1] {4}\nS: body)\n" OK
	"C: a FETCH 1 BODY[2.HEADER.FIELDS (to)]\nS: * 1 FETCH (BODY[2.HEADER.FIELDS (to)] {19}\nS: To: b@d.example\nS: \nS: )\n" OK LOGOUT },
{ "3501-6.4.5 sections that the message does not have are NIL",
	SELECT_NESTED "C: a FETCH 1 (BODY[3] BODY[1.1] BODY[1.HEADER] BODY[2.2] BODY[4294967295])\n" SERVED("1", "BODY[3] NIL BODY[1.1] NIL BODY[1.HEADER] NIL BODY[2.2] NIL BODY[4294967295] NIL") OK
	"C: a FETCH 1 BODY[3]<0.5>\n" SERVED("1", "BODY[3]<0> NIL") OK LOGOUT },
{ "3501-6.4.5 HEADER.FIELDS and HEADER.FIELDS.NOT: names are told as astrings, whatever the client wrote",
	"M: A: 1\\r\\nB: 2\\r\\n 3\\r\\nC: 4\\r\\n\\r\\nx\nF: \\Seen\n" SELECT("1", "", "2", "1") "C: a FETCH 1 BODY[HEADER.FIELDS (\"b\" x)]\nS: * 1 FETCH (BODY[HEADER.FIELDS (b x)] {12}\nS: B: 2\nS:  3\nS: \nS: )\n" OK
	"R: a FETCH 1 BODY.PEEK[HEADER.FIELDS.NOT ({1+}\\r\\nB)]\\r\\n\nS: * 1 FETCH (BODY[HEADER.FIELDS.NOT (B)] {14}\nS: A: 1\nS: C: 4\nS: \nS: )\n" OK
	"C: a FETCH 1 BODY[HEADER.FIELDS (\"a\\\\ b\")]\nS: * 1 FETCH (BODY[HEADER.FIELDS (\"a\\\\ b\")] {2}\nS: \nS: )\n" OK
	"C: a FETCH 1 BODY[HEADER.FIELDS (A B)]<3.5>\nS: * 1 FETCH (BODY[HEADER.FIELDS (A B)]<3> {5}\nS: 1\nS: B:)\n" OK LOGOUT },
{ "3501-6.4.5 RFC822, RFC822.HEADER, RFC822.TEXT",
	SELECT_ONE "C: a FETCH 1 RFC822.HEADER\nS: * 1 FETCH (RFC822.HEADER {8}\nS: A: b\nS: \nS: )\n" OK "C: a FETCH 1 RFC822.TEXT\nS: * 1 FETCH (RFC822.TEXT {5}\nS: one\nS:  FLAGS (\\Seen))\n" OK
	"C: a FETCH 1 RFC822\nS: * 1 FETCH (RFC822 {13}\nS: A: b\nS: \nS: one\nS: )\n" OK LOGOUT },
{ "3501-6.4.5 partials: from an octet on, at most so many; beyond the end nothing",
	"M: 0123456789\nF: \\Seen\n" SELECT("1", "", "2", "1") "C: a FETCH 1 (BODY[]<0.3> BODY[]<8.100> BODY[]<10.1> BODY[]<99.1> BODY[]<0.4294967296>)\n"
	"S: * 1 FETCH (BODY[]<0> {3}\nS: 012 BODY[]<8> {2}\nS: 89 BODY[]<10> {0}\nS:  BODY[]<99> {0}\nS:  BODY[]<0> {10}\nS: 0123456789)\n" OK
	"C: a FETCH 1 BODY[]<0.0>\nS: a" SYNTAX "C: a FETCH 1 BODY[]<0>\nS: a" SYNTAX "C: a FETCH 1 BODY[]<-1.2>\nS: a" SYNTAX LOGOUT },
{ "3501-4.3 no NUL in a literal: it goes out as a question mark",
	"M: A: \\0\\r\\n\\r\\n\\0\\0b\nF: \\Seen\n" SELECT("1", "", "2", "1") "C: a FETCH 1 (BODY[] BODY[HEADER.FIELDS (A)])\n"
	"S: * 1 FETCH (BODY[] {11}\nS: A: ?\nS: \nS: ??b BODY[HEADER.FIELDS (A)] {8}\nS: A: ?\nS: \nS: )\n" OK LOGOUT },
{ "3501-6.4.5 a body that is read is seen from then on, and the answer says so; PEEK and headers leave it",
	THREE SELECT("3", UNSEEN("1"), "4", "3") "C: a FETCH 1 BODY.PEEK[TEXT]\nS: * 1 FETCH (BODY[TEXT] {5}\nS: one\nS: )\n" OK "C: a FETCH 1 (RFC822.HEADER FLAGS)\n"
	"S: * 1 FETCH (RFC822.HEADER {8}\nS: A: b\nS: \nS:  FLAGS ())\n" OK "C: a FETCH 1 BODY[TEXT]\nS: * 1 FETCH (BODY[TEXT] {5}\nS: one\nS:  FLAGS (\\Seen))\n" OK
	"C: a FETCH 1:2 (FLAGS BODY[TEXT])\nS: * 1 FETCH (FLAGS (\\Seen) BODY[TEXT] {5}\nS: one\nS: )\nS: * 2 FETCH (FLAGS (\\Seen) BODY[TEXT] {5}\nS: two\nS: )\n" OK
	"C: a FETCH 3 BODY\n" SERVED("3", "BODY (\"text\" \"plain\" (\"charset\" \"us-ascii\") NIL NIL \"7bit\" 5 1)") OK "C: a FETCH 3 FLAGS\n" SERVED("3", "FLAGS ()") OK LOGOUT },
{ "3501-6.4.5 if it cannot be marked as seen the message is read all the same",
	SELECT_ONE "X: fail set_flags 28\nC: a FETCH 1 BODY[TEXT]\nS: * 1 FETCH (BODY[TEXT] {5}\nS: one\nS: )\n" OK LOGOUT },
{ "3501-6.4.8 UID FETCH: numbers are UIDs, what is not there is passed over, UID is told",
	THREE SELECT("3", UNSEEN("1"), "4", "3") "C: a STORE 2 +FLAGS.SILENT (\\Deleted)\nS: a OK Stored\nC: a EXPUNGE\nS: * 2 EXPUNGE\nS: a OK Expunged\n"
	"C: a UID FETCH 2:3 FLAGS\n" SERVED("2", "FLAGS () UID 3") OK "C: a UID FETCH 2 FLAGS\n" OK "C: a UID FETCH 99:* (UID)\n" SERVED("2", "UID 3") OK
	"C: a UID FETCH 4294967295 FLAGS\n" OK "C: a uid fetch 1 BODY[TEXT]\nS: * 1 FETCH (BODY[TEXT] {5}\nS: one\nS:  UID 1 FLAGS (\\Seen))\n" OK LOGOUT },
{ "3501-9 sequence sets",
	THREE SELECT("3", UNSEEN("1"), "4", "3") "C: a FETCH 3:2,1 UID\n" SERVED("1", "UID 1") SERVED("2", "UID 2") SERVED("3", "UID 3") OK "C: a FETCH * UID\n" SERVED("3", "UID 3") OK
	"C: a FETCH *:2 UID\n" SERVED("2", "UID 2") SERVED("3", "UID 3") OK "C: a FETCH 1,1,1:1 UID\n" SERVED("1", "UID 1") OK
	"C: a FETCH 4 UID\nS: a BAD No such message\nC: a FETCH 1:4 UID\nS: a BAD No such message\nC: a FETCH 0 UID\nS: a" SYNTAX "C: a FETCH 1: UID\nS: a" SYNTAX
	"C: a FETCH ,1 UID\nS: a" SYNTAX "C: a FETCH 1,, UID\nS: a" SYNTAX "C: a FETCH 1:2:3 UID\nS: a" SYNTAX "C: a FETCH $:1 UID\nS: a" SYNTAX "C: a FETCH 4294967296 UID\nS: a" SYNTAX
	"C: a FETCH x UID\nS: a" SYNTAX LOGOUT },
{ "3501-9 an empty mailbox has no *", SELECT("0", "", "1", "1") "C: a FETCH 1:* FLAGS\nS: a BAD No such message\nC: a UID FETCH 1:* FLAGS\n" OK LOGOUT },
{ "3501-6.4.5 arguments that do not follow the grammar",
	SELECT_ONE "C: a FETCH\nS: a" SYNTAX "C: a FETCH 1\nS: a" SYNTAX "C: a FETCH 1 X\nS: a" SYNTAX "C: a FETCH 1 ()\nS: a" SYNTAX "C: a FETCH 1 (UID\nS: a" SYNTAX "C: a FETCH 1 UID FLAGS\nS: a" SYNTAX
	"C: a FETCH 1 (ALL)\nS: a" SYNTAX "C: a FETCH 1 BODY[\nS: a" SYNTAX "C: a FETCH 1 BODY[0]\nS: a" SYNTAX "C: a FETCH 1 BODY[1.]\nS: a" SYNTAX "C: a FETCH 1 BODY[MIME]\nS: a" SYNTAX
	"C: a FETCH 1 BODY[.TEXT]\nS: a" SYNTAX "C: a FETCH 1 BODY[1TEXT]\nS: a" SYNTAX "C: a FETCH 1 BODY[HEADER.FIELDS]\nS: a" SYNTAX "C: a FETCH 1 BODY[HEADER.FIELDS ()]\nS: a" SYNTAX
	"C: a FETCH 1 BODY.PEEK\nS: a" SYNTAX "C: a FETCH 1 BODY[TEXT.1]\nS: a" SYNTAX "C: a FETCH 1 RFC822.SIZES\nS: a" SYNTAX "C: a FETCH 1 BODY[1.2.3.4.5.6.7.8.9.10.11.12.13.14.15.16.17.18.19.20."
	"21.22.23.24.25.26.27.28.29.30.31.32.33.34.35.36.37.38.39.40.41.42.43.44.45.46.47.48.49.50.51]\nS: a NO [LIMIT] A part number has at most 50 levels\n" LOGOUT },
{ "7162-3.1.4 MODSEQ, and CHANGEDSINCE with it",
	THREE SELECT("3", UNSEEN("1"), "4", "3") "C: a FETCH 2 MODSEQ\n" SERVED("2", "MODSEQ (2)") "S: * OK [HIGHESTMODSEQ 3] Greatest\n" OK "C: a FETCH 1:* UID (CHANGEDSINCE 1)\n" SERVED("2", "UID 2 MODSEQ (2)") SERVED("3", "UID 3 MODSEQ (3)") OK
	"C: a FETCH 1:3 (BODY[TEXT]) (CHANGEDSINCE 2)\nS: * 3 FETCH (BODY[TEXT] {5}\nS: six\nS:  MODSEQ (4) FLAGS (\\Seen))\n" OK "C: a FETCH 1:2 FLAGS\n" SERVED("1", "FLAGS ()") SERVED("2", "FLAGS ()") OK
	"C: a FETCH 1 UID (CHANGEDSINCE)\nS: a" SYNTAX "C: a FETCH 1 UID (CHANGEDSINCE 1\nS: a" SYNTAX "C: a FETCH 1 UID (X 1)\nS: a" SYNTAX LOGOUT },
{ "5530-3 a damaged message is left out, the others come",
	THREE SELECT("3", UNSEEN("1"), "4", "3") "X: fail message 74 1\nC: a FETCH 1:3 BODY.PEEK[TEXT]\nS: * 1 FETCH (BODY[TEXT] {5}\nS: one\nS: )\nS: * 3 FETCH (BODY[TEXT] {5}\nS: six\nS: )\n"
	"S: a NO [SERVERBUG] A message is damaged\n" LOGOUT },
};
/* clang-format on */

DIALOGUE_SUITE("imap_fetch")
