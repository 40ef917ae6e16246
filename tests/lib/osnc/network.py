# SPDX-License-Identifier: GPL-2.0-or-later
"""Network namespaces around a router that can drop or delay the packets between them. Needs root.

Only file descriptors refer to the namespaces, so they end with the test and the caller's network does not change.
"""
import contextlib
import ctypes
import os
import subprocess

from osnc.delay import DelayLine
from osnc.fault import world

CLONE_NEWNS = 0x00020000
CLONE_NEWNET = 0x40000000
MNT_DETACH = 2
OWN_NAMESPACE = "/proc/thread-self/ns/net"
libc = ctypes.CDLL(None, use_errno=True)


def libc_call(name, *arguments):
	if getattr(libc, name)(*arguments):
		raise OSError(ctypes.get_errno(), f"{name}: {os.strerror(ctypes.get_errno())}")


def mounts_unshare():
	"""Makes the caller's later mounts private. Call it before starting a thread."""
	if world.SIMULATED:
		return
	libc_call("unshare", CLONE_NEWNS)
	subprocess.run(["mount", "--make-rprivate", "/"], check=True)


def unmount(path):
	"""Files that are open stay usable."""
	libc_call("umount2", path.encode(), MNT_DETACH)


def namespaces_available():
	"""The simulator has hosts in the place of network namespaces, and private mounts."""
	if world.SIMULATED:
		return True
	return subprocess.run(["unshare", "--net", "--mount", "true"], capture_output=True).returncode == 0


@contextlib.contextmanager
def namespace_restored():
	with open(OWN_NAMESPACE, "rb") as previous:
		try:
			yield
		finally:
			libc_call("setns", previous.fileno(), CLONE_NEWNET)


class Namespace:
	def __init__(self, address=None):
		self.address = address
		with namespace_restored():
			libc_call("unshare", CLONE_NEWNET)
			self.file = open(OWN_NAMESPACE, "rb")
		self.path = f"/proc/{os.getpid()}/fd/{self.file.fileno()}"
		self.ip("link set lo up")

	@contextlib.contextmanager
	def entered(self):
		"""Sockets and processes that the calling thread creates in this context belong to the namespace."""
		with namespace_restored():
			libc_call("setns", self.file.fileno(), CLONE_NEWNET)
			yield

	def ip(self, *commands):
		with self.entered():
			subprocess.run(["ip", "-batch", "-"], input="\n".join(commands) + "\n", text=True, check=True)


class Network:
	"""Host N has the address PREFIX.N."""

	ROUTER = "10.25.0.254"

	def __init__(self, prefix="10.25.0"):
		self.prefix = prefix
		self.router = Namespace()
		self.hosts = []
		self.rules = []
		with self.router.entered(), open("/proc/sys/net/ipv4/ip_forward", "w", encoding="ascii") as file:
			file.write("1")

	def host_add(self):
		number = len(self.hosts) + 1
		host = Namespace(f"{self.prefix}.{number}")
		self.router.ip(f"link add name host{number} type veth peer name eth0 netns {host.path}",
			       f"address add {self.ROUTER} peer {host.address} dev host{number}",
			       f"link set host{number} up")
		host.ip(f"address add {host.address} peer {self.ROUTER} dev eth0", "link set eth0 up",
			f"route add default via {self.ROUTER}")
		self.hosts.append(host)
		return host

	def drop(self, pairs):
		"""Silently drops the packets of each (source, destination) pair of addresses."""
		rules = {f"from {source} to {destination} blackhole" for source, destination in pairs} - set(self.rules)
		self.router.ip(*("rule add " + rule for rule in rules))
		self.rules += rules

	@contextlib.contextmanager
	def delayed(self, seconds, address=None):
		"""Every packet between two hosts takes that long; with an address, only the packets from and to that host."""
		selectors = ["not iif delay"]
		if address:
			selectors = [f"iif host{number} " + ("" if host.address == address else f"to {address}")
				     for number, host in enumerate(self.hosts, 1)]
		with self.router.entered():
			line = DelayLine("delay", seconds)
			for device in "all", "delay":
				with open(f"/proc/sys/net/ipv4/conf/{device}/rp_filter", "w", encoding="ascii") as file:
					file.write("0")
		with contextlib.closing(line):
			self.router.ip("link set delay up", "route add default dev delay table 1",
				       *(f"rule add {selector} table 1" for selector in selectors))
			yield
			self.router.ip(*(f"rule delete {selector} table 1" for selector in selectors))

	def heal(self):
		self.router.ip(*("rule delete " + rule for rule in self.rules))
		self.rules = []

	def close(self):
		for namespace in (self.router, *self.hosts):
			namespace.file.close()
