# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults that lose data which a node has synced. The node must get it back from its peers before the next fault."""
import glob
import json
import os
import shutil

from cluster_changes import ChangingFaults
from osnc import damage, require

PASSES = "porcupined_scrub_passes_total"
# The index is mapped, so damage under a running node may rightly end its process.
FILES_IN_USE = ("log/*.seg", "log/*.seg", "journal/*.journal", "journal/*.journal", "MANIFEST", "cluster/map")
FILES_AT_REST = (*FILES_IN_USE, "index/data.mdb")


def files_find(node, pattern):
	return sorted(glob.glob(os.path.join(node.store, "**", pattern), recursive=True))


def place_choose(rng, node, pattern):
	"""Returns a file that matches at any depth, and an offset before its trailing zeros; or None."""
	places = []
	for path in files_find(node, pattern):
		with open(path, "rb") as file:
			if used := len(file.read().rstrip(b"\0")):
				places.append((path, rng.randrange(used)))
	return rng.choice(places) if places else None


class DamagingFaults(ChangingFaults):
	KINDS = (*ChangingFaults.KINDS, "rot", "rollback")

	def __init__(self, *arguments):
		super().__init__(*arguments)
		self.damagers = {}

	def repair_await(self, victim):
		"""The background scrub must do all the work, so that the command, which also repairs, finds nothing."""
		def is_verified():
			found = json.loads(victim.ctl("--json", "scrub", check=False).stdout or "{}")
			require(not found.get("findings"), f"{victim} has not repaired itself: {found}")
			return found.get("notes") == []

		period = victim.settings.get("store.scrub_period")
		victim.settings["store.scrub_period"] = "1s"
		victim.reload()
		goal = victim.metric(PASSES) + 2  # the running pass may be beyond the damage
		self.cluster.wait(f"two passes of the scrub on {victim}", lambda: victim.metric(PASSES) >= goal)
		victim.settings["store.scrub_period"] = period
		victim.reload()
		self.cluster.wait_healthy()
		self.cluster.wait(f"a complete scrub on {victim}", lambda: is_verified() or self.dwell(2))

	def rot(self, victim):
		"""Blocks of a running, stopped or killed node are damaged."""
		state = self.rng.choice(("pause", "stop", "kill"))
		patterns = FILES_IN_USE if state == "pause" else FILES_AT_REST
		# The shim for EIO is loaded at the next start.
		kinds = [kind for kind in damage.KINDS if kind != "eio" or state != "pause"]
		getattr(victim, state)()
		if victim not in self.damagers:
			self.damagers[victim] = damage.Disk(victim)
		for _ in range(self.rng.randint(1, 3)):
			kind, pattern = self.rng.choice(kinds), self.rng.choice(patterns)
			require(any(files_find(node, pattern) for node in self.cluster.nodes), f"no node has a file {pattern}")
			if place := place_choose(self.rng, victim, pattern):
				print(f" [{state}, {kind} {os.path.relpath(place[0], victim.store)} at {place[1]}]", end="", flush=True)
				self.damagers[victim].damage(kind, *place)
				self.count["damaged blocks"] += 1
		if state == "pause":
			victim.resume()
		else:
			self.disks[victim].shadow_reset()
			victim.start()
		self.dwell(2)
		self.repair_await(victim)

	def rollback(self, victim):
		"""The machine returns to a snapshot of its disk."""
		snapshot = os.path.join(victim.directory, "snapshot")
		victim.pause()
		shutil.copytree(victim.store, snapshot)
		victim.resume()
		self.dwell(self.rng.choice((0.5, 5)))
		victim.wipe()
		shutil.copytree(snapshot, victim.store, dirs_exist_ok=True)
		shutil.rmtree(snapshot)
		self.disks[victim].shadow_reset()
		victim.start()
		self.repair_await(victim)
