# SPDX-License-Identifier: GPL-2.0-or-later
"""The state, memory and CPU time of processes, from /proc."""
import contextlib
import os
import pathlib


def proc_read(pid, name):
	return pathlib.Path(f"/proc/{pid}/{name}").read_text(encoding="ascii")


def threads_have_state(pid, state):
	for thread in os.listdir(f"/proc/{pid}/task"):
		with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has exited
			if proc_read(pid, f"task/{thread}/stat").rpartition(")")[2].split()[0] != state:
				return False
	return True


def process_is_stopped(pid):
	return threads_have_state(pid, "T")


def process_is_asleep(pid):
	return threads_have_state(pid, "S")


def memory_bytes(pids, field):
	"""Sums a field of their status files, such as VmRSS."""
	return sum(int(proc_read(pid, "status").split(f"\n{field}:")[1].split()[0]) for pid in pids) << 10


def cpu_seconds(pids):
	"""Includes their children that have exited."""
	ticks = sum(int(word) for pid in pids for word in proc_read(pid, "stat").rpartition(")")[2].split()[11:15])
	return ticks / os.sysconf("SC_CLK_TCK")
