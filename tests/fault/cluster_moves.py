# SPDX-License-Identifier: GPL-2.0-or-later
"""Load in which a team moves and copies messages between shared accounts, in a cluster of several shards."""
import contextlib
import imaplib
import itertools
import random
import re
import time

from cluster_changes import ChangingFaults
from cluster_load import LIMIT, Ended, Imap, Load, id_find
from osnc import Failure
from osnc.fault import record
from osnc.node import DOMAIN
from osnc.topology import bucket
from osnc.wait import wait_for

MESSAGES = 16
COPIES_MAX = 40


def account_name(stem, quarter):
	"""Returns a name in that quarter of the buckets."""
	names = (f"{stem}{number}@{DOMAIN}" for number in itertools.count())
	return next(name for name in names if bucket(name) >> 10 == quarter)


def uids_parse(text):
	runs = [[int(uid) for uid in run.split(b":")] for run in text.split(b",")]
	return [uid for run in runs for uid in range(run[0], run[-1] + 1)]


class Clerk(Imap):
	"""A session of the user with whom all desks are shared. self.account is the selected one."""

	def inbox(self, account):
		return f'"Other Users/{account}/INBOX"'

	def login(self):
		self.client = self.node.imap(limit=LIMIT)
		self.client.login(self.load.clerk, self.load.password)

	def survey(self, **fields):
		"""Returns [UID, id] of each message."""
		begin, rows = time.monotonic(), []
		self.require(self.client.select(self.inbox(self.account)))
		self.client.untagged_responses.clear()
		status, parts = self.client.uid("FETCH", "1:*", "(UID FLAGS INTERNALDATE BODY.PEEK[])")
		self.require((status, parts))
		for head, message in (part for part in parts if isinstance(part, tuple)):
			flags = sorted(set(re.search(rb"FLAGS \((.*?)\)", head)[1].split()) - {b"\\Recent"})
			date = re.search(rb'INTERNALDATE "(.*?)"', head)[1]
			rows.append([int(re.search(rb"UID (\d+)", head)[1]), id_find(message),
				     record.digest(b" ".join((*flags, date, message)))])
		self.note("survey", begin, rows=rows, **fields)
		return [row[:2] for row in rows]

	def put(self, rng):
		ident, message = self.load.message_build(rng, [self.account], rng.choice(self.load.MOVED_SIZES))
		with self.change("put", id=ident, outcome="unknown") as put:
			reply = self.client.append(self.inbox(self.account), f"(\\Flagged tag-{ident})", rng.randrange(1 << 30), message)
			put["outcome"] = "ok" if reply[0] == "OK" else "refused"
		self.require(reply)

	def transfer(self, op, rows, target):
		with self.change(op, rows=rows, target=target, outcome="unknown") as event:
			self.client.untagged_responses.clear()
			reply = self.client.uid(op.upper(), ",".join(str(uid) for uid, _ in rows), self.inbox(target))
			codes = self.client.untagged_responses.get("COPYUID", [])
			if reply[0] != "OK":
				# A refused MOVE may have moved its first messages.
				event["outcome"] = "refused" if op == "copy" or len(rows) == 1 else "unknown"
			elif codes:
				# A UID that another session has taken meanwhile is passed over.
				sources, copies = (uids_parse(text) for text in codes[-1].split()[1:])
				event.update(outcome="ok", rows=[row for row in rows if row[0] in sources], uids=copies)
		self.require(reply)


class MovingLoad(Load):
	MOVED_SIZES = (500, 3000, 20_000, 300_000)

	def __enter__(self):
		node = self.nodes[0]
		self.clerk, self.shelf = account_name("clerk", 0), account_name("shelf", 1)
		# With four shards, the last two desks share one.
		self.desks = [account_name(f"desk{number}-", quarter) for number, quarter in enumerate((0, 2, 3, 3))]
		self.copies = itertools.count()
		node.ask("user.add", address=self.clerk, password=self.password)
		node.ask("alias.add", address=f"clerks@{DOMAIN}", targets=[self.clerk])
		for number, account in enumerate((self.shelf, *self.desks)):
			node.ask("user.add", address=account, password=self.password)  # for the comparison after a recovery
			node.ask("share.add", address=account, user=self.clerk if number % 2 else f"clerks@{DOMAIN}")
		rng = random.Random(f"{self.seed} messages")
		for number in range(MESSAGES):
			with Clerk(self, node, self.desks[number % len(self.desks)]) as session:
				session.login()
				session.put(rng)
		for number in range(3):
			self.spawn(self.client_repeat, self.clerk_run, random.Random(f"{self.seed} clerk {number}"))
		self.spawn(self.client_repeat, self.smtp_run, random.Random(f"{self.seed} sender"))
		return self

	def clerk_run(self, rng, node):
		with Clerk(self, node) as session:
			session.account = rng.choice(self.desks)
			session.login()
			for _ in range(rng.randint(1, 8)):
				session.account, target = rng.sample(self.desks, 2)
				rows = session.survey()
				rows = sorted(rng.sample(rows, min(len(rows), rng.choice((1, 1, 3)))))
				if rows and rng.random() < 0.1 and next(self.copies) < COPIES_MAX:
					session.transfer("copy", rows, self.shelf)
				elif rows:
					session.transfer("move", rows, target)
				if not self.rest(rng):
					raise Ended

	def survey_try(self, node, account, **fields):
		with Clerk(self, node, account) as session:
			session.login()
			return {"ids": [ident for _, ident in session.survey(**fields)]}
		return None

	def moves_arrived(self):
		surveys = [self.survey_try(self.nodes[0], desk) for desk in self.desks]
		stored = {event["id"] for event in self.events if event["op"] == "put" and event["outcome"] == "ok"}
		return all(surveys) and stored <= {ident for survey in surveys for ident in survey["ids"]}

	def read_back(self):
		with contextlib.suppress(Failure, imaplib.IMAP4.error):  # the checker names the messages
			wait_for("the moved messages", self.moves_arrived, interval=0.5)
		for account, node in zip((self.shelf, *self.desks), itertools.cycle(self.nodes)):
			wait_for(f"{node} to serve {account}", lambda: self.survey_try(node, account, final=True), interval=0.5)
		super().read_back()


class MovingFaults(ChangingFaults):
	LOAD = MovingLoad
	SIZE, ACCOUNTS = 4, 4
	SETTINGS = {**ChangingFaults.SETTINGS, "imap.acl": True}

	def rest_check(self):
		super().rest_check()
		for event in self.load.events:
			if event["op"] in ("move", "copy"):
				self.count[f"{event['op']} {event['outcome']}"] += 1
		if not self.count["move ok"]:
			raise Failure("no message was moved")
