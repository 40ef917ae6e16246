# SPDX-License-Identifier: GPL-2.0-or-later
"""An SMTP server that records what it receives, and replies as the test tells it to."""
import contextlib
import socket
import ssl
import threading

# Debian 12's Python would insist on P-384, which few real servers do, and which costs 19 times as much.
CURVE = "prime256v1"


def never(_):
	"""A reply that does not come."""
	threading.Event().wait()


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
		self.drops_in_tls = None  # the verb at which a session with TLS is closed
		self.messages = []
		self.commands = []
		self.sessions = 0
		self.unwelcome = {}  # {client's address: the greeting after which its connection is closed}
		self.lock = threading.Lock()
		self.sock = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
		self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
		self.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
		if "BODY" in self.say:
			# or the kernel takes so much that the client is done with the message before it hears of the refusal
			self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
		self.sock.bind((address, port))
		self.sock.settimeout(None)  # a test's default timeout would end accept() while no mail is due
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
			greeting = self.unwelcome.get(client.getpeername()[0])
			if greeting:
				client.sendall(f"{greeting}\r\n".encode())
			else:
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
			if verb == self.drops_in_tls and isinstance(client, ssl.SSLSocket):
				raise EOFError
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
					context.set_ecdh_curve(CURVE)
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
