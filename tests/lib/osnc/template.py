# SPDX-License-Identifier: GPL-2.0-or-later
"""Templates: the stores of stopped, empty clusters. Starting a copy takes half the CPU time of forming a cluster.

Tests share them in build/default/templates. The first that needs one forms it, and again after a build or a day.
"""
import collections
import datetime
import fcntl
import json
import os
import pathlib
import shutil
import tempfile

from osnc import TOP
from osnc.fault import world

BUILD = pathlib.Path(TOP, "build/default")
TEMPLATES = BUILD / "templates"
PROGRAM = BUILD / "bin/porcupined"
# Copies have the same keys, and try the template's addresses too. None listens here, so none reaches another.
HOST = "127.0.0.254"
# Host names of founders that many tests use. A template for one test would only add to its cost.
FOUNDERS = ("n1.cluster.example", "mx.interop.example")

copies = collections.Counter()  # that this process has taken, by the founder's host name


def cluster_settings(settings):
	return {key: value for key, value in settings.items() if key.startswith("cluster.")}


def node_is_ordinary(node, settings):
	"""Whether it would form the same cluster as a template's node with those settings."""
	if node.incarnation or os.listdir(node.store):
		return False
	if node.wrapper or node.environment or node.arguments:
		return False
	if node.program != str(PROGRAM) or node.settings["user"]:
		return False
	own = {"cluster.name": node.name, "cluster.listen": f"127.0.0.1:{node.ports['cluster']}"}
	return cluster_settings(node.settings) == {**settings, **own}


def template_suits(nodes, settings):
	if world.SIMULATED:  # a run must depend on its seed alone
		return False
	if nodes[0].settings["hostname"] not in FOUNDERS:
		return False
	nearest = TEMPLATES if TEMPLATES.exists() else BUILD
	is_own = os.access(nearest, os.W_OK) and nearest.stat().st_uid == os.geteuid()
	return is_own and all(node_is_ordinary(node, settings) for node in nodes)


def stamp_compute():
	files = [PROGRAM, *(pathlib.Path(__file__).with_name(f"{name}.py") for name in ("node", "template", "topology"))]
	return repr([datetime.date.today(), *(path.stat().st_ctime_ns for path in files)])


def template_form(cluster, hostname):
	"""Returns the nodes' IDs by name."""
	with cluster:
		cluster.nodes[0].settings["hostname"] = hostname  # it becomes the first domain
		for node in cluster.nodes:
			node.address = node.settings["cluster.listen"] = f"{HOST}:{node.ports['cluster']}"
		rows = cluster.start().wait_balanced()["nodes"]
		cluster.stop()
	return {row["name"]: row["id"] for row in rows}


def template_copy(nodes, cluster_create):
	"""Fills the nodes' stores. cluster_create(directory) returns a Deployment of their number that is not started."""
	hostname = nodes[0].settings["hostname"]
	# Each cluster of one test has another template, since two sites must differ in their IDs and secrets.
	copies[hostname] += 1
	directory = TEMPLATES / f"{hostname}-{len(nodes)}-{copies[hostname]}"
	stamp, stamp_file = stamp_compute(), directory / "stamp"
	TEMPLATES.mkdir(exist_ok=True)
	with open(f"{directory}.lock", "wb") as lock:
		fcntl.flock(lock, fcntl.LOCK_EX)
		if not stamp_file.exists() or stamp_file.read_text() != stamp:
			shutil.rmtree(directory, ignore_errors=True)
			# The path of a control socket could be too long in the tree.
			with tempfile.TemporaryDirectory() as work:
				ids = template_form(cluster_create(work), hostname)
				for name in ids:
					# With its file "clock", a copy would take the template's age for an outage.
					shutil.copytree(f"{work}/{name}/store", directory / name, ignore=shutil.ignore_patterns("clock"))
			(directory / "ids").write_text(json.dumps(ids))
			stamp_file.write_text(stamp)  # last, since a test may be killed
		ids = json.loads((directory / "ids").read_text())
		for node in nodes:
			shutil.copytree(directory / node.name, node.store, dirs_exist_ok=True)
			hints = [f"{ids[peer.name]} {peer.address}\n" for peer in nodes if peer is not node]
			pathlib.Path(node.store, "cluster/addresses").write_text("".join(hints))
