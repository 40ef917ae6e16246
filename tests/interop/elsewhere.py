# SPDX-License-Identifier: GPL-2.0-or-later
"""The rest of the world for a node under test: a DNS server, and mail servers that behave as they are told. All on loopback."""
import contextlib
import socket
import ssl
import struct
import threading

import server
from stock import run

QUICK = 'retry_first = "1s"; retry_most = "1s"; '
TYPES = {"A": 1, "CNAME": 5, "PTR": 12, "MX": 15, "TXT": 16, "AAAA": 28}


def packed(name):
	return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".") if label) + b"\0"


class Names:
	"""Answers from zone: {name: [("MX", 10, "mx.example"), ("A", "127.0.0.2"), ("CNAME", "other.example")]}. What is not in it does not exist."""

	def __init__(self, zone, host="127.0.0.1", port=0):
		self.zone = zone
		self.asked = []
		self.silent = False
		self.broken = {}  # {(name, type): seconds}: SERVFAIL at once, or if there are seconds the answer after these
		self.sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
		self.sock.bind((host, port))
		self.address = f"{host}:{self.sock.getsockname()[1]}"
		threading.Thread(target=self.serve, daemon=True).start()

	def record(self, name, row):
		kind, *value = row
		data = {"A": lambda: socket.inet_aton(value[0]), "AAAA": lambda: socket.inet_pton(socket.AF_INET6, value[0]),
			"PTR": lambda: packed(value[0]),
			"TXT": lambda: b"".join(bytes([len(text)]) + text.encode() for text in value),
			"CNAME": lambda: packed(value[0]), "MX": lambda: struct.pack(">H", value[0]) + packed(value[1])}[kind]()
		return packed(name) + struct.pack(">HHIH", TYPES[kind], 1, 60, len(data)) + data

	def answers(self, name, kind):
		"""Following aliases, as a resolver does."""
		found = []
		while name in self.zone:
			found += [self.record(name, row) for row in self.zone[name] if TYPES[row[0]] == kind]
			alias = [row for row in self.zone[name] if row[0] == "CNAME"]
			if not alias:
				break
			found.append(self.record(name, alias[0]))
			name = alias[0][1]
		return found, name in self.zone

	def serve(self):
		while True:
			try:
				query, peer = self.sock.recvfrom(4096)
			except OSError:
				return
			at, labels = 12, []
			while query[at]:
				labels.append(query[at + 1:at + 1 + query[at]].decode().lower())
				at += 1 + query[at]
			name, kind = ".".join(labels), struct.unpack(">H", query[at + 1:at + 3])[0]
			self.asked.append((name, kind))
			if self.silent:
				continue
			found, exists = self.answers(name, kind)
			# Without compression, a DKIM record would not fit 512 octets.
			found = [b"\xc0\x0c" + row.removeprefix(packed(name)) if row.startswith(packed(name)) else row for row in found]
			pause = self.broken.get((name, kind))
			answer = query[:2] + struct.pack(">HHHHH", 0x8180 | (2 if pause == 0 else 0 if exists else 3), 1, len(found), 0, 0) + query[12:at + 5]
			threading.Timer(pause or 0, self.sock.sendto, (answer + b"".join(found), peer)).start()

	def close(self):
		self.sock.close()


class Remote:
	"""
	A mail server. say: {verb: reply}, where the verb is GREETING, EHLO, ..., DATA, BODY (100 kB of a message have come; only if it is there) or END (the
	final dot), and the reply is a line, a list of lines for the first, second... time (the last one stays), a function of the command line, or None: the
	connection is closed without a word. What the function returns may also be pieces, sent one by one. messages: (sender,
	recipients, octets, answered) in the order of their final dots.
	"""

	def __init__(self, address, port=0, say=(), extensions=("PIPELINING", "8BITMIME", "SMTPUTF8", "SIZE 30000000"), tls=None):
		self.say = dict(say)
		self.extensions = list(extensions)
		self.tls = tls
		self.polite = True  # reads on after a refusal within a message, until the client has gone
		self.messages = []
		self.commands = []
		self.sessions = 0
		self.lock = threading.Lock()
		self.sock = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
		self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
		self.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
		if "BODY" in self.say:
			# or the kernel takes so much that the client is done with the message before it hears of the refusal
			self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
		self.sock.bind((address, port))
		self.sock.listen(100)
		self.port = self.sock.getsockname()[1]
		self.acceptor = threading.Thread(target=self.accept, daemon=True)
		self.acceptor.start()

	def close(self):
		"""Ends the waiting accept() first: the kernel may restart it, on a later socket with the same descriptor."""
		with contextlib.suppress(OSError):
			self.sock.shutdown(socket.SHUT_RDWR)
		self.acceptor.join()
		self.sock.close()

	def accept(self):
		while True:
			try:
				client, _ = self.sock.accept()
			except OSError:
				return
			self.sessions += 1
			threading.Thread(target=self.serve, args=(client,), daemon=True).start()

	def reply(self, verb, line, usual):
		with self.lock:
			said = self.say.get(verb, usual)
			if isinstance(said, list):
				said = said.pop(0) if len(said) > 1 else said[0]
		return said(line) if callable(said) else said

	def serve(self, client):
		try:
			client.settimeout(60)
			self.talk(client)
		except (OSError, EOFError):
			pass
		finally:
			try:
				client.shutdown(socket.SHUT_RDWR)
			except OSError:
				pass
			client.close()

	def talk(self, client):
		file = client.makefile("rb")

		def send(verb, line, usual):
			said = self.reply(verb, line, usual)
			if said is None:
				raise EOFError
			for piece in (said,) if isinstance(said, str) else said:
				client.sendall(piece.encode())
			client.sendall(b"\r\n")
			return said

		send("GREETING", "", "220 remote.example ESMTP")
		sender, recipients = None, []
		while line := file.readline():
			line = line.rstrip(b"\r\n").decode("utf-8", "replace")
			verb = line.split(" ")[0].upper()
			self.commands.append(line)
			if verb == "EHLO":
				lines = ["remote.example", *self.extensions, *(["STARTTLS"] if self.tls and not isinstance(client, ssl.SSLSocket) else [])]
				send("EHLO", line, "\r\n".join(f"250{' ' if i == len(lines) - 1 else '-'}{text}" for i, text in enumerate(lines)))
			elif verb == "STARTTLS":
				if send("STARTTLS", line, "220 go").startswith("220"):
					if not self.tls:
						self.reply("HANDSHAKE", "", "")
						raise EOFError  # no handshake
					context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
					context.load_cert_chain(*self.tls)
					client = context.wrap_socket(client, server_side=True)
					file = client.makefile("rb")
			elif verb == "MAIL":
				if send("MAIL", line, "250 2.1.0 OK").startswith("250"):
					sender, recipients = line[line.index("<") + 1:line.index(">")], []
			elif verb == "RCPT":
				if send("RCPT", line, "250 2.1.5 OK").startswith("250"):
					recipients.append(line[line.index("<") + 1:line.rindex(">")])
			elif verb == "DATA":
				if not send("DATA", line, "354 go on" if recipients else "503 nobody").startswith("354"):
					continue
				text = bytearray()
				while (line := file.readline()) != b".\r\n":
					if not line:
						raise EOFError
					text += line[1:] if line.startswith(b".") else line
					if len(text) > 100000 and "BODY" in self.say:
						send("BODY", "", "")
						while self.polite and file.read(65536):
							pass
						raise EOFError
				said = self.reply("END", "", "250 2.6.0 taken")
				self.messages.append((sender, recipients, bytes(text), said))
				if said is None:
					raise EOFError
				client.sendall(said.encode() + b"\r\n")
				sender, recipients = None, []
			elif verb == "QUIT":
				send("QUIT", line, "221 bye")
				return
			else:
				send(verb, line, "250 OK" if verb in ("RSET", "NOOP", "HELO") else "500 what")


def certificate(folder, name, kind="DNS"):
	run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}", "-addext", f"subjectAltName={kind}:{name}",
	    "-keyout", f"{folder}/remote.key", "-out", f"{folder}/remote.pem")
	return f"{folder}/remote.pem", f"{folder}/remote.key"


class World:
	"""A node, names, and whoever is told to be there. All servers share a port and have an address each; the node's own is 127.0.0.1."""

	def __init__(self, folder, settings=QUICK):
		self.names = Names({})
		self.addresses = 1
		self.remotes = []
		self.port = server.free_ports(("all",))["all"]
		self.settings = f'dns = [ "{self.names.address}" ]; port = {self.port}; '
		self.node = server.Server(folder, more=f"queue = {{ {self.settings}{settings} }};", port=self.port)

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

	def close(self):
		for each in self.remotes:
			each.close()
		self.names.close()
