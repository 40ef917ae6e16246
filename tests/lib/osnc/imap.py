# SPDX-License-Identifier: GPL-2.0-or-later
"""An IMAP client that sends commands as written and returns the responses unparsed."""
import re
import socket
import zlib


class Client:
	"""Text is Latin-1, so that one character is one octet. A response includes its literals, but not its last CRLF."""

	def __init__(self, port, user=None, password=None):
		self.socket = socket.create_connection(("127.0.0.1", port), 120)
		self.pending, self.deflater, self.inflater, self.received = bytearray(), None, None, 0
		self.greeting = self.response()
		if user:
			self.capabilities = self.ok(f"LOGIN {user} {password}")[-1].replace("]", " ").split()

	def close(self):
		self.socket.close()

	def send(self, text):
		data = text.encode("latin-1")
		if self.deflater:
			data = self.deflater.compress(data) + self.deflater.flush(zlib.Z_SYNC_FLUSH)
		self.socket.sendall(data)

	def receive(self):
		data = self.socket.recv(1 << 16)
		if not data:
			raise EOFError("the server closed the connection")
		self.received += len(data)
		self.pending += self.inflater.decompress(data) if self.inflater else data

	def response(self):
		start = 0
		while True:
			while (end := self.pending.find(b"\r\n", start)) < 0:
				self.receive()
			literal = re.search(rb"\{(\d+)\}$", self.pending[max(start, end - 20):end])
			if not literal:
				text = self.pending[:end].decode("latin-1")
				del self.pending[:end + 2]
				return text
			start = end + 2 + int(literal[1])

	def completion(self):
		"""Returns all responses up to the tagged one."""
		responses = [self.response()]
		while not responses[-1].startswith("a "):
			responses.append(self.response())
		return responses

	def run(self, command):
		self.send(f"a {command}\r\n")
		return self.completion()

	def ok(self, command):
		responses = self.run(command)
		assert responses[-1].startswith("a OK"), f"{command[:80]}: {responses[-1]}"
		return responses

	def compress(self, pipelined=""):
		"""Starts compression; pipelined goes out compressed in the same packet."""
		deflater = zlib.compressobj(wbits=-15)
		self.socket.sendall(b"a COMPRESS DEFLATE\r\n" + deflater.compress(pipelined.encode())
				    + deflater.flush(zlib.Z_SYNC_FLUSH))
		assert self.completion()[-1].startswith("a OK")
		self.deflater, self.inflater = deflater, zlib.decompressobj(-15)
		self.pending = bytearray(self.inflater.decompress(self.pending))


def literal(text):
	return f"{{{len(text)}+}}\r\n{text}"


def flags_scatter(client, count, turn):
	"""Flags messages all over a mailbox, others in each turn, so that its views from before and after share little."""
	return client.run(f"STORE {','.join(map(str, range(turn + 1, count, 150)))} +FLAGS.SILENT (\\Flagged)")
