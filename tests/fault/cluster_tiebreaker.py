# SPDX-License-Identifier: GPL-2.0-or-later
"""The simulator's faults on two servers and a tiebreaker. Any of the three can be the victim."""
from cluster_aims import AimedFaults

BACKFILLING = "catching up from the journal of a peer"


class TiebreakerFaults(AimedFaults):
	KINDS = (*AimedFaults.KINDS, "backfill", "burn")
	TIEBREAKER = True

	def server_choose(self, node):
		return self.rng.choice(self.cluster.servers()) if node is self.cluster.tiebreaker else node

	def service_require(self, nodes):
		super().service_require([node for node in nodes if node is not self.cluster.tiebreaker])

	def clients_aim(self, node):
		super().clients_aim(self.server_choose(node))

	def isolation(self, victim):
		super().isolation(self.server_choose(victim))

	def lost_choose(self):
		return [self.rng.choice(self.cluster.servers()), self.cluster.tiebreaker]

	def backfill(self, victim):
		"""A server misses more than the other's journal holds. While it reads the tiebreaker's, any node may fail."""
		absent = self.server_choose(victim)
		server, = self.cluster.servers(absent)
		self.halt(absent)
		for _ in range(3 * self.JOURNAL_SIZE // self.filler_size):
			self.cluster.wait(f"{server} to accept a large message", lambda: self.deliver(server, self.filler_size))
		earlier = absent.logged().count(BACKFILLING)
		self.disks[absent].slow(self.rng.choice((0, 20, 20)))
		self.revive(absent)
		self.hit_await("backfills", 10, lambda: absent.logged().count(BACKFILLING) > earlier)
		if self.rng.random() < 0.75:
			failing = self.rng.choice(self.cluster.nodes)
			self.halt(failing)
			self.dwell(2)
			self.revive(failing)
		self.disks[absent].heal()

	def burn(self, victim):
		"""One server is down, and the other is destroyed. Only the tiebreaker then has the mail of that time."""
		victim, tiebreaker = self.server_choose(victim), self.cluster.tiebreaker
		absent, = self.cluster.servers(victim)
		self.halt(absent)
		for _ in range(self.rng.choice((1, 1, 8))):
			self.cluster.wait(f"{victim} to accept a large message", lambda: self.deliver(victim, self.filler_size))
		self.clients_aim(victim)
		self.dwell(self.rng.choice((0.02, 2)))
		with self.lost(victim):
			if self.rng.random() < 0.5:
				self.revive(tiebreaker)
			self.revive(absent)
			if self.rng.random() < 0.5:
				self.dwell(2)
				self.revive(self.rng.choice((absent, tiebreaker)))
			self.service_require([absent])
