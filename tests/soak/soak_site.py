# SPDX-License-Identifier: GPL-2.0-or-later
"""The site as the soak uses it, and the changes that last as long as a run."""
import contextlib
import functools
import itertools
import pathlib
import random
import socket
import sys

from osnc import Failure, require
from osnc.site import plan
from osnc.site.site import Site

HOST_DAEMONS = (*plan.NODES, "broker", "guard")
ROUTER_DAEMONS = ("spined", "policyd")
USERS = [f"203.0.113.{number}" for number in range(20, 30)]
GUESSERS = [f"203.0.113.{number}" for number in range(50, 255)]
INSTANCE, POOL6 = "soak", "2001:db8:65::"  # the site's own instance is stateless, and has no sessions
# With the shipped periods, a run would end before deleted mail is erased and before deferred mail is sent.
SETTINGS = {"undelete.period": "60s", "queue.retry_first": "20s", "queue.retry_most": "60s",
	    "queue.claim_timeout": "60s"}
KERNEL_TAINTS = 1 << 5 | 1 << 7 | 1 << 9  # bad page, oops, warning


def undo(function, *arguments):
	"""A broken site must not hide the verdict."""
	try:
		function(*arguments)
	except (Failure, OSError) as error:
		print(f"tools/lab soak: cannot clean up: {error}", file=sys.stderr)


class SoakSite(Site):
	def __init__(self):
		super().__init__()
		self.guessers = itertools.cycle(random.sample(GUESSERS, len(GUESSERS)))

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

	def check_intact(self):
		for name in plan.SERVICES:
			self.check_alive(name)
		taints, *dead = self.router(f"echo $(</proc/sys/kernel/tainted); for name in {' '.join(ROUTER_DAEMONS)}; do "
					    "[[ -e /proc/$(</run/$name.pid)/exe ]] || echo $name; done").split()
		require(not dead, f"{' and '.join(dead)} exited on the router: see tools/lab logs router")
		if int(taints) & KERNEL_TAINTS:
			raise Failure(f"the router's kernel has logged a warning:\n{self.router('dmesg | tail -n 60')}")

	@contextlib.contextmanager
	def prepared(self, run):
		"""Yields an API token."""
		stored = {row["name"]: row["stored"] for row in self.nodes[0].ask("cluster.settings")["settings"]}
		with contextlib.ExitStack() as stack:
			for name, value in SETTINGS.items():
				self.ctl("cluster", "set", name, value)
				words = ("unset", name) if stored[name] is None else ("set", name, stored[name])
				stack.callback(undo, self.ctl, "cluster", *words)
			removal = f"nat64ctl instance remove {INSTANCE}"  # a killed run leaves it
			self.router(f"{removal}; nat64ctl instance add {INSTANCE} mode=stateful pool6={POOL6}/96")
			stack.callback(undo, self.router, removal)
			token = self.ctl("api-token", "add", f"soak-{run}", "--role=read-only").split()[-1]
			stack.callback(undo, self.ctl, "api-token", "remove", f"soak-{run}")
			yield token
