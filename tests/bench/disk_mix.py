# SPDX-License-Identifier: GPL-2.0-or-later
"""The stored mail of a small site, for tests/bench/disk.

Generated words and random attachments would not compress like real ones. The texts and pages therefore come from the
public corpus of the Apache SpamAssassin project, and the files from Debian's packages. Each is used once, unless a
message has several recipients or is forwarded.
"""
import base64
import binascii
import dataclasses
import email
import hashlib
import itertools
import os
import pickle
import random
import re
from pathlib import Path

import junk_corpus
from osnc import TOP
from searchmail import TAG

ACCOUNTS = 40
BUSY_SHARE = 0.3  # of the messages are for the account u0
SEED = 4  # gives a typical share of copies, 12% of the bytes; it is 8% to 14% among the first six seeds
LINE_MAX = 900  # Postfix would fold a line near the limit of RFC 5322
PAGE_MIN = 12000  # bytes; smaller HTML is seldom a newsletter
SIGNATURES = ("DKIM-Signature", "ARC-Seal", "ARC-Message-Signature")
REPLACED_FIELDS = re.compile(rb"(?im)^(?:content-[\w-]+|mime-version|return-path|delivered-to):.*\n(?:[ \t].*\n)*")


@dataclasses.dataclass(frozen=True)
class FileType:
	suffixes: tuple[str, ...]
	sizes: range
	percent: int = 0  # of the attachments


FILE_TYPES = {
	"application/pdf": FileType((".pdf",), range(20_000, 3_000_000), 50),
	"image/jpeg": FileType((".jpg", ".jpeg"), range(30_000, 4_000_000), 18),
	"application/vnd.oasis.opendocument.text": FileType((".odt", ".ods", ".odg", ".ott", ".ots", ".otp"),
							    range(8_000, 3_000_000), 15),
	"image/png": FileType((".png",), range(20_000, 2_000_000), 12),
	"application/zip": FileType((".zip", ".jar"), range(20_000, 4_000_000), 5),
}
LOGO = FileType((".png",), range(3_000, 20_000))
LOGOS = 30


@dataclasses.dataclass
class Message:
	mailbox: str  # SMTP delivers to INBOX, for all accounts at once; IMAP appends to Sent
	accounts: list[int]
	text: bytes


@dataclasses.dataclass
class Sources:
	"""Lines end with LF here."""
	texts: list[tuple[bytes, bytes]]  # header and body
	pages: list[bytes]
	files: dict[str, list[Path]]
	logos: list[Path]


def files_select(paths, file_type):
	return [path for path in paths if path.suffix.lower() in file_type.suffixes and path.stat().st_size in file_type.sizes]


def sources_fetch(work):
	junk_corpus.fetch(work, "junk")
	junk_corpus.fetch(work, "attachments")
	texts, pages = [], []
	for path in sorted(Path(work, "junk/package/data").glob("*-1/*.txt")):
		text = re.sub(rb"\AFrom .*\n", b"", path.read_bytes().translate(None, b"\0\r"))
		message = email.message_from_bytes(text)
		html = [part.get_payload(decode=True) for part in message.walk() if part.get_content_type() == "text/html"]
		pages += [page.replace(b"\r", b"") for page in html[:1] if len(page) > PAGE_MIN]
		is_plain = message.get_content_type() == "text/plain" and max(map(len, text.split(b"\n"))) < LINE_MAX
		if is_plain and "ham" in path.parent.name:
			header, _, body = text.partition(b"\n\n")
			texts.append((REPLACED_FIELDS.sub(b"", header + b"\n"), body.rstrip() + b"\n"))
	paths = sorted(path for path in Path(work, "attachments").rglob("*") if path.is_file() and not path.is_symlink())
	files = {name: files_select(paths, file_type) for name, file_type in FILE_TYPES.items()}
	return Sources(texts, pages, files, files_select(paths, LOGO))


def sources_improvise():
	"""The project's documentation stands in for the downloads in a smoke test."""
	paths = sorted(Path(TOP, "Documentation/guide").glob("*.md"))
	texts = [path.read_bytes() for path in paths]
	header = b"From: writer@client.example\nSubject: A guide\n"
	return Sources([(header, text) for text in texts], texts, {name: list(paths) for name in FILE_TYPES}, paths)


def base64_lines(data, width=76):
	encoded = base64.b64encode(data)
	return b"\n".join(encoded[start:start + width] for start in range(0, len(encoded), width)) + b"\n"


def part_format(content_type, encoding, content):
	return f"Content-Type: {content_type}\nContent-Transfer-Encoding: {encoding}\n\n".encode() + content


class Generator:
	def __init__(self, sources):
		self.dice = random.Random(SEED)
		self.texts, self.pages = self.shuffled_cycle(sources.texts), self.shuffled_cycle(sources.pages)
		self.files = {name: self.dice.sample(paths, len(paths)) for name, paths in sources.files.items()}
		self.logos = list(itertools.islice(self.shuffled_cycle(sources.logos), LOGOS))
		self.recent = []  # the accounts that have a set of attachments, and that set

	def shuffled_cycle(self, items):
		return itertools.cycle(self.dice.sample(items, len(items)))

	def accounts_pick(self, count):
		accounts = self.dice.sample(range(1, ACCOUNTS), count)
		if accounts and self.dice.random() < BUSY_SHARE:
			accounts[0] = 0
		return accounts

	def provider_fields(self):
		"""The corpus is older than signatures, and than the opaque fields of the large providers' spam filters."""
		fields = [(f"{name}: a=rsa-sha256; c=relaxed/relaxed; d=provider.example; s=mail; b=", 256)
			  for name in SIGNATURES[:self.dice.randint(1, len(SIGNATURES))]]
		if not self.dice.randrange(3):
			fields.append(("X-Provider-Antispam:", self.dice.randint(1000, 3000)))
		return b"".join(b"\n ".join([start.encode(), *base64_lines(self.dice.randbytes(size), 72).split()]) + b"\n"
				for start, size in fields)

	def message_create(self, mailbox, accounts, header, content):
		added = self.provider_fields() if mailbox == "INBOX" else b""
		return Message(mailbox, accounts, (added + header + b"MIME-Version: 1.0\n" + content).replace(b"\n", b"\r\n"))

	def multipart_format(self, subtype, parts):
		boundary = self.dice.randbytes(14).hex()
		delimiter = f"\n--{boundary}".encode()
		return (f'Content-Type: multipart/{subtype}; boundary="{boundary}"\n'.encode() +
			b"".join(delimiter + b"\n" + part for part in parts) + delimiter + b"--\n")

	def content_format(self, body, attachments):
		text = part_format("text/plain; charset=iso-8859-1", "8bit", body)
		if not attachments:
			return text
		width = 76 if self.dice.randrange(4) else 72
		parts = [part_format(f'{name}; name="file{path.suffix}"', "base64", base64_lines(path.read_bytes(), width))
			 for name, path in attachments]
		return self.multipart_format("mixed", [text, *parts])

	def note_create(self):
		"""A short text. One in five has a company's logo."""
		header, body = next(self.texts)
		logos = [] if self.dice.randrange(5) else [("image/png", self.dice.choice(self.logos))]
		content = self.content_format(body, logos)
		if self.dice.random() < 0.15:
			return [self.message_create("Sent", self.accounts_pick(1), header, content)]
		return [self.message_create("INBOX", self.accounts_pick(1 if self.dice.randrange(6) else 3), header, content)]

	def newsletter_create(self):
		"""The copies differ in their tracking links."""
		def link_create(_):
			return b"https://links.example/" + base64.urlsafe_b64encode(self.dice.randbytes(48))

		(header, _), page, messages = next(self.texts), next(self.pages), []
		lines = map(str.strip, TAG.sub("\n", page.decode("latin-1")).split("\n"))
		plain = "\n".join(filter(None, lines)).encode("latin-1")
		for account in self.accounts_pick(self.dice.choice((1, 1, 2, 4))):
			html = re.sub(rb'(?i)(?<=href=")http[^"]*', link_create, page)
			parts = [part_format(f"text/{subtype}; charset=iso-8859-1", "quoted-printable", binascii.b2a_qp(text))
				 for subtype, text in (("plain", plain), ("html", html))]
			messages.append(self.message_create("INBOX", [account], header, self.multipart_format("alternative", parts)))
		return messages

	def attachments_pick(self):
		"""A type whose files are used up is left out."""
		names = self.dice.choices(list(FILE_TYPES), [file_type.percent for file_type in FILE_TYPES.values()],
					  k=self.dice.choices((1, 2, 3), (60, 20, 20))[0])
		return [(name, self.files[name].pop()) for name in names if self.files[name]]

	def documents_create(self):
		"""One in five forwards recent attachments. Half of the mail that a local user writes has no local recipient."""
		if self.recent and not self.dice.randrange(5):
			owners, attachments = self.dice.choice(self.recent[-60:])
			authors = [self.dice.choice(owners)]
		else:
			attachments = self.attachments_pick()
			authors = self.accounts_pick(0 if self.dice.randrange(4) else 1)
		weights = (50, 25, 25) if authors else (0, 88, 12)
		recipients = self.accounts_pick(self.dice.choices((0, 1, 2), weights)[0])
		self.recent.append((authors + recipients, attachments))
		header, body = next(self.texts)
		content = self.content_format(body, attachments)
		return [self.message_create(mailbox, accounts, header, content)
			for mailbox, accounts in (("Sent", authors), ("INBOX", recipients)) if accounts]


def mix_create(sources, count):
	generator, messages = Generator(sources), []
	percents = {generator.note_create: 68, generator.newsletter_create: 19, generator.documents_create: 13}
	while len(messages) < count:
		create, = generator.dice.choices(list(percents), percents.values())
		messages += create()
	return messages[:count]


def mix_load(work, count):
	"""Keeps the mix in a file, so that later runs need no sources."""
	version = hashlib.sha256(Path(__file__).read_bytes()).hexdigest()[:8]
	path = Path(work, f"mix-{count}-{version}")
	if not path.exists():
		partial = path.with_suffix(".tmp")
		partial.write_bytes(pickle.dumps(mix_create(sources_fetch(work), count)))
		os.rename(partial, path)
	return pickle.loads(path.read_bytes())
