# SPDX-License-Identifier: GPL-2.0-or-later
"""Drives the shipped configuration in the network of tests/vm/nat64/transit.

Each IPv6 host has an IPv4 twin, which must get the same verdict. Refusals are rejects or are followed by a packet that
passes, so no step waits for silence.

usage: transit.py NAT64CTL
"""
import contextlib
import errno
import re
import select
import socket
import struct

import transit_check
import transit_devices
from osnc.vm.netns import carried, opened
from transit_lab import (
	BOTH, DATAGRAM, HOST6, LITERAL, POOL4, POOL4_PREFIX, POOL6, PORT_BLOCKS, PRINTER, SERVER, SHIPPED, STREAM, UPLINK,
	WELL_KNOWN, ask, connect, counter, endpoint, forge, forward_port, host, main, named, restart, rules, run
)


def test_ordinary_traffic():
	rules()
	assert run("nat64ctl check") == ""
	server, listener = endpoint("server", SERVER), endpoint("server", SERVER, kind=STREAM)
	assert ask(host("", port=10004), server, SERVER) == (UPLINK, 10004)
	for namespace in ("client", "nat"):
		assert connect(namespace, listener, POOL6 + SERVER) == UPLINK
		assert ask(host(POOL6, namespace), server, POOL6 + SERVER, 4000)[0] == UPLINK
	assert "ttl=63" in run(f"ping -n -c 1 -w 20 {POOL6}{SERVER}", namespace="client")
	server.setsockopt(socket.IPPROTO_IP, 12, 1)  # IP_RECVTTL
	host(POOL6).sendto(b"x", (POOL6 + SERVER, server.getsockname()[1]))
	assert struct.unpack("i", server.recvmsg(1, 64)[1][0][2]) == (63,)


def test_errors():
	client, server = host(POOL6), endpoint("server", SERVER)
	server.connect(ask(client, server, POOL6 + SERVER))
	server.setsockopt(socket.IPPROTO_IP, 10, 2)  # IP_MTU_DISCOVER, IP_PMTUDISC_DO
	server.send(bytes(1472))
	assert select.select([server], [], [], 20)[0]
	assert server.getsockopt(socket.IPPROTO_IP, 14) == 1480  # IP_MTU
	server.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
	client.connect((POOL6 + SERVER, 9))
	for end in (client, server):
		end.send(b"x")
		try:
			end.recv(1)
			raise AssertionError("a closed port answered")
		except ConnectionRefusedError:
			end.close()


def test_closed_networks():
	rules(forward='iifname "wifi" ip daddr 192.168.1.0/24 tcp dport 443 reject with tcp reset\n'
		      "ether saddr 02:00:00:00:00:02 ip daddr 203.0.113.5 tcp dport 25 reject with tcp reset",
	      more='chain input { type filter hook input priority 0; iifname != "n6" tcp dport 22 reject with tcp reset; }')
	web, ssh = endpoint("client", PRINTER, 443, STREAM), endpoint("nat", "192.168.1.1", 22, STREAM)
	mail = endpoint("server", SERVER, 25, STREAM)
	for prefix in BOTH:
		assert not connect("guest", web, prefix + PRINTER)
		assert not connect("guest", ssh, prefix + "192.168.1.1")
		assert not connect("client", mail, prefix + SERVER)
		assert connect("guest", mail, prefix + SERVER) == UPLINK
		assert connect("client", ssh, prefix + "192.168.1.1").startswith("198.19." if prefix else "192.168.1.")
	ask(host(POOL6), endpoint("nat", "192.168.1.1"), POOL6 + "192.168.1.1", 1460)


def test_ingress_chain():
	"""The rule selects a payload of 6 bytes."""
	rules(more=f"""chain early {{ type filter hook ingress device "wifi" priority 0
		ip daddr {PRINTER} udp length 14 drop; }}""")
	printer = endpoint("client", PRINTER)
	for prefix in BOTH:
		guest, target = host(prefix, "guest"), (prefix + PRINTER, printer.getsockname()[1])
		ask(guest, printer, prefix + PRINTER)
		guest.sendto(b"closed", target)
		guest.sendto(b"open", target)
		assert printer.recv(9) == b"open", prefix
		ask(host(prefix), printer, prefix + PRINTER, 6)


def test_late_ipv6_chain():
	rules(more="""chain late { type filter hook prerouting priority 5000
		ip6 saddr 2001:db8:2::2 udp length 14 drop; }""")
	guest, server = host(POOL6, "guest"), endpoint("server", SERVER)
	for data in (b"closed", b"open"):
		guest.sendto(data, (POOL6 + SERVER, server.getsockname()[1]))
	assert server.recv(9) == b"open"


def test_own_answers():
	"""The router's answers have the host's output interface, not the uplink or the loopback device."""
	router = endpoint("nat", "192.168.1.1")
	for hook in ("output", "postrouting"):
		rules(more=f"""chain own {{ type filter hook {hook} priority 0
			meta nfproto ipv4 oifname != "n6" udp length 14 drop
			meta nfproto ipv4 oifname "wifi" udp length 15 drop; }}""")
		for prefix in BOTH:
			guest = host(prefix, "guest")
			seen = ask(guest, router, prefix + "192.168.1.1")
			with contextlib.suppress(PermissionError):
				router.sendto(b"refused", seen)
			router.sendto(b"open", seen)
			assert guest.recv(9) == b"open", (hook, prefix)
			ask(host(prefix), router, prefix + "192.168.1.1", 6)


def test_port_forwards():
	"""The shipped file with its own prefix, changed only as its comments say."""
	setting = re.search(r"add (\S+) to the instance", LITERAL)[1]
	restart(LITERAL.replace("# bib ", "bib ").replace("instance lan ", f"instance lan {setting} "))
	rules(prerouting=f"ip daddr {UPLINK} tcp dport 443 dnat to {PRINTER}\n"
			 f"ip daddr {UPLINK} tcp dport 8080 dnat to {POOL4}",
	      postrouting='iifname "n6" oifname "n6" ct status dnat masquerade',
	      forward=f'ip6 daddr {HOST6} tcp dport 80 accept')
	web, web6 = endpoint("client", PRINTER, 443, STREAM), endpoint("client", HOST6, 80, STREAM)
	for namespace, prefix in (("client", ""), ("client", WELL_KNOWN), ("guest", WELL_KNOWN), ("server", "")):
		assert connect(namespace, web, prefix + UPLINK)
		assert connect(namespace, web6, prefix + UPLINK, 8080).startswith(WELL_KNOWN)
	restart(SHIPPED)


def test_flowtable():
	rules(more="flowtable fast { hook ingress priority 0; devices = { n6, n4 }; }",
	      first="meta l4proto { tcp, udp } flow add @fast")
	server, listener = endpoint("server", SERVER), endpoint("server", SERVER, kind=STREAM)
	for prefix in BOTH:
		client = host(prefix)
		assert len({ask(client, server, prefix + SERVER) for _ in range(4)}) == 1
		assert connect("client", listener, prefix + SERVER) == UPLINK


def test_uplinks():
	rules()
	server, printer = endpoint("server", SERVER), endpoint("client", PRINTER)
	for prefix in BOTH:
		client, target = host(prefix), (prefix + SERVER, server.getsockname()[1])
		ask(client, printer, prefix + PRINTER)
		assert ask(client, server, prefix + SERVER)[0] == UPLINK
		run("ip route del default metric 1")
		client.sendto(b"lost while masquerading notices", target)
		assert carried(client, target, server, b"x")[0] == "192.0.2.1"
		run("ip route add default via 198.51.100.2 metric 1")
	rules(more=f"chain steer {{ type filter hook prerouting priority mangle; ip daddr {SERVER} meta mark set 7; }}")
	run("ip -batch -", "route add default via 192.0.2.2 table 7\nrule add fwmark 7 iif n6 lookup 7\n")
	server = endpoint("server", SERVER)
	for prefix in BOTH:
		assert ask(host(prefix), server, prefix + SERVER)[0] == "192.0.2.1"
	run("ip -batch -", "rule del lookup 7\nroute flush table 7\n")


def test_packet_types():
	"""Of frames to the broadcast address, a multicast one, another host and the router, only the last is forwarded."""
	rules(forward=f"ip daddr {POOL4_PREFIX} accept\nip6 daddr {HOST6} accept")
	client, server, printer = host(POOL6), endpoint("server", SERVER), endpoint("client", PRINTER)
	mapped = ask(client, printer, POOL6 + PRINTER)
	raw = opened("client", socket.AF_PACKET, DATAGRAM)
	addresses6 = socket.inet_pton(socket.AF_INET6, HOST6) + socket.inet_pton(socket.AF_INET6, POOL6 + SERVER)

	def checksum(data):
		return struct.pack("!H", 0xffff - sum(struct.unpack(f"!{len(data) // 2}H", data)) % 0xffff)

	for number, mac in enumerate(("ffffffffffff", "333300000001", "020000000099", "020000000001")):
		data, header = bytes([0, number]), struct.pack("!HHH", 9, server.getsockname()[1], 10)
		udp = header + checksum(addresses6 + struct.pack("!HH", 17, 10) + header + data) + data
		raw.sendto(struct.pack("!IHBB", 6 << 28, 10, 17, 64) + addresses6 + udp, ("c6", 0x86dd, 0, 0, bytes.fromhex(mac)))
		header = struct.pack("!BBHIBB", 0x45, 0, 30, 0, 64, 17)
		addresses = socket.inet_aton(PRINTER) + socket.inet_aton(mapped[0])
		raw.sendto(header + checksum(header + addresses) + addresses + struct.pack("!HHHH", 9, mapped[1], 10, 0) + data,
			   ("c6", 0x0800, 0, 0, bytes.fromhex(mac)))
	assert (server.recv(2), client.recv(2)) == (b"\0\3", b"\0\3")


def test_ipv6_prerouting():
	"""The chain sees a translated packet as unicast from its device. The last rule selects a payload of 6 bytes."""
	rules(more=f"""chain early {{ type filter hook prerouting priority mangle
		meta pkttype multicast accept
		ip6 saddr {POOL6}/96 udp length 14 fib daddr oifname "n6" drop; }}""")
	client, server = host(POOL6), endpoint("server", SERVER)
	seen = ask(client, server, POOL6 + SERVER)
	server.sendto(b"closed", seen)
	server.sendto(b"open", seen)
	assert client.recv(9) == b"open"


def test_reverse_path():
	"""check reports the filters that drop translated packets. A reply's source is validated as IPv4."""
	check = 'fib saddr . iif oif missing drop comment "{}"'
	rules(more=f"""chain bare {{ type filter hook prerouting priority 0; {check.format("bare")}; }}
		chain mended {{ type filter hook prerouting priority 1
			ip saddr {POOL4_PREFIX} accept; {check.format("mended")}; }}""")
	said = run("nat64ctl check", status=4)
	assert named(said) == ["bare"] and "drops all translated packets" in said, said
	assert f"exempts the source {POOL6}/96; in firewalld, set IPv6_rpfilter=no" in said, said

	rules()
	server = endpoint("server", SERVER)
	ask(host("", "guest"), server, SERVER)  # resolves the router, so that a forgery does not wait for ARP
	run(f"ip address add {SERVER} dev lo", namespace="guest")
	forger = endpoint("guest", SERVER, server.getsockname()[1])
	for mode, is_admitted in ((0, True), (1, False), (2, True)):
		run(f"sysctl -qw net.ipv4.conf.wifi.rp_filter={mode}")
		for prefix in BOTH:
			client = host(prefix)
			seen = ask(client, server, prefix + SERVER)
			forger.sendto(b"forged", seen)
			if is_admitted:
				assert client.recv(9) == b"forged", (mode, prefix)
			server.sendto(b"real", seen)
			assert client.recv(9) == b"real", (mode, prefix)
	run("sysctl -qw net.ipv4.conf.wifi.rp_filter=0")
	run(f"ip address del {SERVER}/32 dev lo", namespace="guest")


def test_forged_sources():
	"""From the pool4 into a flow, to the router and to an IPv6 server; and from the router's address."""
	with forward_port() as served:
		printer, router = endpoint("client", PRINTER), endpoint("nat", UPLINK)
		client = host(POOL6)
		run(f"ip route add {PRINTER} via {UPLINK}", namespace="server")
		forge("server", ask(client, printer, POOL6 + PRINTER), printer.getsockname())
		run(f"ip route del {PRINTER}", namespace="server")
		forge("server", (POOL4, 9), router.getsockname())
		forge("guest", (POOL4, 9), (UPLINK, 7000))
		forge("server", ("192.168.1.1", 9), (UPLINK, 7000))
		run("sysctl -qw net.ipv4.conf.n4.accept_local=1")
		forge("server", ("192.168.1.1", 10), (UPLINK, 7000))
		assert served.recvfrom(9)[1][1] == 10
		run("sysctl -qw net.ipv4.conf.n4.accept_local=0")
		# The router's own packet arrives on the loopback device, with a pool4 source.
		ask(host(POOL6, "nat"), router, POOL6 + UPLINK)
		assert counter("osnc_nat64_forged_source_total") == 4
		assert not select.select([printer, served], [], [], 0)[0]


def test_routing_rules():
	"""A rule that rejects applies to the pool4, with the usual error. A wider route does not."""
	ports = {"blackhole": 7001, "prohibit": 7002, "unreachable": 7003}
	changes = ["route {} unreachable 198.18.0.0/15\n"]
	changes += [f"rule {{}} iif wifi ipproto udp sport {port} {action}\n" for action, port in ports.items()]
	with forward_port() as served:
		run("ip -batch -", "".join(change.format("add") for change in changes))
		guests = {action: host("", "guest", port) for action, port in ports.items()}
		for guest in guests.values():
			guest.setsockopt(socket.IPPROTO_IP, 11, 1)  # IP_RECVERR
			guest.sendto(b"x", (UPLINK, 7000))
		ask(host("", "guest", 7004), served, UPLINK)
		errors = [guest.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) for guest in guests.values()]
		run("ip -batch -", "".join(change.format("del") for change in changes))
	assert errors == [0, errno.EHOSTUNREACH, errno.ENETUNREACH], errors
	assert counter("osnc_nat64_no_route_total") == 3


def reaches(sender, sentinel, server):
	"""Whether the sender's datagram to the uplink arrives before the sentinel's, which must pass."""
	sender.sendto(b"probe", (UPLINK, server.getsockname()[1]))
	sentinel.sendto(b"end", (UPLINK, server.getsockname()[1]))
	return bool(list(iter(lambda: server.recv(9), b"end")))


def test_diverting_rules():
	"""The pool4 counts as a network of the main table. Table 7 is a tunnel for some ports of the guests."""
	divert = "rule add priority 90 iif wifi ipproto udp sport 7100-7199 lookup 7\n"
	main = "rule add priority 80 lookup main suppress_prefixlength 0"
	arrivals = {
		divert: False,
		f"{divert}{main}\n": True,
		f"{divert}{main} iif n6\n": False,
		f"{divert}{main} fwmark 1\n": False,
		f"{divert}{main} not fwmark 1\n": True,
		f"{divert}{main} to 10.0.0.0/8\n": False,
		f"{divert}{main}\nrule add priority 70 goto 90\n": False,
		f"{divert}{main}\nrule add priority 70 goto 85\n": True,
		f"{divert}rule add priority 70 goto 32766\n": True,
		f"{divert}{main}\nrule add priority 70 nop\n": True,
		f"{divert}rule add priority 70 lookup 8\n": False,
		f"{divert}rule add priority 70 l3mdev\n": False,
		divert.replace("lookup 7", "lookup 7 suppress_prefixlength 0"): True,
		f"{divert.replace('lookup 7', 'prohibit')}{main}\n": True,
		f"{divert}route add throw 192.168.1.0/24 table 7\nroute add throw {POOL4_PREFIX} table 7\n": True,
		f"{divert}route add 192.168.1.0/24 dev n6 table 7\nroute add {POOL4_PREFIX} dev lo table 7\n": True,
	}
	with forward_port() as served, endpoint("client", PRINTER, 7005) as twin:
		run(f"nft insert rule ip nat prerouting udp dport 7005 dnat to {PRINTER}")
		sentinel = host("", "guest")
		for port, (changes, arrives) in enumerate(arrivals.items(), 7100):
			guest = host("", "guest", port)
			run("ip -batch -", f"route add default via 192.0.2.2 table 7\n{changes}")
			found = [reaches(guest, sentinel, server) for server in (twin, served)]
			undo = [f"rule del priority {priority}\n" for priority in re.findall(r"priority (\d+)", changes)]
			run("ip -batch -", "".join(undo) + "route flush table 7\n")
			assert found == [arrives, arrives], (changes, found)
	assert counter("osnc_nat64_no_route_total") == list(arrivals.values()).count(False)


def test_uplink_table():
	"""A table for each uplink, with copies of the LANs' routes, also takes the replies."""
	rules()
	run("ip -batch -", "route add default via 198.51.100.2 table 7\nroute add 192.168.1.0/24 dev n6 table 7\n"
	    "rule add priority 90 iif n4 lookup 7\n")
	try:
		for prefix in BOTH:
			assert ask(host(prefix), endpoint("server", SERVER), prefix + SERVER)[0] == UPLINK
	finally:
		run("ip -batch -", "rule del priority 90\nroute flush table 7\n")


def test_next_owner():
	"""The pool has one port. The guest gets it while conntrack still has the LAN's established flow."""
	rules(forward=f'iifname "wifi" ip daddr {PRINTER} drop')
	printer, server = endpoint("client", PRINTER), endpoint("server", SERVER)
	one_port = PORT_BLOCKS.replace(f"pool4 lan {POOL4}/29", f"pool4 lan {POOL4} 5000-5000")

	restart(one_port)
	lan, guest = host(POOL6), host(POOL6, "guest")
	mapped = ask(lan, printer, POOL6 + PRINTER)
	restart(one_port)
	for _ in range(2):
		guest.sendto(b"guest", (POOL6 + PRINTER, printer.getsockname()[1]))
	ask(guest, server, POOL6 + SERVER)
	assert counter("osnc_nat64_stale_flow_total") == 1
	assert not select.select([printer], [], [], 0)[0]

	# The other direction, where no IPv6 rule would stop a late reply.
	restart(one_port)
	printer = endpoint("client", PRINTER)
	ask(lan, printer, POOL6 + PRINTER)
	rules(first="meta nfproto ipv6 accept")
	restart(one_port)
	server = endpoint("server", SERVER)
	ask(guest, server, POOL6 + SERVER)
	printer.sendto(b"for the LAN", mapped)
	ask(guest, server, POOL6 + SERVER)
	assert counter("osnc_nat64_stale_flow_total") == 1
	restart(SHIPPED)


main(globals() | vars(transit_check) | vars(transit_devices))
