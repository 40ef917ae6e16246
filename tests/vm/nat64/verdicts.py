#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""What the firewall scenario's last ruleset does to translated packets: a reset, an ICMP error, a way through a queue."""
import socket
import sys

from nfqueue import Queue
from osnc.vm.netns import opened

CLIENT6, CLIENT4, SERVER4, SERVER6 = "2001:db8:1::2", "192.0.2.8", "198.51.100.2", "2001:db8:64::c633:6402"
WAYS = [("client", socket.AF_INET6, SERVER6, "server", socket.AF_INET, SERVER4), ("server", socket.AF_INET, CLIENT4, "client", socket.AF_INET6, CLIENT6)]


def refused(near, family, seen, kind):
	source = opened(near, family, kind)
	try:
		source.connect((seen, 7))
		if kind == socket.SOCK_DGRAM:
			source.send(b"x")
			source.recv(100)
	except (ConnectionRefusedError, PermissionError, OSError) as error:
		assert not isinstance(error, TimeoutError), f"{near}: no answer"
		return type(error).__name__ + f" {error.errno}"
	raise AssertionError(f"{near}: it went through")


def main():
	for near, family, seen, _, _, _ in WAYS:
		print(near, "TCP:", refused(near, family, seen, socket.SOCK_STREAM))
		print(near, "UDP:", refused(near, family, seen, socket.SOCK_DGRAM))
	queue = Queue()
	for near, family, seen, far, far_family, bind in WAYS:
		sink = opened(far, far_family, socket.SOCK_DGRAM, bind=(bind, 11))
		source = opened(near, family, socket.SOCK_DGRAM)
		source.sendto(b"by the queue", (seen, 11))
		packet = queue.accept()
		assert packet[0] >> 4 == 6 and packet.endswith(b"by the queue"), packet.hex()
		data, _ = sink.recvfrom(100)
		assert data == b"by the queue"
		print(near, "queued and on")


sys.exit(main())
