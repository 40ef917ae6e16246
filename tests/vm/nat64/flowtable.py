# SPDX-License-Identifier: GPL-2.0-or-later
"""For the firewall scenario: two UDP flows of eight datagrams, one opened from each side."""
import socket

from osnc.vm.netns import opened

for first in (0, 1):
	port = 7100 + first
	client = opened("client", socket.AF_INET6, socket.SOCK_DGRAM, bind=("2001:db8:1::2", port))
	server = opened("server", socket.AF_INET, socket.SOCK_DGRAM, bind=("198.51.100.2", port))
	client.connect(("2001:db8:64::198.51.100.2", port))
	server.connect(("192.0.2.8", port))
	ends = (client, server)
	for side in (0, 0, 1, 0, 1, 1, 0, 1):
		ends[side ^ first].send(b"x")
		assert ends[side ^ first ^ 1].recv(1) == b"x"
