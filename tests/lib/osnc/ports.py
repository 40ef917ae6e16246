# SPDX-License-Identifier: GPL-2.0-or-later
"""TCP ports that no other test in this network namespace gets, even while their server is down.

A process reserves a block of ports by binding an abstract Unix socket. Its name belongs to the network namespace, and
the kernel releases it when the process exits.
"""
import os
import random
import socket
import threading

from osnc import Failure

PORTS = range(10000, 32768)  # below the ephemeral range, where a client could take the port of a stopped server
BLOCK = 64

lock = threading.Lock()
reservations = []
unused = []
os.register_at_fork(after_in_child=unused.clear)


def block_reserve():
	starts = list(PORTS[:-BLOCK:BLOCK])
	random.SystemRandom().shuffle(starts)
	reservation = socket.socket(socket.AF_UNIX)
	for start in starts:
		try:
			reservation.bind(f"\0osnc-ports-{start}")
		except OSError:
			continue
		reservations.append(reservation.detach())
		return range(start, start + BLOCK)
	reservation.close()
	raise Failure(f"all ports from {PORTS[0]} to {PORTS[-1]} are reserved")


def port_is_free(port):
	with socket.socket() as probe:
		try:
			probe.bind(("127.0.0.1", port))
		except OSError:
			return False
	return True


def port_allocate():
	with lock:
		while True:
			if not unused:
				unused.extend(block_reserve())
			port = unused.pop()
			if port_is_free(port):
				return port


def ports_allocate(names):
	return {name: port_allocate() for name in names}


def port_listens(port, host="127.0.0.1"):
	with socket.socket() as probe:
		return not probe.connect_ex((host, port))
