// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/imap/dialogue.h"

#define GO "S: + Ready\n"
#define LAST(flags, date)                                                                                                                  \
	"C: s EXAMINE INBOX\nS: * FLAGS (" FLAGS ")\nS: * OK [PERMANENTFLAGS ()] Permanent flags\n"                                          \
	"S: * 1 EXISTS\nS: * 0 RECENT\n" UNSEEN("1") "S: * OK [UIDVALIDITY 1] UIDs are valid\nS: * OK [UIDNEXT 2] Next UID\n"                 \
	"S: * OK [HIGHESTMODSEQ 1] Greatest\nS: s OK [READ-ONLY] Selected\nC: f FETCH 1 (FLAGS INTERNALDATE RFC822)\n"                        \
	"S: * 1 FETCH (FLAGS (" flags ") INTERNALDATE \"" date "\" RFC822 {6}\nS: A: b\nS: )\nS: f OK Fetched\n"

/* clang-format off */
static const struct dialogue dialogues[] = {
{ "3501-6.3.11 APPEND: flags and date are kept",
	LOGIN "R: a APPEND INBOX (\\\\Flagged \\\\Draft) \" 2-Jan-2006 15:04:05 -0700\" {6}\\r\\n\n" GO "R: A: b\\r\\n\\r\\n\nS: a OK [APPENDUID 1 1] Stored\n"
	LAST("\\Flagged \\Draft", "02-Jan-2006 22:04:05 +0000") LOGOUT },
{ "3501-6.3.11 APPEND without flags and date; LITERAL+; an empty list",
	LOGIN "R: a APPEND inbox {6+}\\r\\nA: b\\r\\n\\r\\n\nS: a OK [APPENDUID 1 1] Stored\n" LAST("", "02-Jan-2006 15:04:05 +0000")
	"R: a append {5+}\\r\\nINBOX () {1+}\\r\\n\\0\\r\\n\nS: * 2 EXISTS\nS: a OK [APPENDUID 1 2] Stored\n" LOGOUT },
{ "3501-6.3.11 dates up to 1970 are kept",
	LOGIN "R: a APPEND INBOX \"01-Jan-1970 00:00:00 +0100\" {6+}\\r\\nA: b\\r\\n\\r\\n\nS: a OK [APPENDUID 1 1] Stored\n" LAST("", "31-Dec-1969 23:00:00 +0000")
	"R: a APPEND INBOX \"01-Jan-1970 00:00:00 +0000\" {1+}\\r\\nx\\r\\n\nS: * 2 EXISTS\nS: a OK [APPENDUID 1 2] Stored\n"
	"R: a APPEND INBOX \"28-Feb-1900 12:00:00 -1200\" {1+}\\r\\nx\\r\\n\nS: * 3 EXISTS\nS: a OK [APPENDUID 1 3] Stored\n"
	"R: a APPEND INBOX \"02-Jan-0000 00:00:00 +0000\" {1+}\\r\\nx\\r\\n\nS: * 4 EXISTS\nS: a OK [APPENDUID 1 4] Stored\n"
	"C: b FETCH 2:4 INTERNALDATE\nS: * 2 FETCH (INTERNALDATE \"01-Jan-1970 00:00:00 +0000\")\nS: * 3 FETCH (INTERNALDATE \"01-Mar-1900 00:00:00 +0000\")\n"
	"S: * 4 FETCH (INTERNALDATE \"02-Jan-0000 00:00:00 +0000\")\nS: b OK Fetched\n" LOGOUT },
{ "3501-9 the last second of a day, the last zone, and what is beyond them",
	LOGIN "R: a APPEND INBOX \"31-Dec-2005 23:59:60 +2359\" {6+}\\r\\nA: b\\r\\n\\r\\n\nS: a OK [APPENDUID 1 1] Stored\n" LAST("", "31-Dec-2005 00:01:00 +0000")
	"R: a APPEND INBOX \"01-Jan-2006 24:00:00 +0000\" {1+}\\r\\nx\\r\\n\nS: a" SYNTAX "R: a APPEND INBOX \"01-Jan-2006 23:60:00 +0000\" {1+}\\r\\nx\\r\\n\nS: a" SYNTAX
	"R: a APPEND INBOX \"01-Jan-2006 23:00:61 +0000\" {1+}\\r\\nx\\r\\n\nS: a" SYNTAX "R: a APPEND INBOX \"01-Jan-2006 23:00:00 +0060\" {1+}\\r\\nx\\r\\n\nS: a" SYNTAX LOGOUT },
{ "3501-6.3.11 what ends like an announcement within a message is none; lines in it are no commands",
	LOGIN "R: a APPEND INBOX {17+}\\r\\nb NOOP\\r\\nc {5+}\\r\\n\\n\\r\\nd NOOP\\r\\n\nS: a OK [APPENDUID 1 1] Stored\nS: d OK Done\n" LOGOUT },
{ "3501-6.3.11 keywords, new ones too",
	SELECT("0", "", "1", "1") "R: a APPEND INBOX ($Junk) {1+}\\r\\nx\\r\\n\nS: * FLAGS (" FLAGS " $Junk)\nS: * OK [PERMANENTFLAGS (" FLAGS " $Junk \\*)] Permanent flags\n"
	"S: * 1 EXISTS\nS: a OK [APPENDUID 1 1] Stored\nC: b FETCH 1 FLAGS\nS: * 1 FETCH (FLAGS ($Junk))\nS: b OK Fetched\n"
	"R: a APPEND INBOX ($junk \\\\seen) {1+}\\r\\nx\\r\\n\nS: * 2 EXISTS\nS: a OK [APPENDUID 1 2] Stored\nC: b FETCH 2 FLAGS\nS: * 2 FETCH (FLAGS (\\Seen $Junk))\nS: b OK Fetched\n" LOGOUT },
{ "3501-6.3.11 a mailbox that is not there: TRYCREATE, and it is not made",
	LOGIN "R: a APPEND x {1}\\r\\n\n" GO "R: y\\r\\n\nS: a NO [TRYCREATE] No such mailbox, it could be created\nC: b STATUS x (MESSAGES)\nS: b NO [NONEXISTENT] No such mailbox\n" LOGOUT },
{ "3501-6.3.11 what can be refused before the message is; with LITERAL+ behind it (RFC 7888 4)",
	"Q: 10\n" LOGIN "C: a APPEND INBOX {100001}\nS: a NO [TOOBIG] Message too large\nC: a APPEND \"/a\" {1}\nS: a NO [CANNOT] Invalid mailbox name\n"
	"C: a APPEND INBOX {0}\nS: a NO [CANNOT] The message is empty\nC: a APPEND INBOX {11}\nS: a NO [OVERQUOTA] The account is full\n"
	"R: a APPEND INBOX {100001+}\\r\\n\\*100001x\\r\\n\nS: a NO [TOOBIG] Message too large\nR: a APPEND \"/a\" {1+}\\r\\nx\\r\\n\nS: a NO [CANNOT] Invalid mailbox name\n"
	"R: a APPEND INBOX {0+}\\r\\n\\r\\n\nS: a NO [CANNOT] The message is empty\nR: a APPEND INBOX {11+}\\r\\n01234567890\\r\\n\nS: a NO [OVERQUOTA] The account is full\n"
	"R: a APPEND INBOX {10+}\\r\\n0123456789\\r\\n\nS: a OK [APPENDUID 1 1] Stored\n" LOGOUT },
{ "3501-6.3.11 arguments that do not follow the grammar: what follows is a literal still",
	LOGIN "C: a APPEND\nS: a" SYNTAX "C: a APPEND INBOX\nS: a" SYNTAX "C: a APPEND INBOX x\nS: a" SYNTAX "C: a APPEND INBOX \"x\"\nS: a" SYNTAX
	"R: a APPEND INBOX \"32-Jan-2006 15:04:05 +0000\" {6+}\\r\\nb NOOP\\r\\n\nS: a" SYNTAX "R: a APPEND INBOX \"02-Jan-2006 25:04:05 +0000\" {1+}\\r\\nx\\r\\n\nS: a" SYNTAX
	"R: a APPEND INBOX \"02-Jan-2006 15 {1+}\\r\\nx\\r\\n\nS: a" SYNTAX "R: a APPEND INBOX (\\\\Seen {1+}\\r\\nx\\r\\n\nS: a" SYNTAX "R: a APPEND INBOX {1+}\\r\\nxy\\r\\n\nS: a" SYNTAX
	LOGOUT },
{ "3501-6.3.11 flags that are none: told behind the message, which is not kept",
	LOGIN "R: a APPEND INBOX (\\\\Recent) {1}\\r\\n\n" GO "R: x\\r\\n\nS: a" SYNTAX "R: a APPEND INBOX (()) {1+}\\r\\nx\\r\\n\nS: a" SYNTAX
	"R: a APPEND INBOX (a  b) {1+}\\r\\nx\\r\\n\nS: a" SYNTAX "C: b STATUS INBOX (MESSAGES)\nS: * STATUS \"INBOX\" (MESSAGES 0)\nS: b OK Done\n" LOGOUT },
{ "3501-6.3.11 before the login it is not valid, and its message is a literal as any",
	GREETING "R: a APPEND INBOX {1}\\r\\n\n" GO "R: x\\r\\n\nS: a BAD Not valid in this state\nR: a APPEND INBOX {9000+}\\r\\n\nS: * BYE [TOOBIG] Command too long\nE: CLOSE\n" },
{ "5530-3 the store's errors: before, within and behind the message",
	LOGIN "X: fail body_begin 28\nC: a APPEND INBOX {1}\nS: a NO [UNAVAILABLE] No space left for mail, try again later\nX: fail body_data 5\nR: a APPEND INBOX {1+}\\r\\nx\\r\\n\n"
	"S: a NO [UNAVAILABLE] Try again later\nX: fail body_data 27\nR: a APPEND INBOX {1+}\\r\\nx\\r\\n\nS: a NO [TOOBIG] Message too large\nX: fail body_store 122\n"
	"R: a APPEND INBOX {1+}\\r\\nx\\r\\n\nS: a NO [OVERQUOTA] The account is full\nX: fail body_store 2\nR: a APPEND INBOX {1+}\\r\\nx\\r\\n\n"
	"S: a NO [TRYCREATE] No such mailbox, it could be created\nX: fail keywords 5\nR: a APPEND INBOX (Word) {1+}\\r\\nx\\r\\n\nS: a NO [UNAVAILABLE] Try again later\n" LOGOUT },
{ "3501-7.1.5 the server ends within a message: nothing is kept",
	LOGIN "R: a APPEND INBOX {9}\\r\\nabc\n" GO "X: expire SHUTDOWN\nS: * BYE [UNAVAILABLE] Server is shutting down\nE: CLOSE\n" },
{ "3501-6.3.11 a connection that ends within a message", LOGIN "R: a APPEND INBOX {9}\\r\\nabc\n" GO },
{ "3501-2.2.1 APPEND without a proper tag",
	LOGIN "R: \\xe9 APPEND \"/a\" {1}\\r\\n\n" GO "R: x\\r\\n\nS: * BAD A command begins with a tag\n" LOGOUT },
{ "3501-2.2 behind a message the line ends in CRLF",
	LOGIN "R: a APPEND INBOX {1+}\\r\\nx\\n\nS: a BAD Bare CR or LF: end lines with CRLF\nC: b NOOP\nS: b OK Done\n" LOGOUT },
};
/* clang-format on */

DIALOGUE_SUITE("imap_append")
