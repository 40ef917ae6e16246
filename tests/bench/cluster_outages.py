# SPDX-License-Identifier: GPL-2.0-or-later
"""The stages of cluster-bench that time the clients of a cluster while one node or link fails."""
import itertools
import json
import math
import os
import random
import statistics
import time

import mailrun
from osnc import Failure
from osnc.fault.machine import SlowDisk
from osnc.fault.probe import Probes
from osnc.wait import SCALE

SETTINGS = mailrun.SETTINGS
RATE = 60  # requests per second
LIMIT = 60 * SCALE  # seconds until a client gives up
GRAY = ("stall", "slow_200", "link", "freeze", "slow_2000", "one_way")
SILENT = ("pause", "power_cut")


class Faults:
	"""Each public method causes a fault, and returns the function that ends it."""

	def __init__(self, cluster):
		self.cluster = cluster
		self.disks = {node: SlowDisk(node) for node in cluster.nodes}

	def stall(self, victim):
		self.disks[victim].stall()
		return self.disks[victim].heal

	def freeze(self, victim):
		self.disks[victim].stall(writes=True)
		return self.disks[victim].heal

	def slow_200(self, victim):
		self.disks[victim].slow(200)
		return self.disks[victim].heal

	def slow_2000(self, victim):
		self.disks[victim].slow(2000)
		return self.disks[victim].heal

	def link(self, one, other):
		self.cluster.link_break(one, other)
		return self.cluster.heal

	def one_way(self, one, other):
		self.cluster.drop(*random.sample(([one], [other]), 2))
		return self.cluster.heal

	def pause(self, victim):
		victim.pause()
		return victim.resume

	def power_cut(self, victim):
		def restore():
			self.cluster.heal()
			victim.start()

		self.cluster.power_cut(victim)
		return restore


def victim_choose(cluster, number):
	"""The nodes take turns. A node that leads less than half of its share would make the fault too easy."""
	victim = cluster.nodes[number % len(cluster.nodes)]
	status = cluster.wait("a status", victim.status)
	leaders = {row["name"]: row["leaders"] for row in status["nodes"]}
	if leaders[victim.name] < statistics.mean(leaders.values()) / 2:
		victim = max(cluster.nodes, key=lambda node: leaders[node.name])
	return victim, leaders[victim.name]


def fault_run(faults, probes, number, kind, seconds):
	"""Returns the Outage of the fault, and that of the recovery from it."""
	cluster = faults.cluster
	victim, leaders = victim_choose(cluster, number)
	is_link = kind in ("link", "one_way")
	nodes = [victim, random.choice(cluster.others(victim))] if is_link else [victim]
	roles = {"suspects" if is_link else "victims": nodes}
	probes.fault_begin(kind, **roles)
	repair = getattr(faults, kind)(*nodes)
	time.sleep(seconds)  # the fault lasts
	outage = probes.fault_end()
	probes.fault_begin("recovery", **roles)
	repair()
	repaired = time.monotonic()
	cluster.wait_healthy()
	recovery = probes.fault_end(repaired)
	print(f"  {outage.name()}, leading {leaders}: {outage}; recovery {recovery.longest('healthy'):.2f} s", flush=True)
	for violation in itertools.chain(outage.violations(), recovery.violations()):
		raise Failure(" ".join(violation))
	return outage, recovery


def p99(values):
	return sorted(values)[math.ceil(0.99 * len(values)) - 1]


def measure(work, metric, kinds, count, size=5, accounts=60, seconds=2.5):
	"""Returns the rows, and leaves the clients' events in METRIC.jsonl."""
	events = []
	with mailrun.cluster_open(work, size, SETTINGS, namespaces=True) as cluster:
		faults = Faults(cluster)
		addresses = cluster.form().accounts_add(*(f"u{number}" for number in range(accounts)))
		cluster.wait_balanced()
		for node, address in itertools.product(cluster.nodes, addresses):
			node.pop3(address).quit()  # fills the login cache
		try:
			with Probes(cluster.nodes, addresses, events, random.random(), LIMIT, RATE) as probes:
				outages, recoveries = zip(*(fault_run(faults, probes, number, kinds[number % len(kinds)], seconds)
							    for number in range(count)))
		finally:
			with open(os.path.join(work, metric + ".jsonl"), "w", encoding="ascii") as file:
				file.writelines(json.dumps(event) + "\n" for event in events)
	waits = [outage.longest("healthy") for outage in outages]
	return [(f"{metric}_p99_seconds", p99(waits), "s", "one second", 1),
		(f"{metric}_p50_seconds", statistics.median(waits), "s"),
		*((f"{metric}_{kind}_max_seconds", max(waits[index::len(kinds)]), "s") for index, kind in enumerate(kinds[:count])),
		(f"{metric}_balancer_p99_seconds", p99([outage.longest("balancer") for outage in outages]), "s"),
		(f"{metric}_recovery_p99_seconds", p99([outage.longest("healthy") for outage in recoveries]), "s"),
		(f"{metric}_faults", count, "faults"),
		(f"{metric}_requests", sum(len(outage.requests["healthy"]) for outage in outages), "requests"),
		(f"{metric}_repeated", sum(len(outage.failed("healthy")) for outage in outages), "requests")]
