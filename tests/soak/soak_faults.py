# SPDX-License-Identifier: GPL-2.0-or-later
"""The soak's faults, one at a time. Each is a context manager that yields its description."""
import contextlib
import itertools
import random
import signal
import time

from cluster_lab import health_await
from osnc.site import plan
from soak_report import KILLED
from soak_site import ROUTER_DAEMONS

FAULT_SECONDS, CALM_SECONDS = (3, 25), (15, 45)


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


NODE_FAULTS = ((killed, KILLED), (paused, plan.NODES), (isolated, plan.NODES))
RESTARTS = (*((killed_on_router, name) for name in ROUTER_DAEMONS), (killed, "broker"))


def fault_run(site, load, fault, name, seconds, interrupted):
	site.check_intact()
	with fault(site, name) as description:
		print(f"{load.minute(time.monotonic()):5.1f} min {load.acknowledged:6} messages acknowledged   "
		      f"{description} for {seconds:.0f} s", flush=True)
		interrupted.wait(seconds)
	health_await(site.nodes)


def faults_run(site, load, minutes, interrupted):
	"""The single daemons restart only at the beginning and at the end, so that a leak has time to show."""
	rng = random.Random(load.seed)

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
