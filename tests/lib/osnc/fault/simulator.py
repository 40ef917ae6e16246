# SPDX-License-Identifier: GPL-2.0-or-later
"""Starts a Python program in the simulator, tests/simulator. osnc.fault.world is that program's view of it."""
import dataclasses
import os
import subprocess

from osnc import TOP, Failure, require

BUILD = os.path.join(TOP, "build/default/simulator")
UNAVAILABLE = 77
LIMIT = 24 * 3600  # virtual seconds
# Nothing of the caller's environment may reach a run.
ENVIRONMENT = {
	"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C.UTF-8", "TZ": "UTC", "TMPDIR": "/run/osnc",
	"PYTHONPATH": "tests/lib:tests/fault", "PYTHONHASHSEED": "0", "OSNC_SIMULATED": "1",
	"GLIBC_TUNABLES": "glibc.pthread.rseq=0",  # or libc would know the real CPU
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
	command = [f"{BUILD}/simulator", f"{BUILD}/simulator.so", directory, *map(str, numbers),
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
