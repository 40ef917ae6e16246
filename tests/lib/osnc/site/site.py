# SPDX-License-Identifier: GPL-2.0-or-later
"""A running site: its processes, its hosts and its router. Any number of programs may attach to one."""
import contextlib
import functools
import json
import os
import pathlib
import select
import signal
import socket
import ssl
import subprocess

from osnc import Failure, require
from osnc.network import Namespace
from osnc.node import Endpoint
from osnc.site import agent, plan, services
from osnc.wait import SCALE, wait_for

START_SECONDS = 900
COMMAND_SECONDS = 600
STOP_SECONDS = 60


class Stopped(Failure):
	"""The site's supervisor is not running."""


class HostNamespace(Namespace):
	"""The network namespace of a running process."""

	def __init__(self, pid):
		self.path = f"/proc/{pid}/ns/net"
		self.file = open(self.path, "rb")


class SiteNode(Endpoint):
	def __init__(self, site, name):
		self.directory = f"{site.directory}/{name}"
		super().__init__(name, plan.PORTS, f"{self.directory}/run/control", site.namespace(name))
		self.store, self.config = f"{self.directory}/state/store", f"{self.directory}/etc/porcupine/porcupined.conf"
		self.ipv6, self.ipv4 = plan.IPV6[name], plan.IPV4[name]


def observer_find(nodes):
	"""Returns a node that answers, or None. One with a majority comes first: a cut-off node sees all others down."""
	fallback = None
	for node in nodes:
		if status := node.status():
			if "; no majority" not in status.get("summary", ""):
				return node
			fallback = fallback or node
	return fallback


class Site:
	def __init__(self, lab=None):
		self.directory = os.path.realpath(os.path.join(lab or os.environ.get("OSNC_LAB") or "/var/lib/osnc-lab", "site"))
		self.control, self.remote_mail = f"{self.directory}/supervisor", f"{self.directory}/remote-mail"
		self.namespaces = {}

	def path(self, name):
		return pathlib.Path(self.directory, name)

	def ask(self, verb="list", **members):
		with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as connection:
			connection.settimeout(COMMAND_SECONDS)
			try:
				connection.connect(self.control)
				connection.send(json.dumps({"verb": verb, **members}).encode())
				answer = json.loads(connection.recv(65536))
			except (FileNotFoundError, ConnectionError, json.JSONDecodeError):
				raise Stopped("the site is not running; tools/lab site starts it") from None
		require("error" not in answer, answer.get("error"))
		return answer

	def running(self):
		try:
			return bool(self.ask())
		except Stopped:
			return False

	def pid(self, name):
		return self.ask()["processes"].get(name, {}).get("pid")

	def log(self, name):
		return f"{self.directory}/logs/{name}"

	def logged(self, name, offset=0):
		with open(self.log(name), "rb") as file:
			file.seek(offset)
			return file.read().decode(errors="replace")

	def check_alive(self, name):
		if not self.pid(name):
			raise Failure("\n  | ".join([f"{name} has exited; its log ends with:", *self.logged(name).splitlines()[-12:]]))

	def spawn(self, name, command):
		self.ask("spawn", name=name, command=command, log=self.log(name))

	def launch(self, name):
		self.spawn(name, services.command(self, name))

	def wait_ready(self, name):
		wait_for(f"{name} to start", lambda: self.check_alive(name) or services.is_ready(self, name), START_SECONDS, 0.2)

	def start(self, name):
		self.launch(name)
		self.wait_ready(name)

	def kill(self, name, number=signal.SIGKILL):
		"""After SIGKILL and SIGTERM, waits for the end of the process."""
		self.ask("signal", name=name, number=number)
		if number in (signal.SIGKILL, signal.SIGTERM):
			wait_for(f"{name} to end", lambda: not self.pid(name), STOP_SECONDS)

	def stop(self):
		"""Returns when no process of the site is left. Its data is not used again, so they are killed."""
		with contextlib.suppress(Stopped, ProcessLookupError):
			supervisor = os.pidfd_open(self.pid("supervisor"))
			signal.pidfd_send_signal(supervisor, signal.SIGKILL)
			ended = select.select([supervisor], [], [], STOP_SECONDS * SCALE)[0]
			os.close(supervisor)
			require(ended, "the site has not ended; resume any suspended tools/lab run")

	def host_process(self, host):
		process = self.ask()["processes"].get(host if host == "supervisor" else f"host-{host}")
		require(process, f"the host {host} is not up")
		return process

	def namespace(self, host):
		"""The supervisor's has the switches."""
		if host not in self.namespaces:
			self.namespaces[host] = HostNamespace(self.host_process(host)["pid"])
		return self.namespaces[host]

	@functools.cached_property
	def nodes(self):
		return [SiteNode(self, name) for name in plan.NODES]

	@property
	def clients(self):
		return self.namespace("client")

	@property
	def password(self):
		return self.path("password").read_text().strip()

	def tls(self):
		return ssl.create_default_context(cafile=self.path("certificate.pem"))

	def isolate(self, host):
		self.namespace("supervisor").ip(f"link set {host} nomaster")

	def heal(self, host):
		self.namespace("supervisor").ip(f"link set {host} master lan")

	def entry(self, host, directory="/"):
		"""Returns the prefix that runs a command on a host."""
		return ["nsenter", "--target", str(self.host_process(host)["pid"]), "--net", "--mount", "--uts", "--pid",
			f"--wdns={directory}", "--"]

	def attempt(self, host, *words, stdin=""):
		environment = {"PATH": plan.PATH, "HOME": f"{plan.INSIDE}/{host}", "LANG": "C.UTF-8"}
		return subprocess.run([*self.entry(host, environment["HOME"]), *words], input=stdin, capture_output=True, text=True,
				      env=environment, timeout=COMMAND_SECONDS * SCALE)

	def run(self, host, *words, stdin=""):
		done = self.attempt(host, *words, stdin=stdin)
		require(not done.returncode, f"{host}: {' '.join(words)}: status {done.returncode}\n{done.stdout}{done.stderr}")
		return done.stdout

	def router_attempt(self, text):
		"""Returns the status, the output and the error output of a shell command, which may use router.sh."""
		self.check_alive("router")
		try:
			with self.namespace("supervisor").entered():
				return agent.command_run(text, COMMAND_SECONDS * SCALE)
		except OSError as error:
			raise Failure(f"no answer from the router to '{text.strip()}': {error}") from error

	def router(self, text):
		status, out, error = self.router_attempt(text)
		require(not status, f"router: {text}: status {status}\n{out}{error}")
		return out

	def java(self, *servers):
		"""Alice sends herself a message and reads it."""
		return self.run("desk", f"{plan.INSIDE}/desk/mailer", *servers)
