# SPDX-License-Identifier: GPL-2.0-or-later
"""The stage of tests/bench/disk that times other users while a node receives messages of the largest size."""
import concurrent.futures
import contextlib
import itertools
import random
import smtplib
import threading
import time

from disk_mix import base64_lines, part_format
from disk_site import session_open
from imapmail import BLOCK
from mailserver import DOMAIN
from osnc import require
from speed_pairs import literal_of
from speed_site import transaction_send

READERS = 4  # so that each event loop has a session
ACCOUNTS = 2 + READERS
PAUSE_SECONDS = 0.005
SMALL = b"Subject: small\r\n\r\ntext\r\n"


def messages_create(mix, size):
	"""Returns a text, which is the most work for zstd, and an attachment. No line begins with a dot."""
	prose = b"".join(message.text for message in mix if b"base64" not in message.text).replace(b"\n.", b"\n ")
	video = part_format("video/mp4", "base64", base64_lines(random.Random(1).randbytes(size * 3 // 4)))
	contents = b"\r\n" + prose * (1 + size // len(prose)), video.replace(b"\n", b"\r\n")
	return [b"Subject: large\r\n" + content[:content.rindex(b"\r\n", 0, size) + 2] for content in contents]


def smtp_open(server):
	host, port = server.smtp.split(":")
	client = smtplib.SMTP(host, int(port), "out.provider.example", 300)
	client.ehlo()
	return client


def longest_wait(action, is_done):
	longest = 0
	while not is_done.wait(PAUSE_SECONDS):
		start = time.monotonic()
		action()
		longest = max(longest, time.monotonic() - start)
	return longest


def large_send(site, text):
	"""By SMTP and by APPEND. A copy of the whole text would keep Python's other threads waiting."""
	def text_send(connection):
		for start in range(0, len(text), BLOCK):
			connection.sendall(text[start:start + BLOCK])

	with smtp_open(site.servers[0]) as client:
		client.mail("bounces@provider.example")
		client.rcpt(f"u0@{DOMAIN}")
		require(client.docmd("DATA")[0] == 354, "the envelope of the large message was refused")
		text_send(client.sock)
		reply = client.docmd(".")
		require(reply[0] == 250, f"the large message was refused: {reply}")
	with session_open(site, 0, -1) as session:
		session.begin(f"APPEND INBOX {{{len(text)}}}")
		session.end(b"+")
		text_send(session.conn)
		session.conn.sendall(b"\r\n")
		session.end()


def waits_measure(site, texts):
	"""Returns the longest FETCH and the longest delivery of a small message, in ms."""
	is_done = threading.Event()
	with contextlib.ExitStack() as stack:
		client = stack.enter_context(smtp_open(site.servers[0]))
		actions = [lambda: transaction_send(client, ("anna@provider.example", SMALL), 1)]
		for number in range(READERS):
			session = stack.enter_context(session_open(site, 2 + number, number))
			session.append("INBOX", SMALL)
			session.ask("SELECT INBOX")
			actions.append(lambda session=session: session.ask("FETCH 1 BODY.PEEK[]"))
		actions[0]()  # fills the DNS cache
		pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(len(actions)))
		waits = pool.map(longest_wait, actions, itertools.repeat(is_done))
		stack.callback(is_done.set)
		for text in texts:
			large_send(site, text)
	delivery, *fetches = waits
	with session_open(site, 0) as session:
		session.ask("SELECT INBOX")
		for number, text in enumerate((text for text in texts for _ in ("SMTP", "APPEND")), 1):
			require(literal_of(session.ask(f"FETCH {number} BODY.PEEK[]")).endswith(text), "a large message has changed")
	return {"fetch": 1000 * max(fetches), "delivery": 1000 * delivery}
