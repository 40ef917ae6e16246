#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""Traffic for the office scenario. usage: office.py FUNCTION [ARGUMENT]..."""
import errno
import select
import socket
import sys
import time

from osnc.vm.netns import inside, opened

POOL6, HOST, NEIGHBOUR, SERVER = "2001:db8:64::", "2001:db8:1::2", "2001:db8:1::3", "198.51.100.2"
IPV6_RECVERR, SO_NO_CHECK = 25, 11


def listen():
	listener = opened("server", socket.AF_INET, socket.SOCK_STREAM, bind=("", 0))
	listener.listen()
	return listener


def connect(listener, port, source=HOST, address=SERVER):
	"""Returns both ends of a new connection and the address that the server sees."""
	client = opened("client", socket.AF_INET6, socket.SOCK_STREAM, bind=(source, port))
	client.settimeout(60)
	client.connect((POOL6 + address, listener.getsockname()[1]))
	server, seen = listener.accept()
	return client, server, seen[0]


def close(client, server):
	"""The server closes first, so the client's port is free at once."""
	server.close()
	assert not client.recv(1)
	client.close()


def burst(count):
	"""Short connections from one host, then one from its neighbour."""
	listener = listen()
	for port in range(10000, 10000 + int(count)):
		close(*connect(listener, port)[:2])
	close(*connect(listener, 0, NEIGHBOUR)[:2])


def client_has_port(port):
	"""A closed connection keeps its port until the last ACK has arrived."""
	with inside("client"), open("/proc/thread-self/net/tcp6", encoding="ascii") as table:
		return any(line.split()[1].endswith(f":{port:04X}") for line in table)


def reuse():
	"""Two connections between the same ports. The second one stays open."""
	listener = listen()
	close(*connect(listener, 9006)[:2])
	while client_has_port(9006):
		time.sleep(0.1)
	client, server, _ = connect(listener, 9006)
	for end in (client, server):
		end.setsockopt(socket.IPPROTO_TCP, 19, 1)  # TCP_REPAIR: closing sends nothing
		end.close()


def hog():
	"""One host opens UDP flows until it is refused; its neighbour still gets through."""
	server = opened("server", socket.AF_INET, socket.SOCK_DGRAM, bind=(SERVER, 0))
	target = (POOL6 + SERVER, server.getsockname()[1])
	for port in range(10000, 11000):
		with socket_of(HOST, port) as client:
			client.sendto(b"request", target)
			if client in select.select([client, server], [], [], 60)[0]:
				assert client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == errno.EHOSTUNREACH
				break
			server.recv(100)
	socket_of(NEIGHBOUR, 0).sendto(b"neighbour", target)
	assert server.recv(100) == b"neighbour"


def socket_of(source, port):
	client = opened("client", socket.AF_INET6, socket.SOCK_DGRAM, bind=(source, port))
	client.setsockopt(socket.IPPROTO_IPV6, IPV6_RECVERR, 1)
	return client


def uplinks():
	"""Twenty servers answer, over both uplinks; then all answer one socket, which keeps its address."""
	addresses = [f"198.18.0.{number}" for number in range(1, 21)]
	listener, seen = listen(), set()
	for port, address in enumerate(addresses, 12000):
		client, server, source = connect(listener, port, address=address)
		seen.add(source)
		close(client, server)
	assert seen <= {"198.51.100.1", "192.0.2.1"}, seen
	server, client = opened("server", socket.AF_INET, socket.SOCK_DGRAM, bind=("", 0)), socket_of(HOST, 0)
	mappings = set()
	for address in addresses:
		client.sendto(b"request", (POOL6 + address, server.getsockname()[1]))
		mappings.add(server.recvfrom(100)[1])
	assert len(mappings) == 1, mappings


def zero_checksum():
	"""A fragmented answer without a checksum is lost; the server's socket stays usable."""
	server, client = opened("server", socket.AF_INET, socket.SOCK_DGRAM, bind=(SERVER, 0)), socket_of(HOST, 0)
	server.setsockopt(socket.SOL_SOCKET, SO_NO_CHECK, 1)
	client.sendto(b"request", (POOL6 + SERVER, server.getsockname()[1]))
	server.connect(server.recvfrom(100)[1])
	server.send(bytes(2000))
	server.send(b"short")
	assert client.recv(3000) == b"short"


def tftp():
	"""The server answers from another port, which only conntrack's helper can admit."""
	server, client = opened("server", socket.AF_INET, socket.SOCK_DGRAM, bind=(SERVER, 69)), socket_of(HOST, 0)
	client.sendto(b"\0\1file\0octet\0", (POOL6 + SERVER, 69))
	with opened("server", socket.AF_INET, socket.SOCK_DGRAM) as data:
		data.sendto(b"\0\3\0\1text", server.recvfrom(100)[1])
	assert client.recv(100) == b"\0\3\0\1text"


globals()[sys.argv[1]](*sys.argv[2:])
