# SPDX-License-Identifier: GPL-2.0-or-later
"""Latency for kernels without netem: a TUN device that returns each packet after a delay."""
import collections
import fcntl
import math
import os
import select
import struct
import threading
import time

TUNSETIFF, TUNSETOFFLOAD = 0x400454ca, 0x400454d0
IFF_TUN, IFF_NO_PI, IFF_VNET_HDR = 0x0001, 0x1000, 0x4000
TUN_F_CSUM, TUN_F_TSO4 = 0x01, 0x02
PACKET_MAX = 1 << 17


class DelayLine:
	"""Creates the device in the caller's network namespace. The caller brings it up and routes packets to it."""

	def __init__(self, name, seconds):
		self.seconds, self.closing = seconds, False
		self.device = os.open("/dev/net/tun", os.O_RDWR)
		fcntl.ioctl(self.device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI | IFF_VNET_HDR))
		# With offloads, a large message passes in a few dozen packets instead of a thousand.
		fcntl.ioctl(self.device, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4)
		self.thread = threading.Thread(target=self.run, daemon=True)
		self.thread.start()

	def run(self):
		packets, poller = collections.deque(), select.poll()
		poller.register(self.device, select.POLLIN)
		while packets or not self.closing:
			seconds = packets[0][0] - time.monotonic() if packets else self.seconds
			if seconds <= 0:
				os.write(self.device, packets.popleft()[1])
			elif self.closing:
				time.sleep(seconds)
			elif poller.poll(math.ceil(seconds * 1000)):
				packets.append((time.monotonic() + self.seconds, os.read(self.device, PACKET_MAX)))

	def close(self):
		"""Delivers the waiting packets, and removes the device."""
		self.closing = True
		self.thread.join()
		os.close(self.device)
