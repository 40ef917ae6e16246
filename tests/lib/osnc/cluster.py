# SPDX-License-Identifier: GPL-2.0-or-later
"""A set of nodes, and the operator's steps that make a cluster of them."""
import contextlib
import json
import os
import re
import sys

from osnc import Failure
from osnc.fault import world
from osnc.network import Network
from osnc.node import DOMAIN, PASSWORD, Node, Refused
from osnc.wait import LIMIT, wait_for

TRANSIENT = re.compile("majority|no leader|not be confirmed")


class Cluster:
	"""Creates the nodes n1, n2, ... without starting them. As a context manager, it kills them at the end."""

	def __init__(self, directory, size=3, settings=None, namespaces=False, tiebreaker=False):
		self.directory, self.settings = directory, settings or {}
		self.network = (world.Network if world.SIMULATED else Network)() if namespaces else None
		self.nodes = []
		for _ in range(size):
			self.add()
		self.tiebreaker = self.nodes[-1] if tiebreaker else None

	def __enter__(self):
		return self

	def __exit__(self, kind, error, trace):
		if kind and issubclass(kind, Exception):
			for node in self.nodes:
				status = node.status()
				with open(os.path.join(node.directory, "status.json"), "w", encoding="ascii") as file:
					json.dump(status, file)
				print(f"--- {node.name}: {status.get('summary', 'no status')}\n{node.tail()}", file=sys.stderr)
		self.close()

	def close(self):
		with contextlib.ExitStack() as stack:
			if self.network:
				stack.callback(self.network.close)
			for node in reversed(self.nodes):
				stack.callback(node.kill)

	def add(self, settings=None):
		"""Returns a new node, neither started nor joined."""
		name = f"n{len(self.nodes) + 1}"
		namespace = self.network.host_add() if self.network else None
		self.nodes.append(Node(os.path.join(self.directory, name), name, {**self.settings, **(settings or {})}, namespace))
		return self.nodes[-1]

	def others(self, *nodes):
		return [node for node in self.nodes if node not in nodes]

	def servers(self, *excluded):
		"""Returns the nodes that serve clients."""
		return self.others(self.tiebreaker, *excluded)

	def form(self):
		"""Starts the nodes, makes the first a cluster and joins the others."""
		for node in self.nodes:
			if not node.running():
				node.start()
		self.nodes[0].ctl("cluster", "init")
		for node in self.nodes[1:]:
			self.join(node, self.nodes[0])
		self.wait_healthy()
		return self

	def command(self, node, *words):
		"""Repeats a cluster command while the root group elects a leader; returns its output."""
		def attempt():
			done = node.ctl("cluster", *words, check=False)
			if done.returncode and not TRANSIENT.search(done.stderr):
				raise Refused(f"{node}: porcupinectl cluster {' '.join(words)}: {done.stderr}")
			return not done.returncode and done

		return self.wait(f"cluster {words[0]} on {node}", attempt).stdout.strip()

	def join(self, node, member):
		role = ["--tiebreaker"] if node is self.tiebreaker else []
		node.ctl("cluster", "join", *role, member.address, self.command(member, "token"))

	def replace(self, node):
		"""Wipes a node, removes it from the cluster and joins it again under the same name."""
		node.wipe()
		member = self.leader()

		def removed():
			member.ctl("cluster", "remove", node.name, check=False)
			return node.name not in (row["name"] for row in member.status().get("nodes", [{"name": node.name}]))

		self.wait(f"the removal of {node}", removed)
		node.start()
		self.join(node, member)

	def accounts_add(self, *names):
		"""Creates DOMAIN and accounts with PASSWORD; returns their addresses."""
		addresses = [f"{name}@{DOMAIN}" for name in names]
		if DOMAIN not in self.nodes[0].ask("domain.list")["domains"]:
			self.nodes[0].ask("domain.add", domain=DOMAIN)
		for address in addresses:
			self.nodes[0].ask("user.add", address=address, password=PASSWORD)
		return addresses

	def check_alive(self):
		for node in self.nodes:
			node.check_alive()

	def wait(self, what, condition, limit=LIMIT):
		"""Like wait_for(), but fails at once if a node crashes."""
		return wait_for(what, lambda: self.check_alive() or condition(), limit, 0.05 if len(self.nodes) < 4 else 0.2)

	def leader(self, among=None):
		"""Waits until the given nodes (default: those running) agree that one of them leads, and returns it."""
		nodes = among or [node for node in self.nodes if node.running()]

		def agreed():
			names = {node.status().get("leader") for node in nodes}
			return next((node for node in nodes if names == {node.name}), None)

		return self.wait(f"a leader among {nodes}", agreed)

	def wait_healthy(self, among=None, limit=LIMIT):
		"""Waits until each of the nodes reports a healthy cluster of just these nodes."""
		nodes = among or self.nodes

		def healthy(status):
			return status.get("healthy") and len(status["nodes"]) == len(nodes)

		self.wait("a healthy cluster", lambda: all(healthy(node.status()) for node in nodes), limit)

	def wait_balanced(self, limit=LIMIT):
		"""Waits until no move or split is due, checks that every node has its share, and returns that status."""
		def balanced():
			status = self.nodes[0].status()
			return status.get("healthy") and status["balanced"] and len(status["nodes"]) == len(self.nodes) and status

		status = self.wait("a balanced cluster", balanced, limit)
		shares = [row["replicas"] for row in status["nodes"] if row["state"] == "active"]
		if min(shares) < max(1, sum(shares) / len(shares) * 0.75 - 1):
			raise Failure(f"the cluster calls itself balanced with these numbers of replicas: {shares}")
		return status

	def row(self, node, observer=None):
		"""Returns the node's part of the observer's status, or {}."""
		return next((row for row in (observer or node).status().get("nodes", []) if row["name"] == node.name), {})

	def drop(self, sources, destinations):
		"""Drops the packets in one direction. Clients still reach every node."""
		if not self.network:
			raise Failure("partitions need Cluster(namespaces=True)")
		self.network.drop((one.host, other.host) for one in sources for other in destinations if one is not other)

	def link_break(self, one, other):
		"""Drops the packets between two nodes in both directions."""
		self.drop([one, other], [one, other])

	def isolate(self, *nodes):
		self.drop(nodes, self.others(*nodes))
		self.drop(self.others(*nodes), nodes)

	def power_cut(self, node):
		"""The node vanishes: its peers get no FIN or RST before heal()."""
		node.pause()
		self.isolate(node)
		node.kill()

	def heal(self):
		self.network.heal()
