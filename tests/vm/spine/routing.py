# SPDX-License-Identifier: GPL-2.0-or-later
"""Frames from the namespace left by the router to the namespace right.

	routing.py checks ROUTER			what a router must send on, and how, and what it must not (RFC 1812)
	routing.py firewall ROUTER SPINED		a frame directly after a new filter; SPINED is the process ID
	routing.py prefixes ROUTER COUNT PACKETS	to random destinations of COUNT prefixes by 256 neighbours, while 100 routes a second change

ROUTER: the hardware address of its side to the left. Each frame has a number, so that all of them are accounted for.
"""
import os
import random
import select
import shlex
import signal
import socket
import struct
import subprocess
import sys
import threading
import time

from osnc.vm import netns

ETH_P_ALL = 3
SO_RCVBUFFORCE = 33
PORT = 7000
RIGHT4, RIGHT6 = "198.51.100.2", "2001:dba::2"


def fail(text):
	sys.exit("routing.py: " + text)


def hardware(text):
	return bytes.fromhex(text.replace(":", ""))


def opened(namespace, device):
	with netns.inside(namespace):
		made = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
		made.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)
		made.bind((device, 0))
	return made


router = hardware(sys.argv[2])
left = opened("left", "l0")
right = opened("right", "r0")


def checksum(data):
	total = sum(struct.unpack(f"!{len(data) // 2}H", data))
	while total >> 16:
		total = (total & 0xffff) + (total >> 16)
	return total ^ 0xffff


def frame4(number, target=RIGHT4, source="192.0.2.2", ttl=64, to=router, first=0x45, options=b"", more=0, damage=0):
	payload = struct.pack("!HHHHI", 9, PORT, 12, 0, number)
	length = 20 + len(options) + len(payload) + more
	header = struct.pack("!BBHHHBBH4s4s", first, 0, length, 0, 0, ttl, 17, 0, socket.inet_aton(source), socket.inet_aton(target)) + options
	header = header[:10] + struct.pack("!H", checksum(header) ^ damage) + header[12:]
	return to + hardware("02:00:00:00:09:09") + b"\x08\x00" + header + payload


def frame6(number, target=RIGHT6, source="2001:db9::2", limit=64, kind=17, version=6):
	payload = struct.pack("!HHHHI", 9, PORT, 12, 1, number)
	if kind == 0:
		payload = bytes((17, 0, 1, 4, 0, 0, 0, 0)) + payload
	addresses = socket.inet_pton(socket.AF_INET6, source) + socket.inet_pton(socket.AF_INET6, target)
	return router + hardware("02:00:00:00:09:09") + b"\x86\xdd" + struct.pack("!IHBB", version << 28, len(payload), kind, limit) + addresses + payload


def number_of(frame):
	"""None: not one of ours."""
	kind = frame[12:14]
	at = 14 + (frame[14] & 15) * 4 if kind == b"\x08\x00" else 54 + (8 if frame[20] == 0 else 0)
	if kind not in (b"\x08\x00", b"\x86\xdd") or len(frame) < at + 12 or frame[at + 2 : at + 4] != struct.pack("!H", PORT):
		return None
	return struct.unpack_from("!I", frame, at + 8)[0]


def arrivals(wanted, patience):
	"""{number: frame} until all wanted ones are there, or nothing comes for so many seconds."""
	got = {}
	while not wanted <= got.keys() and select.select([right], [], [], patience)[0]:
		frame = right.recv(2048)
		number = number_of(frame)
		if number in got:
			fail(f"frame {number} came twice")
		if number is not None:
			got[number] = frame
	return got


def checks():
	good = {
		"a plain packet": frame4(0),
		"one that has time for this hop only": frame4(1, ttl=2),
		"IPv6": frame6(2),
		"IPv6 with time for this hop only": frame6(3, limit=2),
		"options": frame4(4, first=0x46, options=b"\x01\x01\x01\x00"),
		"IPv6 with options for every router": frame6(5, kind=0),
	}
	bad = {
		"no time left": frame4(0, ttl=1),
		"IPv6 without time": frame6(0, limit=1),
		"a wrong checksum": frame4(0, damage=0x100),
		"another version": frame4(0, first=0x55),
		"another version in a frame of IPv6": frame6(0, version=5),
		"a header that is too short": frame4(0, first=0x44),
		"more octets than there are": frame4(0, more=100),
		"from loopback": frame4(0, source="127.0.0.1"),
		"from a group": frame4(0, source="224.0.0.1"),
		"from all": frame4(0, source="255.255.255.255"),
		"from the router itself": frame4(0, source="198.51.100.1"),
		"from nowhere": frame4(0, source="0.0.0.0"),
		"from a link": frame6(0, source="fe80::9"),
		"from a group of IPv6": frame6(0, source="ff02::9"),
		"from IPv6's loopback": frame6(0, source="::1"),
		"to loopback": frame4(0, target="127.0.0.2"),
		"to a group": frame4(0, target="224.0.0.9"),
		"to all": frame4(0, target="255.255.255.255"),
		"to a link": frame6(0, target="fe80::9"),
		"to where no route leads": frame4(0, target="203.0.113.1"),
		"for another router": frame4(0, to=hardware("02:00:00:00:0e:0e")),
		"in a frame to all": frame4(0, to=b"\xff" * 6),
	}
	for frame in good.values():
		left.send(frame)
	got = arrivals(set(range(len(good))), 20)
	for number, (what, sent) in enumerate(good.items()):
		if number not in got:
			fail(f"{what}: did not arrive")
		frame = got[number]
		time_at = 22 if frame[12] == 8 else 21
		if frame[time_at] != sent[time_at] - 1:
			fail(f"{what}: time {sent[time_at]} became {frame[time_at]}")
		if frame[12] == 8 and checksum(frame[14 : 14 + (frame[14] & 15) * 4]):
			fail(f"{what}: the header's checksum is wrong")
		if frame[time_at + 1 :][3 if frame[12] == 8 else 0 :] != sent[time_at + 1 :][3 if frame[12] == 8 else 0 :]:
			fail(f"{what}: something else was changed")
	for number, (what, frame) in enumerate(bad.items(), 100):
		left.send(frame[:-4] + struct.pack("!I", number))
	left.send(frame4(99))
	got = arrivals({99, 1000}, 1)
	if set(got) != {99}:
		fail("sent on: " + ", ".join(what for number, what in enumerate(bad, 100) if number in got) + ("" if 99 in got else "; and a good one was lost"))
	print(f"{len(good)} kinds of packets were sent on, {len(bad)} were not")


def nft_filter(family, hook):
	chain = f"chain c {{ type filter hook {hook} priority 0; policy drop; }}"
	return frame4, [f"nft add table {family} t {{ {chain}; }}"], ["nft flush ruleset"]


def legacy_filter(frame, name):
	"""The table keeps its hooks until its module is unloaded."""
	return frame, [f"{name}s-legacy -A FORWARD -j DROP"], [f"{name}s-legacy -F", f"rmmod {name}_filter"]


def tc_filter(hook, device):
	additions = [f"tc qdisc add dev {device} clsact", f"tc filter add dev {device} {hook} bpf da bytecode '1,6 0 0 2'"]
	return frame4, additions, [f"tc qdisc del dev {device} clsact"]


def on_router(commands):
	with netns.inside("router"):
		for command in commands:
			subprocess.run(shlex.split(command), check=True)


def firewall(spined):
	"""spined is stopped, so only spine.ko can notice a filter."""
	filters = [nft_filter("ip", hook) for hook in ("prerouting", "forward", "postrouting")]
	filters.append((frame4, [f"ip xfrm policy add dst {RIGHT4} dir fwd action block"], ["ip xfrm policy flush"]))
	if "-osnc-debug-" not in os.uname().release:  # that kernel lacks these
		filters += [legacy_filter(frame4, "iptable"), legacy_filter(frame6, "ip6table"),
			    nft_filter("netdev", "ingress device in0"), nft_filter("netdev", "egress device out0"),
			    tc_filter("ingress", "in0"), tc_filter("egress", "out0")]
	leaks = []
	for index, (frame, additions, removal) in enumerate(filters):
		barred, marker = 2 * index, 2 * index + 1
		os.kill(spined, signal.SIGSTOP)
		on_router(additions)
		left.send(frame(barred))
		on_router(removal)
		left.send(frame(marker))
		got = arrivals({marker}, 20)
		os.kill(spined, signal.SIGCONT)
		if marker not in got:
			fail(f"a frame was lost after: {removal}")
		if barred in got:
			leaks.append(additions[-1])
		time.sleep(0.2)  # lets spined renew its heartbeat
	if leaks:
		fail(f"a frame passed: {leaks}")
	print(f"no frame passed any of {len(filters)} new filters")


# ---- many prefixes ---------------------------------------------------------------------------------------------------

def neighbour(i):
	"""Of prefix i at first; the other one of its pair after each change."""
	return i * 7 % 256


def line(verb, i, turned=0):
	return f"route {verb} 10.{i >> 8}.{i & 255}.0/24 via 198.18.1.{neighbour(i) ^ turned}\n"


def configure(lines):
	with netns.inside("router"):
		subprocess.run(["ip", "-batch", "-"], input="".join(lines), text=True, check=True)


class Changes(threading.Thread):
	"""100 routes a second, each to the other neighbour of its pair."""

	def __init__(self, count):
		super().__init__(daemon=True)
		self.count, self.turned, self.ending = count, {}, False
		self.made, self.seconds = 0, 0
		with netns.inside("router"):
			self.ip = subprocess.Popen(["ip", "-batch", "-"], stdin=subprocess.PIPE, text=True)

	def run(self):
		start = time.monotonic()
		while not self.ending:
			i = random.randrange(self.count)
			self.turned[i] = self.turned.get(i, 0) ^ 1
			self.ip.stdin.write(line("replace", i, self.turned[i]))
			self.ip.stdin.flush()
			self.made += 1
			self.seconds = time.monotonic() - start
			time.sleep(max(0, self.made / 100 - self.seconds))

	def end(self):
		self.ending = True
		self.join()
		self.ip.stdin.close()
		if self.ip.wait():
			fail("ip could not change the routes")


def send_round(numbers, count):
	"""[(prefix, neighbour that its frame went to)], none lost."""
	prefixes = {}
	for number in numbers:
		i = prefixes[number] = random.randrange(count)
		left.send(frame4(number, target=f"10.{i >> 8}.{i & 255}.{random.randrange(1, 255)}"))
	got = arrivals(set(numbers), 20)
	if len(got) != len(prefixes):
		fail(f"{len(prefixes) - len(got)} of {len(prefixes)} lost")
	return [(prefixes[number], frame[5]) for number, frame in got.items()]


def prefixes(count, packets):
	seed = int(os.environ.get("OSNC_SEED", time.time_ns() & 0xffffffff))
	print(f"OSNC_SEED={seed}", flush=True)
	random.seed(seed)
	configure([f"neighbour replace 198.18.1.{i} lladdr 02:00:00:00:01:{i:02x} dev out0 nud permanent\n" for i in range(256)])
	configure([line("add", i) for i in range(count)])
	changes = Changes(count)
	changes.start()
	sent, least = 0, packets // 20
	while sent < packets or changes.made < least:  # a busy machine may be slow with either
		for i, went in send_round(range(sent, sent + 100), count):
			if went >> 1 != neighbour(i) >> 1:
				fail(f"prefix {i} belongs to neighbour {neighbour(i)}, or the one beside it, not to {went}")
		sent += 100
	changes.end()
	# the last word on each prefix reaches the packets
	deadline = time.monotonic() + 30
	wrong = dict(changes.turned)
	while wrong:
		number, is_last = sent, time.monotonic() > deadline
		for i, turned in list(wrong.items()):
			number += 1
			left.send(frame4(number, target=f"10.{i >> 8}.{i & 255}.1"))
			got = arrivals({number}, 20)
			if number not in got:
				fail("lost after the changes")
			if got[number][5] == neighbour(i) ^ turned:
				del wrong[i]
		if wrong and is_last:
			fail(f"{len(wrong)} changes did not reach the packets")
	print(f"{sent} packets to {count} prefixes by 256 neighbours, while {changes.made / changes.seconds:.0f} routes a second changed: none lost, none astray")


if sys.argv[1] == "checks":
	checks()
elif sys.argv[1] == "firewall":
	firewall(int(sys.argv[3]))
else:
	prefixes(int(sys.argv[3]), int(sys.argv[4]))
