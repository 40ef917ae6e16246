# SPDX-License-Identifier: GPL-2.0-or-later
"""Rulesets of zones, for the network of tests/vm/nat64/routers."""
import random

UPLINK = "198.51.100.1"
SERVICES = (("tcp", 22), ("tcp", 80), ("tcp", 8080), ("udp", 53), ("udp", 5060))
ZONES = {"n6": "192.168.1.0/24", "wifi": "192.168.2.0/24", "docker0": "172.17.0.0/16", "n4": "203.0.113.0/24"}
SERVERS = {"n6": "192.168.1.50", "wifi": "192.168.2.50", "docker0": "172.17.0.2"}
VERDICTS = ("accept", "accept", "drop", "jump refuse", "reject with icmpx admin-prohibited")


def render(first="", incoming=(), forward=(), dnat=(), snat=(), more=""):
	"""The layout of OpenWrt's firewall4: one inet table, a SYN limit, rejects, MSS clamping and a guard against leaks."""
	incoming, forward, dnat, snat = ("\n".join(rules) for rules in (incoming, forward, dnat, snat))
	return f"""table inet zones {{
		flowtable fast {{ hook ingress priority 0; devices = {{ n6, wifi, n4 }}; counter; }}
		{more}
		chain refuse {{ meta l4proto tcp reject with tcp reset; reject; }}
		chain input {{ type filter hook input priority filter; policy drop
			iif lo accept
			ct state established,related accept
			tcp flags syn / fin,syn,rst,ack limit rate over 25/second burst 50 packets drop
			icmpv6 type {{ nd-neighbor-solicit, nd-neighbor-advert }} accept
			{incoming}
			jump refuse
		}}
		chain forward {{ type filter hook forward priority filter; policy drop
			{first}
			ct state established,related accept
			meta nfproto ipv4 oifname n4 ct state invalid drop
			{forward}
			jump refuse
		}}
		chain clamp {{ type filter hook postrouting priority mangle
			oifname n4 tcp flags syn / fin,syn,rst tcp option maxseg size set rt mtu
		}}
		chain destination {{ type nat hook prerouting priority dstnat
			{dnat}
		}}
		chain source {{ type nat hook postrouting priority srcnat
			{snat}
			meta nfproto ipv4 oifname n4 masquerade
		}}
	}}\n"""


def openwrt():
	"""A LAN, guests, software offloading, and a port forward with reflection, which selects the LAN by its addresses."""
	reflected = f"ip saddr {ZONES['n6']} tcp dport"
	return render(
		first="meta l4proto { tcp, udp } flow add @fast",
		incoming=["iifname n6 accept", "iifname wifi udp dport 53 accept"],
		forward=["iifname n6 oifname { n4, n6 } accept", "iifname wifi oifname n4 accept", "ct status dnat accept"],
		dnat=[f"iifname n4 tcp dport 8080 dnat ip to {SERVERS['n6']}:80",
		      f"iifname n6 ip daddr {UPLINK} {reflected} 8080 dnat ip to {SERVERS['n6']}:80"],
		snat=[f"oifname n6 ip daddr {SERVERS['n6']} {reflected} 80 snat ip to 192.168.1.1"])


def rule_generate(rng, is_forward):
	zone, (protocol, port) = rng.choice(list(ZONES)), rng.choice(SERVICES)
	matches = [f"iifname {rng.choice(('n6', 'wifi', 'n4'))}", f"{protocol} dport {port}",
		   rng.choice((f"ip saddr {ZONES[zone]}", f"ip saddr != {ZONES[zone]}", "ip saddr 198.19.64.0/18",
			       f"ip daddr {ZONES[zone]}", "ip6 saddr 2001:db8:2::/64", "ct status dnat", "meta nfproto ipv4",
			       "mark 0x100", "mark != 0x200"))]
	if is_forward:
		matches.append(f"oifname {rng.choice(list(ZONES))}")
	return " ".join([*rng.sample(matches, rng.randint(2, 3)), rng.choice(VERDICTS)])


def generate(seed):
	rng = random.Random(seed)
	# The first rule leaves each ruleset something to compare.
	forward = ["iifname n6 oifname n4 udp dport 53 accept", *(rule_generate(rng, True) for _ in range(6))]
	forward += [f"iifname {source} oifname {target} accept" for source in ("n6", "wifi") for target in ZONES
		    if rng.random() < (0.9 if target == "n4" else 0.5)]
	incoming = [rule_generate(rng, False) for _ in range(4)]
	incoming += [f"iifname {zone} accept" for zone in ZONES if rng.random() < 0.5]
	dnat = []
	for protocol, port in rng.sample(SERVICES, 2):
		inner = rng.choice([number for name, number in SERVICES if name == protocol])
		scope = rng.choice(("iifname n4", f"ip daddr {UPLINK}", "fib daddr type local"))
		dnat.append(f"{scope} {protocol} dport {port} dnat ip to {rng.choice(list(SERVERS.values()))}:{inner}")
	if rng.random() < 0.3:
		dnat.append("iifname wifi meta nfproto ipv4 udp dport 53 redirect")
	if rng.random() < 0.7:
		forward.append("ct status dnat accept")
	# Without this, a port forward into the client's own LAN breaks for IPv4 hosts too.
	snat = [f"meta nfproto ipv4 iifname {zone} oifname {zone} masquerade" for zone in ("n6", "wifi")]
	first = rng.choice(("", "ct state invalid drop", "meta l4proto { tcp, udp } flow add @fast"))
	# A reverse path filter has the exemptions that nat64(7) requires.
	exempt = "ip saddr 198.19.64.0/18 accept; ip6 saddr 2001:db8:64::/96 accept"
	more = rng.choice(("", f"chain spoofed {{ type filter hook prerouting priority raw; {exempt}; "
			   "fib saddr . iif oif missing drop; }",
			   "chain leak { type filter hook postrouting priority 200; oifname n4 ct state invalid drop; }"))
	# The first matching rule classifies a packet, and the forward chain skips one that it has seen.
	classes = [f"mark 0 {match} mark set {rng.choice(('0x100', '0x200'))}"
		   for match in rng.sample(("meta nfproto ipv4", "meta nfproto ipv6", "iifname wifi", "tcp dport 80"), 3)]
	more += f"\nchain classify {{ type filter hook prerouting priority mangle; {'; '.join(classes)}; }}"
	more += "\nchain seen { type filter hook forward priority 10; mark set mark or 1; }"
	forward.insert(0, "mark and 1 == 1 accept")
	return render(first, incoming, forward, dnat, snat, more)
