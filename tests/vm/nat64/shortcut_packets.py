# SPDX-License-Identifier: GPL-2.0-or-later
"""The packets that leave the fast path, and the counters of those that miss it, in the network of transit_lab.sh.

usage: shortcut_packets.py NAT64CTL
"""
import contextlib
import os
import pathlib
import re
import socket
import struct

from osnc.vm.netns import inside, opened
from osnc.wait import wait_for
from shortcut_lab import ADD, Flow, connection, drain, exchange, missed, offload, passes, ports, tap, timeouts
from transit_lab import (
	HOST6, POOL6, SERVER, SHIPPED, STREAM, UPLINK, ask, counter, endpoint, main, restart, run
)

IP_MTU_DISCOVER, UDP_SEGMENT, SO_NO_CHECK, SOL_PACKET, PACKET_VNET_HDR = 10, 103, 11, 263, 15
SYN, PSH, ACK = 0x02, 0x08, 0x10
NEEDS_CHECKSUM, GSO_TCPV4, GSO_TCPV6 = 1, 1, 4
IS_DEBUG = "-osnc-debug-" in os.uname().release
HAS_TCP_LISTS = tuple(map(int, re.findall(r"\d+", os.uname().release)[:2])) >= (6, 10)


@contextlib.contextmanager
def merging(lists):
	"""The hosts send single segments, which the router's devices merge. They send single segments with checksums."""
	def switch(senders, router):
		for namespace, device, peer in (("client", "c6", "n6"), ("server", "s4", "n4")):
			run(f"ethtool -K {device} tso {senders} tx-udp-segmentation {senders}", namespace=namespace)
			run(f"ethtool -K {peer} tx {senders} gro {router} rx-udp-gro-forwarding {router} "
			    f"rx-gro-list {router if lists else 'off'}")

	switch("off", "on")
	try:
		yield
	finally:
		switch("on", "off")


def samples(flow, has_segments):
	"""The packets on both links for a set of datagrams, without the random identification."""
	wires = tap("server", "s4", 0x0800), tap("client", "c6", 0x86dd)
	for size, tos, forbids_fragments in ((1, 0, 2), (1232, 0xb9, 0), (1233, 3, 2), (1452, 0, 2), (1452, 0, 0)):
		flow.client.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_TCLASS, tos)
		flow.server.setsockopt(socket.IPPROTO_IP, socket.IP_TOS, tos)
		flow.server.setsockopt(socket.IPPROTO_IP, IP_MTU_DISCOVER, forbids_fragments)
		ask(flow.client, flow.server, POOL6 + SERVER, size)
	for sender, sink in ((flow.client, flow.server), (flow.server, flow.client)) if has_segments else ():
		sender.sendmsg([bytes(1500)], [(socket.IPPROTO_UDP, UDP_SEGMENT, struct.pack("H", 500))])
		assert [len(sink.recv(2000)) for _ in range(3)] == [500] * 3
	return ([packet[:4] + packet[6:10] + packet[12:] for packet in drain(wires[0]) if packet[9] == socket.IPPROTO_UDP],
		[packet for packet in drain(wires[1]) if packet[6] == socket.IPPROTO_UDP])


def test_same_packets():
	"""With checksums left to the device, and with complete ones. Source NAT also changes the port."""
	for checksums in ("off", "on"):
		for namespace, device in (("client", "c6"), ("server", "s4")):
			run(f"ethtool -K {device} tx {checksums}", namespace=namespace)
		offload("", postrouting="meta l4proto udp masquerade to :2000-3000")
		flow = Flow()
		has_segments = checksums == "on"  # Linux 6.1 sends none otherwise
		ordinary = samples(flow, has_segments)
		run(f"nft insert rule inet filter forward {ADD}")
		flow.talk()
		before = counter("osnc_nat64_offloaded_total")
		assert samples(flow, has_segments) == ordinary
		assert counter("osnc_nat64_offloaded_total") - before == sum(map(len, ordinary)) >= 8


def test_merged_packets():
	for lists in (False, True):
		with merging(lists):
			offload("")
			flow = Flow()
			ordinary = samples(flow, True)
			run(f"nft insert rule inet filter forward {ADD}")
			flow.talk()
			before, segmented = missed(), counter("osnc_nat64_segmented_total")
			fast = samples(flow, True)
			assert fast == ordinary, [[packet[:48].hex() for packet in side] for side in fast + ordinary]
			assert (missed(), counter("osnc_nat64_segmented_total") - segmented) == (before, 2 * lists)
			with connection() as (near, far):
				exchange(near, far)
				before = missed()
				exchange(near, far)
				assert missed() == before


class Peer:
	"""One end of a TCP connection without a stack, which can therefore send the same segments twice."""
	def __init__(self, namespace, device, router, protocol):
		self.protocol, self.ends, self.wire = protocol, None, tap(namespace, device, protocol)
		self.router = bytes.fromhex(re.search(r"ether (\S+)", run(f"ip link show {router}"))[1].replace(":", ""))
		self.link = opened(namespace, socket.AF_PACKET, socket.SOCK_RAW)
		self.link.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
		# The last segment of a burst would keep its socket, and GRO would not merge it. lo takes the socket away.
		self.link.bind(("lo", 0))
		run("nft -f -", f"""flush ruleset
			table netdev peer {{ chain out {{ type filter hook ingress device lo priority 0; fwd to "{device}"; }}; }}
			table inet peer {{ chain in {{ type filter hook input priority 0; meta l4proto tcp drop; }}; }}\n""",
		    namespace=namespace)

	def send(self, flags, data=b"", mss=0, has_df=True):
		source, destination, *both_ports = self.ends
		family = socket.AF_INET6 if ":" in source else socket.AF_INET
		addresses, length = socket.inet_pton(family, source) + socket.inet_pton(family, destination), 32 + len(data)
		partial = int.from_bytes(addresses + struct.pack("!HH", socket.IPPROTO_TCP, length), "big") % 0xffff
		tcp = struct.pack("!HHIIBBHH2x4BII", *both_ports, not flags & SYN, bool(flags & ACK), 0x80, flags, 65535, partial,
				  1, 1, 8, 10, 77, 78)  # with timestamps
		if family == socket.AF_INET6:
			header, kind = struct.pack("!IHBB", 0x6280 << 16, length, socket.IPPROTO_TCP, 64), GSO_TCPV6
		else:
			fields = struct.pack("!HHHHBB", 0x4528, 20 + length, 5, has_df << 14, 64, socket.IPPROTO_TCP)
			header, kind = fields + struct.pack("!H", 0xffff - int.from_bytes(fields + addresses, "big") % 0xffff), GSO_TCPV4
		headers = self.router + bytes([2, 0, 0, 0, 9, 9]) + struct.pack("!H", self.protocol) + header + addresses
		virtio = struct.pack("<BBHHHH", NEEDS_CHECKSUM, mss and kind, len(headers) + 32, mss, len(headers), 16)
		self.link.send(virtio + headers + tcp + data)

	def receive(self):
		"""The next segment, without the random identification."""
		while True:
			packet = self.wire.recv(2000)
			if self.protocol == 0x86dd and packet[6] == socket.IPPROTO_TCP:
				return packet
			if self.protocol == 0x0800 and packet[9] == socket.IPPROTO_TCP:
				assert not int.from_bytes(packet[:20], "big") % 0xffff
				return packet[:4] + bytes(2) + packet[6:10] + bytes(2) + packet[12:]


def peers():
	client, server, port = Peer("client", "c6", "n6", 0x86dd), Peer("server", "s4", "n4", 0x0800), next(ports)
	client.ends = HOST6, POOL6 + SERVER, port, 443
	client.send(SYN)
	server.ends = SERVER, UPLINK, 443, int.from_bytes(server.receive()[20:22], "big")
	server.send(SYN | ACK)
	client.receive()
	return client, server


def bursts(client, server):
	"""Seven full segments and a short one in each burst."""
	for sender, sink in [(client, server), (server, client)] * 3:
		sender.send(ACK)
		sink.receive()
	before, seen = (counter("osnc_nat64_offloaded_total"), counter("osnc_nat64_segmented_total")), []
	for sender, sink in ((client, server), (server, client)):
		for mss, has_df in ((1400, True), (1400, False), (501, True)):
			data = (bytes(range(251)) * 50)[:7 * mss + 99]
			sender.send(ACK | PSH, data, mss, has_df)
			seen += [sink.receive() for _ in range(8)]
			assert b"".join(packet[72 if sink is client else 52:] for packet in seen[-8:]) == data
	return seen, counter("osnc_nat64_offloaded_total") - before[0], counter("osnc_nat64_segmented_total") - before[1]


def test_merged_segments():
	try:
		for lists in (False, True):
			with merging(lists):
				offload("", postrouting="meta l4proto tcp masquerade to :2000-3000")
				ends = peers()
				ordinary, offloaded, _ = bursts(*ends)
				assert not offloaded
				run(f"nft insert rule inet filter forward {ADD}")
				fast, offloaded, segmented = bursts(*ends)
				assert fast == ordinary, [(a[:72].hex(), b[:72].hex()) for a, b in zip(fast, ordinary) if a != b]
				assert (offloaded, segmented) == ((48, 6) if lists and HAS_TCP_LISTS else (6, 0)), (offloaded, segmented)
	finally:
		for namespace in ("client", "server"):
			run("nft flush ruleset", namespace=namespace)


def test_check_quotes_the_commonest_miss():
	for devices, is_named in (("n6, n4", False), ("n6", True), ("n4", True)):
		restart(SHIPPED)
		offload(devices=devices)
		with connection() as (near, far):
			exchange(near, far)
			for _ in range(60):
				far.sendall(bytes(20000))
				assert len(near.makefile("rb").read(20000)) == 20000
		said = run("nat64ctl check")
		assert ("missed the fast path, mostly as missed_unlisted_bytes: bytes from or to a device" in said) == is_named, said


def test_odd_packets():
	offload()
	flow = Flow()
	earlier = missed()
	before = counter("osnc_nat64_offloaded_total")
	ask(flow.client, flow.server, POOL6 + SERVER, 4000)
	for option, size in (((socket.IPPROTO_IP, IP_MTU_DISCOVER, 0), 1453), ((socket.SOL_SOCKET, SO_NO_CHECK, 1), 9)):
		flow.server.setsockopt(*option)
		flow.server.send(bytes(size))
		assert flow.client.recv(2000) == bytes(size)
	flow.server.setsockopt(socket.SOL_SOCKET, SO_NO_CHECK, 0)
	flow.server.setsockopt(socket.IPPROTO_IP, IP_MTU_DISCOVER, 2)
	flow.server.send(bytes(1472))
	flow.client.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_UNICAST_HOPS, 1)
	flow.client.send(b"x")
	assert (counter("osnc_nat64_packet_too_big_total"), counter("osnc_nat64_hop_limit_total")) == (1, 1)
	assert counter("osnc_nat64_offloaded_total") == before
	assert missed() - earlier == {"header": 4048 + 4028 + 37, "fragmentation": 1481, "error": 1500 + 49}


@contextlib.contextmanager
def missing(reason, size):
	"""Exactly so many bytes miss the fast path, all for this reason."""
	before = missed()
	yield
	assert missed() - before == {reason: size}, missed() - before


def test_ipsec():
	offload()
	flow = Flow()
	state = f"xfrm state add src {SERVER} dst {UPLINK} proto esp spi 1 aead rfc4106(gcm(aes)) 0x{'11' * 20} 128\n"
	policy = f"xfrm policy add src {SERVER} dst {UPLINK} dir out tmpl proto esp\n"
	run("ip -batch -", state)
	run("ip -batch -", state + policy, namespace="server")
	try:
		with missing("ipsec", 34):
			flow.server.send(b"closed")
	finally:
		for namespace in ("nat", "server"):
			run("ip -batch -", "xfrm state flush\nxfrm policy flush\n", namespace=namespace)


def set_port_range(namespace, text):
	with inside(namespace):
		pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").write_text(text)


def test_tunnel():
	"""The tunnel's segments reach the router as one packet."""
	if IS_DEBUG:
		print("not run: this kernel has no tunnels", flush=True)
		return
	offload()
	for namespace, remote, number in (("client", POOL6 + SERVER, 1), ("server", UPLINK, 2)):
		# VXLAN takes its source port from this range. Both directions must be one flow.
		set_port_range(namespace, "4789 4789")
		local = f"local {SERVER} udpcsum" if namespace == "server" else ""
		run("ip -batch -", f"link add tunnel up type vxlan id 1 remote {remote} {local} dstport 4789\n"
		    f"address add 10.9.0.{number}/24 dev tunnel\n", namespace=namespace)
	with endpoint("server", "10.9.0.2", 0, STREAM) as listener, opened("client", socket.AF_INET, STREAM) as near:
		near.connect(listener.getsockname())
		with listener.accept()[0] as far:
			exchange(near, far)
	for namespace in ("client", "server"):
		run("ip link del tunnel", namespace=namespace)
		set_port_range(namespace, "32768 60999")
	assert missed()["merged"] > 200000, missed()


def test_memory():
	"""A capture shares the packet, so the fast path needs a copy."""
	if not IS_DEBUG:
		print("not run: this kernel cannot make an allocation fail", flush=True)
		return
	offload()
	flow = Flow()
	if not os.path.ismount("/sys/kernel/debug"):
		assert not os.system("mount -t debugfs none /sys/kernel/debug")
	symbols = sorted(line.split() for line in pathlib.Path("/proc/kallsyms").read_text().splitlines())
	at = [symbol[2] for symbol in symbols].index("nat64_skb_make_writable")
	settings = {"require-start": f"0x{symbols[at][0]}", "require-end": f"0x{symbols[at + 1][0]}", "verbose": "0",
		    "times": "1", "probability": "100"}
	with tap("nat", "n6", 3), missing("memory", 51):
		for name, value in settings.items():
			pathlib.Path("/sys/kernel/debug/failslab", name).write_text(value)
		flow.client.send(b"end")
		pathlib.Path("/sys/kernel/debug/failslab/probability").write_text("0")
		assert flow.server.recv(9) == b"end"


@contextlib.contextmanager
def guest_behind(master):
	"""Puts the guests' interface below a new device."""
	run("ip -batch -", f"link add upper up type {master}\naddress flush dev wifi scope global\n"
	    "link set wifi master upper\n")
	try:
		yield
	finally:
		run("ip -batch -", "link del upper\naddress replace 192.168.2.1/24 dev wifi\n"
		    "address replace 2001:db8:2::1/64 dev wifi nodad\n")
		run("ip neighbour flush dev eth0", namespace="guest")


def test_vrf():
	"""Only the guests are in the VRF. A flow counts as offloaded because the replies add it."""
	with guest_behind("vrf table 9"):
		run("ip -batch -", "address add 2001:db8:2::1/64 dev wifi nodad\nroute add 2001:db8:2::/64 dev wifi\n"
		    "route add default via 198.51.100.2 dev n4 table 9\n")
		offload(f"{ADD}; accept", "wifi, n4")
		flow = Flow("guest")
		with missing("vrf", 51):
			assert not passes(flow.client, flow.server)
		run("ip -batch -", "route del 2001:db8:2::/64 dev wifi\nroute flush table 9\n")


def test_bridge_netfilter():
	with guest_behind("bridge mcast_snooping 0"):
		run("ip address add 2001:db8:2::1/64 dev upper nodad")
		offload(f"{ADD}; accept", "wifi, n4")
		flow = Flow("guest")
		wait_for("the fast path, once the new device's routes have settled", lambda: flow.fast_directions() == 2)
		run("modprobe br_netfilter")
		try:
			with missing("bridge", 51):
				assert not passes(flow.client, flow.server)
		finally:
			run("rmmod br_netfilter")


offload()  # creates the sysctls
timeouts(300, 1000)  # no entry ends during a test
main(globals())
