# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults that need the simulator, or that are worth their cost only there, one at a time."""
import contextlib
import os

from cluster_tangles import TangledFaults
from osnc import Failure
from osnc.fault import wire
from osnc.wait import wait_for

AIM_SECONDS = 3  # after which a crash that has not come is cancelled
AIM_STEPS = 400  # the largest n of a crash at the n-th send or disk operation
SILENCING = ("pause", "partition", "vanish", "stall")  # as availability_required() names them
TIMED_SHARE = 0.3  # of the faults whose availability can be judged, which multiplies their cost


class AimedFaults(TangledFaults):
	KINDS = (*TangledFaults.KINDS, "crash", "starve", "reset", "distance", "disk_error", "tangle")
	OPERATIONS = ("load", "boot", "catch_up", "move", "backup", "compact", "rotate")

	def __init__(self, *arguments):
		super().__init__(*arguments)
		self.backups = []

	def prepare(self, kind, remaining):
		"""The faults that remain have no say, so that a shorter run is the beginning of a longer one."""
		self.count["recoveries"] += 1
		self.dwell(1)
		return super().prepare(kind, 0) if self.SIZE > 3 else ""

	@contextlib.contextmanager
	def availability_required(self, kind, victims=(), suspects=()):
		if self.rng.random() < TIMED_SHARE:
			judge = super().availability_required(kind, victims, suspects)
		elif kind in SILENCING and victims[0] is not self.drained:
			judge = self.unlock_required(victims[0])
		else:
			judge = contextlib.nullcontext()
		with judge:
			yield
			for node in (*victims, *suspects):
				self.clients_aim(node)
			self.dwell(self.rng.choice((0.3, 1, 5)))

	@contextlib.contextmanager
	def unlock_required(self, victim):
		"""A POP3 session on the victim must not keep its maildrop from the clients of the other nodes."""
		account, other = self.rng.choice(self.probed), self.rng.choice(self.cluster.others(victim))

		def login(node):
			with contextlib.suppress(OSError, wire.Broken, wire.Refused):
				return self.load.pop3_connect(node, account)
			return None

		def is_locked():
			if session := login(other):
				session.close()
			return not session

		with contextlib.closing(self.cluster.wait(f"a login of {account} on {victim}", lambda: login(victim))):
			self.cluster.wait(f"{other} to refuse a second login of {account}", is_locked)
			yield
			wait_for(f"{other} to unlock {account}", lambda: not is_locked(), interval=0.5)

	def operation_load(self, victim):
		"""The clients' own: deliveries, hand-overs, renames and moves of messages."""

	def operation_boot(self, victim):
		self.halt(victim)
		victim.launch()

	def operation_catch_up(self, victim):
		other = self.rng.choice(self.cluster.others(victim))
		self.halt(other)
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
		operation = self.rng.choice(self.OPERATIONS)
		print(f" [{operation}]", end="", flush=True)
		getattr(self, f"operation_{operation}")(victim)
		self.crash_await(victim, AIM_SECONDS, AIM_STEPS)
		self.count[f"aimed at {operation}"] += 1
		self.dwell(self.rng.choice((0, 2)))
		self.revive(victim)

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
		with self.failing(victim):
			self.dwell(4)

	def rest_check(self):
		super().rest_check()
		for directory in self.backups:
			done = self.cluster.nodes[0].ctl("backup", "--verify", directory, check=False)
			if done.returncode:
				raise Failure(f"a backup that succeeded is damaged: {done.stdout}{done.stderr}")
			self.count["backups"] += 1
