# SPDX-License-Identifier: GPL-2.0-or-later
"""What tests/bench/imap sends and says: a mailbox as people have them, and a client that costs little and treats all servers alike."""
import base64
import concurrent.futures
import email.utils
import itertools
import math
import random
import select
import smtplib
import socket

from mailserver import DOMAIN, PASSWORD, Failure

RARE = "Quastenflosser"  # in one message of 250
BLOCK = 1 << 20


# ---- mail

def size_of(number, many, dice):
	"""The law of mailload (corpus.c): log-normal, and one in a hundred of a Pareto tail."""
	if number % 100 == 50:
		steps = (many + 49) // 100
		return min(int(30000 * ((number // 100 + .5) / steps) ** (-1 / 1.1)), 1 << 20)
	return max(int(2500 * math.exp(dice.gauss(0, .85))), 300)


def words(dice, size):
	"""Lines of prose, about so many octets."""
	text, line = [], ""
	while size > 0:
		line += "".join(dice.choices("etaoinshrdlucmfwypvbgkjqxz", k=dice.randint(2, 9))) + " "
		if len(line) > 66:
			text.append(line.rstrip())
			size -= len(line) + 1
			line = ""
	return "\r\n".join(text) + "\r\n"


def message(number, many):
	"""One of three is text alone, one text and HTML, one has an attachment."""
	dice = random.Random(number)
	size = size_of(number, many, dice)
	who = f"person{dice.randrange(500)}"
	head = (f"Received: from mail{number % 7}.example (mail{number % 7}.example [192.0.2.{number % 200}])\r\n\tby mx.{DOMAIN} with ESMTP id {number:08x}\r\n"
		f"\tfor <u0@{DOMAIN}>; {email.utils.formatdate(1.6e9 + 600 * number)}\r\n"
		f"From: \"Some {who}\" <{who}@client.example>\r\nTo: u0@{DOMAIN}, Other Reader <reader{number % 90}@client.example>\r\n"
		f"Subject: {words(dice, 1).strip()[:dice.randint(10, 60)]}\r\nDate: {email.utils.formatdate(1.6e9 + 600 * number)}\r\n"
		f"Message-ID: <{number}.{dice.getrandbits(64):x}@client.example>\r\nIn-Reply-To: <{number - 1}@client.example>\r\n"
		f"References: <{number - 2}@client.example>\r\n\t<{number - 1}@client.example>\r\nUser-Agent: somebody's client 1.0\r\nMIME-Version: 1.0\r\n")
	left = max(size - len(head), 100)
	rare = f"{RARE}\r\n" if number % 250 == 249 else ""
	if number % 3 == 0:
		return f"{head}Content-Type: text/plain; charset=utf-8\r\n\r\n{words(dice, left)}{rare}".encode()
	second = f"Content-Type: text/html; charset=utf-8\r\n\r\n<p>{words(dice, 2 * left // 3)}</p>\r\n"
	if number % 3 == 2:
		second = ("Content-Type: application/pdf; name=\"paper.pdf\"\r\nContent-Transfer-Encoding: base64\r\n"
			  "Content-Disposition: attachment; filename=\"paper.pdf\"\r\n\r\n"
			  + base64.encodebytes(dice.randbytes(left // 2)).decode().replace("\n", "\r\n"))
	kind = "mixed" if number % 3 == 2 else "alternative"
	return (f"{head}Content-Type: multipart/{kind}; boundary=\"=_{number}\"\r\n\r\n--=_{number}\r\nContent-Type: text/plain; charset=utf-8\r\n\r\n"
		f"{words(dice, left // 3)}{rare}\r\n--=_{number}\r\n{second}--=_{number}--\r\n").encode()


def conversations(many):
	"""Yields short messages of a mailing list: two in three answer one of the last 200, and one in twenty is missing."""
	dice, recent, number = random.Random(1), [], 0
	while many:
		number += 1
		subject, references = words(dice, 1).strip()[:dice.randint(10, 60)], []
		if recent and dice.random() < 2 / 3:
			subject, references = dice.choice(recent[-200:])
		own, who = f"<{number}.{dice.getrandbits(64):x}@client.example>", f"person{dice.randrange(500)}"
		recent.append((subject, [*references[-9:], own]))
		if number % 20 == 0:
			continue
		many -= 1
		links = f"In-Reply-To: {references[-1]}\r\nReferences: " + "\r\n\t".join(references) + "\r\n" if references else ""
		yield (f"From: \"Some {who}\" <{who}@client.example>\r\nTo: list@{DOMAIN}\r\nSubject: {'Re: ' * bool(references)}[list] {subject}\r\n"
		       f"Date: {email.utils.formatdate(1.6e9 + 600 * number + dice.randrange(7200))}\r\nMessage-ID: {own}\r\n{links}"
		       f"Content-Type: text/plain; charset=utf-8\r\n\r\n{words(dice, dice.randint(100, 600))}").encode()


def deliver(server, many, user="u0"):
	"""One after the other, so that all have them in the same order."""
	with smtplib.LMTP(server.lmtp.removeprefix("unix:"), local_hostname="bench.example") as lmtp:
		for number in range(many):
			lmtp.sendmail("a@client.example", f"{user}@{DOMAIN}", message(number, many))


# ---- a client

class Session:
	"""Takes what comes in large pieces and looks at the last line only."""

	opened = 0

	def __init__(self, server, user="u0", domain=DOMAIN, tls=None):
		host, port = (server.imaps if tls else server.imap).split(":")
		self.name = server.name
		Session.opened += 1
		# Dovecot takes ten of a user from one address
		self.conn = socket.create_connection((host, int(port)), 120, (f"127.0.1.{1 + Session.opened % 200}", 0))
		self.conn.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
		if tls:
			self.conn = tls.wrap_socket(self.conn)
		self.number = 0
		self.conn.recv(BLOCK)
		self.ask(f"LOGIN {user}@{domain} {PASSWORD}")

	def begin(self, command):
		self.number += 1
		self.conn.sendall(f"t{self.number} {command}\r\n".encode())

	def end(self, until=None):
		"""The answer, when its last line begins with the tag, or what is waited for."""
		pieces, last, until = [], b"", until or f"t{self.number} ".encode()
		while True:
			piece = self.conn.recv(BLOCK)
			if not piece:
				raise Failure(f"{self.name} hangs up after {last[-200:]!r}")
			pieces.append(piece)
			last = (last + piece)[-4000:]  # Cyrus lists its capabilities in the last line
			if last.endswith(b"\r\n") and (line := last[last.rfind(b"\n", 0, -1) + 1:]).startswith(until):
				break
		if until[:1] == b"t" and not line.startswith(until + b"OK"):
			raise Failure(f"{self.name}: {line.decode()}")
		return b"".join(pieces)

	def ask(self, command):
		self.begin(command)
		return self.end()

	def append(self, mailbox, text):
		self.begin(f"APPEND {mailbox} (\\Seen) {{{len(text)}}}")
		self.end(b"+")
		self.conn.sendall(text + b"\r\n")
		self.end()

	def append_all(self, mailbox, texts):
		"""By MULTIAPPEND, so that filling a mailbox takes few commits."""
		while batch := list(itertools.islice(texts, 500)):
			self.begin(f"APPEND {mailbox}" + "".join(f" {{{len(text)}+}}\r\n{text.decode()}" for text in batch))
			self.end()

	def idle(self):
		self.begin("IDLE")
		self.end(b"+")

	def close(self):
		self.ask("LOGOUT")
		self.conn.close()


def fill(server, mailbox, texts, lanes=10):
	"""Appends in several sessions at once, so that their syncs overlap, and then moves the messages together in order."""
	share = -(-len(texts) // lanes)
	sessions = [Session(server) for _ in range(lanes)]
	for lane, session in enumerate(sessions):
		session.ask(f"CREATE Lane{lane}")
	with concurrent.futures.ThreadPoolExecutor(lanes) as pool:
		list(pool.map(lambda lane: sessions[lane].append_all(f"Lane{lane}", iter(texts[lane * share:(lane + 1) * share])), range(lanes)))
	for lane, session in enumerate(sessions):
		for command in (f"SELECT Lane{lane}", f"MOVE 1:* {mailbox}", "CLOSE", f"DELETE Lane{lane}"):
			session.ask(command)
		session.close()


def together(sessions, commands):
	"""Each session always has one command under way, the next of its iterator, until that has no more."""
	waiting, busy = select.poll(), {}

	def go_on(number, session, own):
		if command := next(own, None):
			session.begin(command)
			busy[number] = (session, own)
		elif busy.pop(number, None):
			waiting.unregister(number)

	for session, own in zip(sessions, commands):
		waiting.register(session.conn, select.POLLIN)
		busy[session.conn.fileno()] = (session, own)
		go_on(session.conn.fileno(), session, own)
	while busy:
		for number, _ in waiting.poll():
			busy[number][0].end()
			go_on(number, *busy[number])
