# SPDX-License-Identifier: GPL-2.0-or-later
"""The stores of a stopped, empty cluster as a template. Starting a copy takes half the CPU time of forming it."""
import json
import os
import pathlib
import shutil
import tempfile

from osnc.fault import world
from osnc.template import BUILD, template_locked, templates_are_usable

PROGRAM = BUILD / "bin/porcupined"
SOURCES = [PROGRAM, __file__, *(pathlib.Path(__file__).with_name(name) for name in ("node.py", "topology.py"))]
# Copies have the same keys, and try the template's addresses too. None listens here, so none reaches another.
HOST = "127.0.0.254"
# Host names of founders that many tests use. A template for one test would only add to its cost.
FOUNDERS = ("n1.cluster.example", "mx.interop.example", "n1.interop.example")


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
	return templates_are_usable() and all(node_is_ordinary(node, settings) for node in nodes)


def template_form(directory, cluster_create, hostname):
	# The path of a control socket could be too long in the tree.
	with tempfile.TemporaryDirectory() as work, cluster_create(work) as cluster:
		cluster.nodes[0].settings["hostname"] = hostname  # it becomes the first domain
		for node in cluster.nodes:
			node.address = node.settings["cluster.listen"] = f"{HOST}:{node.ports['cluster']}"
		rows = cluster.start().wait_balanced()["nodes"]
		cluster.stop()
		for node in cluster.nodes:
			# With its file "clock", a copy would take the template's age for an outage.
			shutil.copytree(node.store, directory / node.name, ignore=shutil.ignore_patterns("clock"))
	(directory / "ids").write_text(json.dumps({row["name"]: row["id"] for row in rows}))


def template_copy(nodes, cluster_create):
	"""Fills the nodes' stores. cluster_create(directory) returns a Deployment of their number that is not started."""
	hostname = nodes[0].settings["hostname"]
	kind = f"{hostname}-{len(nodes)}"
	with template_locked(kind, SOURCES, lambda empty: template_form(empty, cluster_create, hostname)) as directory:
		ids = json.loads((directory / "ids").read_text())
		for node in nodes:
			shutil.copytree(directory / node.name, node.store, dirs_exist_ok=True)
			hints = [f"{ids[peer.name]} {peer.address}\n" for peer in nodes if peer is not node]
			pathlib.Path(node.store, "cluster/addresses").write_text("".join(hints))
