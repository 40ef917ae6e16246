# SPDX-License-Identifier: GPL-2.0-or-later
"""The servers of tests/bench/disk with the mix in their mailboxes, and the bytes that they store, read and write."""
import collections
import contextlib
import os
import random
import re
import smtplib
import subprocess
import tempfile
import time
from pathlib import Path

from disk_mix import ACCOUNTS
from imapmail import Session
from mailserver import DOMAIN
from osnc import require
from osnc.fault.machine import TimeWarp
from osnc.proc import proc_read
from osnc.wait import wait_for
from speed_pairs import literal_of

MAILBOXES = ("INBOX", "Sent")
DAY = 86400
UNDELETE_DAYS = 14  # the shipped undelete.period
IMAGE_SIZE = 32 << 30  # sparse
QUIET_SECONDS = 2  # without a change, after which a server's background work counts as done


def files_list(directory):
	return [path for path in Path(directory).rglob("*") if path.is_file()]


def space_used(directory):
	"""Counts allocated blocks, and a file with several names once."""
	blocks = {}
	for path in Path(directory).rglob("*"):
		with contextlib.suppress(FileNotFoundError):
			status = path.lstat()
			blocks[status.st_ino] = status.st_blocks
	return 512 * sum(blocks.values())


def files_evict(directory):
	"""Leaves the rest of the machine's page cache alone. Pages that a process has mapped stay."""
	for path in files_list(directory):
		with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:
			os.fsync(file.fileno())
			os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


@contextlib.contextmanager
def file_system_open(work):
	"""Yields a directory on a device of its own, whose counters know nothing of the rest of the machine.

	A process's own count of written bytes is too high, because it includes each large folio whole.
	"""
	with tempfile.TemporaryDirectory(dir=work) as directory, tempfile.NamedTemporaryFile(dir=work) as image:
		image.truncate(IMAGE_SIZE)
		subprocess.run(["mkfs.ext4", "-q", "-O", "^has_journal", "-E", "lazy_itable_init=0", image.name], check=True)
		subprocess.run(["mount", "-o", "loop", image.name, directory], check=True)
		try:
			yield directory
		finally:
			subprocess.run(["umount", directory], check=True)


def bytes_read(site):
	"""Sums the reads from the disk over the site's processes. A parent's includes its children that have exited."""
	total = 0
	for pid in site.group.processes():
		with contextlib.suppress(FileNotFoundError, ProcessLookupError):
			total += int(re.search(r"^read_bytes: (\d+)", proc_read(pid, "io"), re.M)[1])
	return total


def quiet_wait(sample):
	"""Returns the value of sample() once it has stopped changing."""
	def is_steady():
		before = sample()
		time.sleep(QUIET_SECONDS)
		return sample() == before

	wait_for("the end of the background work", is_steady, 600)
	return sample()


def session_open(site, account, number=0):
	return contextlib.closing(Session(site.servers[number % len(site.servers)], f"u{account}"))


def mailboxes_select(site):
	"""Yields each account's mailboxes, with a session that has selected the mailbox."""
	for account in range(ACCOUNTS):
		with session_open(site, account, account) as session:
			for mailbox in MAILBOXES:
				session.ask(f"SELECT {mailbox}")
				yield account, mailbox, session


def sizes_fetch(session):
	"""Returns {UID: size}."""
	answer = session.ask("UID FETCH 1:* (UID RFC822.SIZE)")
	return {int(uid): int(size) for uid, size in re.findall(rb"UID (\d+) RFC822.SIZE (\d+)", answer)}


def body_of(text):
	"""Servers add fields to the header."""
	return text.partition(b"\r\n\r\n")[2]


def mix_deliver(site, mix):
	"""Sends one message at a time, to each server in turn, so that the layout on the disk repeats."""
	for account in range(ACCOUNTS):
		with session_open(site, account) as session:
			if b"Sent" not in session.ask('LIST "" Sent'):
				session.ask("CREATE Sent")
			session.ask("SELECT INBOX")  # Dovecot defers one of two deliveries that both create a mailbox
	for number, message in enumerate(mix):
		if message.mailbox == "Sent":
			with session_open(site, message.accounts[0], number) as session:
				session.append("Sent", message.text)
			continue
		host, port = site.servers[number % len(site.servers)].smtp.split(":")
		with smtplib.SMTP(host, int(port), "out.provider.example", 300) as client:
			recipients = [f"u{account}@{DOMAIN}" for account in message.accounts]
			refused = client.sendmail("bounces@provider.example", recipients, message.text)
			require(not refused, f"{site.name} has refused {refused}")
	wait_for("an empty queue", lambda: not any(map(files_list, site.drain)), 600)


class Mailstore:
	"""A site that has received the mix. Subclasses have space_measure(), restart_cold() and erasure_finish()."""

	def __init__(self, site, mix):
		self.site, self.bodies = site, collections.defaultdict(collections.Counter)
		for message in mix:
			for account in message.accounts:
				self.bodies[account, message.mailbox][hash(body_of(message.text))] += 1

	def mail_check(self):
		"""Requires that the mailboxes have exactly the expected bodies. Returns the size of their messages."""
		total = 0
		for account, mailbox, session in mailboxes_select(self.site):
			texts = [literal_of(session.ask(f"UID FETCH {uid} BODY.PEEK[]")) for uid in sizes_fetch(session)]
			found = collections.Counter(hash(body_of(text)) for text in texts)
			require(found == self.bodies[account, mailbox], f"{self.site.name}: {mailbox} of u{account} has wrong mail")
			total += sum(map(len, texts))
		return total

	def third_erase(self):
		"""The choice depends on a message's body, so that all servers erase the same copies."""
		for account, mailbox, session in mailboxes_select(self.site):
			for uid in sizes_fetch(session):
				body = body_of(literal_of(session.ask(f"UID FETCH {uid} BODY.PEEK[]")))
				if not random.Random(b"%d %b" % (account, body)).randrange(3):
					session.ask(f"UID STORE {uid} +FLAGS.SILENT (\\Deleted)")
					self.bodies[account, mailbox][hash(body)] -= 1
			session.ask("EXPUNGE")
		self.erasure_finish()

	def cold_read(self, items):
		"""Returns the KB that the first sync of the largest INBOX reads from the disk, and the number of messages."""
		self.restart_cold()
		before = bytes_read(self.site)
		with session_open(self.site, 0) as session:
			session.ask("EXAMINE INBOX")
			answer = session.ask(f"FETCH 1:* (UID FLAGS RFC822.SIZE {items})")
			read = bytes_read(self.site) - before
		count = len(re.findall(rb"^\* \d+ FETCH ", answer, re.M))
		require(count == self.bodies[0, "INBOX"].total(), f"{self.site.name} has answered for {count} messages")
		return read / 1000, count


class NodeStore(Mailstore):
	def __init__(self, site, mix):
		super().__init__(site, mix)
		self.node, = site.cluster.nodes
		self.directory = self.node.store

	def restart_cold(self):
		self.node.stop()
		files_evict(self.directory)
		self.node.start()
		quiet_wait(lambda: bytes_read(self.site))
		files_evict(self.directory)

	def space_measure(self):
		"""A running node also has two preallocated segments, whose size does not depend on the mail."""
		self.node.stop()
		space = space_used(self.directory)
		self.node.start()
		return space

	def runs_count(self, job):
		return [row["runs"] for row in self.node.ask("jobs")["jobs"] if row["name"] == job]

	def erasure_finish(self):
		"""Deleted mail is erased when undelete.period ends. One further day then passes."""
		def minutes_pass(event, condition):
			wait_for(event, lambda: condition() or warp.advance(60), 600, interval=0.5)

		self.node.stop()
		warp = TimeWarp(self.node.directory, [self.node])
		self.node.start()
		warp.advance(UNDELETE_DAYS * DAY)
		minutes_pass("the end of undelete.period", lambda: self.node.metric("porcupined_undelete_erased_total") and
			     not self.node.metric("porcupined_undelete_messages"))
		runs = self.runs_count("compaction")
		warp.advance(DAY)
		if runs:  # release 0.5.0 lacks this job
			minutes_pass("the daily compaction", lambda: self.runs_count("compaction") > runs)
		quiet_wait(lambda: space_used(self.directory))


class DovecotStore(Mailstore):
	def __init__(self, site, mix):
		super().__init__(site, mix)
		self.top = Path(site.servers[0].folder)
		self.directory = self.top / "vmail"

	def space_measure(self):
		return space_used(self.directory)

	def restart_cold(self):
		"""Each session has a process of its own."""
		files_evict(self.directory)

	def erasure_finish(self):
		"""A site with mdbox runs this every night."""
		doveadm = ["chroot", self.top.parent / "root", "doveadm", "-c", self.top / "dovecot/dovecot.conf"]
		for account in range(ACCOUNTS):
			subprocess.run([*doveadm, "purge", "-u", f"u{account}@{DOMAIN}"], check=True)
