# SPDX-License-Identifier: GPL-2.0-or-later
"""A DNS server on loopback that answers from a dictionary."""
import contextlib
import errno
import re
import socket
import struct
import threading

TYPES = {"A": 1, "CNAME": 5, "PTR": 12, "MX": 15, "TXT": 16, "AAAA": 28, "SRV": 33, "TLSA": 52, "CAA": 257}


def packed(name):
	return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".") if label) + b"\0"


def records_parse(text):
	"""Returns the records that porcupinectl has printed, as its JSON has them."""
	return [row.groupdict() for row in re.finditer(r"(?m)^ *(?P<name>\S+\.) +IN (?P<type>\w+) +(?P<value>.*)$", text)]


def sockets_bind(host, port, tcp):
	"""Returns a UDP socket, and a listener on the same port or None. A port that is free for one may not be for the other."""
	while True:
		sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
		sock.bind((host, port))
		try:
			return sock, socket.create_server(sock.getsockname()) if tcp else None
		except OSError as error:
			sock.close()
			if port or error.errno != errno.EADDRINUSE:
				raise


class Names:
	"""Answers from zone: {name: [("MX", 10, "mx.example"), ("A", "127.0.0.2"), ("CNAME", "other.example")]}. What is not in it does not exist."""

	def __init__(self, zone, host="127.0.0.1", port=0, tcp=False):
		self.zone = zone
		self.asked = []
		self.silent = False
		self.ttls = {}  # {name: seconds}, instead of 60
		self.broken = {}  # {(name, type): seconds}: SERVFAIL at once, or if there are seconds the answer after these
		self.sock, self.listener = sockets_bind(host, port, tcp)
		self.sock.settimeout(None)  # a test's default timeout would end serve() while no query is due
		self.address = f"{host}:{self.sock.getsockname()[1]}"
		self.is_closing = False
		self.threads = [threading.Thread(target=self.serve, daemon=True)]
		if tcp:
			self.threads.append(threading.Thread(target=self.serve_tcp, daemon=True))
		for thread in self.threads:
			thread.start()

	def publish(self, records):
		"""Replaces the records of the same names and types with porcupinectl's."""
		rows = [(record["name"].rstrip("."), record["type"], record["value"]) for record in records]
		for name, kind, _ in rows:
			self.zone[name] = [row for row in self.zone.get(name, []) if row[0] != kind]
		for name, kind, value in rows:
			fields = [int(word) if word.isdigit() else word.rstrip(".") for word in value.split()]
			self.zone[name].append((kind, *(re.findall(r'"(.*?)"', value) if kind == "TXT" else fields)))

	def record(self, name, row):
		kind, *value = row
		data = {"A": lambda: socket.inet_aton(value[0]), "AAAA": lambda: socket.inet_pton(socket.AF_INET6, value[0]),
			"SRV": lambda: struct.pack(">HHH", *value[:3]) + packed(value[3]),
			"TLSA": lambda: bytes(value[:3]) + bytes.fromhex(value[3]),
			"CAA": lambda: bytes([value[0], len(value[1])]) + (value[1] + value[2].strip('"')).encode(),
			"PTR": lambda: packed(value[0]),
			"TXT": lambda: b"".join(bytes([len(text.encode())]) + text.encode() for text in value),
			"CNAME": lambda: packed(value[0]), "MX": lambda: struct.pack(">H", value[0]) + packed(value[1])}[kind]()
		return packed(name) + struct.pack(">HHIH", TYPES[kind], 1, self.ttls.get(name, 60), len(data)) + data

	def answers(self, name, kind):
		"""Following aliases, as a resolver does."""
		found = []
		while name in self.zone:
			found += [self.record(name, row) for row in self.zone[name] if TYPES[row[0]] == kind]
			alias = [row for row in self.zone[name] if row[0] == "CNAME"]
			if not alias or kind == TYPES["CNAME"]:
				break
			found.append(self.record(name, alias[0]))
			name = alias[0][1]
		return found, name in self.zone

	def reply(self, query):
		"""Returns the response, and the seconds by which to delay it."""
		at, labels = 12, []
		while query[at]:
			labels.append(query[at + 1:at + 1 + query[at]].decode().lower())
			at += 1 + query[at]
		name, kind = ".".join(labels), struct.unpack(">H", query[at + 1:at + 3])[0]
		self.asked.append((name, kind))
		if self.silent:
			return b"", None
		found, exists = self.answers(name, kind)
		# Without compression, a DKIM record would not fit 512 octets.
		found = [b"\xc0\x0c" + row.removeprefix(packed(name)) if row.startswith(packed(name)) else row for row in found]
		pause = self.broken.get((name, kind))
		answer = query[:2] + struct.pack(">HHHHH", 0x8180 | (2 if pause == 0 else 0 if exists else 3), 1, len(found), 0, 0) + query[12:at + 5]
		return answer + b"".join(found), pause

	def serve_tcp(self):
		with contextlib.suppress(OSError):
			while True:
				threading.Thread(target=self.serve_stream, args=(self.listener.accept()[0],), daemon=True).start()

	def serve_stream(self, connection):
		with contextlib.suppress(OSError), connection, connection.makefile("rb") as stream:
			while size := stream.read(2):
				if answer := self.reply(stream.read(int.from_bytes(size)))[0]:
					connection.sendall(len(answer).to_bytes(2) + answer)

	def serve(self):
		while True:
			try:
				query, peer = self.sock.recvfrom(4096)
			except OSError:
				return
			if self.is_closing:
				return
			answer, pause = self.reply(query)
			if not answer:
				continue
			if self.listener and len(answer) > 512:
				answer = query[:2] + b"\x83\x80" + query[4:]  # truncated
			threading.Timer(pause or 0, self.sock.sendto, (answer, peer)).start()

	def close(self):
		"""The threads end first. They would go on reading from whichever socket gets the descriptor next."""
		self.is_closing = True
		with contextlib.suppress(OSError):
			self.sock.sendto(b"\0", self.sock.getsockname())
		if self.listener:
			self.listener.shutdown(socket.SHUT_RDWR)
		for thread in self.threads:
			thread.join(1)  # a test's firewall may drop the datagram
		self.sock.close()
		if self.listener:
			self.listener.close()
