# SPDX-License-Identifier: GPL-2.0-or-later
"""Drives the shipped configuration in the network of tests/vm/nat64/transit.

Each IPv6 host has an IPv4 twin, which must get the same verdict. Refusals are rejects or are followed by a packet that
passes, so no step waits for silence.

usage: transit.py NAT64CTL
"""
import contextlib
import errno
import os
import re
import select
import socket
import struct
import subprocess
import sys
import time
import traceback

from osnc.vm.netns import carried, inside, opened

NAT64CTL = sys.argv[1]
POOL6, POOL4, UPLINK, SERVER, PRINTER = "2001:db8:64::", "198.19.64.64", "198.51.100.1", "203.0.113.5", "192.168.1.50"
HOST6, WELL_KNOWN, BOTH = "2001:db8:1::2", "64:ff9b::", ("", POOL6)
STREAM, DATAGRAM = socket.SOCK_STREAM, socket.SOCK_DGRAM
IS_DEBUG_KERNEL = "-osnc-debug-" in os.uname().release  # without flowtables, and netdev and bridge tables
with open("tools/nat64ctl/nat64.conf", encoding="utf-8") as shipped:
	LITERAL = shipped.read()
SHIPPED = LITERAL.replace(WELL_KNOWN, POOL6)


def run(command, given=None, status=0, namespace="nat"):
	with inside(namespace):
		done = subprocess.run(command.replace("nat64ctl", NAT64CTL, 1).split(), input=given, stdout=subprocess.PIPE,
				      stderr=subprocess.STDOUT, text=True)
	assert done.returncode == status, f"{command}: status {done.returncode}: {done.stdout}"
	return done.stdout


def restart(configuration):
	run("nat64ctl load /dev/null")
	run("nat64ctl load -", configuration)


def counter(name):
	return int(re.search(rf'{name}{{instance="lan"}} (\d+)', run("nat64ctl stats --prometheus"))[1])


def rules(first="", forward="", prerouting="", postrouting="", more=""):
	"""Replies pass only towards the hosts' interfaces."""
	run("nft -f -", f"""flush ruleset
		table inet filter {{
			{more}
			chain forward {{ type filter hook forward priority filter; policy drop
				{first}
				ct state established,related oifname {{ "n6", "wifi" }} accept
				ct state established,related iifname {{ "n6", "wifi" }} accept
				{forward}
				iifname {{ "n6", "wifi" }} oifname != "lo" accept
				ct status dnat accept
			}}
			chain leak {{ type filter hook postrouting priority 200; oifname "n4" ct state invalid drop; }}
		}}
		table ip nat {{
			chain prerouting {{ type nat hook prerouting priority dstnat
				{prerouting}
			}}
			chain postrouting {{ type nat hook postrouting priority srcnat
				{postrouting}
				oifname {{ "n4", "lte" }} masquerade
			}}
		}}\n""")


def endpoint(namespace, address, port=0, kind=DATAGRAM):
	made = opened(namespace, socket.AF_INET6 if ":" in address else socket.AF_INET, kind, bind=(address, port))
	if kind == STREAM:
		made.listen()
	return made


def host(prefix, namespace="client", port=0):
	return endpoint(namespace, "::" if prefix else "0.0.0.0", port)


def ask(client, server, address, size=9):
	"""A datagram and its answer. Returns the client's endpoint as the server sees it."""
	client.sendto(bytes(size), (address, server.getsockname()[1]))
	seen = server.recvfrom(size)[1]
	server.sendto(bytes(size), seen)
	assert len(client.recv(size + 1)) == size
	return seen[:2]


def connect(namespace, listener, address, port=None):
	"""Returns the client's address as the server sees it, or None if the connection is refused."""
	with opened(namespace, socket.AF_INET6 if ":" in address else socket.AF_INET, STREAM) as near:
		try:
			near.connect((address, port or listener.getsockname()[1]))
		except ConnectionRefusedError:
			return None
		far, seen = listener.accept()
		with far:
			far.settimeout(20)
			for sender, sink in ((near, far), (far, near)):
				sender.sendall(bytes(10000))
				assert len(sink.makefile("rb").read(10000)) == 10000
	return seen[0]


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
		assert connect("client", ssh, prefix + "192.168.1.1").startswith("198.19.64." if prefix else "192.168.1.")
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


def test_output_chain():
	"""The router's answers have the host's output interface, not the uplink."""
	rules(more="""chain output { type filter hook output priority 0
		meta nfproto ipv4 oifname { "wifi", "n4" } udp length 14 drop; }""")
	router = endpoint("nat", "192.168.1.1")
	for prefix in BOTH:
		guest = host(prefix, "guest")
		seen = ask(guest, router, prefix + "192.168.1.1")
		with contextlib.suppress(PermissionError):
			router.sendto(b"closed", seen)
		router.sendto(b"open", seen)
		assert guest.recv(9) == b"open", prefix
		ask(host(prefix), router, prefix + "192.168.1.1", 6)
	rules(more="""chain output { type filter hook output priority 0
		meta nfproto ipv4 oifname "wifi" tcp sport 22 tcp flags & syn == 0 drop; }""")
	assert connect("client", endpoint("nat", "192.168.1.1", 22, STREAM), POOL6 + "192.168.1.1")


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
	if IS_DEBUG_KERNEL:
		print("skipped: this kernel has no flowtables")
		return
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
	rules(forward=f"ip daddr {POOL4}/29 accept\nip6 daddr {HOST6} accept")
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
		chain mended {{ type filter hook prerouting priority 1; ip saddr {POOL4}/29 accept; {check.format("mended")}; }}""")
	said = run("nat64ctl check")
	assert named(said) == ["bare"], said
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


def forward_port():
	"""Restarts with the uplink's UDP port 7000 forwarded to an IPv6 server, and returns that server."""
	restart(SHIPPED + f"bib lan udp {HOST6}#7000 {POOL4}#7000\n")
	rules(prerouting=f"udp dport 7000 dnat to {POOL4}", forward=f"ip6 daddr {HOST6} udp dport 7000 accept")
	return endpoint("client", HOST6, 7000)


def forge(namespace, source, target):
	header = struct.pack("!BBHIBBH", 0x45, 0, 0, 0, 64, 17, 0) + socket.inet_aton(source[0]) + socket.inet_aton(target[0])
	with opened(namespace, socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW) as raw:
		raw.sendto(header + struct.pack("!HHHH", source[1], target[1], 14, 0) + b"forged", target)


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
	"""A rule that rejects applies to the pool4, with the usual error. A missing route does not."""
	ports = {"blackhole": 7001, "prohibit": 7002, "unreachable": 7003}
	changes = [f"route {{}} throw {POOL4}/29\n"]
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
		f"{divert.replace('lookup 7', 'prohibit')}{main}\n": True,
		f"{divert}route add throw 192.168.1.0/24 table 7\nroute add throw {POOL4}/29 table 7\n": True,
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
	one_port = SHIPPED.replace(f"pool4 lan {POOL4}/29", f"pool4 lan {POOL4} 5000-5000")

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


def named(said):
	"""The comments of the rules whose handles check has printed."""
	listed = run("nft -a list ruleset")
	handles = re.findall(r"the rule (\w+ \w+) \w+ handle (\d+)", said)
	return sorted(re.search(rf'table {table} .*?comment "(\w+)" # handle {handle}\n', listed, re.S)[1]
		      for table, handle in handles)


def test_check_chains():
	rules(first=f"""ip saddr {{ 198.18.0.0/15, 240.0.0.0/4 }} drop comment "bogons"
		ip daddr 198.18.0.0/15 reject comment "replies"
		ip daddr 198.18.0.0/15 ip daddr != {POOL4}/29 drop comment "mended"
		ip daddr 240.0.0.0/4 drop comment "elsewhere"
		tcp dport vmap {{ 25 : jump mapped }}""",
	      more='chain mapped { ip daddr 10.0.0.1 drop comment "mapped"; }')
	said = run("nat64ctl check")
	assert named(said) == ["bogons", "replies"], said
	assert said.count("drops a range") == 2, said


def test_check_link_chains():
	"""Chains that see only IPv6 frames of the hosts are named. The ingress chain of an interface also sees IPv4."""
	rules()
	run("ip -batch -", "link add br0 type bridge\nlink add port master br0 type dummy\n"
	    "link add parent type dummy\nlink add child link parent type macvlan\n")
	chains = {"port": ("inet", 'ingress device "port"'), "parent": ("inet", 'ingress device "parent"'),
		  "top": ("inet", 'ingress device "br0"')}
	if not IS_DEBUG_KERNEL:
		chains |= {"several": ("netdev", 'ingress devices = { "wifi", "port" }'), "single": ("netdev", 'ingress device "wifi"'),
			   "out": ("netdev", 'egress device "wifi"'), "bridged": ("bridge", "input")}
	run("nft -f -", "".join(f"""table {family} {name} {{
		chain guests {{ type filter hook {hook} priority 0
			ip daddr 192.168.1.0/24 drop comment "{name}"
			ether saddr 02:00:00:00:00:09 ip daddr 10.0.0.1 drop comment "{name}_mac"
			ip saddr 192.168.2.0/24 drop comment "{name}_source"
			ip6 daddr 2001:db8:1::/64 drop comment "six"
			tcp dport 25 drop comment "both"; }}; }}\n""" for name, (family, hook) in chains.items()))
	said = run("nat64ctl check")
	seeing = chains.keys() & {"top", "single"}
	blind = [name + suffix for name in chains.keys() - seeing for suffix in ("", "_mac", "_source")]
	assert named(said) == sorted(blind + [f"{name}_source" for name in seeing]), said
	assert [said.count(words) for words in ("frames on a link", "by source address")] == [len(blind), len(seeing)], said


def test_check():
	rules(forward=f"""ip saddr 192.168.2.0/24 ip daddr 192.168.1.0/24 drop comment "guests"
		ip saddr {{ 192.168.2.0/23, 10.0.0.1 }} accept comment "set"
		ip saddr {{ 192.168.2.0/23, {POOL4}/29 }} accept comment "mended"
		ip saddr 198.18.0.0/15 accept comment "covered"
		ip6 saddr 2001:db8:2::/64 drop comment "six"
		ip daddr 10.0.0.0/8 jump closed comment "jump\"""",
	      prerouting=f'tcp dport 443 dnat to {PRINTER} comment "forward"',
	      more="""chain closed { tcp dport 25 drop comment "both"; }
		chain ssh { ip saddr != 192.168.1.0/24 drop comment "ssh"; ip daddr 10.0.0.1 drop comment "input"; }
		chain input { type filter hook input priority 0; tcp dport 22 jump ssh; }""")
	run("ip -batch -", "rule add from 192.168.2.0/24 lookup 7 priority 77\n"
	    "xfrm policy add src 192.168.1.0/24 dst 10.9.0.0/16 dir out tmpl dst 198.51.100.2 proto esp mode tunnel\n")
	said = run("nat64ctl check", status=4)
	assert named(said) == ["guests", "set", "ssh"], said
	assert "routing rule 77 selects the source 192.168.2.0/24" in said, said
	assert "IPsec policy from 192.168.1.0/24 to 10.9.0.0/16" in said, said
	run(f"ip xfrm policy add src {POOL4}/29 dst 10.0.0.0/8 dir out action block")
	assert "IPsec" not in run("nat64ctl check")

	run("nat64ctl load /dev/null")
	run("nat64ctl load -", f"instance lan mode=stateful pool6={POOL6}/96\n")
	run("nft add chain ip nat closed { type filter hook forward priority 0 ; policy drop ; }")
	said = run("nat64ctl check")
	assert named(said) == ["forward", "guests", "jump", "ssh"], said
	assert all(words in said for words in ("policy of ip nat closed", "routing rule 77", "IPsec policy from 192")), said
	run("ip -batch -", "rule del priority 77\nxfrm policy flush\n")

	restart(SHIPPED)
	run("nft -f -", "flush ruleset\ntable ip nat { chain post { type nat hook postrouting priority srcnat\n"
	    "ip saddr 192.168.1.0/24 masquerade; }; }\n")
	assert f"no source NAT applies to {POOL4}/29" in run("nat64ctl check", status=4)
	run("nat64ctl pool4 add lan 192.168.1.1 61000-65535")
	assert "has an address of n6" in run("nat64ctl check", status=4)
	ask(host(""), endpoint("nat", "192.168.1.1"), "192.168.1.1")
	assert "transit: needs a stateful instance" in run("nat64ctl instance set lan hooks=0", status=1)


def test_removed_interface():
	"""The command returns only when the translator has released its route through the interface. This test is the last."""
	restart(SHIPPED)
	rules()
	ask(host(POOL6, "guest"), endpoint("server", SERVER), POOL6 + SERVER)
	run("ip link del wifi")


def main():
	failed = False
	run("nat64ctl load -", SHIPPED)
	for name, test in list(globals().items()):
		if not name.startswith("test_"):
			continue
		print(f"---- {name}, at {time.monotonic():.0f} s", flush=True)
		try:
			test()
		except (AssertionError, OSError):
			traceback.print_exc()
			print(run("nat64ctl stats"), flush=True)
			failed = True
	sys.exit(failed)


main()
