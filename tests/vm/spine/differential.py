# SPDX-License-Identifier: GPL-2.0-or-later
"""differential.py ROUTER.bpf.o: the router extension against the kernel's own forwarding.

Two routers with the same addresses get the same commands and the same frames. One has the extension. Whatever leaves
them, forwarded or as an ICMP error, must be equal; no expected packet is written down here.
"""
import os
import socket
import struct
import subprocess
import sys
import time

from osnc.vm import netns

ETH_P_ALL, ARP, IPV4, IPV6 = 3, b"\x08\x06", b"\x08\x00", b"\x86\xdd"
LEFT, IN0 = bytes.fromhex("020000000001"), bytes.fromhex("020000000002")
CONTROL = "/run/spined/differential"
PATIENCE = 120  # seconds for the mirror to follow a change

ROUTER_SETUP = """
sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv6.conf.default.accept_dad=0 \
	net.ipv4.icmp_ratemask=0 net.ipv6.icmp.ratemask=200 net.ipv6.auto_flowlabels=0
ip -batch - <<END
link set lo up
link add in0 address 02:00:00:00:00:02 up type veth peer name l0 address 02:00:00:00:00:01 netns $ENDS
link add out0 address 02:00:00:00:00:03 up type veth peer name r0 address 02:00:00:00:00:04 netns $ENDS
END
ip netns exec $ENDS sh -ec '
	sysctl -qw net.ipv6.conf.all.disable_ipv6=1 net.ipv6.conf.default.disable_ipv6=1
	for end in l0 r0; do ethtool -K $end tx off gro on >/dev/null; ip link set $end up; done'
ip -batch - <<END
address add 192.0.2.1/24 dev in0
address add 2001:db9::1/64 dev in0 nodad
address add 198.51.100.1/24 dev out0
address add 2001:dba::1/64 dev out0 nodad
neighbour add 192.0.2.2 lladdr 02:00:00:00:00:01 dev in0
neighbour add 2001:db9::2 lladdr 02:00:00:00:00:01 dev in0
neighbour add 198.51.100.2 lladdr 02:00:00:00:00:04 dev out0
neighbour add 2001:dba::2 lladdr 02:00:00:00:00:04 dev out0
neighbour add 198.51.100.3 lladdr 02:00:00:00:00:05 dev out0
route add 10.0.0.0/8 via 198.51.100.2
route add 2001:db8::/32 via 2001:dba::2
END
"""


def nft(family, chain, rule=""):
	return (f"nft 'add table {family} t; add chain {family} t c {{ {chain}; }}; {rule}'", "nft flush ruleset")


def ip(addition):
	return "ip " + addition, "ip " + addition.replace(" add ", " del ")


def sysctl(name, value, before):
	return f"sysctl -qw {name}={value}", f"sysctl -qw {name}={before}"


TAGGED = "ip -n $ENDS link add l0.5 link l0 up type vlan id 5", "ip -n $ENDS link del l0.5"

# Name, what `spinectl explain` must say, whether the extension still forwards some probes, command, and its inverse.
STATES = [
	("plain", "", True, "", ""),
	("longer prefix", "", True, *ip("route add 10.1.0.0/16 via 198.51.100.3")),
	("unreachable", "", True, *ip("route add unreachable 2001:db8:1::/48")),
	("route MTU", "", True, *ip("route add 10.1.0.0/16 via 198.51.100.2 mtu lock 1280")),
	("nexthop", "", True, "ip nexthop add id 4 via 198.51.100.3 dev out0; ip route add 10.1.0.0/16 nhid 4",
	 "ip nexthop del id 4"),
	("deleted nexthop", "", True, "", ""),
	("link MTU", "", True, "ip link set out0 mtu 1300", "ip link set out0 mtu 1500"),
	("rule", "IPv4 from in0", True, *ip("rule add to 10.1.0.0/16 prohibit")),
	("strict rp_filter", "IPv4 from in0", True, *sysctl("net.ipv4.conf.in0.rp_filter", 1, 0)),
	("loose rp_filter", "", True, *sysctl("net.ipv4.conf.in0.rp_filter", 2, 0)),
	("blackholed source", "", True, "sysctl -qw net.ipv4.conf.in0.rp_filter=2; ip route add blackhole 10.9.0.0/16",
	 "sysctl -qw net.ipv4.conf.in0.rp_filter=0; ip route del blackhole 10.9.0.0/16"),
	("accept_local", "", True, *sysctl("net.ipv4.conf.in0.accept_local", 1, 0)),
	("forwarding off", "", True, *sysctl("net.ipv4.conf.in0.forwarding", 0, 1)),
	("firewall", "IPv4 from in0: netfilter", True,
	 *nft("ip", "type filter hook forward priority 0", "add rule ip t c ip daddr 10.0.0.0/8 drop")),
	("egress hook", "to out0: it has a netfilter egress", False,
	 *nft("netdev", "type filter hook egress device out0 priority 0", "add rule netdev t c ip protocol udp drop")),
	("IPsec", "from in0: IPsec", False,
	 "ip xfrm policy add src 192.0.2.0/24 dst 10.0.0.0/8 dir out "
	 "tmpl src 198.51.100.1 dst 198.51.100.2 proto esp mode tunnel", "ip xfrm policy flush"),
	("qdisc", "to out0: it has a configured qdisc", False,
	 "tc qdisc add dev out0 root netem loss 100%", "tc qdisc del dev out0 root"),
	("VLAN of the host", "from in0: it has VLAN", False,
	 f"{TAGGED[0]}; ip link add in0.5 link in0 up type vlan id 5; sysctl -qw net.ipv4.conf.in0/5.forwarding=0",
	 f"{TAGGED[1]}; ip link del in0.5"),
	("VLAN unknown to the host", "hides tags", False, *TAGGED),
	("VLAN without offload", "", False,
	 f"ip netns exec $ENDS ethtool -K l0 txvlan off tx-vlan-stag-hw-insert off; {TAGGED[0]}", TAGGED[1]),
	("peer without NAPI", "gro on", False,
	 "ip netns exec $ENDS ethtool -K r0 gro off", "ip netns exec $ENDS ethtool -K r0 gro on"),
	("peer with checksum offload", "tx off", False,
	 "ip netns exec $ENDS ethtool -K l0 tx on", "ip netns exec $ENDS ethtool -K l0 tx off"),
	("masquerade", "IPv6 from in0: netfilter", True,
	 *nft("ip6", "type nat hook postrouting priority 100", "add rule ip6 t c oifname out0 masquerade")),
]


def checksum(data):
	total = sum(struct.unpack(f"!{len(data) // 2}H", data))
	while total >> 16:
		total = (total & 0xffff) + (total >> 16)
	return struct.pack("!H", total ^ 0xffff)


def frame4(port, target, source="192.0.2.2", ttl=64, size=8, fragment=0, tos=0, options=b"", damage=0, to=IN0):
	header = struct.pack("!BBHHHBB2x4s4s", 0x45 + len(options) // 4, tos, 28 + len(options) + size, port, fragment, ttl,
			     17, socket.inet_aton(source), socket.inet_aton(target)) + options
	header = header[:10] + checksum(header + struct.pack("!H", damage)) + header[12:]
	return to + LEFT + IPV4 + header + struct.pack("!4H", port, 7000, 8 + size, 0) + bytes(size)


def frame6(port, target, source="2001:db9::2", ttl=64, size=8, options=b""):
	addresses = socket.inet_pton(socket.AF_INET6, source) + socket.inet_pton(socket.AF_INET6, target)
	udp = struct.pack("!3H", port, 7000, 8 + size)
	udp += checksum(addresses + struct.pack("!2H", 17, 8 + size) + udp) + bytes(size)
	header = struct.pack("!IHBB", 6 << 28, len(options + udp), 0 if options else 17, ttl)
	return IN0 + LEFT + IPV6 + header + addresses + options + udp


def probes_build():
	common = [{}, {"ttl": 1}, {"ttl": 2}, {"size": 1400}]
	only4 = [{"size": 1400, "fragment": 0x4000}, {"fragment": 0x2000}, {"tos": 0xb9}, {"options": b"\1\1\1\0"},
		 {"damage": 1}, {"to": bytes.fromhex("020000000099")}]
	only4 += [{"source": source} for source in ("127.0.0.1", "0.0.0.0", "224.0.0.1", "203.0.113.9", "10.9.9.9")]
	only4 += [{"source": source} for source in ("192.0.2.1", "198.51.100.1", "198.51.100.255")]
	only6 = [{"options": bytes((17, 0, 1, 4, 0, 0, 0, 0))}] + [{"source": source} for source in ("::", "::1", "ff02::1")]
	only6 += [{"source": "2001:dba::1"}]
	cases = [(frame4, target, variant) for target in ("198.51.100.2", "10.1.0.1") for variant in common + only4]
	cases += [(frame6, target, variant) for target in ("2001:dba::2", "2001:db8:1::1") for variant in common + only6]
	cases += [(frame4, target, {}) for target in ("198.51.100.1", "198.51.100.255", "224.0.0.9", "127.0.0.1")]
	cases += [(frame6, target, {}) for target in ("2001:dba::1", "ff05::2")]
	return [build(1000 + i, target, **variant) for i, (build, target, variant) in enumerate(cases)]


def frame_normalise(frame):
	"""Returns None for the routers' own neighbour discovery, and clears the random ID of an ICMP error."""
	if frame[12:14] == IPV4 and frame[23] == socket.IPPROTO_ICMP:
		return frame[:18] + bytes(2) + frame[20:24] + bytes(2) + frame[26:]
	if frame[12:14] == ARP or frame[:2] == b"\x33\x33":
		return None
	return frame


class Router:
	def __init__(self, name):
		self.name, self.ends = name, name + "-ends"
		subprocess.run(["ip", "-batch", "-"], input=f"netns add {name}\nnetns add {self.ends}\n", text=True, check=True)
		self.run(ROUTER_SETUP)
		self.sockets = {}
		with netns.inside(self.ends):
			for device in "l0", "r0":
				self.sockets[device] = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
				self.sockets[device].setsockopt(socket.SOL_SOCKET, 33, 4 << 20)  # SO_RCVBUFFORCE
				self.sockets[device].bind((device, ETH_P_ALL))

	def run(self, script):
		if script:
			with netns.inside(self.name):
				subprocess.run(["sh", "-ec", script], env={**os.environ, "ENDS": self.ends}, check=True,
					       stdout=subprocess.DEVNULL)

	def exchange(self, device, probes):
		"""Sends the probes and returns all that has left the router."""
		left, right = self.sockets["l0"], self.sockets["r0"]
		request = IN0 + LEFT + ARP + struct.pack("!HHBBH6s4s6x4s", 1, 0x800, 6, 4, 1, LEFT, bytes(4), bytes((192, 0, 2, 1)))
		seen = []
		with netns.inside(self.ends):
			sender = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
			sender.bind((device, 0))
		for probe in probes:
			sender.send(probe)
		sender.close()
		# One CPU polls all devices in turn, so after two round trips nothing is in flight.
		left.settimeout(PATIENCE)
		for _ in range(2):
			left.send(request)
			while (frame := left.recv(2048))[12:14] != ARP or frame[20:22] != b"\0\2":
				seen.append(("left", frame))
		right.setblocking(False)
		try:
			while True:
				seen.append(("right", right.recv(2048)))
		except BlockingIOError:
			pass
		seen = [(side, frame_normalise(frame)) for side, frame in seen if frame[6:12] != LEFT]
		return sorted((side, frame.hex()) for side, frame in seen if frame)


def spinectl(*words):
	return subprocess.run(["spinectl", "-s", CONTROL, *words], capture_output=True, text=True, check=True).stdout


def forwarded():
	return sum(int(line.split()[3]) for line in spinectl("stats", "spine0").splitlines() if " forwarded " in line)


def state_compare(kernel, extension, state, probes):
	name, reason, forwards, command, inverse = state
	device = "l0.5" if name.startswith("VLAN") else "l0"
	deadline = time.monotonic() + PATIENCE
	kernel.run(command)
	extension.run(command)
	while True:
		said = spinectl("explain", "spine0", "router")
		before = forwarded()
		expected, got = kernel.exchange(device, probes), extension.exchange(device, probes)
		count = forwarded() - before
		if expected == got and reason in said and bool(count) == forwards:
			break
		if time.monotonic() > deadline:
			sys.exit(f"{name}: the extension forwarded {count}; {said}only the kernel: {set(expected) - set(got)}\n"
				 f"only the extension: {set(got) - set(expected)}")
		time.sleep(0.1)
	print(f"{name}: {len(got)} frames as from the kernel, {count} by the extension", flush=True)
	kernel.run(inverse)
	extension.run(inverse)


def main():
	os.sched_setaffinity(0, {0})
	kernel, extension = Router("kernel"), Router("extension")
	with netns.inside(extension.name):
		spined = subprocess.Popen(["spined", "--set", "pins=/run/bpf/spine", "--set", f"control.path={CONTROL}", "--set",
					   "log_level=warning"])
	try:
		while not os.path.exists(CONTROL) and spined.poll() is None:
			time.sleep(0.05)
		spinectl("router", "start", "in0", "out0", "--object", sys.argv[1])
		probes = probes_build()
		for state in STATES:
			# the debug kernel has neither VLANs nor the netdev family
			if "-osnc-debug-" not in os.uname().release or not state[0].startswith(("VLAN", "egress")):
				state_compare(kernel, extension, state, probes)
		spinectl("stop")
	except BaseException:
		spined.kill()
		raise
	finally:
		spined.wait()


main()
