# SPDX-License-Identifier: GPL-2.0-or-later
"""A mail site of a test's own, with TLS, in the topology of the run; its mailboxes read back; and the loop over a test's cases."""
import contextlib
import os
import poplib
import re
import ssl
import sys
import tempfile
import time
import traceback

from osnc import BIN, Failure
from osnc.ports import ports_allocate
from osnc.topology import TOPOLOGY, Deployment

DOMAIN = "interop.example"
SETTINGS = {"smtp.message_size": "20M", "smtp.timeout": "30s", "pop3.timeout": "10m", "imap.timeout": "10m", "store.segment_size": "64M", "store.reserve": "1M"}
TRACER = re.compile(r"^==\d+==LeakSanitizer has encountered a fatal error", re.M)


def untrusting():
	"""TLS that takes any certificate: the node's is self-signed."""
	context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
	context.check_hostname = False
	context.verify_mode = ssl.CERT_NONE
	return context


def tls_enable(node):
	ports = ports_allocate(("submissions", "pop3s", "imaps"))
	node.ports.update(ports)
	node.settings.update({f"{listener}.listen": [f"127.0.0.1:{port}"] for listener, port in ports.items()})
	node.settings.update({"tls.certificate": f"{node.directory}/certificate.pem", "tls.key": f"{node.directory}/key.pem"})


class Server:
	"""
	Clients talk to one node, front; ports, folder and process are that node's. It is the node farthest from the first account's mail, or the one
	that listens on smtp, an (address, port). ask() goes to operator, at first the same node. start(), kill() and end() act on all nodes. As a
	context manager it requires an orderly end.
	"""

	def __init__(self, folder, people=("anna", "bert"), settings=None, build=BIN, domain=DOMAIN, smtp=None, topology=TOPOLOGY):
		self.cluster = Deployment(folder, {**SETTINGS, **(settings or {})}, topology)
		self.build = build
		self.passwords = {f"{person}@{domain}": f"secret of {person}" for person in people}
		self.front = self.cluster.nodes[-1 if smtp else 0]
		for node in self.cluster.nodes:
			node.settings["hostname"] = f"{'mx' if node is self.front else node.name}.{domain}"
			tls_enable(node)
		if smtp:
			self.front.ports["smtp"] = smtp[1]
			self.front.settings["smtp.listen"] = ["%s:%d" % smtp]
		try:
			self.start()
			if not smtp:
				self.front_move(self.cluster.farthest(next(iter(self.passwords))))
			self.front.ask("domain.add", domain=domain)
			for address, password in self.passwords.items():
				self.front.ask("user.add", address=address, password=password)
		except BaseException:
			self.cluster.close()
			raise
		self.ports, self.folder, self.operator = self.front.ports, self.front.directory, self.front

	def front_move(self, node):
		"""The front is mx.DOMAIN. The founder began with that name, which made it the cluster's first domain."""
		if node is self.front:
			return
		pair, self.front = (node, self.front), node
		for each, hostname in zip(pair, [other.settings["hostname"] for other in reversed(pair)]):
			each.settings["hostname"] = hostname
			each.reload()

	def __enter__(self):
		return self

	def __exit__(self, kind, error, trace):
		try:
			if not kind:
				self.end()
		finally:
			self.cluster.close()

	@property
	def process(self):
		return self.front.process

	def pids(self):
		return self.front.pids()

	def start(self):
		for node in self.cluster.nodes:
			node.program = os.path.join(self.build, "porcupined")
		self.cluster.start()

	def configure(self, settings):
		"""Returns when every node has reloaded its file with these changes."""
		for node in self.cluster.nodes:
			node.settings.update(settings)
			node.reload()

	def kill(self):
		"""As a power cut of the whole site would, but for the page cache."""
		self.cluster.check_alive()
		self.cluster.close()

	def end(self):
		"""
		LeakSanitizer looks at a process that has ended well, and now and then fails itself (google/sanitizers issue 1353). That process's leaks are not
		known then; those of all others are.
		"""
		for node in (self.front, *self.cluster.others(self.front)):
			try:
				if node.process:
					node.stop()
			except Failure:
				if not TRACER.search(node.logged()[-2000:]):
					raise
				node.kill()

	def log(self):
		"""Of all nodes, the front's last."""
		return "".join(node.logged() for node in (*self.cluster.others(self.front), self.front))

	def tail(self):
		return "\n".join(f"--- {node}{' (front)' * (node is self.front)}\n{node.tail(40 if node is self.front else 10)}" for node in self.cluster.nodes)

	def ask(self, *verb, text=""):
		"""porcupinectl; its output."""
		return self.operator.ctl(*verb, stdin=text).stdout

	def take(self, address):
		"""All messages of a mailbox, as octets with CRLF, oldest first; they are deleted."""
		self.cluster.wait_handed_over()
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


@contextlib.contextmanager
def started(**options):
	"""A Server in a temporary folder."""
	with tempfile.TemporaryDirectory() as folder, Server(folder, **options) as node:
		yield node


def cases_wanted(names, *prefixes):
	"""{name: function} of the functions with one of the prefixes that the command line wants, or all. A name has no case_."""
	cases = {name.removeprefix("case_"): each for name, each in names.items() if name.startswith(prefixes or "case_")}
	for name in sys.argv[1:]:
		if name not in cases:
			sys.exit(f"no such case: {name}")
	return {name: cases[name] for name in sys.argv[1:] or cases}


def attempt(name, case, subject, node):
	"""True if case(subject) passes."""
	began = time.monotonic()
	try:
		case(subject)
	except Exception as error:
		# the reason last: of a long log the end is what is read
		print(f"{node.tail()}\n{traceback.format_exc()[-3000:]}FAIL {name}: {type(error).__name__}: {str(error).split(chr(10))[0][:300]}", flush=True)
		return False
	print(f"ok {name} ({time.monotonic() - began:.1f} s)", flush=True)
	return True


def cases_run(cases, **options):
	"""Runs the cases one after another on one Server, and those marked as lone on a second; the number of failures."""
	groups, failed = {}, 0
	for name, case in cases.items():
		groups.setdefault(getattr(case, "topology", TOPOLOGY), {})[name] = case
	for topology, group in groups.items():
		with started(topology=topology, **options) as node:
			failed += sum(not attempt(name, case, node, node) for name, case in group.items())
	return failed


def main(names, **options):
	return 1 if cases_run(cases_wanted(names), **options) else 0
