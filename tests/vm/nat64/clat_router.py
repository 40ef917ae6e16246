# SPDX-License-Identifier: GPL-2.0-or-later
"""The access router of the CLAT scenario: router advertisements and a DNS64 that knows only ipv4only.arpa."""
import select
import socket
import struct
import threading

from osnc.vm.netns import inside

LENGTH_CODES = {96: 0, 64: 1, 56: 2, 48: 3, 40: 4, 32: 5}


def packed(address):
	return socket.inet_pton(socket.AF_INET6, address)


def subnet(address, preferred=3600):
	return struct.pack("!BBBBIII", 3, 4, 64, 0xc0, 7200, preferred, 0) + packed(address)


def pref64(prefix, lifetime=1800):
	address, length = prefix.split("/")
	return struct.pack("!BBH", 38, 2, lifetime | LENGTH_CODES[int(length)]) + packed(address)[:12]


def rdnss(address):
	return struct.pack("!BBHI", 25, 3, 0, 1800) + packed(address)


class Router:
	"""Answers solicitations with `options`, and AAAA queries with `records[the server's address]`."""

	def __init__(self, namespace, device, servers):
		self.options = []
		self.records = {}
		with inside(namespace):
			self.index = socket.if_nametoindex(device)
			self.icmp = socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
			self.servers = {socket.socket(socket.AF_INET6, socket.SOCK_DGRAM): server for server in servers}
		for listener, server in self.servers.items():
			listener.bind((server, 53, 0, self.index))
		threading.Thread(target=self.serve, daemon=True).start()

	def send(self, options, hop_limit=255):
		message = struct.pack("!BBHBBHII", 134, 0, 0, 64, 0, 1800, 0, 0) + b"".join(options)
		control = [(socket.IPPROTO_IPV6, socket.IPV6_HOPLIMIT, struct.pack("i", hop_limit))]
		self.icmp.sendmsg([message], control, 0, ("ff02::1", 0, 0, self.index))

	def advertise(self, *options):
		self.options = options
		self.send(options)

	def answer(self, listener):
		query, client = listener.recvfrom(512)
		question = b"\x08ipv4only\x04arpa\x00\x00\x1c\x00\x01"
		assert query[12:].lower().startswith(question), query
		records = self.records.get(self.servers[listener], [])
		header = query[:2] + struct.pack("!HHHHH", 0x8180, 1, len(records), 0, 0)
		answers = b"".join(struct.pack("!HHHIH", 0xc00c, 28, 1, 1, 16) + packed(record) for record in records)
		listener.sendto(header + query[12:12 + len(question)] + answers, client)

	def serve(self):
		while True:
			for ready in select.select([self.icmp, *self.servers], [], [])[0]:
				if ready is not self.icmp:
					self.answer(ready)
				elif ready.recv(1500)[0] == 133:
					self.send(self.options)
