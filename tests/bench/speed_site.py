# SPDX-License-Identifier: GPL-2.0-or-later
"""The servers of tests/bench/speed: nodes with the shipped settings, and the peer."""
import concurrent.futures
import contextlib
import os
import shlex
import signal
import smtplib
import ssl
import subprocess
import time
import types

import signedmail
from mailrun import LONE, cluster_count, cluster_open
from mailserver import DOMAIN, Group
from osnc import require
from osnc.ports import port_allocate

HASH = "$y$j9T$abcdefghijkl$KEWmxrLLmGCsb/AIovbRjTlMaKrM6Qyn6gOx7czJFs5"  # the peer's: yescrypt at its default cost
SETTINGS = {"auth.yescrypt_cost": None, "queue.dns": ["127.0.0.1"]}
KEYS = {"rsa": ["rsa:2048"], "ecdsa": ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"]}

TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.check_hostname, TLS.verify_mode, TLS.minimum_version = False, ssl.CERT_NONE, ssl.TLSVersion.TLSv1_3
os.environ.pop("OPENSSL_CONF", None)  # speed.cnf has been read, and is not for the servers


def key_create(work, algorithm="rsa"):
	"""Returns the path of a file with a key and its certificate, which all servers use."""
	path = os.path.join(work, f"{algorithm}.pem")
	if not os.path.exists(path):
		subprocess.run(["openssl", "req", "-x509", "-newkey", *KEYS[algorithm], "-nodes", "-days", "3650", "-subj",
				f"/CN=mx.{DOMAIN}", "-keyout", path, "-out", path], check=True, capture_output=True)
	return path


def server_of(node):
	"""Returns the node's addresses in the form of mailserver.Peer."""
	return types.SimpleNamespace(name=node.name, **{name: f"127.0.0.1:{port}" for name, port in node.ports.items()})


class Site:
	"""Servers with the accounts u0, u1, ..., and the control group that counts their CPU time."""

	def __init__(self, name, servers, group, cluster=None, drain=()):
		require(group.path, "the benchmark needs control groups to count CPU time")
		self.name, self.servers, self.group, self.cluster, self.drain = name, servers, group, cluster, drain

	@contextlib.contextmanager
	def observed(self):
		"""Runs BENCH_TOOL meanwhile."""
		if not os.environ.get("BENCH_TOOL") or self.name != "porcupined":
			yield
			return
		with subprocess.Popen([*shlex.split(os.environ["BENCH_TOOL"]), "-p", ",".join(self.group.processes())]) as tool:
			time.sleep(2)  # neither perf nor strace reports that it is ready
			try:
				yield
				require(tool.poll() is None, f"BENCH_TOOL has exited early with status {tool.returncode}")
			finally:
				tool.send_signal(signal.SIGINT)


@contextlib.contextmanager
def site_open(work, accounts, size=1, program=None, settings=None, algorithm="rsa"):
	key, group = key_create(work, algorithm), Group("speed")
	settings = {**SETTINGS, "tls.certificate": key, "tls.key": key, **(LONE if size == 1 else {}), **(settings or {})}
	with contextlib.ExitStack() as stack:
		stack.callback(group.remove)
		cluster = stack.enter_context(cluster_open(work, size, settings))
		cluster_count(cluster, group)
		for node in cluster.nodes:
			node.program = program or node.program
			node.ports["imaps"] = port_allocate()
			node.settings["imaps.listen"] = [f"127.0.0.1:{node.ports['imaps']}"]
			node.settings.setdefault("trace.path", os.path.join(node.directory, "trace"))
			node.start()
		if size > 1:
			cluster.form().wait_balanced()
		first = cluster.nodes[0]
		first.ask("domain.add", domain=DOMAIN)
		with concurrent.futures.ThreadPoolExecutor(8) as pool:
			list(pool.map(lambda n: first.ask("user.add", address=f"u{n}@{DOMAIN}", hash=HASH), range(accounts)))
		yield Site("baseline" if program else "porcupined", list(map(server_of, cluster.nodes)), group, cluster)


def transaction_send(client, message, account):
	"""Pipelines the envelope, as Postfix does."""
	sender, text = message
	client.send(f"MAIL FROM:<{sender}>\r\nRCPT TO:<u{account}@{DOMAIN}>\r\nDATA\r\n")
	replies = [client.getreply() for _ in range(3)]
	require([code for code, _ in replies] == [250, 250, 354], f"the envelope was refused: {replies}")
	client.send(text + b".\r\n")
	reply = client.getreply()
	require(reply[0] == 250, f"the message was refused: {reply}")


def message_send(server, message, account, number):
	"""Delivers on a connection of its own with STARTTLS. The number selects the untrusted client's address."""
	host, port = server.smtp.split(":")
	with smtplib.SMTP(host, int(port), signedmail.HELO, 300, (f"192.0.2.{1 + number % 250}", 0)) as client:
		client.starttls(context=TLS)
		client.ehlo()
		transaction_send(client, message, account)


def certificate_check(site, path):
	"""A server that has several certificates could choose another."""
	host, port = site.servers[0].smtp.split(":")
	with smtplib.SMTP(host, int(port), signedmail.HELO, 300) as client, open(path, encoding="ascii") as file:
		client.starttls(context=TLS)
		presented = ssl.DER_cert_to_PEM_cert(client.sock.getpeercert(binary_form=True))
		require(presented in file.read(), f"{site.name} does not present the certificate in {path}")


def verdicts_check(text):
	header = text[:text.index(b"\r\n\r\n")].decode()
	require(all(f"{method}=pass" in header for method in ("spf", "dkim", "dmarc")), f"not verified:\n{header}")
