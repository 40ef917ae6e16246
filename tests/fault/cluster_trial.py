# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs a cluster in network namespaces through a plan of faults; cluster_history.py judges what the clients saw.

usage: TEST [SEED [FAULTS [KIND...]]]

A long plan gets a new cluster for each round. The seed fixes the order of the faults, and in virtual
time also their timing.
"""
import collections
import contextlib
import json
import os
import random
import shutil
import signal
import sys
import time

from cluster_disk import SHIM, Disk
from cluster_history import history_check
from osnc import BIN, Failure, network
from osnc.cluster import Cluster
from osnc.fault import simulator, trial, world

SETTINGS = {"cluster.timeout": "2s", "store.segment_size": "2M", "store.reserve": "8M", "loops": 1}
GRAY = ("stall", "freeze", "slow_disk", "slower_disk", "link", "one_way")  # the first of each hits a shard's leader


def leader_find(faults, kind):
	"""Returns the leader of the root group or of a shard."""
	leader = faults.cluster.leader()
	names = [shard.get("leader") for shard in leader.status().get("shards", [])]
	name = faults.rng.choice(names) if names and (kind in GRAY or faults.rng.random() < 0.5) else leader.name
	return next((node for node in faults.cluster.nodes if node.name == name), leader)


def faults_run(faults, plan):
	"""A kind may cause several faults. The plan then loses as many of its last entries."""
	faults.faults_left = len(plan)
	for kind, hits_leader in plan:
		if not faults.faults_left:
			break
		begin = time.monotonic()
		number = len(plan) - faults.faults_left + 1
		print(f"{time.strftime('%T', time.gmtime())} ({begin:.3f}) #{number}", end="", flush=True)
		try:
			print(faults.prepare(kind, faults.faults_left), end="", flush=True)
			leader = leader_find(faults, kind)
			victim = leader if hits_leader else faults.rng.choice(faults.cluster.others(leader))
			print(f" {kind} {victim}, leader {leader}", end="", flush=True)
			faults.inject(kind, victim)
		finally:
			print(f": {time.monotonic() - begin:.1f} s", flush=True)


def round_run(directory, seed, plan, faults_class):
	with contextlib.ExitStack() as stack:
		settings = {**SETTINGS, "cluster.journal_size": faults_class.JOURNAL_SIZE, **faults_class.SETTINGS}
		cluster = Cluster(directory, 3, settings, namespaces=True, tiebreaker=faults_class.TIEBREAKER)
		for node in cluster.nodes:
			node.program = faults_class.PROGRAM or node.program
		disks = {node: Disk(node) for node in cluster.nodes}
		stack.callback(lambda: [disk.unmount() for disk in disks.values()])
		stack.enter_context(cluster).form()
		accounts = cluster.accounts_add("archive", *(f"user{number}" for number in range(faults_class.ACCOUNTS)))
		load = faults_class.LOAD(cluster.servers(), accounts, os.path.join(directory, "history"), seed,
					 pause=faults_class.PAUSE, sharded=faults_class.SIZE > 3)
		faults = faults_class(cluster, disks, load, random.Random(seed))
		with load:
			faults_run(faults, plan)
			faults.finish()
		load.read_back()
		result = history_check(load.events)
		print(result, flush=True)
		if result.violations:
			raise Failure("the history has violations")
		faults.rest_check()
		for node in cluster.nodes:
			scrub = json.loads(node.ctl("--json", "scrub", check=False).stdout or "{}")
			if scrub.get("findings", True) or scrub["notes"]:
				raise Failure(f"scrub on {node}: {scrub}")
		if faults.ENDS_IN_RECOVERY:
			faults.recovery_check()
		for node in cluster.nodes:
			node.stop()
	shutil.rmtree(directory)
	return faults.count + collections.Counter(acknowledged=result.count["ok"])


def plan_run(directory, seed, faults_class, long_total, short_kinds):
	kinds = sys.argv[3:] or (faults_class.KINDS if trial.LONG or len(sys.argv) > 2 else short_kinds)
	total = int(sys.argv[2]) if len(sys.argv) > 2 else long_total if trial.LONG else len(kinds)
	plan, count, rng = [], collections.Counter(), random.Random(seed)
	while len(plan) < total:
		aimed = () if plan else GRAY
		plan += [(kind, kind in aimed or rng.random() < 1.8 / faults_class.SIZE) for kind in rng.sample(kinds, len(kinds))]
	del plan[total:]
	try:
		for first in range(0, total, faults_class.ROUND):
			count += round_run(os.path.join(directory, str(first)), f"{seed} {first}",
					   plan[first:first + faults_class.ROUND], faults_class)
	except Failure as failure:
		raise trial.Failure(failure) from failure
	if not count["snapshots"] and sum(kind == "lag" for kind, _ in plan) >= 10:
		raise trial.Failure("no node received a snapshot")
	return f"{total} faults; " + ", ".join(f"{name}: {number}" for name, number in sorted(count.items()))


def run(name, faults_class, long_total, short_kinds, plain_clock="virtual"):
	"""Exits with the test's status. The plain run has each of short_kinds once."""
	simulator.test_divert(plain_clock, next(filter(str.isdecimal, sys.argv[1:2]), None))
	if not network.namespaces_available():
		print("needs root for network and mount namespaces")
		sys.exit(77)
	network.mounts_unshare()
	signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(128 + number))
	# The simulator itself saves TMPDIR after a failure.
	place = {"keeps": False} if world.SIMULATED else {"where": trial.memory()}
	sys.exit(trial.run(name, lambda directory, seed: plan_run(directory, seed, faults_class, long_total, short_kinds),
			   (os.path.join(BIN, "porcupined"), SHIM), **place))
