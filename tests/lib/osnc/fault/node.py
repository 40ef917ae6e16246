# SPDX-License-Identifier: GPL-2.0-or-later
"""A porcupined of a test's own: ports, configuration, accounts, load and the ends it may come to. All of it is in one folder."""
import collections
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import time

from osnc import TOP
from osnc.fault import disk, record, wire
from osnc.fault.trial import BUILD, Failure
from osnc.node import Daemon, program_copy
from osnc.ports import ports_allocate
from osnc.wait import LIMIT, wait_for

TOOLS = os.path.join(TOP, "tests/fault")
SERVER = os.path.join(BUILD, "bin/porcupined")
LIAR = os.path.join(BUILD, "fault/liar.so")
PROGRAMS = (SERVER, LIAR)
DOMAIN = "node.example"

CONFIG = """
undelete.period = "1s"; # so that faults also meet the erasure of deleted mail, and compaction
user = "";
hostname = "mx.{domain}";
smtp = {{ listen = [ "{smtp}" ]; }};
lmtp = {{ listen = [ "{lmtp}" ]; }};
pop3 = {{ listen = [ "{pop3}" ]; plaintext_on_loopback = true; }};
pop3s = {{ listen = [ ]; }};
imap = {{ listen = [ ]; }};
imaps = {{ listen = [ ]; }};
submission = {{ listen = [ ]; }};
submissions = {{ listen = [ ]; }};
tls = {{ certificate = ""; key = ""; }};
metrics = {{ listen = ""; }};
control = {{ path = "{control}"; }};
auth = {{ yescrypt_cost = 1; }};
store = {{ path = "{store}"; segment_size = "4M"; body_memory = "128k"; reserve = "{reserve}"; compress = {compress}; }};
"""


class Node(Daemon):
	def __init__(self, folder, accounts=8, server=SERVER, shadow=False, compress=False, reserve="1M", settings=()):
		super().__init__(folder)
		self.arguments = [f"--set={assignment}" for assignment in settings]
		# Copies: a build that goes on meanwhile shall not change what is tested.
		self.program = program_copy(server, folder)
		self.files_write(os.path.join(folder, "history"), accounts, compress, reserve)
		if shadow:
			self.shadow = os.path.join(folder, "shadow")
			self.environment = {"LD_PRELOAD": shutil.copy(LIAR, folder), "LIAR_DIR": self.store, "LIAR_SHADOW": self.shadow,
					    "LIAR_SKIP": "index"}
			disk.init(self.store, self.shadow, "index")
		try:
			self.start()
			self.ask("domain.add", domain=DOMAIN)
			for person in self.people:
				self.ask("user.add", **person)
		except BaseException:
			self.kill()
			raise

	def files_write(self, history, accounts, compress, reserve):
		"""Allocates the ports, and writes the settings and the clients' list of accounts."""
		self.ports = ports_allocate(("smtp", "lmtp", "pop3"))
		self.at = {name: f"127.0.0.1:{port}" for name, port in self.ports.items()}
		self.history, self.replies = history, record.Replies(history)
		self.accounts = os.path.join(self.directory, "accounts.json")
		self.restarts = []
		os.makedirs(self.history, exist_ok=True)
		os.makedirs(self.store, mode=0o700, exist_ok=True)
		with open(self.config, "w", encoding="ascii") as file:
			file.write(CONFIG.format(domain=DOMAIN, store=self.store, control=self.control, compress=str(compress).lower(), reserve=reserve,
						 **self.at))
		self.people = [{"address": f"user{n}@{DOMAIN}", "password": f"secret {n}"} for n in range(accounts)]
		with open(self.accounts, "w", encoding="ascii") as file:
			json.dump(self.people, file)

	def start(self, timeout=LIMIT):
		"""Starts the server; returns when it greets, or raises. The seconds are noted in restarts."""
		self.launch()
		began = time.monotonic()
		wait_for("the server to greet", lambda: self.answers() and self.greets(), timeout, 0.002)
		self.restarts.append(time.monotonic() - began)

	def replies_wait(self, what, good, since=None):
		"""Waits until good() accepts the counts of the clients' reply codes since then (default: now); returns them."""
		since = time.time() if since is None else since
		try:
			wait_for(what, lambda: self.check_alive() or good(self.replies.since(since)), interval=0.1)
		except Failure as failure:
			tail = self.tail() if self.running() else ""
			raise Failure(f"{failure}\nreplies {dict(self.replies.since(since))}\n{tail}") from None
		return self.replies.since(since)

	def greets(self):
		try:
			conn = wire.Lines(self.at["smtp"], 5)
		except wire.Broken:
			return False
		try:
			return conn.line().startswith(b"220")
		except wire.Broken:
			return False
		finally:
			conn.close()

	def dead(self):
		return not self.running()

	def request(self, verb, **members):
		"""Like ask(), without waiting: a connection to close once the answer does not matter any more."""
		conn = socket.socket(socket.AF_UNIX)
		conn.connect(self.control)
		conn.sendall(json.dumps({"verb": verb, **members}).encode() + b"\n")
		return conn

	def bound_set(self, percent):
		"""Changes store.dead_percent in the file. At the next reload, a round of compaction begins."""
		with open(self.config, encoding="ascii") as file:
			text = file.read()
		with open(self.config, "w", encoding="ascii") as file:
			file.write(re.sub(r"(dead_percent = \d+; )?segment_size", f"dead_percent = {percent}; segment_size", text))

	# ---- power

	def cut(self, seed):
		"""What a power cut leaves; the server is dead. After an orderly end the index is synced and says so: then it must stay whole."""
		try:
			with open(os.path.join(self.store, "index", "life"), encoding="ascii") as file:
				clean = " clean 1 " in file.read()
		except (FileNotFoundError, UnicodeDecodeError):
			clean = False
		return disk.cut(self.store, self.shadow, seed, "index", clean)

	def order(self, **orders):
		disk.order(self.shadow, **orders)

	# ---- load and verdict

	def load(self, seed, writers=6, readers=3, rate=0):
		"""Starts the client; end it with finish()."""
		return subprocess.Popen([os.path.join(TOOLS, "client"), "load", "--accounts", self.accounts, "--history", self.history, "--smtp",
					 self.at["smtp"], "--lmtp", self.at["lmtp"], "--pop3", self.at["pop3"], "--writers", str(writers),
					 "--readers", str(readers), "--rate", str(rate), "--seed", str(seed)], stdout=subprocess.DEVNULL)

	@staticmethod
	def finish(client):
		client.send_signal(signal.SIGTERM)
		if client.wait(120) != 0:
			raise Failure(f"the client ended with status {client.returncode}")

	def check(self, show=20):
		"""Reads all mail back and asks the checker: (its exit status, its output, {verdict: count}, counts)."""
		run = subprocess.run([os.path.join(TOOLS, "client"), "readback", "--accounts", self.accounts, "--history", self.history, "--pop3",
				      self.at["pop3"]], capture_output=True, text=True, check=False, timeout=600)
		if run.returncode != 0:
			raise Failure(f"read-back: {run.stderr}\n{self.tail()}")
		verdicts = os.path.join(self.directory, "verdicts")
		run = subprocess.run([os.path.join(TOOLS, "history"), "--json", verdicts, "--show", str(show), self.history], capture_output=True,
				     text=True, check=False)
		if run.returncode == 2:
			raise Failure(run.stdout)
		with open(verdicts, encoding="ascii") as file:
			found = json.load(file)
		return run.returncode, run.stdout, found["verdicts"], collections.Counter(found["count"])

	def must_be_right(self):
		status, output, _, count = self.check()
		if status != 0:
			raise Failure(f"the checker says:\n{output}\n{self.tail()}")
		self.must_be_sound()
		return count

	def must_be_sound(self):
		"""Every checksum holds, and the index says what the log says."""
		found = self.ask("scrub")
		if found["bad_records"] or found["missing"] or found["index_errors"]:
			raise Failure(f"scrub: {found['bad_records']} bad, {found['missing']} missing, {found['index_errors']} index errors: "
				      f"{found['findings'][:20]}\n{self.tail()}")
