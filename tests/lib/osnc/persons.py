# SPDX-License-Identifier: GPL-2.0-or-later
"""What a person can read and send, as a mail client sees it."""
import imaplib
import re
import smtplib

from osnc.node import PASSWORD


def shared(owner, mailbox="INBOX"):
	return f'"Other Users/{owner}/{mailbox}"'


def session_open(node, name, password=PASSWORD, token=None):
	"""Returns None if the login is refused."""
	session = node.imap()
	try:
		if token:
			session.authenticate("XOAUTH2", lambda error: b""
					if error else f"user={name}\1auth=Bearer {token}\1\1".encode())
		else:
			session.authenticate("PLAIN", lambda _: f"\0{name}\0{password}".encode())
	except imaplib.IMAP4.error as error:
		session.shutdown()
		if "UNAVAILABLE" in str(error):
			raise
		return None
	return session


def subjects_fetch(session, mailbox="INBOX"):
	"""Returns None if the mailbox does not open."""
	status, count = session.select(mailbox, readonly=True)
	if status != "OK":
		return None
	rows = session.fetch("1:*", "(BODY.PEEK[HEADER.FIELDS (SUBJECT)])")[1] if int(count[0]) else []
	return [re.search(r"Subject: (.*)\r", row[1].decode())[1] for row in rows if isinstance(row, tuple)]


def subjects(node, name, password=PASSWORD, mailbox="INBOX", token=None):
	"""Returns None if the login or the mailbox is refused."""
	session = session_open(node, name, password, token)
	if not session:
		return None
	with session:
		return subjects_fetch(session, mailbox)


def message_format(subject, sender="sender@client.example", recipient="someone@client.example"):
	return f"From: {sender}\r\nTo: {recipient}\r\nSubject: {subject}\r\n\r\ntext\r\n".encode()


def submit(node, login, sender, recipient, password=PASSWORD):
	"""Returns the code of the reply that ends the attempt."""
	with node.smtp("submission") as client:
		try:
			client.login(login, password)
			client.sendmail(sender, [recipient], message_format("submitted", sender, recipient))
		except smtplib.SMTPRecipientsRefused as error:
			return error.recipients[recipient][0]
		except smtplib.SMTPResponseException as error:
			return error.smtp_code
	return 250
