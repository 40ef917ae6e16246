# SPDX-License-Identifier: GPL-2.0-or-later
"""Clients that measure a cluster's availability; osnc.fault.availability describes and judges what they record.

Requests arrive at a fixed rate, whether or not earlier ones have ended. Each is a whole SMTP, POP3 or IMAP session, and
is repeated until it succeeds: on one node, or behind a load balancer that follows /health.
"""
import collections
import contextlib
import http.client
import math
import random
import re
import socket
import threading
import time

from osnc.fault import wire
from osnc.fault.availability import Outage
from osnc.node import PASSWORD

HEALTH_INTERVAL = 0.2
HEALTH_TIMEOUT = 1
RETRY_INTERVAL = 0.05
BALANCED_SHARE = 0.2
SETTLE_LIMITS = 3  # the time for a cluster to settle, as a multiple of a client's limit
LINE = b"x" * 62 + b"\r\n"
LINES, LINES_WEIGHTS = (30, 500, 16000), (90, 9, 1)  # messages of 2 KB, 32 KB and 1 MB
# By protocol: the last line of a reply, a positive reply, and a permanent failure.
REPLIES = {
	"smtp": (rb"\d{3} ", rb"[23]", rb"5"),
	"pop3": (rb"", rb"\+OK", rb"-ERR (?!\[(SYS/TEMP|IN-USE)\])"),
	"imap": (rb"a |\* BYE|\* OK \[CAPABILITY", rb"[a*] OK", rb"a (BAD|NO (?!\[UNAVAILABLE\]))"),
}


def commands_build(protocol, accounts, rng):
	"""The first command is empty, for the greeting."""
	message = b"Subject: probe\r\n\r\n" + LINE * rng.choices(LINES, LINES_WEIGHTS)[0]
	account, password = accounts[0].encode(), PASSWORD.encode()
	if protocol == "smtp":
		lines = [b"EHLO client.example", b"MAIL FROM:<sender@client.example>",
			 *(b"RCPT TO:<%s>" % each.encode() for each in accounts), b"DATA", message + b"."]
	elif protocol == "pop3":
		lines = [b"USER " + account, b"PASS " + password, b"STAT", b"QUIT"]
	else:
		lines = [b"a LOGIN %s %s" % (account, password), b"a SELECT INBOX",
			 b"a APPEND INBOX {%d+}\r\n%s" % (len(message), message)]
	return [b"", *(line + b"\r\n" for line in lines)]


class Probes:
	"""Runs the clients while it is entered, and appends to events. No other client may use the accounts.

	A client gives up after limit seconds. No request arrives while concurrency of them are in flight.
	"""

	def __init__(self, nodes, accounts, events, seed, limit, rate, concurrency=math.inf):
		self.nodes, self.accounts, self.events, self.limit, self.rate = list(nodes), accounts, events, limit, rate
		self.rng, self.concurrency = random.Random(seed), concurrency
		self.maildrops = collections.deque(accounts)  # not in use by a POP3 request
		self.ready = dict.fromkeys(self.nodes, True)
		self.fault, self.excusable = None, set()
		self.connections = {}  # the node of each connection, and whether it passes the load balancer
		self.open = {}  # the begin of each request in flight, by its thread
		self.crashes = []
		self.overdue = False
		self.arrivals_end, self.checks_end = threading.Event(), threading.Event()

	def __enter__(self):
		for node in self.nodes:
			self.health_note(node, True)
		self.checkers = [self.thread_new(self.health_follow, node) for node in self.nodes]
		self.arrivals = self.thread_new(self.requests_start)
		for thread in (*self.checkers, self.arrivals):
			thread.start()
		return self

	def __exit__(self, kind, error, trace):
		self.arrivals_end.set()
		self.arrivals.join()
		for thread in self.open.copy():
			thread.join()
		self.checks_end.set()
		for thread in self.checkers:
			thread.join()
		if self.crashes and not kind:
			raise self.crashes[0]

	def thread_new(self, function, *arguments):
		def run():
			try:
				function(*arguments)
			except Exception as error:
				self.crashes.append(error)

		return threading.Thread(target=run, daemon=True)

	def health_read(self, node):
		try:
			return node.get("/health", HEALTH_TIMEOUT)[0] == 200
		except (OSError, http.client.HTTPException):
			return False

	def health_note(self, node, ready):
		now = time.monotonic()
		self.events.append({"op": "health", "node": node.name, "begin": now, "end": now, "ready": ready})

	def health_follow(self, node):
		while not self.checks_end.is_set():
			ready = self.health_read(node)
			# A client may avoid the node only while the events show it as not ready.
			if ready and not self.ready[node]:
				self.ready[node] = True
				self.health_note(node, True)
			elif not ready and self.ready[node]:
				self.health_note(node, False)
				self.ready[node] = False
			for connection, (target, balanced) in self.connections.copy().items():
				if target is node and not ready and (balanced or node in self.excusable):
					with contextlib.suppress(OSError):
						connection.conn.shutdown(socket.SHUT_RDWR)
			self.checks_end.wait(HEALTH_INTERVAL)

	def requests_start(self):
		while not self.arrivals_end.wait(1 / self.rate):
			if len(self.open) >= self.concurrency:
				continue
			protocol = self.rng.choice(tuple(REPLIES) if self.maildrops else ("smtp", "imap"))
			if protocol == "pop3":
				accounts = [self.maildrops.popleft()]
			else:
				accounts = self.rng.sample(self.accounts, self.rng.choice((1, 1, 2)) if protocol == "smtp" else 1)
			node = None if self.rng.random() < BALANCED_SHARE else self.rng.choice(self.nodes)
			thread = self.thread_new(self.request_run, protocol, accounts, node, random.Random(self.rng.random()))
			self.open[thread] = time.monotonic()
			thread.start()

	def request_run(self, protocol, accounts, node, rng):
		begin, commands = time.monotonic(), commands_build(protocol, accounts, rng)
		request = {"op": "request", "protocol": protocol, "account": accounts[0], "node": node and node.name,
			   "begin": begin, "failures": [], "served": False}
		while time.monotonic() < begin + self.limit:
			if node in self.excusable and not self.ready[node]:
				break
			candidates = [node] if node else [each for each in self.nodes if self.ready[each]]
			if candidates:
				failure = self.attempt(rng.choice(candidates), protocol, commands, not node, begin + self.limit)
				if not failure:
					request["served"] = True
					break
				request["failures"].append(failure)
			# The clients of a long outage must not overload the machine.
			time.sleep(max(RETRY_INTERVAL, (time.monotonic() - begin) / 20))
		else:
			self.overdue = True
		self.events.append({**request, "end": time.monotonic()})
		if protocol == "pop3":
			self.maildrops.append(accounts[0])
		del self.open[threading.current_thread()]

	def attempt(self, node, protocol, commands, balanced, deadline):
		"""Returns the failure, or None."""
		last, positive, permanent = REPLIES[protocol]
		connection = None
		try:
			with node.entered():
				connection = wire.Lines(f"127.0.0.1:{node.ports[protocol]}", max(0.01, deadline - time.monotonic()))
			self.connections[connection] = node, balanced
			for command in commands:
				connection.write(command)
				while not re.match(last, line := connection.line()):
					pass
				if not re.match(positive, line):
					return {"node": node.name, "text": line.decode(), "permanent": bool(re.match(permanent, line))}
		except wire.Broken as error:
			return {"node": node.name, "text": str(error), "permanent": False}
		finally:
			if connection:
				del self.connections[connection]
				connection.close()
		return None

	def fault_begin(self, kind, victims=(), suspects=()):
		"""Call it just before the fault strikes."""
		self.excusable = {*victims, *suspects}
		self.fault = {"op": "fault", "kind": kind, "victims": [node.name for node in victims], "limit": self.limit,
			      "suspects": [node.name for node in suspects], "begin": time.monotonic()}

	def fault_end(self, struck=None):
		"""Waits until the clients are served again, or have waited for the limit, and returns the Outage.

		Only the requests from the time struck on (default: now) can show that they are served again.
		"""
		fault, struck = self.fault, struck or time.monotonic()
		while not self.overdue and not self.crashes and time.monotonic() < struck + SETTLE_LIMITS * self.limit:
			# A series must not pass a request that is still waiting.
			fault["end"] = min((time.monotonic(), *self.open.copy().values()))
			later = [event for event in self.events if event["begin"] >= struck or event["op"] == "health"]
			if Outage(fault, later).is_settled():
				break
			time.sleep(HEALTH_INTERVAL)
		else:
			fault["end"] = time.monotonic()
		while not self.crashes and any(begin <= fault["end"] for begin in self.open.copy().values()):
			time.sleep(RETRY_INTERVAL)
		self.events.append(fault)
		return Outage(fault, self.events)
