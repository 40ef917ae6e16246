// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/imap/dialogue.h"

#define GONE " NO [NONEXISTENT] No such mailbox\n"
#define BAD_NAME " NO [CANNOT] Invalid mailbox name\n"
#define CLOSED "S: * OK [CLOSED] Previous mailbox is closed\n"
#define EMPTY(validity)                                                                                                                    \
	"S: * FLAGS (" FLAGS ")\nS: * OK [PERMANENTFLAGS (" FLAGS " \\*)] Permanent flags\nS: * 0 EXISTS\nS: * 0 RECENT\nS: * OK [UIDVALIDITY "  \
	validity "] UIDs are valid\nS: * OK [UIDNEXT 1] Next UID\nS: * OK [HIGHESTMODSEQ 1] Greatest\n"

/* clang-format off */
static const struct dialogue dialogues[] = {
{ "3501-6.3.1 SELECT tells flags, EXISTS, RECENT, UNSEEN, PERMANENTFLAGS, UIDNEXT, UIDVALIDITY",
	"M: a\nF: \\Seen $Junk\nM: b\n" LOGIN
	"C: s SELECT inbox\nS: * FLAGS (" FLAGS " $Junk)\nS: * OK [PERMANENTFLAGS (" FLAGS " $Junk \\*)] Permanent flags\nS: * 2 EXISTS\nS: * 0 RECENT\n"
	UNSEEN("2") "S: * OK [UIDVALIDITY 1] UIDs are valid\nS: * OK [UIDNEXT 3] Next UID\nS: * OK [HIGHESTMODSEQ 2] Greatest\nS: s OK [READ-WRITE] Selected\n" LOGOUT },
{ "3501-6.3.2 EXAMINE: nothing can be changed",
	ONE LOGIN "C: e EXAMINE INBOX\nS: * FLAGS (" FLAGS ")\nS: * OK [PERMANENTFLAGS ()] Permanent flags\nS: * 1 EXISTS\nS: * 0 RECENT\n" UNSEEN("1")
	"S: * OK [UIDVALIDITY 1] UIDs are valid\nS: * OK [UIDNEXT 2] Next UID\nS: * OK [HIGHESTMODSEQ 1] Greatest\nS: e OK [READ-ONLY] Selected\n"
	"C: a STORE 1 +FLAGS (\\Deleted)\nS: a NO [READ-ONLY] The mailbox was opened by EXAMINE\nC: a EXPUNGE\nS: a NO [READ-ONLY] The mailbox was opened by EXAMINE\n"
	"C: a UID EXPUNGE 1\nS: a NO [READ-ONLY] The mailbox was opened by EXAMINE\nC: a MOVE 1 INBOX\nS: a NO [READ-ONLY] The mailbox was opened by EXAMINE\n"
	"C: a FETCH 1 BODY[TEXT]\nS: * 1 FETCH (BODY[TEXT] {5}\nS: one\nS: )\nS: a OK Fetched\nC: a FETCH 1 FLAGS\nS: * 1 FETCH (FLAGS ())\nS: a OK Fetched\n"
	"X: flags 1 \\Deleted\nC: a CLOSE\nS: a OK Closed\nC: a STATUS INBOX (MESSAGES)\nS: * STATUS \"INBOX\" (MESSAGES 1)\nS: a OK Done\n" LOGOUT },
{ "3501-6.3.1 SELECT leaves the mailbox before, also if it fails, but not if it was not understood",
	"B: Sent\n" SELECT("0", "", "1", "1") "C: a SELECT Sent\n" CLOSED EMPTY("2") "S: a OK [READ-WRITE] Selected\n"
	"C: a SELECT\nS: a" SYNTAX "C: a SELECT Sent (X)\nS: a" SYNTAX "C: a SELECT Sent x\nS: a" SYNTAX "C: a CHECK\nS: a OK Done\n"
	"C: a SELECT Snet\n" CLOSED "S: a" GONE "C: a CHECK\nS: a BAD Not valid in this state\n" LOGOUT },
{ "7162-3.1.8 SELECT with CONDSTORE: the client knows of MODSEQ from then on",
	ONE LOGIN "C: s SELECT INBOX (condstore)\n" OPENED("1", UNSEEN("1"), "2", "1") "S: s OK [READ-WRITE] Selected\n"
	"C: a STORE 1 +FLAGS (\\Seen)\nS: * 1 FETCH (UID 1 MODSEQ (2) FLAGS (\\Seen))\nS: a OK Stored\n" LOGOUT },
{ "3501-6.4.2 CLOSE removes what is marked, and says nothing of it",
	THREE SELECT("3", UNSEEN("1"), "4", "3") "C: a STORE 1:2 +FLAGS.SILENT (\\Deleted)\nS: a OK Stored\nC: a CLOSE\nS: a OK Closed\n"
	"C: a CLOSE\nS: a BAD Not valid in this state\nC: a STATUS INBOX (MESSAGES UIDNEXT)\nS: * STATUS \"INBOX\" (MESSAGES 1 UIDNEXT 4)\nS: a OK Done\n" LOGOUT },
{ "a command that starts again after an attempt has its quoted strings as they came",
	LOGIN "C: a CREATE \"a\\\"b\"\nS: a OK Done\nC: a STATUS \"a\\\"b\" (RECENT)\nS: * STATUS \"a\\\"b\" (RECENT 0)\nS: a OK Done\n" LOGOUT },
{ "3691-2 UNSELECT removes nothing",
	SELECT_ONE "C: a STORE 1 +FLAGS.SILENT (\\Deleted)\nS: a OK Stored\nC: a UNSELECT x\nS: a" SYNTAX "C: a CLOSE x\nS: a" SYNTAX "C: a UNSELECT\nS: a OK Closed\n"
	"C: a UNSELECT\nS: a BAD Not valid in this state\nC: a STATUS INBOX (MESSAGES DELETED)\nS: * STATUS \"INBOX\" (MESSAGES 1 DELETED 1)\nS: a OK Done\n" LOGOUT },
{ "3501-6.3.3 CREATE makes the levels above, too; a / at the end says nothing",
	LOGIN "C: a CREATE a/b/c\nS: a OK Done\nC: a CREATE a/b\nS: a NO [ALREADYEXISTS] The mailbox already exists\nC: a CREATE d/\nS: a OK Done\n"
	"C: a CREATE InBox\nS: a NO [ALREADYEXISTS] The mailbox already exists\nC: a CREATE inbox/x\nS: a OK Done\n"
	"C: a LIST \"\" *\nS: * LIST (\\HasChildren) \"/\" \"INBOX\"\nS: * LIST (\\HasNoChildren) \"/\" \"INBOX/x\"\nS: * LIST (\\HasChildren) \"/\" \"a\"\nS: * LIST (\\HasChildren) \"/\" \"a/b\"\n"
	"S: * LIST (\\HasNoChildren) \"/\" \"a/b/c\"\nS: * LIST (\\HasNoChildren) \"/\" \"d\"\nS: a OK Listed\n" LOGOUT },
{ "3501-5.1 names may contain % and *",
	LOGIN "C: a CREATE \"VAT 19%\"\nS: a OK Done\nC: b CREATE \"*Todo\"\nS: b OK Done\nC: c RENAME \"*Todo\" \"%/*\"\nS: c OK Done\n"
	"C: d LIST \"\" \"VAT 19%\"\nS: * LIST (\\HasNoChildren) \"/\" \"VAT 19%\"\nS: d OK Listed\n"
	"C: e STATUS \"%/*\" (MESSAGES)\nS: * STATUS \"%/*\" (MESSAGES 0)\nS: e OK Done\n" LOGOUT },
{ "3501-5.1 names that are none",
	LOGIN "C: a CREATE \"\"\nS: a" BAD_NAME "C: a CREATE /\nS: a" BAD_NAME "C: a CREATE /a\nS: a" BAD_NAME "C: a CREATE a//b\nS: a" BAD_NAME
	"R: a CREATE \\\"a\\tb\\\"\\r\\n\nS: a" BAD_NAME "R: a CREATE \\xc3\\xa9\\r\\n\nS: a" BAD_NAME
	"R: a CREATE \\*1023x\\r\\n\nS: a OK Done\nR: a CREATE \\*1024x\\r\\n\nS: a" BAD_NAME LOGOUT },
{ "3501-5.1.3 modified UTF-7: only the one way to write a name is one",
	LOGIN "C: a CREATE &AOk-t&AOk-\nS: a OK Done\nC: a CREATE &2D3eCg-\nS: a OK Done\nC: a CREATE &-\nS: a OK Done\nC: a CREATE &ZeVnLIqe-/&U,BTFw-\nS: a OK Done\n"
	"C: a STATUS &AOk-t&AOk- (MESSAGES)\nS: * STATUS \"&AOk-t&AOk-\" (MESSAGES 0)\nS: a OK Done\nC: a STATUS &2D3eCg- (MESSAGES)\nS: * STATUS \"&2D3eCg-\" (MESSAGES 0)\nS: a OK Done\n"
	"C: a STATUS &ZeVnLIqe-/&U,BTFw- (MESSAGES)\nS: * STATUS \"&ZeVnLIqe-/&U,BTFw-\" (MESSAGES 0)\nS: a OK Done\n"
	"C: a CREATE &\nS: a" BAD_NAME "C: a CREATE &AOk\nS: a" BAD_NAME "C: a CREATE &AOl-\nS: a" BAD_NAME "C: a CREATE &AGE-\nS: a" BAD_NAME "C: a CREATE &AOk-&AOk-\nS: a" BAD_NAME
	"C: a CREATE &2D0-\nS: a" BAD_NAME "C: a CREATE &3go-\nS: a" BAD_NAME "C: a CREATE &AAA-\nS: a" BAD_NAME "C: a CREATE &AOk/-\nS: a" BAD_NAME "C: a CREATE &AC8-\nS: a" BAD_NAME
	"C: a CREATE &2D3eCtg93go-\nS: a OK Done\n" LOGOUT },
{ "3501-6.3.4 DELETE: levels below stay, INBOX too",
	"B: a\nB: a/b\n" LOGIN "C: a DELETE a\nS: a OK Done\nC: a DELETE a\nS: a" GONE "C: a DELETE inbox\nS: a NO [CANNOT] INBOX always exists\nC: a DELETE\nS: a" SYNTAX
	"C: a LIST \"\" %\nS: * LIST (\\HasNoChildren) \"/\" \"INBOX\"\nS: * LIST (\\HasChildren \\Noselect \\NonExistent) \"/\" \"a\"\nS: a OK Listed\nC: a SELECT a\nS: a" GONE LOGOUT },
{ "3501-6.3.4 DELETE of the open mailbox closes it",
	"B: a\n" LOGIN "C: s SELECT a\n" EMPTY("2") "S: s OK [READ-WRITE] Selected\nC: a DELETE a\n" CLOSED "S: a OK Done\nC: a CHECK\nS: a BAD Not valid in this state\n" LOGOUT },
{ "3501-6.3.5 RENAME takes the levels below along and makes those above",
	"B: a\nB: a/b\nB: ab\n" LOGIN "C: a RENAME a x/y\nS: a OK Done\nC: a LIST \"\" *\nS: * LIST (\\HasNoChildren) \"/\" \"INBOX\"\nS: * LIST (\\HasNoChildren) \"/\" \"ab\"\n"
	"S: * LIST (\\HasChildren) \"/\" \"x\"\nS: * LIST (\\HasChildren) \"/\" \"x/y\"\nS: * LIST (\\HasNoChildren) \"/\" \"x/y/b\"\nS: a OK Listed\n"
	"C: a RENAME a b\nS: a" GONE "C: a RENAME ab x\nS: a NO [ALREADYEXISTS] The mailbox already exists\nC: a RENAME x x/z\nS: a" BAD_NAME
	"C: a RENAME ab INBOX\nS: a NO [ALREADYEXISTS] The mailbox already exists\nC: a RENAME ab\nS: a" SYNTAX "C: a RENAME ab c d\nS: a" SYNTAX LOGOUT },
{ "3501-6.3.5 RENAME of a level that is no mailbox",
	"B: a/b\n" LOGIN "C: a RENAME a x\nS: a OK Done\nC: a LIST \"\" *b\nS: * LIST (\\HasNoChildren) \"/\" \"x/b\"\nS: a OK Listed\n" LOGOUT },
{ "3501-6.3.5 RENAME of INBOX moves its mail",
	THREE LOGIN "C: a RENAME INBOX old\nS: a OK Done\nC: a STATUS INBOX (MESSAGES)\nS: * STATUS \"INBOX\" (MESSAGES 0)\nS: a OK Done\n"
	"C: a STATUS old (MESSAGES)\nS: * STATUS \"old\" (MESSAGES 3)\nS: a OK Done\n" LOGOUT },
{ "3501-6.3.6 SUBSCRIBE also to what is not there, UNSUBSCRIBE",
	LOGIN "C: a SUBSCRIBE x\nS: a OK Done\nC: a SUBSCRIBE INBOX\nS: a OK Done\nC: a LSUB \"\" *\nS: * LSUB () \"/\" \"INBOX\"\nS: * LSUB () \"/\" \"x\"\nS: a OK Listed\n"
	"C: a UNSUBSCRIBE x\nS: a OK Done\nC: a UNSUBSCRIBE x\nS: a OK Done\nC: a LSUB \"\" *\nS: * LSUB () \"/\" \"INBOX\"\nS: a OK Listed\nC: a SUBSCRIBE\nS: a" SYNTAX
	"C: a UNSUBSCRIBE x y\nS: a" SYNTAX LOGOUT },
{ "3501-6.3.10 STATUS: all that can be asked",
	"M: 12345\nF: \\Seen\nM: 678\nF: \\Deleted\n" LOGIN "C: a STATUS INBOX (MESSAGES RECENT UIDNEXT UIDVALIDITY UNSEEN DELETED SIZE HIGHESTMODSEQ APPENDLIMIT)\n"
	"S: * STATUS \"INBOX\" (MESSAGES 2 RECENT 0 UIDNEXT 3 UIDVALIDITY 1 UNSEEN 1 DELETED 1 SIZE 8 HIGHESTMODSEQ 2 APPENDLIMIT 100000)\nS: a OK Done\n"
	"C: a STATUS INBOX (SIZE messages)\nS: * STATUS \"INBOX\" (MESSAGES 2 SIZE 8)\nS: a OK Done\nC: a STATUS INBOX\nS: a" SYNTAX "C: a STATUS INBOX ()\nS: a" SYNTAX
	"C: a STATUS INBOX (X)\nS: a" SYNTAX "C: a STATUS INBOX (MESSAGES\nS: a" SYNTAX "C: a STATUS INBOX (MESSAGES \nS: a" SYNTAX "C: a STATUS INBOX MESSAGES\nS: a" SYNTAX "C: a STATUS x (MESSAGES)\nS: a" GONE LOGOUT },
{ "2087-4.2 one quota an account, its root has no name",
	"Q: 4096\nM: \\*1500x\n" LOGIN "C: a GETQUOTAROOT INBOX\nS: * QUOTAROOT \"INBOX\" \"\"\nS: * QUOTA \"\" (STORAGE 2 4)\nS: a OK Done\n"
	"C: a GETQUOTA \"\"\nS: * QUOTA \"\" (STORAGE 2 4)\nS: a OK Done\nC: a GETQUOTA x\nS: a NO [NONEXISTENT] No such quota root\nC: a GETQUOTA\nS: a" SYNTAX
	"C: a GETQUOTAROOT x\nS: a" GONE "C: a GETQUOTAROOT\nS: a" SYNTAX "C: a SETQUOTA \"\" (STORAGE 9)\nS: a BAD Unknown command\n" LOGOUT },
{ "2087-5.1 no quota", LOGIN "C: a GETQUOTA \"\"\nS: * QUOTA \"\" ()\nS: a OK Done\n" LOGOUT },
{ "5530-3 what the store's errors mean",
	LOGIN "X: fail create 28\nC: a CREATE a\nS: a NO [UNAVAILABLE] No space left for mail, try again later\nX: fail mailboxes 5\nC: a SELECT INBOX\nS: a NO [UNAVAILABLE] Try again later\n"
	"X: fail open 5\nC: a SELECT INBOX\nS: a NO [UNAVAILABLE] Try again later\nX: fail keywords 5\nC: a SELECT INBOX\nS: a NO [UNAVAILABLE] Try again later\n"
	"X: fail open 2\nC: a SELECT INBOX\nS: a" GONE "X: fail subscriptions 5\nC: a LSUB \"\" *\nS: a NO [UNAVAILABLE] Try again later\nX: fail subscribe 30\nC: a SUBSCRIBE x\n"
	"S: a NO [UNAVAILABLE] No space left for mail, try again later\nX: fail quota 5\nC: a GETQUOTA \"\"\nS: a NO [UNAVAILABLE] Try again later\n"
	"X: fail create 5 1\nC: a CREATE a/b/c\nS: a NO [UNAVAILABLE] Try again later\nC: a CREATE a/b/c\nS: a OK Done\nX: fail remove 5\nC: a DELETE a\nS: a NO [UNAVAILABLE] Try again later\n"
	"X: fail rename 5\nC: a RENAME a b\nS: a NO [UNAVAILABLE] Try again later\n" LOGOUT },
};
/* clang-format on */

DIALOGUE_SUITE("imap_mailbox")
