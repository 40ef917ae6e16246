# SPDX-License-Identifier: GPL-2.0-or-later
"""Seeded messages in the shapes that mail clients, lists, shops and filters produce."""
import base64
import quopri
from dataclasses import dataclass, field
from email.header import Header

PEOPLE = [
	("Anna Berg", "anna@example.org"), ("Berg, Anna", "Anna.Berg@Example.ORG"), ("Örjan Åkesson", "orjan@client.example"),
	("", "ben+news@example.org"), ("Иван Петров", "ivan@pochta.example"), ("Shop (orders)", "orders@mail.shop.example"),
	("山田 太郎", "yamada@corp.example.jp"), ("Pat O'Brien", "pat.o'brien@client.example"), ("", "root@localhost.example"),
	("J. R. Doe", "jdoe+a+b@sub.client.example"), ("CI", "no-reply@ci.example"), ("", "empty+@client.example"),
]
RECIPIENTS = ["me@example.org", "me@example.org", "me+lists@example.org", "me+Shop.2024@example.org"]
# sieve-test cannot be given the null sender.
PROGRAMS = ["MAILER-DAEMON@client.example", "owner-dev@lists.example", "dev-request@lists.example",
	    "bounce-12=me=example.org@mail.shop.example"]
SUBJECTS = [
	"Lunch?", "Re: Lunch, moved to 13:00", "[dev] [PATCH v2 3/7] net: fix a leak in the receive path of the translator",
	"Grüße aus Malmö", "Ваш заказ № 4711 отправлен", "***SPAM*** Win $1,000,000 *now*", "Invoice 2024-0042 (due)",
	"Fwd: FW: meeting notes", "Build #812 failed: main", "会議のお知らせ", "50% off \U0001f389 today only", "",
	"Cron <root@db1> /usr/local/bin/backup --all", 'He said "no" \\ twice', "007", "Réunion: ordre du jour très chargé",
]
SENTENCES = [
	"Please find the invoice attached.", "Schöne Grüße vom Öresund.", "Your order 4711 has shipped.", "> quoted reply",
	"To unsubscribe, visit https://lists.example/u?id=77&x=1", "Смета на следующий год готова.", "Total: 1,234.50 EUR",
	"The build FAILED after 12 minutes.", "-- ", "Call me at +1 555 0100.", "From here on it is easy.", ".leading dot",
	"A long line " + "that goes on and on " * 6 + "until the password is reset.", "Café au lait, s'il vous plaît.",
]
OPTIONAL = [
	(.2, "List-Id", ["Developers <dev.lists.example>", "<announce.shop.example>"]),
	(.1, "List-Unsubscribe", ["<mailto:u@lists.example>,\r\n <https://lists.example/u?id=77>"]),
	(.1, "Precedence", ["bulk", "list", "first-class"]),
	(.1, "Auto-Submitted", ["auto-generated", "auto-replied", "no"]),
	(.05, "X-Auto-Response-Suppress", ["All", "DR, OOF", "DR, RN"]),
	(.3, "X-Spam-Score", ["0", "3.2", "15", "-1.9", "007", "unknown"]),
	(.2, "X-Spam-Flag", ["YES", "NO", "yes  "]),
	(.2, "X-Spam-Level", ["", "***", "********"]),
	(.3, "X-Priority", ["1 (Highest)", "3", "5 (Lowest)"]),
	(.3, "X-Mailer", ["Microsoft Outlook 16.0", "Apple Mail (2.3731.700.6)"]),
	(.2, "References", ["<a1@client.example>\r\n\t<a2@client.example>\r\n <a3@client.example>"]),
]
ZONES = ["+0000", "+0100", "-0800", "+0530", "+0200 (CEST)", "GMT", "EST", "+1300", "-0330"]


@dataclass
class Message:
	sender: str
	recipient: str
	data: bytes = b""
	fields: list = field(default_factory=list)  # name and value as a reader sees them
	addresses: list = field(default_factory=list)
	sentences: list = field(default_factory=list)


def charset_choose(rng, text):
	for charset in rng.sample(["iso-8859-1", "iso-8859-15", "koi8-r", "windows-1251", "utf-8", "utf-8"], 6):
		try:
			text.encode(charset)
			return charset
		except UnicodeEncodeError:
			continue


def words_encode(rng, text):
	if text.isascii():
		cut = text.rfind(" ", 0, 60) if len(text) > 60 else -1
		return text if cut < 0 else text[:cut] + rng.choice(["\r\n ", "\r\n\t"]) + text[cut + 1:]
	if rng.random() < .2:
		return text
	return Header(text, charset_choose(rng, text), maxlinelen=rng.choice([40, 70])).encode(linesep="\r\n")


def person_write(rng, message):
	name, address = rng.choice(PEOPLE)
	message.addresses.append(address)
	if not name or rng.random() < .2:
		return rng.choice([address, f"<{address}>"])
	if not name.isascii():
		return f"{words_encode(rng, name)} <{address}>"
	if name.replace(" ", "").isalpha():
		return rng.choice([f"{name} <{address}>", f"{address} ({name})"])
	return f'"{name}" <{address}>'


def people_write(rng, message, with_recipient):
	people = [person_write(rng, message) for _ in range(rng.choice([0, 0, 1, 2, 5]))]
	if with_recipient:
		people.insert(rng.randint(0, len(people)), rng.choice(["{}", "Me <{}>"]).format(message.recipient))
	if not people:
		return rng.choice(["undisclosed-recipients:;", "alias@example.org"])
	text = rng.choice([", ", ",\r\n\t", ","]).join(people)
	return f"Team: {text};" if rng.random() < .05 else text


def date_write(rng):
	weekday, day = rng.choice([("Mon, ", "3 Mar 2025"), ("Thu, ", "29 Feb 2024"), ("Tue, ", "31 Dec 2024"),
				   ("", "01 Jan 2026"), ("Sun, ", "27 Oct 2024")])
	seconds = rng.choice(["", ":07", ":59"])
	return f"{weekday}{day} {rng.choice([0, 9, 12, 23]):02}:{rng.randrange(60):02}{seconds} {rng.choice(ZONES)}"


def leaf_write(rng, kind, data, parameters=""):
	encoding = rng.choice(["base64", "quoted-printable", "8bit"]) if kind.startswith("text/") else "base64"
	if encoding == "base64":
		data = base64.encodebytes(data).replace(b"\n", b"\r\n")
	elif encoding == "quoted-printable":
		data = quopri.encodestring(data.replace(b"\r\n", b"\n")).replace(b"\n", b"\r\n")
	return f"Content-Type: {kind}{parameters}\r\nContent-Transfer-Encoding: {encoding}\r\n\r\n".encode() + data


def text_write(rng, message, html=False):
	sentences = rng.sample(SENTENCES, rng.randint(1, 5))
	message.sentences += sentences
	if html:
		escaped = (line.replace("&", "&amp;").replace(">", "&gt;") for line in sentences)
		sentences = ["<html><head><style>p { color: red }</style></head><body>",
			     *(f'<p class="x">{line}</p>' for line in escaped), "</body></html>"]
	text = "".join(line + "\r\n" for line in sentences)
	charset = charset_choose(rng, text)
	return leaf_write(rng, "text/html" if html else "text/plain", text.encode(charset),
			  rng.choice(["; charset={}", ';\r\n\tcharset="{}"']).format(rng.choice([charset, charset.upper()])))


def multipart_write(rng, subtype, parts):
	boundary = f"----=_Part_{rng.randrange(10 ** 9)}".encode()
	prologue = rng.choice([b"", b"This is a multi-part message in MIME format.\r\n"])
	return (b"Content-Type: multipart/%s;\r\n boundary=\"%s\"\r\n\r\n" % (subtype.encode(), boundary) + prologue +
		b"".join(b"--%s\r\n%s\r\n" % (boundary, part) for part in parts) + b"--%s--\r\n" % boundary)


def entity_write(rng, message, depth=0):
	shape = rng.choice(["bare", "plain", "plain", "html", "alternative", "mixed", "forward"][:5 if depth else 7])
	if shape == "bare":
		message.sentences.append(SENTENCES[0])
		return b"\r\n" + SENTENCES[0].encode() + b"\r\n"
	if shape in ("plain", "html"):
		return text_write(rng, message, shape == "html")
	if shape == "alternative":
		return multipart_write(rng, "alternative", [text_write(rng, message), text_write(rng, message, True)])
	first = entity_write(rng, message, depth + 1)
	if shape == "mixed":
		second = leaf_write(rng, "application/pdf", b"%PDF-1.4 secret report " * rng.choice([1, 400]), "; name=a.pdf")
	else:
		second = (b"Content-Type: message/rfc822\r\n\r\nFrom: inner@client.example\r\nSubject: forwarded\r\n"
			  b"MIME-Version: 1.0\r\n" + entity_write(rng, message, depth + 1))
	return multipart_write(rng, "mixed", [first, second])


def message_make(rng):
	sender = rng.choice(PROGRAMS) if rng.random() < .15 else rng.choice(PEOPLE)[1]
	message = Message(sender, rng.choice(RECIPIENTS))
	message.addresses += [sender, message.recipient]
	subject = rng.choice(SUBJECTS)
	trace = [("Return-Path", f"<{sender}>"), ("Delivered-To", message.recipient)]
	trace += [("Received", f"from mx{i}.client.example ([192.0.2.{i}])\r\n\tby mail.example.org with ESMTPS id {i}Ab;"
			       f"\r\n\t{date_write(rng)}") for i in range(rng.randint(1, 4))]
	fields = [("From", person_write(rng, message)), ("To", people_write(rng, message, rng.random() < .7)),
		  ("Date", date_write(rng)), ("Message-ID", f"<{rng.randrange(10 ** 9)}@client.example>")]
	if rng.random() < .95:
		fields.append(("Subject", words_encode(rng, subject)))
	for name in ("Cc", "Reply-To"):
		if rng.random() < .3:
			fields.append((name, people_write(rng, message, rng.random() < .3)))
	fields += [(name, rng.choice(values)) for chance, name, values in OPTIONAL if rng.random() < chance]
	rng.shuffle(fields)
	spell = rng.choice([str, str, str, str.lower, str.upper])
	header = "".join(f"{name}: {value}\r\n" for name, value in trace + [(spell(n), v) for n, v in fields])
	message.fields = [(name, subject if name == "Subject" else " ".join(value.split())) for name, value in trace + fields]
	message.data = header.encode() + b"MIME-Version: 1.0\r\n" + entity_write(rng, message)
	return message
