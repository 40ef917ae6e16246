# SPDX-License-Identifier: GPL-2.0-or-later
"""Prints the instructions for each of 16 TCP segments that arrive together, in each direction. See offloaded.sh.

usage: bulk.py NAME HOSTS PREFIX    HOSTS: the start of their addresses; PREFIX: pool6, or empty for IPv4
"""
import fcntl
import socket
import statistics
import struct
import subprocess
import sys
import time

from osnc.vm.netns import inside, opened

SEGMENTS, MSS, BURSTS, ROUNDS = 16, 1400, 80, 3
SYN, ACK = 0x02, 0x10
SERVER = "198.18.0.1"
ROUTER, NOBODY = bytes.fromhex("020000000101"), bytes.fromhex("020000000f0f")
ETH_P_IP, ETH_P_IPV6 = 0x0800, 0x86dd
TUNSETIFF, IFF_TAP, IFF_NO_PI, IFF_VNET_HDR = 0x400454ca, 0x2, 0x1000, 0x4000
NEEDS_CHECKSUM, GSO_TCPV4, GSO_TCPV6 = 1, 1, 4
# name: rx-gro-list, and whether the server sets DF
ARRIVALS = {"gro": ("off", True), "list": ("on", True), "no_df": ("off", False)}


def fold(data):
	return int.from_bytes(data, "big") % 0xffff


def frame(source, destination, ports, flags, size=0, has_df=True, to=ROUTER):
	"""With a virtio header, which asks for segments and checksums."""
	family = socket.AF_INET6 if ":" in source else socket.AF_INET
	addresses = socket.inet_pton(family, source) + socket.inet_pton(family, destination)
	partial = fold(addresses + struct.pack("!HH", socket.IPPROTO_TCP, 20 + size))
	tcp = struct.pack("!HHIIBBHHH", *ports, not flags & SYN, bool(flags & ACK), 0x50, flags, 65535, partial, 0)
	if family == socket.AF_INET6:
		header, kind = struct.pack("!HIHBB", ETH_P_IPV6, 6 << 28, 20 + size, socket.IPPROTO_TCP, 64), GSO_TCPV6
	else:
		fields = struct.pack("!HHHHBB", 0x4500, 40 + size, 0, has_df << 14, 64, socket.IPPROTO_TCP)
		header, kind = struct.pack("!H", ETH_P_IP) + fields + struct.pack("!H", 0xffff - fold(fields + addresses)), GSO_TCPV4
	headers = to + NOBODY + header + addresses
	virtio = struct.pack("<BBHHHH", NEEDS_CHECKSUM, size and kind, len(headers) + 20, size and MSS, len(headers), 16)
	return virtio + headers + tcp + bytes(size)


def injector(device):
	"""A tap's packets have a network card's headroom."""
	with inside("ends"):
		made = open("/dev/net/tun", "r+b", buffering=0)
		fcntl.ioctl(made, TUNSETIFF, struct.pack("16sH22x", f"to-{device}".encode(), IFF_TAP | IFF_NO_PI | IFF_VNET_HDR))
	return made


def ethtool(namespace, device, features):
	with inside(namespace):
		subprocess.run(["ethtool", "-K", device, *features.split()], stdout=subprocess.DEVNULL, check=True)


def delivered():
	with inside("ends"), open("/proc/thread-self/net/dev", encoding="ascii") as devices:
		return sum(int(line.split()[1]) for line in devices if line.split()[0] in ("lan:", "uplink:"))


def cost(link, burst):
	rounds = []
	for _ in range(ROUNDS):
		begin = time.monotonic_ns()
		for _ in range(BURSTS):
			link.write(burst)
		rounds.append((time.monotonic_ns() - begin) / BURSTS / SEGMENTS)
	return statistics.median(rounds)


def establish(lan, uplink, upload):
	"""Opens a connection with these addresses and ports, and returns those of its other direction."""
	with opened("ends", socket.AF_PACKET, socket.SOCK_RAW) as capture:
		capture.bind(("uplink", ETH_P_IP))
		lan.write(frame(*upload, SYN))
		seen = capture.recv(200)
	download = SERVER, socket.inet_ntoa(seen[26:30]), (443, int.from_bytes(seen[34:36], "big"))
	uplink.write(frame(*download, SYN | ACK))
	for _ in range(4):
		lan.write(frame(*upload, ACK))
		uplink.write(frame(*download, ACK))
		time.sleep(0.1)
	return download


def main(name, hosts, prefix):
	lan, uplink, size = injector("lan"), injector("uplink"), SEGMENTS * MSS
	for device in ("lan", "uplink"):
		ethtool("ends", device, "tso off")
	for port, (arrival, (lists, has_df)) in enumerate(ARRIVALS.items(), 40000):
		# The router's cards have TSO, but cannot send lists.
		for device in ("in0", "out0"):
			ethtool("router", device, f"gro on tx-gso-list off tx-scatter-gather-fraglist off rx-gro-list {lists}")
		upload = f"{hosts}100", prefix + SERVER, (port, 443)
		download = establish(lan, uplink, upload)
		for direction, link, ends in (("64", lan, upload), ("46", uplink, download)):
			before = delivered()
			whole = cost(link, frame(*ends, ACK, size, has_df))
			assert delivered() - before >= size * BURSTS * ROUNDS, f"{name} {arrival}: {delivered() - before} bytes delivered"
			# The router merges the bursts of another flow too, and then discards them.
			injection = cost(link, frame(*ends[:2], (9, 9), ACK, size, has_df, NOBODY))
			print(f"bulk_{arrival}_{name}_{direction} {whole - injection}")


main(*sys.argv[1:])
