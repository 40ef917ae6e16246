#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""Traffic for the uplink scenario. usage: uplink.py FUNCTION [ARGUMENT]..."""
import select
import socket
import struct
import subprocess
import sys

from osnc.vm.netns import inside, opened

POOL6, HOST, SERVER, ROUTER = "2001:db8:64::", "2001:db8:1::2", "198.51.100.2", "198.51.100.1"
LAN = "10.0.0.1"
FIN, RST, ACK = 0x01, 0x04, 0x10


def ask(server, client, address):
	"""Sends a datagram, and answers it to the port that the server sees, which is returned."""
	client.sendto(b"request", (address, server.getsockname()[1]))
	seen = server.recvfrom(100)[1]
	server.sendto(b"answer", seen)
	assert client.recv(100) == b"answer"
	return seen[1]


def wide():
	"""The pool is 1024 to 1087 and 61000; its first eight ports are reserved, and the router has bound the ninth."""
	server = opened("server", socket.AF_INET, socket.SOCK_DGRAM, bind=(SERVER, 0))
	with opened("nat", socket.AF_INET, socket.SOCK_DGRAM, bind=(ROUTER, 1032)):
		hosts = [opened("client", socket.AF_INET6, socket.SOCK_DGRAM) for _ in range(56)]
		ports = [ask(server, host, POOL6 + SERVER) for host in hosts]
	assert sorted(ports) == [*range(1033, 1088), 61000], ports
	masqueraded = opened("client", socket.AF_INET, socket.SOCK_DGRAM, bind=("", ports[0]))
	own = opened("nat", socket.AF_INET, socket.SOCK_DGRAM, bind=(ROUTER, ports[1]))
	for other in (masqueraded, own, masqueraded, own):
		assert ask(server, other, SERVER) not in ports
	for host, port in zip(hosts[:2], ports):
		assert ask(server, host, POOL6 + SERVER) == port
	assert ask(server, opened("client", socket.AF_INET, socket.SOCK_DGRAM, bind=("", 1030)), SERVER) == 1030
	unmapped = opened("nat", socket.AF_INET, socket.SOCK_DGRAM, bind=(ROUTER, 1032))
	assert ask(server, unmapped, SERVER) == 1032


def orphaned():
	"""After the loss of the uplink's address, only a reset tells the host that its connection has ended."""
	listener = opened("server", socket.AF_INET, socket.SOCK_STREAM, bind=(SERVER, 0))
	listener.listen()
	host = opened("client", socket.AF_INET6, socket.SOCK_STREAM)
	host.connect((POOL6 + SERVER, listener.getsockname()[1]))
	for change in "del", "add":
		subprocess.run(["ip", "-n", "nat", "address", change, f"{ROUTER}/24", "dev", "n4"], check=True)
	raw = opened("client", socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_TCP)
	raw.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_CHECKSUM, 16)

	def segment_send(flags, acknowledged):
		raw.sendto(struct.pack("!HHIIBB6x", 9, 9, 0, acknowledged, 5 << 4, flags), (POOL6 + SERVER, 0))

	for flags, acknowledged in (RST | ACK, 2), (FIN, 3), (ACK, 4):
		segment_send(flags, acknowledged)
	first = struct.unpack_from("!4xI5xB", raw.recv(100))
	assert first == (4, RST), first
	host.send(b"request")
	try:
		host.recv(100)
	except ConnectionResetError:
		return
	raise AssertionError("the connection was not reset")


def forward(address, port):
	"""The service is reached from IPv4, and by a host of the LAN through pool6."""
	listener = opened("client", socket.AF_INET6, socket.SOCK_STREAM, bind=(HOST, 8443))
	listener.listen()
	for name, family, target in (("server", socket.AF_INET, address), ("client", socket.AF_INET6, POOL6 + address)):
		with opened(name, family, socket.SOCK_STREAM) as visitor:
			visitor.connect((target, int(port)))
			with listener.accept()[0] as service:
				service.sendall(b"welcome")
				assert visitor.recv(100) == b"welcome"


def receiver(servers, kind, origin, address):
	"""Returns the name of the server that gets a request to port 443 of the address."""
	with opened(origin, socket.AF_INET, kind) as visitor:
		visitor.connect((address, 443))
		visitor.send(b"request")
		server, = select.select(list(servers), [], [], 60)[0]
		if kind == socket.SOCK_STREAM:
			server.accept()[0].close()
		else:
			server.recv(100)
	return servers[server]


def beside_servers(nat64ctl, uplink):
	"""A server on the router takes the forwarded port only on the addresses to which it is bound."""
	def serve(namespace, family, address):
		server = opened(namespace, family, kind)
		server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
		if family == socket.AF_INET6:
			server.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
		server.bind(address)
		if kind == socket.SOCK_STREAM:
			server.listen()
		return server

	def is_noted():
		with inside("nat"):
			return f"{name} port 443 is not forwarded" in subprocess.run([nat64ctl, "check"], capture_output=True,
										     text=True).stdout

	for name, kind in (("TCP", socket.SOCK_STREAM), ("UDP", socket.SOCK_DGRAM)):
		local = serve("nat", socket.AF_INET, (LAN, 443))
		servers = {serve("client", socket.AF_INET6, (HOST, 8443)): "host", local: "router",
			   serve("nat", socket.AF_INET6, ("::", 443)): "router's IPv6"}
		assert receiver(servers, kind, "server", uplink) == "host", name
		assert not is_noted(), name
		assert receiver(servers, kind, "client", LAN) == "router", name
		del servers[local]
		local.close()
		servers[serve("nat", socket.AF_INET, ("", 443))] = "router"
		assert receiver(servers, kind, "server", uplink) == "router", name
		assert is_noted(), name


globals()[sys.argv[1]](*sys.argv[2:])
