# SPDX-License-Identifier: GPL-2.0-or-later
"""Compaction under store.dead_percent, of bodies in frames, beside damage and crashes. Only in the simulator."""
import contextlib
import itertools

from cluster_aims import replicas_list, shard_has
from cluster_damage import STATES, DamagingFaults, files_find
from cluster_load import Pop3
from cluster_tangles import AIM_SECONDS, TangledFaults
from osnc import damage, require
from osnc.fault.packing import ROUND_LOGGED, attachments_find

# The seeds that have these faults need these values.
SETTINGS = {"store.compress": True, "undelete.period": "0"}
ATTACHMENT_SHARE = 0.15  # of the clients' messages
BOUNDS = (2, 3, 8)  # percent; a change starts a round at once
MESSAGES, SIZES = 8, (20_000, 150_000)
ATTEMPTS = 8  # the clients delete too, and half of the messages compress to nothing
DAMAGE_SHARE, CRASH_SHARE = 0.7, 0.5
ROUND_STEPS = 40  # about the disk operations of a small store's round


def job_get(node):
	return next(job for job in node.ask("jobs")["jobs"] if job["name"] == "compaction")


class CompactingFaults(DamagingFaults, TangledFaults):
	KINDS = (*DamagingFaults.KINDS, "compaction")

	def rounds_count(self):
		return sum(node.logged().count(ROUND_LOGGED) for node in self.cluster.nodes)

	def bound_change(self, node):
		others = [bound for bound in BOUNDS if bound != node.settings.get("store.dead_percent")]
		node.settings["store.dead_percent"] = self.rng.choice(others)

	def round_start(self, node):
		self.bound_change(node)
		node.reload()

	def round_crash(self, victim):
		self.bound_change(victim)
		victim.settings_write()
		self.disks[victim].order(kill_in=self.rng.randint(1, ROUND_STEPS))
		with contextlib.suppress(OSError):
			victim.ask("reload")
		self.hit_await("crashes after the start of a round", AIM_SECONDS, lambda: not victim.running())
		self.disks[victim].order(kill_in=0)
		if files_find(victim, "log/*.tmp") and not victim.running():
			self.count["crashes with a half-written segment"] += 1

	def round_await(self, node):
		"""A round that has met damage may fail, but then the next one must succeed."""
		for _ in range(2):
			runs = job_get(node)["runs"]
			self.round_start(node)
			job = self.cluster.wait(f"a round on {node}", lambda: (job := job_get(node))["runs"] > runs and job)
			if not job["error"]:
				return
			self.count["failed rounds"] += 1
			self.repair_await(node)
		require(False, f"compaction fails on {node}: {job['error']}")

	def account_choose(self, victim):
		shards = [shard for shard in victim.status().get("shards", []) if victim.name in replicas_list(shard)]
		held = [account for account in self.load.accounts if any(shard_has(shard, account) for shard in shards)]
		return self.rng.choice(held or self.load.accounts)

	def third_erase(self, node):
		with Pop3(self.load, node, self.account) as session:
			session.open()
			erased = list(session.ids)[::-3]
			session.read(list(session.ids)[-MESSAGES:])
			session.quit(erased)
			return True
		return False

	def mail_churn(self):
		for node in self.rng.choices(self.cluster.servers(), k=MESSAGES):
			self.cluster.wait(f"{node} to accept mail", lambda: self.deliver(node, self.rng.randrange(*SIZES)))
		self.cluster.wait(f"{node} to erase mail", lambda: self.third_erase(node))

	def frame_damage(self, victim):
		"""Returns whether the victim had an attachment to damage."""
		state = self.rng.choice(STATES)
		kind = self.rng.choice([kind for kind in damage.KINDS if kind != "eio" or state != "pause"])
		getattr(victim, state)()
		if victim not in self.damagers:
			self.damagers[victim] = damage.Disk(victim)
		if found := attachments_find(victim.store):
			path, span = self.rng.choice(found[-MESSAGES:])
			offset = span[0] if self.rng.random() < 0.2 else self.rng.choice(span)  # the table comes first
			print(f" [{victim} {state}, {kind} {path.removeprefix(victim.store)} at {offset}]", end="", flush=True)
			self.damagers[victim].damage(kind, path, offset)
			self.count["damaged attachments in frames"] += 1
		self.damaged_resume(victim, state)
		return bool(found)

	def compaction(self, victim):
		"""Mail with attachments arrives, and some is erased. The victim compacts it, mostly after damage to one."""
		if victim is self.cluster.tiebreaker:
			victim = self.rng.choice(self.cluster.servers())
		self.account = self.account_choose(victim)
		rounds = self.rounds_count()
		for attempt in itertools.count():
			require(attempt < ATTEMPTS, "no round of compaction has rewritten attachments in frames")
			self.mail_churn()
			is_damaged = self.rng.random() < DAMAGE_SHARE and self.frame_damage(victim)
			if self.rng.random() < CRASH_SHARE:
				self.round_crash(victim)
				self.revive(victim)
			for node in self.cluster.servers():
				self.round_await(node)
			if is_damaged:
				self.repair_await(victim)
			has_frames = any(attachments_find(node.store, compacted=True) for node in self.cluster.nodes)
			if has_frames and self.rounds_count() > rounds:
				break
		self.count["compactions of frames"] += 1

	@contextlib.contextmanager
	def compacting(self, victim):
		"""A strand of a tangle: the victim begins a round, in which it may die."""
		if victim is self.cluster.tiebreaker or self.rng.random() >= CRASH_SHARE:
			self.round_start(victim)
			yield
			return
		self.round_crash(victim)
		with self.dead(victim):
			yield

	def rest_check(self):
		super().rest_check()
		self.count["rounds that rewrote segments"] += self.rounds_count()
		for node in self.cluster.nodes:
			self.count["damage that compaction has found"] += node.logged().count("found by compaction")
			self.count["attachments in frames at the end"] += len(attachments_find(node.store))
