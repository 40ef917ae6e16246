# SPDX-License-Identifier: GPL-2.0-or-later
"""The node of tests/bench/backup, with its backup and its repository. All three outlast the process."""
import base64
import contextlib
import dataclasses
import json
import random
import re
import subprocess
import time
from pathlib import Path

from mailrun import LONE
from osnc import BIN, TOP, require
from osnc.fault.machine import TimeWarp
from osnc.node import DOMAIN, PASSWORD, Node
from osnc.proc import cpu_seconds
from osnc.wait import wait_for

DAY = 86400
MESSAGE_BYTES = 70_000
ACCOUNTS = [f"u{number}@{DOMAIN}" for number in range(40)]
ADMINISTRATOR = f"admin@{DOMAIN}"
PATIENCE = 3600  # seconds
# Deleted mail is erased at once instead of 14 days later. A backup does not contain the search index.
SETTINGS = {**LONE, "undelete.period": "0", "search.index_size": 0}


@dataclasses.dataclass
class Run:
	uploaded: int
	verified: int
	checks: int


def sizes_list(directory):
	return {path: path.stat().st_size for path in directory.rglob("*") if path.is_file()}


def message_create():
	"""An attachment of random bytes packs worse than real mail does."""
	attachment = random.randbytes(int(MESSAGE_BYTES * random.uniform(0.5, 1.5) * 57 / 78))
	header = b"Subject: a file\nMIME-Version: 1.0\nContent-Type: application/pdf\nContent-Transfer-Encoding: base64\n\n"
	return (header + base64.encodebytes(attachment)).replace(b"\n", b"\r\n")


class Site:
	def __init__(self, directory):
		self.directory = Path(directory)
		self.backup, self.repository = self.directory / "backup", self.directory / "repository"
		self.node = Node(str(self.directory / "node"), "n1", SETTINGS)
		self.ahead_file = self.directory / "ahead"
		self.warp = TimeWarp(directory, [self.node])
		self.offsite = [f"{TOP}/tools/offsite/porcupine-offsite", f"--config={directory}/offsite.conf"]
		if self.ahead_file.exists():
			self.warp.ahead.value = int(self.ahead_file.read_text())
			self.node.start()
		else:
			self.create()

	def create(self):
		(self.directory / "offsite.conf").write_text(
			f"RESTIC_REPOSITORY={self.repository}\nRESTIC_PASSWORD={PASSWORD}\n"
			f"RESTIC_CACHE_DIR={self.directory}/cache\nSTATE_FILE={self.directory}/checked\n")
		self.restic("init")
		self.node.start()
		self.node.ask("domain.add", domain=DOMAIN)
		for address in ADMINISTRATOR, *ACCOUNTS:
			self.node.ask("user.add", address=address, password=PASSWORD)
		self.node.ask("role.set", address=ADMINISTRATOR, role="administrator")
		self.time_pass(0)

	def close(self):
		if self.node.running():
			self.node.stop()

	def restic(self, *words):
		done = subprocess.run([*self.offsite, "restic", *words], capture_output=True, text=True)
		require(not done.returncode, f"restic {words[0]} has failed: {done.stderr}")

	def key_renew(self):
		"""restic fits the cost of opening a repository to the machine's speed at the time when it creates the key."""
		(self.directory / "password").write_text(PASSWORD)
		self.restic("key", "passwd", f"--new-password-file={self.directory}/password")

	@contextlib.contextmanager
	def problems_hurried(self):
		"""A shorter delay can only add notices."""
		self.node.settings["problems.delay"] = 1
		self.node.reload()
		yield
		del self.node.settings["problems.delay"]
		self.node.reload()

	def backup_size(self):
		return sum(sizes_list(self.backup).values())

	def fill(self, size):
		missing = int(size - self.backup_size()) // MESSAGE_BYTES
		if missing * MESSAGE_BYTES < size / 20:
			return
		self.node.stop()
		seed = random.getrandbits(63)
		subprocess.run([f"{BIN}/bench-fill", self.node.store, *map(str, (missing, MESSAGE_BYTES, seed))], check=True)
		self.node.start()
		self.run()

	def command_run(self):
		"""Runs the command of porcupined-backup.service. The upload has the node's clock, which decides on the night."""
		clock = [f"{name}={self.node.environment[name]}" for name in ("OSNC_TIME_WARP", "LD_PRELOAD")]
		return subprocess.run([f"{BIN}/porcupinectl", "--socket", self.node.control, "--json", "backup", self.backup,
				       "--every=15m", "--then=" + " ".join([*clock, *self.offsite, "upload"])],
				      capture_output=True, text=True)

	def run(self):
		before = sizes_list(self.repository)
		done = self.command_run()
		require(not done.returncode, f"the backup has failed: {done.stdout}{done.stderr}")
		uploaded = sum(size for path, size in sizes_list(self.repository).items() if path not in before)
		return Run(uploaded, json.loads(done.stdout)["verified_bytes"], done.stderr.count("no errors were found"))

	def run_fail(self):
		hidden = self.repository.rename(self.directory / "hidden")
		try:
			require(self.command_run().returncode, "a run without the repository has succeeded")
		finally:
			hidden.rename(self.repository)

	def time_pass(self, seconds):
		self.warp.advance(seconds)
		self.ahead_file.write_text(str(self.warp.ahead.value))

	def idle_wait(self):
		"""After a step of the clock, the node's jobs catch up."""
		def is_idle():
			before = cpu_seconds(pids)
			time.sleep(1)
			return cpu_seconds(pids) - before < 0.025

		pids = self.node.pids()
		wait_for("the end of the background work", is_idle, PATIENCE)

	def mail_send(self, size):
		with self.node.smtp() as client:
			while size > 0:
				message = message_create()
				client.sendmail("sender@client.example", [random.choice(ACCOUNTS)], message)
				size -= len(message)

	def inboxes_select(self):
		for address in ACCOUNTS:
			with self.node.imap(address, limit=PATIENCE) as client:
				client.select()
				yield address, client

	def uids_next(self):
		return {address: int(client.response("UIDNEXT")[1][0]) for address, client in self.inboxes_select()}

	def mail_delete(self, share, first=None):
		"""Spares each account's messages below the UID in 'first'."""
		for address, client in self.inboxes_select():
			uids = [uid for uid in client.uid("SEARCH", "ALL")[1][0].decode().split()
				if not first or int(uid) >= first[address]]
			chosen = [uid for uid in uids if random.random() < share]
			for start in range(0, len(chosen), 500):
				status, _ = client.uid("STORE", ",".join(chosen[start:start + 500]), "+FLAGS.SILENT", r"(\Deleted)")
				require(status == "OK", f"{address} cannot delete mail")
			require(client.expunge()[0] == "OK", f"{address} cannot expunge mail")

	def compaction_wait(self):
		def runs_count():
			return next(job["runs"] for job in self.node.ask("jobs")["jobs"] if job["name"] == "compaction")

		def day_pass():
			runs = runs_count()
			self.time_pass(DAY)
			wait_for("the daily compaction", lambda: runs_count() > runs or self.time_pass(60), PATIENCE, interval=1)

		# The first round may have begun before the last deletion.
		day_pass()
		day_pass()

	def notices_count(self):
		texts = self.node.messages(ADMINISTRATOR).values()
		return sum(bool(re.search(rb"backup-(failed|overdue)", text)) for text in texts)
