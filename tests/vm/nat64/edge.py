# SPDX-License-Identifier: GPL-2.0-or-later
"""Drives nat64ctl edge in the network of tests/vm/nat64/mapt. Waits end only with the VM's time limit.

usage: edge.py NAT64CTL
"""
import contextlib
import json
import os
import shutil
import subprocess

from mapt import NAT64CTL, PORTS, SERVER, SHARED, example, exchange, run, transfer, udp, until
from osnc.vm.netns import carried, inside

RELAY, RULE = "005b00094020010db8ffff0000", "0059000d00%02x18c00002002820010db800"


def start(namespace, *command):
	with inside(namespace):
		return subprocess.Popen(command, stdout=subprocess.DEVNULL)


def kea_start(prefix, renewal):
	options = [{"space": "s46-cont-mapt-options", "name": "s46-rule", "data": "0, 16, 24, 192.0.2.0, 2001:db8::/40"},
		   {"space": "s46-cont-mapt-options", "name": "s46-dmr", "data": "2001:db8:ffff::/64"},
		   {"space": "s46-rule-options", "name": "s46-portparams", "data": "6, 0/0"},
		   {"name": "s46-cont-mapt"}]
	subnet = {"id": 1, "subnet": "2001:db8:100::/64", "interface": "a0",
		  "pd-pools": [{"prefix": prefix, "prefix-len": 56, "delegated-len": 56}]}
	with open("/run/kea.json", "w", encoding="ascii") as file:
		json.dump({"Dhcp6": {"interfaces-config": {"interfaces": ["a0"]}, "option-data": options, "subnet6": [subnet],
				     "lease-database": {"type": "memfile", "persist": False},
				     "server-id": {"type": "LL", "persist": False}, "renew-timer": renewal}}, file)
	os.environ.update(KEA_PIDFILE_DIR="/run", KEA_LOCKFILE_DIR="/run")
	return start("client", "kea-dhcp6", "-c", "/run/kea.json")


def stop(process):
	"""dhcpcd 9.4 discards a signal that arrives while it waits for its hook, so the signal is repeated."""
	while process.poll() is None:
		process.terminate()
		with contextlib.suppress(subprocess.TimeoutExpired):
			process.wait(5)


def has_address(address):
	return f"snat to {address}:" in run("edge", "nft list ruleset")


def test_lease():
	for path, text in (("dhcpcd.conf", example("dhcpcd")), ("dhcpcd.exit-hook", example("hook")),
			   ("modprobe.d/loaded.conf", "install nat64 true\n")):
		with open(f"/etc/{path}", "w", encoding="ascii") as file:
			file.write(text)
	shutil.copy(NAT64CTL, "/usr/sbin")
	run("edge", "nat64ctl instance add other mode=stateful pool6=64:ff9b::/96 hooks=0")
	run("edge", "nft add table nat { chain out { type nat hook postrouting priority 100 ; masquerade ; } ; }")
	server = kea_start("2001:db8:12:3400::", renewal=10)
	client = start("edge", "dhcpcd", "-6", "--nobackground", "--nodelay", "wan")
	until(lambda: has_address(SHARED))
	listener, sender = udp("server", SERVER), udp("home")
	seen = exchange(sender, listener, listener.getsockname())
	assert seen[0] == SHARED and seen[1] in PORTS, seen
	assert transfer("home", "server", (SERVER, 80), (SERVER, 80))[1] in PORTS

	run("edge", "nft -f -", "flush ruleset\n" + example("include"))
	run("edge", "nat64ctl instance remove other")
	assert has_address(SHARED) and run("edge", "nat64ctl check") == ""

	stop(server)
	run("client", "ip route add 2001:db8:13:3500::/56 via 2001:db8:100::2")
	# On a slow machine, frequent renewals would keep dhcpcd in its hook, where it discards signals.
	server = kea_start("2001:db8:13:3500::", renewal=1800)
	until(lambda: has_address("192.0.2.19"))
	assert carried(sender, listener.getsockname(), listener, b"new")[0] == "192.0.2.19"
	assert "12:3400" not in run("edge", "ip -6 route show dev map0")

	stop(client)
	stop(server)
	assert run("edge", "nat64ctl device list") + run("edge", "nft list ruleset") == ""
	assert os.listdir("/run/nat64-edge") == []
	run("edge", "nat64ctl edge down map0")


def edge_state():
	commands = ("nat64ctl device list", "nat64ctl map list map0", "ip -4 route show dev map0", "ip -6 route show dev map0")
	return [run("edge", command) for command in commands]


def test_refusals():
	up = f"nat64ctl edge up map0 {RULE % 16}{RELAY} 2001:db8:12:3400::/56"
	run("edge", "ip route add default dev lan")
	assert "0.0.0.0/0 has another route" in run("edge", up, status=1)
	run("edge", "ip route del default")
	assert "must cover" in run("edge", up.replace("3400::/56", ":/48"), status=1)
	assert run("edge", "nat64ctl device list") == ""
	run("edge", up)
	saved = edge_state()
	for words, old, new in (("no rule of", "db8:12", "db9:12"), ("must cover", "3400::/56", ":/48"),
				("exactly one", RELAY, ""), ("device name", "map0", 'a"b'), ("another route", "map0", "map1")):
		said = run("edge", up.replace(old, new), status=1)
		assert words in said, said
	assert "not a nat64 device" in run("edge", "nat64ctl edge down lan", status=1)
	assert edge_state() == saved and has_address(SHARED)


def test_file():
	"""The router's own file of version 2 comes and goes beside the edge that test_refusals() has left."""
	before, text = edge_state(), "version 2\ndevice own prefix=2001:db8:64::/96\n"
	run("edge", "nat64ctl load -", text)
	assert run("edge", "nat64ctl save --devices") == text
	assert "nat64ctl edge down map0" in run("edge", "nat64ctl load -", text.replace("own", "map0"), status=1)
	assert "0.0.0.0/0 has another route" in run("edge", "nat64ctl load -", text + "route own 0.0.0.0/0\n", status=1)
	run("edge", "nat64ctl unload -", text)
	assert edge_state() == before


def test_unshared():
	"""The edge has a whole address, or a prefix."""
	run("client", "ip route add 2001:db8:10::/44 via 2001:db8:100::2")
	for bits, prefix, address in ((8, "2001:db8:12::/48", SHARED), (4, "2001:db8:10::/44", "192.0.2.16")):
		run("nat", "nat64ctl load -", example("relay").replace(" 16", f" {bits}"))
		run("edge", f"nat64ctl edge up map0 {RULE % bits}{RELAY} {prefix}")
		listener, sender = udp("server", SERVER), udp("home")
		assert exchange(sender, listener, listener.getsockname()) == (address, sender.getsockname()[1])
		assert run("edge", "nat64ctl check") == ""


run("nat", "nat64ctl load -", example("relay"))
test_lease()
test_refusals()
test_file()
test_unshared()
