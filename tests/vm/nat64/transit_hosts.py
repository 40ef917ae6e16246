# SPDX-License-Identifier: GPL-2.0-or-later
"""An IPv6 host is one IPv4 host: its marks, address and ports, in the network of transit_lab.sh.

usage: transit_hosts.py NAT64CTL
"""
import pathlib
import re
import socket
import subprocess
import time

from nfqueue import NF_REPEAT, Queue
from osnc.vm.netns import inside, opened
from osnc.wait import wait_for
from transit_lab import (
	BOTH, DATAGRAM, HOST6, NAT64CTL, POOL4, POOL4_PREFIX, POOL6, PORT_BLOCKS, PRINTER, ROUTED_POOL, SERVER, SHIPPED,
	UPLINK, ask, counter, endpoint, host, main, named, restart, rules, run
)

IPV6_FREEBIND = 78


def early(text):
	return f"chain early {{ type filter hook prerouting priority mangle; {text}; }}"


def test_marks_select_the_uplink():
	"""The first matching rule marks a packet, as in mwan3. No pool4 entry has either mark."""
	rules(more=early(f'iifname "n6" mark 0 ip daddr {SERVER} mark set 0x200; iifname "n6" mark 0 mark set 0x100'))
	run("ip -batch -", "route add default via 192.0.2.2 table 7\nrule add fwmark 0x200 lookup 7\n")
	try:
		for prefix in BOTH:
			assert ask(host(prefix), endpoint("server", SERVER), prefix + SERVER)[0] == "192.0.2.1"
	finally:
		run("ip -batch -", "rule del lookup 7\nroute flush table 7\n")


def test_mark_skips_no_rule():
	rules(first=f"mark 1 accept; ip daddr {SERVER} udp length 14 drop; ip6 daddr {HOST6} udp length 14 drop; mark set 1")
	client, server = host(POOL6), endpoint("server", SERVER)
	seen = ask(client, server, POOL6 + SERVER)
	for data in (b"closed", b"open"):
		client.sendto(data, (POOL6 + SERVER, server.getsockname()[1]))
		server.sendto(data, seen)
	assert (server.recv(9), client.recv(9)) == (b"open", b"open")


def test_repeating_queue():
	"""As Suricata with nfq.mode repeat, which must see both directions of both families."""
	rules(first="meta l4proto udp mark and 1 != 1 queue num 5")
	client, server, queue = host(POOL6), endpoint("server", SERVER), Queue()

	def inspect():
		packet_id, packet = queue.receive()
		queue.decide(packet_id, NF_REPEAT, mark=1)
		return packet[0] >> 4

	with queue.socket:
		client.sendto(b"request", (POOL6 + SERVER, server.getsockname()[1]))
		assert (inspect(), inspect()) == (6, 4)
		server.sendto(b"answer", server.recvfrom(9)[1])
		assert (inspect(), inspect(), client.recv(9)) == (4, 6, b"answer")


def test_shaper_sees_the_ipv4_mark():
	"""The mark must not steer the IPv6 route. The larger answer becomes two fragments."""
	rules(more=early(f"ip saddr {SERVER} mark set 5"))
	run("nft -f -", 'table netdev shaper { chain out { type filter hook egress device "n6" priority 0\n'
	    "mark 5 counter; }; }\n")
	run("ip -6 rule add fwmark 5 prohibit")
	server = endpoint("server", SERVER)
	server.setsockopt(socket.IPPROTO_IP, 10, 0)  # IP_MTU_DISCOVER, IP_PMTUDISC_DONT
	for size in (9, 1472):
		ask(host(POOL6), server, POOL6 + SERVER, size)
	run("ip -6 rule del fwmark 5")
	assert "packets 3 " in run("nft list table netdev shaper")


def test_packets_without_df():
	"""Only a neighbour gets more than 1280 bytes in one piece."""
	def is_fragmented(size):
		before = counter("osnc_nat64_fragmented_total")
		ask(host(POOL6), server, POOL6 + SERVER, size)
		return counter("osnc_nat64_fragmented_total") > before

	rules()
	server = endpoint("server", SERVER)
	server.setsockopt(socket.IPPROTO_IP, 10, 0)  # IP_MTU_DISCOVER, IP_PMTUDISC_DONT
	assert (is_fragmented(1452), is_fragmented(1453)) == (False, True)
	run(f"ip route add {HOST6} via fe80::ff:fe00:2 dev n6")
	run("ip neighbour replace fe80::ff:fe00:2 lladdr 02:00:00:00:00:02 dev n6")
	assert (is_fragmented(1232), is_fragmented(1233)) == (False, True)
	run(f"ip route del {HOST6}")
	for setting in ("on-link-mtu=0", "on-link-mtu=1 lowest-ipv6-mtu=1280"):
		run(f"nat64ctl instance set lan {setting}")
		assert is_fragmented(1233), setting
	assert "lowest-ipv6-mtu=1280" in run("nat64ctl save")
	restart(SHIPPED)


def test_marks_need_no_remedy():
	rules(first='meta nfproto ipv6 mark set 1', more='chain unused { queue num 5; }')
	run("nft -f -", 'table bridge b { chain c { type filter hook input priority 0; mark set 1 comment "bridged"; }; }\n')
	assert named(run("nat64ctl check")) == ["bridged"]


def test_address_per_host_is_fixed():
	restart(PORT_BLOCKS)
	assert "address-per-host is fixed" in run("nat64ctl instance set lan address-per-host=1", status=1)


def guide_setups():
	"""The files of the guides' stateful set-ups. Their routed pool would overlap the second uplink."""
	for name in ("nat64", "nat64-failover"):
		text = pathlib.Path(f"Documentation/guide/{name}.md").read_text(encoding="utf-8")
		for found in re.findall(r"^(?:version 2\n)?instance .*mode=stateful.*\n(?:(?:pool4|device|route) .*\n)*", text, re.M):
			yield found.replace("192.0.2.16/30", ROUTED_POOL)


def test_marks_in_each_setup():
	"""A mark selects the second uplink for hosts of both families. Only that uplink has a route to the routed pool."""
	setups = list(guide_setups())
	assert len(setups) == 4, setups
	rules(first="accept", more=early('iifname "n6" mark set 0x100'), postrouting=f"ip saddr {ROUTED_POOL} accept")
	run("ip -batch -", f"route add default via 192.0.2.2 table 7\nrule add fwmark 0x100 lookup 7\nroute del {POOL6}/96\n")
	run(f"ip route replace {ROUTED_POOL} via 192.0.2.1", namespace="server")
	try:
		for setup in setups:
			restart(setup)
			for prefix in BOTH:
				seen = ask(host(prefix), endpoint("server", SERVER), prefix + SERVER)[0]
				assert seen.startswith("203.0.113.1" if prefix and ROUTED_POOL in setup else "192.0.2.1"), setup
			run("nat64ctl load -", "version 2\n")
	finally:
		run("ip -batch -", f"rule del lookup 7\nroute flush table 7\nroute replace {POOL6}/96 dev n4\n")
		run(f"ip route replace {ROUTED_POOL} via {UPLINK}", namespace="server")


def test_marks_of_a_routed_pool():
	"""Entries without a mark serve a shaper's marks, with and without transit mode."""
	rules(more=early("udp length 17 mark set 1; udp length 18 mark set 2"), postrouting="accept")
	for transit in (0, 1):
		restart(f"instance lan mode=stateful pool6={POOL6}/96 transit={transit}\n"
			f"pool4 lan {ROUTED_POOL}\npool4 lan 203.0.113.20 1024-65535 2\n")
		run(f"ip route replace 203.0.113.16/29 via {UPLINK}", namespace="server")
		seen = [ask(host(POOL6), endpoint("server", SERVER), POOL6 + SERVER, size)[0] for size in (9, 10)]
		assert seen[0].startswith("203.0.113.1") and seen[1] == "203.0.113.20", seen


def test_routes_follow_the_pool():
	def routed():
		return re.findall(r"^\S+", run("ip route show dev lo"), re.M)

	restart(PORT_BLOCKS)
	run("nat64ctl pool4 add lan 10.64.0.0/24")
	assert routed() == ["10.64.0.0/24", f"{POOL4}/29"]
	run("nat64ctl instance set lan transit=0")
	assert not routed()
	assert "needs transit mode" in run("nat64ctl instance set lan address-per-host=1", status=1)
	restart(SHIPPED)
	rules()
	run(f"ip route del {POOL4_PREFIX}")
	ask(host(POOL6), endpoint("server", SERVER), POOL6 + SERVER)
	assert "is not routed to lo" in run("nat64ctl check")
	run("nat64ctl load -", SHIPPED)
	assert routed() == [POOL4_PREFIX]


def test_pool_is_not_the_router():
	"""The route to lo must not give the hosts of another instance a way to the router's services."""
	other = "2001:db8:65::"
	restart(SHIPPED + f"instance other mode=stateful pool6={other}/96 transit=0\npool4 other 10.64.0.0/30\n")
	rules(first="accept")
	client, router = host(POOL6), endpoint("nat", "0.0.0.0")
	for address in (POOL4, "192.168.1.1"):
		client.sendto(address.encode(), (other + address, router.getsockname()[1]))
	assert router.recv(20) == b"192.168.1.1"


def test_forwarded_to_loopback():
	"""A packet without the instance's mark follows the route to lo, and must not come back as the router's own."""
	restart(SHIPPED.replace("mode=stateful", "mode=stateful mark=1 mark-mask=1")
		+ f"bib lan udp {HOST6}#7000 {POOL4}#7000\n")
	rules(first='iifname "wifi" oifname "n6" drop; accept', more=early('iifname != "wifi" mark set 1'))
	with endpoint("client", HOST6, 7000) as served:
		ask(host("", "guest"), endpoint("server", SERVER), SERVER)
		for namespace in ("guest", "client"):
			host("", namespace).sendto(namespace.encode(), (POOL4, 7000))
		assert served.recv(9) == b"client"
	restart(SHIPPED)


def test_ban_hits_one_host():
	rules()
	run("ip address add 2001:db8:1::3/64 dev c6 nodad preferred_lft 0", namespace="client")
	router, target = endpoint("nat", "192.168.1.1"), POOL6 + "192.168.1.1"
	banned, port = ask(endpoint("client", HOST6, 123), router, target)
	assert port == 123
	rules(more=f"chain input {{ type filter hook input priority 0; ip saddr {banned} drop; }}")
	endpoint("client", HOST6).sendto(b"banned", (target, router.getsockname()[1]))
	colleague, port = ask(endpoint("client", "2001:db8:1::3", 123), router, target)
	assert colleague != banned and port == 123


def test_invented_addresses():
	"""The sender gets half of the 16 addresses. Another MAC address of its LAN is served."""
	restart(SHIPPED.replace("mode=stateful", "mode=stateful address-per-host=1") + "pool4 lan 198.19.64.0/28\n")
	rules()
	printer = endpoint("client", PRINTER)
	ask(host(POOL6, "guest"), printer, POOL6 + PRINTER)
	for number in range(20):
		with opened("guest", socket.AF_INET6, DATAGRAM) as invented:
			invented.setsockopt(socket.IPPROTO_IPV6, IPV6_FREEBIND, 1)
			invented.bind((f"2001:db8:2::1:{number}", 0))
			invented.sendto(b"x", (POOL6 + SERVER, 9))
	ask(host(POOL6, "guest"), printer, POOL6 + PRINTER)
	assert counter("osnc_nat64_sender_addresses_total") == 13
	run("ip -batch -", "link set eth0 address 02:00:00:00:02:03\naddress add 2001:db8:2::3/64 dev eth0 nodad\n",
	    namespace="guest")
	ask(endpoint("guest", "2001:db8:2::3"), printer, POOL6 + PRINTER)
	said = run("nat64ctl check")
	assert "one sender's share" in said and "at most 16 IPv6 addresses" in said, said
	restart(SHIPPED)


def test_log():
	rules()
	directory = pathlib.Path("/run/ports")
	directory.mkdir()
	private, port = ask(endpoint("client", HOST6), endpoint("client", PRINTER), POOL6 + PRINTER)
	with inside("nat"), subprocess.Popen([NAT64CTL, "log", "record", directory]) as recorder:
		wait_for("the recorder", lambda: any("ready" in path.read_text() for path in directory.glob("*.log")))
		moment = int(time.time()) + 1
		time.sleep(2.1)  # the log must cover that whole second
		recorder.terminate()
	assert f"lan {HOST6}/128 " in run(f"nat64ctl log who-had {directory} {private}#{port} @{moment}")
	said = run(f"nat64ctl log who-had {directory} {UPLINK}#{port} @{moment}", status=5)
	assert said.startswith(f"unknown: {UPLINK} is not in the log"), said


def test_check_fails_when_nothing_passes():
	"""firewalld's filter, on an uplink without IPv6."""
	discovery = "icmpv6 type { nd-router-advert, nd-neighbor-solicit } accept"
	strict = "meta nfproto ipv6 fib saddr . mark . iif oif missing drop"
	run(f"ip route del {POOL6}/96")
	for passing in (f"ip6 saddr {POOL6}/96 accept; {strict}", f'iifname "wifi" {strict}'):
		rules(more=early(f"{discovery}; {passing}"))
		run("nat64ctl check")
		ask(host(POOL6), endpoint("server", SERVER), POOL6 + SERVER)
	for blocking in (strict.replace(" . iif", ""), strict):
		rules(more=early(f"{discovery}; {blocking}"))
		said = run("nat64ctl check", status=4)
	run(re.search(r"^instance lan: .* drops all replies from the uplink: (.*)", said, re.M)[1])
	run("nat64ctl check")
	ask(host(POOL6), endpoint("server", SERVER), POOL6 + SERVER)
	rules(more="chain old { type filter hook forward priority 1; policy drop; meta nfproto ipv4 accept; }")
	assert "drops the hosts' new connections" in run("nat64ctl check", status=4)


main(globals())
