# SPDX-License-Identifier: GPL-2.0-or-later
"""Drives MAP-T in the network of tests/vm/nat64/mapt. Waits end only with the VM's time limit.

usage: mapt.py NAT64CTL
"""
import json
import pathlib
import random
import re
import socket
import struct
import subprocess
import sys
import threading
import time

from osnc.vm.netns import carried, inside, opened

NAT64CTL = sys.argv[1]
SERVER, SHARED, HOME = "198.51.100.2", "192.0.2.18", "192.168.1.2"
EDGE6, SERVER6 = "2001:db8:12:3400:0:c000:212:34", "2001:db8:ffff:0:c6:3364:200:0"
PORTS = [1232 + 1024 * i + j for i in range(63) for j in range(4)]
STREAM, DATAGRAM = socket.SOCK_STREAM, socket.SOCK_DGRAM
SO_NO_CHECK = 11


def example(name):
	with open("Documentation/guide/nat64-mapt.md", encoding="utf-8") as file:
		return re.search(rf"<!-- example: {name} -->\n```\w*\n(.*?)```", file.read(), re.S)[1]


def run(namespace, command, given=None, status=0):
	with inside(namespace):
		done = subprocess.run(command.replace("nat64ctl", NAT64CTL, 1).split(), input=given, stdout=subprocess.PIPE,
				      stderr=subprocess.STDOUT, text=True)
	assert done.returncode == status, f"{command}: status {done.returncode}: {done.stdout}"
	return done.stdout


def counter(namespace, name):
	return {row["counter"]: row["value"] for row in json.loads(run(namespace, "nat64ctl --json stats"))}.get(name, 0)


def until(condition):
	while not condition():
		time.sleep(0.2)


def udp(namespace, address="0.0.0.0", port=0):
	return opened(namespace, socket.AF_INET, DATAGRAM, bind=(address, port))


def edges_load(options=""):
	text = example("edge").replace("pack-ports=1", f"pack-ports=1 {options}")
	run("edge", "nat64ctl load -", text)
	run("neighbour", "nat64ctl load -", text.replace("3400", "3500").replace(":34/", ":35/"))


def test_guide():
	run("nat", "nat64ctl load -", example("relay"))
	edges_load()
	assert "snat to 192.0.2.18:1024-1275" in run("edge", "nat64ctl check")
	run("edge", "nft -f -", example("nat").replace("1275", "1276"))
	assert "no source NAT on map0 keeps to" in run("edge", "nat64ctl check", status=4)
	for right, wrong in (("{ tcp, udp, icmp }", "tcp"), (f"snat to {SHARED}", "masquerade to ")):
		run("edge", "nft -f -", "flush ruleset\n" + example("nat").replace(right, wrong))
		assert "no source NAT on map0 keeps to" in run("edge", "nat64ctl check", status=4)
	repeated = example("edge").replace("=1", "=1 psid-length=8 psid=52")
	run("edge", "nat64ctl load -", repeated)
	assert "psid 52\n" in run("edge", "nat64ctl map lookup edge")
	assert "psid differs" in run("edge", "nat64ctl load -", repeated.replace("=52", "=53"), status=1)
	run("edge", "nat64ctl load -", example("edge").replace("pack-ports=1", ""))
	for ports, status in (("1025-1275", 4), ("2256-2260", 4), ("2256-2259", 0)):
		run("edge", "nft -f -", "flush ruleset\n" + example("nat").replace("1025-1275", ports))
		assert ("set pack-ports=1" in run("edge", "nat64ctl check", status=status)) == bool(status)
	run("edge", "nat64ctl load -", re.sub("end-user-prefix.*", "", example("edge")))
	assert "give its rule an end-user-prefix" in run("edge", "nat64ctl check", status=4)
	edges_load()
	for name in ("edge", "neighbour"):
		run(name, "nft -f -", "flush ruleset\n" + example("nat"))
	run("edge", f"ip route del {EDGE6}")
	assert "MAP address is not routed into map0" in run("edge", "nat64ctl check", status=4)
	run("edge", "ip route del default")
	assert "default route does not lead into map0" in run("edge", "nat64ctl check", status=4)
	edges_load()
	assert run("edge", "nat64ctl check") + run("nat", "nat64ctl check") == ""
	assert run("nat", "nat64ctl save") == "version 2\n" + example("relay")
	assert sorted(run("edge", "nat64ctl save --devices").splitlines()) == sorted(example("edge").splitlines())

	ranges = " ".join(f"{port}-{port + 3}" for port in PORTS[::4])
	customer = f"prefix 2001:db8:12:3400::/56\nipv6 {EDGE6}\nipv4 {SHARED}/32\npsid 52\nports {ranges}\n"
	assert run("nat", example("lookup")) == customer
	assert run("nat", "nat64ctl map lookup relay 2001:db8:12:3400::/56") == customer
	assert run("edge", "nat64ctl map lookup edge") == customer + "packed-ports 1024-1275\n"
	assert json.loads(run("edge", "nat64ctl --json map lookup edge"))["ports"] == 252
	assert json.loads(run("nat", "nat64ctl --json map list relay"))[0]["ea_bits"] == 16


def test_refused_files():
	rule = "map a 2001:db8::/40 192.0.2.0/24 16"
	instance = "instance a pool6=64:ff9b::/96"
	for words, *lines in (
		(":2: expected: map NAME", instance, "map a 2001:db8::/40 192.0.2.0/24"),
		(":2: invalid option 'offset=4'", instance, f"{rule} offset=4"),
		(":3: map: another rule has this IPv6 prefix", instance, rule, rule),
		(":2: map: a stateful instance", f"{instance} mode=stateful", rule),
		("needs a pool6", "instance a", rule),
		("both MAP rules and an EAMT", instance, rule, "eamt a 198.18.0.1 2001:db9::1"),
		("needs hooks=0", instance, f"{rule} end-user-prefix=2001:db8::/56"),
	):
		said = run("nat", "nat64ctl load -", "\n".join(lines), status=1)
		assert words in said, said
	assert "no customer edge has" in run("nat", f"nat64ctl map lookup relay {SHARED}#22", status=1)
	assert run("nat", "nat64ctl save") == "version 2\n" + example("relay")


def exchange(sender, listener, target):
	"""Returns the sender's endpoint as the listener sees it."""
	for size in (1, 1372, 1472, 9000):
		data = random.randbytes(size)
		seen = carried(sender, target, listener, data)
		assert carried(listener, seen, sender, data[::-1]) == target
	return seen


def transfer(source, namespace, address, target):
	with opened(namespace, socket.AF_INET, STREAM, bind=address) as listener, \
	     opened(source, socket.AF_INET, STREAM) as near:
		listener.listen()
		near.settimeout(120)
		near.connect(target)
		far, seen = listener.accept()
		far.settimeout(120)
		for sender, sink in ((near, far), (far, near)):
			data = random.randbytes(100000)
			threading.Thread(target=sender.sendall, args=(data,)).start()
			assert sink.makefile("rb").read(len(data)) == data
		far.close()
	return seen


def test_traffic():
	for size in (56, 4000):
		run("home", f"ping -n -c 1 -w 60 -s {size} {SERVER}")
	listener = udp("server", SERVER)
	seen = exchange(udp("home"), listener, listener.getsockname())
	assert seen[0] == SHARED and seen[1] in PORTS, seen
	seen = exchange(udp("neighbour"), listener, listener.getsockname())
	assert seen[0] == SHARED and seen[1] - 4 in PORTS, seen
	assert transfer("home", "server", (SERVER, 80), (SERVER, 80))[1] in PORTS
	assert transfer("server", "home", (HOME, 80), (SHARED, 1232))[0] == SERVER


def test_no_checksum():
	"""As IPsec through NAT sends. The stack fragments the datagram before the device sees it."""
	listener = udp("server", SERVER)
	for namespace in ("home", "neighbour"):
		sender = udp(namespace)
		sender.setsockopt(socket.SOL_SOCKET, SO_NO_CHECK, 1)
		for size in (1, 2001, 9000):
			carried(sender, listener.getsockname(), listener, random.randbytes(size))
		assert counter("edge", "udp_zero_fragment") == 0
	run("edge", "nat64ctl instance set edge amend-udp-checksum-zero=0")
	sender = udp("home")
	sender.setsockopt(socket.SOL_SOCKET, SO_NO_CHECK, 1)
	sender.sendto(bytes(2000), listener.getsockname())
	until(lambda: counter("edge", "udp_zero_fragment"))
	run("edge", "nat64ctl instance set edge amend-udp-checksum-zero=1")


def test_all_ports_serve():
	"""Netfilter tries only some ports of a range for each packet, so the last few need several."""
	run("edge", "sysctl -w net.netfilter.nf_conntrack_udp_timeout=3600")
	listener = udp("server", SERVER, 7000)  # no earlier flow holds a port towards this one
	listener.settimeout(1)
	senders, seen = [udp("home") for _ in PORTS[1:]], {}
	while len(seen) < len(senders):
		for number, sender in enumerate(senders):
			if number in seen:
				continue
			sender.sendto(bytes([number]), listener.getsockname())
			try:
				data, (_, port) = listener.recvfrom(1)
				seen[data[0]] = port
			except TimeoutError:
				continue
	assert sorted(seen.values()) == PORTS[1:], seen


def test_errors():
	for hops in (2, 3):
		assert "Time to live exceeded" in run("home", f"ping -n -c 1 -w 60 -t {hops} {SERVER}", status=1)
	run("home", "ip route flush cache")
	run("edge", "ip -6 route flush cache")
	assert "mtu = 1380" in run("home", f"ping -n -c 1 -w 60 -M do -s 1400 {SERVER}", status=1)
	listener, sender = udp("server", SERVER), udp("home")
	listener.connect(carried(sender, listener.getsockname(), listener, b"x"))
	sender.connect((SERVER, 9))
	for end in (sender, listener):
		end.send(b"x")
		try:
			end.recv(1)
			raise AssertionError("a closed port answered")
		except ConnectionRefusedError:
			end.close()


def test_foreign_ports():
	run("edge", f"ip address add {EDGE6} dev lo nodad")
	sender = opened("edge", socket.AF_INET6, DATAGRAM, bind=(EDGE6, 1236))
	sender.connect((SERVER6, 9))
	sender.send(b"x")
	try:
		sender.recv(1)
		raise AssertionError("the neighbour's port passed")
	except PermissionError:  # ICMPv6 type 1, code 5
		assert counter("nat", "map_source") == 1
	opened("edge", socket.AF_INET6, DATAGRAM, bind=(EDGE6, 1232)).sendto(b"x", ("2001:db8:ffff::c633:6402", 9))
	until(lambda: counter("nat", "scope"))
	assert "pool6 has one length" in run("nat", "nat64ctl check")
	assert "port that is not the customer's" in run("nat", "nat64ctl check")
	opened("client", socket.AF_INET6, DATAGRAM, bind=("2001:db8:100::1", 0)).sendto(b"x", (SERVER6, 9))
	until(lambda: counter("nat", "source_unmapped"))
	assert "a source outside its rules" in run("nat", "nat64ctl check")
	run("edge", f"ip address del {EDGE6} dev lo")
	udp("server").sendto(b"x", (SHARED, 22))
	until(lambda: counter("nat", "map_port") == 1)


def test_stray():
	"""The port 2256 is the edge's. Its packed form, 1028, is another customer's."""
	sent = counter("edge", "packets_46")
	switch = pathlib.Path("/sys/kernel/tracing/events/skb/kfree_skb/enable")
	switch.write_text("1")
	udp("server").sendto(b"x", (SHARED, 2256))
	until(lambda: counter("edge", "map_stray") or counter("edge", "packets_46") > sent)
	switch.write_text("0")
	drops = pathlib.Path("/sys/kernel/tracing/trace").read_text()
	assert re.search("protocol=2048 .* reason: NO_SOCKET", drops), drops
	assert 'osnc_nat64_map_stray_total{instance="edge"} 1\n' in run("edge", "nat64ctl stats --prometheus")
	assert counter("edge", "packets_46") == sent


def checksum(data):
	total = sum(struct.unpack(f"!{len(data) // 2}H", data)) % 0xffff
	return 0xffff - total


def test_fragments_out_of_order():
	listener, sender = udp("server", SERVER), udp("home")
	port = carried(sender, listener.getsockname(), listener, b"x")[1]
	data, addresses = random.randbytes(1600), socket.inet_aton(SERVER) + socket.inet_aton(SHARED)
	header = struct.pack("!HHH", listener.getsockname()[1], port, 1608)
	whole = header + struct.pack("!H", checksum(addresses + struct.pack("!HH", 17, 1608) + header + data)) + data
	raw = opened("server", socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
	for identification, word, piece in ((8, 100, whole[800:]), (7, 100, whole[800:]), (7, 0x2000, whole[:800])):
		raw.sendto(struct.pack("!BBHHHBBH", 0x45, 0, 0, identification, word, 64, 17, 0) + addresses + piece, (SHARED, 0))
	assert sender.recv(2000) == data
	until(lambda: counter("nat", "fragment_unknown"))


def test_fragments_beside_a_flood():
	"""Another customer gets 2000 datagrams without their last fragments."""
	listener, sender = udp("server", SERVER), udp("home")
	seen = carried(sender, listener.getsockname(), listener, b"x")
	raw = opened("server", socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
	rest = socket.inet_aton(SERVER) + socket.inet_aton("192.0.2.77") + struct.pack("!HHHH", 53, 4000, 2000, 1)
	ttl = 2  # that customer is absent, and packets that circle would overflow the backlog of a slow CPU
	for number in range(1, 2001):
		raw.sendto(struct.pack("!BBHHHBBH", 0x45, 0, 0, number, 0x2000, ttl, 17, 0) + rest, ("192.0.2.77", 0))
		if number % 100 == 0:
			listener.sendto(bytes(2000), seen)
			assert len(sender.recv(3000)) == 2000
	assert counter("nat", "fragment_limit") == 0
	assert counter("nat", "datagrams_evicted") < 20


def test_between_edges(port, through_relay):
	run("neighbour", f"nft add rule ip nat prerouting udp dport 1024 dnat to {HOME}:{port}")
	before = counter("nat", "packets_64")
	seen = exchange(udp("home"), udp("neighbour", HOME, port), (SHARED, 1236))
	assert seen[0] == SHARED and seen[1] in PORTS, seen
	assert (counter("nat", "packets_64") > before) == through_relay


def test_new_prefix():
	"""A socket that keeps sending follows the edge to its new address."""
	listener, sender = udp("server", SERVER), udp("home")
	assert carried(sender, listener.getsockname(), listener, b"old")[0] == SHARED
	for old, new in (("12", "13"), ("13", "12")):
		address = f"192.0.2.{int(new, 16)}"
		run("edge", "nat64ctl load -", example("edge").replace(":12:", f":{new}:").replace(":212:", f":2{new}:"))
		run("edge", "nft -f -", "flush ruleset\n" + example("nat").replace(SHARED, address))
		assert carried(sender, listener.getsockname(), listener, old.encode())[0] == address


def test_many_rules():
	text = example("relay")
	text += "".join(f"map relay 2001:db9:{i:x}::/48 10.{i // 256}.{i % 256}.0/24 16\n" for i in range(1, 300))
	run("nat", "nat64ctl load -", text)
	assert run("nat", "nat64ctl save") == "version 2\n" + text
	run("nat", "nat64ctl map remove relay 2001:db9:1::/48")
	assert len(run("nat", "nat64ctl map list relay").splitlines()) == 299
	assert "no rule has" in run("nat", "nat64ctl map remove relay 2001:db9:1::/48", status=1)


def main():
	test_guide()
	test_refused_files()
	test_stray()
	test_traffic()
	test_errors()
	test_no_checksum()
	test_foreign_ports()
	# The last stateful instance must leave the fragments of MAP-T alone.
	run("nat", "nat64ctl instance add other mode=stateful pool6=64:ff9b::/96")
	run("nat", "nat64ctl instance remove other")
	test_fragments_out_of_order()
	test_fragments_beside_a_flood()
	test_between_edges(5000, through_relay=True)
	test_new_prefix()
	test_many_rules()
	run("nat", "nft add table inet filter { chain forward { type filter hook forward priority 0 ; } ; }")
	test_traffic()
	test_between_edges(5000, through_relay=True)
	edges_load("mesh=1")
	test_between_edges(5000, through_relay=False)
	test_all_ports_serve()
	run("nat", "nat64ctl load /dev/null")


if __name__ == "__main__":
	main()
