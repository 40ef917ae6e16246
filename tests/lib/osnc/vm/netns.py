# SPDX-License-Identifier: GPL-2.0-or-later
"""Sockets in several network namespaces from one process: what is made within `with inside(NAME):` belongs there."""
import contextlib
import ctypes
import os
import select
import socket

CLONE_NEWNET = 0x40000000
libc = ctypes.CDLL(None, use_errno=True)
own = os.open("/proc/self/ns/net", os.O_RDONLY)


def enter(descriptor):
	if libc.setns(descriptor, CLONE_NEWNET):
		raise OSError(ctypes.get_errno(), "setns")


@contextlib.contextmanager
def inside(name):
	descriptor = os.open(f"/run/netns/{name}", os.O_RDONLY)
	try:
		enter(descriptor)
		yield
	finally:
		enter(own)
		os.close(descriptor)


def opened(name, family, kind, protocol=0, bind=None):
	with inside(name):
		made = socket.socket(family, kind, protocol)
	made.settimeout(20)
	if bind:
		# TCP's ports are waited for otherwise; UDP sockets that are given any port would share one now and then
		if kind == socket.SOCK_STREAM:
			made.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
		made.bind(bind)
	return made


def carried(source, target, sink, data):
	"""Sends a datagram until it arrives: the first one that a path is too narrow for is answered with an error instead. Returns whom it came from. What an earlier try
	brought late is passed over."""
	other = None
	sink.settimeout(2)
	for _ in range(10):
		source.sendto(data, target)
		try:
			while True:
				got, who = sink.recvfrom(70000)
				if got == data:
					return who
				other = len(got)
		except TimeoutError:
			continue
	raise AssertionError(f"UDP {len(data)} to {target}: lost" + (f", or {other} octets instead" if other is not None else ""))


def arrived(sock, last):
	"""How many datagrams came, up to this one and a moment behind it: another processor may have been slower with them."""
	count = 0
	while sock.recv(100) != last:
		count += 1
	while select.select([sock], [], [], 0.5)[0]:
		sock.recv(100)
		count += 1
	return count
