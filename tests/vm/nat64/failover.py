#!/usr/bin/env -S PYTHONPATH=tests/lib /usr/bin/python3 -B
# SPDX-License-Identifier: GPL-2.0-or-later
"""The fail-over scenario. usage: failover.py NAT64CTL"""
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

from osnc.vm.netns import inside, opened

NAT64CTL = sys.argv[1]
SERVER4 = "198.51.100.2"
SERVER6 = "2001:db8:64::" + SERVER4
SESSIONS = 10000
PATIENCE = 300
GUIDE = Path("Documentation/guide/nat64-failover.md").read_text()


def example(name, guide=GUIDE):
	return re.search(f"<!-- example: {name} -->\n```\\w*\n(.*?)```", guide, re.S).group(1)


def command(namespace, *words):
	return ["nsenter", f"--net=/run/netns/{namespace}", *words]


def run(namespace, *words, text=None, check=True):
	return subprocess.run(command(namespace, *words), input=text, stdout=subprocess.PIPE, text=True, check=check).stdout


def ip(namespace, *lines):
	run(namespace, "ip", "-b", "-", text="\n".join(lines) + "\n")


def until(what, condition):
	deadline = time.monotonic() + PATIENCE
	while not condition():
		assert time.monotonic() < deadline, f"timed out: {what}"
		time.sleep(0.3)
	print(f"{time.monotonic():.0f} s: {what}", flush=True)


class Router:
	def __init__(self, role, number):
		self.role = role
		self.daemon = self.keepalived = None
		self.socket = f"/run/{role}.sock"
		for device, bridge in (("n6", "inside"), ("n4", "outside"), ("sync0", "between")):
			ip("switch", f"link add {role}-{device} up master {bridge} type veth peer name {device} netns {role}")
		ip(role, "link set n6 up", "link set n4 up", "link set sync0 up",
		   f"address add 2001:db8:1::{9 + number:x}/64 dev n6",
		   f"address add 198.51.100.{10 + number}/24 dev n4", f"address add 10.64.0.{number}/24 dev sync0",
		   f"address add fe80::{number}/64 dev sync0")
		run(role, "sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1")
		office = Path("Documentation/guide/nat64.md").read_text()
		run(role, "sh", "-ec", example("firewall", office) + example("firewall"))

	def ctl(self, *words, **options):
		return run(self.role, NAT64CTL, *words, **options)

	def start_sync(self, *options, address=None):
		address = address or example("default").strip().split("=")[1]
		self.daemon = subprocess.Popen(
			command(self.role, NAT64CTL, "sync", "--socket", self.socket, *options, "lan", address))

	def stop_sync(self):
		self.daemon.terminate()
		assert self.daemon.wait() == 0

	def load(self):
		self.ctl("load", "-", text=example("nat64.conf").replace("first", self.role))
		self.ctl("instance", "set", "lan", "lifetime-udp=3600")  # outlasts the test on a slow machine

	def start_keepalived(self):
		for stale in Path("/run").glob(f"{self.role}*.pid"):
			stale.unlink()
		self.keepalived = subprocess.Popen(
			command(self.role, "keepalived", "--dont-fork", "--vrrp", "--no-syslog", "--use-file=/run/keepalived.conf",
				f"--pid=/run/{self.role}.pid", f"--vrrp_pid=/run/{self.role}-vrrp.pid"), start_new_session=True)

	def links(self, state):
		ip("switch", *(f"link set {self.role}-{device} {state}" for device in ("n6", "n4", "sync0")))

	def kill(self):
		"""A power failure: the router says no goodbye and keeps no state."""
		os.killpg(self.keepalived.pid, signal.SIGSTOP)
		self.links("down")
		os.killpg(self.keepalived.pid, signal.SIGKILL)
		self.daemon.kill()
		self.keepalived.wait()
		self.daemon.wait()
		self.ctl("load", "/dev/null")
		ip(self.role, "address del 198.51.100.1/24 dev n4", "address del 2001:db8:1::1/64 dev n6",
		   "address del fe80::1/64 dev n6")

	def status(self):
		return json.loads(self.ctl("sync", "--socket", self.socket, "--status", "--json", "lan", check=False) or "{}")

	def active(self):
		return "198.51.100.1/" in run(self.role, "ip", "-4", "address", "show", "n4")

	def listing(self, kind, words):
		return {tuple(line.split()[:words]) for line in self.ctl(kind, "list", "lan").splitlines()}


class Transfer:
	"""A TCP connection on which one side sends numbered chunks, and the other checks them."""

	def __init__(self, listener, download):
		self.client = opened("client", socket.AF_INET6, socket.SOCK_STREAM)
		self.client.settimeout(PATIENCE)
		self.client.connect((SERVER6, listener.getsockname()[1]))
		self.server = listener.accept()[0]
		self.sender, self.receiver = (self.server, self.client) if download else (self.client, self.server)
		self.server.settimeout(PATIENCE)
		self.chunks, self.error = 0, None

	def step(self):
		chunk = self.chunks.to_bytes(4, "big") * 2000
		self.sender.sendall(chunk)
		received = b""
		while len(received) < len(chunk):
			more = self.receiver.recv(len(chunk))
			assert more, "closed"
			received += more
		assert received == chunk
		self.chunks += 1

	def loop(self):
		try:
			while True:
				self.step()
				time.sleep(0.2)
		except (OSError, AssertionError) as error:
			self.error = error


def progress(what, transfers):
	goals = [transfer.chunks + 3 for transfer in transfers]

	def reached():
		assert not any(transfer.error for transfer in transfers), [transfer.error for transfer in transfers]
		return all(transfer.chunks >= goal for transfer, goal in zip(transfers, goals))

	until(what, reached)


def keepalived_conf():
	"""The guide's file. On the debug kernel the two routers' checks alone would fill the CPU, so timers are longer."""
	text = example("keepalived.conf")
	if "-osnc-debug-" not in os.uname().release:
		return text
	text = text.replace("interval 2\n", "interval 30\n").replace("timeout 10\n", "timeout 120\n")
	return text.replace("nopreempt\n", "nopreempt\n    advert_int 10\n")


def build_network():
	for name in ("switch", "client", "server", "first", "second"):
		subprocess.run(["ip", "netns", "add", name], check=True)
		run(name, "sysctl", "-qw", "net.ipv6.conf.all.accept_dad=0", "net.ipv6.conf.default.accept_dad=0")
	ip("switch", *(f"link add {name} up type bridge mcast_snooping 0" for name in ("inside", "outside", "between")),
	   "link add client up master inside type veth peer name c6 netns client",
	   "link add server up master outside type veth peer name s4 netns server")
	ip("client", "link set c6 up", "address add 2001:db8:1::2/64 dev c6", "route add ::/0 via 2001:db8:1::1")
	ip("server", "link set s4 up", f"address add {SERVER4}/24 dev s4", "route add 192.0.2.16/30 via 198.51.100.1")
	shutil.copy(NAT64CTL, "/usr/sbin")
	Path("/run/keepalived.conf").write_text(keepalived_conf())
	subprocess.run(["sh", "-ec", example("key")], check=True)
	return Router("first", 1), Router("second", 2)


def open_sessions(server, ports):
	"""One UDP session per client port. Returns the last client socket and its endpoint in the pool."""
	target = (SERVER6, server.getsockname()[1])
	with inside("client"):
		for port in ports:
			client = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
			client.bind(("::", port))
			client.sendto(b"request", target)
			seen = server.recvfrom(100)[1]
	client.settimeout(PATIENCE)
	return client, seen


def synchronized(what, *routers):
	until(what, lambda: all(router.status().get("state") == "synchronized" for router in routers))
	until("the same sessions", lambda: routers[0].listing("session", 4) == routers[1].listing("session", 4))


def stopped_translator(active, standby, transfers):
	"""The routers reconnect by link-local addresses. Then the active one loses its instance, but not its links."""
	standby.links("up")
	standby.load()
	active.stop_sync()
	for router in (active, standby):
		router.start_sync(address="[fe80::1%sync0]:6464")
	synchronized("connected by link-local addresses", active, standby)
	standby.start_keepalived()
	active.ctl("load", "/dev/null")
	until("the addresses have moved", lambda: standby.active() and not active.active())
	progress("transfers survive a stopped translator", transfers)


def main():
	first, second = build_network()
	first.load()
	second.load()
	first.start_keepalived()
	first.start_sync("--buffer", "64")
	Path("/run/wrong.key").write_text("0" * 64)
	Path("/run/wrong.key").chmod(0o600)
	second.start_sync("--key", "/run/wrong.key")
	until("a wrong key is refused", lambda: "authentication failed" in first.status().get("detail", ""))
	assert first.status()["bulks_sent"] == 0
	second.stop_sync()
	second.start_sync()
	until("the first router is active", first.active)
	second.start_keepalived()
	synchronized("connected", first, second)

	# The daemon misses most of the first thousand sessions.
	server = opened("server", socket.AF_INET, socket.SOCK_DGRAM, bind=(SERVER4, 7))
	open_sessions(server, [9999])
	until("a session is copied", lambda: second.listing("session", 4))
	first.daemon.send_signal(signal.SIGSTOP)
	open_sessions(server, range(10000, 11000))
	first.daemon.send_signal(signal.SIGCONT)
	client, mapped = open_sessions(server, range(11000, 10000 + SESSIONS))
	synchronized("resynchronized after an overrun", first, second)
	# On a slow machine the connection times out first, which also leads to a bulk transfer.
	assert first.status()["bulks_sent"] > 1, first.status()
	print(first.status())

	listener = opened("server", socket.AF_INET, socket.SOCK_STREAM, bind=(SERVER4, 80))
	listener.listen()
	idle, *transfers = (Transfer(listener, number % 2) for number in range(5))
	for transfer in transfers:
		threading.Thread(target=transfer.loop, daemon=True).start()
	progress("transfers run", transfers)
	until("the standby has them",
	      lambda: sum(row[0] == "tcp" and row[4] == "established" for row in second.listing("session", 5)) == 5)
	assert len(second.listing("session", 4)) > SESSIONS
	assert not second.active()
	old_blocks = {row[1] for row in first.listing("block", 2)}

	first.kill()
	progress("transfers survive the first router", transfers)
	server.sendto(b"reply", mapped)
	assert client.recv(100) == b"reply"
	address, port = open_sessions(server, [9998])[1]
	assert f"{address}#{port - port % 128}" not in old_blocks, "a port from the first router's half"

	first.links("up")
	first.load()
	first.start_sync()
	synchronized("the first router has restarted", first, second)
	first.start_keepalived()
	second.kill()
	progress("transfers survive the second router", transfers)
	idle.step()
	assert first.status()["conflicts"] == first.status()["rejected"] == 0, first.status()
	until("the lag grows without a peer", lambda: first.status()["lag_seconds"] > 2)
	stopped_translator(first, second, transfers)
	print("failover: done")


main()
