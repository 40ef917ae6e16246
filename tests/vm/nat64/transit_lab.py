# SPDX-License-Identifier: GPL-2.0-or-later
"""The hosts, rules and probes that the tests of transit.py share."""
import os
import re
import socket
import struct
import subprocess
import sys
import time
import traceback

from osnc.vm.netns import inside, opened

NAT64CTL = sys.argv[1]
POOL6, POOL4, UPLINK, SERVER, PRINTER = "2001:db8:64::", "198.19.64.64", "198.51.100.1", "203.0.113.5", "192.168.1.50"
HOST6, WELL_KNOWN, BOTH = "2001:db8:1::2", "64:ff9b::", ("", POOL6)
POOL4_PREFIX, ROUTED_POOL = "198.19.64.0/18", "203.0.113.16/30"
STREAM, DATAGRAM = socket.SOCK_STREAM, socket.SOCK_DGRAM
with open("tools/nat64ctl/nat64.conf", encoding="utf-8") as shipped:
	LITERAL = shipped.read()
SHIPPED = LITERAL.replace(WELL_KNOWN, POOL6)
PORT_BLOCKS = f"instance lan mode=stateful pool6={POOL6}/96\npool4 lan {POOL4}/29\n"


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


def forward_port():
	"""Restarts with the uplink's UDP port 7000 forwarded to an IPv6 server, and returns that server."""
	restart(SHIPPED + f"bib lan udp {HOST6}#7000 {POOL4}#7000\n")
	rules(prerouting=f"udp dport 7000 dnat to {POOL4}", forward=f"ip6 daddr {HOST6} udp dport 7000 accept")
	return endpoint("client", HOST6, 7000)


def forge(namespace, source, target):
	header = struct.pack("!BBHIBBH", 0x45, 0, 0, 0, 64, 17, 0) + socket.inet_aton(source[0]) + socket.inet_aton(target[0])
	with opened(namespace, socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW) as raw:
		raw.sendto(header + struct.pack("!HHHH", source[1], target[1], 14, 0) + b"forged", target)


def named(said):
	"""The comments of the rules whose handles check has printed."""
	listed = run("nft -a list ruleset")
	handles = re.findall(r"the rule (\w+ \w+) \w+ handle (\d+)", said)
	return sorted(re.search(rf'table {table} .*?comment "(\w+)" # handle {handle}\n', listed, re.S)[1]
		      for table, handle in handles)


def main(names):
	"""Runs the functions test_* of a dictionary: all, or those that the variable OSNC_CASES matches."""
	failed = False
	run("nat64ctl load -", SHIPPED)
	for name, test in list(names.items()):
		if not name.startswith("test_") or not re.search(os.environ.get("OSNC_CASES", ""), name):
			continue
		print(f"---- {name}, at {time.monotonic():.0f} s", flush=True)
		try:
			test()
		except (AssertionError, OSError):
			traceback.print_exc()
			print(run("nat64ctl stats"), flush=True)
			failed = True
	sys.exit(failed)
