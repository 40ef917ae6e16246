# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster with known mail, whose nodes' files a test damages."""
import contextlib
import json
import os
import poplib
import sys
import tempfile
import unittest

from osnc.cluster import Cluster
from osnc.damage import Disk, segments_with
from osnc.packed import filler

# Elections are not under test here, so a busy machine must not cause any.
SETTINGS = {"loops": 1, "cluster.timeout": "60s", "cluster.election_timeout": 1000, "cluster.shards_per_node": 1,
	    "store.segment_size": "1M", "store.background_compaction": False}
DAMAGE = 4  # exit status


def mark(name):
	return f"<mark-{name}>".encode()


def message(name, size=12000):
	"""No block of it is like another."""
	return b"Subject: case\r\n\r\n" + mark(name) + b"\r\n" + filler(size // 500, 498, mark(name))


class DamagedSite(unittest.TestCase):
	def site_start(self, size, **settings):
		self.directory = self.enterContext(tempfile.TemporaryDirectory())
		self.cluster = self.enterContext(Cluster(self.directory, 0, {**SETTINGS, **settings}))
		self.disks, self.sent = {}, []
		self.addCleanup(self.logs_show)
		for _ in range(size):
			self.node_add()
		if size > 1:
			self.cluster.form().wait_balanced()
		self.account, self.other = self.cluster.accounts_add("anna", "otto")
		return self.cluster.nodes

	def logs_show(self):
		for node in self.cluster.nodes if os.environ.get("OSNC_VERBOSE") else ():
			print(f"--- {node}\n{node.logged()}", file=sys.stderr)

	def node_add(self):
		node = self.cluster.add()
		# The continuous scrub begins a second after the start, and could repair a record before the test has met
		# its damage.
		node.settings.setdefault("store.scrub_period", "0")
		self.disks[node] = self.enterContext(contextlib.closing(Disk(node)))
		node.start()
		return node

	def running(self):
		return [node for node in self.cluster.nodes if node.running()]

	def holders(self):
		"""The nodes with a replica of the account's shard. Its leader, which sends the copies, comes first."""
		node = self.running()[0]
		if len(self.cluster.nodes) == 1:
			return [node]
		bucket = next(row["bucket"] for row in node.ask("user.list")["users"] if row["address"] == self.account)
		shard = next(row for row in node.status()["shards"] if row["first"] <= bucket <= row["last"])
		found = [one for one in self.running() if one.name in [row["node"] for row in shard["replicas"]]]
		return sorted(found, key=lambda one: one.name != shard["leader"])

	def deliver(self, *names, size=12000):
		"""Returns when every replica has written the messages."""
		with self.running()[0].smtp() as client:
			for name in names:
				self.sent.append(message(name, size))
				client.sendmail("sender@client.example", [self.account], self.sent[-1])
		for node in self.holders():
			self.cluster.wait(f"the mail on {node}", lambda node=node: segments_with(node, mark(names[-1])))

	def damage(self, node, name, kind="flip", part="body"):
		self.disks[node].damage(kind, *segments_with(node, mark(name))[0].place(part, mark(name)))

	def mail_check(self, node):
		"""IMAP and POP3 give every message, and a search finds them all."""
		with node.imap(self.account) as client:
			client.select(readonly=True)
			found = client.search(None, "BODY", "mark-")
			self.assertEqual((found[0], len(found[1][0].split())), ("OK", len(self.sent)), f"{node}: {found}")
			status, rows = client.fetch("1:*", "BODY.PEEK[]")
			self.assertEqual(status, "OK", f"{node}: {rows}")
		texts = [row[1] for row in rows if isinstance(row, tuple)]
		with contextlib.closing(node.pop3(self.account)) as client:
			for number, (text, sent) in enumerate(zip(texts, self.sent, strict=True), 1):
				self.assertTrue(text.endswith(sent), f"{node} gives a wrong message: {sent[:40]!r}")
				# poplib is slow.
				if len(sent) < 100_000:
					self.assertEqual(b"\r\n".join([*client.retr(number)[1], b""]), text)
			client.quit()

	def retr_error(self, node, number):
		with contextlib.closing(node.pop3(self.account)) as client:
			with self.assertRaises(poplib.error_proto) as caught:
				client.retr(number)
			client.quit()
		return str(caught.exception)

	def answer(self, node, *words, status=0):
		done = node.ctl("--json", *words, check=False)
		self.assertEqual(done.returncode, status, f"{node}: {done.stdout}{done.stderr}")
		return json.loads(done.stdout)

	def count_wait(self, node, name, count):
		"""Waits until the store's metric has that value."""
		self.cluster.wait(f"{name} {count} on {node}", lambda: node.metric(f"porcupined_store_{name}") == count)

	def replicas_check(self):
		"""Every node's files are intact, and the replicas are equal."""
		for node in self.running():
			def compared(node=node):
				found = self.answer(node, "scrub")
				return not found["notes"] and found

			found = self.cluster.wait(f"a complete scrub on {node}", compared)
			self.assertEqual((found["findings"], found["compared"]), ([], found["replicas"]))
