# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults of a node's machine: a slow or stalled disk, a wrong clock, and age.

Create each object before the start of its node. Its methods then take effect while the node runs.
"""
import contextlib
import ctypes
import glob
import mmap
import os
import struct
import time

from osnc import TOP, require
from osnc.wait import wait_for

SLOW_DISK = os.path.join(TOP, "build/default/fault/slow_disk.so")
TIME_WARP = os.path.join(TOP, "build/default/fault/time_warp.so")
HEAP_COUNT = os.path.join(TOP, "build/default/fault/heap_count.so")
STALLED = 0xffffffff  # milliseconds
STOP_LEAD_NS = 100_000_000  # a clock that had passed its stop before it saw the value would go back


def preload_add(node, library):
	"""The library sees each call before those that were added earlier."""
	require(os.path.exists(library), f"{library} is not built")
	preloaded = node.environment.get("LD_PRELOAD", "").split()
	if library not in preloaded:
		node.environment["LD_PRELOAD"] = " ".join([library, *preloaded])


class SlowDisk:
	"""Delays the node's syncs, in steps of 10 ms, through tests/fault/slow_disk.c."""

	def __init__(self, node):
		self.path = os.path.join(node.directory, "disk-delays")
		with open(self.path, "wb") as file:
			file.write(bytes(16))
		node.environment["OSNC_DISK_DELAYS"] = self.path
		preload_add(node, SLOW_DISK)

	def slow(self, sync_ms, write_ms=0, job_ms=0, job_read_ms=0):
		with open(self.path, "r+b") as file:
			file.write(struct.pack("=IIII", sync_ms, write_ms, job_ms, job_read_ms))

	def stall(self, writes=False):
		"""No sync returns, as on a hung controller. With writes, no write does either, as on a frozen file system."""
		self.slow(STALLED, STALLED if writes else 0)

	def heal(self):
		"""The waiting calls complete."""
		self.slow(0)


class Clock:
	"""Shifts the node's calendar time through libfaketime; its monotonic clock stays right."""

	def __init__(self, node):
		self.node, self.path = node, os.path.join(node.directory, "clock")
		self.library = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0]
		self.shift(0)
		# With its fix for old C libraries, libfaketime makes the timed waits of a member spin.
		node.environment.update(FAKETIME_TIMESTAMP_FILE=self.path, FAKETIME_CACHE_DURATION="1",
					FAKETIME_DONT_FAKE_MONOTONIC="1", FAKETIME_FORCE_MONOTONIC_FIX="0")
		preload_add(node, self.library)

	def shift(self, seconds):
		"""Puts the clock ahead of the true time; a running node follows within a second."""
		with open(self.path + ".new", "w", encoding="ascii") as file:
			file.write(f"{seconds:+}\n")
		os.rename(self.path + ".new", self.path)

	def remove(self):
		"""From its next start, the node runs without the library, which slows every reading of a clock."""
		preloaded = self.node.environment["LD_PRELOAD"].split()
		preloaded.remove(self.library)
		self.node.environment["LD_PRELOAD"] = " ".join(preloaded)


class TimeWarp:
	"""Makes time pass on all clocks of the nodes at once, through tests/fault/time_warp.c."""

	def __init__(self, directory, nodes, counts_heap=False):
		path = os.path.join(directory, "time-warp")
		with open(path, "w+b") as file:
			file.truncate(48)
			shared = mmap.mmap(file.fileno(), 0)
		self.ahead, self.heap_pid, *self.heap_bytes = (ctypes.c_int64.from_buffer(shared, at) for at in (0, 8, 16, 24))
		self.stops = {clock: ctypes.c_int64.from_buffer(shared, at)
			      for clock, at in ((time.CLOCK_REALTIME, 32), (time.CLOCK_MONOTONIC, 40))}
		self.nodes = nodes
		for node in nodes:
			node.environment["OSNC_TIME_WARP"] = path
			preload_add(node, TIME_WARP)
			if counts_heap:
				preload_add(node, HEAP_COUNT)

	def now(self):
		return time.time() + self.ahead.value

	def advance(self, seconds):
		"""Returns when the nodes are healthy: a loop that has not seen the new time would time new sessions out."""
		require(seconds >= 0, "a monotonic clock cannot go back")
		self.ahead.value += int(seconds)
		wait_for("healthy nodes", lambda: all(node.get("/health")[0] == 200 for node in self.nodes if node.running()))

	@contextlib.contextmanager
	def stopped(self):
		"""No timer of the nodes expires meanwhile, however slow the test is. Afterwards the clocks catch up."""
		for clock, stop in self.stops.items():
			stop.value = time.clock_gettime_ns(clock) + STOP_LEAD_NS
		try:
			yield
		finally:
			for stop in self.stops.values():
				stop.value = 0

	def heap(self, node):
		"""Returns the bytes in the small and in the large blocks of the node's processes. Needs counts_heap."""
		counts = []
		for pid in node.pids():
			self.heap_pid.value = pid
			wait_for(f"the heap of process {pid} of {node}", lambda: not self.heap_pid.value)
			counts.append([count.value for count in self.heap_bytes])
		return [sum(column) for column in zip(*counts)]
