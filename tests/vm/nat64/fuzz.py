#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""Messages to the family osnc_nat64 that are right, wrong in one place, or noise, from several sockets at once, each with transactions of its own.

usage: fuzz.py MESSAGES SEED

Nothing is done to the instance "lab": its configuration must be as before afterwards. What is refused makes no new generation of the configuration. Every command must have been taken and refused at least once, but
those that cannot be. What the kernel makes of it its log says.
"""
import os
import random
import re
import struct
import sys
from collections import Counter

from osnc.vm import genl
from osnc.vm.genl import ACK, DUMP, NESTED, REQUEST, attribute
from osnc.vm.netns import inside

HEADER = "kmod/include/uapi/linux/osnc_nat64.h"
FAMILY = b"osnc_nat64\0"
NAMES = [b"fuzz%d" % n for n in range(4)]
NEVER = {"UNSPEC", "EVENT"}  # commands that nobody may send


def read_enum(text, name):
	"""Names of an enum of the header, without their common beginning, and their numbers"""
	body = re.search(r"enum " + name + r" \{(.*?)\};", text, re.S).group(1)
	names = re.findall(r"^\s+(OSNC_NAT64_\w+)", re.sub(r"/\*.*?\*/", "", body, flags=re.S), re.M)
	start = os.path.commonprefix(names).rfind("_") + 1
	return {each[start:]: number for number, each in enumerate(names)}


def commands(text):
	body = text[text.index("OSNC_NAT64_CMD_UNSPEC") : text.index("__OSNC_NAT64_CMD_END")]
	return {name: number for number, name in enumerate(re.findall(r"OSNC_NAT64_CMD_(\w+),", body))}


def attributes(text):
	body = text[text.index("OSNC_NAT64_ATTR_UNSPEC") : text.index("__OSNC_NAT64_ATTR_END")]
	return {name: number for number, name in enumerate(re.findall(r"OSNC_NAT64_ATTR_(\w+),", body))}


def settings(text):
	"""number, least, most"""
	rows = re.findall(r'X\([A-Z0-9_]+, "[a-z0-9-]+", \w+, (-?\d+), (\d+), -?\d+,', text)
	# not so many sessions that their tables fill the machine
	return [(number + 1, int(least), min(int(most), 65536) if int(least) == 64 else int(most)) for number, (least, most) in enumerate(rows)]


with open(HEADER, encoding="utf-8") as file:
	TEXT = file.read()
COMMANDS, ATTRIBUTES, SETTINGS = commands(TEXT), attributes(TEXT), settings(TEXT)


def named(name, data, nested=False):
	return attribute(ATTRIBUTES[name] | (NESTED if nested else 0), data)


class Sender(genl.Sender):
	def __init__(self):
		with inside("nat"):
			super().__init__()

	def generation(self, family):
		"""Of the configuration in force, as the instance "lab" is shown with it"""
		self.send(family, REQUEST, struct.pack("=BBH", COMMANDS["INSTANCE_GET"], 1, 0) + named("INSTANCE_NAME", b"lab\0"))
		while True:
			data = self.socket.recv(1 << 16)
			if struct.unpack_from("=IHHI", data)[3] != self.sequence:
				continue
			at = 20
			while at < len(data):
				length, kind = struct.unpack_from("=HH", data, at)
				if kind == ATTRIBUTES["GENERATION"]:
					return struct.unpack_from("=I", data, at + 4)[0]
				at += (length + 3) & ~3


class Author:
	"""Writes the attributes of a command, most often right."""

	def __init__(self, dice):
		self.dice, self.bound, self.added = dice, [], []

	def prefix6(self):
		length = self.dice.choice((32, 40, 48, 56, 64, 96))
		octets = bytearray(struct.pack("!HHHH8s", 0x2001, 0xdb8, 0xf000 + self.dice.randrange(256), self.dice.randrange(65536), bytes(8)))
		for bit in range(length, 128):
			octets[bit // 8] &= ~(0x80 >> bit % 8)
		return bytes(octets), length

	def eam(self):
		bits = self.dice.randrange(0, 9)
		v4 = (0x0A000000 | self.dice.randrange(1 << 24)) >> bits << bits
		v6 = bytearray(struct.pack("!HHHHQ", 0x2001, 0xdb8, 0xe000, 0, self.dice.randrange(1 << 24) << 8))
		for bit in range(128 - bits, 128):
			v6[bit // 8] &= ~(0x80 >> bit % 8)
		return attribute(1, struct.pack("!I", v4)) + attribute(2, bytes([32 - bits])) + attribute(3, bytes(v6)) + attribute(4, bytes([128 - bits]))

	def pool4(self):
		first = self.dice.choice((1024, 4096, 40000))
		out = attribute(1, struct.pack("!I", 0xCB007100 | self.dice.randrange(8))) + attribute(2, b"\x20")
		out += attribute(3, struct.pack("=H", first)) + attribute(4, struct.pack("=H", self.dice.randrange(first, 65536)))
		return out + (attribute(5, struct.pack("=I", self.dice.randrange(3))) if self.dice.random() < 0.3 else b"")

	def map_rule(self):
		"""A border relay's rule: a /48 and a /24, with a PSID of 8 bits"""
		prefix6 = struct.pack("!HHH10x", 0x2001, 0xdb8, 0xd000 + self.dice.randrange(256))
		prefix4 = bytes([198, 18, self.dice.randrange(256), 0])
		return prefix6 + bytes(16) + prefix4 + struct.pack("=H7B3x", 0, 0, 6, 48, 24, 16, 0, 0)

	def binding(self):
		"""A new one, or one that was asked for before"""
		if self.bound and self.dice.random() < 0.5:
			return self.dice.choice(self.bound[-30:])
		self.bound.append(self.fresh())
		return self.bound[-1]

	def fresh(self):
		out = attribute(2, bytes([self.dice.randrange(3)])) + attribute(3, struct.pack("!HHHHQ", 0x2001, 0xdb8, 0xe000, 0, self.dice.randrange(99)))
		out += attribute(4, struct.pack("!H", self.dice.randrange(1, 65536))) + attribute(5, struct.pack("!I", 0xCB007100 | self.dice.randrange(8)))
		return out + attribute(6, struct.pack("!H", self.dice.randrange(1024, 65536)))

	def record(self):
		pick = self.dice.randrange
		host = struct.pack("!HHHHQ", 0x2001, 0xdb8, 0xe000, pick(3), 1)
		return struct.pack("!BBBBI16sIIHHHH", pick(8), pick(16), pick(4), pick(9), pick(1000), host, 0xCB007100 | pick(8),
				   0xC6336402, pick(4), pick(65536), pick(2), 0)

	def configured(self):
		out = b""
		if self.dice.random() < 0.7:
			octets, length = self.prefix6()
			out += named("POOL6", octets) + named("POOL6_LENGTH", bytes([length]))
		if self.dice.random() < 0.7:
			some = self.dice.sample(SETTINGS, self.dice.randrange(1, 6))
			out += named("SETTINGS", b"".join(attribute(number, struct.pack("=I", self.dice.randint(least, most) & 0xFFFFFFFF))
							  for number, least, most in some), True)
		if self.dice.random() < 0.2:
			out += named("PLATEAUS", struct.pack("=3H", *sorted(self.dice.sample(range(68, 65536), 3), reverse=True)))
		if self.dice.random() < 0.2:
			out += named("ERROR_POOL4", struct.pack("!2I", 0xC0000008, 0xC0000009))
		return out

	def body(self, command):
		name = named("INSTANCE_NAME", self.dice.choice(NAMES) + b"\0")
		if command in ("BEGIN", "COMMIT", "ABORT"):
			return b""
		if command.endswith("_GET"):
			return name if self.dice.random() < 0.7 else b""
		if command == "INSTANCE_ADD":
			return name + named("MODE", bytes([self.dice.randrange(2)])) + self.configured()
		if command == "INSTANCE_SET":
			return name + self.configured()
		if command.startswith("EAMT_"):
			return name + b"".join(named("EAM", self.eam(), True) for _ in range(self.dice.randrange(0, 4)))
		if command.startswith("POOL4_"):
			return name + b"".join(named("POOL4", self.pool4(), True) for _ in range(self.dice.randrange(0, 3)))
		if command.startswith("BIB_"):
			return name + named("BINDING", self.binding(), True)
		if command == "MAP_ADD":
			return name + named("MAP_RULE", self.map_rule())
		if command == "SYNC_APPLY":
			return name + named("SYNC_RECORDS", b"".join(self.record() for _ in range(self.dice.randrange(5))))
		if command == "EXPLAIN":
			return name + named("PACKET", self.dice.randbytes(self.dice.choice((20, 40, 60, 100, 1500)))) + named("MARK", b"\0\0\0\0")
		return name


def main():
	count, seed = int(sys.argv[1]), sys.argv[2]
	dice = random.Random(seed)
	author, senders = Author(dice), [Sender() for _ in range(4)]
	family = senders[0].family(FAMILY)
	taken, refused, lengths, unchanged = Counter(), Counter(), 0, 0
	names = [name for name in COMMANDS if name not in NEVER]
	likely = names + ["BEGIN", "COMMIT"] * 6 + ["INSTANCE_ADD", "INSTANCE_SET", "EAMT_ADD", "POOL4_ADD", "MAP_ADD"] * 3
	for number in range(count):
		if number % 200 == 0:
			# a transaction belongs to its socket and ends with it
			which = dice.randrange(len(senders))
			senders[which].socket.close()
			senders[which] = Sender()
		sender, command = dice.choice(senders), dice.choice(likely)
		body = author.body(command)
		if author.added and dice.random() < 0.5:
			command, body = "BIB_REMOVE", author.added.pop()
		elif dice.random() < 0.4:
			body = genl.spoiled(dice, body)
		if b"lab\0" in body:
			continue
		code = COMMANDS[command] if dice.random() < 0.98 else dice.randrange(256)
		dump = DUMP if command.endswith("_GET") and dice.random() < 0.8 else 0
		payload = struct.pack("=BBH", code, dice.choice((1, 1, 1, 0, 255)), 0) + body
		if dice.random() < 0.02:  # a length that is not the message's: whatever the kernel makes of it, it need not answer
			sender.send(family, REQUEST | ACK | dump, payload, genl.wrong_length(dice, payload))
			lengths += 1
			continue
		watched = not dump and dice.random() < 0.1
		before = sender.generation(family) if watched else 0
		sender.send(family, REQUEST | ACK | dump, payload)
		error = sender.answer()
		if watched and error:
			unchanged += 1
			after = sender.generation(family)
			assert after == before, f"seed {seed}: message {number}, {command}: refused ({os.strerror(error)}), but generation {before} became {after}"
		if code == COMMANDS[command]:
			(refused if error else taken)[command] += 1
			if command == "BIB_ADD" and not error:
				author.added.append(body)
	for name in names:
		print(f"{name:18} taken {taken[name]:7} refused {refused[name]:7}")
	# a BIB entry needs an instance whose pool is in force and has its port: two in ten thousand
	rare = {"BIB_ADD", "BIB_REMOVE", "SYNC_GET", "SYNC_APPLY"} if count < 100000 else set()
	never = [name for name in names if (not taken[name] and name not in rare) or not refused[name]]
	assert not never, f"seed {seed}: never taken, or never refused: {never}"
	assert lengths > count // 200 and unchanged > count // 100, f"seed {seed}: {lengths} wrong lengths, {unchanged} refusals looked at"
	print(f"seed {seed}: {count} messages, {lengths} of wrong lengths; {unchanged} refusals that changed nothing")


main()
