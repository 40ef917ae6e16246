# SPDX-License-Identifier: GPL-2.0-or-later
"""The stage "storm" of tests/bench/speed: a crowd connects with TLS at once and logs in, as after a fail-over."""
import collections
import concurrent.futures
import contextlib
import ipaddress
import re
import resource
import select
import socket
import ssl
import threading
import time

from imapmail import Session
from mailserver import DOMAIN, PASSWORD
from osnc import require
from speed_site import TLS, site_open

NETWORK = ipaddress.ip_network("198.18.0.0/15")  # each account has an address
BYSTANDERS = 4  # sessions, so that several loops have one
RETRY_SECONDS = 5
LIMIT_SECONDS = 300


# A client is a generator, which yields the descriptor and the events that it waits for.

def call_finish(connection, call, *arguments):
	while True:
		try:
			return call(*arguments)
		except ssl.SSLWantReadError:
			yield connection.fileno(), select.EPOLLIN
		except ssl.SSLWantWriteError:
			yield connection.fileno(), select.EPOLLOUT


def reply_read(connection, tag):
	text = b""
	while not (line := re.search(rb"(?m)^%s (\w+).*\r\n" % re.escape(tag), text)):
		piece = yield from call_finish(connection, connection.recv, 16384)
		if not piece:
			raise ConnectionError(f"closed after {text[-100:]!r}")
		text += piece
	if line[1] != b"OK":
		raise ConnectionError(line[0].decode().strip())


def client_run(port, account):
	"""Returns the connection, with INBOX selected."""
	with contextlib.ExitStack() as stack:
		plain = stack.enter_context(socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK))
		plain.bind((str(NETWORK[account]), 0))
		plain.connect_ex(("127.0.0.1", port))
		yield plain.fileno(), select.EPOLLOUT
		connection = stack.enter_context(TLS.wrap_socket(plain, do_handshake_on_connect=False))
		yield from call_finish(connection, connection.do_handshake)
		yield from reply_read(connection, b"*")
		for command in f"LOGIN u{account}@{DOMAIN} {PASSWORD}", "SELECT INBOX":
			yield from call_finish(connection, connection.send, f"t {command}\r\n".encode())
			yield from reply_read(connection, b"t")
		stack.pop_all()
		return connection


class Crowd:
	"""A client that is turned away tries again, as mail programs do."""

	def __init__(self, port, clients, accounts):
		self.port, self.poll, self.waiting = port, select.epoll(), {}
		self.due = collections.deque((0, 1 + number % accounts) for number in range(clients))
		self.admitted, self.failures = [], collections.Counter()

	def advance(self, client, account):
		try:
			descriptor, events = next(client)
		except StopIteration as end:
			self.admitted.append(end.value)
		except OSError as error:
			self.failures[str(error)] += 1
			self.due.append((time.monotonic() + RETRY_SECONDS, account))
		else:
			self.waiting[descriptor] = client, account
			self.poll.register(descriptor, events)

	def run(self, deadline):
		while (self.due or self.waiting) and time.monotonic() < deadline:
			while self.due and self.due[0][0] <= time.monotonic():
				account = self.due.popleft()[1]
				self.advance(client_run(self.port, account), account)
			for descriptor, _ in self.poll.poll(0.1):
				self.poll.unregister(descriptor)
				self.advance(*self.waiting.pop(descriptor))

	def close(self):
		for each in *self.admitted, *(client for client, _ in self.waiting.values()), self.poll:
			each.close()


def noop_watch(session, ended):
	"""Returns the seconds of the longest NOOP."""
	longest = 0
	while True:
		begin = time.monotonic()
		session.ask("NOOP")
		longest = max(longest, time.monotonic() - begin)
		if ended.wait(0.05):
			return longest


def measure(work, clients, accounts):
	descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
	require(descriptors > clients + 100, f"{clients} clients need more than {descriptors} descriptors: raise ulimit -Hn")
	resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
	with site_open(work, 1 + accounts) as site, contextlib.ExitStack() as stack:
		node, ended = site.cluster.nodes[0], threading.Event()
		sessions = [Session(site.servers[0], tls=TLS) for _ in range(BYSTANDERS)]
		for session in sessions:
			session.ask("SELECT INBOX")
		crowd = stack.enter_context(contextlib.closing(Crowd(node.ports["imaps"], clients, accounts)))
		pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(BYSTANDERS))
		stack.callback(ended.set)
		stack.enter_context(site.observed())
		watches = [pool.submit(noop_watch, session, ended) for session in sessions]
		begin, cpu = time.monotonic(), site.group.cpu()
		while len(crowd.admitted) < clients and time.monotonic() < begin + LIMIT_SECONDS:
			crowd.run(time.monotonic() + 10)
			print(f"  {time.monotonic() - begin:.0f} s: {len(crowd.admitted)} are in",
			      *(f"{count} times {why}" for why, count in crowd.failures.items()), sep="; ", flush=True)
			deaths = re.findall("a front has died.*", node.logged())
			require(not deaths, "\n".join(deaths))
		seconds, cpu = time.monotonic() - begin, site.group.cpu() - cpu
		ended.set()
		require(len(crowd.admitted) == clients, f"only {len(crowd.admitted)} of {clients} clients got in")
		return [("storm_noop_seconds", max(watch.result() for watch in watches), "s", "one second", 1),
			("storm_clients", clients, "sessions"), ("storm_seconds", seconds, "s"),
			("storm_cpu_seconds", cpu, "s"), ("storm_retries", crowd.failures.total(), "requests")]
