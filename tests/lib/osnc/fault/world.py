# SPDX-License-Identifier: GPL-2.0-or-later
"""The orders that a program in the simulator can give: tests/simulator/control.c carries them out."""
import contextlib
import ctypes
import itertools
import os

SIMULATED = "OSNC_SIMULATED" in os.environ
SYS_CONTROL = 1000
libc = ctypes.PyDLL(None)


def order(name, host=0, other=0, value=0):
	return libc.syscall(SYS_CONTROL, name.encode(), host, other, ctypes.c_uint64(int(value)))


def tune(wake_latency, network_latency, sync_latency, preempt_one_in, socket_buffer):
	"""The latencies are typical seconds: of a thread's wake-up, a packet between hosts, and a sync of a file."""
	order("wake_latency", value=wake_latency * 1e9)
	order("network_latency", value=network_latency * 1e9)
	order("sync_latency", value=sync_latency * 1e9)
	order("preempt_one_in", value=preempt_one_in)
	order("socket_buffer", value=socket_buffer)


@contextlib.contextmanager
def socket_buffers(size):
	"""The connections that begin in this context have that many bytes in flight, whatever tune() has set."""
	previous = order("socket_buffer", value=size)
	yield
	order("socket_buffer", value=previous)


class Host:
	"""Takes the place of osnc.network.Namespace."""

	def __init__(self, number):
		self.number, self.address = number, f"10.25.0.{number}"

	@contextlib.contextmanager
	def entered(self):
		"""Sockets and processes that the calling thread creates in this context belong to the host."""
		previous = order("enter", self.number)
		try:
			yield
		finally:
			order("enter", previous)

	def crash_at_send(self, count):
		"""Kills the process that makes the host's count-th send to another host; 0 cancels that."""
		order("crash", self.number, value=count)

	def drift(self, share):
		"""Makes all clocks of the host faster by that share, or slower if it is negative. It must have no process."""
		order("drift", self.number, value=round(share * 1e6))

	def calendar_shift(self, seconds):
		"""Puts the host's calendar time ahead of the true one. Waits that have begun keep their length."""
		order("shift", self.number, value=seconds * 1e9)

	def starve(self, seconds):
		"""Delays each wake-up of one random thread by up to that long, and returns its ID; 0 ends that."""
		return order("starve", self.number, value=seconds * 1e9)

	def connections_reset(self, other):
		order("reset", self.number, other.number)

	def delay(self, other, seconds):
		"""Adds to the latency of the packets to the other host."""
		order("delay", self.number, other.number, seconds * 1e9)


OUTSIDE = Host(31)  # for the servers of other sites


class Network:
	"""Takes the place of osnc.network.Network."""

	def __init__(self):
		self.hosts = {}  # of the cluster, by address
		self.dropped = []

	def host_add(self):
		host = Host(len(self.hosts) + 1)
		self.hosts[host.address] = host
		return host

	def link_update(self, pair):
		order("drop", *(self.hosts.get(address, OUTSIDE).number for address in pair), pair in self.dropped)

	def drop(self, pairs):
		for pair in pairs:
			self.dropped.append(pair)
			self.link_update(pair)

	def restore(self, pairs):
		"""Undoes one drop() of each pair."""
		for pair in pairs:
			self.dropped.remove(pair)
			self.link_update(pair)

	@contextlib.contextmanager
	def delayed(self, seconds):
		links = list(itertools.permutations(self.hosts.values(), 2))
		for source, destination in links:
			source.delay(destination, seconds)
		yield
		for source, destination in links:
			source.delay(destination, 0)

	def heal(self):
		self.restore(list(self.dropped))

	def close(self):
		self.heal()  # the next cluster gets the same hosts
