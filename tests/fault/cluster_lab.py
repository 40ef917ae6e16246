# SPDX-License-Identifier: GPL-2.0-or-later
"""Checked load on the nodes of tools/lab."""
import json
import os
import secrets
import signal
import subprocess
import sys

from cluster_history import history_check
from cluster_load import Load
from osnc import TOP, Failure
from osnc.node import Endpoint
from osnc.wait import wait_for


def lab_run(*words):
	done = subprocess.run([os.path.join(TOP, "tools/lab"), *words], stdout=subprocess.PIPE, text=True)
	if done.returncode:
		raise Failure(f"tools/lab {' '.join(words)} failed")
	return done.stdout


def lab_status():
	return json.loads(lab_run("status", "--json"))


def lab_endpoints():
	return [Endpoint(node["name"], node["ports"], node["control"]) for node in lab_status()["nodes"]]


def health_await(nodes):
	wait_for("a healthy cluster", lambda: all(node.status().get("healthy") for node in nodes))


def load_check(nodes, action, sharded):
	"""Runs action(load) while clients use temporary accounts. Returns whether they saw a violation."""
	health_await(nodes)
	run, password = secrets.token_hex(3), secrets.token_hex(12)
	accounts = [f"chaos-{run}-{number}@lab.example" for number in range(12 if sharded else 4)]
	path = os.path.join(lab_status()["folders"]["lab"], "history.jsonl")
	load = Load(nodes, accounts, path, run, password, 0.05, sharded)
	for account in accounts:
		nodes[0].ask("user.add", address=account, password=password)
	print(f"SMTP, POP3 and IMAP clients use random nodes; their history goes to {load.path}", flush=True)
	with load:
		action(load)
	print("reading all mail back", flush=True)
	load.read_back()
	result = history_check(load.events)
	for account in () if result.violations else accounts:
		nodes[0].ask("user.remove", address=account)
	print(result)
	return bool(result.violations)


def command_run(name, function):
	"""Exits with the result of function()."""
	def end(number, frame):
		signal.signal(signal.SIGHUP, signal.SIG_IGN)  # a closed terminal can send two
		sys.exit(128 + number)

	# A closed terminal must end the current fault too. Under nohup, the run goes on.
	for ending in signal.SIGTERM, signal.SIGHUP:
		if signal.getsignal(ending) != signal.SIG_IGN:
			signal.signal(ending, end)
	try:
		sys.exit(function())
	except (Failure, OSError) as failure:
		sys.exit(f"{name}: {failure}")
	except KeyboardInterrupt:
		sys.exit(130)
