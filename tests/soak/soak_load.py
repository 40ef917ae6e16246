# SPDX-License-Identifier: GPL-2.0-or-later
"""The soak's clients: those of cluster_load.py at a steady pace, and the other users of a site."""
import collections
import contextlib
import http.client
import imaplib
import random
import re
import smtplib
import time
import urllib.parse

from cluster_load import LIMIT, Imap, Load, id_find
from osnc import Failure, require
from osnc.fault import record, wire
from osnc.site import plan
from osnc.site.clients import Client
from osnc.wait import wait_for
from soak_calendars import Calendars, Refused
from soak_report import service_check

PAUSE = 1.5  # mean seconds between the sessions of one mail client
ARCHIVED = 200  # messages that must outlast every fault and compaction
GUESSES = 12  # more than limits.guesses_per_client
PAGES = ("/", "/accounts", "/queue", "/nodes")
VERBS = ("status", "cluster.status", "user.list", "queue.list")
PER_NODE = ("smtp", "pop3", "pop3 change", "imap", "imap change", "submission", "api", "calendar")
UNAVAILABLE = (OSError, wire.Broken, http.client.HTTPException)


class Entrance:
	"""A node as the mail clients reach it. It stands in for osnc.node.Endpoint."""

	ports = plan.PORTS

	def __init__(self, site, node):
		self.site, self.node, self.name = site, node, node.name

	def __repr__(self):
		return self.name

	def connect(self, listener, limit=LIMIT, source=None):
		return self.site.connect(self.node, listener, limit, source)

	def smtp(self, listener="smtp", limit=LIMIT):
		class Connected(smtplib.SMTP):
			def _get_socket(*_):
				return self.connect(listener, limit)

		return Connected(self.name, local_hostname="client.example")

	def imap(self, limit=LIMIT):
		class Connected(imaplib.IMAP4):
			def _create_socket(*_):
				return self.connect("imaps", limit)

		return Connected(self.name)

	def request(self, path, headers, form=None):
		"""Returns the response of the console's listener, and its text."""
		with contextlib.closing(http.client.HTTPConnection(self.name)) as client:
			client.sock = self.connect("dashboard")
			client.request("POST" if form else "GET", path, form and urllib.parse.urlencode(form), headers)
			response = client.getresponse()
			return response, response.read().decode()


def body_digest(message):
	return record.digest(message.replace(b"\r\n", b"\n").partition(b"\n\n")[2])


def outbound_check(sent, received):
	"""Returns the findings, and the number of second copies, which SMTP permits after a fault.

	sent: {id: digest of the body} of the acknowledged messages; received: the messages at the remote server.
	"""
	copies = collections.defaultdict(list)
	for message in received:
		copies[id_find(message)].append(body_digest(message))
	findings = []
	for ident, digest in sent.items():
		if not copies[ident]:
			findings.append(f"LOST outbound message {ident} did not reach the remote server")
		elif set(copies[ident]) != {digest}:
			findings.append(f"ALTERED outbound message {ident}")
	return findings, sum(len(copies[ident][1:]) for ident in sent)


def success_kind(event):
	"""Returns the kind of service that an event of the mail clients proves, or None."""
	if event["op"] == "list":
		return event["protocol"]
	if not event.get("ok") and "ok" not in event.get("outcomes", {}).values():
		return None
	return {"smtp": "smtp", "pop3": "pop3 change", "imap": "imap change"}.get(event["protocol"])


def is_permanent(error):
	if isinstance(error, smtplib.SMTPRecipientsRefused):
		return any(code >= 500 for code, _ in error.recipients.values())
	return isinstance(error, Refused) or (isinstance(error, smtplib.SMTPResponseException) and error.smtp_code >= 500)


class SoakLoad(Load):
	"""The amount of stored mail is steady once the archive is full. The archive's account has a console role."""

	def __init__(self, site, accounts, path, seed, token):
		super().__init__([Entrance(site, node) for node in site.nodes], accounts, path, seed, site.password, PAUSE, True)
		self.site, self.token = site, token
		self.archived = 0
		self.outbound = {}  # see outbound_check()
		self.calendars = Calendars(seed, site.password)
		self.begin = time.monotonic()
		self.others = {  # kind: (one session, which returns whether it succeeded; mean seconds between two)
			"submission": (self.submission_run, 4), "idle": (self.idle_run, 2), "guesser": (self.guesser_run, 20),
			"api": (self.api_run, 3), "console": (self.console_run, 15), "java": (self.java_run, 30),
			"calendar": (self.calendars.session_run, 2),
			"nat64": (self.nat64_run, 1), "extension": (self.extension_run, 30), "policy": (self.policy_run, 30)}
		self.served = {kind: [] for kind in (*PER_NODE, *self.others)}  # (end, seconds) of each success
		# The ends again, by node and by verb: otherwise the rest would hide one that has stopped serving.
		self.parts = {f"{kind} ({node.name})": [] for kind in PER_NODE for node in self.nodes}
		self.parts.update({f"api ({verb})": [] for verb in VERBS})
		self.errors = {}  # the last of each kind
		self.refusals = {}  # the first permanent one of each kind

	def __enter__(self):
		for kind in self.others:
			self.spawn(self.other_repeat, kind, random.Random(f"{self.seed} {kind}"))
		return super().__enter__()

	def minute(self, moment):
		return (moment - self.begin) / 60

	def service_await(self):
		"""Waits for one more success of each kind."""
		for kind, count in [(kind, len(successes)) for kind, successes in self.served.items()]:
			try:
				wait_for(f"a success of the {kind} client", lambda: self.crashes or len(self.served[kind]) > count, 180)
			except Failure as failure:
				raise Failure(f"{failure}; its last error: {self.errors.get(kind, 'none')}") from None

	def note(self, event):
		super().note(event)
		if kind := success_kind(event):
			self.success_note(kind, event["node"], event["begin"], event["end"])

	def success_note(self, kind, node_name, begin, end):
		self.served[kind].append((end, end - begin))
		if kind in PER_NODE:
			self.parts[f"{kind} ({node_name})"].append(end)

	def service_findings(self, minutes):
		ends = {**{kind: [end for end, _ in successes] for kind, successes in self.served.items()}, **self.parts}
		findings = service_check({name: map(self.minute, times) for name, times in ends.items()}, minutes)
		return findings + [f"REFUSED the {kind} client: {error!r}" for kind, error in self.refusals.items()]

	def pop3_connect(self, node, address):
		return wire.Mailbox(node.connect("pop3s"), address, self.password)

	def archive_wants(self, rng):
		self.archived += 1
		return self.archived <= ARCHIVED

	def other_repeat(self, kind, rng):
		session_run, pause = self.others[kind]
		while not self.stopping.wait(rng.uniform(0.5, 1.5) * pause):
			begin, node = time.monotonic(), rng.choice(self.nodes)
			try:
				require(session_run(rng, node), "the session did not complete")
				self.success_note(kind, node.name, begin, time.monotonic())
			except (*UNAVAILABLE, Failure) as error:
				self.errors[kind] = error
				if is_permanent(error):
					self.refusals.setdefault(kind, error)
				with open(self.path.with_name("client-errors"), "a", encoding="utf-8") as file:
					print(f"{self.minute(begin):.1f} min {kind} ({node.name}): {error!r}", file=file)

	def submission_run(self, rng, node):
		account, ident = rng.choice(self.accounts), f"{self.seed}-{next(self.serial)}"
		message = record.compose(ident, rng, rng.randrange(500, 20000), account, [plan.CAROL])
		with contextlib.closing(node.smtp("submissions")) as client:
			client.login(account, self.password)
			client.sendmail(account, [plan.CAROL], message, ["BODY=8BITMIME"])
			self.outbound[ident] = body_digest(message)
			client.quit()
		return True

	def idle_run(self, rng, node):
		"""Searches, waits in IDLE, and leaves without DONE, as a phone does."""
		with Imap(self, node, rng.choice(self.accounts)) as session:
			session.open()
			session.require(session.client.uid("SEARCH", "TEXT", "play"))
			session.fetch("1:*", "(ENVELOPE BODYSTRUCTURE)")
			session.client.send(b"idle IDLE\r\n")
			self.stopping.wait(rng.uniform(0, 30))
			return True
		return False

	def guesser_run(self, rng, node):
		"""Guesses on several connections at once, since refusals are slow. Succeeds if the router drops it."""
		source = next(self.site.guessers)
		with contextlib.ExitStack() as stack:
			clients = []
			with contextlib.suppress(*UNAVAILABLE):
				for _ in range(GUESSES):
					client = wire.Lines(node.connect("imaps", 5, source))
					stack.callback(client.close)
					client.write(f"a LOGIN user{rng.getrandbits(32)}@{plan.DOMAIN} guess\r\n".encode())
					clients.append(client)
				for client in clients:
					client.line()
					client.line()
		wait_for(f"the router to drop {source}", lambda: Client(self.site, source).is_dropped(node.name, "imaps"), 10, 1)
		node.connect("smtp", 3, source).close()  # the silence was not the node's
		return True

	def api_run(self, rng, node):
		verb = rng.choice(VERBS)
		response, text = node.request(f"/api/v1/{verb}", {"Authorization": f"Bearer {self.token}"})
		if response.status != 200:
			raise (Failure if response.status > 500 else Refused)(f"{verb}: {response.status} {text[:200]}")
		self.parts[f"api ({verb})"].append(time.monotonic())
		return True

	def console_run(self, rng, node):
		def cookies(response):
			return {"Cookie": "; ".join(field.split(";")[0] for field in response.headers.get_all("Set-Cookie", []))}

		response, text = node.request("/login", {})
		token = re.search(r"name=token value=(\w+)", text)
		require(token, f"/login: {response.status}, without a token")
		form = {"token": token[1], "user": self.archive, "password": self.password}
		response, _ = node.request("/login", cookies(response), form)
		for page in PAGES:
			status = node.request(page, cookies(response))[0].status
			require(status == 200, f"{page}: {status}, after {response.status} for the login")
		return True

	def java_run(self, rng, node):
		return "read: " in self.site.java(f"{node.name}.{plan.DOMAIN}")

	def nat64_run(self, rng, node):
		with self.site.remote_connect(LIMIT) as connection:
			return connection.recv(512).startswith(b"220")

	def extension_run(self, rng, node):
		return "map kept" in self.site.router("as_tenant spinectl replace spine0 guessers /usr/local/lib/guessers.bpf.o")

	def policy_run(self, rng, node):
		"""The policy refuses a module even while policyd is down, and is loaded again."""
		if not self.site.router_attempt("modprobe dummy")[0]:
			self.crashes.append(Failure("the router has loaded the module dummy, which its policy refuses"))
		self.site.router("policyctl load")
		return True
