# SPDX-License-Identifier: GPL-2.0-or-later
"""The rules that nat64ctl check names on a router in transit mode. Part of transit.py."""
from transit_lab import POOL4_PREFIX, POOL6, PRINTER, ask, endpoint, host, named, restart, rules, run


def test_check_chains():
	rules(first=f"""ip saddr {{ 198.18.0.0/15, 240.0.0.0/4 }} drop comment "bogons"
		ip daddr 198.18.0.0/15 reject comment "replies"
		ip daddr 198.18.0.0/15 ip daddr != {POOL4_PREFIX} drop comment "mended"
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
		  "top": ("inet", 'ingress device "br0"'), "several": ("netdev", 'ingress devices = { "wifi", "port" }'),
		  "single": ("netdev", 'ingress device "wifi"'),
		  "out": ("netdev", 'egress device "wifi"'), "bridged": ("bridge", "input")}
	run("nft -f -", "".join(f"""table {family} {name} {{
		chain guests {{ type filter hook {hook} priority 0
			ip daddr 192.168.1.0/24 drop comment "{name}"
			ether saddr 02:00:00:00:00:09 ip daddr 10.0.0.1 drop comment "{name}_mac"
			ip saddr 192.168.2.0/24 drop comment "{name}_source"
			ip6 daddr 2001:db8:1::/64 drop comment "six"
			tcp dport 25 drop comment "both"; }}; }}\n""" for name, (family, hook) in chains.items()))
	said = run("nat64ctl check")
	seeing = {"top", "single"}
	blind = [name + suffix for name in chains.keys() - seeing for suffix in ("", "_mac", "_source")]
	assert named(said) == sorted(blind + [f"{name}_source" for name in seeing]), said
	assert [said.count(words) for words in ("frames on a link", "by source address")] == [len(blind), len(seeing)], said


def test_check():
	rules(forward=f"""ip saddr 192.168.2.0/24 ip daddr 192.168.1.0/24 drop comment "guests"
		ip saddr {{ 192.168.2.0/23, 10.0.0.1 }} accept comment "set"
		ip saddr {{ 192.168.2.0/23, {POOL4_PREFIX} }} accept comment "mended"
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
	run(f"ip xfrm policy add src {POOL4_PREFIX} dst 10.0.0.0/8 dir out action block")
	assert "IPsec" not in run("nat64ctl check")

	run("nat64ctl load /dev/null")
	run("nat64ctl load -", f"instance lan mode=stateful pool6={POOL6}/96 transit=0\n")
	run("nft add chain ip nat closed { type filter hook forward priority 0 ; policy drop ; }")
	said = run("nat64ctl check", status=4)
	assert named(said) == ["forward", "guests", "jump", "ssh"], said
	assert all(words in said for words in ("policy of ip nat closed", "routing rule 77", "IPsec policy from 192")), said
	run("ip -batch -", "rule del priority 77\nxfrm policy flush\n")

	restart(f"instance lan mode=stateful pool6={POOL6}/96 transit=1\npool4 lan {POOL4_PREFIX}\n")
	run("nft -f -", "flush ruleset\ntable ip nat { chain post { type nat hook postrouting priority srcnat\n"
	    "ip saddr 192.168.1.0/24 masquerade; }; }\n")
	assert f"no source NAT applies to {POOL4_PREFIX}" in run("nat64ctl check", status=4)
	run("nat64ctl pool4 add lan 192.168.1.1 61000-65535")
	assert "has an address of n6" in run("nat64ctl check", status=4)
	ask(host(""), endpoint("nat", "192.168.1.1"), "192.168.1.1")
	assert "transit: needs a stateful instance" in run("nat64ctl instance set lan hooks=0", status=1)
