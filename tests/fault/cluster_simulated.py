# SPDX-License-Identifier: GPL-2.0-or-later
"""The scenario of tools/lab simulate. The seed chooses the machines, the settings, the clients and the faults.

usage, in the simulator: cluster_simulated.py NODES FAULTS [KIND...]; the seed chooses the number of nodes if it is 0

With OSNC_TIEBREAKER in the environment, the last of three nodes is a tiebreaker.
"""
import gc
import itertools
import os
import random
import sys

import cluster_compaction
import cluster_trial
from cluster_aims import AimedFaults
from cluster_compaction import CompactingFaults
from cluster_moves import MovingFaults
from cluster_outbound import OutboundFaults
from cluster_renames import RenamingFaults
from cluster_tiebreaker import TiebreakerFaults
from cluster_upgrades import UpgradingFaults
from osnc import Failure, require
from osnc.fault import world

TIEBREAKER = "OSNC_TIEBREAKER" in os.environ
# Each seed takes one value of each row. Values that multiply the cost of a fault are rare.
TUNING = {
	"wake_latency": (2e-6, 20e-6, 200e-6),
	"network_latency": (30e-6, 300e-6, 3e-3),
	"sync_latency": (50e-6, 1e-3, 8e-3),
	"preempt_one_in": (10, 100, 100, 1000, 1000, 1000),
	"socket_buffer": (4 << 10, 16 << 10, 100 << 10, 100 << 10, 100 << 10, 100 << 10),
}
SETTINGS = {
	"cluster.timeout": ("2s", "2s", "10s"),
	"cluster.replace_after": ("4s", "4s", "30s"),
	"cluster.shards_per_node": (1, 1, 1, 1, 1, 2, 2, 4),
	"cluster.spread": (1, 4, 4),
	"cluster.copy_rate": ("2M", "64M"),
	"store.segment_size": ("1M", "2M"),
	"store.compress": (False, True, True),
	"loops": (1, 1, 2),
	"store.scrub_period": (None, "60s"),
	"undelete.period": (None, "0"),  # kept mail is not erased within a run
}
# The most by which a host's clocks are fast or slow. Leases allow for rates that differ by less than 10%.
DRIFTS = (0, 100e-6, 0.04)
# The verdict on outbound mail counts on the length of a claim, which nodes compare with their calendars. So those
# clients have neither these faults nor drift.
CALENDAR_KINDS = ("clock", "skewed")
# Consecutive seeds take these in turn, since a short search might by chance have no small or no large cluster.
SIZES = (6, 3, 5, 3, 5, 4, 3, 5)
JOURNAL_SIZES = (1 << 20, 1 << 20, 1 << 20, 4 << 20)  # a fault that overfills the journal costs CPU time in proportion
PAUSES = (0.5, 1, 2, 2, 4, 4, 4, 8)
SIZE_WEIGHTS = ((1, 0, 0), (1, 0, 0), (97, 3, 0), (96, 3, 1))
LARGEST_MOVED = (500, 500, 500, 300_000)  # bytes, which each survey reads
CLIENTS = {"mail": (), "renames": (RenamingFaults,), "moves": (MovingFaults,), "outbound": (OutboundFaults,)}
# Every seed has those that its clients allow.
AIMED = (*["silence"] * 4, *["tangle", "departure", "eviction"] * 2, "crash", "ambush", "isolation",
	 "renewal", "amnesia", "rollback", "rot", "dns", "firewall", "burn", "burn", "compaction", "compaction",
	 "backfill", "backfill")
# On three nodes these take the place of the departures. Only there does a node often lead nothing.
AIMED_SMALL = ("isolation", "amnesia") * 2
FIRST = "succession"  # of every seed, since all logs are short only at the beginning
RECOVERY_SHARE = 0.5  # of the seeds, which end with the loss of a majority
COMPACTING_SHARE = 0.6  # of the seeds, which have the settings and the mail for the kind "compaction"
KINDS_OTHER = 3  # a few kinds, each repeated, reach states that an even mix does not


def bases_list(clients):
	aimed = TiebreakerFaults if TIEBREAKER else AimedFaults
	return *CLIENTS[clients], UpgradingFaults if UpgradingFaults.PROGRAM else CompactingFaults, aimed


def kinds_list(size, clients):
	excluded = CALENDAR_KINDS * (clients == "outbound") + ("loss", "departure", "eviction", "renewal") * (size == 3)
	excluded += ("rot_pair",) * TIEBREAKER  # it needs a third store
	return list(dict.fromkeys(kind for base in bases_list(clients) for kind in base.KINDS if kind not in excluded))


def faults_class_build(rng, seed, nodes, kinds):
	"""Returns a class that has the kinds, and the choices that it has."""
	shapes = [(nodes or size, clients) for size in SIZES for clients in ("mail", *CLIENTS)]
	known = sorted({kind for shape in shapes for kind in kinds_list(*shape)})
	if unknown := [kind for kind in kinds if kind not in known]:
		raise Failure(f"{unknown[0]} is not a kind of fault of this search, which has {', '.join(known)}")
	shapes = [shape for shape in shapes if set(kinds) <= set(kinds_list(*shape))]
	require(shapes, f"no clients allow all of {', '.join(kinds)}")
	due = [(size, clients) for size, clients in shapes if size == SIZES[seed % len(SIZES)]]
	size, clients = rng.choice(due or shapes)
	bases = bases_list(clients)
	chosen = {name: rng.choice(values) for name, values in SETTINGS.items()}
	compacts = CompactingFaults in bases and ("compaction" in kinds or rng.random() < COMPACTING_SHARE)
	chosen |= cluster_compaction.SETTINGS if compacts else {}
	members = {"SIZE": size, "ACCOUNTS": rng.choice((4, 9)), "PAUSE": rng.choice(PAUSES),
		   "JOURNAL_SIZE": rng.choice(JOURNAL_SIZES), "ENDS_IN_RECOVERY": not kinds and rng.random() < RECOVERY_SHARE}
	weights = {"SIZE_WEIGHTS": rng.choice(SIZE_WEIGHTS), "MOVED_SIZES": (500, 3000, 20_000, rng.choice(LARGEST_MOVED))}
	weights["ATTACHMENT_SHARE"] = cluster_compaction.ATTACHMENT_SHARE * compacts
	drift = 0 if clients == "outbound" else rng.choice(DRIFTS)
	strands = [kind for kind in AimedFaults.STRANDS if kind not in CALENDAR_KINDS or clients != "outbound"]
	description = {"clients": clients, **members, **weights, **chosen, "drift": drift}
	load = bases[0].LOAD
	members["LOAD"] = type("SeededLoad", (load,), {**weights, "HANDOVER_WAIT": load.HANDOVER_WAIT / (1 + drift)})
	members["STRANDS"] = strands + ["compacting"] * 2 * compacts
	members["SETTINGS"] = {**bases[0].SETTINGS, **chosen}
	members["KINDS"] = [kind for kind in kinds_list(size, clients) if compacts or kind != "compaction"]
	return type("SeededFaults", bases, members), description


def kinds_deal(rng, kinds):
	"""A run has time for few faults besides its tangles, and independent choices would leave some kinds out."""
	yield FIRST
	while True:
		yield from rng.sample(kinds, len(kinds))


def run(seed, nodes, total, kinds):
	rng = random.Random(f"{seed} scenario")
	tuning = {name: rng.choice(values) for name, values in TUNING.items()}
	faults_class, description = faults_class_build(rng, int(seed), nodes, kinds)
	others = [kind for kind in faults_class.KINDS if kind != "storm"]  # a tangle does its work
	aimed = AIMED + AIMED_SMALL * (faults_class.SIZE == 3)
	chosen = [*(kind for kind in aimed if kind in faults_class.KINDS), *rng.sample(others, KINDS_OTHER)]
	print(", ".join(f"{name.lower()} {value}" for name, value in {**description, **tuning}.items()))
	for number in range(1, faults_class.SIZE + 1):
		world.Host(number).drift(rng.uniform(-1, 1) * description["drift"])
	order = itertools.cycle(kinds) if kinds else kinds_deal(rng, chosen)
	plan = [(kind, rng.random() < 0.5) for kind in itertools.islice(order, total)]
	world.tune(**tuning)
	gc.collect()  # or the length of the plan would shift the later collections, which close sockets
	count = cluster_trial.round_run(os.path.join(os.environ["TMPDIR"], "cluster"), seed, plan, faults_class)
	print("counts:", ", ".join(f"{name}: {number}" for name, number in sorted(count.items())))


if __name__ == "__main__":
	try:
		run(os.environ["OSNC_SEED"], int(sys.argv[1]), int(sys.argv[2]), sys.argv[3:])
	except Failure as failure:
		sys.exit(f"FAIL: {failure}")
