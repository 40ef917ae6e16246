#!/usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""The applications beside their socket programs and memcached, with unusual input and with devices that go away.

applications.py PCI, in the network of the guide, with its extensions installed. Leaves a new spine0 and no display.
"""
import ctypes
import json
import os
import signal
import socket
import struct
import subprocess
import sys
import time

from screen import Screen, read

HOST = "192.0.2.1"
SPINE, SOCKET = ("--device", "spine0"), ("--socket",)
FRIEND = ("nsenter", "--net=/run/netns/friend")
PIPES = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
PCI = sys.argv[1]


def run(*command, **options):
	return subprocess.run(command, check=True, stdout=subprocess.PIPE, **options).stdout


def friend_socket(*arguments):
	libc = ctypes.CDLL(None)
	with open("/proc/self/ns/net") as home, open("/run/netns/friend") as friend:
		assert not libc.setns(friend.fileno(), 0)
		made = socket.socket(*arguments)
		made.bind(("wire1", 0) if made.family == socket.AF_PACKET else ("192.0.2.2", 4000))
		assert not libc.setns(home.fileno(), 0)
	return made


def extension(name):
	return next(one for one in json.loads(run("spinectl", "--json", "list"))["extensions"] if one["name"] == name)


def settle():
	"""A ping follows the earlier packets through the device's queue."""
	run(*FRIEND, "ping", "-c", "1", "-w", "600", HOST)


class App:
	def __init__(self, *arguments):
		self.process = subprocess.Popen(["spine-app", *arguments], **PIPES)
		line = self.process.stderr.readline()
		assert line == b"spine-app: ready\n", line

	def end(self, number=signal.SIGTERM, status=0):
		if number:
			self.process.send_signal(number)
		self.out, self.log = self.process.communicate()
		assert self.process.returncode == status, (self.process.returncode, self.log)
		return self.out

	def end_revoked(self, traffic):
		while self.process.poll() is None:
			traffic()
		self.end(None, 1)
		assert b"the device has been removed" in self.log, self.log


def send_padded(port, payload):
	"""In a frame of full size, so that its buffer has room for any reply, as on a network card."""
	addresses = socket.inet_aton("192.0.2.2") + socket.inet_aton(HOST)
	ip = struct.pack("!HHIBBH", 0x4500, 28 + len(payload), 0, 64, socket.IPPROTO_UDP, 0) + addresses
	ip = ip[:10] + struct.pack("!H", -int.from_bytes(ip, "big") % 0xffff) + addresses
	hardware = bytes.fromhex(read("/sys/class/net/wire0/address").decode().replace(":", "")) + raw.getsockname()[4]
	raw.send((hardware + b"\x08\0" + ip + struct.pack("!4H", 4000, port, 8 + len(payload), 0) + payload).ljust(1514))


def ask(port, line, padded=False):
	"""The whole reply. The client's kernel verifies its checksums."""
	request = os.urandom(2)
	payload = request + b"\0\0\0\1\0\0" + line
	if padded:
		send_padded(port, payload)
	else:
		client.sendto(payload, (HOST, port))
	parts, total = {}, 1
	while len(parts) < total:
		datagram, source = client.recvfrom(2000)
		assert datagram[:2] == request and source == (HOST, port), (datagram, source)
		sequence, total = struct.unpack("!HH", datagram[2:6])
		parts[sequence] = datagram[8:]
	return b"".join(parts[index] for index in range(total))


def check_memcached():
	server = subprocess.Popen(["memcached", "-u", "root", "-t", "1", "-l", HOST, "-p", "11300", "-U", "11300"])
	while True:
		try:
			store = socket.create_connection((HOST, 11300))
			break
		except ConnectionRefusedError:
			time.sleep(0.1)

	def put(key, value):
		store.sendall(b"set %s 77 0 %d\r\n%s\r\n" % (key, len(value), value))
		assert store.recv(100) == b"STORED\r\n"

	cached = {b"a": b"", b"odd": b"\xff" * 101, b"k" * 62: b"\r\nEND\r\n", b"full": os.urandom(1365)}
	uncached = {b"k" * 63: b"long key", b"over": os.urandom(1366), b"large": os.urandom(20000)}
	for key, value in {**cached, **uncached}.items():
		put(key, value)
	hits = [b"get %s\r\n" % key for key in cached] + [b"get a odd\r\n", b"get a \r\n", b"get a\n"]
	misses = [b"get %s\r\n" % key for key in uncached] + [b"get none\r\n", b"get a none\r\n", b"bogus\r\n"]
	source = ("--memcached", f"{HOST}:11300", "--ttl", "86400")
	ours, plain = App("cache", *SPINE, *source, f"{HOST}:11211"), App("cache", *SOCKET, *source, f"{HOST}:11212")
	for line in hits + misses:
		if len(line.split()) > 2:  # by UDP, memcached sends each item as a reply of its own
			store.sendall(line)
			wanted = b""
			while not wanted.endswith(b"END\r\n"):
				wanted += store.recv(2000)
		else:
			wanted = ask(11300, line)
		for port in (11211, 11211, 11211, 11212):
			assert ask(port, line, b"full" in line) == wanted, (port, line)
	ours.end()
	plain.end()
	assert b"answered %d requests" % (len(hits) + 3 * len(misses)) in ours.log, ours.log

	# neither the previous program's entries nor expired ones are served
	ours = App("cache", *SPINE, "--memcached", f"{HOST}:11300", f"{HOST}:11211")
	put(b"odd", b"second")
	assert b"second" in ask(11211, b"get odd\r\n")
	put(b"odd", b"third")
	time.sleep(1.1)  # the cached reply's lifetime of 1 s must pass
	while b"third" not in ask(11211, b"get odd\r\n"):  # the extension's clock advances in ticks
		time.sleep(0.1)
	server.kill()
	server.wait()
	assert ask(11211, b"get none\r\n").startswith(b"SERVER_ERROR")
	ours.end()


def check_files():
	os.makedirs("export/sub")
	content = os.urandom(2048)
	with open("export/sub/file", "wb") as file:
		file.write(content)
	os.symlink("/etc/passwd", "export/link")
	os.mkfifo("export/fifo")
	app = App("cache", *SPINE, "--directory", "export", "--ttl", "86400", f"{HOST}:11211")
	for block in (0, 1, 2) * 2:
		key, data = b"sub/file:%d" % block, content[1024 * block:][:1024]
		assert ask(11211, b"get %s\r\n" % key, True) == b"VALUE %s 0 %d\r\n%s\r\nEND\r\n" % (key, len(data), data)
	absent = b"sub/file:3 sub/file sub/file:-1 sub/file:99999999999999999999 sub:0 link:0 fifo:0"
	absent += b" ../export/sub/file:0 /etc/passwd:0"
	assert ask(11211, b"get %s\r\n" % absent) == b"END\r\n"
	app.end()
	assert b"answered 4 requests" in app.log, app.log


def check_lrp():
	datagrams = [(10000, b"first\n"), (10999, b""), (10500, b"\x1b[2J"), (10001, b"x" * 1472), (10002, b"y" * 4000)]
	outputs = []
	for mode in (SPINE, SOCKET):
		app = App("lrp", *mode, "--count", str(len(datagrams)), f"{HOST}:10000-10999")
		for port, data in datagrams:
			client.sendto(data, (HOST, port))
		outputs.append(sorted(app.end(None).splitlines()))
	assert outputs[0] == outputs[1] and b"192.0.2.2 > 10500: \\x1b[2J" in outputs[0], outputs

	# a full ring drops, and takes nothing from another receiver
	slow = App("lrp", *SPINE, "--quiet", "--count", "512", f"{HOST}:10000")
	other = App("lrp", *SPINE, "--count", "1", f"{HOST}:10001")
	slow.process.send_signal(signal.SIGSTOP)
	os.waitpid(slow.process.pid, os.WUNTRACED)
	for index in range(600):
		client.sendto(b"a", (HOST, 10000))
		if index % 200 == 199:  # the veth's queue holds 256
			settle()
	client.sendto(b"b", (HOST, 10001))
	assert other.end(None) == b"192.0.2.2 > 10001: b\n1 received, 0 dropped\n", other.out
	assert slow.end(signal.SIGCONT) == b"512 received, 88 dropped\n", slow.out

	# the filter of a killed receiver does not lead to the next owner of its ring
	App("lrp", *SPINE, f"{HOST}:10000").end(signal.SIGKILL, -signal.SIGKILL)
	app = App("lrp", *SPINE, "--count", "1", f"{HOST}:10001")
	client.sendto(b"stale", (HOST, 10000))
	settle()
	client.sendto(b"fresh", (HOST, 10001))
	assert app.end(None).startswith(b"192.0.2.2 > 10001: fresh\n"), app.out


def check_multicast():
	"""The guide's members have ended."""
	send = ("spine-app", "multicast", "send", "--timeout", "600")
	receive = (*FRIEND, "spine-app", "multicast", "receive", "--count", "42")
	sender = subprocess.run([*send, *SPINE, "7000/42"], input=b"lost\n", capture_output=True)
	assert (sender.returncode, sender.stdout) == (1, b"0 of 1 messages reached 2 members\n"), sender
	lines = b"".join(b"line %d\n" % index for index in range(40)) + b"\n" + b"z" * 256 + b"\n"
	ports = ("192.0.2.2:7001", "192.0.2.2:7002")
	by_spine = (("--device", "spine1"), ("7001/1", "7002/2"), (*SPINE, "7000/42"))
	for mode, members, group in (by_spine, (SOCKET, ports, (*SOCKET, *ports))):
		receivers = [subprocess.Popen([*receive, *mode, member], **PIPES) for member in members]
		assert all(receiver.stderr.readline() == b"spine-app: ready\n" for receiver in receivers)
		assert run(*send, *group, input=lines) == b"42 of 42 messages reached 2 members\n"
		assert [receiver.communicate()[0] for receiver in receivers] == [lines, lines]


def check_device_removal():
	app = App("lrp", *SPINE, "--quiet", f"{HOST}:10000")
	removal = subprocess.Popen(["spinectl", "device", "remove", "spine0"])
	app.end_revoked(lambda: client.sendto(b"a", (HOST, 10000)))
	assert not removal.wait()


def video_send(width):
	"""One frame of fewer packets than the veth's queue holds. Returns the picture."""
	run(*FRIEND, "gst-launch-1.0", "-q", "videotestsrc", "num-buffers=1", "!",
	    f"video/x-raw,format=BGRA,width={width},height=120", "!", "tee", "name=both", "!", "queue", "!", "rtpvrawpay", "!",
	    "udpsink", f"host={HOST}", "port=5004", "both.", "!", "queue", "!", "filesink", "location=picture")
	settle()
	return read("picture")


def screen_await(*place):
	"""A host program draws after the ping has returned."""
	for _ in range(100):
		if screen.shows(*place):
			return
		time.sleep(0.1)
	sys.exit(f"the screen does not show the picture of width, x and y {place[1:]}")


def check_video():
	run("spinectl", "device", "add", "--cpu", "1", "spine0", "wire0")
	run("spinectl", "install", "spine0", "/usr/lib/spine/video.bpf.o")
	settle()
	player = ("--screen", "320x240", "--size", "160x120", "--position", "7,9", f"{HOST}:5004", PCI)
	app = App("video", "play", *SPINE, "--control", "5004/42", *player)
	assert screen.shows(video_send(160), 160, 7, 9)
	run("spine-app", "video", "move", *SPINE, "5004/42", "250,200")  # partly off the screen
	assert screen.shows(video_send(160), 160, 250, 200)
	assert subprocess.run(["spine-app", "video", "move", *SPINE, "5004/42", "320,0"], **PIPES).returncode == 1
	assert app.end() == b"2 frames\n" and b"received 0 packets" in app.log, (app.out, app.log)
	assert list(extension("video")["cpu_runs"]) == ["1"], extension("video")

	# without a region the extension passes everything
	app = App("video", "play", *SOCKET, *player)
	screen_await(video_send(160), 160, 7, 9)
	assert app.end() == b"1 frame\n", app.out

	# the host draws what the extension leaves: here, packets with more than eight lines
	app = App("video", "play", *SPINE, *player)
	screen_await(video_send(16), 16, 7, 9)
	packet = struct.pack("!BB12xHHH", 0x80, 96, 640, 5, 0) + bytes(640)
	removal = subprocess.Popen(["sh", "-c", f"echo 1 >/sys/bus/pci/devices/{PCI}/remove"])
	app.end_revoked(lambda: client.sendto(packet, (HOST, 5004)))
	assert not removal.wait() and not extension("video")["faults"]
	settle()


client, raw = friend_socket(socket.AF_INET, socket.SOCK_DGRAM), friend_socket(socket.AF_PACKET, socket.SOCK_RAW)
screen = Screen()
for check in (check_memcached, check_files, check_lrp, check_multicast, check_device_removal, check_video):
	began = time.monotonic()
	check()
	print(f"{check.__name__}: {time.monotonic() - began:.1f} s", flush=True)
