# SPDX-License-Identifier: GPL-2.0-or-later
"""Starts a Python program in the simulator, tests/simulator. osnc.fault.world is that program's view of it."""
import dataclasses
import os
import shutil
import subprocess
import sys
import unittest

from osnc import LONG, TOP, Failure, require
from osnc.fault import world

BUILD = os.path.join(TOP, "build/default/simulator")
UNAVAILABLE = 77
LIMIT = 24 * 3600  # virtual seconds
INHERITED = ("OSNC_LONG", "OSNC_TOPOLOGY", "OSNC_VARIANT")  # by a test that is diverted here
# Nothing else of the caller's environment may reach a run.
ENVIRONMENT = {
	"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C.UTF-8", "TZ": "UTC", "TMPDIR": "/run/osnc",
	"PYTHONPATH": "tests/lib:tests/fault", "PYTHONHASHSEED": "0", "OSNC_SIMULATED": "1",
	"GLIBC_TUNABLES": "glibc.pthread.rseq=0",  # or libc would know the real CPU
	"OPENSSL_CONF": "/dev/null",  # the machine's file would choose the algorithms of each handshake
	# These two halve the cost of starting a node.
	"SSL_CERT_FILE": "/dev/null", "MALLOC_ARENA_MAX": "1",
}


class Unavailable(Failure):
	"""This machine cannot run the simulator."""


@dataclasses.dataclass
class Run:
	"""Its directory has the merged log, the output if that was not shown, and after a failure the files."""

	directory: str
	passed: bool
	hash: str
	seconds: float  # virtual
	steps: int

	def read(self, name):
		with open(os.path.join(self.directory, name), encoding="utf-8", errors="replace") as file:
			return file.read()


def simulate(directory, seed, arguments, shown=False, trace=False, debug=(0, 0), environment=None):
	"""Runs Python with the arguments, from the top of the tree. debug is the host and the time at which gdb attaches."""
	if os.uname().machine != "x86_64":
		raise Unavailable("the simulator needs x86-64")
	require(os.path.exists(f"{BUILD}/simulator.so"), f"{BUILD}/simulator.so is not built")
	os.makedirs(directory)
	numbers = seed, LIMIT, int(trace), debug[0], round(debug[1] * 1e9)
	variables = {**ENVIRONMENT, "OSNC_SEED": str(seed), **(environment or {})}
	command = [f"{BUILD}/simulator", os.path.relpath(f"{BUILD}/simulator.so", TOP), directory, *map(str, numbers),
		   *(f"{name}={value}" for name, value in variables.items()), "/usr/bin/python3", "-BSu", *arguments]
	with open(os.path.join(directory, "output"), "wb") as output:
		done = subprocess.run(command, cwd=TOP, stdout=None if shown else output,
				      stderr=None if debug[0] else subprocess.PIPE, text=True)
	result = os.path.join(directory, "result")
	if not os.path.exists(result):
		raise (Unavailable if done.returncode == UNAVAILABLE else Failure)((done.stderr or "the simulator failed").strip())
	with open(result, encoding="ascii") as file:
		digest, nanoseconds, steps = file.read().split()
	return Run(directory, not done.returncode, digest, int(nanoseconds) / 1e9, int(steps))


def test_simulate(plain_clock, seed=None):
	"""Runs the calling test in virtual time and returns whether it has passed; or returns None, for real time.

	OSNC_CLOCK chooses. Without it, real time serves the long run, other builds, and a machine without the simulator.
	"""
	demanded = os.environ.get("OSNC_CLOCK")
	clock = demanded or ("real" if LONG or "OSNC_VARIANT" in os.environ else plain_clock)
	if clock not in ("real", "virtual"):
		sys.exit(f"OSNC_CLOCK={clock}: expected real or virtual")
	if world.SIMULATED or clock == "real":
		return None
	# The rounds of tests/run --repeat would otherwise all be the same run.
	seed = int(seed or os.environ.get("OSNC_SEED") or 1) + int(os.environ.get("OSNC_ROUND", "1")) - 1
	inherited = {name: os.environ[name] for name in INHERITED if name in os.environ}
	# Tests of two parts may have the same name, and run at once.
	name = "-".join(os.path.abspath(sys.argv[0]).split("/")[-2:])
	directory = os.path.join(BUILD, "runs", f"{name}-{inherited.get('OSNC_TOPOLOGY', seed)}")
	shutil.rmtree(directory, ignore_errors=True)
	arguments = [os.path.relpath(sys.argv[0], TOP), *sys.argv[1:]]
	try:
		run = simulate(directory, seed, arguments, shown=True, environment=inherited)
	except Unavailable as reason:
		if demanded:
			sys.exit(f"OSNC_CLOCK=virtual: {reason}")
		print(f"running in real time: {reason}", flush=True)
		return None
	print(f"OSNC_SEED={seed}: {run.seconds:.1f} virtual seconds; hash {run.hash}; merged log: {directory}/log")
	if not run.passed:
		print(f"the run's files: {directory}/files")
	return run.passed


def test_divert(plain_clock, seed=None):
	"""Exits with the status of test_simulate(); or returns, and the test runs in real time."""
	if (passed := test_simulate(plain_clock, seed)) is not None:
		sys.exit(not passed)


def real_time(reason):
	"""Marks a case that cannot run in the simulator, or shows less there. See unittest_main()."""
	def mark(method):
		method.real_time_reason = reason
		return method
	return mark


def cases_list(suite):
	if not isinstance(suite, unittest.TestSuite):
		return [suite]
	return [case for part in suite for case in cases_list(part)]


def case_needs_real_time(case):
	return hasattr(getattr(case, case.id().rpartition(".")[2], None), "real_time_reason")


class Program(unittest.TestProgram):
	def runTests(self):
		cases, passed = cases_list(self.test), None
		real = [case for case in cases if case_needs_real_time(case)]
		if world.SIMULATED:
			cases = [case for case in cases if case not in real]
		elif cases != real:
			passed = test_simulate("virtual")
		if passed is not None and not (passed and real):
			sys.exit(not passed)
		self.test = unittest.TestSuite(real if passed else cases)
		super().runTests()


def unittest_main():
	"""Takes the place of unittest.main(). The cases marked real_time() follow those in virtual time."""
	Program()
