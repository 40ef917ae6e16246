# SPDX-License-Identifier: GPL-2.0-or-later
"""A site for tests of mail routing: the nodes of the run's topology, with a smarthost that records what it gets."""
import contextlib
import email
import email.policy
import itertools
import os
import subprocess
import tempfile
import unittest

from osnc import BIN
from osnc.node import DOMAIN, PASSWORD
from osnc.sink import Remote
from osnc.topology import TOPOLOGY, Deployment

OUTSIDER = "sender@client.example"
TEXT = b"Message-ID: <1@client.example>\r\nSubject: test\r\n\r\ntext\r\n"
EXTENSIONS = ["PIPELINING", "8BITMIME", "SMTPUTF8", "SIZE", "DSN"]
serial = itertools.count()


def parse(data):
	return email.message_from_bytes(data, policy=email.policy.default)


def report_fields(data):
	"""Returns the fields of a DSN about its message, then those about each recipient."""
	return list(parse(data).iter_parts())[1].get_payload()


class Site(unittest.TestCase):
	"""In a cluster, the operator, the senders and the readers each use another node."""
	topology, size = TOPOLOGY, None
	settings = {}

	@classmethod
	def setUpClass(cls):
		cls.directory = cls.enterClassContext(tempfile.TemporaryDirectory())
		cls.remote = Remote("127.0.0.1")
		cls.addClassCleanup(cls.remote.close)
		cls.cluster = cls.enterClassContext(Deployment(cls.directory, {
			"loops": 1, "store.segment_size": "1M",
			"smtp.origin": DOMAIN, "smtp.relay_networks": ["127.0.0.8/30"],
			"queue.smarthost": f"[localhost]:{cls.remote.port}", **cls.settings}, cls.topology, cls.size))
		for node in cls.cluster.nodes:
			node.settings["sendmail.listen"] = [f"unix:{node.directory}/sendmail"]
			node.settings["trace.path"] = f"{node.directory}/trace"
			cls.node_prepare(node)
		cls.cluster.start().accounts_add()
		cls.admin, cls.front, cls.back = cls.in_turn(3)

	@staticmethod
	def node_prepare(node):
		"""Runs before the node's first start."""

	@classmethod
	def tearDownClass(cls):
		cls.cluster.stop()

	@classmethod
	def in_turn(cls, count):
		return list(itertools.islice(itertools.cycle(cls.cluster.nodes), count))

	def setUp(self):
		self.sent()
		self.remote.say.clear()
		self.remote.commands.clear()
		self.remote.extensions = list(EXTENSIONS)

	@staticmethod
	def address(name="alias"):
		return f"{name}{next(serial)}@{DOMAIN}"

	def setting_store(self, name, value):
		"""Changes a setting of the cluster for this case."""
		self.admin.ask("cluster.set", name=name, value=value)
		self.addCleanup(self.admin.ask, "cluster.unset", name=name)

	def user(self, **members):
		address = self.address("user")
		self.admin.ask("user.add", address=address, password=PASSWORD, **members)
		return address

	def alias(self, *targets):
		address = self.address()
		self.admin.ctl("alias", "add", address, *targets)
		return address

	def send(self, recipients, sender=OUTSIDER, text=TEXT, mail=(), rcpt=(), login=None, node=None):
		with contextlib.closing((node or self.front).smtp("submission" if login else "smtp")) as client:
			if login:
				client.login(login, PASSWORD)
			self.assertEqual(client.sendmail(sender, recipients, text, mail, rcpt), {})

	def reply(self, recipient, node=None):
		"""Returns the code of the reply to RCPT."""
		with contextlib.closing((node or self.front).smtp()) as client:
			client.mail("")
			return client.docmd("RCPT", f"TO:<{recipient}>")[0]

	def sent(self):
		"""Waits for an empty queue. Returns (sender, recipients, data) of what the smarthost got since the last call."""
		self.cluster.wait_queues_drained(self.admin)
		messages = [message[:3] for message in self.remote.messages]
		self.remote.messages.clear()
		return messages

	def inbox(self, account):
		self.cluster.wait_handed_over()
		return list(self.back.messages(account).values())

	def sendmail(self, *words, text=b"Subject: test\n\ntext\n", status=0, program=None, **options):
		done = subprocess.run([program or os.path.join(BIN, "porcupine-sendmail"), *words], input=text, capture_output=True,
				      env={**os.environ, "PORCUPINE_SENDMAIL": f"{self.front.directory}/sendmail"}, timeout=300,
				      **options)
		self.assertEqual(done.returncode, status, done.stderr)
		return done
