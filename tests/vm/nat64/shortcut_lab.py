# SPDX-License-Identifier: GPL-2.0-or-later
"""The rules, flows and probes that the tests of the fast path share."""
import collections
import contextlib
import itertools
import os
import re
import select
import socket

from osnc.vm.netns import opened
from transit_lab import DATAGRAM, POOL6, SERVER, STREAM, ask, endpoint, host, rules, run

ADD = "meta l4proto { tcp, udp } flow add @fast"
NEEDS_LOOPBACK = int(os.uname().release.split(".")[0]) >= 7
ports = itertools.count(10000)  # of servers; no client has one, so each identifies its conntrack entries


def offload(first=ADD, devices="n6, n4, lte", more="", **others):
	"""The chains drop a payload of 6 bytes, which therefore arrives only by the fast path."""
	if NEEDS_LOOPBACK:
		devices += ", lo"
	rules(first=f"udp length 14 drop; {first}", **others,
	      more=f"flowtable fast {{ hook ingress priority 0; devices = {{ {devices} }}; }}\n{more}")


def drain(sink):
	return [sink.recv(2000) for _ in iter(lambda: select.select([sink], [], [], 0)[0], [])]


def passes(sender, sink):
	sender.send(b"closed")
	sender.send(b"end")
	return b"closed" in list(iter(lambda: sink.recv(2000), b"end"))


def tap(namespace, device, protocol):
	made = opened(namespace, socket.AF_PACKET, DATAGRAM)
	made.bind((device, protocol))
	return made


def missed():
	found = re.findall(r'missed_(\w+)_bytes_total{instance="lan"} (\d+)', run("nat64ctl stats --prometheus"))
	return collections.Counter({reason: int(count) for reason, count in found})


class Flow:
	def __init__(self, namespace="client", prefix=POOL6, port=None):
		self.port, self.target = port or next(ports), prefix + SERVER
		self.client, self.server = host(prefix, namespace), endpoint("server", SERVER, self.port)
		self.client.connect((self.target, self.port))
		self.server.connect(self.talk())

	def talk(self):
		return [ask(self.client, self.server, self.target) for _ in range(4)][-1]

	def fast_directions(self):
		return passes(self.client, self.server) + passes(self.server, self.client)


@contextlib.contextmanager
def connection():
	with endpoint("server", SERVER, next(ports), STREAM) as listener, opened("client", socket.AF_INET6, STREAM) as near:
		near.connect((POOL6 + SERVER, listener.getsockname()[1]))
		with listener.accept()[0] as far:
			yield near, far


def exchange(near, far):
	for sender, sink in [(near, far), (far, near)] * 10:
		sender.sendall(b"0123456789" * 2000)
		assert sink.makefile("rb").read(20000) == b"0123456789" * 2000


def timeouts(flowtable, conntrack_stream):
	run(f"sysctl -qw net.netfilter.nf_flowtable_udp_timeout={flowtable} "
	    f"net.netfilter.nf_conntrack_udp_timeout_stream={conntrack_stream} net.netfilter.nf_flowtable_tcp_timeout=300")
