# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults in a cluster of many shards. Most strike while a join or a drain is splitting shards and moving replicas."""
import random
import time

from cluster_disk import Disk
from cluster_faults import Faults

STORM_FAULTS = 12
DRAINED_SECONDS = 3
SLOW_MESSAGES = 25
SPREAD_SIZE = 20 << 10  # bytes; a smaller body stays at home


class ChangingFaults(Faults):
	KINDS = (*Faults.KINDS, "halves", "pair", "loss", "storm", "slow", "restart")
	SIZE, ACCOUNTS, ROUND, PAUSE = 5, 9, 30, 0.5
	# Many faults last longer than replace_after, so their victims return in the middle of their replacement.
	SETTINGS = {"cluster.shards_per_node": 2, "cluster.replace_after": "4s"}

	def __init__(self, *arguments):
		super().__init__(*arguments)
		self.drained = None

	def prepare(self, kind, remaining):
		size = len(self.cluster.nodes)
		if size < self.SIZE and (size == 3 or remaining <= 2 * (self.SIZE - size) or self.rng.random() < 0.4):
			change = f" join {self.join()},"
		elif self.drained and (kind == "loss" or self.rng.random() < 0.5):
			change = f" undrain {self.undrain()},"
		elif not self.drained and kind != "loss" and self.rng.random() < 0.4:
			change = f" drain {self.drain()},"
		else:
			return ""
		self.dwell(1.5)
		return change

	def finish(self):
		while len(self.cluster.nodes) < self.SIZE:
			self.join()
		if self.drained:
			self.cluster.wait(f"{self.drained} to be empty", lambda: self.cluster.row(self.drained).get("replicas") == 0)
			self.undrain()
		self.count["splits"] += self.cluster.wait_balanced()["shard_count"] - 1

	def rest_check(self):
		def total(name):
			return int(sum(node.metric("porcupined_" + name) for node in self.cluster.nodes))

		self.cluster.wait("the last hand-over and release",
				  lambda: not total("handovers_waiting") and total("holds") == total("references"))
		self.count["bodies in other shards"] += total("holds")

	def join(self):
		member, node = self.rng.choice(self.cluster.nodes), self.cluster.add()
		self.disks[node] = Disk(node)
		node.start()
		self.cluster.join(node, member)
		self.load.nodes.append(node)
		self.count["joins"] += 1
		return node

	def drain(self):
		self.drained = self.rng.choice(self.cluster.nodes)
		self.cluster.command(self.rng.choice(self.cluster.nodes), "drain", self.drained.name)
		self.count["drains"] += 1
		return self.drained

	def undrain(self):
		node, self.drained = self.drained, None
		self.cluster.command(self.rng.choice(self.cluster.nodes), "drain", node.name, "--cancel")
		return node

	def service_require(self, nodes):
		super().service_require(self.rng.sample(nodes, min(2, len(nodes))))

	def death_await(self, victim):
		"""A drained node may never write again, so its power can also go while it is idle."""
		if victim is self.drained:
			deadline = time.monotonic() + DRAINED_SECONDS
			while victim.running() and time.monotonic() < deadline:
				time.sleep(0.002)
			victim.process.kill()
		super().death_await(victim)

	def wipe(self, victim):
		super().wipe(victim)
		if victim is self.drained:
			self.drained = None

	def halves(self, victim):
		"""Each side of the partition has the majority of some shards."""
		side = [victim, *self.rng.sample(self.cluster.others(victim), len(self.cluster.nodes) // 2 - 1)]
		with self.stale_read_invited(victim):
			self.cluster.isolate(*side)
			self.dwell(5)
		self.cluster.heal()

	def pair(self, victim):
		"""Two nodes lose power together, which stops some shards until one of them returns."""
		second = self.rng.choice(self.cluster.others(victim))
		self.power_cut([victim, second])
		self.dwell(3)
		self.power_restore([victim])
		self.service_require(self.cluster.others(second))
		self.power_restore([second])

	def restart(self, victim):
		victim.stop()
		self.service_require(self.cluster.others(victim))
		victim.start()

	def slow(self, victim):
		"""A slow disk sends bodies to other shards, and a node loses power while their references are in flight."""
		others = self.cluster.others(victim)
		self.disks[victim].slow(120)
		for _ in range(SLOW_MESSAGES):
			accounts = [*self.rng.sample(self.load.accounts, 2), self.load.archive]
			self.rng.shuffle(accounts)
			self.load.spawn(self.load.deliver, random.Random(self.rng.random()), self.rng.choice(others), accounts,
					SPREAD_SIZE)
			self.dwell(0.4)
		second = self.rng.choice(others)
		second.kill()
		self.disks[victim].heal()
		self.power_restore([second])

	def storm(self, victim):
		"""Faults follow each other without a wait for recovery, so most hit an election, a replay or a copy."""
		for _ in range(STORM_FAULTS):
			kind = self.rng.choice(("kill", "power", "pause", "partition"))
			if kind == "pause":
				victim.pause()
			elif kind == "partition":
				self.cluster.isolate(victim)
			else:
				victim.kill()
			self.dwell(1.2)
			if kind == "pause":
				victim.resume()
			elif kind == "partition":
				self.cluster.heal()
			elif kind == "power":
				self.power_restore([victim])
			else:
				victim.start()
			self.dwell(0.6)
			self.cluster.check_alive()
			self.count["faults within storms"] += 1
			victim = self.rng.choice(self.cluster.nodes)

	def loss(self, victim):
		"""A node is replaced without a command, after which the cluster survives the death of another."""
		cluster = self.cluster
		if self.drained:
			self.undrain()
		others = cluster.others(victim)
		second, witness = self.rng.sample(others, 2)
		victim.wipe()

		def replaced():
			"""A node that has just joined or been drained has no replicas before that, too."""
			row = cluster.row(victim, witness)
			return row.get("replicas") == 0 and row["state"] == "replaced" and witness.status().get("survives")

		cluster.wait(f"the replacement of {victim}", replaced)
		self.power_cut([second])
		for account in (self.load.archive, *self.load.accounts):
			cluster.wait(f"mail for {account}", lambda: self.load.deliver(self.rng, witness, [account]))
		self.power_restore([second])
		self.count["replacements"] += 1
		self.wipe(victim)
