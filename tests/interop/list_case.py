# SPDX-License-Identifier: GPL-2.0-or-later
"""Nodes with a mock smarthost, for the tests of mailing lists."""
import collections
import contextlib
import email
import email.policy
import email.utils
import json
import tempfile
import unittest

from osnc.node import DOMAIN, PASSWORD, Refused
from osnc.ports import port_allocate
from osnc.sink import Remote
from osnc.topology import TOPOLOGY, Deployment

URL = "https://lists.example/leave"
REFUSALS = {"gone": "550 5.1.1 no such user", "strict": "550 5.7.1 refused by policy"}
Sent = collections.namedtuple("Sent", "sender recipient raw message")


def parse(raw):
	return email.message_from_bytes(raw, policy=email.policy.default)


def compose(author, subject="Hello", text="text\r\n", fields=""):
	name = email.utils.make_msgid(domain="client.example")
	return f"From: {author}\r\nSubject: {subject}\r\nMessage-ID: {name}\r\n{fields}\r\n{text}".encode()


def command(address, detail):
	return address.replace("@", f"+{detail}@")


def rcpt_answer(line):
	return REFUSALS.get(line.partition("<")[2].partition("@")[0], "250 2.1.5 OK")


class ListCase(unittest.TestCase):
	topology, settings, users = TOPOLOGY, {}, ("anna", "ben", "carl")
	maxDiff = None

	@classmethod
	def setUpClass(cls):
		cls.sink = Remote("127.0.0.1", say={"RCPT": rcpt_answer})
		cls.addClassCleanup(cls.sink.close)
		cls.directory = cls.enterClassContext(tempfile.TemporaryDirectory())
		settings = {
			"loops": 1, "store.segment_size": "16M", "queue.smarthost": f"127.0.0.1:{cls.sink.port}", "queue.retry_first": "1s",
			"queue.retry_most": "1s", "unsubscribe.url": URL, "unsubscribe.tls": False, **cls.settings}
		cls.cluster = cls.enterClassContext(Deployment(cls.directory, settings, cls.topology))
		cls.nodes = cls.cluster.nodes
		for node in cls.nodes:
			node.ports["unsubscribe"] = port_allocate()
			node.settings["unsubscribe.listen"] = f"127.0.0.1:{node.ports['unsubscribe']}"
		cls.accounts = cls.cluster.start().accounts_add(*cls.users)
		cls.turn = 0

	@classmethod
	def tearDownClass(cls):
		cls.cluster.stop()

	@property
	def node(self):
		"""Another running node each time."""
		type(self).turn += 1
		running = [node for node in self.nodes if node.running()]
		return running[self.turn % len(running)]

	def ctl(self, *words, stdin=""):
		return json.loads(self.node.ctl("--json", "list", *words, stdin=stdin).stdout)

	def create(self, name, *options, members=()):
		address = f"{name}@{DOMAIN}"
		self.ctl("create", address, *options)
		if members:
			self.ctl("members", "import", address, "-", stdin="\n".join(members))
		return address

	def members(self, address):
		return [row["address"] for row in self.ctl("members", "list", address)["members"] if not row["suspended"]]

	def held(self, address):
		return self.node.ask("list.held.list", address=address)["held"]

	def queues_are_empty(self):
		with contextlib.suppress(Refused):
			queue = self.node.ask("queue.list")
			return not queue["total"] and not queue.get("unreadable_queues")

	def is_quiet(self):
		"""A job may move to a queue that has been listed already, but is counted before it leaves its own."""
		if not self.queues_are_empty():  # much cheaper than the metrics
			return False
		jobs = self.cluster.total("porcupined_list_messages_total")
		return self.queues_are_empty() and jobs == self.cluster.total("porcupined_list_messages_total")

	def settle(self, limit=120):
		"""Returns what the smarthost has got since the last call, once all queues are empty."""
		self.cluster.wait("empty queues", self.is_quiet, limit)
		taken, self.sink.messages[:] = list(self.sink.messages), []
		sent = [Sent(sender, recipient, raw, parse(raw)) for sender, recipients, raw, _ in taken for recipient in recipients]
		return sorted(sent, key=lambda each: each.recipient)

	def submit(self, recipient, *messages, sender="sender@client.example", node=None):
		with contextlib.closing((node or self.node).smtp()) as client:
			for message in messages:
				client.sendmail(sender, [recipient], message, ["SMTPUTF8"] if not message.isascii() else [])

	def send(self, recipient, *messages, **options):
		self.submit(recipient, *messages, **options)
		return self.settle()

	def inbox(self, account, subject):
		with self.node.imap(account, PASSWORD) as client:
			client.select("INBOX", readonly=True)
			numbers = client.search(None, "SUBJECT", f'"{subject}"')[1][0].split()
			return [client.fetch(number, "(BODY.PEEK[])")[1][0][1] for number in numbers]

	def only_copy(self, account, subject):
		found = self.cluster.wait(f"mail for {account}", lambda: self.inbox(account, subject))
		self.assertEqual(len(found), 1, account)
		return found[0]

	def assertRecipients(self, sent, *recipients):
		self.assertEqual([each.recipient for each in sent], sorted(recipients))
