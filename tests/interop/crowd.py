# SPDX-License-Identifier: GPL-2.0-or-later
"""A site with the recommended limits, for tests with many clients. Each address of 127.0.0.0/8 is an outside client."""
import contextlib
import json
import os
import re
import socket
import tempfile
import unittest

from osnc.topology import Deployment
from osnc.wait import LIMIT

BALANCER = "127.0.0.9"
# The recommended waits only delay the refusals that most tests expect, and 50 connections are cheaper than 200.
DEVIATIONS = {"limits.connection_wait": 0, "limits.login_wait": 0, "limits.connections_per_address": 50}
# These undo them.
WAITS = {"limits.connection_wait": None, "limits.login_wait": None}
OFFICE = {"limits.connections_per_address": None}


class Line:
	"""A connection from 'source'. With 'proxied', it comes through the balancer."""

	def __init__(self, node, listener, source, proxied=False, window=None):
		self.socket = socket.socket()
		if window:
			self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, window)
		self.socket.settimeout(LIMIT)
		self.socket.bind((BALANCER if proxied else source, 0))
		self.file = self.socket.makefile("rb")
		with contextlib.suppress(ConnectionResetError, BrokenPipeError):  # a refusal can overtake the end of connect()
			self.socket.connect(("127.0.0.1", node.ports[listener]))
		if proxied:
			self.send(f"PROXY TCP6 {source} ::1 40000 25")

	def close(self):
		self.file.close()
		self.socket.close()

	def send(self, line):
		self.socket.sendall(line.encode() + b"\r\n")

	def read(self):
		"""Returns the last line of a reply, or "" once the node has closed the connection."""
		with contextlib.suppress(ConnectionResetError):
			while re.match(r"\d\d\d-", line := self.file.readline().decode()):
				pass
			return line.strip()
		return ""

	def ask(self, line):
		self.send(line)
		return self.read()


class CrowdCase(unittest.TestCase):
	"""The cases of a class share the nodes, and so use addresses and accounts of their own."""

	settings = {}

	@classmethod
	def setUpClass(cls):
		directory = cls.enterClassContext(tempfile.TemporaryDirectory())
		settings = {"loops": 2, "limits.exempt_loopback": False, "proxy.networks": [BALANCER], **DEVIATIONS, **cls.settings}
		cls.cluster = cls.enterClassContext(Deployment(directory, settings))
		cls.addClassCleanup(cls.cluster.stop)
		cls.nodes = cls.cluster.nodes
		for node in cls.nodes:
			node.settings["trace.path"] = os.path.join(node.directory, "trace")
			cls.node_prepare(node)
		cls.cluster.start()

	@classmethod
	def node_prepare(cls, node):
		pass

	def connect(self, *arguments, **options):
		line = Line(*arguments, **options)
		self.addCleanup(line.close)
		return line

	def configure(self, node, settings):
		"""For this case."""
		def apply(values):
			node.settings = values
			node.reload()

		self.addCleanup(apply, node.settings)
		apply({**node.settings, **settings})

	def trace(self, key):
		return json.loads(self.nodes[0].ctl("trace", "--json", "--limit=1000", key).stdout)["events"]
