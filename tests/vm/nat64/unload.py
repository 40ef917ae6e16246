# SPDX-License-Identifier: GPL-2.0-or-later
"""Removes the module while a batch of verdicts is nearly always in progress, and queues its packets again.

usage: unload.py NAT64CTL MODULE.ko
"""
import contextlib
import os
import signal
import socket
import struct
import sys

from nfqueue import NF_REPEAT, NFQNL_MSG_VERDICT_BATCH, Queue
from osnc.vm.netns import inside
from osnc.wait import wait_for
from transit_lab import POOL6, SERVER, SHIPPED, ask, endpoint, host, main, rules, run

PACKETS = 200
ALL = struct.pack("!I", 1 << 30)  # above every packet's ID
SO_RCVBUFFORCE = 33


def queued():
	with inside("nat"), open("/proc/thread-self/net/netfilter/nfnetlink_queue", encoding="ascii") as status:
		return int(status.read().split()[2])


@contextlib.contextmanager
def repeating(queue):
	child = os.fork()
	if not child:
		os.sched_setaffinity(0, {1})
		while True:
			queue.decide(ALL, NF_REPEAT, kind=NFQNL_MSG_VERDICT_BATCH)
			# A full socket would make the kernel drop the packets.
			with contextlib.suppress(OSError):
				for _ in range(PACKETS):
					queue.socket.recv(1)
	try:
		yield
	finally:
		os.kill(child, signal.SIGKILL)
		os.waitpid(child, 0)


def test_unload():
	"""The idle rules prolong each verdict, during which a flush of the queue misses the packets."""
	os.sched_setaffinity(0, {0})
	idle = "chain idle { " + "counter; " * 60 + "}"
	for family, hook, is_reply in (("ipv6", "forward", False), ("ipv4", "prerouting", False), ("ipv4", "forward", True),
				       ("ipv4", "postrouting", True), ("ipv6", "prerouting", True)):
		rules(more=f"""{idle}
			chain inspect {{ type filter hook {hook} priority -10
				{"jump idle; " * 60}
				meta nfproto {family} udp length 14 queue num 5; }}""")
		client, server, queue = host(POOL6), endpoint("server", SERVER), Queue()
		with queue.socket:
			queue.socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 1 << 24)
			queue.socket.setblocking(False)
			seen = ask(client, server, POOL6 + SERVER)
			sender, target = (server, seen) if is_reply else (client, (POOL6 + SERVER, server.getsockname()[1]))
			for _ in range(PACKETS):
				sender.sendto(b"queued", target)
			wait_for("the queued packets", lambda: queued() == PACKETS)
			with repeating(queue):
				run("rmmod nat64")
			assert not queued(), f"{queued()} packets of {family} {hook} would continue in the removed module"
		run(f"insmod {sys.argv[2]}")
		run("nat64ctl load -", SHIPPED)


main(globals())
