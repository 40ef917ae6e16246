# SPDX-License-Identifier: GPL-2.0-or-later
"""The rest of the world for a node under test: a DNS server, and mail servers that behave as they are told. All on loopback."""
import server
from osnc.dns import Names
from osnc.ports import port_allocate
from osnc.sink import Remote
from stock import run

QUICK = {"retry_first": "1s", "retry_most": "1s"}


def certificate(folder, name, kind="DNS"):
	run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}", "-addext", f"subjectAltName={kind}:{name}",
	    "-keyout", f"{folder}/remote.key", "-out", f"{folder}/remote.pem")
	return f"{folder}/remote.pem", f"{folder}/remote.key"


class World:
	"""
	A Server with these settings of the queue, names, and whoever is told to be there. All servers share a port and have an address each; the
	node's own is 127.0.0.1. As a context manager it requires an orderly end.
	"""

	def __init__(self, folder, queue=QUICK, **options):
		self.names = Names({})
		self.addresses = 1
		self.remotes = []
		self.port = port_allocate()
		self.settings = {"queue.dns": [self.names.address], "queue.port": self.port}
		self.node = server.Server(folder, settings={**self.settings, **{f"queue.{name}": value for name, value in queue.items()}},
					  smtp=("127.0.0.1", self.port), **options)
		# The operator is on a node that neither accepts the mail nor usually sends it, if there is one.
		cluster = self.node.cluster
		sender = self.node.front if cluster.topology == "sharded" else cluster.home("queue@!")
		self.node.operator = (cluster.others(self.node.front, sender) or [self.node.front])[0]

	def __enter__(self):
		return self

	def __exit__(self, *error):
		try:
			self.node.__exit__(*error)
		finally:
			for each in self.remotes:
				each.close()
			self.names.close()

	def sender(self, remote):
		"""The node that first greeted the remote. That is the front only if it leads a shard, which a balanced cluster does not promise."""
		hello = next(command for command in remote.commands if command.startswith("EHLO "))
		return next(node for node in self.node.cluster.nodes if hello == f"EHLO {node.settings['hostname']}")

	def address(self):
		self.addresses += 1
		return f"127.0.0.{self.addresses}"

	def name(self, domain, *servers):
		"""Mail of a domain goes to these, in this order."""
		self.names.zone[domain] = [("MX", 10 * i, f"mx{i}.{domain}") for i, _ in enumerate(servers)]
		for i, address in enumerate(servers):
			self.names.zone[f"mx{i}.{domain}"] = [("A", address)]

	def remote(self, domain, say=(), **options):
		address = self.address()
		remote = Remote(address, self.port, say, **options)
		self.remotes.append(remote)
		self.name(domain, address)
		return remote
