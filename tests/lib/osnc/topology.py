# SPDX-License-Identifier: GPL-2.0-or-later
"""The nodes that a mail test runs on. OSNC_TOPOLOGY selects them:

lone     one node that is not a member of a cluster
three    three nodes, each with a replica of the only shard
sharded  four nodes and four shards, so each shard has one node without a replica; the default

Nodes have the default settings, except for osnc.node.DEVIATIONS and those that the test names; a node of an earlier
release gets that release's recommended values. Shards may split and leaders change at any time, and any node may send
a message, so a test looks them up when it needs them. An empty queue does not mean that bounces and the mail of jobs
have arrived: call wait_queues_drained() and then wait_handed_over().
"""
import hashlib
import os
import unittest

from osnc.cluster import Cluster
from osnc.cluster_template import template_copy, template_suits
from osnc.node import DOMAIN

SIZES = {"lone": 1, "three": 3, "sharded": 4}
TOPOLOGY = os.environ.get("OSNC_TOPOLOGY") or "sharded"
if TOPOLOGY not in SIZES:
	raise SystemExit(f"OSNC_TOPOLOGY={TOPOLOGY}: expected one of {', '.join(SIZES)}")

# A busy machine must not time a request out. A longer election timeout would make elections under load rarer still,
# but forming the sharded cluster takes about four of them.
SETTINGS = {"cluster.timeout": "60s", "cluster.election_timeout": 1000, "cluster.shards_per_node": 1}


def lone(reason):
	"""Marks a case or a class that needs a lone node by its nature. It gets one in every topology."""
	def mark(subject):
		subject.topology, subject.lone_reason = "lone", reason
		return subject
	return mark


def only(topology):
	"""Marks a unittest class or method that tests a property of one topology, and is skipped in the others."""
	return unittest.skipUnless(TOPOLOGY == topology, f"only with OSNC_TOPOLOGY={topology}")


def bucket(name):
	return int(hashlib.sha256(name.encode()).hexdigest()[:3], 16)


def job_runs(node, name):
	return next(job["runs"] for job in node.ask("jobs")["jobs"] if job["name"] == name)


def clock_is_set(node):
	return any(job["name"] == "clock" and job["last_success"] for job in node.ask("jobs")["jobs"])


class Deployment(Cluster):
	"""The nodes of a topology, not yet started. A test with a layout of its own gives a size and its settings."""

	def __init__(self, directory, settings=None, topology=TOPOLOGY, size=None):
		super().__init__(directory, size or SIZES[topology], {**SETTINGS, **(settings or {})})
		self.topology, self.formed = topology, False

	def __exit__(self, kind, error, trace):
		try:
			if not kind:
				self.check_alive()
		finally:
			super().__exit__(kind, error, trace)

	def start(self):
		"""Starts the nodes that are down, and waits until all serve and no shard or leadership is about to move."""
		self.check_alive()  # a node that has crashed must fail the test
		if self.topology == "sharded" and not self.formed and template_suits(self.nodes, SETTINGS):
			self.copy_start()
		for node in self.nodes:
			if not node.running():
				node.start()
		if self.topology == "lone":
			return self
		if not self.formed:
			self.form()
			self.formed = True
		self.wait_healthy()
		if self.topology == "sharded":
			self.wait("several shards", lambda: len(self.shards()) > 1)
		else:
			self.wait_balanced()
		return self

	def copy_start(self):
		template_copy(self.nodes, lambda directory: Deployment(directory, topology="sharded", size=len(self.nodes)))
		self.formed = True
		for node in self.nodes:
			node.launch()  # all at once, since each works to reach the missing ones
		addresses = {node.address for node in self.nodes}
		for node in self.nodes:
			self.wait("the new addresses", lambda: {row["address"] for row in node.status().get("nodes", [])} == addresses)
			self.wait("the cluster's time", lambda: clock_is_set(node))

	def stop(self):
		"""An orderly exit lets the sanitizers report leaks."""
		self.check_alive()
		for node in self.nodes:
			if node.running():
				node.stop()

	def shards(self):
		return self.wait_balanced()["shards"]

	def shard(self, name):
		return next(shard for shard in self.shards() if shard["first"] <= bucket(name) <= shard["last"])

	def accounts_add_spread(self):
		"""Adds an account to each shard, and returns them in the order of the shards."""
		names = [next(f"user{n}" for n in range(1000) if shard["first"] <= bucket(f"user{n}@{DOMAIN}") <= shard["last"])
			 for shard in self.shards()]
		return self.accounts_add(*names)

	def named(self, name):
		return next(node for node in self.nodes if node.name == name)

	def home(self, name):
		"""Returns the node that leads the shard of an address or domain."""
		return self.nodes[0] if self.topology == "lone" else self.named(self.shard(name)["leader"])

	def farthest(self, name):
		"""Returns a node without a replica of the name's shard; failing that, one that does not lead it."""
		if self.topology == "lone":
			return self.nodes[0]
		shard = self.shard(name)
		holders = {replica["node"] for replica in shard["replicas"]}
		return min(self.nodes, key=lambda node: (node.name in holders, node.name == shard["leader"]))

	def total(self, metric):
		return sum(node.metric(metric) for node in self.nodes if node.running())

	def wait_keys_copied(self):
		"""Waits until every node has the current DKIM keys. A command that changes them only pauses for 1.5 s."""
		if self.topology == "lone":
			return
		before = {node: job_runs(node, "dkim-copy") for node in self.nodes if node.running()}
		# The first run to end may have read the keys before the change.
		self.wait("the DKIM keys", lambda: all(job_runs(node, "dkim-copy") >= runs + 2 for node, runs in before.items()))

	def wait_queues_drained(self, node):
		"""Waits until the queues are empty, and the bounces and jobs of their entries are acknowledged."""
		def are_empty():
			listing = node.ask("queue.list")
			return not listing["total"] and not listing.get("unreadable_queues")

		def are_drained():
			# An entry leaves the listing at its last commit, but the gauge only after the wait for its hand-overs.
			if not are_empty() or self.total("porcupined_queue_recipients"):
				return False
			# A job may have moved its mail to a queue that the first listing had already read.
			return are_empty()

		self.wait("empty queues", are_drained if self.topology == "sharded" else are_empty)

	def wait_handed_over(self):
		"""A message for several shards may reach some of them after its acknowledgement.

		The gauge lags by 200 ms, so it covers only acknowledged mail, whose hand-overs are done or a second old.
		"""
		if self.topology == "sharded":
			self.wait("empty outboxes", lambda: not self.total("porcupined_handovers_waiting"))
