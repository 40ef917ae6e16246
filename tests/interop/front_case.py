# SPDX-License-Identifier: GPL-2.0-or-later
"""The base of the tests of the confined processes."""
import contextlib
import os
import pathlib
import re
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import unittest

from osnc import BIN, TOP
from osnc.node import DOMAIN, PASSWORD, Node, program_copy
from osnc.wait import LIMIT, wait_for

ANNA, BEN, SITE = (f"{name}@{DOMAIN}" for name in ("anna", "ben", "site"))
LARGE = b"Subject: large\r\n\r\n" + b"".join(b"%0900d\r\n" % number for number in range(700))


def enumeration(path, name):
	"""Returns {member: number}."""
	text = re.sub(r"(?s)/\*.*?\*/", "", pathlib.Path(TOP, "porcupined", path).read_text(encoding="ascii"))
	members = re.findall(r"\w+", re.search(rf"enum {name} {{([^}}]*)", text)[1])
	return {member: number for number, member in enumerate(members)}


def memory_find(pid, secrets):
	"""Returns the names of those that the process has."""
	found = set()
	with open(f"/proc/{pid}/maps", encoding="utf-8") as maps, open(f"/proc/{pid}/mem", "rb", 0) as memory:
		for start, end in re.findall(r"(?m)^(\w+)-(\w+) r(?!.* /usr/lib)", maps.read()):
			with contextlib.suppress(OSError, OverflowError):
				memory.seek(int(start, 16))
				data = memory.read(min(int(end, 16) - int(start, 16), 64 << 20))
				found |= {name for name, secret in secrets.items() if secret in data}
	return found


def text(value):
	data = value if isinstance(value, bytes) else value.encode() + b"\0"
	return struct.pack("=I", len(data)) + data


def openssl(*words):
	return subprocess.run(["openssl", *words], stdin=subprocess.DEVNULL, check=True, capture_output=True).stdout


class FrontCase(unittest.TestCase):
	KIND = "inbound"

	def setUp(self):
		self.directory = self.enterContext(tempfile.TemporaryDirectory())
		self.node = Node(self.directory, "n1", {"tls.certificate": f"{self.directory}/certificate",
							"tls.key": f"{self.directory}/key"})
		self.addCleanup(self.node.kill)

	def start(self):
		self.node.start()
		self.node.ask("domain.add", domain=DOMAIN)
		for address in ANNA, BEN, SITE:
			self.node.ask("user.add", address=address, password=PASSWORD)

	def programs_copy(self):
		"""Returns the path of the front."""
		os.mkdir(f"{self.directory}/bin")
		self.node.program = program_copy(self.node.program, f"{self.directory}/bin")
		return self.node.program + "-front"

	def faults_add(self):
		"""The fronts get the flaws of tests/fault/faulty_front.c."""
		shutil.copy(os.path.join(BIN, "faulty-front"), self.programs_copy())

	def cgroups_replace(self, tree):
		"""The node sees that directory as its cgroups, and the file "own" in it as its own place there."""
		script = 'mount --bind "$0" /sys/fs/cgroup && mount --bind "$0/own" /proc/$$/cgroup && exec "$@"'
		self.node.wrapper = ["unshare", "--mount", *(["--map-root-user"] if os.geteuid() else []), "sh", "-c", script, tree]

	def front(self):
		return next(each for each in self.node.ask("status")["processes"] if each["name"] == self.KIND)

	def successor_await(self, pid):
		return wait_for("another front", lambda: (now := self.front()["pid"]) != pid and now, interval=0.01)


class HostileCase(FrontCase):
	"""Its fronts are tests/fault/hostile_front.c."""
	REQUESTS = enumeration("link/link.h", "link_request")
	PORT = "smtp"

	def capture(self, honest=()):
		"""The console serves the metrics, so it stays honest unless it is the subject."""
		program = self.programs_copy()
		self.node.has_hostile_front = True
		for kind in {*honest, "console"} - {self.KIND}:
			shutil.copy(program, f"{program}-{kind}")
		shutil.copy(os.path.join(BIN, "hostile-front"), program)

	def attempt(self, *words):
		with socket.create_connection(("127.0.0.1", self.node.ports[self.PORT]), LIMIT) as client:
			client.sendall(" ".join(map(str, words)).encode() + b" \n"[len(words) > 1:])
			return client.recv(4096).decode()

	def request(self, name, payload):
		return self.attempt("request", self.REQUESTS.get(name, name), payload.hex())

	def answer(self, *words):
		result, _, data = self.attempt(*words).partition(" ")
		return result, bytes.fromhex(data)

	def ask(self, name, payload):
		return self.answer("ask", self.REQUESTS[name], payload.hex())

	def check(self, result, *words):
		with self.subTest(words):
			self.assertEqual(self.attempt(*words), result)


def main():
	if os.geteuid() or os.environ.get("OSNC_VARIANT", "default") != "default":
		print("needs root to read the processes' memory, and a build without a sanitizer")
		sys.exit(77)
	unittest.main()
