#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""Messages to the family osnc_spine that are right, wrong in one place, or noise, from several sockets, in the namespace "right".

usage: fuzz.py MESSAGES SEED FOLDER

FOLDER, on a file system of type bpf, has programs to install, some of which must be refused. The extension "lab" is left alone, and what is refused changes nothing of
what is installed. Every command must have been taken and refused. What the kernel makes of it its log says.
"""
import ctypes
import os
import random
import re
import socket
import struct
import sys
from collections import Counter

from osnc.vm import genl
from osnc.vm.genl import attribute
from osnc.vm.netns import inside

FAMILY = b"osnc_spine\0"
BPF, BPF_OBJ_GET = 321, 7
EVENTS, OBJECTS = 7, 7  # one more than there are

with open("kmod/include/uapi/linux/osnc_spine.h", encoding="utf-8") as file:
	TEXT = file.read()


def numbers(prefix):
	"""{NAME: number} of the enum whose members begin so"""
	body = TEXT[TEXT.index(f"\t{prefix}_UNSPEC,") : TEXT.index(f"\t__{prefix}_END,")]
	return {name: number for number, name in enumerate(re.findall(rf"^\t{prefix}_(\w+),", body, re.M))}


COMMANDS, ATTRIBUTES = numbers("OSNC_SPINE_CMD"), numbers("OSNC_SPINE_ATTR")
HANDLER, BINDING, SHARE = numbers("OSNC_SPINE_HANDLER"), numbers("OSNC_SPINE_BINDING"), numbers("OSNC_SPINE_SHARE")
NAMES = [b"fuzz%d\0" % n for n in range(6)]


def opened(path):
	"""The descriptor of a pinned program"""
	name = ctypes.create_string_buffer(path.encode())
	asked = ctypes.create_string_buffer(struct.pack("=QII", ctypes.addressof(name), 0, 0), 16)
	descriptor = ctypes.CDLL(None, use_errno=True).syscall(BPF, BPF_OBJ_GET, asked, 16)
	assert descriptor >= 0, f"{path}: {os.strerror(ctypes.get_errno())}"
	return descriptor


def u32(table, name, value):
	return attribute(table[name], struct.pack("=I", value & 0xFFFFFFFF))


def nest(table, name, parts):
	return attribute(table[name] | genl.NESTED, b"".join(attribute(1 | genl.NESTED, part) for part in parts))


class Author:
	"""Writes the attributes of a command, most often right."""

	def __init__(self, dice, programs, devices):
		self.dice, self.programs, self.devices = dice, programs, devices

	def device(self):
		return self.dice.choice(self.devices) if self.dice.random() < 0.95 else self.dice.randrange(100)

	def handler(self, event):
		out = u32(HANDLER, "EVENT", event) + u32(HANDLER, "PROGRAM_FD", self.dice.choice(self.programs))
		if event == 2:
			out += u32(HANDLER, "NUMBER", self.dice.randrange(17))
		if event == 3:
			out += u32(HANDLER, "INTERVAL", self.dice.choice((10, 20, 1000, 3600000)))
		return out + (attribute(HANDLER["EXPORT"], b"") if self.dice.random() < 0.3 else b"")

	def binding(self, handle):
		kind = self.dice.randrange(1, OBJECTS)
		# to each its rights, most often
		rights = {1: 1, 2: self.dice.choice((2, 4, 6, 16)), 3: 4, 4: 8}.get(kind, 1) if self.dice.random() < 0.9 else self.dice.randrange(64)
		out = u32(BINDING, "HANDLE", handle) + u32(BINDING, "OBJECT", kind) + u32(BINDING, "RIGHTS", rights)
		if kind == 1 or self.dice.random() < 0.2:
			out += u32(BINDING, "DEVICE", self.device())
		if kind in (2, 3):
			out += u32(BINDING, "ENDPOINT", self.dice.randrange(1, 30)) + attribute(BINDING["KEY"], struct.pack("=Q", self.dice.randrange(3)))
		if kind == 3 and self.dice.random() < 0.5:
			out += attribute(BINDING["HARDWARE"], self.dice.randbytes(6))
		elif kind == 3:
			out += attribute(BINDING["ADDRESS"], bytes((192, 0, 2, self.dice.randrange(256)))) + attribute(BINDING["PORT"], struct.pack("=H", 48864))
		if kind == 4:
			out += attribute(BINDING["NAME"], self.dice.choice(NAMES)) + u32(BINDING, "NUMBER", self.dice.randrange(3))
		return out

	def classes(self, name):
		count = self.dice.choice((0, 1, 1, 1, 2, 16, 17))
		version, prefix = self.dice.choice(((0, 0), (4, 24), (4, 32), (6, 64), (6, 128), (4, 33)))
		one = struct.pack("=BBBxHH16s", version, self.dice.choice((0, 17)), prefix, 1, 65535, self.dice.randbytes(16))
		return attribute(ATTRIBUTES[name], one * count)

	def body(self, command):
		if command.endswith("_GET"):
			return u32(ATTRIBUTES, "DEVICE", self.device()) if self.dice.random() < 0.5 else b""
		out = u32(ATTRIBUTES, "DEVICE", self.device()) + attribute(ATTRIBUTES["NAME"], self.dice.choice(NAMES))
		if self.dice.random() < 0.2:
			out += u32(ATTRIBUTES, "OWNER", self.dice.randrange(2))
		if command in ("REMOVE", "NOTE"):
			return out
		if self.dice.random() < (0.8 if command == "CONFINE" else 0.1):
			out += self.classes("CONFINE")
		if command == "CONFINE":
			return out
		if self.dice.random() < 0.3:
			out += attribute(ATTRIBUTES["NOTE"], self.dice.randbytes(self.dice.randrange(200)))
		if self.dice.random() < 0.05:  # never with the maximum rate: a program that ends the pings would be accepted
			out += attribute(ATTRIBUTES["UNBOUNDED"], b"")
		if self.dice.random() < 0.1:
			out += self.classes("MATCH")
		if self.dice.random() < 0.3:
			out += u32(ATTRIBUTES, "PRIORITY", self.dice.randrange(1 << 32))
		if self.dice.random() < 0.3:
			out += u32(ATTRIBUTES, "RATE", self.dice.randrange(1, 1 << 24)) + u32(ATTRIBUTES, "BURST", self.dice.randrange(1, 1 << 32))
		events = self.dice.sample(range(1, EVENTS), self.dice.choice((1, 1, 2, 3)))
		out += nest(ATTRIBUTES, "HANDLERS", [self.handler(event) for event in events])
		if self.dice.random() < 0.4:
			out += nest(ATTRIBUTES, "BINDINGS", [self.binding(handle) for handle in self.dice.sample(range(257), self.dice.randrange(1, 4))])
		if self.dice.random() < 0.1:
			share = attribute(SHARE["MAP"], self.dice.choice((b"shared\0", b"sources\0", b"\0"))) + u32(SHARE, "OWNER", self.dice.randrange(2))
			out += nest(ATTRIBUTES, "SHARES", [share] * self.dice.choice((1, 16, 17)))
		return out


def installed(sender, family):
	"""What is there: device, name, owner and priority of each extension"""
	sender.send(family, genl.REQUEST | genl.DUMP, struct.pack("=BBH", COMMANDS["EXTENSION_GET"], 1, 0))
	found = [genl.attributes(data[4:]) for kind, data in sender.answers() if kind == family]
	return [tuple(one[ATTRIBUTES[name]] for name in ("DEVICE", "NAME", "OWNER", "PRIORITY")) for one in found]


def main():
	count, seed, folder = int(sys.argv[1]), sys.argv[2], sys.argv[3]
	dice = random.Random(seed)
	with inside("right"):
		senders = [genl.Sender() for _ in range(4)]
		looker = genl.Sender()  # the others may have a list under way that a message of a wrong length began
		devices = [socket.if_nametoindex(name) for name in ("spine0", "spine1")]
	author = Author(dice, [opened(os.path.join(folder, name)) for name in sorted(os.listdir(folder))], devices)
	family = senders[0].family(FAMILY)
	names = [name for name in COMMANDS if name != "UNSPEC"]
	looked_at = 0.1 if count < 10000 else 0.03  # a list takes as long as ten messages
	taken, refused, lengths, unchanged, most = Counter(), Counter(), 0, 0, 0
	for number in range(count):
		sender, command = dice.choice(senders), dice.choice(names + ["INSTALL"] * 6 + ["REMOVE"])
		body = author.body(command)
		if dice.random() < 0.3:
			body = genl.spoiled(dice, body)
		if b"lab\0" in body:
			continue
		code = COMMANDS[command] if dice.random() < 0.98 else dice.randrange(256)
		flags = genl.REQUEST | genl.ACK
		if command.endswith("_GET") and dice.random() < 0.8:
			flags |= genl.DUMP
		elif command == "INSTALL" and dice.random() < 0.4:
			flags |= genl.REPLACE
		payload = struct.pack("=BBH", code, dice.choice((1, 1, 1, 0, 255)), 0) + body
		if dice.random() < 0.02:
			sender.send(family, flags, payload, genl.wrong_length(dice, payload))
			lengths += 1
			continue
		before = installed(looker, family) if dice.random() < looked_at else None
		sender.send(family, flags, payload)
		error = sender.answer()
		if before is not None and error:
			unchanged += 1
			after = installed(looker, family)
			assert after == before, f"seed {seed}: message {number}, {command}: refused ({os.strerror(error)}), but {before} became {after}"
		most = max(most, len(before or ()))
		if code == COMMANDS[command]:
			(refused if error else taken)[command] += 1
	for name in names:
		print(f"{name:14} taken {taken[name]:7} refused {refused[name]:7}")
	never = [name for name in names if not taken[name] or not refused[name]]
	assert not never, f"seed {seed}: never taken, or never refused: {never}"
	assert lengths and unchanged > count // 100 and most > 3, f"seed {seed}: {lengths} wrong lengths, {unchanged} refusals looked at, {most} extensions at most"
	print(f"seed {seed}: {count} messages, {lengths} of wrong lengths; {unchanged} refusals that changed nothing")


main()
