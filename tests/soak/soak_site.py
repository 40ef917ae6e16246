# SPDX-License-Identifier: GPL-2.0-or-later
"""The site as the soak uses it, and the changes that last as long as a run."""
import collections
import contextlib
import functools
import itertools
import pathlib
import random
import re
import socket
import sys

from osnc import Failure, require
from osnc.site import plan
from osnc.site.site import Site
from osnc.wait import wait_for

HOST_DAEMONS = (*plan.NODES, "broker", "guard")
ROUTER_DAEMONS = ("spined", "policyd")
USERS = [f"203.0.113.{number}" for number in range(20, 30)]
GUESSERS = [f"203.0.113.{number}" for number in range(50, 255)]
INSTANCE, POOL6 = "soak", "2001:db8:65::"  # the site's own instance is stateless, and has no sessions
# With the shipped periods, a run would end before deleted mail is erased and before deferred mail is sent.
SETTINGS = {"undelete.period": "60s", "queue.retry_first": "20s", "queue.retry_most": "60s",
	    "queue.claim_timeout": "60s"}
SCRUB_PERIOD = "30s"  # a setting of each machine
KERNEL_TAINTS = 1 << 5 | 1 << 7 | 1 << 9  # bad page, oops, warning


def undo(function, *arguments):
	"""A broken site must not hide the verdict."""
	try:
		function(*arguments)
	except (Failure, OSError) as error:
		print(f"tools/lab soak: cannot clean up: {error}", file=sys.stderr)


def scrub_period_set(text):
	"""Returns a node's settings file with the soak's period. A user or a killed run may have left another in it."""
	rest = re.sub(r'(store\.)?scrub_period\s*=\s*"\w+";', "", text)
	return f'{rest}\nstore.scrub_period = "{SCRUB_PERIOD}";\n'


class SoakSite(Site):
	def __init__(self):
		super().__init__()
		self.guessers = itertools.cycle(random.sample(GUESSERS, len(GUESSERS)))
		self.front_deaths = collections.Counter()  # those before the run and its own, by the ID of the core

	@functools.cached_property
	def context(self):
		return self.tls()

	def ctl(self, *words):
		return self.run("node1", "porcupinectl", *words)

	def connect(self, node, listener, limit, source=None):
		"""Connects through the translator, except to the console, which listens on loopback."""
		if listener == "dashboard":
			with node.entered():
				connection = socket.create_connection(("127.0.0.1", plan.PORTS[listener]), limit)
		else:
			with self.clients.entered():
				connection = socket.create_connection((node.ipv4, plan.PORTS[listener]), limit,
								      (source or random.choice(USERS), 0))
		connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
		if listener == "smtp":
			return connection
		return self.context.wrap_socket(connection, server_hostname=plan.MAIL)

	def remote_connect(self, limit):
		"""Connects through the stateful instance."""
		with self.namespace("desk").entered():
			return socket.create_connection((POOL6 + plan.REMOTE, plan.PORTS["smtp"]), limit)

	def remote_messages(self):
		return (path.read_bytes() for path in pathlib.Path(self.remote_mail).glob("*.eml"))

	def answer_await(self, name, verb):
		"""A node that rejoins after damage closes its control connections."""
		def attempt():
			with contextlib.suppress(ConnectionError, FileNotFoundError):
				return self.nodes[plan.NODES.index(name)].ask(verb)

		return wait_for(f"the answer of {name} to {verb}", attempt)

	def metric(self, name, metric):
		"""Asks the core: the console's front may just have been killed."""
		return self.nodes[plan.NODES.index(name)].metric(metric, self.answer_await(name, "metrics")["text"])

	def front_rows(self, name):
		return {row["name"]: row for row in self.answer_await(name, "status")["processes"][1:]}

	def fronts(self, name):
		return [front for front, row in self.front_rows(name).items() if row["pid"]]

	def front_restarts(self, name):
		return self.metric(name, "porcupined_front_failures_total")

	def front_kill(self, name, front, number):
		"""Returns when the node has noticed."""
		self.run(name, "kill", f"-{number.name}", str(self.front_rows(name)[front]["pid"]))
		self.front_deaths[self.pid(name)] += 1
		wait_for(f"{name} to replace its front {front}",
			 lambda: self.front_restarts(name) >= self.front_deaths[self.pid(name)])

	def check_intact(self):
		for name in plan.SERVICES:
			self.check_alive(name)
		taints, *dead = self.router(f"echo $(</proc/sys/kernel/tainted); for name in {' '.join(ROUTER_DAEMONS)}; do "
					    "[[ -e /proc/$(</run/$name.pid)/exe ]] || echo $name; done").split()
		require(not dead, f"{' and '.join(dead)} exited on the router: see tools/lab logs router")
		if int(taints) & KERNEL_TAINTS:
			raise Failure(f"the router's kernel has logged a warning:\n{self.router('dmesg | tail -n 60')}")

	def check_fronts(self):
		for name in plan.NODES:
			require(self.front_restarts(name) <= self.front_deaths[self.pid(name)],
				f"a front of {name} has exited or hung: see tools/lab logs {name}")

	def config_write(self, node, text):
		pathlib.Path(node.config).write_text(text)
		node.ask("reload")

	@contextlib.contextmanager
	def prepared(self, run):
		"""Yields an API token."""
		stored = {row["name"]: row["stored"] for row in self.nodes[0].ask("cluster.settings")["settings"]}
		with contextlib.ExitStack() as stack:
			for name, value in SETTINGS.items():
				self.ctl("cluster", "set", name, value)
				words = ("unset", name) if stored[name] is None else ("set", name, stored[name])
				stack.callback(undo, self.ctl, "cluster", *words)
			for node in self.nodes:
				self.front_deaths[self.pid(node.name)] = self.front_restarts(node.name)
				usual = pathlib.Path(node.config).read_text()
				stack.callback(undo, self.config_write, node, usual)
				self.config_write(node, scrub_period_set(usual))
			removal = f"nat64ctl instance remove {INSTANCE}"  # a killed run leaves it
			# Transit mode needs the modules of nftables, which the router's policy does not admit.
			self.router(f"{removal}; nat64ctl instance add {INSTANCE} mode=stateful transit=0 pool6={POOL6}/96")
			stack.callback(undo, self.router, removal)
			self.router("nat64ctl check")
			token = self.ctl("api-token", "add", f"soak-{run}", "--role=read-only").split()[-1]
			stack.callback(undo, self.ctl, "api-token", "remove", f"soak-{run}")
			yield token
