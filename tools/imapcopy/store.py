# SPDX-License-Identifier: GPL-2.0-or-later
"""The program's own IMAP sessions, which see what mbsync does not report."""
import contextlib
import dataclasses
import imaplib
import os
import re
import ssl
import subprocess
from pathlib import Path
from typing import Any

from inputs import FAILURES, Failure, text_decode
from names import name_decode, name_encode, quote

PASSED = "Host", "Port", "TLSType", "Timeout", "CertificateFile", "PipelineDepth", "DisableExtension"
MECHANISMS = "PLAIN", "LOGIN", "XOAUTH2", "OAUTHBEARER"
STRING = rb'"((?:[^"\\]|\\.)*)"'


def prefix_length(name: bytes, prefixes: list[bytes]) -> int:
	"""Returns the length of the longest prefix that the name has, or -1."""
	return max((len(prefix) for prefix in prefixes if name.startswith(prefix)), default=-1)


@dataclasses.dataclass
class Contents:
	"""A folder's messages. Those that are marked as deleted need no copy."""
	validity: int
	uids: set[int]
	deleted: set[int]
	unlisted: int = 0  # the server counts these messages, but does not list them


class Store:
	"""One side of an account's copy. Each `with` is an IMAP session, since a server would end one that idles."""

	def __init__(self, side: str, settings: dict[str, str], address: str) -> None:
		self.side, self.settings, self.address = side, settings, address
		self.user = self.password = self.mechanism = self.delimiter = ""
		self.outside: set[bytes] = set()  # the server's names of folders in a further namespace of the user
		self.foreign: set[str] = set()  # the names of other users' and public folders

	def credential_get(self, keyword: str) -> str:
		command = self.settings.get(f"{keyword}Cmd")
		if not command:
			return self.settings[keyword]
		source = f"{keyword}Cmd of {self.side}.conf"
		done = subprocess.run(command.removeprefix("+"), shell=True, stdout=subprocess.PIPE,
				      env={**os.environ, "ADDRESS": self.address})
		if done.returncode:
			raise Failure(f"{source} has failed with status {done.returncode}")
		lines = [line for line in text_decode(done.stdout, f"the output of {source}") if line.strip()]
		if not lines:
			raise Failure(f"{source} has printed nothing")
		return lines[0]

	def connect(self, context: ssl.SSLContext) -> imaplib.IMAP4:
		host, port = self.settings["Host"], int(self.settings["Port"])
		timeout = int(self.settings["Timeout"]) or None
		if self.settings["TLSType"] == "IMAPS":
			return imaplib.IMAP4_SSL(host, port, ssl_context=context, timeout=timeout)
		client = imaplib.IMAP4(host, port, timeout)
		if self.settings["TLSType"] == "STARTTLS":
			client.starttls(context)
		return client

	def connect_verified(self) -> imaplib.IMAP4:
		"""Like mbsync, this accepts a server's own certificate in CertificateFile whatever its name and dates are."""
		context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
		context.load_default_certs()
		pinned = []
		if path := self.settings.get("CertificateFile"):
			pinned = re.findall("(?s)-----BEGIN CERTIFICATE.*?END CERTIFICATE-----", Path(path).read_text("latin-1"))
			context.load_verify_locations(path)
		try:
			return self.connect(context)
		except ssl.SSLCertVerificationError:
			if not pinned:
				raise
			context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
			client = self.connect(context)
			assert isinstance(client.sock, ssl.SSLSocket)
			if client.sock.getpeercert(True) not in [ssl.PEM_cert_to_DER_cert(text) for text in pinned]:
				raise
			return client

	def login(self) -> None:
		wanted = self.settings["AuthMechs"].upper().replace("*", "PLAIN LOGIN").split()
		offered = [name for name in MECHANISMS if name == "LOGIN" or f"AUTH={name}" in self.client.capabilities]
		self.mechanism = next((name for name in wanted if name in offered), "")
		if not self.mechanism:
			raise Failure(f"AuthMechs of {self.side}.conf has none of the usable mechanisms: {' '.join(offered)}")
		if self.mechanism == "LOGIN":
			if not re.fullmatch("[ -~]+", self.user + self.password):
				raise Failure(f"the login of {self.side}.conf is not printable ASCII, so it needs the mechanism PLAIN")
			self.client.login(quote(self.user), self.password)
			return
		token = f"\1auth=Bearer {self.password}\1\1"
		responses = iter([{"PLAIN": f"\0{self.user}\0{self.password}", "XOAUTH2": f"user={self.user}{token}",
				   "OAUTHBEARER": f"n,a={self.user},{token}"}[self.mechanism]])
		# A second challenge is the error report of an OAuth mechanism.
		self.client.authenticate(self.mechanism, lambda _: next(responses, "").encode())

	def __enter__(self) -> "Store":
		# A token may have expired since the previous session.
		self.user, self.password = self.credential_get("User").strip(), self.credential_get("Pass")
		if self.side == "new":
			self.user = f"{self.address}*{self.user}"
		try:
			self.client = self.connect_verified()
			self.login()
		except (OSError, imaplib.IMAP4.error) as error:
			raise Failure(f"cannot log in to {self.settings['Host']} as {self.user}: {error}") from None
		return self

	def __exit__(self, *_: object) -> None:
		with contextlib.suppress(*FAILURES):
			self.client.logout()

	def namespaces_read(self) -> tuple[list[bytes], list[bytes]]:
		"""Returns the prefixes of the personal namespaces, the main one first, and those of all others."""
		self.client.capabilities = tuple(self.client.capability()[1][-1].decode().upper().split())
		if "NAMESPACE" not in self.client.capabilities:
			return [b""], []
		reply = self.reply_check("NAMESPACE", self.client.namespace())[0]
		if not isinstance(reply, bytes):
			raise Failure(f"the {self.side} server has sent a NAMESPACE response of an unknown form: {reply!r}")
		if not re.match(rb"\(\(" + STRING, reply):
			return [b""], []
		personal, _, others = reply.partition(b")) ")
		return re.findall(rb"\(" + STRING, personal), re.findall(rb"\(" + STRING, others)

	def folders_list(self) -> dict[bytes, str]:
		"""Maps the server's name of each folder to the user's, which has slashes and no namespace prefix."""
		personal, shared = self.namespaces_read()
		prefix = personal[0]
		folders = {}
		rows = iter(self.reply_check("LIST", self.client.list()))
		for row in rows:
			if isinstance(row, tuple):
				row = row[0].rpartition(b"{")[0] + b'"' + re.sub(rb'["\\]', rb"\\\g<0>", row[1]) + b'"'
				next(rows)  # the rest of the literal's line
			match = re.match(rb"(?si)\((.*?)\) (?:NIL|" + STRING + rb") (?:" + STRING + rb"|(\S+))", row or b"")
			if not match:
				raise Failure(f"the {self.side} server has sent a LIST response of an unknown form: {row!r}")
			delimiter, wire = (re.sub(rb"\\(.)", rb"\1", part or b"") for part in (match[2], match[3] or match[4]))
			name = re.sub(rb"(?i)^inbox(?=%s|$)" % re.escape(delimiter or b"/"), b"INBOX", wire)
			if re.search(rb"(?i)\\(noselect|nonexistent)", match[1]):
				continue
			is_main = name.startswith(prefix) or name.split(delimiter or b"/")[0] == b"INBOX"
			# The longest prefix decides, since any of them can be empty.
			own_length = max(prefix_length(name + delimiter, personal), len(prefix) if is_main else -1)
			if name != b"INBOX" and prefix_length(name + delimiter, shared) > own_length:
				self.foreign.add(name_decode(name.replace(delimiter or b"/", b"/").decode(errors="replace")))
				continue
			if is_main:
				self.delimiter = self.delimiter or delimiter.decode()
			else:
				self.outside.add(wire)
			name = name.removeprefix(prefix).replace(delimiter or b"/", b"/")
			folders[wire] = name_decode(name.decode(errors="replace"))
		return folders

	def name_check(self, wire: bytes) -> None:
		"""Refuses the names that mbsync cannot express."""
		name = wire.decode(errors="replace")
		if wire in self.outside:
			raise Failure("it is outside the main namespace: move it at the old service, or leave it out with a rule")
		if name_encode(name_decode(name)) != name:
			raise Failure("its name is not in IMAP's encoding: rename it at the old service")
		if "/" in name and self.delimiter not in ("/", ""):
			raise Failure("its own name contains a slash: rename it at the old service")

	def reply_check(self, what: str, reply: tuple[str, list[Any]]) -> list[Any]:
		if reply[0] != "OK":
			raise Failure(f"the {self.side} server has refused {what}: {reply[1][-1].decode(errors='replace')}")
		return reply[1]

	def contents_read(self, wire: bytes) -> Contents:
		count = int(self.reply_check("to open it", self.client.select(quote(wire.decode()), readonly=True))[-1])
		contents = Contents(int(self.client.response("UIDVALIDITY")[1][-1] or 0), set(), set())
		rows = self.reply_check("to list its messages", self.client.uid("FETCH", "1:*", "(UID FLAGS)")) if count else []
		for row in rows:
			if match := re.search(rb"(?i)[( ]UID (\d+)", row or b""):
				contents.uids.add(int(match[1]))
				if b"\\deleted" in row.lower():
					contents.deleted.add(int(match[1]))
		count -= sum(map(bool, self.client.response("EXPUNGE")[1]))
		contents.unlisted = max(0, count - len(contents.uids))
		return contents

	def subscribe(self, wire: str) -> None:
		self.reply_check("to subscribe it", self.client.subscribe(quote(wire)))

	def section_format(self, has_utf8: bool) -> str:
		"""Returns mbsync's settings for the latest login. The password is in the environment."""
		settings = {"IMAPStore": self.side, **{key: self.settings[key] for key in PASSED if key in self.settings},
			    "AuthMechs": self.mechanism, "User": self.user, "PassCmd": f"printenv PASSWORD_{self.side}"}
		if not has_utf8:
			settings["SSLType"] = settings.pop("TLSType")
		if "CertificateFile" in settings:
			settings["CertificateFile"] = os.path.abspath(settings["CertificateFile"])
		if self.delimiter:
			settings["PathDelimiter"] = self.delimiter
		return "".join(f"{key} {value if key == 'DisableExtension' else quote(value)}\n" for key, value in settings.items())
