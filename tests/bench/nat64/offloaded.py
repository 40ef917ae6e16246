# SPDX-License-Identifier: GPL-2.0-or-later
"""Prints the instructions for a packet of one of 4000 established UDP flows, in each direction. See offloaded.sh.

usage: offloaded.py NAME HOSTS PREFIX    HOSTS: the start of their addresses; PREFIX: pool6, or empty for IPv4
"""
import fcntl
import random
import socket
import statistics
import struct
import sys
import time

from osnc.vm.netns import inside, opened

FLOWS, HOSTS, ROUNDS = 4000, 100, 5
ETHERNET = bytes.fromhex("020000000101" "020000000f0f")
ETH_P_IP, ETH_P_IPV6, ETH_P_UNKNOWN = 0x0800, 0x86dd, 0x88b5
TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454ca, 0x2, 0x1000


def checksum(data):
	return struct.pack("!H", 0xffff - int.from_bytes(data, "big") % 0xffff)


def frame(source, destination, *ports):
	family = socket.AF_INET6 if ":" in source else socket.AF_INET
	addresses = socket.inet_pton(family, source) + socket.inet_pton(family, destination)
	udp = struct.pack("!HHH", *ports, 72)
	udp += checksum(addresses + struct.pack("!HH", 17, 72) + udp) + bytes(64)
	if family == socket.AF_INET6:
		return ETHERNET + struct.pack("!HIHBB", ETH_P_IPV6, 6 << 28, 72, 17, 64) + addresses + udp
	header = struct.pack("!HHHHBB", 0x4500, 92, 0, 0x4000, 64, 17)
	return ETHERNET + struct.pack("!H", ETH_P_IP) + header + checksum(header + addresses) + addresses + udp


def injector(device):
	"""A tap's packets have a network card's headroom. Those of a packet socket have none."""
	with inside("ends"):
		made = open("/dev/net/tun", "r+b", buffering=0)
	fcntl.ioctl(made, TUNSETIFF, struct.pack("16sH22x", f"to-{device}".encode(), IFF_TAP | IFF_NO_PI))
	return made


def delivered():
	with inside("ends"), open("/proc/thread-self/net/dev", encoding="ascii") as devices:
		return sum(int(line.split()[2]) for line in devices if line.split()[0] in ("lan:", "uplink:"))


def cost(link, frames):
	rounds = []
	for _ in range(ROUNDS):
		begin = time.monotonic_ns()
		for data in frames:
			link.write(data)
		rounds.append((time.monotonic_ns() - begin) / len(frames))
	return statistics.median(rounds)


def main(name, hosts, prefix):
	lan, uplink, flows = injector("lan"), injector("uplink"), []
	with opened("ends", socket.AF_PACKET, socket.SOCK_RAW) as capture:
		capture.bind(("uplink", ETH_P_IP))
		for number in range(FLOWS):
			peer = f"198.18.{number // 250}.{number % 250 + 1}"
			request = frame(f"{hosts}{100 + number % HOSTS}", prefix + peer, 20000 + number, 443)
			lan.write(request)
			seen = capture.recv(200)
			flows.append((request, frame(peer, socket.inet_ntoa(seen[26:30]), 443, int.from_bytes(seen[34:36], "big"))))
	for request, reply in flows * 2:
		uplink.write(reply)
		lan.write(request)
	random.Random(1).shuffle(flows)
	time.sleep(2)  # the hash tables grow in the background
	for direction, link, frames in zip(("64", "46"), (lan, uplink), zip(*flows)):
		before = delivered()
		whole = cost(link, frames)
		assert delivered() - before == FLOWS * ROUNDS, f"{name}: {delivered() - before} packets delivered"
		injection = cost(link, [ETHERNET + struct.pack("!H", ETH_P_UNKNOWN) + data[14:] for data in frames])
		print(f"offloaded_{name}_{direction} {whole - injection}")


main(*sys.argv[1:])
