# SPDX-License-Identifier: GPL-2.0-or-later
"""A reader of NFQUEUE."""
import socket
import struct

from osnc.vm.netns import inside

NF_DROP, NF_ACCEPT, NF_REPEAT = 0, 1, 4
NFNL_SUBSYS_QUEUE, NFQNL_MSG_VERDICT, NFQNL_MSG_CONFIG, NFQNL_MSG_VERDICT_BATCH = 3, 1, 2, 3


def attribute(kind, data):
	return struct.pack("=HH", 4 + len(data), kind) + data + bytes(-len(data) % 4)


def message(kind, flags, number, attributes):
	body = struct.pack("!BBH", 0, 0, number) + attributes
	return struct.pack("=IHHII", 16 + len(body), NFNL_SUBSYS_QUEUE << 8 | kind, flags, 1, 0) + body


class Queue:
	"""The queue number 5 of the translator's namespace."""

	def __init__(self):
		with inside("nat"):
			self.socket = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, 12)
		self.socket.bind((0, 0))
		self.socket.settimeout(20)
		bind = attribute(1, struct.pack("!BBH", 1, 0, socket.AF_INET6))
		copy = attribute(2, struct.pack("!IB", 65535, 2))
		for attributes in (bind, copy):
			self.socket.send(message(NFQNL_MSG_CONFIG, 5, 5, attributes))
			answer = self.socket.recv(65536)
			assert struct.unpack_from("=i", answer, 16)[0] == 0, answer.hex()

	def receive(self):
		"""The ID and the bytes of the next packet."""
		data = self.socket.recv(70000)
		at, payload, packet_id = 20, b"", None
		while at < len(data):
			length, kind = struct.unpack_from("=HH", data, at)
			if kind & 0x3FFF == 1:
				packet_id = data[at + 4:at + 8]
			elif kind & 0x3FFF == 10:
				payload = data[at + 4:at + length]
			at += (length + 3) & ~3
		return packet_id, payload

	def decide(self, packet_id, verdict, mark=None, kind=NFQNL_MSG_VERDICT):
		attributes = attribute(2, struct.pack("!I", verdict) + packet_id)
		if mark is not None:
			attributes += attribute(3, struct.pack("!I", mark))
		self.socket.send(message(kind, 1, 5, attributes))

	def accept(self):
		"""The bytes of the next packet, which goes on."""
		packet_id, payload = self.receive()
		self.decide(packet_id, NF_ACCEPT)
		return payload
