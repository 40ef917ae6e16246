# SPDX-License-Identifier: GPL-2.0-or-later
"""The servers of tests/bench/clients, each on its own copy of a filled store, and the meter of their work."""
import contextlib
import fcntl
import json
import os
import pathlib
import shutil
import subprocess
import time

from clients_account import SHAREE, accounts_fill
from mailrun import LONE, cluster_count, cluster_open
from mailserver import DOMAIN, Group, Peer
from osnc import require
from osnc.ports import port_allocate
from osnc.wait import wait_for
from speed_counts import threads_read
from speed_site import HASH, key_create
from speed_storm import NETWORK

# Few shards and slow heartbeats keep an idle cluster's work small beside that of a short row.
SETTINGS = {"auth.yescrypt_cost": None, "cluster.shards_per_node": 1, "cluster.election_timeout": 3000}
CLUSTER_PORT = 7000  # a copy of a store must find its peers where they were
QUIET = 0.02  # CPU seconds a second, below which a node rests


def rest_wait(server, seconds=0.05):
	def is_quiet():
		before = server.group.cpu()
		time.sleep(seconds)
		return server.group.cpu() - before < QUIET * server.size * seconds

	wait_for("the servers to rest", is_quiet, 600, 0)


@contextlib.contextmanager
def locked(path):
	with open(f"{path}.lock", "wb") as lock:
		fcntl.flock(lock, fcntl.LOCK_EX)
		yield


def filled_get(directory, fill):
	"""Returns the accounts' facts. Unless an earlier run has done so, fill() first creates the directory."""
	path = directory / "facts.json"
	with locked(directory):
		if not path.exists():
			print(f"filling {directory}", flush=True)
			shutil.rmtree(directory, ignore_errors=True)
			directory.mkdir()
			path.write_text(json.dumps(fill()))
		return json.loads(path.read_text())


class Meter:
	"""Adds up the CPU time and the wake-ups of its "with" blocks, less those of idle servers in the same time."""

	def __init__(self, server):
		self.server, self.cpu, self.wakeups = server, 0, 0

	def __enter__(self):
		rest_wait(self.server)
		self.threads = threads_read(self.server)
		self.begin, self.cpu_before = time.monotonic(), self.server.group.cpu()

	def __exit__(self, kind, error, trace):
		if kind:
			return
		rest_wait(self.server)
		cpu, seconds = self.server.group.cpu() - self.cpu_before, time.monotonic() - self.begin
		wakeups = (threads_read(self.server) - self.threads).total()
		idle_cpu, idle_wakeups = self.server.idle
		# The idle rate is an estimate, and must not make a short row look free.
		self.cpu += max(cpu - idle_cpu * seconds, cpu / 2)
		self.wakeups += max(wakeups - idle_wakeups * seconds, 0)


class Dovecot(Peer):
	name = "Dovecot 2.3 (mdbox, zstd)"
	idle, size = (0, 0), 1
	entered = contextlib.nullcontext

	def __init__(self, cache, scale):
		super().__init__()
		require(self.group.path, "the benchmark needs control groups to count CPU time")
		mail, kept = pathlib.Path(self.folder, "vmail"), cache / "dovecot"

		def fill():
			facts = accounts_fill(self, scale)
			rest_wait(self, 1)
			subprocess.run(["cp", "-a", mail, kept], check=True)
			return facts

		self.scale, self.facts = scale, filled_get(kept, fill)
		subprocess.run(["cp", "-aT", kept / "vmail", mail], check=True)

	def restart(self):
		"""Each session has a new process anyway."""


class Server:
	"""The node that has the set-up's role for the user. The CPU time is that of all nodes."""

	def __init__(self, site, setup, user):
		self.site, self.setup, self.user, self.name = site, setup, user, f"porcupined ({setup})"
		self.group, self.idle, self.scale, self.facts = site.group, site.idle, site.scale, site.facts
		self.size = site.size
		self.node_choose()

	def node_choose(self):
		self.node = self.site.node_find(self.setup, self.user)
		self.imap, self.entered = f"127.0.0.1:{self.node.ports['imap']}", self.node.entered

	def restart(self):
		"""Of all nodes, after which another one may be the leader."""
		self.site.nodes_stop()
		self.site.nodes_start()
		self.node_choose()


class Site:
	def __init__(self, cluster, group, scale):
		self.cluster, self.group, self.scale, self.size = cluster, group, scale, len(cluster.nodes)
		self.is_lone, self.idle, self.facts = self.size == 1, (0, 0), None

	def node_find(self, setup, user):
		first = self.cluster.nodes[0]
		if self.is_lone:
			return first
		bucket = next(row["bucket"] for row in first.ask("user.list")["users"] if row["address"] == f"{user}@{DOMAIN}")
		home = next(shard for shard in self.cluster.wait_balanced()["shards"] if shard["first"] <= bucket <= shard["last"])
		roles = {**{replica["node"]: "follower" for replica in home["replicas"]}, home["leader"]: "leader"}
		return next(node for node in self.cluster.nodes if roles.get(node.name, "far") == setup)

	def nodes_stop(self):
		for node in self.cluster.nodes:
			node.stop()

	def nodes_start(self):
		"""Also waits for the pass of the job "search-index" that follows a start, so that no row pays for it."""
		def has_passed(node):
			job = next(row for row in node.ask("jobs")["jobs"] if row["name"] == "search-index")
			return job["last_success"] and job["state"] != "running"

		for node in self.cluster.nodes:
			node.start()
		if not self.is_lone:
			self.cluster.wait_balanced()
		wait_for("the job search-index", lambda: all(map(has_passed, self.cluster.nodes)), 1800, 0.5)
		rest_wait(self, 0.5)

	def fill(self, directory):
		nodes, scale = self.cluster.nodes, self.scale
		if self.is_lone:
			nodes[0].start()
		else:
			self.cluster.form().wait_balanced()
		nodes[0].ask("domain.add", domain=DOMAIN)
		users = [f"u{1 + number}" for number in range(scale.crowd if self.is_lone else scale.owners)]
		for user in scale.large.user, scale.small.user, SHAREE, *users:
			nodes[0].ask("user.add", address=f"{user}@{DOMAIN}", hash=HASH)
		for owner in users[:scale.owners]:
			nodes[0].ctl("share", "add", f"{owner}@{DOMAIN}", f"{SHAREE}@{DOMAIN}")
		facts = accounts_fill(Server(self, "leader", scale.large.user), scale)
		self.nodes_stop()
		self.nodes_start()
		self.nodes_stop()
		for node in nodes:
			# With its file "clock", a copy would take its age for an outage.
			shutil.copytree(node.store, directory / node.name, ignore=shutil.ignore_patterns("clock"))
			node.wipe()
		return facts

	def start(self, directory):
		self.facts = filled_get(directory, lambda: self.fill(directory))
		for node in self.cluster.nodes:
			subprocess.run(["cp", "-aT", directory / node.name, node.store], check=True)
		self.nodes_start()
		samples = []
		for _ in range(3):
			threads, cpu, begin = threads_read(self), self.group.cpu(), time.monotonic()
			time.sleep(1)  # the period of the nodes' jobs
			cpu, seconds = self.group.cpu() - cpu, time.monotonic() - begin
			samples.append((cpu / seconds, (threads_read(self) - threads).total() / seconds))
		self.idle = sorted(samples)[1]


@contextlib.contextmanager
def site_open(work, cache, scale, is_lone):
	group = Group("clients")
	with contextlib.ExitStack() as stack:
		stack.callback(group.remove)
		require(group.path, "the benchmark needs control groups to count CPU time")
		key = key_create(work, "ecdsa")
		settings = {**SETTINGS, "tls.certificate": key, "tls.key": key, **(LONE if is_lone else {})}
		cluster = stack.enter_context(cluster_open(work, 1 if is_lone else 4, settings, namespaces=True))
		cluster_count(cluster, group)
		for node in cluster.nodes:
			node.program = os.environ.get("BENCH_PROGRAM") or node.program
			if is_lone:
				node.ports["imaps"] = port_allocate()
				node.settings["imaps.listen"] = [f"127.0.0.1:{node.ports['imaps']}"]
				node.namespace.ip(f"route add local {NETWORK} dev lo")
			else:
				node.address = node.settings["cluster.listen"] = f"{node.host}:{CLUSTER_PORT}"
		site = Site(cluster, group, scale)
		site.start(cache / ("lone" if is_lone else "cluster"))
		yield site
