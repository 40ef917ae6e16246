# SPDX-License-Identifier: GPL-2.0-or-later
"""Latency for kernels without netem: a TUN device that returns each packet after a delay.

A process of its own forwards the packets. A thread would wait for the interpreter's lock several times for each one,
and a test with many clients would turn milliseconds into seconds.
"""
import collections
import fcntl
import os
import select
import struct
import subprocess
import sys
import time

TUNSETIFF, TUNSETOFFLOAD = 0x400454ca, 0x400454d0
IFF_TUN, IFF_NO_PI, IFF_VNET_HDR = 0x0001, 0x1000, 0x4000
TUN_F_CSUM, TUN_F_TSO4 = 0x01, 0x02
PACKET_MAX = 1 << 17


class DelayLine:
	"""Creates the device in the caller's network namespace. The caller brings it up and routes packets to it."""

	def __init__(self, name, seconds):
		with open("/dev/net/tun", "r+b", buffering=0) as device:
			fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI | IFF_VNET_HDR))
			# With offloads, a large message passes in a few dozen packets instead of a thousand.
			fcntl.ioctl(device, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4)
			self.process = subprocess.Popen([sys.executable, "-IBS", __file__, str(seconds), str(device.fileno())],
							stdin=subprocess.PIPE, stdout=subprocess.PIPE, pass_fds=[device.fileno()])
		self.process.stdout.readline()

	def close(self):
		"""Delivers the waiting packets, and removes the device."""
		self.process.communicate()


def packets_forward(seconds, device):
	"""Runs until standard input ends."""
	packets, sources = collections.deque(), [device, sys.stdin]
	print("ready", flush=True)
	while packets or sources:
		while packets and packets[0][0] <= time.monotonic():
			os.write(device, packets.popleft()[1])
		timeout = max(0, packets[0][0] - time.monotonic()) if packets else seconds
		readable = select.select(sources, [], [], timeout)[0]
		if device in readable:
			packets.append((time.monotonic() + seconds, os.read(device, PACKET_MAX)))
		if sys.stdin in readable:
			sources = []


if __name__ == "__main__":
	packets_forward(float(sys.argv[1]), int(sys.argv[2]))
