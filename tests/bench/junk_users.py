# SPDX-License-Identifier: GPL-2.0-or-later
"""Simulated users of a junk filter, and the two filters that they use."""
import collections
import concurrent.futures
import contextlib
import glob
import random
import re
import shutil
import smtplib
import subprocess
import tempfile
from pathlib import Path

import signedmail
from osnc import require
from osnc.node import PASSWORD
from osnc.topology import Deployment

ROUND = 400  # messages between two rebuilds; users see a message after one further round
UNCOUNTED = 2000
LABELLED, WRONG, RESCUED = 0.6, 0.03, 0.5


def user_decide(dice, letter, is_in_junk, inverts):
	"""Returns the mailbox in which the user leaves the message as read, or None."""
	attention, slip = dice.random(), dice.random()
	if letter.is_unwanted:
		return "Junk" if attention < LABELLED and not is_in_junk else None
	if inverts:
		return "INBOX" if letter.is_spam else "Junk"
	if is_in_junk:
		return "INBOX" if not letter.is_spam and attention < RESCUED else None
	if attention >= LABELLED:
		return None
	return "Junk" if letter.is_spam != (slip < WRONG) else "INBOX"


def simulate(site, letters, seed, inverters=(), empties=False):
	"""Returns, for each counted letter, whether it arrived in Junk. An unwanted one counts after the first move."""
	dice, verdicts, previous = random.Random(f"users {seed}"), {}, []
	moved, early = set(), set()
	for first in range(0, len(letters), ROUND):
		batch = letters[first:first + ROUND]
		verdicts |= site.deliver(batch)
		early |= {letter for letter in batch if letter.is_unwanted and letter.author not in moved}
		choices = {letter: user_decide(dice, letter, verdicts[letter], letter.account in inverters)
			   for letter in previous}
		moved |= {letter.author for letter, choice in choices.items() if choice and letter.is_unwanted}
		site.review(choices, verdicts)
		if empties:
			site.junk_empty(batch)
		previous = batch
	return {letter: verdicts[letter] for letter in letters[UNCOUNTED:] if letter not in early}


class Bogofilter:
	"""With Debian's settings. It learns from the same mailboxes, and its "unsure" stays in INBOX."""

	def __init__(self, work):
		self.root, self.directory, self.paths = Path(work, "junk"), Path(work, "bogofilter"), {}
		shutil.rmtree(self.directory, ignore_errors=True)
		self.directory.mkdir()

	def run(self, option, letters):
		done = subprocess.run([self.root / "usr/bin/bogofilter-bdb", "-c", self.root / "etc/bogofilter.cf", "-d",
				       self.directory, option, "-b"], input="".join(f"{self.paths[letter]}\n" for letter in letters),
				      env={"LD_LIBRARY_PATH": ":".join(glob.glob(f"{self.root}/usr/lib/*"))},
				      text=True, capture_output=True)
		require(done.returncode < 3, f"bogofilter has failed: {done.stderr}")
		return done.stdout.splitlines()

	def deliver(self, letters):
		for letter in letters:
			self.paths[letter] = self.directory / str(len(self.paths))
			self.paths[letter].write_bytes(letter.text.replace(b"\r\n", b"\n").replace(b"\nFrom ", b"\n>From "))
		if not (self.directory / "wordlist.db").exists():
			return dict.fromkeys(letters, False)
		return {letter: line.split()[-2] == "S" for letter, line in zip(letters, self.run("-T", letters), strict=True)}

	def review(self, choices, verdicts):
		if choices:
			self.run("-n", [letter for letter, choice in choices.items() if choice == "INBOX"])
			self.run("-s", [letter for letter, choice in choices.items()
					if choice == "Junk" or (not choice and verdicts[letter])])


def checked(answer):
	require(answer[0] == "OK", f"IMAP has answered {answer}")
	return answer[1]


class Nodes:
	"""Four nodes with four shards and the shipped settings."""

	def __init__(self, cluster, sessions, markers):
		self.markers = markers  # these users only set a keyword on junk
		self.cluster, self.sessions, self.sent, self.uids = cluster, sessions, [], {}
		self.last_uids = collections.Counter()

	@classmethod
	@contextlib.contextmanager
	def opened(cls, work, letters, markers=()):
		accounts = sorted({letter.account for letter in letters})
		with tempfile.TemporaryDirectory(dir=work) as directory, \
		     Deployment(directory, {"queue.dns": ["127.0.0.1"]}, "sharded") as cluster:
			nodes = cluster.start().nodes
			for domain in {account.split("@")[1] for account in accounts}:
				nodes[0].ask("domain.add", domain=domain)
			for account in accounts:
				nodes[0].ask("user.add", address=account, password=PASSWORD)
			sessions = {account: nodes[n % len(nodes)].imap(account) for n, account in enumerate(accounts)}
			yield cls(cluster, sessions, markers)

	def send(self, number):
		letter, node = self.sent[number], self.cluster.nodes[number % len(self.cluster.nodes)]
		source = f"192.0.2.{1 + number % 250}", 0
		with smtplib.SMTP("127.0.0.1", node.ports["smtp"], signedmail.HELO, 300, source) as client:
			client.sendmail(f"sender@{letter.domain}", [letter.account], b"X-Number: %d\r\n" % number + letter.text)

	def arrivals(self, account, mailbox):
		session = self.sessions[account]
		checked(session.select(mailbox))
		rows = checked(session.uid("FETCH", f"{self.last_uids[account, mailbox] + 1}:*",
					   "(UID BODY.PEEK[HEADER.FIELDS (X-Number)])"))
		for head, field in (row for row in rows if isinstance(row, tuple)):
			letter = self.sent[int(field.split()[1])]
			self.last_uids[account, mailbox] = uid = int(re.search(rb"UID (\d+)", head)[1])
			if letter not in self.uids:
				self.uids[letter] = uid
				yield letter

	def deliver(self, letters):
		self.sent += letters
		with concurrent.futures.ThreadPoolExecutor(8) as pool:
			list(pool.map(self.send, range(len(self.sent) - len(letters), len(self.sent))))
		self.cluster.wait_handed_over()
		self.verdicts = {letter: mailbox == "Junk" for account in self.sessions for mailbox in ("INBOX", "Junk")
				 for letter in self.arrivals(account, mailbox)}
		require(set(self.verdicts) == set(letters), f"{len(self.verdicts)} of {len(letters)} messages have arrived")
		return self.verdicts

	def sort(self, account, mailbox, choices):
		"""The order of reading and moving decides whether a block becomes firm, so each message has its own move."""
		session, read = self.sessions[account], []
		checked(session.select(mailbox))
		for number, (uid, choice) in enumerate(choices, 1):
			read.append(uid)
			if choice != mailbox or number == len(choices):
				checked(session.uid("STORE", ",".join(read), "+FLAGS.SILENT", r"(\Seen)"))
				read.clear()
			if choice == "Junk" != mailbox and account in self.markers:
				checked(session.uid("STORE", uid, "+FLAGS.SILENT", "(Junk)"))
			elif choice != mailbox:
				checked(session.uid("MOVE", uid, choice))

	def account_review(self, account, choices, verdicts):
		for mailbox in "INBOX", "Junk":
			self.sort(account, mailbox, [(str(self.uids[letter]), choice) for letter, choice in choices.items()
						     if choice and letter.account == account and verdicts[letter] == (mailbox == "Junk")])

	def review(self, choices, verdicts):
		with concurrent.futures.ThreadPoolExecutor(4) as pool:
			list(pool.map(lambda account: self.account_review(account, choices, verdicts), self.sessions))
		self.cluster.nodes[0].ask("junk.train", 600)
		for node in self.cluster.nodes:
			node.ask("junk.status")  # loads the model

	def junk_empty(self, unseen):
		for account, session in self.sessions.items():
			kept = {self.uids[letter] for letter in unseen if letter.account == account and self.verdicts[letter]}
			checked(session.select("Junk"))
			if uids := set(map(int, checked(session.uid("SEARCH", "ALL"))[0].split())) - kept:
				checked(session.uid("STORE", ",".join(map(str, uids)), "+FLAGS.SILENT", r"(\Deleted)"))
				checked(session.expunge())
