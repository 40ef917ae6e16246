# SPDX-License-Identifier: GPL-2.0-or-later
"""Mail with a natural vocabulary, from Debian's Handbook in all its languages and the documentation of Linux."""
import base64
import binascii
import email.header
import email.utils
import glob
import html
import math
import os
import random
import re
import subprocess

from osnc import TOP

MEDIAN = 2900  # bytes of text; with the tail, the markup and the attachments, a message has about 7,500
BLOCK = re.compile(r'<div class="para">(.*?)</div>', re.S)
TAG = re.compile(r"<[^>]*>")


def texts_fetch(directory: str) -> str:
	root = os.path.join(directory, "root")
	if not os.path.isdir(root):
		packages = os.path.join(directory, "packages")
		subprocess.run([os.path.join(TOP, "tools/setup"), "--download", packages, "texts"], check=True, capture_output=True)
		for package in glob.glob(os.path.join(packages, "*.deb")):
			subprocess.run(["dpkg-deb", "-x", package, root + ".tmp"], check=True)
		os.rename(root + ".tmp", root)
	return root


def paragraphs_read(root: str) -> list[str]:
	"""Each occurs once, although an unfinished translation repeats the English ones."""
	found: dict[str, None] = {}
	for path in sorted(glob.glob(f"{root}/usr/share/doc/debian-handbook/html/*/*.html")):
		with open(path, encoding="utf-8") as file:
			found.update((" ".join(html.unescape(TAG.sub("", block)).split()), None) for block in BLOCK.findall(file.read()))
	for path in sorted(glob.glob(f"{root}/usr/share/doc/linux-doc-*/html/_sources/**/*.txt", recursive=True)):
		with open(path, encoding="utf-8", errors="replace") as file:
			found.update((" ".join(block.split()), None) for block in file.read().split("\n\n"))
	return [paragraph for paragraph in found if 40 <= len(paragraph) <= 5000]


def passage(paragraphs: list[str], dice: random.Random, size: int) -> list[str]:
	at, chosen = dice.randrange(len(paragraphs)), []
	while size > 0:
		chosen.append(paragraphs[at % len(paragraphs)])
		size -= len(chosen[-1].encode())
		at += 1
	return chosen


def part(kind: str, text: str) -> bytes:
	data = text.encode()
	encoding, body = "quoted-printable", binascii.b2a_qp(data)
	if len(body) > 1.5 * len(data):
		encoding, body = "base64", base64.encodebytes(data)
	head = f"Content-Type: text/{kind}; charset=utf-8\nContent-Transfer-Encoding: {encoding}\n\n"
	return head.encode() + body + b"\n"


def message(paragraphs: list[str], number: int) -> tuple[bytes, str]:
	"""The message, and its text. Half are plain text, a fifth HTML, a fifth both, and a tenth have an attachment."""
	dice = random.Random(number)
	chosen = passage(paragraphs, dice, int(MEDIAN * math.exp(dice.gauss(0, .85))))
	who, date = f"person{dice.randrange(500)}", email.utils.formatdate(1.6e9 + 600 * number)
	fields = (f"Received: from mail{number % 7}.example (mail{number % 7}.example [192.0.2.{number % 200}])\n"
		  f"\tby mx.porc.test with ESMTPS id {dice.getrandbits(48):X}\n\tfor <u0@porc.test>; {date}\n"
		  f"From: Some {who} <{who}@client.example>\nTo: u0@porc.test\nDate: {date}\n"
		  f"Message-ID: <{dice.getrandbits(96):x}@client.example>\nMIME-Version: 1.0\n")
	subject = chosen[0][:40]
	head = f"{fields}Subject: {subject if subject.isascii() else email.header.Header(subject).encode()}\n".encode()
	plain = "\n\n".join(chosen)
	blocks = "".join(f'<p style="margin:0 0 1em">{html.escape(each)}</p>\n' for each in chosen)
	markup = f"<html><body>{blocks}</body></html>"
	parts, subtype = [part("html", markup) if number % 10 in (5, 6) else part("plain", plain)], "mixed"
	if number % 10 in (7, 8):
		parts, subtype = [*parts, part("html", markup)], "alternative"
	if number % 10 == 9:
		parts.append(b'Content-Type: application/pdf; name="report-%d.pdf"\nContent-Transfer-Encoding: base64\n\n' % number
			     + base64.encodebytes(dice.randbytes(dice.randrange(2000, 12000))))
	body = parts[0]
	if len(parts) > 1:
		body = (f'Content-Type: multipart/{subtype}; boundary="=_b"\n\n'.encode()
			+ b"".join(b"--=_b\n" + each for each in parts) + b"--=_b--\n")
	return (head + body).replace(b"\n", b"\r\n"), f"{fields}{subject}\n{plain}"
