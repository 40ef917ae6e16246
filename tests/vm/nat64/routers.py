# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the verdicts of a router with and without the translator, for every source, destination and service.

An IPv4 host must get the same verdict. An IPv6 host must get that of the IPv6 rules if they stop it, and otherwise that
of an IPv4 host on its interface with a masqueraded pool4 address. The kernel gives both without the translator.

usage: routers.py GENERATED
"""
import collections
import itertools
import os
import pathlib
import random
import re
import select
import socket
import struct
import subprocess
import sys
import time

import rulesets
from osnc.vm.netns import inside, opened

SEED = os.environ.get("OSNC_SEED") or str(random.randrange(1 << 32))
POOL6, POOL4 = "2001:db8:64::", "198.19.64.64"
LANS = {"client": "192.168.1.2", "guest": "192.168.2.2"}
NEIGHBOURS = {"server": "2001:db8:f::2", "printer": "2001:db8:1::50", "camera": "2001:db8:2::50",
	      "container": "2001:db8:3::2"}
# address: the host that has it, and a host on the router's interface for it
DESTINATIONS = {"203.0.113.5": ("server", "server"), rulesets.UPLINK: ("nat", "server"),
		"192.168.1.50": ("printer", "printer"), "192.168.1.1": ("nat", "printer"),
		"192.168.2.50": ("camera", "camera"), "192.168.2.1": ("nat", "camera"),
		"172.17.0.2": ("container", "container")}
KINDS = {"tcp": socket.SOCK_STREAM, "udp": socket.SOCK_DGRAM}
CASES = [(address, *service) for address in DESTINATIONS for service in rulesets.SERVICES]
RECVERR = {socket.AF_INET: (socket.IPPROTO_IP, 11), socket.AF_INET6: (socket.IPPROTO_IPV6, 25)}
SILENCE_SECONDS = 0.8  # less than TCP's first retransmission
CONNTRACK_FLUSH = struct.pack("IHHII4x", 20, 0x102, 5, 0, 0)  # IPCTNL_MSG_CT_DELETE, with an acknowledgement

Arrival = collections.namedtuple("Arrival", "listener source keeps_port")
listeners = {}
ports = itertools.cycle(range(10000, 30000))


def run(command, given=None, namespace="nat"):
	with inside(namespace):
		subprocess.run(command.split() if isinstance(command, str) else command, input=given, text=True, check=True)


def init_script(action):
	"""OpenWrt's, as its rc.common calls it."""
	run(["busybox", "sh", "-c", f". tools/openwrt/nat64/nat64.init; {action}"])


def family(address):
	return socket.AF_INET6 if ":" in address else socket.AF_INET


def listen():
	"""IPv6 rules see a destination's IPv4 interface. A host behind it gets the packets that are not translated."""
	for address, (_, neighbour) in DESTINATIONS.items():
		run(f"ip address add {POOL6}{address} dev lo nodad", namespace=neighbour)
	for address, protocol, port in CASES:
		for namespace, bound in zip(DESTINATIONS[address], (address, POOL6 + address)):
			made = opened(namespace, family(bound), KINDS[protocol], bind=(bound, port))
			if protocol == "tcp":
				made.listen()
			listeners[made] = f"{bound} {protocol} {port}"


def converse(near, listener):
	"""Several round trips, as a flowtable takes over after the first. Returns the endpoint that the listener sees."""
	if listener.type == socket.SOCK_DGRAM:
		for _ in range(4):
			seen = listener.recvfrom(100)[1]
			listener.sendto(b"answer", seen)
			assert near.recv(100) == b"answer"
			near.send(b"request")
		listener.recv(100)
		return seen
	far, seen = listener.accept()
	with far:
		far.settimeout(20)
		for sender, sink in [(near, far), (far, near)] * 2:
			sender.sendall(bytes(4000))
			assert len(sink.makefile("rb").read(4000)) == 4000
		far.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
	return seen


def probe(namespace, source, address, protocol, port):
	time.sleep(0.05)  # below the SYN limit
	own = next(ports)
	with opened(namespace, family(address), KINDS[protocol], bind=(source, own)) as near:
		near.setsockopt(*RECVERR[near.family], 1)  # TCP, too, would pass over an ICMP error that arrives during connect()
		near.setblocking(False)
		near.connect_ex((address, port))
		near.settimeout(20)
		if protocol == "udp":
			near.send(b"request")
		ready = select.select([near, *listeners], [], [], SILENCE_SECONDS)[0]
		if not ready:
			return "dropped"
		if near in ready:
			return "refused"
		try:
			seen, seen_port = converse(near, ready[0])[:2]
		except (AssertionError, OSError) as error:
			return f"broken: {error!r}"
	return Arrival(listeners[ready[0]], POOL4 if seen.startswith("198.19.") else seen, seen_port == own)


def survey(namespace, source, prefix=""):
	"""A host reaches its own LAN without the router, so its own address does not probe that."""
	with opened("nat", socket.AF_NETLINK, socket.SOCK_RAW, 12) as netfilter:
		netfilter.send(CONNTRACK_FLUSH)
		assert struct.unpack_from("i", netfilter.recv(1000), 16) == (0,)
	return {(address, *service): probe(namespace, source, prefix + address, *service) for address, *service in CASES
		if address != source.removesuffix(".2") + ".50"}


def survey_ipv4():
	return {name: survey(name, source) for name, source in (*LANS.items(), ("server", "203.0.113.5"))}


def expect_ipv6(name):
	run(f"ip route add {POOL4} via {LANS[name]}")
	run("nft -f -", "table ip pool { chain last { type nat hook postrouting priority 110; "
	    f"ip saddr {POOL4} masquerade; }}; }}\n")
	as_ipv4 = survey(name, POOL4)
	run("nft delete table ip pool")
	run(f"ip route del {POOL4}")
	routes = [f"{POOL6}{address} via {NEIGHBOURS[neighbour]}\n" for address, (_, neighbour) in DESTINATIONS.items()]
	run("ip -batch -", "".join(f"route add {route}" for route in routes))
	native = survey(name, "::", POOL6)
	run("ip -batch -", "".join(f"route del {route}" for route in routes))
	return {case: as_ipv4[case] if isinstance(native[case], Arrival) else native[case] for case in native}


def compare(title):
	"""Returns the differences under the rules that are loaded."""
	wanted4, wanted6 = survey_ipv4(), {name: expect_ipv6(name) for name in LANS}
	init_script("start")
	got6, got4 = {name: survey(name, "::", POOL6) for name in LANS}, survey_ipv4()
	with inside("nat"):
		is_fast = " offloaded " in subprocess.check_output(["nat64ctl", "stats"], text=True)
		assert is_fast == ("flow add" in subprocess.check_output(["nft", "list", "ruleset"], text=True)), title
	init_script("stop")
	pairs = [(f"IPv4 {name}", case, wanted, got4[name][case]) for name in got4 for case, wanted in wanted4[name].items()]
	pairs += [(f"IPv6 {name}", case, wanted, got6[name][case]) for name in got6 for case, wanted in wanted6[name].items()]
	counts = collections.Counter((host[:4], "passed" if isinstance(wanted, Arrival) else wanted)
				     for host, _, wanted, _ in pairs)
	print(f"{title}:", ", ".join(f"{count} {' '.join(key)}" for key, count in sorted(counts.items())), flush=True)
	assert all(verdict in ("passed", "refused", "dropped") for _, verdict in counts), f"{title} breaks untranslated flows"
	assert counts["IPv6", "passed"] and counts["IPv6", "refused"] + counts["IPv6", "dropped"], f"{title} proves nothing"
	return [f"{title}: {host} to {case}: expected {wanted}, got {got}"
		for host, case, wanted, got in pairs if wanted != got]


def compare_routed(title):
	"""The differences with the guides' routed pools and transit=0, where the IPv6 rules alone decide."""
	def verdicts():
		found = {(name, *service): probe(name, "::", POOL6 + "203.0.113.5", *service)
			 for name in LANS for service in rulesets.SERVICES}
		return {case: "passed" if isinstance(verdict, Arrival) else verdict for case, verdict in found.items()}

	guides = "".join(pathlib.Path(f"Documentation/guide/{name}.md").read_text() for name in ("nat64", "nat64-failover"))
	setups = re.findall(r"^instance .*\npool4 lan 192\.0\.2\.16/30\n", guides, re.M)
	assert len(setups) == 2, setups
	wanted, faults = verdicts(), []
	for setup in setups:
		run("nat64ctl load -", setup.replace("\n", " transit=0\n", 1))
		faults += [f"{title}: {setup!r}: {case}: expected {wanted[case]}, got {got}"
			   for case, got in verdicts().items() if got != wanted[case]]
		run("nat64ctl load /dev/null")
	return faults


def firewalld_prepare(text):
	"""Its reverse path filter drops some replies. Returns its rules with the remedy that check names."""
	run("nft -f -", "flush ruleset\n" + text)
	init_script("start")
	with inside("nat"):
		said = subprocess.run(["nat64ctl", "check"], stdout=subprocess.PIPE, text=True, check=False).stdout
	init_script("stop")
	assert "set IPv6_rpfilter=no" in said, said
	return text.replace("meta nfproto ipv6 fib saddr . mark . iif oif missing drop", "")


def routers(generated):
	"""Loads one ruleset after another, and yields its title. Docker's is last, as br_netfilter stays loaded."""
	recorded = pathlib.Path("tests/vm/nat64/routers.d")
	loads = [("firewalld", {"nft -f -": firewalld_prepare((recorded / "firewalld.nft").read_text())}),
		 ("OpenWrt", {"nft -f -": rulesets.openwrt()})]
	loads += [(f"ruleset {number}", {"nft -f -": rulesets.generate(f"{SEED} {number}")}) for number in range(generated)]
	loads += [("ufw", {f"{tool}-nft-restore": (recorded / f"ufw.{tool}").read_text()
			   for tool in ("iptables", "ip6tables")}),
		  ("Docker", {"modprobe br_netfilter": None, "iptables-nft-restore": (recorded / "docker.iptables").read_text()})]
	for title, commands in loads:
		run("nft flush ruleset")
		for command, text in commands.items():
			run(command, text)
		yield title


def main():
	listen()
	faults = [fault for title in routers(int(sys.argv[1])) for fault in compare(title) + compare_routed(title)]
	if faults:
		sys.exit("\n".join([f"FAIL with OSNC_SEED={SEED}: {len(faults)} differences", *faults[:60]]))


main()
