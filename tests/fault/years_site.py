# SPDX-License-Identifier: GPL-2.0-or-later
"""The cluster of years.test, with its clock and the servers around it."""
import contextlib
import email.utils
import itertools
import json
import os
import random
import smtplib
import time

from osnc import require
from osnc.console import console_enable
from osnc.dns import Names
from osnc.fault.machine import TimeWarp
from osnc.node import DOMAIN, Refused
from osnc.ports import port_allocate
from osnc.sink import Remote
from osnc.topology import Deployment
from osnc.wait import SCALE
from years_authority import Authority

HOUR, DAY, WEEK = 3600, 86400, 7 * 86400
HOST, STRANGER = f"mail.{DOMAIN}", "stranger@far.example"
# Little mail must fill these many times over.
SIZES = {"store.segment_size": 1 << 20, "cluster.journal_size": 4 << 20, "trace.size": 1 << 16}


def compose(author, recipient, subject, text=b"text\r\n", name=None):
	name = name or email.utils.make_msgid(domain="far.example")
	return f"From: {author}\r\nTo: {recipient}\r\nSubject: {subject}\r\nMessage-ID: {name}\r\n\r\n".encode() + text


def ok(reply):
	require(reply[0] == "OK", f"IMAP: {reply}")
	return reply[1]


class Site(Deployment):
	def __init__(self, directory, seed):
		self.dns = Names({HOST: [("A", "127.0.0.1")]})
		self.sink = Remote("127.0.0.1", say={"RCPT": lambda line: "450 4.2.0 later" if "<busy@" in line else "250 OK"})
		super().__init__(directory, {
			**SIZES, "problems.check_domains": None,
			"hostname": HOST, "retention.trash": "1d", "queue.dns": [self.dns.address],
			"queue.smarthost": f"127.0.0.1:{self.sink.port}"}, "sharded")
		for node in self.nodes:
			console_enable(node)
			node.ports["imaps"] = port_allocate()
			node.settings.update({
				"imaps.listen": [f"127.0.0.1:{node.ports['imaps']}"], "acme.listen": f"127.0.0.1:{port_allocate()}",
				"trace.path": os.path.join(node.directory, "trace")})
		self.clock = TimeWarp(directory, self.nodes, counts_heap=True)
		self.authority = Authority(directory, self.clock.now)
		self.founded, self.week, self.random, self.turns = self.clock.now(), 0, random.Random(seed), itertools.count()

	@property
	def running(self):
		return [node for node in self.nodes if node.running()]

	@property
	def node(self):
		"""Another running node each time."""
		return self.running[next(self.turns) % len(self.running)]

	def ctl(self, *words):
		return json.loads(self.node.ctl("--json", *words).stdout)

	def account(self, name):
		return self.accounts_add(name)[0]

	def send(self, recipient, subject, sender=STRANGER, **parts):
		message = compose(sender or STRANGER, recipient, subject, **parts)
		with contextlib.closing(self.node.smtp()) as client:
			client.sendmail(sender, [recipient], message)
		return message

	def accepts(self, recipient):
		try:
			return bool(self.send(recipient, "bounce", sender=""))
		except smtplib.SMTPRecipientsRefused as error:
			require(error.recipients[recipient][0] == 550, f"{error}")
			return False

	def count(self, account, mailbox="INBOX"):
		with self.node.imap(account) as session:
			return int(ok(session.select(mailbox, readonly=True))[0])

	def relayed(self, recipient):
		"""Returns the sender and the text of each message that has left for this address."""
		return [(sender, text) for sender, recipients, text, _ in self.sink.messages if recipient in recipients]

	def is_quiet(self):
		"""A step of the clock would make transfers and orders time out."""
		with contextlib.suppress(Refused):
			if any(node.ask("certificate.list")["ordering"] for node in self.running):
				return False
			queue = self.node.ask("queue.list")
			return not queue.get("unreadable_queues") and all("busy@" in str(entry) for entry in queue["entries"])

	def settle(self):
		self.wait("empty queues", self.is_quiet)

	def advance(self, seconds):
		self.settle()
		self.clock.advance(seconds)
		# A step breaks all links, and a node that reconnects late seems to have been silent for cluster.replace_after.
		if self.running == self.nodes:
			self.wait_healthy()
			self.wait_balanced()
		for node in self.running:
			self.wait("a leader in each shard", lambda: all(row["leader"] for row in node.status().get("shards", [])))

	def week_pass(self):
		self.week += 1
		self.advance(self.founded + self.week * WEEK - self.clock.now())

	def eventually(self, what, condition):
		"""Allows half a day, since an hourly task misses its turn while a shard changes its leader."""
		for _ in range(6):
			deadline = time.monotonic() + 2 * SCALE
			while time.monotonic() < deadline:
				if condition():
					return
				time.sleep(0.2)
			self.advance(2 * HOUR)
		self.wait(what, condition, limit=10)
