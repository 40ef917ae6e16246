# SPDX-License-Identifier: GPL-2.0-or-later
"""One porcupined process with its directory, its control socket and stock clients for its ports."""
import collections
import contextlib
import http.client
import imaplib
import json
import os
import poplib
import shutil
import signal
import smtplib
import socket
import subprocess

from osnc import BIN, Failure
from osnc.ports import port_allocate, ports_allocate
from osnc.proc import process_is_stopped
from osnc.settings import settings_adapt
from osnc.wait import LIMIT, wait_for

DOMAIN = "cluster.example"
PASSWORD = "secret"
SYSTEM_ROOTS = "/etc/ssl/certs/ca-certificates.crt"
FRONT_REFUSAL = b"a front has exceeded its rights"
LISTENERS = ("smtp", "lmtp", "submission", "pop3", "imap")
DEVIATIONS = {
	"auth.yescrypt_cost": 1,  # it would take most of the tests' CPU time
	"problems.check_domains": False,  # the tests' domains are not in DNS
	"quota.warn_percent": 0,  # an account that a test has filled would get a message at any time within 5 s
	"forward.owner_notice": False,  # the filters that a test sets up would add to the messages that it counts
}


class Refused(Failure):
	"""A control request was answered with an error."""


def settings_format(settings):
	"""Turns {"group.name": value} into the text of a settings file, leaving out the values that are None."""
	lines, groups = [], collections.defaultdict(list)
	for key, value in settings.items():
		group, _, name = key.rpartition(".")
		if value is not None:
			(groups[group] if group else lines).append(f"{name} = {json.dumps(value)};")
	return "\n".join(lines + [f"{group} = {{ {' '.join(rows)} }};" for group, rows in groups.items()]) + "\n"


def program_copy(program, directory):
	"""Copies a build of porcupined, and its front if that release has one. Returns the path of the copy."""
	front = os.path.join(os.path.dirname(os.path.realpath(program)), "porcupined-front")
	if os.path.exists(front):
		shutil.copy(front, directory)
	return shutil.copy(program, os.path.join(directory, "porcupined"))


def answer_record(verb, answer):
	"""For Api.test_recorded_answers of tests/interop/api.test."""
	if "OSNC_ANSWERS" in os.environ:
		with open(os.path.join(os.environ["OSNC_ANSWERS"], f"{verb}.{os.getpid()}"), "a", encoding="ascii") as file:
			if file.tell() < 1 << 20:
				file.write(json.dumps(answer) + "\n")


class Endpoint:
	"""The client's view of a node: ports on 127.0.0.1 of its namespace, and the control socket."""

	def __init__(self, name, ports, control, namespace=None):
		self.name, self.ports, self.control, self.namespace = name, ports, control, namespace

	def __repr__(self):
		return self.name

	def entered(self):
		return self.namespace.entered() if self.namespace else contextlib.nullcontext()

	def ask(self, verb, limit=LIMIT, **members):
		"""Returns the answer to a control request. Raises Refused, or OSError if the node does not answer."""
		with socket.socket(socket.AF_UNIX) as connection:
			connection.settimeout(limit)
			connection.connect(self.control)
			connection.sendall(json.dumps({"verb": verb, **members}).encode() + b"\n")
			with connection.makefile("rb") as lines:
				for answer in map(json.loads, lines):
					if answer.get("ok"):
						answer_record(verb, answer)
						return answer
					if "ok" in answer:
						raise Refused(f"{self.name}: {verb}: {answer['error']}")
		raise ConnectionResetError(f"{self.name}: {verb}: the node closed the control connection")

	def status(self):
		"""Returns the answer to cluster.status, or {} if there is none."""
		try:
			return self.ask("cluster.status", limit=10)
		except (OSError, Refused):
			return {}

	def get(self, path, limit=LIMIT):
		"""Returns the status and the text of a page of the metrics listener."""
		with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.ports["metrics"])) as connection:
			connection.timeout = limit
			with self.entered():
				connection.request("GET", path)
			response = connection.getresponse()
			return response.status, response.read().decode()

	def metric(self, name, text=None, label=""):
		"""Returns the sum of the rows that have the label (default: all), in the text or else in the console's /metrics."""
		lines = (text or self.get("/metrics")[1]).splitlines()
		rows = [line.rsplit(" ", 1) for line in lines if line.startswith(name) and label in line]
		values = [float(row[1]) for row in rows if row[0].partition("{")[0] == name]
		if not values:
			raise Failure(f"{self.name} has no metric {name}")
		return sum(values)

	def smtp(self, listener="smtp", limit=LIMIT):
		with self.entered():
			client = smtplib.LMTP if listener == "lmtp" else smtplib.SMTP
			return client("127.0.0.1", self.ports[listener], "client.example", timeout=limit)

	def pop3(self, account=None, password=PASSWORD, limit=LIMIT):
		"""Logs in if an account is given; so does imap()."""
		with self.entered():
			client = poplib.POP3("127.0.0.1", self.ports["pop3"], limit)
		if account:
			client.user(account)
			client.pass_(password)
		return client

	def imap(self, account=None, password=PASSWORD, limit=LIMIT):
		with self.entered():
			client = imaplib.IMAP4("127.0.0.1", self.ports["imap"], limit)
		if account:
			client.login(account, password)
		return client

	def compact(self):
		"""Compacts every segment, once no copy of a shard is reading them. Returns the bytes reclaimed."""
		def attempt():
			try:
				return self.ask("compact", min_dead=0)
			except Refused as refusal:
				if "a copy is running" not in str(refusal):
					raise
				return None

		return wait_for("the end of a copy", attempt)["freed"]

	def send(self, account, message=b"Subject: test\r\n\r\ntext\r\n", limit=LIMIT):
		"""Delivers by SMTP; raises smtplib's exceptions."""
		with contextlib.closing(self.smtp(limit=limit)) as client:
			client.sendmail("sender@client.example", [account], message)

	def messages(self, account, password=PASSWORD, limit=LIMIT):
		"""Returns {UIDL: bytes} by POP3, in the order of the mailbox."""
		with contextlib.closing(self.pop3(account, password, limit)) as client:
			rows = [row.decode().split() for row in client.uidl()[1]]
			found = {uidl: b"\r\n".join(client.retr(number)[1]) + b"\r\n" for number, uidl in rows}
			client.quit()
		return found


class Daemon(Endpoint):
	"""The launcher of porcupined, for a settings file that the caller writes. The log is DIRECTORY/log.

	Changes to config, control, program, arguments, environment and wrapper (a command prefix) take effect at the
	next start.
	"""

	def __init__(self, directory, name="porcupined", ports=None, namespace=None):
		super().__init__(name, ports or {}, os.path.join(directory, "control"), namespace)
		self.directory = directory
		self.store, self.config, self.log = (os.path.join(directory, leaf) for leaf in ("store", "config", "log"))
		self.program, self.arguments = os.path.join(BIN, "porcupined"), []
		self.wrapper, self.environment = [], {}
		self.process = None
		self.incarnation = 0  # grows with each launch and wipe
		self.has_hostile_front = False
		self.log_checked = 0  # bytes

	def command(self):
		return [*self.wrapper, self.program, "--config", self.config, *self.arguments]

	def launch(self, **options):
		"""Starts the process without waiting for it. The options are for subprocess.Popen."""
		self.incarnation += 1
		environment = {**os.environ, **self.environment}
		# Parsing the bundle is half of a start, which only a benchmark must pay. Each root is also in /etc/ssl/certs.
		if "OSNC_RUNNER" in environment and environment.get("SSL_CERT_FILE", SYSTEM_ROOTS) == SYSTEM_ROOTS:
			environment["SSL_CERT_FILE"] = os.devnull
		with open(self.log, "ab") as log, self.entered():
			usual = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log, "env": environment}
			self.process = subprocess.Popen(self.command(), **{**usual, **options})

	def answers(self):
		self.check_alive()
		try:
			self.ask("help")
		except Refused:
			pass
		except OSError:
			return False
		return True

	def start(self, **options):
		"""Returns when the control socket answers; a member may still lack a majority."""
		self.launch(**options)
		try:
			wait_for(f"{self.name} to start", self.answers, interval=0.01)
		except BaseException:
			self.kill()
			raise

	def running(self):
		return self.process is not None and self.process.poll() is None

	def pids(self):
		"""Returns those of the core and its fronts."""
		processes = self.ask("status").get("processes", [{"pid": self.process.pid}])
		return [process["pid"] for process in processes if process["pid"]]

	def check_alive(self):
		"""Fails if the process has exited other than by kill() or stop()."""
		if self.process and self.process.poll() is not None:
			raise Failure(f"{self.name} exited with status {self.process.returncode}:\n{self.tail()}")

	def faketime_files_remove(self):
		"""libfaketime leaves these after a kill."""
		for stem in ("faketime_shm", "sem.faketime_sem") if "FAKETIME_DONT_FAKE_MONOTONIC" in self.environment else ():
			with contextlib.suppress(FileNotFoundError):
				os.unlink(f"/dev/shm/{stem}_{self.process.pid}")

	def rights_check(self):
		"""An honest front stays within its rights. A client may see no more of a refusal than a delay."""
		with contextlib.suppress(FileNotFoundError), open(self.log, "rb") as log:
			log.seek(self.log_checked)
			refusals = [line for line in log if FRONT_REFUSAL in line]
			self.log_checked = log.tell()
			if refusals and not self.has_hostile_front:
				raise Failure(f"{self.name}: {refusals[0].decode(errors='replace').strip()}")

	def kill(self):
		if not self.process:
			return
		self.process.kill()
		self.process.wait()
		self.faketime_files_remove()
		self.process = None
		self.rights_check()

	def stop(self):
		"""Sends SIGTERM and requires exit status 0."""
		self.process.terminate()
		wait_for(f"{self.name} to stop", lambda: not self.running(), interval=0.01)
		if self.process.returncode:
			self.check_alive()
		self.faketime_files_remove()
		self.process = None
		self.rights_check()

	def pause(self):
		self.process.send_signal(signal.SIGSTOP)

	def resume(self):
		self.process.send_signal(signal.SIGCONT)

	@contextlib.contextmanager
	def frozen(self):
		"""Unlike pause(), stops the fronts too. They then find all the input of the block at once."""
		with contextlib.ExitStack() as stack:
			for pid in reversed(self.pids()):  # the core resumes first
				os.kill(pid, signal.SIGSTOP)
				stack.callback(os.kill, pid, signal.SIGCONT)
				wait_for(f"process {pid} to stop", lambda: process_is_stopped(pid), interval=0.001)
			yield

	def ctl(self, *words, check=True, stdin=""):
		"""Runs porcupinectl and returns the CompletedProcess; with check, a failure raises Refused."""
		done = subprocess.run([os.path.join(BIN, "porcupinectl"), "--socket", self.control, *words], input=stdin,
				      capture_output=True, text=True, timeout=5 * LIMIT)
		if check and done.returncode:
			raise Refused(f"{self.name}: porcupinectl {' '.join(words)}: status {done.returncode}: {done.stderr}")
		return done

	def logged(self):
		with open(self.log, encoding="utf-8", errors="replace") as file:
			return file.read()

	def tail(self, lines=20):
		return "\n".join(self.logged().splitlines()[-lines:]) if os.path.exists(self.log) else ""


class Node(Daemon):
	"""A daemon with ports of its own. A start writes its settings, {"group.name": value}, to the settings file."""

	def __init__(self, directory, name, settings=None, namespace=None):
		ports = ports_allocate((*LISTENERS, "metrics", "cluster"))
		super().__init__(directory, name, ports, namespace)
		self.host = namespace.address if namespace else "127.0.0.1"
		self.address = f"{self.host}:{ports['cluster']}"
		self.written = None
		self.settings = {
			**DEVIATIONS, "user": "", "hostname": f"{name}.{DOMAIN}",
			"store.path": self.store, "control.path": self.control, "tls.certificate": "", "tls.key": "",
			"metrics.listen": f"127.0.0.1:{ports['metrics']}", "cluster.listen": self.address, "cluster.name": name,
			**{f"{listener}.listen": [f"127.0.0.1:{ports[listener]}"] for listener in LISTENERS},
			**{f"{listener}s.listen": [] for listener in ("submission", "pop3", "imap")},
			**{f"{listener}.plaintext_on_loopback": True for listener in ("submission", "pop3", "imap")},
			**(settings or {})}
		os.makedirs(self.store, mode=0o700, exist_ok=True)

	def dashboard_enable(self):
		self.ports["dashboard"] = port_allocate()
		self.settings["dashboard.listen"] = f"127.0.0.1:{self.ports['dashboard']}"
		for key in ("tls.certificate", "tls.key", "dashboard.password_file"):
			self.settings[key] = os.path.join(self.directory, key)

	def managesieve_enable(self, tls=False):
		self.ports["managesieve"] = port_allocate()
		self.settings["managesieve.listen"] = [f"127.0.0.1:{self.ports['managesieve']}"]
		self.settings["managesieve.plaintext_on_loopback"] = not tls
		for key in ("tls.certificate", "tls.key") if tls else ():
			self.settings[key] = os.path.join(self.directory, key)

	def settings_write(self):
		"""Leaves the file alone while the settings are unchanged, so that a test can edit it."""
		is_this_build = os.path.dirname(self.program) == BIN
		text = settings_format(self.settings if is_this_build else settings_adapt(self.settings, self.program, DEVIATIONS))
		if text != self.written:
			with open(self.config, "w", encoding="utf-8") as file:
				file.write(text)
		self.written = text

	def reload(self):
		"""Returns when the running node has taken over its changed settings."""
		self.settings_write()
		reloads = self.logged().count("settings reloaded")
		self.ask("reload")
		wait_for(f"{self.name} to reload", lambda: self.logged().count("settings reloaded") > reloads, interval=0.01)

	def launch(self, **options):
		self.settings_write()
		super().launch(**options)

	def wipe(self):
		self.kill()
		self.incarnation += 1
		for entry in os.scandir(self.store):
			(shutil.rmtree if entry.is_dir() else os.unlink)(entry.path)
