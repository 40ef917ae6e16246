// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/imap/dialogue.h"

/* clang-format off */
static const struct dialogue dialogues[] = {
{ "3501-8 a session: log in, open INBOX, read, leave",
	SELECT_ONE "C: a FETCH 1 (FLAGS BODY[TEXT])\nS: * 1 FETCH (FLAGS (\\Seen) BODY[TEXT] {5}\nS: one\nS: )\nS: a OK Fetched\n" LOGOUT },
{ "3501-6.1.3 LOGOUT in each state: BYE, then OK, then the end; what follows is not read",
	GREETING "R: z LOGOUT\\r\\nb NOOP\\r\\n\nS: * BYE Logging out\nS: z OK Goodbye\nE: CLOSE\n" },
{ "3501-6.1.1 CAPABILITY before and after the login",
	GREETING "C: a CAPABILITY\nS: * " EARLY("AUTH=PLAIN") "\nS: a OK Capabilities listed\n"
	"C: l LOGIN u sesame\nE: LOGIN u sesame\nS: l OK [" LATE "] Logged in\nC: b capability\nS: * " LATE "\nS: b OK Capabilities listed\n" LOGOUT },
{ "3501-2.2.1 tags: any astring but +, as they came; a line without one is BAD without a tag",
	GREETING "C: A.1]~ noop\nS: A.1]~ OK Done\nC: a+b NOOP\nS: * BAD A command begins with a tag\nC: \"a\" NOOP\nS: * BAD A command begins with a tag\n"
	"C:  NOOP\nS: * BAD A command begins with a tag\nC: (a) NOOP\nS: * BAD A command begins with a tag\nC: a* NOOP\nS: * BAD A command begins with a tag\n"
	"R: \\xe9 NOOP\\r\\n\nS: * BAD A command begins with a tag\nC: a\nS: a BAD Unknown command\nC: a \nS: a BAD Unknown command\n"
	"R: \\*64x NOOP\\r\\n\\*65x NOOP\\r\\n\n"
	"S: xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx OK Done\nS: * BAD A command begins with a tag\n" LOGOUT },
{ "3501-2.2.1 an empty line is passed over", GREETING "R: \\r\\n\\r\\na NOOP\\r\\n\nS: a OK Done\n" LOGOUT },
{ "3501-7.1.3 unknown verbs, and arguments where there are none",
	GREETING "C: a FOO\nS: a BAD Unknown command\nC: a NOOPS\nS: a BAD Unknown command\nC: a NOOP x\nS: a" SYNTAX "C: a NOOP \nS: a OK Done\n"
	"C: a  NOOP\nS: a BAD Unknown command\nC: a CAPABILITY x\nS: a" SYNTAX "C: a LOGOUT x\nS: a" SYNTAX "C: a NOOP(\nS: a" SYNTAX
	"C: a UID\nS: a BAD Unknown command\nC: a UID NOOP\nS: a BAD Unknown command\n" LOGOUT },
{ "3501-2.2 a line ends in CRLF and nothing else",
	GREETING "R: a NOOP\\n\nS: a BAD Bare CR or LF: end lines with CRLF\nR: b NOOP\\rc NOOP\\r\\n\nS: b BAD Bare CR or LF: end lines with CRLF\n"
	"R: d NOOP\\0\\r\\n\nS: d BAD Bare CR or LF: end lines with CRLF\nR: \\n\nS: * BAD Bare CR or LF: end lines with CRLF\n"
	"R: e NOOP\\r\\r\\nf NOOP\\r\\n\nS: e BAD Bare CR or LF: end lines with CRLF\nS: f OK Done\n" LOGOUT },
{ "3501-5.5 commands sent ahead are answered in order",
	GREETING "R: a NOOP\\r\\nl LOGIN u sesame\\r\\nb STATUS INBOX (MESSAGES)\\r\\nc SELECT INBOX\\r\\nd NOOP\\r\\nz LOGOUT\\r\\n\nS: a OK Done\n"
	"E: LOGIN u sesame\nS: l OK [" LATE "] Logged in\nS: * STATUS \"INBOX\" (MESSAGES 0)\nS: b OK Done\n"
	OPENED("0", "", "1", "1") "S: c OK [READ-WRITE] Selected\nS: d OK Done\nS: * BYE Logging out\nS: z OK Goodbye\nE: CLOSE\n" },
{ "2971-3.3 the largest list is answered before the login",
	GREETING "R: a ID (\"a\" \"\\*63000x\")\\r\\n\nS: * ID (\"name\" \"porcupined\")\nS: a OK Done\n"
	"R: b id (\"a\" {31000+}\\r\\n\\*31000x)\\r\\n\nS: * ID (\"name\" \"porcupined\")\nS: b OK Done\n"
	"R: c ID (\"a\" \"\\*70000x\")\\r\\n\nS: * BYE [TOOBIG] Command too long\nE: CLOSE\n" },
{ "2971-3 ID in any state; what a client says of itself is passed over",
	GREETING "C: a ID NIL\nS: * ID (\"name\" \"porcupined\")\nS: a OK Done\nC: b ID (\"name\" \"x\" \"version\" NIL)\nS: * ID (\"name\" \"porcupined\")\nS: b OK Done\n"
	"R: c ID (\"name\" {3+}\\r\\n\\r\\n\\r)\\r\\n\nS: * ID (\"name\" \"porcupined\")\nS: c OK Done\nC: d ID\nS: d" SYNTAX LOGOUT },
{ "5161-3.1 ENABLE tells what is new; what is unknown is passed over",
	LOGIN "C: a ENABLE CONDSTORE\nS: * ENABLED CONDSTORE\nS: a OK Enabled\nC: b ENABLE X-FOO UTF8=ACCEPT condstore\nS: * ENABLED CONDSTORE\nS: b OK Enabled\n"
	"C: c ENABLE X-FOO\nS: * ENABLED\nS: c OK Enabled\nC: d ENABLE\nS: d" SYNTAX "C: e ENABLE (X)\nS: e" SYNTAX LOGOUT },
{ "2342-5 NAMESPACE: one, of the user",
	LOGIN "C: a NAMESPACE\nS: * NAMESPACE ((\"\" \"/\")) NIL NIL\nS: a OK Done\nC: b NAMESPACE x\nS: b" SYNTAX LOGOUT },
{ "3501-6.2.1 STARTTLS: what was sent behind it in the clear is gone, capabilities are new",
	"S: * OK [" EARLY("STARTTLS LOGINDISABLED") "] mx.example IMAP ready\nC: a LOGIN u x\nS: a NO [PRIVACYREQUIRED] Plaintext login is refused: use TLS\n"
	"C: b STARTTLS\nS: b OK Begin TLS\nE: TLS\nX: secured\nC: c CAPABILITY\nS: * " EARLY("AUTH=PLAIN") "\nS: c OK Capabilities listed\n"
	"C: d STARTTLS\nS: d BAD TLS is already active\nC: l LOGIN u sesame\nE: LOGIN u sesame\nS: l OK [" LATE "] Logged in\n"
	"C: e STARTTLS\nS: e BAD Not valid in this state\n" LOGOUT,
	.config = { .starttls = true }, .no_plaintext = true },
{ "3501-6.2.1 STARTTLS where it is not offered, within TLS, and with an argument",
	GREETING "C: a STARTTLS\nS: a BAD Unknown command\nC: b STARTTLS x\nS: b" SYNTAX LOGOUT },
{ "3501-6.2.1 no STARTTLS on the port that has TLS from the first octet",
	GREETING "C: a STARTTLS\nS: a BAD TLS is already active\n" LOGOUT, .config = { .starttls = true }, .secure = true, .no_plaintext = true },
{ "3501-7.1.5 a greeting that refuses", "S: * BYE [UNAVAILABLE] Too many connections\nE: CLOSE\n", .refuse = IMAP_REASON_CONNECTIONS },
{ "3501-5.4 the idle limit, and the server's end: BYE",
	LOGIN "X: expire TIMEOUT\nS: * BYE Idle too long\nE: CLOSE\n" },
{ "3501-7.1.5 the server ends while a mailbox is open, within a command's line",
	SELECT_ONE "R: a FETCH\nX: expire SHUTDOWN\nS: * BYE [UNAVAILABLE] Server is shutting down\nE: CLOSE\n" },
{ "3501-7.1.5 the server ends within a literal",
	LOGIN "R: a CREATE {10}\\r\\nabc\nS: + Ready\nX: expire SHUTDOWN\nS: * BYE [UNAVAILABLE] Server is shutting down\nE: CLOSE\n" },
{ "errors: the one after the limit ends the session; what is refused for other reasons is none",
	LOGIN "C: a FOO\nS: a BAD Unknown command\nC: b SELECT x\nS: b NO [NONEXISTENT] No such mailbox\nC: c CREATE /a\nS: c NO [CANNOT] Invalid mailbox name\n"
	"C: d CREATE {300000}\nS: d NO [LIMIT] A command has at most 256 KiB\n"
	"C: d CREATE\nS: d" SYNTAX "C: e CLOSE\nS: e BAD Not valid in this state\nS: * BYE Too many errors\nE: CLOSE\n", .config = { .errors = 3 } },

/* literals */
{ "3501-4.3 a literal is asked for and may hold anything but NUL; LITERAL+ is not asked for",
	GREETING "R: a LOGIN {3}\\r\\n\nS: + Ready\nR: u\\r\\n {6}\\r\\n\nS: + Ready\nR: sesame\\r\\n\nE: LOGIN u\\r\\n sesame\nS: a OK [" LATE "] Logged in\n"
	"R: b CREATE {4+}\\r\\nSent\\r\\nc STATUS {0+}\\r\\n (MESSAGES)\\r\\nd STATUS {4+}\\r\\nSent (MESSAGES)\\r\\n\nS: b OK Done\nS: c NO [NONEXISTENT] No such mailbox\n"
	"S: * STATUS \"Sent\" (MESSAGES 0)\nS: d OK Done\nR: e CREATE {1+}\\r\\n\\0\\r\\n\nS: e" SYNTAX LOGOUT },
{ "3501-4.3 what stands in a literal announces none",
	LOGIN "R: a CREATE {3+}\\r\\n{5}\\r\\nb STATUS {3+}\\r\\n{5} (MESSAGES)\\r\\n\nS: a OK Done\nS: * STATUS \"{5}\" (MESSAGES 0)\nS: b OK Done\n" LOGOUT },
{ "3501-4.3 announcements that are none",
	LOGIN "C: a CREATE {}\nS: a" SYNTAX "C: a CREATE {+}\nS: a" SYNTAX "C: a CREATE {-1}\nS: a" SYNTAX "C: a CREATE {1x}\nS: a" SYNTAX
	"C: a CREATE 1}\nS: a OK Done\n" "C: a CREATE {1} \nS: a" SYNTAX "C: a CREATE {99999999999999999999}\nS: a BAD [TOOBIG] Command too long\n" LOGOUT },
{ "7888-4 a literal that is too large is refused at once, or discarded if it comes unasked",
	LOGIN "C: a CREATE {262145}\nS: a NO [LIMIT] A command has at most 256 KiB\nC: b NOOP\nS: b OK Done\nC: ( {262145}\nS: * BAD A command begins with a tag\n"
	"C: c CREATE {262145+}\nC: d NOOP\n"
	"X: expire TIMEOUT\nS: * BYE Idle too long\nE: CLOSE\n" },
{ "7888-4 octets behind a line that is refused are no commands",
	LOGIN "R: a CREATE x\\r {8+}\\r\\nb NOOP\\r\\n\nS: * BYE Bare CR or LF: end lines with CRLF\nE: CLOSE\n" },
{ "7888-4 octets behind a number that is too long are no commands",
	LOGIN "R: a CREATE {99999999999999999999+}\\r\\nb NOOP\\r\\n\nS: * BYE [TOOBIG] Command too long\nE: CLOSE\n" },
{ "7888-4 before the login a command with its literals has 8 KiB",
	GREETING "C: a LOGIN {8192}\nS: a BAD [TOOBIG] Command too long\nR: b LOGIN {8000+}\\r\\n\\*8000x {200}\\r\\n\nS: b BAD [TOOBIG] Command too long\n"
	"C: c LOGIN {8192+}\nS: * BYE [TOOBIG] Command too long\nE: CLOSE\n" },
{ "a line without end: before the login at 8 KiB the session is over",
	GREETING "R: a NOOP\\*9000 \nS: * BYE [TOOBIG] Command too long\nE: CLOSE\n" },
{ "a line of nearly 8 KiB is taken", GREETING "R: a NOOP\\*8000x\\r\\n\nS: a BAD Unknown command\n" LOGOUT },

/* IDLE */
{ "2177-3 IDLE: changes are told as they come, DONE ends it",
	SELECT_ONE "C: a IDLE\nS: + Idling\nX: arrive C: d\\r\\n\\r\\n\nS: * 2 EXISTS\nX: flags 1 \\Seen\nS: * 1 FETCH (FLAGS (\\Seen))\nX: expunge 1\nS: * 1 EXPUNGE\n"
	"C: done\nS: a OK Idled\n" LOGOUT },
{ "2177-3 IDLE without a mailbox, and what changed before it",
	LOGIN "C: a IDLE\nS: + Idling\nC: DONE\nS: a OK Idled\nC: s SELECT INBOX\n" OPENED("0", "", "1", "1") "S: s OK [READ-WRITE] Selected\n"
	"X: arrive x\nC: b IDLE\nS: + Idling\nS: * 1 EXISTS\nC: DONE\nS: b OK Idled\n" LOGOUT },
{ "2177-3 what is not DONE ends IDLE with BAD, under the tag of IDLE",
	LOGIN "C: a IDLE\nS: + Idling\nC: b NOOP\nS: a BAD IDLE ends with DONE\nC: c IDLE\nS: + Idling\nR: d NOOP\\n\nS: c BAD Bare CR or LF: end lines with CRLF\n"
	"C: e IDLE\nS: + Idling\nC: \nS: e BAD IDLE ends with DONE\nC: f IDLE x\nS: f" SYNTAX "C: DONE\nS: DONE BAD Unknown command\n" LOGOUT },
{ "2177-3 the idle limit ends IDLE, too", LOGIN "C: a IDLE\nS: + Idling\nX: expire TIMEOUT\nS: * BYE Idle too long\nE: CLOSE\n" },
};
/* clang-format on */

DIALOGUE_SUITE("imap_session")
