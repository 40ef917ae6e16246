# SPDX-License-Identifier: GPL-2.0-or-later
"""Logins by SASL in the four protocols: by raw clients, which show every reply, and by curl and msmtp."""
import base64
import contextlib
import socket
import subprocess

from osnc.wait import LIMIT

PROTOCOLS = ("imap", "pop3", "submission", "managesieve")
MESSAGE = "Subject: test\r\n\r\ntext\r\n"
# The beginnings of the replies, by protocol.
ACCEPTED = dict(zip(PROTOCOLS, ("a OK", "+OK", "235 ", "OK")))
DEFERRED = dict(zip(PROTOCOLS, ("a NO [UNAVAILABLE]", "-ERR [SYS/TEMP]", "454 4.7.0", "NO (TRYLATER)")))
REFUSED = dict(zip(PROTOCOLS, ("a NO [AUTH", "-ERR [AUTH]", "535 5.7.8", 'NO "')))


def response_format(mechanism, identity, secret, user=""):
	text = {"PLAIN": f"{identity}\0{user}\0{secret}", "XOAUTH2": f"user={identity}\1auth=Bearer {secret}\1\1",
		"OAUTHBEARER": f"n,{identity and 'a='}{identity},\1host=localhost\1auth=Bearer {secret}\1\1"}[mechanism]
	return base64.b64encode(text.encode()).decode()


class Client(contextlib.AbstractContextManager):
	def __init__(self, node, protocol):
		self.protocol, self.challenge = protocol, None
		self.socket = socket.create_connection(("127.0.0.1", node.ports[protocol]), 2 * LIMIT)
		self.lines = self.socket.makefile("rb")
		self.capabilities = self.read()
		if protocol in ("pop3", "submission"):
			self.send("CAPA" if protocol == "pop3" else "EHLO client.example")
		end = {"imap": "* OK", "pop3": "\n.", "submission": "\n250 ", "managesieve": "\nOK"}[protocol]
		while end not in self.capabilities:
			self.capabilities += "\n" + (self.read() or end)

	def __exit__(self, *error):
		self.lines.close()
		self.socket.close()

	def send(self, line):
		self.socket.sendall(line.encode() + b"\r\n")

	def read(self):
		return self.lines.readline().decode().rstrip("\r\n")

	def begin(self, mechanism, response, initial=True):
		verbs = {"imap": "a AUTHENTICATE {}", "managesieve": 'AUTHENTICATE "{}"'}
		verb = verbs.get(self.protocol, "AUTH {}").format(mechanism)
		if self.protocol == "managesieve":
			response = f'"{response}"' if initial else f"{{{len(response)}+}}\r\n{response}"
		if not initial:
			self.send(verb)
			self.read()
		self.send(f"{verb} {response}" if initial else response)

	def finish(self):
		"""Returns the final reply, after acknowledging an error challenge."""
		reply = self.read()
		if reply.startswith(("+ ", "334 ", '"')):
			self.challenge = base64.b64decode(reply.split()[-1].strip('"'))
			self.send('"AQ=="' if self.protocol == "managesieve" else "AQ==")
			reply = self.read()
		return reply

	def login(self, mechanism, identity, secret, user="", initial=True):
		self.begin(mechanism, response_format(mechanism, identity, secret, user), initial)
		return self.finish()

	def is_open(self):
		try:
			self.send("a NOOP" if self.protocol == "imap" else "NOOP")
			while (reply := self.read()).startswith("* "):
				pass
		except OSError:
			return False
		return reply.startswith(("a OK", "+OK", "250", "OK"))


def curl(node, protocol, *arguments, path=""):
	scheme = "smtp" if protocol == "submission" else protocol
	return subprocess.run(["curl", "-sS", *arguments, f"{scheme}://127.0.0.1:{node.ports[protocol]}/{path}"],
			      input=MESSAGE, capture_output=True, text=True, timeout=2 * LIMIT)


def msmtp(node, mechanism, user, secret, recipient):
	return subprocess.run(["msmtp", "--file=/dev/null", "--host=127.0.0.1", f"--port={node.ports['submission']}",
			       f"--auth={mechanism.lower()}", f"--user={user}", f"--passwordeval=echo {secret}", f"--from={user}",
			       recipient], input=MESSAGE, capture_output=True, text=True, timeout=2 * LIMIT)
