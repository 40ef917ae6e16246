# SPDX-License-Identifier: GPL-2.0-or-later
"""The commands of dovecot.test. "2: " selects a second session; <NAME> is a value from the first one's last SELECT."""
import collections

from osnc.imap import literal

# A known difference: normalized responses that match the expression `lines` are left out; the rest must be equal.
Differs = collections.namedtuple("Differs", "command lines reason")


def message(number):
	return literal(f"From: a@b.example\r\nSubject: number {number}\r\n\r\ntext {number}\r\n")


def coded(command):
	return Differs(command, "'a', 'NO'", "both refuse; porcupined gives a response code of RFC 5530, or a closer one")


def selecting(command):
	return Differs(command, "HIGHESTMODSEQ", "Dovecot tracks MODSEQs only after a client has asked for them")


def conditional(command):
	return Differs(command, "'FETCH'", "porcupined includes the UID, as RFC 7162 3.1 asks")


DATED = '"03-Feb-2001 04:05:06 +0000"'
MAILBOXES = (
	"NOOP", "NAMESPACE", 'LIST "" ""', 'LIST "" *', 'LIST "" inbox', 'LSUB "" *', "NONSENSE", "FETCH 1 FLAGS",
	'CREATE "VAT 19%"', 'CREATE "*Todo"', "CREATE Entw&APw-rfe2", "CREATE a", "CREATE a/b", "CREATE a/b/c", "CREATE a",
	coded('CREATE "&Jjo"'), 'CREATE "a//b"', 'LIST "" *', 'LIST "" %', "LIST a/ %", 'LIST "" "VAT 19%"',
	Differs('LIST "" (a INBOX)', "LIST", "porcupined reports children unasked (RFC 5258 4)"),
	'LIST "" (a INBOX) RETURN (CHILDREN)',
	'STATUS "*Todo" (MESSAGES RECENT UIDNEXT UIDVALIDITY UNSEEN SIZE)', coded("STATUS none (MESSAGES)"),
	"STATUS a ()", "SUBSCRIBE a/b", 'SUBSCRIBE "VAT 19%"', 'LSUB "" *', 'LSUB "" %',
	'LIST (SUBSCRIBED) "" * RETURN (CHILDREN)', 'LIST (SUBSCRIBED RECURSIVEMATCH) "" % RETURN (CHILDREN)',
	'LIST "" a* RETURN (CHILDREN SUBSCRIBED STATUS (MESSAGES UNSEEN))', "UNSUBSCRIBE a/b", "UNSUBSCRIBE a/b",
	"RENAME a d", 'RENAME d "*Todo"', "RENAME none e", 'LIST "" *', "DELETE d/b/c", "DELETE none", coded("DELETE INBOX"),
	coded("SELECT none"), selecting('SELECT "VAT 19%"'),
	"SEARCH ALL", "UID FETCH 1:* FLAGS", "FETCH 1 FLAGS", "EXPUNGE", "UNSELECT",
)
MESSAGES = (
	f"APPEND none {message(0)}", f"APPEND INBOX {DATED} {message(1)}",
	f'APPEND INBOX (\\Seen $Label) "01-Jan-1970 00:00:00 +0000" {message(2)}',
	f'APPEND INBOX "01-Jan-1970 00:00:00 +0100" {message(3)}',
	f"APPEND INBOX {DATED} {message(4)} (\\Flagged) {DATED} ~{message(5)} () {DATED} {message(6)}",
	coded(f"APPEND INBOX {message(0)} {{0+}}\r\n"), "CREATE inbox",
	"STATUS INBOX (MESSAGES RECENT UIDNEXT UNSEEN SIZE)", selecting("EXAMINE INBOX"), "FETCH 1 BODY[TEXT]",
	Differs("STORE 1 +FLAGS \\Seen", "'a'", "Dovecot answers OK to a change of a read-only mailbox, and ignores it"),
	selecting("SELECT INBOX"), selecting("2: SELECT INBOX"),
	"FETCH 1:* FAST", "2: FETCH 1:* FLAGS", "SEARCH NEW", "SEARCH RECENT", "2: SEARCH OLD",
	Differs("SEARCH BEFORE 1-Jan-1970", "SEARCH", "Dovecot does not find the date before 1970 that it shows"),
	"FETCH 1 (ENVELOPE BODYSTRUCTURE)", "FETCH 1 BODY[TEXT]<2.3>",
	"FETCH 9 FLAGS", "UID FETCH 9:* FLAGS",
	"STORE 2:3 +FLAGS (\\Answered)", "2: NOOP", "UID STORE 2 -FLAGS.SILENT ($Label)", "STORE 3 FLAGS (new)", "2: NOOP",
	"STORE 3 +FLAGS (\\Recent)", coded(f"STORE 3 +FLAGS ({'k' * 64})"),
	f"APPEND INBOX {DATED} {message(7)}", "2: NOOP", "COPY 1:2 d", "UID COPY 99 d", "COPY 1 none",
	"STATUS d (MESSAGES RECENT)",
	"MOVE 2 d", "2: FETCH 1 UID", "2: NOOP", "STORE 1,3 +FLAGS.SILENT \\Deleted", "UID EXPUNGE 1:3", "EXPUNGE", "2: NOOP",
	"SEARCH RETURN (MIN MAX COUNT ALL) ALL", "UID SEARCH RETURN () UNSEEN", "CHECK", "CLOSE",
)
RESYNCHRONIZATION = (
	selecting("SELECT INBOX"), "FETCH 1 MODSEQ", "FETCH 1 MODSEQ", "SELECT INBOX (CONDSTORE)",
	conditional("STORE 1 +FLAGS \\Draft"), conditional("STORE 1:2 (UNCHANGEDSINCE <HIGHESTMODSEQ>) +FLAGS.SILENT \\Seen"),
	"FETCH 1:* FLAGS (CHANGEDSINCE <HIGHESTMODSEQ>)",
	"SEARCH MODSEQ 1", "UNSELECT", "ENABLE QRESYNC nonsense", "SELECT INBOX", "2: NOOP",
	"2: UID STORE 7 +FLAGS.SILENT \\Deleted", "2: EXPUNGE", "2: UID STORE 5 +FLAGS.SILENT \\Answered",
	Differs("NOOP", "'a', 'OK'", "porcupined reports HIGHESTMODSEQ after every VANISHED"),
	"UID FETCH 1:9 FLAGS (CHANGEDSINCE <HIGHESTMODSEQ> VANISHED)", "UID FETCH 1:* FLAGS (VANISHED)",
	"FETCH 1:* FLAGS (CHANGEDSINCE 1 VANISHED)", "SELECT INBOX (QRESYNC (<UIDVALIDITY> <HIGHESTMODSEQ> 1:9))",
	"SELECT INBOX (QRESYNC (<UIDVALIDITY> <HIGHESTMODSEQ>))", "EXAMINE INBOX (QRESYNC (<UIDVALIDITY> 1))",
	"SELECT INBOX (QRESYNC (1 1))", "UID MOVE 3 d", "STORE 1 +FLAGS \\Deleted", "EXPUNGE", "UNSELECT",
)
SCRIPT = MAILBOXES + MESSAGES + RESYNCHRONIZATION
