#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs seeded workloads through masquerading and through NAT64. A case that passes the first must pass the second.

usage: differential.py TITLE WORKLOAD...

A workload is a generator of cases: a description, a function and its arguments. It draws from its own random sequence,
and the functions draw nothing, so both paths get the same cases whatever fails.
"""
import contextlib
import dataclasses
import ftplib
import io
import os
import random
import resource
import select
import socket
import struct
import sys
import time

from osnc.vm.netns import inside, opened

SEED = os.environ.get("OSNC_SEED") or str(random.randrange(1 << 32))
SCALE = 10 if os.environ.get("OSNC_LONG") == "1" else 1
SERVERS = [f"198.18.0.{number}" for number in range(1, 9)]
SO_NO_CHECK, IP_MTU_DISCOVER, TCP_REPAIR, TCP_REPAIR_QUEUE, TCP_QUEUE_SEQ, TCP_SEND_QUEUE = 11, 10, 19, 20, 21, 2
ENDINGS = ("client closes", "server closes", "client resets", "server resets", "half-close")


@dataclasses.dataclass
class Path:
	name: str
	family: int
	prefix: str
	icmp: int
	echo_request: int

	def socket(self, kind, protocol=0, port=None):
		return opened("client", self.family, kind, protocol, bind=("", port) if port else None)


MASQUERADING = Path("masquerading", socket.AF_INET, "", socket.IPPROTO_ICMP, 8)
NAT64 = Path("NAT64", socket.AF_INET6, "2001:db8:64::", socket.IPPROTO_ICMPV6, 128)


def listen():
	listener = opened("server", socket.AF_INET, socket.SOCK_STREAM, bind=("", 0))
	listener.listen()
	return listener


def connect(path, listener, address, port=None):
	client = path.socket(socket.SOCK_STREAM, port=port)
	client.connect((path.prefix + address, listener.getsockname()[1]))
	server = listener.accept()[0]
	server.settimeout(20)
	return client, server


def transfer(source, sink, data):
	got = b""
	for start in range(0, len(data), 30000):
		source.sendall(data[start:start + 30000])
		while len(got) < min(start + 30000, len(data)):
			more = sink.recv(1 << 16)
			assert more, "early end of stream"
			got += more
	assert got == data, "other bytes"


def talk(client, server):
	transfer(client, server, b"request")
	transfer(server, client, b"answer")


def end(client, server, ending):
	first, second = (server, client) if ending.startswith("server") else (client, server)
	if ending == "half-close":
		client.shutdown(socket.SHUT_WR)
		assert not server.recv(1)
		transfer(server, client, b"late answer")
		first, second = server, client
	if ending.endswith("resets"):
		first.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
	first.close()
	with second, contextlib.suppress(ConnectionResetError):
		assert not second.recv(1)


def connection(path, listener, address, up, down, ending, port=None):
	client, server = connect(path, listener, address, port)
	transfer(client, server, up)
	transfer(server, client, down)
	end(client, server, ending)


def refused(path, kind, address):
	with path.socket(kind) as client, contextlib.suppress(ConnectionRefusedError):
		client.connect((path.prefix + address, 9))
		client.send(b"anybody?")
		client.recv(1)
		raise AssertionError("an answer from a closed port")


def payload(rng, most):
	"""Sizes around the MTUs are the likeliest to go wrong."""
	return rng.randbytes(rng.choice((rng.randint(1, 100), rng.randint(1200, 1520), rng.randint(1, most))))


def tcp(path, rng):
	listener = listen()
	for _ in range(12 * SCALE):
		address, up, down, ending = rng.choice(SERVERS), payload(rng, 200000), payload(rng, 200000), rng.choice(ENDINGS)
		yield f"{address}, {len(up)} up, {len(down)} down, {ending}", connection, path, listener, address, up, down, ending
	port = rng.randrange(2000, 30000)
	for ending in ("server closes", "client resets", "server resets", "server closes"):
		yield f"port {port} again, {ending}", connection, path, listener, SERVERS[0], b"?", b"!", ending, port
	yield "closed port", refused, path, socket.SOCK_STREAM, rng.choice(SERVERS)


def retried(send, sink):
	"""A datagram that is too big for the path is lost, and teaches its sender the MTU."""
	for _ in range(3):
		with contextlib.suppress(OSError):
			send()
			if select.select([sink], [], [], 2)[0]:
				return sink.recvfrom(1 << 16)
	raise TimeoutError("lost three times")


def exchange(path, client, server, up, down):
	address, port = server.getsockname()
	got, seen = retried(lambda: client.sendto(up, (path.prefix + address, port)), server)
	assert got == up, "other bytes at the server"
	assert retried(lambda: server.sendto(down, seen), client)[0] == down, "other bytes at the client"


def udp(path, rng):
	clients = [path.socket(socket.SOCK_DGRAM) for _ in range(4)]
	for _ in range(24 * SCALE):
		number, address = rng.randrange(len(clients)), rng.choice(SERVERS)
		up, down, checksum, df = payload(rng, 20000), payload(rng, 20000), rng.random() < 0.7, rng.random() < 0.5
		with opened("server", socket.AF_INET, socket.SOCK_DGRAM, bind=(address, 0)) as server:
			server.setsockopt(socket.SOL_SOCKET, SO_NO_CHECK, not checksum)
			server.setsockopt(socket.IPPROTO_IP, IP_MTU_DISCOVER, df)
			title = f"socket {number} to {address}, {len(up)} up, {len(down)} down, checksum {checksum}, DF {df}"
			yield title, exchange, path, clients[number], server, up, down
	yield "closed port", refused, path, socket.SOCK_DGRAM, rng.choice(SERVERS)


def ping(path, address, data):
	with path.socket(socket.SOCK_DGRAM, path.icmp) as client:
		request = struct.pack("!BxxxxxH", path.echo_request, 1) + data
		assert retried(lambda: client.sendto(request, (path.prefix + address, 0)), client)[0][8:] == data, "other bytes"


def icmp(path, rng):
	for _ in range(12 * SCALE):
		address, data = rng.choice(SERVERS), payload(rng, 8000)
		yield f"{len(data)} bytes to {address}", ping, path, address, data


def store_and_retrieve(path, passive, data):
	got = []
	with inside("client"), ftplib.FTP(path.prefix + SERVERS[0], "osnc", "secret", timeout=600) as session:
		session.set_pasv(passive)
		session.storbinary("STOR file", io.BytesIO(data))
		session.retrbinary("RETR file", got.append)
	assert b"".join(got) == data, "other bytes"


def ftp(path, rng, passive=True):
	for _ in range(SCALE):
		data = payload(rng, 100000)
		yield f"{len(data)} bytes", store_and_retrieve, path, passive, data


def active_ftp(path, rng):
	return ftp(path, rng, passive=False)


def keep(kept, path, listener, address, port=None):
	kept.append(connect(path, listener, address, port))
	talk(*kept[-1])


def talk_again(kept):
	for pair in kept:
		talk(*pair)


def crowd(path, rng):
	"""Connections that are open at once; in a long run, more than the default pool has ports."""
	listener, kept = listen(), []
	for _ in range(5000 if SCALE > 1 else 400):
		yield f"connection {len(kept)}", keep, kept, path, listener, rng.choice(SERVERS)
	yield "a sample of them again", talk_again, kept[::10]


def forge_reset(kept):
	"""A RST in the server's name, far from its sequence numbers."""
	server = kept[0][1]
	server.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, 1)
	server.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR_QUEUE, TCP_SEND_QUEUE)
	sequence = (server.getsockopt(socket.IPPROTO_TCP, TCP_QUEUE_SEQ) + (1 << 30)) % (1 << 32)
	server.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, -1)  # off, without a window probe
	(source, source_port), (target, target_port) = server.getsockname(), server.getpeername()
	header = struct.pack("!HHIIBBH", source_port, target_port, sequence, 0, 5 << 4, 0x04, 0)
	words = struct.unpack("!14H", socket.inet_aton(source) + socket.inet_aton(target) + b"\0\6\0\x14" + header)
	time.sleep(1)  # a delayed acknowledgement would show the translator that the connection is alive
	with opened("server", socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_TCP, bind=(source, 0)) as raw:
		raw.sendto(header + struct.pack("!HH", -sum(words) % 0xffff, 0), (target, 0))


def burst(path, rng):
	"""Many more short connections than ports, with each ending in turn, beside an idle one."""
	listener, kept = listen(), []
	yield "an idle connection", keep, kept, path, listener, SERVERS[0]
	yield "a forged RST for it", forge_reset, kept
	for ending in ENDINGS:
		for number in range(36 * SCALE):
			address = rng.choice(SERVERS)
			yield f"{ending}, number {number}", connection, path, listener, address, b"?", payload(rng, 3000), ending
	yield "the idle connection again", talk_again, kept


def late_answer(client, server):
	"""The server knows the client from an earlier exchange."""
	server.send(b"late")
	assert client.recv(100) == b"late"


def open_stream(path, client, server):
	"""Conntrack gives a UDP flow its longer timeout once it has lasted two seconds."""
	exchange(path, client, server, b"first", b"answer")
	time.sleep(3)
	client.sendto(b"second", (path.prefix + server.getsockname()[0], server.getsockname()[1]))
	server.connect(server.recvfrom(100)[1])


def idle(path, rng):
	"""Timeouts are under test, so time must pass. The TCP connection has the ports of one that has just ended."""
	listener, kept, port, address = listen(), [], rng.randrange(2000, 30000), rng.choice(SERVERS)
	client = path.socket(socket.SOCK_DGRAM)
	server = opened("server", socket.AF_INET, socket.SOCK_DGRAM, bind=(address, 0))
	yield "a short connection", connection, path, listener, address, b"?", b"!", "server closes", port
	yield "another from its port", keep, kept, path, listener, address, port
	yield "a UDP flow", open_stream, path, client, server
	time.sleep(110)
	yield "UDP after 110 s", late_answer, client, server
	time.sleep(7000 if SCALE > 1 else 200)
	yield "TCP after the pause", talk_again, [pair[::-1] for pair in kept]


def run(workload, path, seed):
	"""Returns each case's description and its error, or None."""
	results = []
	for description, function, *arguments in globals()[workload](path, random.Random(seed)):
		try:
			function(*arguments)
			results.append((description, None))
		except (AssertionError, *ftplib.all_errors) as error:
			results.append((description, repr(error)))
	return results


def main(title, *workloads):
	resource.setrlimit(resource.RLIMIT_NOFILE, (16384, 16384))
	faults = []
	# The clock also leaps while the FTP server reads its code from the host, which could time out a first session.
	if "ftp" in workloads:
		run("ftp", MASQUERADING, "warm-up")
	for workload in workloads:
		reference, translated = (run(workload, path, f"{SEED} {title} {workload}") for path in (MASQUERADING, NAT64))
		passed = [sum(not error for _, error in results) for results in (reference, translated)]
		print(f"{workload}: of {len(reference)} cases, masquerading passes {passed[0]} and NAT64 {passed[1]}", flush=True)
		if passed[0] < 0.9 * len(reference):
			faults.append(f"{workload}: too little to compare with: {[case for case in reference if case[1]][:5]}")
		faults += [f"{workload}: {description}: {error}"
			   for (_, excuse), (description, error) in zip(reference, translated, strict=True) if error and not excuse]
	if faults:
		sys.exit("\n".join([f"FAIL with OSNC_SEED={SEED}: {title}", *faults[:20]]))


main(*sys.argv[1:])
