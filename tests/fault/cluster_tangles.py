# SPDX-License-Identifier: GPL-2.0-or-later
"""Short faults that overlap, in the simulator. They cost a fraction of a fault that waits for its recovery."""
import contextlib
import itertools
import os
import random
import re
import signal
import time

from cluster_changes import ChangingFaults
from cluster_faults import HOUR
from cluster_load import Pop3
from osnc import require
from osnc.fault import disk
from osnc.node import Refused
from osnc.topology import bucket
from osnc.wait import wait_for

AIM_SECONDS, AIM_STEPS = 0.5, 60  # see crash_await()
MISSES_MAX = 20  # of a kind of aim without any hit, which shows that it is broken
TANGLE_FAULTS = 4, 50
GROWING_FAULTS = 3  # in a tangle, while nodes have yet to join
WIDTHS = (1, 2, 2, 3)  # the most faults that are active at once
GAPS = (0.3, 0.6, 1, 2)  # the most seconds between the beginnings of two faults
LONG_GAP, LONG_SHARE = 8, 0.04  # after which links are closed and nodes replaced
END_SHARE = 0.25  # of the active faults, which end early before the next one begins
NOTICE_SHARE = 0.4  # of the isolations, which last until the node has noticed
NOTICE_SECONDS = 6  # a silent peer is down after 3.5 s
LOSS_SHARE = 0.15  # of the tangles, which begin with the loss of a node's disk
EXIT_SECONDS = 0.3  # from the last error of a disk until a node logs that it could not reopen its stores
REOPEN_FAILED, REOPEN_LINES = re.compile("error: cannot open the store .*Input/output error"), 5


def signals_send(pids, number):
	for pid in pids:
		with contextlib.suppress(ProcessLookupError):
			os.kill(pid, number)


class TangledFaults(ChangingFaults):
	"""Each name in STRANDS is a context manager, within which one node has a fault."""

	STRANDS = ("dead", "crashed", "crashed", "replaying", "paused", "isolated", "partitioned", "partitioned", "distant",
		   "disconnected", "starved", "slowed", "failing", "skewed", "front_failed")

	def clients_aim(self, node):
		"""Sessions begin at the moment at which the node's state changes; the load's own rarely do."""
		account = self.rng.choice(self.load.accounts)
		self.load.spawn(self.load.mailbox_read, Pop3, node, account)
		self.load.spawn(self.load.deliver, random.Random(self.rng.random()), node, [account, self.load.archive])

	def unavailability_require(self, node, seconds=NOTICE_SECONDS):
		begin = time.monotonic()
		wait_for(f"{node} to fail /health", lambda: node.get("/health")[0] == 503, seconds, interval=0.1)
		print(f" [noticed {time.monotonic() - begin:.1f} s]", end="", flush=True)

	def rounds(self, most):
		"""Yields the numbers of a kind's rounds. Each counts as a fault of the run, the last one in inject()."""
		for number in range(min(most, self.faults_left)):
			if number:
				self.fault_count()
			yield number

	def shards_probed(self, status):
		"""Returns the shards of the status that have an account without other clients, each with that account."""
		accounts = {bucket(account): account for account in self.probed}
		pairs = [(shard, [account for at, account in accounts.items() if shard["first"] <= at <= shard["last"]])
			 for shard in status.get("shards", [])]
		return [(shard, found[0]) for shard, found in pairs if found]

	def halt(self, victim):
		"""Kills the victim, unless an aimed crash has. Any other end of its process is a failure."""
		if victim.process and victim.process.poll() != -signal.SIGKILL:
			victim.check_alive()
		victim.kill()

	def revive(self, victim):
		"""The victim's process has ended, or ends now; half of the time, so has its power."""
		self.halt(victim)
		if self.rng.random() < 0.5:
			self.power_restore([victim])
		else:
			victim.start()
		self.clients_aim(victim)

	def hit_await(self, name, seconds, has_hit):
		deadline = time.monotonic() + seconds
		while not has_hit() and time.monotonic() < deadline:
			time.sleep(0.02)
		self.count[name if has_hit() else f"missed {name}"] += 1
		require(self.count[name] or self.count[f"missed {name}"] < MISSES_MAX, f"{name} never happen")

	def crash_await(self, victim, seconds, most):
		"""The victim dies at its n-th send or disk operation, unless that takes longer than the seconds."""
		is_send, steps = self.rng.random() < 0.5, round(most ** self.rng.random())
		print(f" [{'send' if is_send else 'disk operation'} {steps}]", end="", flush=True)
		if is_send:
			victim.namespace.crash_at_send(steps)
		else:
			self.disks[victim].order(kill_in=steps)
		self.hit_await("crashes at a send" if is_send else "crashes at a disk operation", seconds,
			       lambda: not victim.running())
		victim.namespace.crash_at_send(0)
		self.disks[victim].order(kill_in=0)

	@contextlib.contextmanager
	def dead(self, victim):
		self.halt(victim)
		yield
		self.revive(victim)

	@contextlib.contextmanager
	def crashed(self, victim):
		self.clients_aim(victim)
		self.crash_await(victim, AIM_SECONDS, AIM_STEPS)
		with self.dead(victim):
			yield

	@contextlib.contextmanager
	def replaying(self, victim):
		"""It returns from a power cut with a slow disk, or its replay of the journal would take no time."""
		self.halt(victim)
		self.disks[victim].cut(self.rng)
		self.disks[victim].slow(30, 10)
		victim.start()
		self.clients_aim(victim)
		yield
		self.disks[victim].heal()

	@contextlib.contextmanager
	def paused(self, victim):
		victim.pause()
		yield
		self.clients_aim(victim)
		victim.resume()

	@contextlib.contextmanager
	def front_failed(self, victim):
		"""Its front is killed or hangs, in the middle of a delivery."""
		fronts, hangs = [], self.rng.random() < 0.5
		with contextlib.suppress(OSError, Refused):
			fronts = [pid for pid in victim.pids()[1:] if pid]
		self.clients_aim(victim)
		time.sleep(self.rng.random() * self.rng.choice((0.001, 0.01, 0.1)))
		signals_send(fronts, signal.SIGSTOP if hangs else signal.SIGKILL)
		yield
		if hangs:
			signals_send(fronts, self.rng.choice((signal.SIGCONT, signal.SIGKILL)))

	@contextlib.contextmanager
	def links_dropped(self, links):
		pairs = [(source.host, destination.host) for source, destination in links]
		self.cluster.network.drop(pairs)
		yield
		self.cluster.network.restore(pairs)

	def links_list(self, victim):
		return [link for link in itertools.permutations(self.cluster.nodes, 2) if victim in link]

	@contextlib.contextmanager
	def isolated(self, victim, notice_share=NOTICE_SHARE):
		self.clients_aim(victim)
		self.dwell(self.rng.choice((0.002, 0.02, 0.2)))
		with self.links_dropped(self.links_list(victim)):
			self.clients_aim(victim)
			if self.rng.random() < notice_share:
				self.unavailability_require(victim)
			yield

	def partitioned(self, victim):
		"""Loses some of the directions between it and its peers."""
		links = self.links_list(victim)
		self.clients_aim(victim)
		return self.links_dropped(self.rng.sample(links, self.rng.randrange(1, len(links))))

	@contextlib.contextmanager
	def distant(self, victim):
		"""Its packets, or those to it, are late by a different time for each peer."""
		links = [(victim.namespace, other.namespace)[::self.rng.choice((1, -1))] for other in self.cluster.others(victim)]
		for source, destination in links:
			source.delay(destination, self.rng.choice((0.02, 0.2, 1, 3)))
		self.clients_aim(victim)
		yield
		for source, destination in links:
			source.delay(destination, 0)

	@contextlib.contextmanager
	def disconnected(self, victim):
		for other in self.rng.sample(self.cluster.others(victim), self.rng.randint(1, 2)):
			victim.namespace.connections_reset(other.namespace)
		yield

	@contextlib.contextmanager
	def starved(self, victim):
		seconds = self.rng.choice((0.005, 0.05, 0.5, 2))
		print(f" [{victim} thread {victim.namespace.starve(seconds)} waits up to {seconds} s]", end="", flush=True)
		yield
		victim.namespace.starve(0)

	@contextlib.contextmanager
	def slowed(self, victim):
		self.disks[victim].slow(self.rng.choice((30, 300, 1500, 60_000)))
		self.clients_aim(victim)
		time.sleep(0.3)
		yield
		self.disks[victim].heal()

	@contextlib.contextmanager
	def failing(self, victim):
		"""Syncs or writes fail with EIO. The node reopens its stores, and exits if that fails as well."""
		order, shadow = self.rng.choice(("eio_syncs", "eio_writes")), self.disks[victim].shadow
		earlier = disk.counts(shadow)["eios"]
		self.disks[victim].order(**{order: self.rng.choice((1, 3, 1000))})
		self.clients_aim(victim)
		self.hit_await("disk errors", AIM_SECONDS, lambda: disk.counts(shadow)["eios"] > earlier)
		yield
		self.disks[victim].order(**{order: 0})
		time.sleep(EXIT_SECONDS)
		if REOPEN_FAILED.search(victim.tail(REOPEN_LINES)):
			wait_for(f"{victim} to exit with status 1", lambda: victim.process.poll() == 1)
			self.count["exits after disk errors"] += 1
			victim.kill()
		elif self.rng.random() < 0.5:
			return
		self.revive(victim)

	@contextlib.contextmanager
	def skewed(self, victim):
		victim.namespace.calendar_shift(self.rng.choice((HOUR, -HOUR, 5, -5)))
		self.clients_aim(victim)
		yield
		victim.namespace.calendar_shift(0)

	@contextlib.contextmanager
	def lost(self, victim):
		self.halt(victim)
		victim.wipe()
		yield
		self.wipe(victim)

	def strand_begin(self, kind, victim):
		print(f" +{victim} {kind}", end="", flush=True)
		strand = contextlib.ExitStack()
		strand.enter_context(getattr(self, kind)(victim))
		return strand

	def tangle(self, victim):
		"""Faults begin and end in a random order. Each has a node of its own, and counts as a fault of the run."""
		width, gap = self.rng.choice(WIDTHS), self.rng.choice(GAPS)
		total = min(self.rng.randint(*TANGLE_FAULTS), self.faults_left)
		if len(self.cluster.nodes) < self.SIZE:
			total = min(total, GROWING_FAULTS)
		nodes, active, loss = list(self.cluster.nodes), {}, contextlib.ExitStack()
		nodes += [self.drained] * 2 if self.drained else []  # all of its replicas are moving
		if self.rng.random() < LOSS_SHARE:
			loss = self.strand_begin("lost", victim)
			nodes = [node for node in nodes if node is not victim]
		else:
			active[victim] = self.strand_begin(self.rng.choice(self.STRANDS), victim)
		for _ in range(total - 1):
			self.dwell(LONG_GAP if self.rng.random() < LONG_SHARE else gap)
			victim = self.rng.choice(nodes)
			for node in list(active):
				if node is victim or len(active) == width or self.rng.random() < END_SHARE:
					print(f" -{node}", end="", flush=True)
					active.pop(node).close()
			active[victim] = self.strand_begin(self.rng.choice(self.STRANDS), victim)
			self.fault_count()
		self.dwell(gap)
		for strand in (*active.values(), loss):
			strand.close()
