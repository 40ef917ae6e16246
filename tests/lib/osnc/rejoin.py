# SPDX-License-Identifier: GPL-2.0-or-later
"""A test case whose nodes have mail, lose parts of their index, journal or identity, and must still answer rightly."""
import glob
import imaplib
import json
import os
import re
import smtplib
import tempfile
import unittest

from osnc.node import PASSWORD
from osnc.packed import filler, offsets
from osnc.topology import Deployment

REJOINED = "this node has rejoined all its groups"
REBUILT = "the index is damaged and will be rebuilt"


def open_read(path):
	with open(path, "rb") as file:
		return file.read()


def places(paths, text):
	"""Returns each path and offset that is inside the text."""
	for path in paths:
		for at in offsets(open_read(path), text.encode()):
			yield path, at


def files(node, pattern):
	"""The node's files that match, at any depth."""
	return sorted(glob.glob(os.path.join(node.store, "**", pattern), recursive=True))


def journal(node):
	return files(node, "journal/*.journal")


class RejoinCase(unittest.TestCase):
	def deploy(self, topology, size=None, **settings):
		directory = self.enterContext(tempfile.TemporaryDirectory())
		self.cluster = self.enterContext(Deployment(directory, {"loops": 1, **settings}, topology, size))
		self.nodes_prepare(self.cluster)
		self.cluster.start()
		self.accounts = self.cluster.accounts_add("anna") if topology == "lone" else self.cluster.accounts_add_spread()
		self.mail = {account: [] for account in self.accounts}
		self.uncertain, self.validity, self.count = set(), {}, 0
		return self.cluster

	def nodes_prepare(self, cluster):
		"""Runs before the nodes start."""

	def attempt(self, node, account):
		"""Returns the mark of a delivered message, or None after a temporary failure."""
		self.count += 1
		mark = f"MARK-{self.count:05}"
		try:
			node.send(account, f"Subject: {mark}\r\n\r\n".encode() + filler(70))
		except smtplib.SMTPRecipientsRefused as error:
			self.assertLess(error.recipients[account][0], 500, error)
		except smtplib.SMTPResponseException as error:
			self.assertLess(error.smtp_code, 500, error)
		except OSError:
			pass
		else:
			self.mail[account].append(mark)
			return mark
		self.uncertain.add(mark)
		return None

	def deliver(self, node, rounds=1):
		"""Sends to every account, and returns the marks."""
		return [self.cluster.wait("a delivery", lambda account=account: self.attempt(node, account))
			for _ in range(rounds) for account in self.accounts]

	def listed(self, node, account):
		"""Checks the account's mail. Returns False after a temporary failure."""
		try:
			with node.imap() as client:
				client.login(account, PASSWORD)
				status, data = client.select(readonly=True)
				validity = client.response("UIDVALIDITY")[1]
				if status == "OK":
					status, data = client.uid("FETCH", "1:*", "(BODY.PEEK[HEADER.FIELDS (SUBJECT)])")
		except (OSError, imaplib.IMAP4.abort):
			return False
		except imaplib.IMAP4.error as error:
			status, data = "NO", error.args
		if status != "OK":
			self.assertIn("[UNAVAILABLE]", str(data))
			return False
		marks = re.findall(r"MARK-\d+", str(data))
		self.assertEqual([mark for mark in marks if mark not in self.uncertain], self.mail[account])
		self.assertEqual(self.validity.setdefault(account, validity), validity)
		return True

	def mail_check(self, nodes=None):
		for node in nodes or self.cluster.nodes:
			for account in self.accounts:
				self.cluster.wait(f"{account} on {node}", lambda node=node, account=account: self.listed(node, account))

	def segments(self):
		return {(path, os.stat(path).st_ino) for node in self.cluster.nodes for path in files(node, "*.seg")
			if b"MARK-" in open_read(path)}

	def replicas_compare(self):
		def compared(node):
			found = json.loads(node.ctl("--json", "scrub", check=False).stdout or "{}")
			self.assertEqual(found.get("findings", []), [])
			return found.get("ok") and found["compared"] == found["replicas"] and not found["notes"]

		for node in self.cluster.nodes:
			self.cluster.wait("a comparison of the replicas", lambda node=node: compared(node))

	def healed_check(self):
		"""The nodes that are down start. Nothing is lost, and the cluster is whole without a command."""
		for node in self.cluster.nodes:
			if not node.running():
				node.start()
		self.mail_check()
		self.cluster.wait("the end of each rejoin", lambda: all(journal(node) for node in self.cluster.nodes))
		self.cluster.start()
		self.deliver(self.cluster.nodes[-1])
		self.mail_check()
