# SPDX-License-Identifier: GPL-2.0-or-later
"""Seeded mail in many scripts, charsets and encodings, and searches for parts of it."""
import base64
import binascii
import email.header
import html
import urllib.parse

from osnc.imap import literal

# The letters of a script, a charset that has them, and what stands between two words.
SCRIPTS = (("etaoinshrdlucmETAO", "us-ascii", " "), ("enisratdhuäöüßÄÖéç", "iso-8859-1", " "),
	   ("aeiozcnrłżśćęąŁŻ", "iso-8859-2", " "), ("оеаинтсрвлкмОЕЙйё", "koi8-r", " "),
	   ("αοιετνσςηάέΣΑ", "iso-8859-7", " "), ("الميونربتع", "windows-1256", " "),
	   ("".join(map(chr, range(0x4E00, 0x4E40))), "gb18030", ""), ("あいうかがきぎ日本語会議", "iso-2022-jp", ""),
	   ("กขคงจนมยรลวสอาเแิี่้", "tis-620", ""), ("가나다라한국어회의", "euc-kr", " "), ("aeﬁﬂｆｕｌｌİı\u0301\u00ad", "utf-8", " "))


class Polyglot:
	def __init__(self, dice):
		self.dice, self.texts = dice, []

	def text(self, words):
		letters, charset, space = self.dice.choice(SCRIPTS)
		chosen = ["".join(self.dice.choices(letters, k=self.dice.randint(2, 9))) for _ in range(words)]
		self.texts.append("\n".join(space.join(chosen[at:at + 8]) for at in range(0, words, 8)))
		return self.texts[-1], self.dice.choice((charset, "utf-8"))

	def field(self):
		text, charset = self.text(3)
		if text.isascii() or self.dice.random() < 0.2:
			return text.encode()
		return email.header.Header(text, "utf-8").encode().encode() if charset == "utf-8" else \
			b"=?%s?b?%s?=" % (charset.encode(), base64.b64encode(text.encode(charset)))

	def text_part(self, words):
		(text, charset), subtype = self.text(words), self.dice.choice((b"plain", b"html"))
		if subtype == b"html":
			text = "<style>p{}</style><p>" + "".join(
				self.dice.choice((html.escape(letter),) * 8 + (f"&#{ord(letter)};", f"<b>{letter}</b>")) for letter in text)
		data = text.encode(charset)
		encoding, body = self.dice.choice(((b"8bit", data), (b"base64", base64.encodebytes(data)),
						   (b"quoted-printable", binascii.b2a_qp(data))))
		return b"Content-Type: text/%s; charset=%s\nContent-Transfer-Encoding: %s\n\n%s\n" % (
			subtype, charset.encode(), encoding, body)

	def attachment(self, size):
		name, charset = self.text(2)
		return (f"Content-Type: application/pdf\nContent-Transfer-Encoding: base64\nContent-Disposition: attachment;\n"
			f" filename*={charset}''{urllib.parse.quote(name, encoding=charset)}.pdf\n\n".encode()
			+ base64.encodebytes(self.dice.randbytes(size)))

	def message(self, size=6000):
		"""Its attachment has about that size."""
		head = b"From: %s <u%d@client.example>\nTo: u%d@client.example\nSubject: %s\nX-Note: %s\n" % (
			self.field(), self.dice.randrange(20), self.dice.randrange(20), self.field(), self.field())
		parts = [self.text_part(40), self.attachment(size)]
		if self.dice.random() < 0.3:
			parts.append(b"Content-Type: message/rfc822\n\nSubject: %s\n%s" % (self.field(), self.text_part(10)))
		self.dice.shuffle(parts)
		body = b"Content-Type: multipart/mixed; boundary=b\n\n" + b"".join(b"--b\n" + part for part in parts) + b"--b--\n"
		return (head + body).replace(b"\n", b"\r\n")

	def needle(self):
		text = self.dice.choice(self.texts)
		start = self.dice.randrange(len(text))
		part = text[start:start + self.dice.choice((1, 2, 3, 4, 5, 7, 12, 30))].replace("\n", " ")
		return self.dice.choice((part, part, part.upper(), part[::-1], f"u{self.dice.randrange(20)}@cl"))

	def key(self, depth=0):
		choice = self.dice.random() * (0.7 if depth > 1 else 1)
		if choice < 0.6:
			kind = self.dice.choice(("TEXT", "TEXT", "TEXT", "BODY", "BODY", "FROM", "TO", "SUBJECT", "HEADER X-Note"))
			return f"{kind} {literal(self.needle().encode().decode('latin-1'))}"
		if choice < 0.7:
			return self.dice.choice(("SEEN", "UNSEEN", "LARGER 9000", f"{self.dice.randint(1, 40)}:*", "1:5"))
		return self.dice.choice(("NOT {}", "OR {} {}", "({} {})")).format(self.key(depth + 1), self.key(depth + 1))
