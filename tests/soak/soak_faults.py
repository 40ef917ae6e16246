# SPDX-License-Identifier: GPL-2.0-or-later
"""The soak's faults, one at a time. Each is a context manager that yields its description."""
import contextlib
import itertools
import json
import os
import random
import signal
import time

from cluster_damage import FILES_AT_REST, FILES_IN_USE, PASSES, place_choose
from cluster_lab import health_await
from osnc import damage, require
from osnc.site import plan
from osnc.wait import wait_for
from soak_report import FRONTS_KILLED, KILLED
from soak_site import ROUTER_DAEMONS

FAULT_SECONDS, CALM_SECONDS = (3, 25), (15, 45)
DAMAGE_KINDS = [kind for kind in damage.KINDS if kind != "eio"]  # that one needs a preloaded library
REPAIR_SECONDS = 300
REOPENED = plan.NODES[1:]  # a repair frees the memory of all replicas, and would hide their leaks on node1 too

choices = random.Random()  # within a fault


@contextlib.contextmanager
def killed(site, name):
	try:
		site.kill(name)
		yield f"{name} is killed"
	finally:
		site.start(name)


@contextlib.contextmanager
def paused(site, name):
	try:
		site.kill(name, signal.SIGSTOP)
		yield f"{name} is paused"
	finally:
		site.kill(name, signal.SIGCONT)


@contextlib.contextmanager
def isolated(site, name):
	try:
		site.isolate(name)
		yield f"{name} is cut off from the network"
	finally:
		site.heal(name)


@contextlib.contextmanager
def killed_on_router(site, name):
	try:
		site.router(f"kill -KILL $(</run/{name}.pid)")
		yield f"{name} is killed"
	finally:
		site.router(f"daemon_restart {name}")


@contextlib.contextmanager
def front_killed(site, name):
	front = choices.choice(site.fronts(name))
	site.front_kill(name, front, choices.choice((signal.SIGKILL, signal.SIGSEGV)))
	yield f"the front {front} of {name} is killed; calm"


def blocks_damage(node, patterns):
	"""Returns the description. The node must be halted, or it could remove the chosen file."""
	descriptions = []
	count = choices.randint(1, 3)
	for pattern in choices.sample(patterns, len(patterns)):
		place = place_choose(choices, node, pattern)
		if not place or len(descriptions) == count:
			continue
		kind, (path, offset) = choices.choice(DAMAGE_KINDS), place
		with open(path, "r+b") as file:
			damage.content_damage(kind, file.fileno(), offset)
		descriptions.append(f"{kind} {os.path.relpath(path, node.store)} at {offset}")
	require(descriptions, f"{node} has no file to damage")
	return ", ".join(descriptions)


def repair_await(site, node):
	"""The background scrub must do all the work, so that the command, which also repairs, finds nothing."""
	def is_verified():
		found = json.loads(site.attempt(node.name, "porcupinectl", "--json", "scrub").stdout or "{}")
		require(not found.get("findings"), f"{node} has not repaired itself: {found}")
		return found.get("notes") == []

	goal = site.metric(node.name, PASSES) + 2  # the running pass may be beyond the damage
	wait_for(f"two passes of the scrub on {node}", lambda: site.metric(node.name, PASSES) >= goal,
		 REPAIR_SECONDS, 1)
	health_await(site.nodes)
	wait_for(f"a complete scrub on {node}", is_verified, REPAIR_SECONDS, 2)


@contextlib.contextmanager
def damaged_in_use(site, name):
	node = site.nodes[plan.NODES.index(name)]
	with paused(site, name):
		description = blocks_damage(node, FILES_IN_USE)
	yield f"the disk of {name} is damaged in use ({description}); calm"
	repair_await(site, node)


@contextlib.contextmanager
def damaged_at_rest(site, name):
	node = site.nodes[plan.NODES.index(name)]
	with killed(site, name):
		yield f"the disk of {name} is damaged ({blocks_damage(node, FILES_AT_REST)}), and the node is down"
	repair_await(site, node)


NODE_FAULTS = ((killed, KILLED), (front_killed, FRONTS_KILLED), (damaged_in_use, REOPENED), (paused, plan.NODES),
	       (isolated, plan.NODES), (front_killed, FRONTS_KILLED), (damaged_at_rest, KILLED))
RESTARTS = (*((killed_on_router, name) for name in ROUTER_DAEMONS), (killed, "broker"))


def fault_run(site, load, fault, name, seconds, interrupted):
	site.check_intact()
	site.check_fronts()
	with fault(site, name) as description:
		print(f"{load.minute(time.monotonic()):5.1f} min {load.acknowledged:6} messages acknowledged   "
		      f"{description} for {seconds:.0f} s", flush=True)
		interrupted.wait(seconds)
	health_await(site.nodes)


def faults_run(site, load, minutes, interrupted):
	"""The single daemons restart only at the beginning and at the end, so that a leak has time to show."""
	rng = random.Random(load.seed)
	choices.seed(load.seed)

	def seconds_left():
		return 60 * (minutes - load.minute(time.monotonic()))

	def restart(rows):
		for fault, name in rows:
			if not interrupted.is_set():
				fault_run(site, load, fault, name, FAULT_SECONDS[0], interrupted)

	restart(RESTARTS)
	for fault, names in itertools.cycle(NODE_FAULTS):
		interrupted.wait(min(rng.uniform(*CALM_SECONDS), seconds_left()))
		if interrupted.is_set() or load.crashes or seconds_left() <= 0:
			break
		fault_run(site, load, fault, rng.choice(names), rng.uniform(*FAULT_SECONDS), interrupted)
	restart([*RESTARTS, *((killed, name) for name in plan.NODES if name not in KILLED)])
