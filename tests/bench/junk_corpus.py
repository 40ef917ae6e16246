# SPDX-License-Identifier: GPL-2.0-or-later
"""The mail of tests/bench/junk."""
import collections
import dataclasses
import email.message
import email.parser
import email.policy
import email.utils
import html
import random
import re
import subprocess
from pathlib import Path

from osnc import TOP, require
from osnc.node import DOMAIN
from searchmail import BLOCK, TAG

FOREIGN = "li@small.example"
FOREIGN_EVERY = 15  # messages
PROVIDER = "provider.example"  # sends for an author without a valid domain
REGULAR = 20  # messages of a sender


@dataclasses.dataclass(eq=False)
class Letter:
	text: bytes
	is_spam: bool
	account: str
	is_unwanted: bool = False  # its user has come to dislike the sender

	def __post_init__(self):
		field = email.parser.BytesHeaderParser().parsebytes(self.text).get("From", "")
		self.author = email.utils.parseaddr(str(field))[1].lower()
		match = re.search(r"@((?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]{2,})$", self.author)
		self.domain = match[1] if match and match[1] != DOMAIN else PROVIDER


def fetch(work, name):
	"""Unpacks that set of tools/setup into a directory of its name."""
	root, packages, partial = (Path(work, name + suffix) for suffix in ("", ".packages", ".tmp"))
	if root.is_dir():
		return
	subprocess.run([f"{TOP}/tools/setup", "--download", packages, name], check=True, stdout=subprocess.DEVNULL)
	for package in packages.glob("*.deb"):
		subprocess.run(["dpkg-deb", "-x", package, partial], check=True)
	for package in packages.glob("*.tgz"):
		subprocess.run(["tar", "-xf", package, "-C", partial, "--wildcards", "*.txt"], check=True)
	partial.rename(root)


def letters_load(work, seed, users):
	"""The order is random, because the corpus has its spam and its wanted mail from different months."""
	paths, dice = sorted(Path(work, "junk/package/data").glob("*/*.txt")), random.Random(seed)
	require(len(paths) > 6000, f"the corpus in {work}/junk is incomplete")
	dice.shuffle(paths)
	texts = (re.sub(rb"\AFrom .*\n|\0", b"", path.read_bytes()) for path in paths)
	letters = [Letter(b"\r\n".join(text.splitlines()) + b"\r\n", path.parent.name.startswith("spam"),
			  f"u{dice.randrange(users)}@{DOMAIN}") for path, text in zip(paths, texts)]
	accounts = {}
	for letter in letters:
		if not letter.is_spam:
			letter.account = accounts.setdefault(letter.author, letter.account)
	return letters


def unwanted_mix(letters):
	"""Every fifth regular sender of wanted mail is unwanted in the second half."""
	counts = collections.Counter(letter.author for letter in letters if not letter.is_spam)
	authors = [author for author, count in counts.items() if count >= REGULAR][::5]
	return [dataclasses.replace(letter, is_unwanted=True)
		if 2 * number >= len(letters) and not letter.is_spam and letter.author in authors else letter
		for number, letter in enumerate(letters)]


def foreign_text(dice, paragraphs):
	"""Prose of the Debian Administrator's Handbook, in the charset and the forms of the corpus's Chinese spam."""
	message, sender = email.message.EmailMessage(email.policy.SMTP), dice.randrange(100)
	chosen = [paragraphs.pop() for _ in range(3)]
	message["From"] = f"friend{sender}@firm{sender}.com.cn"
	message["Subject"] = chosen[0][:12]
	if sender % 2:
		message.set_content("\n\n".join(chosen), charset="gb2312", cte="base64")
	else:
		message.set_content("<p>".join(map(html.escape, chosen)), "html", charset="gb2312", cte="base64")
	return message.as_bytes()


def foreign_mix(work, seed, letters):
	"""Adds the small domain's wanted mail, and gives it one user's spam."""
	pages, dice, mixed = sorted(Path(work, "texts").glob("usr/share/doc/*/html/zh-CN/*.html")), random.Random(seed), []
	blocks = (html.unescape(TAG.sub("", block)) for page in pages for block in BLOCK.findall(page.read_text()))
	paragraphs = [" ".join(block.split()).encode("gb2312", "ignore").decode("gb2312") for block in blocks
		      if len(re.findall("[\u4e00-\u9fff]", block)) > 15]
	dice.shuffle(paragraphs)
	for number, letter in enumerate(letters):
		is_moved = letter.is_spam and letter.account == f"u0@{DOMAIN}"
		mixed.append(dataclasses.replace(letter, account=FOREIGN) if is_moved else letter)
		if not number % FOREIGN_EVERY:
			mixed.append(Letter(foreign_text(dice, paragraphs), False, FOREIGN))
	return mixed
