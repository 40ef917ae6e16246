# SPDX-License-Identifier: GPL-2.0-or-later
"""The faults of cluster.test. Each begins with a healthy cluster under load and removes its cause before it returns."""
import collections
import contextlib
import time

from cluster_load import LARGE, Imap, Pop3
from osnc import Failure
from osnc.wait import wait_for

JOURNAL_SIZE = 4 << 20
SNAPSHOTS = "porcupined_cluster_snapshots_received_total"


class Faults:
	KINDS = ("kill", "pause", "partition", "deaf", "mute", "link", "split", "lag", "full", "wipe", "power", "blackout")
	SIZE, ACCOUNTS = 3, 3
	ROUND = 60  # faults that one cluster suffers
	PAUSE = 0.15  # mean seconds between the sessions of a client
	SETTINGS = {}

	def __init__(self, cluster, disks, load, rng):
		self.cluster, self.disks, self.load, self.rng = cluster, disks, load, rng
		self.count = collections.Counter()
		self.account = load.accounts[0]

	def prepare(self, kind, remaining):
		"""May start a change of the cluster for the fault to disturb; returns its description."""
		return ""

	def finish(self):
		"""Ends those changes."""

	def rest_check(self):
		"""Checks the cluster after the clients have stopped."""

	def inject(self, kind, victim):
		self.account = self.rng.choice(self.load.accounts)
		getattr(self, kind)(victim)
		self.cluster.wait_healthy()
		self.service_require(self.cluster.nodes)

	def dwell(self, seconds=0.5):
		time.sleep(self.rng.uniform(0, seconds))

	def deliver(self, node, size=None):
		accounts = [self.account] if size else [self.account, self.load.archive]
		return self.load.deliver(self.rng, node, accounts, size)

	def service_require(self, nodes):
		for node in nodes:
			self.cluster.wait(f"{node} to accept mail", lambda: self.deliver(node))
			self.cluster.wait(f"{node} to list mail", lambda: self.load.mailbox_read(Imap, node, self.account))

	def refusal_require(self, node):
		if self.deliver(node):
			raise Failure(f"{node} acknowledged a message without a majority")

	@contextlib.contextmanager
	def stale_read_invited(self, node):
		"""Opens a session before a fault, and reads through it and through new ones after the others have moved on."""
		session = Imap(self.load, node, self.account)

		def poll():
			with session:
				session.poll()

		opened = None
		with contextlib.ExitStack() as stack:
			stack.enter_context(session).open()
			opened = stack.pop_all()
		yield
		if opened:
			self.load.spawn(poll)
		for kind in (Pop3, Imap):
			self.load.spawn(self.load.mailbox_read, kind, node, self.account)
		self.dwell()

	def kill(self, victim):
		victim.kill()
		if self.rng.random() < 0.8:
			self.service_require(self.cluster.others(victim))
		victim.start()
		self.load.mailbox_read(Imap, victim, self.account)

	def pause(self, victim):
		with self.stale_read_invited(victim):
			victim.pause()
			self.service_require(self.cluster.others(victim))
		victim.resume()

	def packets_drop(self, victim, incoming, outgoing):
		others = self.cluster.others(victim)
		with self.stale_read_invited(victim):
			self.cluster.drop(others if incoming else [], [victim])
			self.cluster.drop([victim], others if outgoing else [])
			self.service_require(others)
		if incoming and outgoing:
			self.refusal_require(victim)
		self.cluster.heal()

	def partition(self, victim):
		self.packets_drop(victim, incoming=True, outgoing=True)

	def deaf(self, victim):
		self.packets_drop(victim, incoming=True, outgoing=False)

	def mute(self, victim):
		self.packets_drop(victim, incoming=False, outgoing=True)

	def link(self, victim):
		"""Two nodes lose each other, and both still reach the rest."""
		other = self.rng.choice(self.cluster.others(victim))
		with self.stale_read_invited(victim):
			self.cluster.link_break(victim, other)
			self.dwell(1.5)
			self.service_require(self.cluster.others(victim, other))
		self.cluster.heal()

	def split(self, victim):
		"""No two nodes reach each other."""
		self.cluster.drop(self.cluster.nodes, self.cluster.nodes)
		self.refusal_require(victim)
		self.cluster.heal()

	def lag(self, victim):
		"""The victim misses more than the journal holds; half of the time it loses power while it catches up."""
		victim.kill()
		for _ in range(3 * JOURNAL_SIZE // LARGE):
			node = self.rng.choice(self.cluster.others(victim))
			self.account = self.rng.choice(self.load.accounts)
			self.cluster.wait(f"{node} to accept a large message", lambda: self.deliver(node, LARGE))
		if self.rng.random() < 0.5:
			self.disks[victim].order(kill_in=self.rng.randrange(1, 300))
			victim.launch()
			self.death_await(victim)
			self.power_restore([victim])
		else:
			victim.start()
		self.cluster.wait_healthy()
		self.count["snapshots"] += int(victim.metric(SNAPSHOTS))

	def full(self, victim):
		self.disks[victim].fill()
		# A node may have preallocated space: more than a segment's worth makes it run out.
		for _ in range(3):
			node = self.rng.choice(self.cluster.others(victim))
			self.cluster.wait(f"{node} to accept a large message", lambda: self.deliver(node, LARGE))
		self.deliver(victim)
		self.cluster.wait(f"the cluster to notice that {victim} is full", lambda: not node.status().get("healthy", True))
		self.service_require(self.cluster.others(victim))
		self.disks[victim].free()

	def wipe(self, victim):
		"""Until it has joined, an empty node is a lone node that knows no account; the guide keeps clients from it."""
		victim.wipe()
		self.disks[victim].shadow_reset()
		with self.load.node_withdrawn(victim):
			self.cluster.replace(victim)

	def death_await(self, victim):
		wait_for(f"the I/O shim to kill {victim}", lambda: not victim.running(), interval=0.002)
		if victim.process.returncode != -9:
			victim.check_alive()

	def power_cut(self, victims):
		"""Slow syncs widen the window in which an early acknowledgement would lose mail."""
		delay = self.rng.choice((0, 20, 100, 5000))
		for victim in victims:
			self.disks[victim].slow(delay)
		self.dwell()
		if delay < 100:
			self.disks[victims[0]].order(kill_in=self.rng.randrange(1, 40))
			self.death_await(victims[0])
		for victim in victims:
			victim.process.kill()
		for victim in victims:
			victim.kill()

	def power_restore(self, victims):
		for victim in victims:
			victim.kill()
			lost = self.disks[victim].cut(self.rng)
			self.count["sectors lost"] += lost["unsynced"] - lost["written"]
			self.count["names undone"] += lost["names_undone"]
			victim.start()

	def power(self, victim):
		self.power_cut([victim])
		self.service_require(self.cluster.others(victim))
		self.power_restore([victim])

	def blackout(self, victim):
		"""Any majority must have all acknowledged mail, so one node returns only after the others serve again."""
		self.power_cut([victim, *self.cluster.others(victim)])
		late = self.rng.choice(self.cluster.nodes)
		self.power_restore(self.cluster.others(late))
		self.service_require(self.cluster.others(late))
		self.power_restore([late])
