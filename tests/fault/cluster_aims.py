# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults that need the simulator, or that are worth their cost only there: aimed crashes, and overlapping faults."""
import contextlib
import itertools
import math
import os
import time

from cluster_changes import ChangingFaults
from osnc import Failure

AIM_SECONDS = 3  # after which a crash that has not come is cancelled
AIM_STEPS = 400  # the largest n of a crash at the n-th send or disk operation


class AimedFaults(ChangingFaults):
	KINDS = (*ChangingFaults.KINDS, "crash", "starve", "reset", "distance", "disk_error", "tangle")
	OPERATIONS = ("load", "boot", "catch_up", "move", "backup", "compact", "rotate")
	TIMED = False  # whether clients measure availability, which costs most of a run's CPU time

	def __init__(self, *arguments):
		super().__init__(*arguments)
		self.backups = []

	def prepare(self, kind, remaining):
		"""The faults that remain have no say, so that a shorter run is the beginning of a longer one."""
		self.dwell(1)
		return super().prepare(kind, math.inf) if self.SIZE > 3 else ""

	@contextlib.contextmanager
	def availability_required(self, kind, victims=(), suspects=()):
		with super().availability_required(kind, victims, suspects) if self.TIMED else contextlib.nullcontext():
			yield
			self.dwell(self.rng.choice((0.3, 1, 5)))

	def revive(self, victim):
		"""The victim's process has ended, or ends now; half of the time, so has its power."""
		if self.rng.random() < 0.5:
			self.power_restore([victim])
		else:
			victim.kill()
			victim.start()

	def operation_load(self, victim):
		"""The clients' own: deliveries, hand-overs, renames and moves of messages."""

	def operation_boot(self, victim):
		victim.kill()
		victim.launch()

	def operation_catch_up(self, victim):
		other = self.rng.choice(self.cluster.others(victim))
		other.kill()
		self.dwell(2)
		other.start()

	def operation_move(self, victim):
		if self.drained:
			self.undrain()
		elif len(self.cluster.nodes) > 3:
			self.drain()

	def operation_backup(self, victim):
		node = self.rng.choice(self.cluster.nodes)
		directory = os.path.join(self.cluster.directory, f"backup-{self.count['aimed at backup']}")

		def backup():
			if not node.ctl("backup", directory, check=False).returncode:
				self.backups.append(directory)

		self.load.spawn(backup)

	def operation_compact(self, victim):
		self.load.spawn(lambda: victim.ctl("compact", check=False))

	def operation_rotate(self, victim):
		node = self.rng.choice(self.cluster.nodes)
		self.load.spawn(lambda: node.ctl("cluster", "ca", "rotate", check=False))

	def crash(self, victim):
		"""The victim dies at its n-th send or disk operation after an operation has begun."""
		operation, is_send = self.rng.choice(self.OPERATIONS), self.rng.random() < 0.5
		steps = round(AIM_STEPS ** self.rng.random())
		print(f" [{operation}, {'send' if is_send else 'disk operation'} {steps}]", end="", flush=True)
		getattr(self, f"operation_{operation}")(victim)
		if is_send:
			victim.namespace.crash_at_send(steps)
		else:
			self.disks[victim].order(kill_in=steps)
		deadline = time.monotonic() + AIM_SECONDS
		while victim.running() and time.monotonic() < deadline:
			time.sleep(0.01)
		victim.namespace.crash_at_send(0)
		self.disks[victim].order(kill_in=0)
		if victim.process.poll() != -9:
			victim.check_alive()
		self.count[f"aimed at {operation}"] += 1
		self.dwell(self.rng.choice((0, 2)))
		self.revive(victim)

	@contextlib.contextmanager
	def starved(self, victim):
		seconds = self.rng.choice((0.005, 0.05, 0.5, 2))
		print(f" [{victim} thread {victim.namespace.starve(seconds)} waits up to {seconds} s]", end="", flush=True)
		yield
		victim.namespace.starve(0)

	@contextlib.contextmanager
	def distant(self, victim):
		"""Its packets, or those to it, are late by a different time for each peer."""
		links = [(victim.namespace, other.namespace)[::self.rng.choice((1, -1))] for other in self.cluster.others(victim)]
		for source, destination in links:
			source.delay(destination, self.rng.choice((0.02, 0.2, 1, 3)))
		yield
		for source, destination in links:
			source.delay(destination, 0)

	@contextlib.contextmanager
	def disconnected(self, victim):
		for other in self.rng.sample(self.cluster.others(victim), self.rng.randint(1, 2)):
			victim.namespace.connections_reset(other.namespace)
		yield

	@contextlib.contextmanager
	def partitioned(self, victim):
		"""Loses a random half of the directions between it and its peers."""
		for source, destination in itertools.permutations(self.cluster.nodes, 2):
			if victim in (source, destination) and self.rng.random() < 0.5:
				self.cluster.drop([source], [destination])
		yield
		self.cluster.heal()

	@contextlib.contextmanager
	def dead(self, victim):
		victim.kill()
		yield
		self.revive(victim)

	@contextlib.contextmanager
	def paused(self, victim):
		victim.pause()
		yield
		victim.resume()

	@contextlib.contextmanager
	def slowed(self, victim):
		self.disks[victim].slow(self.rng.choice((30, 300, 1500)))
		yield
		self.disks[victim].heal()

	def starve(self, victim):
		for _ in range(4):
			with self.starved(victim):
				self.dwell(2)

	def distance(self, victim):
		with self.stale_read_invited(victim), self.distant(victim):
			self.dwell(6)

	def reset(self, victim):
		for _ in range(self.rng.randint(1, 10)):
			with self.disconnected(victim):
				self.dwell(0.5)

	def disk_error(self, victim):
		order = self.rng.choice(("eio_syncs", "eio_writes"))
		self.disks[victim].order(**{order: self.rng.choice((1, 3, 1000))})
		self.dwell(3)
		self.disks[victim].order(**{order: 0})
		self.dwell(1)
		self.revive(victim)

	def tangle(self, victim):
		"""Several faults begin and end in a random order. Each has a node of its own."""
		kinds = self.starved, self.distant, self.disconnected, self.partitioned, self.dead, self.paused, self.slowed
		active = {}
		for _ in range(self.rng.randint(4, 12)):
			if victim in active:
				print(f" -{victim}", end="", flush=True)
				active.pop(victim).close()
			else:
				kind = self.rng.choice(kinds)
				print(f" +{victim} {kind.__name__}", end="", flush=True)
				active[victim] = contextlib.ExitStack()
				active[victim].enter_context(kind(victim))
				self.count["faults within tangles"] += 1
			self.dwell(self.rng.choice((0.05, 1.5)))
			victim = self.rng.choice(self.cluster.nodes)
		for fault in active.values():
			fault.close()

	def rest_check(self):
		super().rest_check()
		for directory in self.backups:
			done = self.cluster.nodes[0].ctl("backup", "--verify", directory, check=False)
			if done.returncode:
				raise Failure(f"a backup that succeeded is damaged: {done.stdout}{done.stderr}")
			self.count["backups"] += 1
