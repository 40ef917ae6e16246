# SPDX-License-Identifier: GPL-2.0-or-later
"""Messages to a family of generic netlink, octet by octet, for fuzzers: right ones, and `spoiled` ones that are wrong in one place, or noise."""
import socket
import struct

GENL_ID_CTRL, CTRL_CMD_GETFAMILY, CTRL_ATTR_FAMILY_ID, CTRL_ATTR_FAMILY_NAME = 16, 3, 1, 2
REQUEST, ACK, DUMP, REPLACE, NESTED = 1, 4, 0x300, 0x100, 0x8000
ERROR, DONE = 2, 3


def attribute(kind, data):
	return struct.pack("=HH", 4 + len(data), kind) + data + bytes(-len(data) % 4)


def attributes(data):
	"""{kind: octets} of what stands one behind the other"""
	found, at = {}, 0
	while at + 4 <= len(data):
		length, kind = struct.unpack_from("=HH", data, at)
		found[kind & 0x3FFF] = data[at + 4 : at + length]
		at += max(4, length + 3 & ~3)
	return found


def spoiled(dice, body):
	body = bytearray(body)
	way = dice.randrange(6)
	if way == 0 and body:
		body[dice.randrange(len(body))] ^= 1 << dice.randrange(8)
	elif way == 1 and body:
		del body[dice.randrange(len(body)) :]
	elif way == 2:
		body += attribute(dice.randrange(200) | dice.choice((0, NESTED, 0x4000)), dice.randbytes(dice.choice((0, 1, 4, 16, 300))))
	elif way == 3 and len(body) >= 4:
		struct.pack_into("=H", body, 0, dice.choice((0, 1, 3, 4, 5, len(body) + 1, 65535)))
	elif way == 4:
		body += bytes(body)
	else:
		body = bytearray(dice.randbytes(dice.randrange(200)))
	return bytes(body)


def wrong_length(dice, payload):
	"""One that is not the message's: whatever the kernel makes of it, it need not answer."""
	return dice.choice((0, 15, 16, 17, 20, 15 + len(payload), 17 + len(payload), 1 << 31, 0xFFFFFFFF))


class Sender:
	"""Made in the namespace that its messages are about."""

	def __init__(self):
		self.sequence = 0
		self.socket = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, 16)
		self.socket.bind((0, 0))
		self.socket.settimeout(30)

	def send(self, kind, flags, payload, length=None):
		self.sequence += 1
		whole = 16 + len(payload)
		self.socket.send(struct.pack("=IHHII", whole if length is None else length, kind, flags, self.sequence, 0) + payload)

	def answers(self):
		"""(kind, octets) of each message that belongs to the last one sent, up to an acknowledgement or the end of a dump"""
		while True:
			data = self.socket.recv(1 << 17)
			at = 0
			while at + 16 <= len(data):
				length, kind, _, sequence, _ = struct.unpack_from("=IHHII", data, at)
				if sequence == self.sequence:
					yield kind, data[at + 16 : at + length]
					if kind in (ERROR, DONE):
						return
				at += (length + 3) & ~3

	def answer(self):
		"""The errno of the acknowledgement, or of the end of a dump; what is answered in between is passed over."""
		*_, (_, last) = self.answers()
		return -struct.unpack_from("=i", last)[0]

	def family(self, name):
		self.send(GENL_ID_CTRL, REQUEST | ACK, struct.pack("=BBH", CTRL_CMD_GETFAMILY, 1, 0) + attribute(CTRL_ATTR_FAMILY_NAME, name))
		for kind, data in self.answers():
			if kind == GENL_ID_CTRL:
				return struct.unpack("=H", attributes(data[4:])[CTRL_ATTR_FAMILY_ID])[0]
		raise AssertionError("no family")
