// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/imap/dialogue.h"

#define BEGIN THREE SELECT("3", UNSEEN("1"), "4", "3")
#define FETCHED(n, what) "S: * " n " FETCH (" what ")\n"
#define STORED "S: a OK Stored\n"
#define WITH(keywords) \
	"S: * FLAGS (" FLAGS keywords ")\nS: * OK [PERMANENTFLAGS (" FLAGS keywords " \\*)] Permanent flags\n"
#define COUNT(name, n) "C: a STATUS " name " (MESSAGES)\nS: * STATUS \"" name "\" (MESSAGES " n ")\nS: a OK Done\n"
#define EXPUNGED "S: a OK Expunged\n"

/* clang-format off */
static const struct dialogue dialogues[] = {
{ "3501-6.4.6 STORE replaces, adds and takes flags, and tells them unless asked not to",
	BEGIN "C: a STORE 1:2 FLAGS (\\Seen \\Draft)\n" FETCHED("1", "FLAGS (\\Seen \\Draft)") FETCHED("2", "FLAGS (\\Seen \\Draft)") STORED
	"C: a STORE 2 +flags \\flagged \\answered\n" FETCHED("2", "FLAGS (\\Answered \\Flagged \\Seen \\Draft)") STORED "C: a STORE 2 -FLAGS (\\Seen)\n" FETCHED("2", "FLAGS (\\Answered \\Flagged \\Draft)") STORED
	"C: a STORE 1 FLAGS.SILENT ()\n" STORED "C: a STORE 1 +FLAGS ()\n" FETCHED("1", "FLAGS ()") STORED "C: a NOOP\nS: a OK Done\n" LOGOUT },
{ "3501-6.4.6 keywords: new ones are announced, unknown ones are not taken away",
	BEGIN "C: a STORE 1 -FLAGS ($Junk)\n" FETCHED("1", "FLAGS ()") STORED "C: a STORE 1 +FLAGS ($Junk)\n" WITH(" $Junk") FETCHED("1", "FLAGS ($Junk)") STORED
	"C: a STORE 2 +FLAGS ($JUNK \\Seen)\n" FETCHED("2", "FLAGS (\\Seen $Junk)") STORED
	"R: a STORE 1 +FLAGS (\\*64x)\\r\\n\nS: a NO [LIMIT] Keyword too long: at most 63 bytes\n" LOGOUT },
#define A_TO_Z " a b c d e f g h i j k l m n o p q r s t u v w x y z"
{ "3501-6.4.6 keywords beyond the 26th are like the others",
	BEGIN "C: a STORE 1 FLAGS.SILENT (zz" A_TO_Z " yy)\n" WITH(" zz" A_TO_Z " yy") STORED
	"C: a STORE 1 FLAGS (z a)\n" FETCHED("1", "FLAGS (a z)") STORED "C: a STORE 1:2 +FLAGS.SILENT (YY)\n" STORED
	"C: a STORE 1:2 -FLAGS (z)\n" FETCHED("1", "FLAGS (a yy)") FETCHED("2", "FLAGS (yy)") STORED LOGOUT },
{ "3501-6.4.6 arguments that do not follow the grammar",
	BEGIN "C: a STORE\nS: a" SYNTAX "C: a STORE 1\nS: a" SYNTAX "C: a STORE 1 FLAGS\nS: a" SYNTAX "C: a STORE 1 FLAG (\\Seen)\nS: a" SYNTAX "C: a STORE 1 FLAGS (\\Seen\nS: a" SYNTAX
	"C: a STORE 1 FLAGS (\\Foo)\nS: a" SYNTAX "C: a STORE 1 FLAGS (\\Recent)\nS: a" SYNTAX "C: a STORE 1 FLAGS (\\Seen) x\nS: a" SYNTAX "C: a STORE 1 ++FLAGS (\\Seen)\nS: a" SYNTAX
	"C: a STORE 1 FLAGS \"x\"\nS: a" SYNTAX "C: a STORE 4 FLAGS ()\nS: a BAD No such message\nC: a STORE 1 (UNCHANGEDSINCE) FLAGS ()\nS: a" SYNTAX "C: a STORE 1 (X 1) FLAGS ()\nS: a" SYNTAX LOGOUT },
{ "3501-6.4.8 UID STORE",
	BEGIN "C: a UID STORE 2,9 +FLAGS (\\Seen)\n" FETCHED("2", "UID 2 FLAGS (\\Seen)") STORED "C: a UID STORE 9 +FLAGS (\\Seen)\n" STORED LOGOUT },
{ "7162-3.1.3 UNCHANGEDSINCE: what has changed is left alone and named; MODSEQ is told, also to .SILENT",
	BEGIN "C: a STORE 1:3 (UNCHANGEDSINCE 2) +FLAGS.SILENT (\\Seen)\n" FETCHED("1", "UID 1 MODSEQ (4)") FETCHED("2", "UID 2 MODSEQ (5)") "S: * OK [HIGHESTMODSEQ 5] Greatest\nS: a OK [MODIFIED 3] Conditional STORE failed\n"
	"C: a UID STORE 1:3 (UNCHANGEDSINCE 4) FLAGS (\\Draft)\n" FETCHED("1", "UID 1 MODSEQ (6) FLAGS (\\Draft)") FETCHED("3", "UID 3 MODSEQ (7) FLAGS (\\Draft)") "S: a OK [MODIFIED 2] Conditional STORE failed\n"
	"C: a STORE 1:3 (UNCHANGEDSINCE 0) FLAGS ()\nS: a OK [MODIFIED 1:3] Conditional STORE failed\n" LOGOUT },
{ "3501-6.4.3 EXPUNGE removes what is marked, from the end on",
	BEGIN "C: a EXPUNGE\n" EXPUNGED "C: a STORE 1,3 +FLAGS.SILENT (\\Deleted)\n" STORED "C: a EXPUNGE\nS: * 3 EXPUNGE\nS: * 1 EXPUNGE\n" EXPUNGED
	"C: a FETCH 1:* UID\n" FETCHED("1", "UID 2") "S: a OK Fetched\nC: a EXPUNGE 1\nS: a" SYNTAX LOGOUT },
{ "4315-2.1 UID EXPUNGE: only those of the set that are marked",
	BEGIN "C: a STORE 1,3 +FLAGS.SILENT (\\Deleted)\n" STORED "C: a UID EXPUNGE 2:99\nS: * 3 EXPUNGE\n" EXPUNGED "C: a UID EXPUNGE\nS: a" SYNTAX "C: a UID EXPUNGE x\nS: a" SYNTAX
	"C: a UID EXPUNGE 1 2\nS: a" SYNTAX "C: a FETCH 1:* FLAGS\n" FETCHED("1", "FLAGS (\\Deleted)") FETCHED("2", "FLAGS ()") "S: a OK Fetched\n" LOGOUT },
{ "3501-6.4.7 COPY keeps flags and dates, and tells UIDs (RFC 4315 3)",
	"B: x\nM: 1\nB: y\nM: 2\nF: \\Seen\nD: 86400\nM: 3\n" LOGIN "C: s SELECT y\nS: * FLAGS (" FLAGS ")\nS: * OK [PERMANENTFLAGS (" FLAGS " \\*)] Permanent flags\nS: * 2 EXISTS\nS: * 0 RECENT\n"
	UNSEEN("2") "S: * OK [UIDVALIDITY 3] UIDs are valid\nS: * OK [UIDNEXT 3] Next UID\nS: * OK [HIGHESTMODSEQ 3] Greatest\nS: s OK [READ-WRITE] Selected\n"
	"C: a COPY 1:* x\nS: a OK [COPYUID 2 1:2 2:3] Copied\nC: a UID COPY 2,9 \"x\"\nS: a OK [COPYUID 2 2 4] Copied\nC: a UID COPY 9 x\nS: a OK Copied\n" COUNT("x", "4") COUNT("y", "2")
	"C: a COPY 1 y\nS: * 3 EXISTS\nS: a OK [COPYUID 3 1 3] Copied\nC: a FETCH 3 (FLAGS INTERNALDATE)\n" FETCHED("3", "FLAGS (\\Seen) INTERNALDATE \"02-Jan-1970 00:00:00 +0000\"") "S: a OK Fetched\n" LOGOUT },
{ "3501-6.4.7 COPY to what is not there: TRYCREATE; over quota: none is copied",
	"Q: 40\n" BEGIN "C: a COPY 1 x\nS: a NO [TRYCREATE] No such mailbox, it could be created\nC: a COPY 1 \"x*\"\nS: a NO [TRYCREATE] No such mailbox, it could be created\n"
	"C: a COPY 1 INBOX\nS: a NO [OVERQUOTA] The account is full\nC: a COPY 9 INBOX\nS: a BAD No such message\nC: a COPY 1\nS: a" SYNTAX "C: a COPY 1 INBOX x\nS: a" SYNTAX "C: a COPY x INBOX\nS: a" SYNTAX
	COUNT("INBOX", "3") LOGOUT },
{ "6851-3.3 MOVE: COPYUID, then EXPUNGE, then OK; over quota, too",
	THREE "B: x\nQ: 39\n" SELECT("3", UNSEEN("1"), "4", "3") "C: a MOVE 1:2 x\nS: * OK [COPYUID 2 1:2 1:2] Moved\nS: * 2 EXPUNGE\nS: * 1 EXPUNGE\nS: a OK Moved\n"
	"C: a UID MOVE 1 x\nS: a OK Moved\nC: a UID MOVE 3 x\nS: * OK [COPYUID 2 3 3] Moved\nS: * 1 EXPUNGE\nS: a OK Moved\nC: a MOVE 1 x\nS: a BAD No such message\n" COUNT("x", "3") COUNT("INBOX", "0")
	"C: a MOVE\nS: a" SYNTAX LOGOUT },
{ "6851-3.3 MOVE into the mailbox itself",
	BEGIN "C: a MOVE 1 INBOX\nS: * OK [COPYUID 1 1 4] Moved\nS: * 1 EXPUNGE\nS: * 3 EXISTS\nS: a OK Moved\nC: a FETCH 3 UID\n" FETCHED("3", "UID 4") "S: a OK Fetched\n" LOGOUT },
{ "5530-3 the store's errors",
	BEGIN "X: fail set_flags 28\nC: a STORE 1 FLAGS (\\Seen)\nS: a NO [UNAVAILABLE] No space left for mail, try again later\nX: fail add_keyword 5\nC: a STORE 1 FLAGS (x)\nS: a NO [UNAVAILABLE] Try again later\n"
	"X: fail copy 28\nC: a COPY 1 INBOX\nS: a NO [UNAVAILABLE] No space left for mail, try again later\nX: fail mailboxes 5\nC: a COPY 1 INBOX\nS: a NO [UNAVAILABLE] Try again later\n"
	"C: a STORE 1 FLAGS.SILENT (\\Deleted)\n" STORED "X: fail expunge 5\nC: a EXPUNGE\nS: a NO [UNAVAILABLE] Try again later\nX: fail expunge 5\nC: a CLOSE\nS: a NO [UNAVAILABLE] Try again later\n"
	COUNT("INBOX", "3") LOGOUT },
};
/* clang-format on */

DIALOGUE_SUITE("imap_store")
