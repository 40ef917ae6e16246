# SPDX-License-Identifier: GPL-2.0-or-later
"""Nodes leave for good, in the simulator: one that the operator removes, or so many that a shard needs recovery."""
import contextlib
import json
import poplib
import time

from cluster_tangles import TangledFaults
from osnc import require

AIM_SECONDS, AIM_STEPS = 2, 200  # see crash_await()
EVICTION_SECONDS = 4
SILENCE_SECONDS = 6  # after which cluster recover abandons a node


def mail_try(node, addresses):
	"""Returns {address: its messages}, or None if the node does not serve all of them."""
	with contextlib.suppress(OSError, poplib.error_proto):
		return {address: list(node.messages(address).values()) for address in addresses}
	return None


class DepartingFaults(TangledFaults):
	def departure(self, victim):
		"""The victim is removed while it restarts. With five nodes, another may lose its disk meanwhile."""
		cluster = self.cluster
		if self.drained:
			self.undrain()
		member, second = self.rng.sample(cluster.others(victim), 2)
		is_double = len(cluster.nodes) >= 5 and self.rng.random() < 0.7

		def remove():
			member.ctl("cluster", "remove", victim.name, check=False)

		def is_removed():
			remove()
			return member.status() and not cluster.row(victim, member)

		events = [lambda: self.load.spawn(remove), lambda: self.halt(victim)]
		if is_double:
			print(f" [{second} lost]", end="", flush=True)
			events.append(lambda: cluster.power_cut(second))
		for event in self.rng.sample(events, len(events)):
			event()
			self.dwell(self.rng.choice((0.02, 0.3)))
		self.dwell(2)
		cluster.heal()
		self.revive(victim)
		cluster.wait(f"the removal of {victim}", is_removed)
		cluster.wait(f"{victim} to learn of its removal", lambda: victim.status().get("state") == "removed")
		self.refusal_require(victim)
		self.wipe(victim)
		if is_double:
			self.wipe(second)

	def eviction(self, victim):
		"""The victim is drained while another node is down, and restarts whenever a replica of its own is leaving."""
		cluster = self.cluster
		if self.drained:
			self.undrain()
		member, absent = self.rng.sample(cluster.others(victim), 2)

		def states_list():
			return [replica["state"] for shard in member.status().get("shards", []) for replica in shard["replicas"]
				if replica["node"] == victim.name]

		print(f" [{absent} down]", end="", flush=True)
		self.halt(absent)
		cluster.command(member, "drain", victim.name)
		self.drained = victim
		deadline = time.monotonic() + EVICTION_SECONDS
		while time.monotonic() < deadline and (states := states_list()):
			if "leaving" in states:
				self.halt(victim)
				victim.start()
				self.count["restarts of a leaving replica"] += 1
				self.dwell(0.5)
			time.sleep(0.05)
		absent.start()
		cluster.wait(f"{victim} to be empty", lambda: cluster.row(victim, member).get("replicas") == 0)

	def lost_choose(self):
		"""Returns a majority of one shard, and at times a third node; each shard keeps a replica."""
		nodes = self.cluster.nodes
		shards = [{replica["node"] for replica in shard["replicas"]} for shard in self.cluster.wait_balanced()["shards"]]
		names = set(self.rng.sample(sorted(self.rng.choice(shards)), 2))
		more = names | {self.rng.choice(nodes).name}
		if not any(shard <= more for shard in shards):
			names = more
		return [node for node in nodes if node.name in names]

	def recovery_check(self):
		"""The replicas are equal, so a forced recovery must keep all mail, even if a survivor crashes in it."""
		cluster, lost = self.cluster, self.lost_choose()
		addresses = [row["address"] for row in cluster.nodes[0].ask("user.list")["users"] if row["messages"]]
		addresses = [address for address in addresses if not address.startswith("postmaster@")]  # it has no password
		before = cluster.wait("all mail", lambda: mail_try(cluster.nodes[0], addresses))
		for node in lost:
			node.kill()
			cluster.nodes.remove(node)
		operator, victim = self.rng.choices(cluster.nodes, k=2)
		print(f"({time.monotonic():.3f}) recovery on {operator} without {lost}, crash of {victim}", end="", flush=True)

		def is_recovered():
			done = operator.ctl("cluster", "recover", "--force", check=False)
			return not done.returncode or "has a majority" in done.stderr

		time.sleep(SILENCE_SECONDS)
		self.load.spawn(is_recovered)
		self.crash_await(victim, AIM_SECONDS, AIM_STEPS)
		print()
		self.halt(victim)
		self.power_restore([victim])
		cluster.wait("the recovery", is_recovered)
		cluster.wait_healthy()
		after = cluster.wait("all mail", lambda: mail_try(operator, addresses))
		changed = [address for address in addresses if before[address] != after[address]]
		require(not changed, f"the recovery has changed the mail of {', '.join(changed)}")
		cluster.wait("mail to be accepted again", lambda: self.deliver(operator))
		for node in cluster.nodes:
			scrub = json.loads(node.ctl("--json", "scrub", check=False).stdout or "{}")
			require(scrub.get("findings") == [], f"scrub on {node} after the recovery: {scrub}")
		self.count["forced recoveries"] += 1
