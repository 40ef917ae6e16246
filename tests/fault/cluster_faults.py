# SPDX-License-Identifier: GPL-2.0-or-later
"""The faults of cluster.test. Each begins with a healthy cluster under load and removes its cause before it returns."""
import collections
import contextlib
import os
import shutil
import time

from cluster_load import LARGE, Imap, Load, Pop3
from osnc import Failure
from osnc.fault.machine import Clock
from osnc.fault.probe import Probes
from osnc.wait import SCALE, wait_for

SNAPSHOTS = "porcupined_cluster_snapshots_received_total"
# Seconds that a client may wait. A cluster that does not notice a fault makes it wait for as long as the fault lasts.
WAIT_LIMIT = 30 * SCALE
PROBE_RATE = 60  # requests per second
PROBES_MAX = 24  # in flight; without a bound, a machine too busy for that rate would fall ever further behind
LATENCY = 0.01  # seconds in each direction
HOUR, YEAR = 3600, 365 * 86400


class Faults:
	KINDS = ("kill", "pause", "partition", "deaf", "mute", "link", "one_way", "split", "lag", "full", "wipe", "power",
		 "blackout", "vanish", "stall", "freeze", "slow_disk", "slower_disk", "latency", "clock", "empty")
	SIZE, ACCOUNTS = 3, 3
	ROUND = 60  # faults that one cluster suffers
	PAUSE = 0.15  # mean seconds between the sessions of a client
	JOURNAL_SIZE = 4 << 20
	SETTINGS = {}
	LOAD = Load
	TIEBREAKER = False  # the third node is one
	ENDS_IN_RECOVERY = False  # see cluster_departures.py
	PROGRAM = None  # of the first nodes, if it is not this build's

	def __init__(self, cluster, disks, load, rng):
		self.cluster, self.disks, self.load, self.rng = cluster, disks, load, rng
		self.probed = cluster.accounts_add(*(f"probe{number}" for number in range(4 * self.ACCOUNTS)))
		self.count = collections.Counter()
		self.faults_left = 0  # of the plan
		self.account = load.accounts[0]
		self.filler_size = self.JOURNAL_SIZE * 3 // 10  # of the messages that overfill a journal

	def prepare(self, kind, remaining):
		"""May start a change of the cluster for the fault to disturb; returns its description."""
		return ""

	def finish(self):
		"""Ends those changes."""

	def rest_check(self):
		"""Checks the cluster after the clients have stopped."""

	def fault_count(self):
		self.count[f"faults on {len(self.cluster.nodes)} nodes"] += 1
		self.faults_left -= 1

	def inject(self, kind, victim):
		self.account = self.rng.choice(self.load.accounts)
		getattr(self, kind)(victim)
		self.fault_count()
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

	def unavailability_require(self, node):
		wait_for(f"{node} to fail /health", lambda: node.get("/health")[0] == 503, interval=0.2)

	@contextlib.contextmanager
	def availability_required(self, kind, victims=(), suspects=()):
		"""The body causes a fault. The context ends when the clients of the other nodes are served again."""
		probes = Probes(self.cluster.servers(), self.probed, self.load.events, self.rng.random(), WAIT_LIMIT, PROBE_RATE,
				PROBES_MAX)
		with probes:
			self.dwell(0.3)
			probes.fault_begin(kind, victims, suspects)
			yield
			outage = probes.fault_end()
		print(f" [{outage}]", end="", flush=True)
		self.cluster.check_alive()
		if violations := [" ".join(violation) for violation in outage.violations()]:
			raise Failure("\n".join((f"{len(violations)} violations of availability:", *violations[:10])))
		self.count["faults with timed clients"] += 1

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
			with self.availability_required("pause", [victim]):
				victim.pause()
			self.service_require(self.cluster.others(victim))
		victim.resume()

	def packets_drop(self, victim, incoming, outgoing):
		others = self.cluster.others(victim)
		with self.stale_read_invited(victim):
			with self.availability_required("partition", [victim]):
				self.cluster.drop(others if incoming else [], [victim])
				self.cluster.drop([victim], others if outgoing else [])
			self.service_require(others)
		if incoming and outgoing:
			self.refusal_require(victim)
			self.unavailability_require(victim)
		self.cluster.heal()

	def partition(self, victim):
		self.packets_drop(victim, incoming=True, outgoing=True)

	def deaf(self, victim):
		self.packets_drop(victim, incoming=True, outgoing=False)

	def mute(self, victim):
		self.packets_drop(victim, incoming=False, outgoing=True)

	def link(self, victim, both_ways=True):
		"""Two nodes lose each other, and both still reach the rest."""
		other = self.rng.choice(self.cluster.others(victim))
		with self.stale_read_invited(victim):
			with self.availability_required("link", suspects=[victim, other]):
				if both_ways:
					self.cluster.link_break(victim, other)
				else:
					self.cluster.drop(*self.rng.sample(([victim], [other]), 2))
			self.service_require(self.cluster.others(victim, other))
		self.cluster.heal()

	def one_way(self, victim):
		self.link(victim, both_ways=False)

	def split(self, victim):
		"""No two nodes reach each other."""
		self.cluster.drop(self.cluster.nodes, self.cluster.nodes)
		self.refusal_require(victim)
		self.cluster.heal()

	def lag(self, victim):
		"""The victim misses more than the journal holds; half of the time it loses power while it catches up."""
		victim.kill()
		for _ in range(3 * self.JOURNAL_SIZE // self.filler_size):
			node = self.rng.choice(self.cluster.servers(victim))
			self.account = self.rng.choice(self.load.accounts)
			self.cluster.wait(f"{node} to accept a large message", lambda: self.deliver(node, self.filler_size))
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
			node = self.rng.choice(self.cluster.servers(victim))
			self.cluster.wait(f"{node} to accept a large message", lambda: self.deliver(node, LARGE))
		self.deliver(victim)

		def noticed():
			row = self.cluster.row(victim, node)
			# A drained node has no replicas, so its disk does not affect the cluster's health.
			return row.get("full") and (row["replicas"] == 0 or not node.status().get("healthy", True))

		self.cluster.wait(f"the cluster to notice that {victim} is full", noticed)
		self.service_require(self.cluster.others(victim))
		self.disks[victim].free()

	def wipe(self, victim):
		victim.wipe()
		self.disks[victim].shadow_reset()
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

	def vanish(self, victim):
		"""A power cut as the peers of a real machine see it: no connection is closed."""
		with self.availability_required("vanish", [victim]):
			self.cluster.power_cut(victim)
		self.cluster.heal()
		self.power_restore([victim])

	def stall(self, victim, writes=False):
		"""The mail exceeds what a leader keeps unapplied, so it cannot go on without its disk."""
		with self.stale_read_invited(victim), self.availability_required("stall", [victim]):
			self.disks[victim].stall(writes)
			for _ in range(self.JOURNAL_SIZE // self.filler_size + 1):
				self.deliver(self.rng.choice(self.cluster.servers(victim)), self.filler_size)
		if self.rng.random() < 0.3:
			self.power_restore([victim])
		else:
			self.disks[victim].heal()

	def freeze(self, victim):
		self.stall(victim, writes=True)

	def slow_disk(self, victim, sync_ms=200):
		"""A busy machine blurs the waits that such a disk causes, so the cluster must also show that it avoids it."""
		with self.availability_required("slow_disk", [victim]):
			self.disks[victim].slow(sync_ms)
		witness = self.rng.choice(self.cluster.others(victim))

		def stepped_back():
			row = self.cluster.row(victim, witness)
			# The disk of a drained node has no work to be slow at.
			return row.get("leaders") == 0 and (row.get("disk") == "slow" or row["replicas"] == 0)

		self.cluster.wait(f"{witness} to report that {victim} has a slow disk and leads no shard", stepped_back)
		self.disks[victim].heal()

	def slower_disk(self, victim):
		self.slow_disk(victim, self.rng.choice((1000, 2000)))

	def latency(self, victim):
		"""All nodes are far apart, and one of them falls silent."""
		with self.cluster.network.delayed(LATENCY):
			with self.availability_required("latency"):
				pass
			self.pause(victim)

	def clock(self, victim):
		"""A node starts with a wrong clock, or its clock jumps. Its peers refuse a certificate that is a year off."""
		victim.stop()
		clock, seconds = Clock(victim), self.rng.choice((HOUR, -HOUR, YEAR, -YEAR))
		clock.shift(self.rng.choice((0, seconds)))
		victim.start()
		with self.availability_required("clock", [victim]):
			clock.shift(seconds)
			time.sleep(1)  # the node reads the new shift
		clock.shift(0)
		clock.remove()

	def empty(self, victim):
		"""A member restarts without its volume, and later with it."""
		mount_point = os.path.join(victim.directory, "unmounted")
		os.mkdir(mount_point, 0o700)
		with self.availability_required("empty", [victim]):
			victim.kill()
			victim.settings["store.path"] = mount_point
			victim.start()
		# The probes avoid a node that is not ready; the history shows whether these clients get a permanent failure.
		self.refusal_require(victim)
		for kind in Pop3, Imap:
			self.load.mailbox_read(kind, victim, self.account)
		victim.stop()
		shutil.rmtree(mount_point)
		victim.settings["store.path"] = victim.store
		victim.start()
