# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults in a cluster that an earlier release has founded, and whose nodes upgrade and return meanwhile."""
import os

from cluster_changes import ChangingFaults
from osnc import BIN

NEW = os.path.join(BIN, "porcupined")
OLD = os.environ.get("OSNC_UPGRADE_FROM")
RETURN_SHARE = 0.3  # of the restarts of an upgraded node


class UpgradingFaults(ChangingFaults):
	PROGRAM = OLD

	def prepare(self, kind, remaining):
		"""The fault strikes while a node that has changed its release catches up."""
		change, node = super().prepare(kind, remaining), self.rng.choice(self.cluster.nodes)
		if node.program == NEW and self.rng.random() > RETURN_SHARE:
			return change
		self.restart_as(node, NEW if node.program == OLD else OLD)
		return f"{change} {'return' if node.program == OLD else 'upgrade'} {node},"

	def restart_as(self, node, program):
		self.rng.choice((node.stop, node.kill))()
		node.program = program
		node.start()
		self.count["upgrades" if program == NEW else "returns"] += 1

	def finish(self):
		for node in self.cluster.nodes:
			if node.program == OLD:
				self.restart_as(node, NEW)
		node = self.rng.choice(self.cluster.nodes)
		self.cluster.wait("the end of the upgrade", lambda: not node.ctl("upgrade", "finish", check=False).returncode)
		super().finish()
