# SPDX-License-Identifier: GPL-2.0-or-later
"""Transit mode on VRFs, bridges and other devices, which these tests add and remove. Part of transit.py."""
import contextlib
import errno
import re
import select
import socket

from osnc.vm.netns import opened
from transit_lab import (
	BOTH, DATAGRAM, POOL4, POOL4_PREFIX, POOL6, PRINTER, SERVER, SHIPPED, UPLINK, ask, connect, counter, endpoint, forge,
	forward_port, host, named, restart, rules, run
)

VRRP_MAC = "00:00:5e:00:01:01"


def guests_move(old, new):
	"""Moves the router's addresses for the guests to another device."""
	run("ip -batch -", f"address flush dev {old} scope global\nlink set {new} up\n"
	    f"address add 192.168.2.1/24 dev {new}\naddress add 2001:db8:2::1/64 dev {new} nodad\n")
	run("ip neighbour flush all", namespace="guest")


def vrf_endpoint(family, address):
	made = opened("nat", family, DATAGRAM)
	made.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"red")
	made.bind((address, 0))
	return made


def vrf_check_own_sockets(service):
	"""Without IPv6 chains, a packet from the VRF to the router's own IPv6 address misses the sockets outside it."""
	run("nft flush ruleset")
	with vrf_endpoint(socket.AF_INET6, "2001:db8:2::1") as inside:
		seen, port = ask(inside, service, POOL6 + "192.168.2.1"), inside.getsockname()[1]
	with endpoint("nat", "::", port) as outside:
		service.sendto(b"from red", seen)
		host(POOL6, "nat").sendto(b"main", ("::1", port))
		assert outside.recv(9) == b"main"


def vrf_check_unbound_answers():
	"""The kernel's own answers stay in the VRF, whose route to the pool4 leaves it. They are dropped if two VRFs fit."""
	guest = host(POOL6, "guest")
	guest.connect((POOL6 + "192.168.2.1", 9))
	guest.send(b"closed")
	select.select([guest], [], [], 20)
	assert guest.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == errno.ECONNREFUSED
	assert connect("guest", None, POOL6 + "192.168.2.1", 9) is None
	run("ip -batch -", "link add blue up type vrf table 11\naddress add 192.168.2.1/32 dev blue\n")
	try:
		before = counter("osnc_nat64_no_route_total")
		guest.send(b"closed")
		ask(host(POOL6, "guest"), endpoint("server", SERVER), POOL6 + SERVER)
		assert counter("osnc_nat64_no_route_total") == before + 1
	finally:
		run("ip link del blue")


def vrf_check_rejecting_route():
	"""The VRF's own table decides about packets from its devices to the pool4."""
	server = endpoint("server", SERVER)
	server.connect(ask(host(POOL6, "guest"), server, POOL6 + SERVER))
	before = counter("osnc_nat64_no_route_total")
	run(f"ip route replace blackhole {POOL4_PREFIX} table 10")
	server.send(b"x")
	assert counter("osnc_nat64_no_route_total") == before + 1


def test_vrf():
	"""The guests and the second uplink are in a VRF, as is a service of the router."""
	restart(SHIPPED)
	rules(first='iifname "red" accept', more="""chain own { type filter hook output priority 0
		meta nfproto ipv4 oifname "red" udp length 14 drop
		meta nfproto ipv4 oifname "wifi" udp length 15 drop; }""")
	run("ip -batch -", "link add red up type vrf table 10\nlink set wifi master red\nlink set lte master red\n"
	    f"route add default via 192.0.2.2 table 10\nroute add {POOL6}/96 dev lte table 10\n"
	    "route add unreachable ::/0 table 10 metric 9999\n")
	try:
		guests_move("wifi", "wifi")
		service = vrf_endpoint(socket.AF_INET, "192.168.2.1")
		for prefix in BOTH:
			guest = host(prefix, "guest")
			assert ask(guest, endpoint("server", SERVER), prefix + SERVER)[0] == "192.0.2.1"
			seen = ask(guest, service, prefix + "192.168.2.1")
			for data in (b"closed", b"refused", b"open"):
				with contextlib.suppress(PermissionError):
					service.sendto(data, seen)
			assert guest.recv(9) == b"open", prefix
		ask(vrf_endpoint(socket.AF_INET6, "2001:db8:2::1"), service, POOL6 + "192.168.2.1")
		run(f"ip route add {POOL4_PREFIX} via 198.51.100.2 dev n4 table 10")
		vrf_check_unbound_answers()
		vrf_check_rejecting_route()
		run(f"ip route del {POOL4_PREFIX} table 10")
		with forward_port() as served:
			for uplink in ("via 192.0.2.2", "via 198.51.100.2 dev n4"):  # the second is outside the VRF
				run(f"ip route replace default {uplink} table 10")
				service.sendto(b"from red", (POOL4, 7000))
				host("", "nat").sendto(b"main", (POOL4, 7000))
				assert served.recv(9) == b"main", uplink
		run("ip route replace default via 192.0.2.2 table 10")
		vrf_check_own_sockets(service)
	finally:
		run("ip link del red")
		guests_move("wifi", "wifi")


def test_shaping():
	"""check names a rule that forwards to an ifb, and its remedy works."""
	run("ip link add shaper up type ifb")
	for exemption, expected in (("", ["shaping"]), (f"ip saddr {POOL4_PREFIX} accept", [])):
		rules()
		run("nft -f -", f"""table netdev shape {{ chain early {{ type filter hook ingress device "wifi" priority 0
			{exemption}
			fwd to "shaper" comment "shaping"; }}; }}\n""")
		assert named(run("nat64ctl check")) == expected
	assert ask(host(POOL6, "guest"), endpoint("server", SERVER), POOL6 + SERVER)[0] == UPLINK


def br_netfilter_check_nat(server):
	"""NAT on the bridge changes a destination to the pool4 in a frame for a macvlan, and to the pool6."""
	run(f"ip neighbour replace 192.0.2.9 lladdr {VRRP_MAC} dev s5 nud permanent", namespace="server")
	target = socket.inet_ntop(socket.AF_INET6, socket.inet_pton(socket.AF_INET6, POOL6 + SERVER))
	rules(first='iifname "vrrp" drop\niifname "guests" accept\nct state established accept',
	      postrouting='oifname "wan" snat to 192.0.2.9',
	      more=f"""chain redirect6 {{ type nat hook prerouting priority dstnat
		ip6 daddr 2001:db8:2::1 meta l4proto udp dnat ip6 to {target}; }}""")
	for address in (SERVER, POOL6 + SERVER, "2001:db8:2::1"):
		assert ask(host(":" in address, "guest"), server, address)[0] == "192.0.2.9"


def test_br_netfilter():
	"""The guests are a VLAN of a bridge, and the uplink is a bridge. Rules see the VLAN, as they do for IPv4 hosts."""
	run("modprobe br_netfilter")
	run("ip -batch -", f"""link add lans up type bridge vlan_filtering 1
		link set wifi master lans
		link add guests link lans type vlan id 10
		link add wan up type bridge
		link set lte master wan
		address flush dev lte scope global
		address add 192.0.2.1/24 dev wan
		link add vrrp link wan up address {VRRP_MAC} type macvlan mode bridge
		address add 192.0.2.9/32 dev vrrp
		route del {POOL6}/96
		route add default via 192.0.2.2 dev wan metric 0\n""")
	run("bridge -batch -", "vlan add dev wifi vid 10 pvid untagged\nvlan del dev wifi vid 1\n"
	    "vlan add dev lans vid 10 self\n")
	guests_move("wifi", "guests")
	try:
		with forward_port() as served, endpoint("client", PRINTER, 7005) as twin:
			rules(first='iifname "guests" udp length 14 drop\naccept', postrouting='oifname "wan" masquerade',
			      prerouting=f"udp dport 7000 dnat to {POOL4}\nudp dport 7005 dnat to {PRINTER}")
			server = endpoint("server", SERVER)
			for prefix in BOTH:
				assert ask(host(prefix, "guest"), server, prefix + SERVER)[0] == "192.0.2.1"
				ask(host(prefix, "guest"), server, prefix + SERVER, 4000)
			br_netfilter_check_nat(server)
			# Each rule is for one family, since a packet passes both.
			for family, prefix, sink, address in (("ipv4", "", twin, UPLINK), ("ipv4", "", served, UPLINK),
							      ("ipv4", POOL6, twin, PRINTER), ("ipv6", POOL6, twin, PRINTER)):
				rules(first=f'meta nfproto {family} iifname "guests" udp length 14 drop\naccept',
				      prerouting=f"udp dport 7000 dnat to {POOL4}\nudp dport 7005 dnat to {PRINTER}")
				guest = host(prefix, "guest")
				for data in (b"closed", b"open"):
					guest.sendto(data, (prefix + address, sink.getsockname()[1]))
				assert sink.recv(9) == b"open", (family, prefix, sink)
			forge("guest", (POOL4, 9), twin.getsockname())
			ask(host("", "guest"), twin, PRINTER)
			assert counter("osnc_nat64_forged_source_total") == 1
		assert "br_netfilter" not in run("nat64ctl check")
		restart(f"instance lan mode=stateful pool6={POOL6}/96 transit=0\n")
		said = run("nat64ctl check")
		assert re.findall(r"IPv4 packets arrive on (\w+), not on its VLANs", said) == ["lans"], said
	finally:
		run("ip -batch -", f"link del lans\nlink del wan\nroute add {POOL6}/96 dev n4\n")
		run("rmmod br_netfilter")
		guests_move("wifi", "wifi")


def test_removed_interface():
	"""The command returns only when the translator has released its route through the interface. This test is the last."""
	restart(SHIPPED)
	rules()
	ask(host(POOL6, "guest"), endpoint("server", SERVER), POOL6 + SERVER)
	run("ip link del wifi")
