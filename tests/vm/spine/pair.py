# SPDX-License-Identifier: GPL-2.0-or-later
"""An arm64 card and an amd64 host in two VMs, set up by the lines of the card's guide. The caller is the client.

	client --- p0 [card] pf0hpf --- eth0 [host]

Unix datagram sockets are the cables. Everything must be built: see tools/lab spine-card.
"""
import contextlib
import os
import pathlib
import re
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
from typing import Callable, Iterable, Iterator, Sequence

GUIDE = pathlib.Path("Documentation/guide/spine-card.md")
SETUP_ENDS = "\n## Cache\n"
BLOCK = re.compile(r"^```(\w+) ?(\S*)\n(.*?)^```$", re.M | re.S)
HOST, CLIENT = "192.0.2.1", "192.0.2.2"
HOST_MAC, CLIENT_MAC = "02:00:00:00:00:01", "02:00:00:00:00:02"
FILTER_PORT, CACHE_PORT = 5000, 11211
RATE = 1000  # packets per second: a host whose instructions are counted cannot take much more
WINDOW = 32  # requests in flight: a slow host must not overflow its socket
HOT_KEYS, KEYS = 100, 4000
SECONDS = 900  # for a VM's whole life
SCRIPT_SECONDS = 180 * float(os.environ.get("OSNC_TIME_SCALE", "1"))
END = "-- the script has ended --"


def until(what: str, condition: Callable[[], bool]) -> None:
	deadline = time.monotonic() + 120
	while not condition():
		if time.monotonic() > deadline:
			sys.exit(f"waited in vain for {what}")
		time.sleep(0.005)


def item(key: int) -> bytes:
	return b"%0100d" % key


class Machine:
	"""A VM with one shell."""

	def __init__(self, work: str, name: str, options: Sequence[str], cables: Sequence[tuple[str, str, str]]) -> None:
		"""Each cable has the names of its near and far end, and the port's MAC address."""
		self.name = name
		self.listener = socket.create_server(f"{work}/{name}.shell", family=socket.AF_UNIX)
		self.listener.settimeout(SECONDS)
		qemu = ["-chardev", f"socket,id=shell,path={work}/{name}.shell", "-device", "virtserialport,chardev=shell,nr=5"]
		for near, far, mac in cables:
			ends = f"local.type=unix,local.path={work}/{near},remote.type=unix,remote.path={work}/{far}"
			qemu += ["-netdev", f"dgram,id={near},{ends}", "-device", f"virtio-net-pci,netdev={near},mac={mac},romfile="]
		self.process = subprocess.Popen([
			"tests/vm/runvm", *options, f"--timeout={SECONDS}", f"--boot-timeout={SECONDS}", f"--share={work}/share",
			"--append=ipv6.disable=1", "--allow=XDP request [0-9]+ queues but max is",
			*(f"--qemu={word}" for word in qemu),
			"--", "bash", "-c", "exec bash <>/dev/vport0p5 >&0"], stdin=subprocess.DEVNULL)

	def start(self, script: str) -> None:
		connection = self.listener.accept()[0]
		connection.settimeout(SCRIPT_SECONDS)
		self.shell = connection.makefile("rw")
		self.send(f". tests/vm/spine/card.sh\nmodprobe virtio_net\n{script}\ntop=$PWD\ncd $OSNC_SHARE")

	def send(self, script: str) -> None:
		self.script = script
		self.shell.write(f"{script}\necho '{END}'\n")
		self.shell.flush()

	def receive(self) -> str:
		said = ""
		for line in self.shell:
			if line == END + "\n":
				return said
			said += line
		sys.exit(f"{said}the {self.name} failed in:\n{self.script}")

	def run(self, script: str) -> str:
		self.send(script)
		return self.receive()

	def stop(self) -> None:
		self.send("exit 0")
		if self.process.wait():
			sys.exit(f"the {self.name} did not end cleanly")


class Client:
	def __init__(self, work: str) -> None:
		self.cable = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
		self.cable.bind(f"{work}/wire")
		self.far = f"{work}/p0"
		self.replies = 0  # of the cache, with the right item
		self.cold = HOT_KEYS
		self.rate: float = RATE
		threading.Thread(target=self.listen, daemon=True).start()

	def listen(self) -> None:
		while True:
			found = re.search(rb"VALUE key(\d+) 0 100\r\n(\d+)\r\nEND\r\n", self.cable.recv(2000))
			self.replies += bool(found and found[2] == item(int(found[1])))

	def send(self, port: int, payloads: Iterable[bytes]) -> None:
		"""At the client's rate; a sender that has fallen behind does not catch up with a burst."""
		ethernet = bytes.fromhex((HOST_MAC + CLIENT_MAC).replace(":", "")) + b"\x08\0"
		addresses = socket.inet_aton(CLIENT) + socket.inet_aton(HOST)
		due = time.monotonic()
		for payload in payloads:
			ip = struct.pack("!HHIBB", 0x4500, 28 + len(payload), 0, 64, socket.IPPROTO_UDP)
			checksum = struct.pack("!H", -int.from_bytes(ip + addresses, "big") % 0xffff)
			udp = struct.pack("!4H", 4000, port, 8 + len(payload), 0)
			self.cable.sendto(ethernet + ip + checksum + addresses + udp + payload, self.far)
			due = max(due + 1 / self.rate, time.monotonic())
			time.sleep(max(due - time.monotonic(), 0))

	def flood(self, count: int) -> None:
		"""The guide's filter passes one datagram in a hundred, and the last."""
		self.send(FILTER_PORT, [(b"-" if number % 100 else b"+").ljust(22) for number in range(1, count + 1)])

	def get(self, keys: Sequence[int]) -> None:
		def requests() -> Iterator[bytes]:
			for sent, key in enumerate(keys):
				until("the cache's replies", lambda: self.replies + WINDOW > first + sent)
				yield b"\0\1\0\0\0\1\0\0get key%05d\r\n" % key

		first = self.replies
		self.send(CACHE_PORT, requests())
		until("the cache's replies", lambda: self.replies >= first + len(keys))

	def ask(self, count: int) -> None:
		"""Nine requests in ten are for the hot keys, and the tenth for a key that was never asked for."""
		keys = [number % HOT_KEYS if number % 10 else self.cold + number // 10 for number in range(count)]
		self.cold += count // 10
		self.get(keys)


class Pair:
	def __init__(self, work: str, card: Machine, host: Machine, client: Client) -> None:
		self.work, self.card, self.host, self.client = work, card, host, client

	def set_up(self, module: str) -> None:
		self.card.start(
			"spine_install build/arm64/spine.ko build/arm64/bin; sshd_install\n"
			"ip link set eth0 name p0; ip link set eth1 name pf0hpf")
		self.host.start(
			f"spine_install {module} build/default/bin; ip address add {HOST}/24 dev eth0; ip link set eth0 up\n"
			f"ip neighbour add {CLIENT} lladdr {CLIENT_MAC} dev eth0")
		guide, share = GUIDE.read_text(), pathlib.Path(self.work, "share")
		source = next(text for _, name, text in BLOCK.findall(guide) if name == "filter.bpf.c")
		subprocess.run(
			["clang", "-O2", "-g", "-target", "bpf", "-Ibpf/include", "-Ikmod/include/uapi", "-xc", "-", "-c",
			 f"-I/usr/include/{os.uname().machine}-linux-gnu", "-o", share / "filter.bpf.o"],
			input=source.replace("<spine/", "<"), text=True, check=True)
		items = (b"set key%05d 0 0 100 noreply\r\n%s\r\n" % (key, item(key)) for key in range(KEYS))
		(share / "items").write_bytes(b"".join(items) + b"version\r\n")
		self.card.receive()
		self.host.receive()
		for kind, name, text in BLOCK.findall(guide[:guide.index(SETUP_ENDS)]):
			if kind == "sh":
				{"card": self.card, "host": self.host}[name].run(text)

	def app_start(self, arguments: str) -> None:
		self.host.run(
			f": >/run/app; spine-app {arguments} >/run/app 2>&1 & app=$!\n"
			"until grep -q ready /run/app; do kill -0 $app || fail \"$(</run/app)\"; sleep 0.1; done")

	def sink_start(self, count: int) -> None:
		self.app_start(f"lrp --socket --quiet --count {count} {HOST}:{FILTER_PORT}")

	def sink_wait(self) -> None:
		self.host.run("wait $app")

	def memcached_start(self) -> None:
		self.host.run(
			"memcached -u root -t 1 -l 127.0.0.1 -p 11311 & memcached=$!\n"
			"wait_for 120 eval 'exec 6<>/dev/tcp/127.0.0.1/11311' 2>/dev/null; cat items >&6; read -r _ <&6")

	def memcached_stop(self) -> None:
		self.host.run("kill $memcached; wait $memcached")

	def cache_start(self, mode: str) -> None:
		"""Returns when the hot keys have been asked for, and their replies have reached the extension."""
		self.app_start(f"cache {mode} --memcached 127.0.0.1:11311 --ttl 3600 {HOST}:{CACHE_PORT}")
		self.client.cold = HOT_KEYS
		for _ in range(3):
			self.client.get(range(HOT_KEYS))

	def app_stop(self) -> None:
		self.host.run("kill $app; wait $app")

	def host_counts(self) -> tuple[int, int]:
		"""The frames that the host has received, and the interrupts of its network device."""
		frames, interrupts = self.host.run(
			"cat /sys/class/net/eth0/statistics/rx_packets\n"
			"awk '/virtio[0-9]+-(in|out)put/ { sum += $2 } END { print sum }' /proc/interrupts").split()
		return int(frames), int(interrupts)


@contextlib.contextmanager
def pair_boot(version: str, host_options: Callable[[str], Sequence[str]] = lambda work: ()) -> Iterator[Pair]:
	"""version: the host's kernel. host_options gets the directory for sockets, and returns options of runvm."""
	with tempfile.TemporaryDirectory(prefix="pair.") as work, contextlib.ExitStack() as stack:
		os.mkdir(f"{work}/share")
		client = Client(work)
		ports = (("p0", "wire", "02:00:00:00:01:00"), ("pf0hpf", "eth0", "02:00:00:00:01:01"))
		machines = []
		for name, options, cables in (
			("card", ["--kernel=arm64"], ports),
			("host", [f"--kernel={version}", *host_options(work)], (("eth0", "pf0hpf", HOST_MAC),)),
		):
			machines.append(Machine(work, name, options, cables))
			stack.callback(machines[-1].process.wait)
			stack.callback(machines[-1].process.terminate)
		pair = Pair(work, machines[0], machines[1], client)
		pair.set_up(f"build/modules/{version}/spine.ko")
		yield pair
		pair.host.stop()
		pair.card.stop()
