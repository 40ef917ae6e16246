# SPDX-License-Identifier: GPL-2.0-or-later
"""Active Messages inside the machine (spine-active.test): host programs and extensions of two machines, left and right.

usage: active.py MODULE.ko HAND [PART...]	only the parts whose names hold one of these words
"""
import ctypes
import errno
import fcntl
import json
import mmap
import os
import resource
import signal
import socket
import struct
import subprocess
import sys
import threading
import time

from link import change
from party import Endpoint, Failed, PACKET, REPLY, REQUEST, enter

MODULE, HAND, *PARTS = sys.argv[1:]
LEFT, RIGHT, SAME = bytes.fromhex("020000000001"), bytes.fromhex("020000000002"), bytes(6)


def run(*command):
	return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def fail(words):
	print(f"FAIL: {words}", file=sys.stderr, flush=True)
	os._exit(1)  # threads may wait for ever


def expect(what, want, got):
	if want != got:
		fail(f"{what}: expected {want!r}, got {got!r}")


def refused(what, want, action, *arguments, **words):
	try:
		action(*arguments, **words)
	except Failed as error:
		expect(what, want, str(error))
	else:
		fail(f"{what}: was taken")


def hand(namespace, *arguments):
	return run("ip", "netns", "exec", namespace, HAND, *arguments)


def drops(namespace, number):
	"""What came for an endpoint: {reason: count}; None: it is not there."""
	for line in hand(namespace, "endpoints", "spine0").splitlines():
		name, *counts = line.split()
		if int(name) == number:
			return {word: int(count) for word, count in (count.split("=") for count in counts)}
	return None


def messages_sent(asker):
	"""The messages that an endpoint on the left has sent. libspine repeats a request whose answer takes over 10 ms."""
	return drops("left", asker.number)["sent_none"]


def expect_soon(what, want, read):
	"""For a count of frames, the last of which may still be on the wire."""
	for _ in range(100):
		got = read()
		if got == want:
			return
		time.sleep(0.01)
	expect(what, want, got)


class Server(threading.Thread):
	"""Answers every request with its payload backwards and its argument and 1, until one of the argument 0."""

	def __init__(self, endpoint):
		super().__init__(daemon=True)
		self.endpoint, self.seen = endpoint, []
		self.start()

	def run(self):
		argument = 1
		while argument:
			request = self.endpoint.receive(-1)
			argument = request.argument[0]
			self.seen.append(argument)
			self.endpoint.reply(request, request.octets()[::-1], argument + 1)
		self.endpoint.flush()


def lay():
	"""Two namespaces, a wire, a spine0 on either side; the entry programs run until their inputs end."""
	for name in ("left", "right"):
		run("ip", "netns", "add", name)
	run("ip", "link", "add", "wire", "netns", "left", "type", "veth", "peer", "name", "wire", "netns", "right")
	entries = []
	for name, hardware in (("left", LEFT), ("right", RIGHT)):
		run("ip", "netns", "exec", name, "sysctl", "-qw", "net.ipv6.conf.wire.disable_ipv6=1")
		run("ip", "-n", name, "link", "set", "wire", "address", hardware.hex(":"), "up")
		run("ip", "-n", name, "link", "add", "spine0", "link", "wire", "type", "spine")
		entries.append(subprocess.Popen(["ip", "netns", "exec", name, HAND, "entry", "wire"], stdin=subprocess.PIPE,
						stdout=subprocess.PIPE, text=True))
	for entry in entries:
		expect("entry", "attached\n", entry.stdout.readline())
	return entries


def converse(namespace, hardware):
	"""Host programs, with all that is refused, and why."""
	secret = bytes(range(16))
	asked, tagged, asker = Endpoint(namespace, number=7, key=0x1234), Endpoint(namespace, secret=secret), Endpoint("left")
	refused("a number twice", "EADDRINUSE", Endpoint, namespace, number=7)
	remote = asker.connect(7, 0x1234, hardware)
	server, careful = Server(asked), Server(tagged)
	answer = asker.call(remote, b"hello", 41)
	expect("reply", (b"olleh", 42), (answer.octets(), answer.argument[0]))
	expect("the longest", b"x" * 256, asker.call(remote, b"x" * 256, 1).octets())
	refused("too long", "EMSGSIZE", asker.call, remote, b"x" * 257)
	refused("no such endpoint", "EREMOTEIO endpoint", asker.call, asker.connect(8, 0x1234, hardware))
	earlier = messages_sent(asker)
	refused("wrong key", "EREMOTEIO key", asker.call, asker.connect(7, 0x1235, hardware))
	expect_soon("counted", messages_sent(asker) - earlier, lambda: drops(namespace, 7)["key"])
	to_tagged = asker.connect(tagged.number, tagged.key, hardware, secret)
	expect("with tags", b"olleh", asker.call(to_tagged, b"hello", 2).octets())
	refused("no tag", "EREMOTEIO tag", asker.call, asker.connect(tagged.number, tagged.key, hardware))
	asker.connect(tagged.number, tagged.key, hardware, bytes(16))
	refused("a wrong secret: its return is not believed", "ETIMEDOUT", asker.call, to_tagged, timeout=50)
	for thread, to in (server, asker.connect(7, 0x1234, hardware)), (careful, asker.connect(tagged.number, tagged.key, hardware, secret)):
		asker.call(to)
		thread.join()
	expect("each once", [41, 1, 0], server.seen)
	for endpoint in (asked, tagged, asker):
		endpoint.close()


def crowd():
	"""As many requests as there may be to one that does not look, then to one with a small ring; and a thousand endpoints."""
	asked, small, asker = Endpoint("left"), Endpoint("left", slots=2), Endpoint("left", slots=1024)
	remote = asker.connect(asked.number, asked.key)
	for i in range(16):
		asker.request(remote, argument=i)
	refused("credits", "EAGAIN", asker.request, remote)
	asker.flush()
	expect("stuck", (16, 16), (drops("left", asked.number)["none"], drops("left", asker.number)["sent_none"]))
	for i in range(16):
		request = asked.receive()
		expect("order", i, request.argument[0])
		asked.reply(request, argument=i)
	asked.flush()
	expect("answers", list(range(16)), [asker.receive().argument[0] for _ in range(16)])
	remote = asker.connect(small.number, small.key)
	for i in range(1, 6):
		asker.request(remote, argument=i)
	asker.flush()
	expect("a full ring", (2, 3), (drops("left", small.number)["none"], drops("left", small.number)["full"]))
	server = Server(small)
	expect("all in the end", [2, 3, 4, 5, 6], sorted(asker.receive().argument[0] for _ in range(5)))
	asker.call(remote)
	server.join()
	expect("each once", [0, 1, 2, 3, 4, 5], sorted(server.seen))
	many = [Endpoint("left", slots=1) for _ in range(1000)]
	for i, endpoint in enumerate(many):
		asker.request(asker.connect(endpoint.number, endpoint.key), argument=i)
	asker.flush()
	for endpoint in many:
		request = endpoint.receive()
		endpoint.reply(request, argument=request.argument[0])
		endpoint.flush()
	expect("a thousand", list(range(1000)), sorted(asker.receive().argument[0] for _ in many))
	for endpoint in many + [asked, small, asker]:
		endpoint.close()


def forge():
	"""Frames that nobody's library would send: each is counted by its reason."""
	enter("left")
	wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
	wire.bind(("wire", 0))
	asked = Endpoint("right", number=7, key=5)

	def send(version=1, kind=0, flags=0, handler=0, length=0, to=7, source=9, incarnation=100, sequence=1, key=5, cut=0, target=RIGHT):
		message = struct.pack("!BBHHHIIIIIHHQ4I", version, kind, flags, handler, length, to, source, incarnation, sequence, 0, 0, 0, key, 0, 0, 0, 0)
		wire.send(target + LEFT + b"\x88\xb5" + message[:56 - cut])

	earlier = drops("right", 0)
	for words in ({}, {}, {"sequence": 3}, {"sequence": 3}, {"sequence": 18}, {"sequence": 2}, {"incarnation": 99, "sequence": 4},
		      {"incarnation": 0}, {"incarnation": 101}, {"incarnation": 101, "sequence": 2 ** 32 - 100}, {"key": 6}, {"kind": 1},
		      {"version": 2}, {"kind": 4}, {"flags": 4}, {"length": 257}, {"length": 1}, {"cut": 1}, {"to": 8}):
		send(**words)
	want = {7: {"none": 4, "duplicate": 2, "ahead": 1, "incarnation": 2, "stale": 1, "key": 1, "remote": 1},
		0: {"version": 1, "type": 1, "flags": 1, "length": 1, "truncated": 2, "endpoint": 1}}
	for _ in range(100):  # the wire takes its time
		got = {7: drops("right", 7), 0: {reason: count - earlier.get(reason, 0) for reason, count in drops("right", 0).items()}}
		if sum(sum(counts.values()) for counts in got.values()) >= 19:
			break
		time.sleep(0.01)
	expect("counted", want, got)
	expect("what the program sees", [1, 3, 2, 1], [asked.receive(0).ticket for _ in range(4)])
	asked.close()


def extend():
	"""Extensions: asked by programs, and asking each other across the wire; the answer gets into a program's ring."""
	program, asker = Endpoint("left", number=30, key=30), Endpoint("left")
	hand("right", "install", "spine0", "far", "am1:answers,am2:swallows,am3:declines", "own=21")
	hand("left", "install", "spine0", "near", "am0:relays,am1:delivers", "own=20", "remote=21", "program=30")
	for number, hardware in ((21, RIGHT),):
		remote = asker.connect(number, number, hardware)
		answer = asker.call(remote, b"payload", 6, handler=1)
		expect("an extension's answer", (7, b"payload"), (answer.argument[0], answer.octets()))
		expect("taken without an answer", (REPLY, 0), (lambda got: (got.type, got.length))(asker.call(remote, b"x", handler=2)))
		asker.request(asker.connect(number, number, hardware), argument=1, handler=1)
		asker.flush()  # now the answer to number 1 is in the ring
		remote = asker.connect(number, number, hardware)
		expect("not an earlier conversation's answer", 11, asker.call(remote, argument=10, handler=1).argument[0])
		refused("declined", "EREMOTEIO refused", asker.call, remote, handler=3)
		refused("no such handler", "EREMOTEIO handler", asker.call, remote, handler=4)
	near = asker.connect(20, 20)
	for i in range(40):  # more than a window
		expect("relayed", 0, asker.call(near, b"from afar", i).argument[0])
		packet = program.receive()
		octets = packet.octets()
		expect("delivered", (PACKET, 1, i + 1, b"from afar"), (packet.type, octets[1], struct.unpack_from("!I", octets, 40)[0], octets[56:65]))
	try:
		hand("left", "install", "spine0", "thief", "am0:answers", "own=20")
		fail("an endpoint was taken from another extension")
	except subprocess.CalledProcessError:
		pass
	hand("left", "install", "spine0", "near", "am0:answers", "own=20", "replace=1")
	expect("replaced", 5, asker.call(near, argument=4).argument[0])
	hand("left", "remove", "spine0", "near")
	refused("removed", "EREMOTEIO endpoint", asker.call, near)
	hand("right", "remove", "spine0", "far")
	program.close()
	asker.close()


def hasten():
	"""Between two ends of a pair most messages are no frames, unless somebody might look at them there."""
	asker = Endpoint("left")
	hand("right", "install", "spine0", "far", "am0:answers", "own=21")
	remote = asker.connect(21, 21, RIGHT)

	def arrived():
		return json.loads(run("ip", "-n", "right", "-j", "-s", "link", "show", "wire"))[0]["stats64"]["rx"]["packets"]

	def ask():
		"""800 requests in batches: the first of each tick is a frame."""
		for _ in range(50):
			for i in range(16):
				asker.request(remote, argument=i)
			asker.flush()
			expect("answers", set(range(1, 17)), {asker.receive().argument[0] for _ in range(16)})

	before = arrived()
	ask()
	few = arrived() - before
	if not 0 < few < 800:
		fail(f"{few} frames for 800 messages")
	run("tc", "-n", "right", "qdisc", "add", "dev", "wire", "root", "netem", "limit", "1000")
	before, earlier = arrived(), messages_sent(asker)
	ask()
	expect_soon("frames when there is a queue on the way back", messages_sent(asker) - earlier, lambda: arrived() - before)
	run("tc", "-n", "right", "qdisc", "del", "dev", "wire", "root")
	run("ip", "-n", "right", "link", "set", "wire", "down")
	refused("no way there", "ETIMEDOUT", asker.call, remote, timeout=50)
	run("ip", "-n", "right", "link", "set", "wire", "up")
	hand("right", "remove", "spine0", "far")
	asker.close()
	print(f"  {few} frames for 800 messages", flush=True)


def route():
	"""By UDP: through the kernel's own routes and neighbours, of which there are none at first."""
	for name, last in (("left", 1), ("right", 2)):
		enter(name)
		run("ip", "address", "add", f"192.0.2.{last}/24", "dev", "wire")
		run("sysctl", "-qw", "net.ipv6.conf.wire.disable_ipv6=0", "net.ipv6.conf.wire.accept_dad=0")
		run("ip", "address", "add", f"2001:db8::{last}/64", "dev", "wire", "nodad")
		expect("a port", 0, change("spine0", "port", 48864))
	with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as other:
		other.bind(("0.0.0.0", 7001))
		expect("a port that is taken", errno.EADDRINUSE, change("spine0", "port", 7001))
	asked, asker = Endpoint("right"), Endpoint("left")
	server = Server(asked)
	for host in ("192.0.2.2", "2001:db8::2"):
		remote = asker.connect(asked.number, asked.key, host)
		for i in range(1, 33):
			expect(host, (b"yaw a", i + 1), (lambda answer: (answer.octets(), answer.argument[0]))(asker.call(remote, b"a way", i)))
	refused("wrong key", "EREMOTEIO key", asker.call, asker.connect(asked.number, 1, "192.0.2.2"))
	asker.call(asker.connect(asked.number, asked.key, "192.0.2.2"))
	server.join()
	expect("each once", 65, len(server.seen))
	nobody = asker.connect(1, 1, "192.0.2.99")  # waits for a neighbour that never comes
	for _ in range(16):
		asker.request(nobody)
	asker.flush()
	enter("left")
	expect("no port any more", 0, change("spine0", "port", 0))
	asked.close()
	asker.close()


def disturb():
	"""A wire that loses and reorders: each request is answered, and runs once."""
	for name in ("left", "right"):
		run("tc", "-n", name, "qdisc", "add", "dev", "wire", "root", "netem", "delay", "2ms", "1ms", "loss", "10%", "reorder", "30%", "duplicate", "5%")
	asked, asker = Endpoint("right"), Endpoint("left")
	server, remote = Server(asked), asker.connect(asked.number, asked.key, RIGHT)
	count, got, sent = 200, [], 0
	while len(got) < count:
		try:
			while sent < count:
				asker.request(remote, argument=sent + 1)
				sent += 1
		except Failed as error:
			expect("credits", "EAGAIN", str(error))
		answer = asker.receive()
		expect("on a bad wire", REPLY, answer.type)
		got.append(answer.argument[0] - 1)
	expect("all answers", list(range(1, count + 1)), sorted(got))
	for name in ("left", "right"):
		run("tc", "-n", name, "qdisc", "del", "dev", "wire", "root")
	asker.call(remote)
	server.join()
	expect("each once", list(range(count + 1)), sorted(server.seen))
	print(f"  {drops('right', asked.number)}", flush=True)
	asked.close()
	asker.close()


def abuse():
	"""Rings with nonsense in them, and programs that end without a word."""
	enter("left")
	door = os.open("/dev/spine", os.O_RDWR)
	new = bytearray(struct.pack("IIQiIIIIIQ16x", socket.if_nametoindex("spine0"), 0, 0, -1, 0, 4, 4, 0, 0, 0))
	expect("no endpoint yet", 107, errno_of(fcntl.ioctl, door, 0xB503))
	fcntl.ioctl(door, 0xC040B501, new)
	expect("one a file", 16, errno_of(fcntl.ioctl, door, 0xC040B501, new))
	size, send_at = struct.unpack_from("Q", new, 40)[0], struct.unpack_from("I", new, 36)[0]
	expect("a private mapping", 22, errno_of(mmap.mmap, door, size, flags=mmap.MAP_PRIVATE))
	rings = mmap.mmap(door, size)
	rings[:] = b"\xff" * size
	expect("all of the ring and no more", 4, fcntl.ioctl(door, 0xB503))
	rings[send_at + 8:send_at + 16] = struct.pack("BxHHH", REQUEST, 0, 0, 65535)
	rings[68:72] = struct.pack("I", 5)
	expect("one", 1, fcntl.ioctl(door, 0xB503))
	expect("a length that is none", 5, struct.unpack_from("H", rings, send_at + 30)[0])
	expect("counted", {"sent_type": 4, "sent_length": 1}, drops("left", struct.unpack_from("I", new, 4)[0]))
	child = os.fork()
	if not child:
		os.kill(os.getpid(), signal.SIGKILL)
	os.waitpid(child, 0)
	rings[0:4] = bytes(4)
	rings.close()
	os.close(door)


def errno_of(action, *arguments, **words):
	try:
		action(*arguments, **words)
	except OSError as error:
		return error.errno
	return 0


def flood(namespace, number, key, hardware):
	"""A process that asks until its device has gone; returns when it has begun."""
	begun, begin = os.pipe()
	child = os.fork()
	if child:
		os.close(begin)
		expect("a process that asks", b"x", os.read(begun, 1))
		os.close(begun)
		return child
	os.closerange(3, begin)  # the entry programs wait for the end of theirs
	try:
		asker = Endpoint(namespace, slots=256)
		enter_first()  # a namespace lives as long as anybody is in it
		remote, started = asker.connect(number, key, hardware), False
		while True:
			try:
				asker.request(remote, b"x" * 100)
			except Failed:
				if not started:
					os.write(begin, b"x")
				started = True
				asker.receive()
	except Failed as error:
		expect("its end", "ENODEV", str(error))
	finally:
		os._exit(0)


def end(entries):
	"""What goes while messages are under way: a program, the device, the namespace, the module."""
	asked = Endpoint("right")
	children = [flood("left", asked.number, asked.key, RIGHT), flood("right", asked.number, asked.key, SAME)]
	for _ in range(200):
		asked.reply(asked.receive())
	os.kill(children[0], signal.SIGKILL)
	os.waitpid(children[0], 0)
	for _ in range(200):
		asked.reply(asked.receive())
	expect("a module in use", 1, subprocess.run(["rmmod", "spine"], stderr=subprocess.DEVNULL, check=False).returncode)
	run("ip", "-n", "right", "link", "del", "spine0")
	try:
		while True:
			asked.reply(asked.receive())
	except Failed as error:
		expect("the device has gone", "ENODEV", str(error))
	os.waitpid(children[1], 0)
	asked.close()
	children = [flood("left", 1, 1, RIGHT), flood("left", 1, 1, SAME)]
	enter_first()
	for entry in entries:
		entry.stdin.close()
		entry.wait()
	for name in ("left", "right"):
		run("ip", "netns", "del", name)
	for child in children:
		os.waitpid(child, 0)


def enter_first():
	with open("/proc/1/ns/net", "rb") as file:
		ctypes.CDLL(None).setns(file.fileno(), 0)


def main():
	resource.setrlimit(resource.RLIMIT_NOFILE, (4096, 4096))
	run("insmod", MODULE)
	run("tests/vm/lockdown")
	entries = lay()
	start = time.monotonic()
	for what, part in (("host programs of one machine", lambda: converse("left", SAME)), ("of two machines", lambda: converse("right", RIGHT)),
			   ("many, and full rings", crowd), ("forged frames", forge), ("extensions", extend), ("past the wire", hasten), ("by UDP", route), ("a bad wire", disturb), ("abused rings", abuse),
			   ("what goes under way", lambda: end(entries))):
		if PARTS and not any(word in what for word in PARTS):
			continue
		part()
		print(f"{time.monotonic() - start:6.2f} {what}", flush=True)
	for _ in range(100):  # a program is freed a little after its last user has gone
		if not subprocess.run(["rmmod", "spine"], stderr=subprocess.DEVNULL, check=False).returncode:
			return
		time.sleep(0.1)
	fail("the module stays although nobody uses it")


main()
