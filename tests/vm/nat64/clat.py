#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""Drives nat64ctl clat in the network of tests/vm/nat64/clat. Waits end only with the VM's time limit.

usage: clat.py NAT64CTL
"""
import json
import random
import re
import signal
import socket
import subprocess
import sys
import threading
import time

from clat_router import Router, pref64, rdnss, subnet
from osnc.vm.netns import carried, inside, opened

NAT64CTL = sys.argv[1]
SERVER, FAR, POOL4 = "198.51.100.2", "203.0.113.2", "192.0.2.16"
PREFIX, SUBNET = "2001:db8:64::/96", subnet("2001:db8:2::")


def run(namespace, command, check=True):
	with inside(namespace):
		done = subprocess.run(command.split(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
	assert not check or done.returncode == 0, f"{command}: {done.stdout}"
	return done.stdout


def until(condition):
	while not condition():
		time.sleep(0.2)


class Clat:
	def __init__(self, *arguments):
		with inside("host"):
			self.process = subprocess.Popen([NAT64CTL, "clat", *arguments], stderr=subprocess.PIPE, text=True)

	def logged(self, text):
		"""Returns the fields of the next line that has this text."""
		for line in self.process.stderr:
			print(line, end="", flush=True)
			if text in line:
				return dict(re.findall(r"(\w+)=(\S+)", line))
		raise AssertionError(f"ended without '{text}'")

	def active(self, prefix, origin):
		fields = self.logged("active")
		assert (fields["prefix"], fields["origin"]) == (prefix, origin), fields
		run("host", f"ping -n -c 1 -w 60 {SERVER}")
		return fields

	def stop(self):
		self.process.terminate()
		assert self.process.wait() == 0


def host_state():
	state = [run("host", "ip -brief address"), run("host", "ip -4 route show table all")]
	state += [re.sub(r"expires \S+", "", run("host", "ip -6 route show table all"))]
	with inside("host"):
		for name in ("ipv4/ip_forward", "ipv6/conf/all/forwarding", "ipv6/conf/h0/accept_ra", "ipv6/conf/h0/proxy_ndp"):
			with open(f"/proc/sys/net/{name}", encoding="ascii") as file:
				state.append(file.read())
	return state


def translate(prefix):
	run("nat", f"{NAT64CTL} pool6 set lab {prefix}")


def test_traceroute():
	hops = re.findall(r"^ *\d+ +(\S+)", run("host", f"traceroute -n -q 1 -N 1 -w 30,0,0 {FAR}"), re.M)
	assert hops == ["192.0.0.8"] * 3 + [SERVER, FAR], hops


def test_path_mtu():
	"""The first bottleneck is an IPv6 link, the second an IPv4 link."""
	for target, size, mtu in ((SERVER, 1480, 1380), (FAR, 1380, 1300)):
		said = run("host", f"ping -n -c 1 -w 60 -M do -s {size - 28} {target}", check=False)
		assert f"mtu = {mtu}" in said, said
		assert f"mtu {mtu}" in run("host", f"ip route get {target}")
		run("host", f"ping -n -c 1 -w 60 -M do -s {mtu - 28} {target}")
	run("host", f"ping -n -c 1 -w 60 -s 4000 {FAR}")
	run("host", "ip route flush cache")


def test_udp():
	listener = opened("far", socket.AF_INET, socket.SOCK_DGRAM, bind=(FAR, 0))
	sender = opened("host", socket.AF_INET, socket.SOCK_DGRAM)
	for size in (1, 1232, 1452, 1472, 9000, 65000):
		data = random.randbytes(size)
		seen = carried(sender, listener.getsockname(), listener, data)
		assert seen[0] == POOL4, seen
		assert carried(listener, seen, sender, data[::-1]) == listener.getsockname()


def connect():
	listener = opened("far", socket.AF_INET, socket.SOCK_STREAM, bind=(FAR, 0))
	listener.listen()
	near = opened("host", socket.AF_INET, socket.SOCK_STREAM)
	near.connect(listener.getsockname())
	far = listener.accept()[0]
	far.settimeout(120)
	near.settimeout(120)
	return near, far


def transfer(connection):
	for source, sink in (connection, connection[::-1]):
		data = random.randbytes(300000)
		threading.Thread(target=source.sendall, args=(data,)).start()
		assert sink.makefile("rb").read(len(data)) == data


def test_neighbour_probe(address):
	"""A router confirms its neighbours by unicast, to the address that is otherwise translated."""
	run("client", f"ip neighbour change {address} dev a0 nud probe")
	until(lambda: "PROBE" not in run("client", f"ip neighbour show {address}"))
	assert "REACHABLE" in run("client", f"ip neighbour show {address}")


def test_foreign_source(namespace):
	"""The counters are reachable through the logged path, and show that only the CLAT's own address gets out."""
	run("host", "ip address add 10.0.0.1 dev lo")
	opened("host", socket.AF_INET, socket.SOCK_DGRAM, bind=("10.0.0.1", 0)).sendto(b"x", (SERVER, 9))
	run("host", "ip address del 10.0.0.1/32 dev lo")
	counters = json.loads(run("host", f"nsenter --net={namespace} {NAT64CTL} --json stats"))
	assert {row["counter"]: row["value"] for row in counters}["no_route"] == 1


def test_native(clat, before):
	run("host", "ip address add 10.1.0.2/24 dev h0")
	run("host", "ip route add default via 10.1.0.1")
	clat.logged("standing by")
	assert "clat" not in run("host", "ip link")
	run("host", "ip address del 10.1.0.2/24 dev h0")
	assert clat.active(PREFIX, "ra")["ipv6"] == before["ipv6"]


def test_metrics(clat):
	"""The route follows the metric of IPv6's, and undercuts those that dhcpcd and avahi add for 169.254.0.0/16."""
	def metric_is(metric):
		clat.active(PREFIX, "ra")
		routes = run("host", "ip route show default dev clat-h0")
		assert re.findall(r"metric (\d+)", routes) == [str(metric)], routes

	run("host", f"ip route add {PREFIX} via fe80::1 dev h0 metric 100")
	metric_is(2148)
	run("host", "ip address add 169.254.7.7/16 dev h0")
	run("host", "ip route add default dev h0 src 169.254.7.7 metric 1500")
	metric_is(1499)
	run("host", "ip route add default dev h0 metric 1002")
	metric_is(1001)
	run("host", "ip address del 169.254.7.7/16 dev h0")
	until(lambda: "metric 2148" in run("host", "ip route show default"))
	run("host", f"ip route del {PREFIX}")
	until(lambda: "metric 3072" in run("host", "ip route show default"))


def test_shared_address():
	"""The network passes only the host's own address."""
	run("host", "ip -6 address flush dev h0 scope global")
	run("host", "ip address add 2001:db8:2::2/128 dev h0 nodad")
	run("host", f"ip route replace {PREFIX} via fe80::1 dev h0")
	run("client", "nft add table ip6 guard { chain prerouting { type filter hook prerouting priority raw ; "
	    "iifname a0 ip6 saddr != { 2001:db8:2::2, fe80::/10, :: } drop ; } ; }")
	run("host", "sysctl -w net.ipv6.conf.all.forwarding=0")
	clat = Clat(f"--prefix={PREFIX}", "h0")
	clat.logged("use --share-address")
	clat.logged("blocked: the network passes only the host's address")
	run("host", "sysctl -w net.ipv6.conf.all.forwarding=1")
	clat.logged("the CLAT shares it")
	clat.active(PREFIX, "option")
	transfer(connect())
	run("client", "ip link set a0 down")
	clat.logged("the device is missing, down")
	assert not run("host", "nft list tables")
	clat.stop()
	for command in ("link set a0 up", "address add fe80::1/64 dev a0 nodad", "address add 2001:db8:2::1/64 dev a0 nodad"):
		run("client", f"ip {command}")
	for option in ("--share-address", "--address=2001:db8:2::2"):
		clat = Clat(f"--prefix={PREFIX}", option, "h0")
		clat.active(PREFIX, "option")
		clat.stop()
	assert not run("host", "nft list tables")


def test_repair(clat):
	for damage in ("route del default", "link del clat-h0"):
		run("host", f"ip {damage}")
		clat.active(PREFIX, "ra")
	second = Clat("h0")
	second.logged("is another CLAT running on h0?")
	second.stop()
	run("host", "ip link set h0 down")
	clat.logged("the device is missing, down")
	run("host", "ip link set h0 up")
	clat.active(PREFIX, "ra")


def test_prefix_change(clat, router):
	router.send([pref64("2001:db8:bad::/96")], hop_limit=64)
	translate("2001:db8:640::/48")
	router.advertise(SUBNET, pref64("2001:db8:640::/48"))
	clat.active("2001:db8:640::/48", "ra")

	translate("2001:db8:65::/64")
	router.records["2001:db8:2::1"] = ["2001:db8:65:0:c0:0:aa00:0", "2001:db8:65:0:c0:0:ab00:0"]
	router.advertise(SUBNET, pref64("2001:db8:640::/48", 0))
	clat.active("2001:db8:65::/64", "dns")

	translate(PREFIX)
	router.records["fe80::1"] = ["2001:db8:64::192.0.0.171"]
	router.advertise(SUBNET, rdnss("fe80::1"))
	clat.active(PREFIX, "dns")

	router.records["fe80::1"] = []
	clat.logged("no NAT64 prefix")
	assert "clat" not in run("host", "ip link")
	router.advertise(SUBNET, pref64(PREFIX))
	clat.active(PREFIX, "ra")


def test_renumbering(clat, router):
	run("client", "ip address add 2001:db8:3::1/64 dev a0 nodad")
	router.advertise(subnet("2001:db8:3::"), subnet("2001:db8:2::", preferred=0), pref64(PREFIX))
	assert clat.active(PREFIX, "ra")["ipv6"].startswith("2001:db8:3:0:")


def test_options():
	for option, words in (("--prefix=2001:db8::/80", "not a NAT64 prefix"), ("--address=fe80::5", "not a global")):
		assert words in run("host", f"{NAT64CTL} clat {option} h0", check=False)
	clat = Clat("--address=2001:db8:3::1", "h0")
	clat.logged("another host has the IPv6 address")
	clat.stop()


def test_beside_macvlan():
	run("host", "ip link add m0 link h0 type macvlan")
	clat = Clat("h0")
	clat.active(PREFIX, "ra")
	clat.stop()


def test_point_to_point():
	"""The CLAT starts before its uplink exists."""
	clat = Clat(f"--prefix={PREFIX}", "t0")
	clat.logged("the device is missing")
	run("host", "ip address add 2001:db8:3::2/64 dev h0 nodad")
	for namespace, local, remote in (("client", 1, 2), ("host", 2, 1)):
		run(namespace, f"ip link add t0 up type ip6tnl mode ip6ip6 local 2001:db8:3::{local} remote 2001:db8:3::{remote}")
	run("client", "ip route add 2001:db8:4::/64 dev t0")
	run("host", "ip address add 2001:db8:4::2/64 dev t0")
	run("host", f"ip route add {PREFIX} dev t0")
	clat.logged("needs net.ipv6.conf.all.forwarding=1")
	run("host", "sysctl -w net.ipv6.conf.all.forwarding=1")
	while "ipv6" not in (fields := clat.logged("uplink=")):
		continue
	assert fields["ipv6"].startswith("2001:db8:4:0:"), fields
	transfer(connect())
	clat.stop()
	assert "clat" not in run("host", "ip link")
	# A tunnel that outlives its local address makes the kernel warn at its next router solicitation.
	for namespace in ("client", "host"):
		run(namespace, "ip link delete t0")


def main():
	router = Router("client", "a0", ("2001:db8:2::1", "fe80::1"))
	until(lambda: router.advertise(SUBNET, pref64(PREFIX)) or "2001:db8:2" in run("host", "ip address show -tentative"))
	untouched = host_state()
	clat = Clat("h0")
	fields = clat.active(PREFIX, "ra")
	assert (fields["device"], fields["ipv4"]) == ("clat-h0", "192.0.0.1"), fields
	test_traceroute()
	test_path_mtu()
	test_udp()
	test_neighbour_probe(fields["ipv6"])
	test_foreign_source(fields["namespace"])
	connection = connect()
	transfer(connection)
	test_native(clat, fields)
	test_repair(clat)
	transfer(connection)
	test_prefix_change(clat, router)
	clat.stop()
	assert host_state() == untouched, (host_state(), untouched)

	clat = Clat("h0")
	clat.active(PREFIX, "ra")
	test_metrics(clat)
	clat.process.send_signal(signal.SIGKILL)
	until(lambda: host_state() == untouched)

	clat = Clat("h0")
	clat.active(PREFIX, "ra")
	test_renumbering(clat, router)
	clat.stop()
	test_options()
	test_beside_macvlan()
	test_point_to_point()
	test_shared_address()


main()
