// SPDX-License-Identifier: GPL-2.0-or-later
/* What other sessions change, and when a client may hear of it (RFC 3501 5.2, 5.5, 7.4.1). */
#include "tests/unit/protocol/imap/dialogue.h"

#define BEGIN THREE SELECT("3", UNSEEN("1"), "4", "3")
#define FETCHED(n, what) "S: * " n " FETCH (" what ")\n"
#define GONE "S: a NO [EXPUNGEISSUED] Some of the messages were expunged\n"
#define WITH(keywords) \
	"S: * FLAGS (" FLAGS keywords ")\nS: * OK [PERMANENTFLAGS (" FLAGS keywords " \\*)] Permanent flags\n"

/* clang-format off */
static const struct dialogue dialogues[] = {
{ "3501-5.2 changes are told with the answer to any command",
	BEGIN "X: arrive new\nC: a NOOP\nS: * 4 EXISTS\nS: a OK Done\nX: flags 2 \\Seen\nC: a CHECK\n" FETCHED("2", "FLAGS (\\Seen)") "S: a OK Done\nX: expunge 1\nX: expunge 3\nX: arrive x\n"
	"C: a STATUS x (MESSAGES)\nS: * 3 EXPUNGE\nS: * 1 EXPUNGE\nS: * 3 EXISTS\nS: a NO [NONEXISTENT] No such mailbox\nC: a FETCH 1:* UID\n" FETCHED("1", "UID 2") FETCHED("2", "UID 4") FETCHED("3", "UID 5")
	"S: a OK Fetched\n" LOGOUT },
{ "3501-5.2 nothing is told while no command is under way",
	BEGIN "X: expunge 1\nX: arrive x\nX: flags 2 \\Seen\nX: expire TIMEOUT\nS: * BYE Idle too long\nE: CLOSE\n" },
{ "3501-7.4.1 no EXPUNGE with FETCH, STORE and SEARCH: numbers stay until the next command",
	BEGIN "X: expunge 1\nC: a FETCH 2 UID\n" FETCHED("2", "UID 2") "S: a OK Fetched\nC: a STORE 2 FLAGS (\\Seen)\n" FETCHED("2", "FLAGS (\\Seen)") "S: a OK Stored\n"
	"C: a SEARCH ALL\nS: * SEARCH 2 3\nS: a OK Searched\nC: a FETCH 3 FLAGS\n" FETCHED("3", "FLAGS ()") "S: a OK Fetched\nC: a FETCH 4 X\nS: a" SYNTAX "C: a FOO\nS: a BAD Unknown command\n"
	"C: a FETCH 4 FLAGS\nS: a BAD No such message\nC: a STORE 9 FLAGS ()\nS: a BAD No such message\nC: a FETCH(1 FLAGS\nS: a" SYNTAX "C: a NOOP\nS: * 1 EXPUNGE\nS: a OK Done\n" LOGOUT },
{ "3501-7.4.1 no EXPUNGE behind a FETCH that was refused before it was whole",
	BEGIN "X: expunge 1\nC: a FETCH 1 BODY[HEADER.FIELDS ({262144}\nS: a NO [LIMIT] A command has at most 256 KiB\nR: a FETCH 1 FLAGS\\n\nS: a BAD Bare CR or LF: end lines with CRLF\n"
	"C: a NOOP\nS: * 1 EXPUNGE\nS: a OK Done\n" LOGOUT },
{ "3501-7.4.1 EXPUNGE is allowed with the UID commands",
	BEGIN "X: expunge 1\nC: a UID FETCH 2 FLAGS\n" FETCHED("2", "FLAGS () UID 2") "S: * 1 EXPUNGE\nS: a OK Fetched\nX: expunge 2\nC: a UID SEARCH ALL\nS: * SEARCH 2 3\nS: * 1 EXPUNGE\nS: a OK Searched\n" LOGOUT },
{ "2180-4.1 messages that are gone and still have numbers: FETCH answers the others, and NO",
	BEGIN "X: expunge 2\nC: a FETCH 1:3 RFC822.SIZE\n" FETCHED("1", "RFC822.SIZE 13") FETCHED("3", "RFC822.SIZE 13") GONE "C: a FETCH 1:3 UID\n" FETCHED("1", "UID 1") FETCHED("3", "UID 3") GONE
	"C: a UID FETCH 1:3 RFC822.SIZE\n" FETCHED("1", "RFC822.SIZE 13 UID 1") FETCHED("3", "RFC822.SIZE 13 UID 3") "S: * 2 EXPUNGE\nS: a OK Fetched\n" LOGOUT },
{ "2180-4.2 STORE of messages that are gone: the others change, and NO; UIDs are passed over",
	BEGIN "X: expunge 2\nC: a STORE 1:2 +FLAGS (\\Seen)\n" FETCHED("1", "FLAGS (\\Seen)") GONE "C: a STORE 2 +FLAGS (\\Seen)\n" GONE
	"C: a UID STORE 2:3 +FLAGS (\\Seen)\n" FETCHED("3", "UID 3 FLAGS (\\Seen)") "S: * 2 EXPUNGE\nS: a OK Stored\n" LOGOUT },
{ "2180-4.4 COPY of messages that are gone copies nothing; UID COPY passes them over",
	BEGIN "X: expunge 2\nC: a COPY 1:3 INBOX\nS: * 2 EXPUNGE\n" GONE "X: expunge 1\nC: a UID COPY 1:3 INBOX\nS: * 1 EXPUNGE\nS: * 2 EXISTS\nS: a OK [COPYUID 1 3 4] Copied\n" LOGOUT },
{ "3501-6.4.3 EXPUNGE goes by the flags that are, not by those the client has seen",
	BEGIN "C: a STORE 1:2 FLAGS.SILENT (\\Deleted)\nS: a OK Stored\nX: flags 1\nX: flags 3 \\Deleted\nC: a EXPUNGE\nS: * 3 EXPUNGE\nS: * 2 EXPUNGE\n" FETCHED("1", "FLAGS ()") "S: a OK Expunged\n" LOGOUT },
{ "3501-6.4.2 CLOSE goes by the flags that are, too",
	BEGIN "C: a STORE 1 FLAGS.SILENT (\\Deleted)\nS: a OK Stored\nX: flags 1\nX: flags 3 \\Deleted\nC: a CLOSE\nS: a OK Closed\nC: a STATUS INBOX (MESSAGES DELETED)\n"
	"S: * STATUS \"INBOX\" (MESSAGES 2 DELETED 0)\nS: a OK Done\n" LOGOUT },
{ "3501-6.4.6 .SILENT hides what this client did, not what others did",
	BEGIN "X: flags 1 \\Flagged\nC: a STORE 1:2 +FLAGS.SILENT (\\Seen)\n" FETCHED("1", "FLAGS (\\Flagged \\Seen)") "S: a OK Stored\nX: flags 2 \\Draft\nC: a STORE 2 FLAGS.SILENT (\\Seen)\nS: a OK Stored\n" LOGOUT },
{ "3501-7.2.6 a keyword that another session has made is announced before it is told",
	BEGIN "X: flags 1 $New\nC: a NOOP\n" WITH(" $New") FETCHED("1", "FLAGS ($New)") "S: a OK Done\n" LOGOUT },
{ "3501-6.4.6 a keyword that another session has just made can be taken away",
	BEGIN "X: flags 1 $New\nC: a STORE 1 -FLAGS ($New)\n" WITH(" $New") FETCHED("1", "FLAGS ()") "S: a OK Stored\n" LOGOUT },
{ "3501-6.4.4 a keyword that another session has just made is found",
	BEGIN "X: flags 1 $New\nX: arrive x\nC: a SEARCH UNKEYWORD $New\n" WITH(" $New") "S: * 4 EXISTS\nS: * SEARCH 2 3 4\n" FETCHED("1", "FLAGS ($New)") "S: a OK Searched\n" LOGOUT },
{ "7162-3.1 a client that knows MODSEQ is told it with flags",
	BEGIN "C: a ENABLE CONDSTORE\nS: * ENABLED CONDSTORE\nS: * OK [HIGHESTMODSEQ 3] Greatest\nS: a OK Enabled\nX: flags 1 \\Seen\nC: a NOOP\n" FETCHED("1", "UID 1 MODSEQ (4) FLAGS (\\Seen)") "S: a OK Done\n"
	"C: a FETCH 2 BODY[TEXT]\nS: * 2 FETCH (BODY[TEXT] {5}\nS: two\nS:  FLAGS (\\Seen) MODSEQ (5))\nS: a OK Fetched\n" LOGOUT },
{ "3501-5.2 a message that came and went between two commands",
	BEGIN "X: arrive x\nX: expunge 4\nC: a NOOP\nS: a OK Done\nX: arrive x\nX: expunge 5\nX: arrive y\nX: expunge 1\nC: a NOOP\nS: * 1 EXPUNGE\nS: * 3 EXISTS\nS: a OK Done\n" LOGOUT },
{ "3501-6.3.4 the open mailbox is deleted by another session: BYE",
	BEGIN "X: remove\nC: a NOOP\nS: a OK Done\nS: * BYE The mailbox has a new UIDVALIDITY, or was deleted\nE: CLOSE\n" },
{ "3501-6.3.4 the same within IDLE",
	BEGIN "C: a IDLE\nS: + Idling\nX: remove\nS: * BYE The mailbox has a new UIDVALIDITY, or was deleted\nE: CLOSE\n" },
{ "changes: more than are kept end the session", BEGIN "X: overflow\nC: a FETCH 1 UID\n" FETCHED("1", "UID 1") "S: a OK Fetched\nS: * BYE [UNAVAILABLE] Too many changes at once: connect again\nE: CLOSE\n" },
};
/* clang-format on */

DIALOGUE_SUITE("imap_change")
