# SPDX-License-Identifier: GPL-2.0-or-later
"""A porcupined of a test's own, with TLS, and its mailboxes read back. All of it is in one folder."""
import os
import poplib
import re
import signal
import socket
import ssl
import subprocess
import time

from osnc import BIN as BUILD, Failure
from osnc.cluster import Cluster
from osnc.node import Endpoint
from osnc.ports import ports_allocate as free_ports
from osnc.wait import SCALE

DOMAIN = "interop.example"
REMOTE = os.environ.get("OSNC_REMOTE") == "1"  # the server is a cluster's member without any replica: see remote.test

CONFIG = """
user = "";
hostname = "mx.{domain}";
smtp = {{ listen = [ "{address}:{smtp}" ]; message_size = "{message_size}"; timeout = "30s"; }};
submission = {{ listen = [ "127.0.0.1:{submission}" ]; plaintext_on_loopback = {plaintext}; }};
submissions = {{ listen = [ "127.0.0.1:{submissions}" ]; }};
lmtp = {{ listen = [ "127.0.0.1:{lmtp}" ]; }};
pop3 = {{ listen = [ "127.0.0.1:{pop3}" ]; plaintext_on_loopback = {plaintext}; timeout = "{timeout}"; }};
pop3s = {{ listen = [ "127.0.0.1:{pop3s}" ]; }};
imap = {{ listen = [ "127.0.0.1:{imap}" ]; plaintext_on_loopback = {plaintext}; timeout = "{timeout}"; }};
imaps = {{ listen = [ "127.0.0.1:{imaps}" ]; }};
tls = {{ certificate = "{folder}/certificate.pem"; key = "{folder}/key.pem"; }};
metrics = {{ listen = ""; }};
control = {{ path = "{folder}/control"; }};
auth = {{ yescrypt_cost = 1; }};
store = {{ path = "{folder}/store"; segment_size = "64M"; reserve = "1M"; }};
{more}
"""


TRACER = re.compile(r"^==\d+==LeakSanitizer has encountered a fatal error", re.M)


def untrusting():
	"""TLS that takes any certificate: the node's is self-signed."""
	context = ssl.create_default_context()
	context.check_hostname = False
	context.verify_mode = ssl.CERT_NONE
	return context


class Server:
	def __init__(self, folder, people=("anna", "bert"), message_size="20M", plaintext=True, timeout="10m", more="", build=BUILD, change=(),
		     domain=DOMAIN, address="127.0.0.1", port=None):
		self.folder = folder
		self.build = build
		self.ports = free_ports(("smtp", "lmtp", "pop3", "pop3s", "imap", "imaps", "submission", "submissions"))
		self.address = address
		if port:
			self.ports["smtp"] = port
		self.passwords = {f"{person}@{domain}": f"secret of {person}" for person in people}
		self.process = None
		config = os.path.join(folder, "config")
		template = CONFIG
		if REMOTE:
			template += 'cluster = {{ listen = "127.0.0.1:{cluster}"; name = "front"; replicas = 1; shards_per_node = 2; timeout = "60s"; }};\n'
			self.ports.update(free_ports(("cluster",)))
		self.backs = None
		for old, new in change:
			template = template.replace(old, new)
		with open(config, "w", encoding="ascii") as file:
			file.write(template.format(domain=domain, address=address, folder=folder, message_size=message_size, plaintext=str(plaintext).lower(),
						 timeout=timeout, more=more, **self.ports))
		self.start()
		try:
			if REMOTE:
				self.drain(message_size)
			self.ask("domain", "add", domain)
			for address, password in self.passwords.items():
				self.ask("user", "add", address, text=password + "\n")
		except BaseException:
			self.kill()
			if self.backs:
				self.backs.close()
			raise

	def drain(self, message_size):
		"""Founds a cluster, and moves all its shards to another node."""
		self.backs = Cluster(self.folder, 1, {"cluster.replicas": 1, "cluster.shards_per_node": 2, "cluster.timeout": "60s", "loops": 1,
						      "smtp.message_size": message_size, "store.reserve": "1M"})
		back, front = self.backs.nodes[0], Endpoint("front", self.ports, os.path.join(self.folder, "control"))
		back.start()
		self.ask("cluster", "init")
		back.ctl("cluster", "join", f"127.0.0.1:{self.ports['cluster']}", self.ask("cluster", "token").strip())
		self.backs.wait("two nodes", lambda: len(front.status().get("nodes", [])) == 2 and front.status()["healthy"])
		self.ask("cluster", "drain", "front")
		self.backs.wait("the drain", lambda: self.backs.row(front).get("replicas") == 0 and front.status()["balanced"])

	def start(self):
		with open(os.path.join(self.folder, "log"), "ab") as log:
			said = log.tell()
			self.process = subprocess.Popen([os.path.join(self.build, "porcupined"), "--config", os.path.join(self.folder, "config")],
							stdin=subprocess.DEVNULL, stdout=log, stderr=log)
		try:
			self.wait_for_greeting(said)
		except BaseException:
			self.kill()
			raise

	def kill(self):
		"""As a power cut would, but for the page cache."""
		self.process.kill()
		self.process.wait()

	def tracer_failed(self):
		"""
		LeakSanitizer looks at a process that has ended well, and now and then fails itself (google/sanitizers issue 1353). That process's leaks are not
		known then; those of all others are.
		"""
		return TRACER.search(self.log()[-2000:]) is not None

	def log(self):
		with open(os.path.join(self.folder, "log"), encoding="utf-8", errors="replace") as file:
			return file.read()

	def wait_for_greeting(self, said):
		"""Until the log has the word behind that offset, and the port answers: what answers alone may be another's server."""
		until = time.monotonic() + 30
		while True:
			if self.process.poll() is not None:
				raise Failure(f"the server ended with status {self.process.returncode} at its start:\n{self.log()}")
			try:
				with socket.create_connection((self.address, self.ports["smtp"]), 5) as sock:
					if sock.recv(3) == b"220" and b" ready version=" in self.log().encode()[said:]:
						return
			except OSError:
				pass
			if time.monotonic() > until:
				raise Failure(f"the server does not greet:\n{self.log()}")
			time.sleep(0.05)

	def ask(self, *verb, text=None):
		"""porcupinectl; its output."""
		run = subprocess.run([os.path.join(BUILD, "porcupinectl"), "--socket", os.path.join(self.folder, "control"), *verb], input=text,
				     capture_output=True, text=True, check=False, timeout=60)
		if run.returncode != 0:
			raise Failure(f"porcupinectl {' '.join(verb)}: {run.stderr.strip() or run.stdout.strip()}")
		return run.stdout

	def take(self, address):
		"""All messages of a mailbox, as octets with CRLF, oldest first; they are deleted."""
		pop = poplib.POP3_SSL("127.0.0.1", self.ports["pop3s"], timeout=30, context=untrusting())
		try:
			if not address.isascii():
				pop.utf8()
			pop.user(address)
			pop.pass_(self.passwords[address])
			found = []
			for number in range(1, pop.stat()[0] + 1):
				found.append(b"".join(line + b"\r\n" for line in pop.retr(number)[1]))
				pop.dele(number)
		finally:
			pop.quit()
		return found

	def end(self):
		try:
			self.stop()
		finally:
			if self.backs:
				self.backs.check_alive()
				self.backs.close()

	def stop(self):
		if self.process and self.process.poll() is None:
			self.process.send_signal(signal.SIGTERM)
			try:
				if self.process.wait(30) != 0 and not self.tracer_failed():
					raise Failure(f"status {self.process.returncode} after SIGTERM:\n{self.log()}")
			except subprocess.TimeoutExpired:
				self.process.kill()
				self.process.wait()
				raise Failure(f"the server did not end after SIGTERM:\n{self.log()}") from None
