# SPDX-License-Identifier: GPL-2.0-or-later
"""Filling, emptying and reading mailboxes, for the tests of undelete."""
import imaplib
import re

from osnc.packed import filler
from osnc.settings import DEFAULT_MAILBOXES

SETTINGS = {"undelete.period": "14d", "imap.acl": True}
DATE = '"17-Jul-1996 02:44:25 +0000"'
KEYWORDS = " ".join(f"k{number}" for number in range(30))  # more than the flags' word holds


def message(subject, size=0):
	return f"Subject: {subject}\r\n\r\ntext\r\n".encode() + filler(size // 100, 98)


def ok(reply):
	assert reply[0] == "OK", reply
	return reply[1]


def content(node, address):
	"""Returns {mailbox: [(subject, flags, date, text)]}."""
	result = {}
	with node.imap(address) as session:
		for line in ok(session.list()):
			name = line.decode().split(' "/" ')[1]
			rows = result[name.strip('"')] = []
			if ok(session.select(name, readonly=True)) == [b"0"]:
				continue
			for head, text in ok(session.fetch("1:*", "(FLAGS INTERNALDATE BODY.PEEK[])"))[::2]:
				flags = set(imaplib.ParseFlags(head)) - {b"\\Recent"}
				subject = re.search(rb"Subject: (.*)\r", text)[1].decode()
				rows.append((subject, flags, imaplib.Internaldate2tuple(head), text))
	return result


def subjects(node, address):
	"""Leaves out the default mailboxes while they are empty."""
	mailboxes = content(node, address).items()
	return {name: [row[0] for row in rows] for name, rows in mailboxes if rows or name not in DEFAULT_MAILBOXES}


def expunge(session, name="INBOX", numbers="1:*"):
	ok(session.select(name))
	ok(session.store(numbers, "+FLAGS", "\\Deleted"))
	ok(session.expunge())
	ok(session.unselect())


def fill(session, name, *texts, flags=None):
	if name != "INBOX":
		ok(session.create(name))
	for text in texts:
		ok(session.append(name, flags, DATE, message(text)))
