#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""A TCP connection through lab.sh's translator, and then a while in which its packets are tampered with: nothing comes through then, and all does later.

usage: offloaded.py WAY"""
import socket
import sys

from osnc.vm.netns import opened

SERVER4, SERVER6 = "198.51.100.2", "2001:db8:64::c633:6402"
WAY = "/sys/module/osnc_tamper/parameters/way"


def tamper(way):
	with open(WAY, "w", encoding="ascii") as file:
		file.write(way)


def main():
	listener = opened("server", socket.AF_INET, socket.SOCK_STREAM, bind=(SERVER4, 0))
	listener.listen()
	client = opened("client", socket.AF_INET6, socket.SOCK_STREAM)
	client.connect((SERVER6, listener.getsockname()[1]))
	server, _ = listener.accept()
	for sender, receiver in ((client, server), (server, client)):
		tamper(sys.argv[1])
		sender.sendall(b"x" * 1000)
		receiver.settimeout(0.5)
		try:
			assert not receiver.recv(1), f"a packet came through in spite of {sys.argv[1]}"
		except TimeoutError:
			pass
		finally:
			tamper("none")
		receiver.settimeout(20)
		assert receiver.recv(1000, socket.MSG_WAITALL) == b"x" * 1000
	print(f"{sys.argv[1]}: kept out both ways")


main()
