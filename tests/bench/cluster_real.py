# SPDX-License-Identifier: GPL-2.0-or-later
"""The real nodes of cluster-scale, each in a network namespace: their cost at rest and under load, and their loss."""
import collections
import concurrent.futures
import contextlib
import glob
import itertools
import json
import os
import re
import subprocess
import tempfile
import time

from cluster_history import history_check
from cluster_load import Load
from osnc import BIN, Failure
from osnc.cluster import Cluster
from osnc.node import DOMAIN
from osnc.topology import bucket
from osnc.wait import wait_for

HASH = "$6$" + "s" * 16 + "$" + "h" * 85 + "."
COUNTERS = {"mails": "porcupined_deliveries_total", "frames": "porcupined_cluster_sent_frames_total",
	    "bytes": "porcupined_cluster_sent_bytes_total", "received": "porcupined_received_octets_total"}
JOINS = 16  # at a time
SESSIONS = 5  # of SMTP, for each node
CHECKED_ACCOUNTS = 4  # in the shards of each victim
NODES_SAMPLED = 3  # in a second, at worst; the load must outlast the reading of the counters
RATE_SHARE_MIN = 0.9  # with fewer mails, the cost at rest would distort the cost of each
SETTLE_LIMIT = 1200  # seconds


def thread_kind(name, in_front):
	"""Names the simulator's cost that stands for the thread."""
	if in_front or name.startswith("loop"):
		return "session"
	return {"cluster": "frame", "journal": "sync"}.get(name, "apply")


def cpu_seconds(node):
	"""Reads the processes' CPU clocks, which include the threads that have exited."""
	return sum(time.clock_gettime(~pid << 3 | 2) for pid in node.pids())


def cpu_sample(nodes):
	sample = collections.Counter(cpu=sum(map(cpu_seconds, nodes)))
	tasks = [(task, pid != node.process.pid)
		 for node in nodes for pid in node.pids() for task in glob.glob(f"/proc/{pid}/task/*")]
	for task, in_front in tasks:
		with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(task + "/comm", encoding="ascii") as name, \
				open(task + "/schedstat", encoding="ascii") as times:
			sample[thread_kind(name.read().strip(), in_front) + "_cpu"] += int(times.read().split()[0]) / 1e9
	return sample


def counters_sample(nodes):
	sample = collections.Counter()
	for node in nodes:
		page = node.get("/metrics")[1]
		for key, name in COUNTERS.items():
			sample[key] += sum(map(float, re.findall(rf"(?m)^{name}(?:{{.*}})? (\S+)$", page)))
	return sample


def rates_measure(nodes, seconds):
	"""Returns the counters and CPU times of that many seconds. Reading the counters is outside the CPU's period."""
	counters_begin, counters = time.monotonic(), counters_sample(nodes)
	cpu_begin, cpu = time.monotonic(), cpu_sample(nodes)
	time.sleep(seconds)
	cpu_end, cpu_after = time.monotonic(), cpu_sample(nodes)
	counters_end, counters_after = time.monotonic(), counters_sample(nodes)
	scale = (cpu_end - cpu_begin) / (counters_end - counters_begin)
	return {**{key: scale * (counters_after[key] - counters[key]) for key in COUNTERS},
		**{key: cpu_after[key] - cpu[key] for key in cpu_after}, "seconds": cpu_end - cpu_begin}


def footprint_read(node):
	footprint = collections.Counter()
	for pid in node.pids():
		with open(f"/proc/{pid}/status", encoding="ascii") as file:
			fields = dict(line.split()[:2] for line in file if line.startswith(("VmRSS", "Threads")))
		footprint.update(resident_bytes=int(fields["VmRSS:"]) << 10, threads=int(fields["Threads:"]),
				 descriptors=len(os.listdir(f"/proc/{pid}/fd")))
	return footprint


def victims_choose(status, count):
	"""Yields the names of that many leaders of which no two share a shard. Taking the newest spares the root group."""
	holders = [{replica["node"] for replica in shard["replicas"]} for shard in status["shards"]]
	leaders = {shard["leader"] for shard in status["shards"]}  # even in a balanced cluster, a node may lead none
	newest = [row["name"] for row in sorted(status["nodes"], key=lambda row: -row["id"]) if row["name"] in leaders]
	for names in itertools.combinations(newest, count):
		if all(len(group.intersection(names)) <= 1 for group in holders):
			yield names


class RealCluster:
	def __init__(self, cluster, accounts):
		self.cluster, self.accounts = cluster, accounts
		self.nodes = list(cluster.nodes)  # those alive
		self.join_seconds = None

	def settled_await(self, what, condition):
		"""Polls one node, and rarely: the status of a large cluster is large."""
		def settled():
			self.cluster.check_alive()
			status = self.nodes[0].status()
			return status and condition(status) and status

		return wait_for(what, settled, SETTLE_LIMIT, 0.2 + len(self.nodes) / 64)

	def form(self):
		first, passwd = self.nodes[0], os.path.join(self.cluster.directory, "passwd")
		with open(passwd, "w", encoding="ascii") as file:
			file.writelines(f"u{number}@{DOMAIN}:{HASH}\n" for number in range(self.accounts))
		for node in self.nodes:
			node.settings["smtp.listen"].append(f"{node.host}:{node.ports['smtp']}")
			node.settings["limits.trusted_networks"] = ["10.0.0.0/8"]  # all mail comes from one address
			node.settings["verify.mode"] = "off"  # the namespaces have no DNS
			node.start()
		first.ask("domain.add", domain=DOMAIN)
		first.ctl("user", "import", passwd)
		first.ctl("cluster", "init")
		begin = time.monotonic()
		for node in self.nodes[1:3]:
			self.cluster.join(node, first)
		for at in range(3, len(self.nodes), JOINS):
			self.batch_join(self.nodes[at:at + JOINS])
		self.settled_await("a balanced cluster", lambda status: status["healthy"] and status["balanced"]
				   and len(status["nodes"]) == len(self.nodes))
		self.join_seconds = time.monotonic() - begin

	def batch_join(self, nodes):
		first = self.nodes[0]
		tokens = [self.cluster.command(first, "token") for _ in nodes]
		with concurrent.futures.ThreadPoolExecutor(JOINS) as pool:
			list(pool.map(lambda node, token: node.ctl("cluster", "join", first.address, token), nodes, tokens))

	def stored_bytes(self):
		return sum(shard["bytes"] for shard in self.nodes[0].status()["shards"])

	def idle_measure(self, seconds):
		"""Returns the figures of each node."""
		begin, before = time.monotonic(), [cpu_seconds(node) for node in self.nodes]
		time.sleep(seconds)
		end, after = time.monotonic(), [cpu_seconds(node) for node in self.nodes]
		return [{"cores": (last - first) / (end - begin), **footprint_read(node)}
			for node, first, last in zip(self.nodes, before, after)]

	def load_measure(self, rate, seconds, strict):
		"""Offers each node that many mails a second. With 'strict', a refused mail or a lower rate is a failure."""
		size, result = len(self.nodes), os.path.join(self.cluster.directory, "load.json")
		empty, warmup = self.stored_bytes(), min(seconds / 5, 2)
		duration = seconds + warmup + 2 + size // NODES_SAMPLED
		command = [os.path.join(BIN, "mailload"), "--quiet", "--json", result, "--pipelining", "--smtp",
			   ",".join(f"{node.host}:{node.ports['smtp']}" for node in self.nodes), "--address", f"u%u@{DOMAIN}",
			   "--accounts", str(self.accounts), "--connections", str(SESSIONS * size), "--rate", str(rate * size),
			   "--duration", str(round(duration))]
		with self.cluster.network.router.entered(), subprocess.Popen(command) as load:
			self.cluster.wait("the first mail", lambda: load.poll() is not None or counters_sample(self.nodes[:3])["mails"])
			time.sleep(warmup)
			run = rates_measure(self.nodes, seconds)
		with open(result, encoding="ascii") as file:
			sent = json.load(file)
		if (load.returncode and strict) or not sent["accepted"]:
			raise Failure(f"mailload failed on {size} nodes: {sent}")
		if strict and run["mails"] < RATE_SHARE_MIN * rate * size * run["seconds"]:
			raise Failure(f"{size} nodes took {run['mails'] / run['seconds']:.0f} of {rate * size} mails a second; "
				      "the machine is too slow for that many nodes")
		time.sleep(warmup)  # followers apply the last entries before the stores are sized
		run["mails"] = max(run["mails"], 1)
		# Mail travels between the nodes as it is stored: compressed, and with the store's records.
		stored_per_byte = (self.stored_bytes() - empty) / counters_sample(self.nodes)["received"]
		return {**run, "nodes": size, "mail_bytes": max(stored_per_byte * run["received"] / run["mails"], 100)}

	def loss_check(self, count):
		"""Cuts the power of nodes of different shards under checked clients, until the others have taken over."""
		status = self.nodes[0].status()
		names = next(victims_choose(status, count), None)
		if not names:
			raise Failure(f"any {count} leaders include two of one shard")
		accounts = self.cluster.accounts_add("archive", *itertools.chain(*(accounts_find(status, name) for name in names)))
		victims = [node for node in self.nodes if node.name in names]
		load = Load(list(self.nodes), accounts, os.path.join(self.cluster.directory, "history"), 1, sharded=True)
		with load:
			self.deliveries_await(load)
			for victim in victims:
				victim.pause()
			begin = time.monotonic()
			for victim in victims:
				self.cluster.power_cut(victim)
			load.nodes = self.nodes = self.cluster.others(*victims)
			self.settled_await("the replacement of the dead nodes", lambda status: is_repaired(status, names))
			repair_seconds = time.monotonic() - begin
			self.deliveries_await(load)
		load.read_back()
		result = history_check(load.events)
		print(result, flush=True)
		if result.violations:
			raise Failure("the history has violations")
		return {"repair_seconds": repair_seconds, "operations": len(load.events), "acknowledged": load.acknowledged}

	def deliveries_await(self, load):
		goal = load.acknowledged + len(self.nodes)
		self.cluster.wait("the checked clients' mail", lambda: load.acknowledged >= goal)


def accounts_find(status, name):
	"""Returns names of accounts in the shards that the node leads."""
	ranges = [(shard["first"], shard["last"]) for shard in status["shards"] if shard["leader"] == name]
	users = (f"{name}-{number}" for number in itertools.count())
	inside = (user for user in users if any(first <= bucket(f"{user}@{DOMAIN}") <= last for first, last in ranges))
	return itertools.islice(inside, CHECKED_ACCOUNTS)


def is_repaired(status, dead):
	holders = [{replica["node"] for replica in shard["replicas"]} for shard in status["shards"]]
	return not status["repairs"] and all(len(group) == 3 and group.isdisjoint(dead) for group in holders)


@contextlib.contextmanager
def cluster_open(work, size, accounts, settings):
	with tempfile.TemporaryDirectory(dir=work) as directory, \
			Cluster(directory, size, settings, namespaces=True) as cluster:
		real = RealCluster(cluster, accounts)
		real.form()
		yield real
