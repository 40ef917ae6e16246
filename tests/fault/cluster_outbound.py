# SPDX-License-Identifier: GPL-2.0-or-later
"""Outbound mail in the simulator: a submitting client, the DNS and mail servers of another site, and the verdict."""
import collections
import contextlib
import itertools
import random
import smtplib
import threading
import time

from cluster_changes import ChangingFaults
from cluster_load import LIMIT
from osnc import Failure
from osnc.dns import Names
from osnc.fault import record, world
from osnc.node import PASSWORD
from osnc.sink import Remote

DOMAINS = ("one.example", "two.example")
CLAIM_TIMEOUT = 20  # seconds
DEFERRED_SHARE = 0.1  # of the remote server's replies to RCPT, and to the final dot
# The sender is the (name, incarnation) of the node that has connected; current are those of all nodes at the final dot.
Dot = collections.namedtuple("Dot", ("time", "sender", "current"))


def violations_find(submissions, arrivals):
	"""An arrival is (Dot, recipient, text).

	A message may arrive twice only after a node's claim on it has expired, or that node has restarted or been wiped.
	"""
	arrived = collections.defaultdict(list)
	for dot, recipient, text in arrivals:
		arrived[recipient].append(dot)
		submission = submissions.get(recipient.partition("@")[0])
		if not submission or submission["outcome"] == "refused" or recipient not in submission["recipients"]:
			yield f"PHANTOM mail for {recipient} at {dot.time:.3f}"
		elif not text.endswith(submission["message"]):
			yield f"ALTERED mail for {recipient} at {dot.time:.3f}"
	for submission in submissions.values():
		is_stored = submission["outcome"] == "ok" or any(arrived[each] for each in submission["recipients"])
		for recipient in submission["recipients"]:
			dots = arrived[recipient]
			if is_stored and not dots:
				yield f"LOST mail for {recipient}, submitted at {submission['begin']:.3f}"
			for first, second in itertools.pairwise(dots):
				if second.time < submission["begin"] + CLAIM_TIMEOUT and first.sender in second.current:
					yield f"DOUBLED mail for {recipient} at {first.time:.3f} and {second.time:.3f}"


class Site(Remote):
	"""The mail server of the other site. It defers some mail, and has a Dot for each of its messages."""

	def __init__(self, nodes, rng):
		self.nodes, self.rng = nodes, rng
		self.dots, self.session = [], threading.local()
		super().__init__(world.OUTSIDE.address, 25, {"RCPT": self.reply_choose, "END": self.dot_reply})

	def talk(self, client):
		node = next(node for node in self.nodes if node.host == client.getpeername()[0])
		self.session.sender = node.name, node.incarnation
		super().talk(client)

	def reply_choose(self, line):
		return "451 4.3.0 later" if self.rng.random() < DEFERRED_SHARE else "250 2.0.0 OK"

	def dot_reply(self, line):
		current = [(node.name, node.incarnation) for node in self.nodes]
		self.dots.append(Dot(time.monotonic(), self.session.sender, current))
		return self.reply_choose(line)


class Outbound:
	def __init__(self, cluster, load):
		self.cluster, self.load = cluster, load
		self.sender, = cluster.accounts_add("outbound")
		self.submissions = {}  # by id
		zone = {domain: [("MX", 10, f"mx.{domain}")] for domain in DOMAINS}
		zone.update({f"mx.{domain}": [("A", world.OUTSIDE.address)] for domain in DOMAINS})
		with world.OUTSIDE.entered():
			self.names = Names(zone, world.OUTSIDE.address, 53)
			self.remote = Site(cluster.nodes, random.Random(f"{load.seed} outbound"))
		rng = random.Random(f"{load.seed} submissions")
		cluster.wait("a first submission", lambda: self.submit(rng, cluster.nodes[0]) or self.acknowledged_count())
		load.spawn(load.client_repeat, self.submit, rng)

	def submit(self, rng, node):
		ident = f"out{len(self.submissions)}"
		recipients = [f"{ident}@{domain}" for domain in rng.sample(DOMAINS, rng.randint(1, len(DOMAINS)))]
		message = record.compose(ident, rng, rng.choice((500, 5000, 50_000)), self.sender, recipients)
		submission = {"recipients": recipients, "message": message, "begin": time.monotonic(), "outcome": "refused"}
		self.submissions[ident] = submission
		with contextlib.suppress(OSError), contextlib.closing(node.smtp("submission", LIMIT)) as client:
			client.login(self.sender, PASSWORD)
			replies = [client.mail(self.sender, ["BODY=8BITMIME"]), *map(client.rcpt, recipients)]
			if any(code != 250 for code, _ in replies):
				return
			submission["outcome"] = "unknown"
			with contextlib.suppress(smtplib.SMTPDataError):
				code, _ = client.data(message)
				if code not in (421, 451):
					submission["outcome"] = "ok" if code == 250 else "refused"

	def queue_is_empty(self):
		listings = [node.ask("queue.list") for node in self.cluster.nodes]
		return not any(listing["total"] or listing.get("unreadable_queues") for listing in listings)

	def acknowledged_count(self):
		return sum(submission["outcome"] == "ok" for submission in self.submissions.values())

	def check(self):
		"""Call it after the load has stopped."""
		self.cluster.wait("an empty outbound queue", self.queue_is_empty)
		arrivals = [(dot, recipient, text)
			    for dot, (_, recipients, text, reply) in zip(self.remote.dots, self.remote.messages, strict=True)
			    if reply.startswith("250") for recipient in recipients]
		if violations := list(violations_find(self.submissions, arrivals)):
			raise Failure("\n".join((f"{len(violations)} violations in outbound mail:", *violations[:10])))


class OutboundFaults(ChangingFaults):
	KINDS = (*ChangingFaults.KINDS, "dns", "firewall")
	SETTINGS = {**ChangingFaults.SETTINGS, "queue.dns": [world.OUTSIDE.address], "queue.retry_first": "2s",
		    "queue.retry_most": "4s", "queue.claim_timeout": f"{CLAIM_TIMEOUT}s"}

	def __init__(self, *arguments):
		super().__init__(*arguments)
		self.outbound = Outbound(self.cluster, self.load)

	def dns(self, victim):
		self.outbound.names.silent = True
		self.dwell(10)
		self.outbound.names.silent = False

	def firewall(self, victim):
		"""One node reaches no other site."""
		self.cluster.network.drop([(victim.host, world.OUTSIDE.address)])
		self.dwell(2 * CLAIM_TIMEOUT)
		self.cluster.heal()

	def rest_check(self):
		self.outbound.check()
		self.count["outbound"] += self.outbound.acknowledged_count()
		super().rest_check()
