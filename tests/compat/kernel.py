# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs in the VM of kernel.test. usage: kernel.py BIN MODULES [RELEASE]"""
import contextlib
import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile

from answers import command_json, releases_check, releases_list
from osnc import LONG
from osnc.wait import wait_for
from pins import PINS, map_shape, revocation_write

CONTROL = "/run/osnc/policyd"
RETIRED = ("separate-marks", "offload", "tcp-reset")


def run(*command):
	return subprocess.check_output(command, text=True)


def saved_lines():
	return sorted(line for line in run("nat64ctl", "save").splitlines() if not line.startswith("#"))


def translator_update(recorded):
	"""The same files now give transit mode and on-link-mtu, lose the retired settings, and are saved as version 2."""
	answers = recorded["translator"]
	for key in answers.keys() & {"saved", "saved with devices"}:
		answers[key] = sorted({"version 2", *(re.sub(rf" ({'|'.join(RETIRED)})=1", "", line) for line in answers[key])})
	for instance in answers["instance list"]["output"]:
		settings = instance["settings"]
		settings.update({"transit": int(instance["mode"] == "stateful"), "on-link-mtu": 1})
		for name in RETIRED:
			settings.pop(name, None)
	return recorded


def translator_read():
	"""Loading the file and saving it again gives the same lines, and the same objects."""
	run("insmod", f"{sys.argv[2]}/nat64.ko")
	run("nat64ctl", "load", "nat64.conf")
	answers = {"saved": saved_lines()}
	for words in ("instance list", "eamt list siit", "pool4 list office"):
		answers[words] = command_json("nat64ctl", "--json", *words.split())
	if os.path.exists("nat64-devices.conf"):
		run("nat64ctl", "load", "nat64-devices.conf")
		answers["saved with devices"] = saved_lines()
	run("rmmod", "nat64")  # the next release's instances are numbered from 1 again
	return answers


@contextlib.contextmanager
def policyd_running(state):
	daemon = subprocess.Popen(["policyd", "--set", "policy=managed.policy", "--set", f"enforcement.pins={PINS}",
				   "--set", f"audit.path={state}/audit", "--set", f"audit.key={state}/key",
				   "--set", f"saved_policy={state}/saved"])

	def started():
		if daemon.poll() is not None:
			sys.exit(f"policyd exited with status {daemon.returncode}")
		if not os.path.exists(CONTROL):  # each policyctl would take the emulated CPU from policyd
			return False
		return not subprocess.run(["policyctl", "status"], capture_output=True, check=False).returncode

	wait_for("policyd to start", started, interval=0.5)
	yield
	while daemon.poll() is None:
		with contextlib.suppress(BlockingIOError):  # until policyd has labelled this process
			daemon.terminate()
			daemon.wait()


def tenant_creates_map():
	return subprocess.run(["setpriv", "--reuid=1000", "--clear-groups", "--inh-caps=+bpf", "--ambient-caps=+bpf",
			       "/run/attempt", "map", "1"], stdout=subprocess.PIPE, text=True, check=False).stdout.strip()


def revocations_read():
	"""policyd adopts pinned maps only of the same shape; a revocation that the release left in one still holds."""
	with tempfile.TemporaryDirectory() as state, open("revocation.hex", encoding="ascii") as file:
		if saved := os.path.exists("saved-policy"):
			shutil.copy("saved-policy", f"{state}/saved")
		with policyd_running(state):
			answers = {path: map_shape(path) for path in sorted(glob.glob(f"{PINS}/map_*"))}
			if saved:
				answers["with the saved policy"] = tenant_creates_map()
				run("policyctl", "load")
			answers["without the revocation"] = tenant_creates_map()
			revocation_write(bytes.fromhex(file.read()))
		with policyd_running(state):
			answers["with the revocation"] = tenant_creates_map()
			run("policyctl", "load")
			answers["after a load"] = tenant_creates_map()
	return answers


os.environ["PATH"] = f"{sys.argv[1]}:{os.environ['PATH']}"
shutil.copy(f"{sys.argv[1]}/../tests/vm/policy/attempt", "/run/attempt")
os.makedirs("/run/osnc", exist_ok=True)
run("modprobe", "-a", "nf_conntrack", "nf_defrag_ipv4", "nf_defrag_ipv6")
run("insmod", f"{sys.argv[2]}/osnc_wait.ko")
sys.exit(releases_check("kernel.json", lambda: {"translator": translator_read(), "revocations": revocations_read()},
			"".join(sys.argv[3:]), "0.1.0" if LONG else releases_list("0.1.0")[-1], translator_update))
