# SPDX-License-Identifier: GPL-2.0-or-later
"""Stock mail clients on the IPv4-only network."""
import base64
import os
import socket

from osnc import require
from osnc.site import plan
from osnc.wait import LIMIT, SCALE


def message_create(sender, recipient, subject):
	"""Large enough for full-sized packets, which grow in translation."""
	body = base64.encodebytes(os.urandom(60000)).decode()
	return f"From: {sender}\nTo: {recipient}\nSubject: {subject}\n\n{body}"


def body_of(message):
	return message.partition("\n\n")[2].strip()


class Client:
	def __init__(self, site, address):
		self.site, self.address = site, address

	def curl(self, scheme, node, path, *options, stdin=""):
		return self.site.run("client", "curl", "-sS", "--ssl-reqd", "--interface", self.address, "--connect-timeout", "60",
				     f"{scheme}://{node}.{plan.DOMAIN}/{path}", *options, stdin=stdin)

	def send(self, node, sender, recipient, subject):
		"""The site's own users submit, and others use port 25. Returns the body."""
		message = message_create(sender, recipient, subject)
		login = ["-u", f"{sender}:{self.site.password}"] if sender.endswith(f"@{plan.DOMAIN}") else []
		self.curl("smtps" if login else "smtp", node, "client.example", *login, "--crlf", "--mail-from", sender,
			  "--mail-rcpt", recipient, "-T", "-", stdin=message)
		return body_of(message)

	def read_last(self, scheme, node, account):
		login = ["-u", f"{account}:{self.site.password}"]
		if scheme == "imaps":
			return self.curl(scheme, node, "INBOX;MAILINDEX=*", *login)
		return self.curl(scheme, node, len(self.curl(scheme, node, "", *login).splitlines()), *login)

	def connect(self, node, listener, seconds=LIMIT * SCALE):
		with self.site.clients.entered():
			return socket.create_connection((plan.IPV4[node], plan.PORTS[listener]), seconds, (self.address, 0))

	def is_dropped(self, node, listener):
		try:
			self.connect(node, listener, 3).close()
		except TimeoutError:
			return True
		return False

	def login(self, node, account, password):
		"""Returns the reply to IMAP's LOGIN, without its tag."""
		with self.site.tls().wrap_socket(self.connect(node, "imaps"), server_hostname=plan.MAIL) as connection:
			connection.sendall(f"a LOGIN {account} {password}\r\n".encode())
			with connection.makefile() as lines:
				reply = next((line for line in lines if line.startswith("a ")), None)
		require(reply, f"{node} closed the connection of {self.address} during LOGIN")
		return reply[2:].strip()
