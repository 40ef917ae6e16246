# SPDX-License-Identifier: GPL-2.0-or-later
"""Five nodes as a server of tests/bench/imap. The CPU is that of all five, whichever node the client uses."""
import contextlib
import statistics

from mailrun import cluster_open
from mailserver import DOMAIN, PASSWORD, Group, Node

NODES = 5
REPLICAS = 3
NO_INDEX = {"search.index_size": 0}  # Dovecot has none
SMALL = {"cluster.shards_per_node": 1, "cluster.election_timeout": 1000}


class Front(Node):
	"""The node that the client connects to."""

	name = "porcupined, five nodes"

	def __init__(self, cluster, node, group):
		self.cluster, self.node, self.group = cluster, node, group
		self.imap, self.lmtp = f"127.0.0.1:{node.ports['imap']}", node.settings["lmtp.listen"][0]

	def restart(self):
		self.node.stop()
		self.node.start()
		self.cluster.wait_healthy()
		self.cluster.wait_balanced()


class Near(Front):
	"""It has a replica of the account's shard."""


class Far(Front):
	"""It has none."""


@contextlib.contextmanager
def fronts_open(work, accounts, small=False):
	"""Yields a Near and a Far for the account u0."""
	group = Group("cluster")
	try:
		with cluster_open(work, 4, SMALL) if small else cluster_open(work, NODES) as cluster:
			for node in cluster.nodes:
				node.settings |= NO_INDEX
				node.settings["lmtp.listen"] = [f"unix:{node.directory}/lmtp"]
				if group.path:
					node.wrapper = ["sh", "-c", 'echo 0 >"$0/cgroup.procs" && exec "$@"', group.path]
			shards, first = cluster.form().wait_balanced()["shards"], cluster.nodes[0]
			first.ask("domain.add", domain=DOMAIN)
			for number in range(accounts):
				first.ask("user.add", address=f"u{number}@{DOMAIN}", password=PASSWORD)
			bucket = next(user["bucket"] for user in first.ask("user.list")["users"] if user["address"] == f"u0@{DOMAIN}")
			home = next(shard for shard in shards if shard["first"] <= bucket <= shard["last"])
			holders = [node for node in cluster.nodes if node.name in (replica["node"] for replica in home["replicas"])]
			yield Near(cluster, holders[0], group), Far(cluster, cluster.others(*holders)[0], group)
	finally:
		group.remove()


def rates(row):
	"""Operations per CPU second by suffix of the metric. A client of a random node is near with 3 chances in 5."""
	near, far = (statistics.median(run[side]["cpu"] / run[side]["many"] for run in row["runs"])
		     for side in ("Near", "Far"))
	return {"": NODES / (REPLICAS * near + (NODES - REPLICAS) * far), "_near": 1 / near, "_far": 1 / far}
