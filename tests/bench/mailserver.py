# SPDX-License-Identifier: GPL-2.0-or-later
"""The two servers that tests/bench/mail and tests/bench/imap compare, and what these read about the machine they run on."""
import contextlib
import glob
import os
import re
import signal
import subprocess
import tempfile
import time

from osnc import TOP, Failure
from osnc.node import Daemon
from osnc.ports import ports_allocate
from osnc.wait import wait_for

BIN = os.path.join(TOP, "build/default/bin")
WORK = os.path.join(TOP, "build/bench/mail")
DOMAIN = "porc.test"
PASSWORD = "test"
CALLS = ("fsync", "fdatasync", "sync_file_range", "syncfs", "sync")

CONFIG = """
problems.check_domains = false; # its domain is not in DNS
user = "";
hostname = "mx.porc.test";
smtp = {{ listen = [ "127.0.0.1:{smtp}" ]; }};
lmtp = {{ listen = [ "unix:{folder}/lmtp" ]; }};
pop3 = {{ listen = [ "127.0.0.1:{pop3}" ]; plaintext_on_loopback = true; }};
pop3s = {{ listen = [ "127.0.0.1:{pop3s}" ]; }};
imap = {{ listen = [ "127.0.0.1:{imap}" ]; plaintext_on_loopback = true; }};
imaps = {{ listen = [ ]; }};
submission = {{ listen = [ ]; }};
submissions = {{ listen = [ ]; }};
tls = {{ certificate = "{folder}/certificate.pem"; key = "{folder}/key.pem"; }};
metrics = {{ listen = ""; }};
control = {{ path = "{folder}/control"; }};
store = {{ path = "{folder}/store"; }};
"""


def is_traced(pid):
	"""Whether every thread has a tracer. A process that has exited needs none."""
	for path in glob.glob(f"/proc/{pid}/task/*/status"):
		with contextlib.suppress(OSError), open(path, encoding="utf-8") as file:
			status = file.read()
			if "TracerPid:\t0\n" in status and "State:\tZ" not in status:
				return False
	return True


class Group:
	"""A control group: it counts the CPU of a server's processes and knows them. Without control groups it knows nothing."""

	def __init__(self, name):
		if os.path.exists("/sys/fs/cgroup/cgroup.controllers"):
			root, counter = "/sys/fs/cgroup", "cpu.stat"
		else:
			root, counter = "/sys/fs/cgroup/cpuacct", "cpuacct.usage"
		try:
			self.path = tempfile.mkdtemp(prefix=f"osnc-bench-{name}-", dir=root)  # process ids begin anew in a namespace
		except OSError:
			self.path = None
		self.counter = os.path.join(self.path, counter) if self.path else "machine"

	def enter(self):
		if self.path:
			with open(os.path.join(self.path, "cgroup.procs"), "w", encoding="ascii") as file:
				file.write("0")

	def processes(self):
		if not self.path:
			return []
		with open(os.path.join(self.path, "cgroup.procs"), encoding="ascii") as file:
			return [pid for pid in file.read().split() if pid != "0"]

	def cpu(self):
		"""Seconds of all processes since the group was made; 0 if nobody counts them."""
		if not self.path:
			return 0.0
		with open(self.counter, encoding="ascii") as file:
			word = file.read().split()
		return int(word[0]) / 1e9 if len(word) == 1 else int(word[word.index("usage_usec") + 1]) / 1e6

	def calls(self, folder, act):
		"""Calls that wait for the disk while act() runs, and what it returned; None where the processes are not known."""
		if not self.processes():
			return None
		summary = os.path.join(folder, "strace")
		attach = [word for pid in self.processes() for word in ("-p", pid)]
		with open(summary + ".log", "wb") as log:
			tracer = subprocess.Popen(["strace", "-f", "-c", "-o", summary, "-e", "trace=" + ",".join(CALLS)] + attach, stderr=log)
		wait_for("strace to attach", lambda: tracer.poll() is not None or all(map(is_traced, self.processes())))
		found = act()
		tracer.send_signal(signal.SIGINT)
		tracer.wait(60)
		calls = dict.fromkeys(CALLS, 0)
		with open(summary, encoding="ascii") as file:
			for line in file:
				# "% time, seconds, usecs/call, calls, [errors,] syscall"
				if (match := re.match(r"\s*[\d.]+\s+[\d.]+\s+\d+\s+(\d+)\s+(?:\d+\s+)?(\w+)$", line)) and match[2] in calls:
					calls[match[2]] += int(match[1])
		return calls, found

	def remove(self):
		for _ in range(100 if self.path else 0):
			try:
				os.rmdir(self.path)
				return
			except OSError:
				time.sleep(0.1)


def written(path):
	"""Octets and flushes the device beneath path took since the machine was started; (0, 0) if it does not tell."""
	number = os.stat(path).st_dev
	with open("/proc/diskstats", encoding="ascii") as file:
		for line in file:
			word = line.split()
			if (int(word[0]), int(word[1])) == (os.major(number), os.minor(number)):
				return int(word[9]) * 512, int(word[18]) if len(word) > 18 else 0
	return 0, 0


class Node:
	"""porcupined with the newest level of defaults."""

	name = "porcupined"
	drain = []

	def __init__(self, accounts, folder=os.path.join(WORK, "node"), settings=""):
		self.folder = folder
		self.ports = ports_allocate(("smtp", "pop3", "pop3s", "imap"))
		self.smtp, self.pop3, self.pop3s, self.imap = (f"127.0.0.1:{port}" for port in self.ports.values())
		self.lmtp = f"unix:{folder}/lmtp"
		self.group = Group("node")
		subprocess.run(["rm", "-rf", folder], check=True)
		os.makedirs(os.path.join(folder, "store"), mode=0o700)
		with open(os.path.join(folder, "config"), "w", encoding="ascii") as file:
			file.write(CONFIG.format(folder=folder, **self.ports) + settings)
		self.daemon = Daemon(folder, ports=self.ports)
		self.daemon.program, self.ask = os.path.join(BIN, "porcupined"), self.daemon.ask
		try:
			self.start()
			self.ask("domain.add", domain=DOMAIN)
			for number in range(accounts):
				self.ask("user.add", address=f"u{number}@{DOMAIN}", password=PASSWORD)
		except BaseException:
			self.end()
			raise

	def start(self):
		self.daemon.start(preexec_fn=self.group.enter)

	def restart(self):
		self.daemon.stop()
		self.start()

	def end(self):
		try:
			if self.daemon.running():
				self.daemon.stop()
		finally:
			self.daemon.kill()
			self.group.remove()


class Peer:
	"""Postfix and Dovecot as tests/bench/peers started them around us."""

	name = "Postfix 3.7 + Dovecot 2.3"
	smtp = "127.0.0.1:2525"
	pop3 = "127.0.0.1:2110"
	pop3s = None
	imap = "127.0.0.1:2143"
	imaps = "127.0.0.1:2993"

	def __init__(self):
		self.folder = os.environ["PEER_MAIL"]
		self.lmtp = os.environ["PEER_LMTP"]
		self.drain = [os.path.join(self.folder, "spool", queue) for queue in ("maildrop", "incoming", "active", "deferred")]
		self.group = Group.__new__(Group)
		self.group.path = os.environ.get("PEER_GROUP") or None
		self.group.counter = os.environ.get("PEER_COUNTER", "machine")

	def end(self):
		pass


class Cyrus(Peer):
	"""The second IMAP server of tests/bench/peers."""

	name = "Cyrus 3.6"
	imap = "127.0.0.1:3143"

	def __init__(self):
		super().__init__()
		self.lmtp = f"unix:{self.folder}/cyrus/lmtp"
		self.group.path = os.environ["PEER_CYRUS"]
		self.group.counter = os.path.join(self.group.path, os.path.basename(self.group.counter))
		wait_for("Cyrus to start", lambda: os.path.exists(self.lmtp.removeprefix("unix:")))
