// SPDX-License-Identifier: GPL-2.0-or-later
/* \Recent, special uses, MULTIAPPEND, COMPRESS, QRESYNC and IMAP4rev2. */
#include "tests/unit/protocol/imap/dialogue.h"

#define ROW(attributes, name) "S: * LIST (\\HasNoChildren" attributes ") \"/\" \"" name "\"\n"
#define LISTED "S: l OK Listed\n"
#define SPECIAL "C: l LIST (SPECIAL-USE) \"\" *\n"
#define BAD_NAME " NO [CANNOT] Invalid mailbox name\n"
#define CLOSED "S: * OK [CLOSED] Previous mailbox is closed\n"
#define SELECTED "S: s OK [READ-WRITE] Selected\n"
#define COUNTS(messages) "C: c STATUS INBOX (MESSAGES)\nS: * STATUS \"INBOX\" (MESSAGES " messages ")\nS: c OK Done\n"
#define THREE_OPENED(permanent, recent)                                                                                \
	"S: * FLAGS (" FLAGS ")\nS: * OK [PERMANENTFLAGS (" permanent ")] Permanent flags\nS: * 3 EXISTS\n"              \
	"S: * " recent " RECENT\n" UNSEEN("1") "S: * OK [UIDVALIDITY 1] UIDs are valid\nS: * OK [UIDNEXT 4] Next UID\n"  \
	"S: * OK [HIGHESTMODSEQ 3] Greatest\n"
#define QRESYNC "C: e ENABLE QRESYNC\nS: * ENABLED QRESYNC\nS: e OK Enabled\n"
#define REV2 "C: e ENABLE imap4rev2\nS: * ENABLED IMAP4rev2\nS: e OK Enabled\n"
/* UIDs 1 to 8. UID 2 goes at MODSEQ 9, 5 at 10, 8 at 11 and 4 at 12; UID 3 changes at 13. */
#define HISTORY                                                                                                        \
	ONE "N: 7\n" LOGIN QRESYNC "C: s SELECT INBOX\n" OPENED("8", UNSEEN("1"), "9", "8") SELECTED                     \
	"X: expunge 2\nX: expunge 5\nX: expunge 8\nX: expunge 4\nX: flags 3 \\Seen\n"
#define RESYNC(parameter) "C: s SELECT INBOX (QRESYNC (" parameter "))\n" CLOSED OPENED("4", UNSEEN("1"), "9", "13")
#define CHANGED "S: * 2 FETCH (UID 3 MODSEQ (13) FLAGS (\\Seen))\n"

/* clang-format off */
static const struct dialogue dialogues[] = {
{ "3501-2.3.2 only the first read-write session sees a message as recent",
	THREE LOGIN "X: recent 2\nC: a STATUS INBOX (RECENT)\nS: * STATUS \"INBOX\" (RECENT 2)\nS: a OK Done\n"
	"C: s EXAMINE INBOX\n" THREE_OPENED("", "2") "S: s OK [READ-ONLY] Selected\n"
	"C: s SELECT INBOX\n" CLOSED THREE_OPENED(FLAGS " \\*", "2") SELECTED
	"C: a FETCH 1:2 FLAGS\nS: * 1 FETCH (FLAGS ())\nS: * 2 FETCH (FLAGS (\\Recent))\nS: a OK Fetched\n"
	"C: a STATUS INBOX (RECENT)\nS: * STATUS \"INBOX\" (RECENT 2)\nS: a OK Done\n"
	"C: a SEARCH NEW\nS: * SEARCH 2 3\nS: a OK Searched\nC: a SEARCH OLD\nS: * SEARCH 1\nS: a OK Searched\n"
	"C: s SELECT INBOX\n" CLOSED THREE_OPENED(FLAGS " \\*", "0") SELECTED LOGOUT },
{ "3501-7.3.2 RECENT follows arrivals and expunges; STORE leaves the flag alone",
	SELECT_ONE "X: recent 2\nX: arrive x\nC: a NOOP\nS: * 2 EXISTS\nS: * 1 RECENT\nS: a OK Done\n"
	"C: a STORE 2 FLAGS \\Deleted\nS: * 2 FETCH (FLAGS (\\Deleted \\Recent))\nS: a OK Stored\n"
	"C: a EXPUNGE\nS: * 2 EXPUNGE\nS: * 0 RECENT\nS: a OK Expunged\nC: a UNSELECT\nS: a OK Closed\n" LOGOUT },
{ "6154-2 a use belongs to one mailbox, by the order of names",
	"B: Sent Items\nB: Sent\nB: Sent Messages\nB: Spam\nB: Junk\nB: Papierkorb\nB: INBOX/drafts\n" LOGIN SPECIAL
	ROW(" \\Drafts", "INBOX/drafts") ROW(" \\Junk", "Junk") ROW(" \\Trash", "Papierkorb") ROW(" \\Sent", "Sent") LISTED
	"C: l LIST \"\" S*s\n" ROW("", "Sent Items") ROW("", "Sent Messages") LISTED LOGOUT },
{ "6154-2 a mailbox that has had mail comes first, then a subscribed one",
	"B: Sent\nB: Gesendet\n" ONE "B: Trash\nB: Corbeille\nU: Sent\nU: Corbeille\n" LOGIN SPECIAL
	ROW(" \\Trash", "Corbeille") ROW(" \\Sent", "Gesendet") LISTED LOGOUT },
{ "6154-3 CREATE assigns uses, which follow a rename and return after a delete",
	"B: Archive\n" ONE LOGIN "C: a CREATE Ablage (USE (\\archive \\Junk))\nS: a OK Done\nC: a CREATE Trash (USE (\\Junk))\nS: a OK Done\n"
	"C: a RENAME Ablage Alt\nS: a OK Done\n" SPECIAL ROW(" \\Archive", "Alt") ROW(" \\Junk", "Trash") LISTED
	"C: a DELETE Alt\nS: a OK Done\n" SPECIAL ROW(" \\Archive", "Archive") ROW(" \\Junk", "Trash") LISTED LOGOUT },
{ "6154-3 uses that are refused create nothing",
	LOGIN "C: a CREATE a/b (USE (\\All))\nS: a NO [USEATTR] Special use not supported\nC: a CREATE a (USE (Sent))\nS: a" SYNTAX
	"C: a CREATE a (USE (\\Sent)\nS: a" SYNTAX "C: a CREATE a (X ())\nS: a" SYNTAX "C: a CREATE b (USE ())\nS: a OK Done\n"
	"C: l LIST \"\" *\n" ROW("", "INBOX") ROW("", "b") LISTED LOGOUT },
{ "3502-6.3.11 several messages, each with its flags and date; literal8",
	SELECT("0", "", "1", "1") "R: a APPEND INBOX (\\\\Seen) {2}\\r\\n\nS: + Ready\nR: ab \"01-Feb-2003 04:05:06 +0000\" ~{3}\\r\\n\nS: + Ready\n"
	"R: c\\0e (\\\\Draft) {1+}\\r\\nf\\r\\n\nS: * 3 EXISTS\nS: a OK [APPENDUID 1 1:3] Stored\nC: b FETCH 1:3 FAST\n"
	"S: * 1 FETCH (FLAGS (\\Seen) INTERNALDATE \"02-Jan-2006 15:04:05 +0000\" RFC822.SIZE 2)\n"
	"S: * 2 FETCH (FLAGS () INTERNALDATE \"01-Feb-2003 04:05:06 +0000\" RFC822.SIZE 3)\n"
	"S: * 3 FETCH (FLAGS (\\Draft) INTERNALDATE \"02-Jan-2006 15:04:05 +0000\" RFC822.SIZE 1)\nS: b OK Fetched\n" LOGOUT },
{ "3502-6.3.11 if one message fails, none is stored",
	"Q: 100\n" LOGIN "R: a APPEND INBOX {1+}\\r\\nx {0}\\r\\n\nS: a NO [CANNOT] The message is empty\n"
	"R: a APPEND INBOX {1+}\\r\\nx {100001+}\\r\\n\\*100001x {8+}\\r\\nb NOOP\\r\\n\\r\\n\nS: a NO [TOOBIG] Message too large\n"
	"R: a APPEND INBOX {60+}\\r\\n\\*60x {60}\\r\\n\nS: a NO [OVERQUOTA] The account is full\n"
	"R: a APPEND INBOX {1+}\\r\\nx (\\\\Nope) {1+}\\r\\ny\\r\\n\nS: a" SYNTAX
	"R: a APPEND INBOX {1+}\\r\\nx z {1+}\\r\\ny {1+}\\r\\ny\\r\\n\nS: a" SYNTAX COUNTS("0") LOGOUT },
{ "4978-3 COMPRESS starts behind its OK, once",
	GREETING "C: a COMPRESS DEFLATE\nS: a BAD Not valid in this state\nC: l LOGIN u p\nE: LOGIN u p\nS: l OK [" LATE " COMPRESS=DEFLATE] Logged in\n"
	"C: a COMPRESS LZW\nS: a" SYNTAX "C: a COMPRESS deflate\nS: a OK Begin compression\nE: COMPRESS\n"
	"C: a COMPRESS DEFLATE\nS: a NO [COMPRESSIONACTIVE] Compression is already active\n" LOGOUT, .config.compress = true },
{ "7162-3.2.5 SELECT reports what has vanished and changed",
	HISTORY RESYNC("1 9") "S: * VANISHED (EARLIER) 4:5,8\n" CHANGED SELECTED
	RESYNC("1 8 5:8,2,2:1 (1:2 1,3)") "S: * VANISHED (EARLIER) 2,5,8\n" SELECTED RESYNC("1 12 (1 1)") CHANGED SELECTED
	RESYNC("1 13") SELECTED RESYNC("2 1") SELECTED LOGOUT },
{ "7162-3.2.6 UID FETCH with VANISHED, whose * includes expunged UIDs",
	HISTORY RESYNC("1 13") SELECTED "C: a UID FETCH 3:* FLAGS (VANISHED CHANGEDSINCE 10)\nS: * VANISHED (EARLIER) 4,8\n"
	"S: * 2 FETCH (FLAGS (\\Seen) UID 3 MODSEQ (13))\nS: a OK Fetched\nC: a UID FETCH 1 FLAGS (VANISHED)\nS: a" SYNTAX
	"C: a FETCH 1 FLAGS (CHANGEDSINCE 1 VANISHED)\nS: a" SYNTAX
	"C: a FETCH 1 BODY[]<0.1>\nS: * 1 FETCH (BODY[]<0> {1}\nS: A UID 1 FLAGS (\\Seen) MODSEQ (14))\nS: a OK Fetched\n" LOGOUT },
{ "7162-3.2.6 VANISHED must be enabled",
	SELECT_ONE "C: a UID FETCH 1 FLAGS (CHANGEDSINCE 1 VANISHED)\nS: a BAD Needs ENABLE QRESYNC first\n" LOGOUT },
{ "7162-3.2.6 without a history, every absent UID has vanished",
	HISTORY "X: fail expunged 61\n" RESYNC("1 12 3:4294967295,1:4") "S: * VANISHED (EARLIER) 2,4:5,8\n" CHANGED SELECTED LOGOUT },
{ "7162-3.2.5 QRESYNC must be enabled and well-formed",
	LOGIN "C: a SELECT INBOX (QRESYNC (1 1))\nS: a BAD Needs ENABLE QRESYNC first\n" QRESYNC "C: a SELECT INBOX (QRESYNC (0 1))\nS: a" SYNTAX
	"C: a SELECT INBOX (QRESYNC (1))\nS: a" SYNTAX "C: a SELECT INBOX (QRESYNC (1 1 0))\nS: a" SYNTAX "C: a SELECT INBOX (QRESYNC (1 1 1 (1)))\nS: a" SYNTAX LOGOUT },
{ "7162-3.2.10 VANISHED replaces EXPUNGE; until it is sent, HIGHESTMODSEQ stays below it",
	HISTORY "C: a FETCH 1 UID\nS: * 1 FETCH (UID 1)\nS: * 3 FETCH (UID 3 MODSEQ (13) FLAGS (\\Seen))\nS: * OK [HIGHESTMODSEQ 8] Greatest\nS: a OK Fetched\n"
	"C: a NOOP\nS: * VANISHED 2,4:5,8\nS: a OK [HIGHESTMODSEQ 13] Done\nX: flags 7 \\Deleted\n"
	"C: a EXPUNGE\nS: * VANISHED 7\nS: a OK [HIGHESTMODSEQ 15] Expunged\n" LOGOUT },
{ "9051-6.3.2 SELECT names the mailbox, without RECENT and UNSEEN; FETCH responses have UIDs",
	ONE LOGIN REV2 "X: recent 1\nC: s SELECT inbox\nS: * FLAGS (" FLAGS ")\nS: * OK [PERMANENTFLAGS (" FLAGS " \\*)] Permanent flags\nS: * 1 EXISTS\n"
	"S: * OK [UIDVALIDITY 1] UIDs are valid\nS: * OK [UIDNEXT 2] Next UID\nS: * OK [HIGHESTMODSEQ 1] Greatest\nS: * LIST () \"/\" \"INBOX\"\n" SELECTED
	"X: flags 1 \\Seen\nX: arrive x\nC: a NOOP\nS: * 2 EXISTS\nS: * 1 FETCH (UID 1 FLAGS (\\Seen))\nS: a OK Done\n"
	"C: a SEARCH ALL\nS: * ESEARCH (TAG \"a\") ALL 1:2\nS: a OK Searched\n" LOGOUT },
{ "9051-5.1 names are UTF-8; new ones are Net-Unicode",
	LOGIN "C: a CREATE Entw&APw-rfe\nS: a OK Done\n" REV2 "R: a CREATE \"R&D \\xc3\\xa9\"\\r\\n\nS: a OK Done\n"
	"R: a CREATE \"e\\xcc\\x81\"\\r\\n\nS: a" BAD_NAME "R: a RENAME INBOX \"\\xc2\\x85\"\\r\\n\nS: a" BAD_NAME "R: a CREATE \"\\xe9\"\\r\\n\nS: a" BAD_NAME
	"R: l LIST \"\" (\"*\\xc3\\xbc*\" R&*)\\r\\n\n" ROW(" \\Drafts", "Entw\\xc3\\xbcrfe") ROW("", "R&D \\xc3\\xa9") LISTED LOGOUT },
};
/* clang-format on */

DIALOGUE_SUITE("imap_extension")
