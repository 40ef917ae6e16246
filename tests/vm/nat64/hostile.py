#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""One check each of a stateful translator in the lab of lab.sh, with senders who mean no good, and some who do.

usage: hostile.py CHECK [ARGUMENT...]
"""
import random
import select
import socket
import struct
import sys
import threading
import time

from osnc.vm.netns import arrived, opened

CLIENT6, OTHER6, SERVER4, SERVER6 = "2001:db8:1::2", "2001:db8:1:ffff::2", "198.51.100.2", "2001:db8:64::c633:6402"
POOL6, POOL4 = "2001:db8:64::", "192.0.2.16"
UDP, TCP, RAW = socket.SOCK_DGRAM, socket.SOCK_STREAM, socket.SOCK_RAW
EHOSTUNREACH = 113


def embedded(address):
	return socket.inet_ntop(socket.AF_INET6, socket.inet_pton(socket.AF_INET6, POOL6)[:12] + socket.inet_aton(address))


def client(kind, port=0, address=CLIENT6):
	return opened("client", socket.AF_INET6, kind, bind=(address, port))


def server(kind, port=0, address=SERVER4):
	return opened("server", socket.AF_INET, kind, bind=(address, port))


def checksum(data):
	total = sum(struct.unpack(f"!{len(data) // 2}H", data))
	while total >> 16:
		total = (total & 0xFFFF) + (total >> 16)
	return ~total & 0xFFFF


def ip4(source, destination, protocol, payload):
	header = struct.pack("!BBHHHBBH4s4s", 0x45, 0, 20 + len(payload), 1, 0, 64, protocol, 0, socket.inet_aton(source), socket.inet_aton(destination))
	return header[:10] + struct.pack("!H", checksum(header)) + header[12:] + payload


def error4(inner, kind=3, code=3):
	"""An ICMPv4 error about this packet."""
	message = struct.pack("!BBHI", kind, code, 0, 0) + inner
	return message[:2] + struct.pack("!H", checksum(message)) + message[4:]


def conversation(rounds, pause):
	"""How many answers are missing, of echoes from the IPv6 side."""
	far, near, lost = server(UDP), client(UDP), 0
	for number in range(rounds):
		near.sendto(struct.pack("!I", number), (SERVER6, far.getsockname()[1]))
		try:
			data, who = far.recvfrom(100)
			far.sendto(data, who)
			lost += near.recv(100) != struct.pack("!I", number)
		except TimeoutError:
			lost += 1
		time.sleep(pause)
	return lost


def shoot(count):
	raw = opened("server", socket.AF_INET, RAW, socket.IPPROTO_ICMP)
	for _ in range(count):
		ports = struct.pack("!HHHH", random.randrange(40000, 65536), random.randrange(1, 65536), 8, 0)
		inner = ip4(POOL4, SERVER4, random.choice((6, 17)), ports)
		raw.sendto(error4(inner, random.choice((3, 11)), random.choice((0, 1))), (POOL4, 0))


def storm(count):
	lost = []
	beside_it = threading.Thread(target=lambda: lost.append(conversation(30, 0.02)))
	beside_it.start()
	shoot(int(count))
	beside_it.join()
	assert lost == [0], f"{lost} answers were lost beside the errors"


def beside():
	assert not conversation(5, 0)


def spoofed6():
	"""From the IPv6 side, with a source within pool6: RFC 6146 3.5 has it dropped, lest it hairpin for ever."""
	raw = opened("client", socket.AF_INET6, RAW, socket.IPPROTO_RAW)
	seen = server(UDP)
	for source in (embedded("198.51.100.77"), embedded(POOL4), SERVER6):
		udp = struct.pack("!HHHH", 4444, seen.getsockname()[1], 12, 0) + b"lies"
		pseudo = socket.inet_pton(socket.AF_INET6, source) + socket.inet_pton(socket.AF_INET6, SERVER6) + struct.pack("!II", len(udp), 17)
		udp = udp[:6] + struct.pack("!H", checksum(pseudo + udp)) + udp[8:]
		header = struct.pack("!IHBB", 6 << 28, len(udp), 17, 64) + socket.inet_pton(socket.AF_INET6, source) + socket.inet_pton(socket.AF_INET6, SERVER6)
		raw.sendto(header + udp, (SERVER6, 0))
	assert not select.select([seen], [], [], 1)[0], f"came through: {seen.recvfrom(100)}"


def spoofed4():
	"""From the IPv4 side, with a source in the pool: it makes nobody's session, and reaches nobody without a mapping."""
	raw = opened("server", socket.AF_INET, RAW, socket.IPPROTO_RAW)
	for port in range(60000, 60100):
		raw.sendto(ip4(POOL4, POOL4, 17, struct.pack("!HHHH", 1024, port, 8, 0)), (POOL4, 0))
	assert not conversation(5, 0)


def refused(sock, error):
	"""A connected socket is told so."""
	sock.setsockopt(socket.IPPROTO_IPV6, 25, 1)  # IPV6_RECVERR: of what is not final, too
	for _ in range(20):
		sock.send(b"x")
		if select.select([sock], [], [], 0.2)[0]:
			try:
				sock.recv(10)
			except OSError as problem:
				assert problem.errno == error, problem
				return
	raise AssertionError("nobody told")


def to_server(port, address=CLIENT6):
	sock = client(UDP, address=address)
	sock.connect((SERVER6, port))
	return sock


def taken_up():
	far = server(UDP)
	port = far.getsockname()[1]
	sockets = [to_server(port) for _ in range(40)]
	for sock in sockets:
		try:
			sock.send(b"x")
		except OSError:
			pass
	sockets[0].send(b"last")
	served = arrived(far, b"last")
	assert 16 <= served <= 32, f"{served} of 40 got a port"
	refused(to_server(port), EHOSTUNREACH)


def none_left(address):
	refused(to_server(server(UDP).getsockname()[1], address), EHOSTUNREACH)


def simultaneous(pool):
	"""The server's SYN is on its way before the client's: each end answers the other's SYN."""
	far, near = server(TCP, 7100), client(TCP, 7000)
	far.setblocking(False)
	assert far.connect_ex((pool, 7000)) == 115  # EINPROGRESS
	time.sleep(0.5)  # time for an answer that must not come: the SYN is held
	assert not select.select([], [far], [], 0)[1], "the server's connection is made, or refused"
	near.connect((SERVER6, 7100))
	assert select.select([], [far], [], 20)[1], "the server's end is not open"
	assert far.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == 0
	far.settimeout(20)
	for source, sink in ((near, far), (far, near)):
		source.sendall(b"both opened it")
		assert sink.recv(100) == b"both opened it"


def refused_at(address, port):
	try:
		server(TCP).connect((address, int(port)))
	except ConnectionRefusedError:
		return
	raise AssertionError("not refused")


def taken_at(address, port):
	listener = opened("nat", socket.AF_INET, TCP, bind=(address, int(port)))
	listener.listen()
	server(TCP).connect((address, int(port)))
	listener.accept()


def hairpinned(pool, port):
	"""Nobody listens at a mapping made by hand: its host's error reaches the one behind the same translator who asked."""
	sock = client(UDP)
	sock.connect((embedded(pool), int(port)))
	refused(sock, 111)  # ECONNREFUSED


globals()[sys.argv[1]](*sys.argv[2:])
print(f"{sys.argv[1]}: ok")
