#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""Traffic for the router scenario. usage: router.py FUNCTION [ARGUMENT]..."""
import errno
import socket
import subprocess
import sys

from osnc.vm.netns import opened

SERVER4 = "198.51.100.2"
POOL6 = "2001:db8:64::"
IPV6_RECVERR = 25


def family(address):
	return socket.AF_INET6 if ":" in address else socket.AF_INET


def udp(namespace, address, port=0):
	return opened(namespace, family(address), socket.SOCK_DGRAM, bind=(address, port))


def exchange(client, server, address):
	"""One datagram each way. Returns the client's endpoint as the server sees it."""
	client.sendto(b"request", (address, server.getsockname()[1]))
	data, seen = server.recvfrom(100)
	server.sendto(b"reply", seen)
	assert (data, client.recv(100)) == (b"request", b"reply")
	return seen[:2]


def talk(origin, source, target, listen, address, seen_as):
	"""UDP and TCP from source in origin to address, served on listen in target, which must see seen_as."""
	seen = exchange(udp(origin, source), udp(target, listen), address)
	assert seen[0] == seen_as, seen
	listener = opened(target, family(listen), socket.SOCK_STREAM, bind=(listen, 0))
	listener.listen()
	client = opened(origin, family(source), socket.SOCK_STREAM, bind=(source, 0))
	client.connect((address, listener.getsockname()[1]))
	server, seen = listener.accept()
	assert seen[0] == seen_as, seen
	server.sendall(bytes(8000))
	server.close()
	assert client.makefile("rb").read() == bytes(8000)


def crowd(source, count):
	"""Many mappings of one subscriber, each of which must carry a datagram."""
	server = udp("server", SERVER4)
	for port in range(10000, 10000 + int(count)):
		with udp("client", source, port) as client:
			client.sendto(b"request", (POOL6 + SERVER4, server.getsockname()[1]))
			server.recv(100)


def refused(source):
	"""A new mapping is answered with Address Unreachable."""
	client = udp("client", source)
	client.setsockopt(socket.IPPROTO_IPV6, IPV6_RECVERR, 1)
	client.connect((POOL6 + SERVER4, 9))
	client.send(b"request")
	try:
		raise AssertionError(client.recv(100))
	except OSError as error:
		assert error.errno == errno.EHOSTUNREACH, error


def hosts(*sources):
	"""One datagram from each address."""
	server = udp("server", SERVER4)
	for source in sources:
		udp("client", source).sendto(b"request", (POOL6 + SERVER4, server.getsockname()[1]))
		server.recv(100)


def same_port():
	"""A masqueraded host uses the port of a session towards the same service, with UDP, TCP and ICMP."""
	six, first, second = udp("client", "2001:db8:1::2"), udp("server", SERVER4), udp("server", SERVER4)
	mapped = exchange(six, first, POOL6 + SERVER4)
	four = udp("client", "10.0.0.2", mapped[1])
	moved = exchange(four, first, SERVER4)
	assert moved[0] == mapped[0] and moved[1] < 61000, moved
	assert exchange(four, first, SERVER4) == moved
	assert exchange(six, first, POOL6 + SERVER4) == mapped
	# Filtering is still endpoint-independent.
	second.sendto(b"unsolicited", mapped)
	assert six.recv(100) == b"unsolicited"

	listener = opened("server", socket.AF_INET, socket.SOCK_STREAM, bind=(SERVER4, 0))
	listener.listen()
	port, pairs = 0, []
	for source, address in (("2001:db8:1::2", POOL6 + SERVER4), ("10.0.0.2", SERVER4)):
		client = opened("client", family(source), socket.SOCK_STREAM, bind=(source, port))
		client.connect((address, listener.getsockname()[1]))
		server, (_, port) = listener.accept()
		pairs.append((client, server))
	assert port < 61000, port
	for client, server in pairs:
		server.sendall(b"reply")
		assert client.recv(100) == b"reply"

	echo = opened("client", socket.AF_INET, socket.SOCK_DGRAM, socket.IPPROTO_ICMP, bind=("10.0.0.2", mapped[1]))
	seen = opened("server", socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP)
	echo.sendto(bytes([8, 0, 0, 0, 0, 0, 0, 1]), (SERVER4, 0))
	assert echo.recv(100)[0] == 0
	assert int.from_bytes(seen.recv(100)[24:26], "big") < 61000


def own_socket():
	"""A socket of the router, such as a resolver's, binds a port that has a mapping. Both get their replies."""
	six, first, second = udp("client", "2001:db8:1::2"), udp("server", SERVER4), udp("server", SERVER4)
	mapped = exchange(six, first, POOL6 + SERVER4)
	own = udp("nat", *mapped)
	exchange(own, second, SERVER4)
	assert exchange(six, first, POOL6 + SERVER4) == mapped


def older_flow(*command):
	"""Runs command in the router between a masqueraded flow from port 61000 and a translated one."""
	four, server = udp("client", "10.0.0.2", 61000), udp("server", SERVER4)
	assert exchange(four, server, SERVER4)[1] == 61000
	subprocess.run(["nsenter", "--net=/run/netns/nat", *command], check=True)
	assert exchange(udp("client", "2001:db8:1::2"), server, POOL6 + SERVER4)[1] == 61001
	assert exchange(four, server, SERVER4)[1] == 61000


def same_endpoints():
	"""With separate port ranges, a masqueraded host may use a mapping's port towards the same service."""
	six, server = udp("client", "2001:db8:1::2"), udp("server", SERVER4)
	mapped = exchange(six, server, POOL6 + SERVER4)
	assert exchange(udp("client", "10.0.0.2", mapped[1]), server, SERVER4)[1] < 61000
	assert exchange(six, server, POOL6 + SERVER4) == mapped


globals()[sys.argv[1]](*sys.argv[2:])
