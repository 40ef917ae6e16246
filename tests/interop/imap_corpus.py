# SPDX-License-Identifier: GPL-2.0-or-later
"""Untidy mail from a fixed seed, and the commands whose answers about it must equal Dovecot's."""
import base64
import quopri
import random
import time

TOPICS = ("budget", "Budget 2024", "Grüße", "GRÜßE", "école", "Ecole", "Привет", "привет", "日本語", "_draft",
	  "zebra", "[only]", "a  b\tc", "Reason", "10 things", "2 things", "~", "")
LEADERS = ("", "", "", "Re: ", "RE: re: ", "Re[2]: ", "Fwd: ", "[list] ", "Re: [list] ", "[list] Fw: ", "AW: ")
PEOPLE = ("anna@a.example", "Anna Zeta <ANNA@b.example>", '"Zeta, Bert" <bert@a.example>', "carl@a.example (Carl)",
	  "=?utf-8?q?=C3=84rne?= <arne@a.example>", "=?koi8-r?b?6dfBzg==?= <ivan@a.example>",
	  "<a (x)@ (y) b.example>", '"john doe"@a.example', "_system@a.example", "zoe@a.example,\r\n amy@a.example",
	  "team: dora@a.example, ed@a.example;", "undisclosed-recipients:;", None)
DATES = ("%a, %d %b %Y %H:%M:%S +0000", "%a, %d %b %Y %H:%M:%S -0700 (PDT)", "%d %b %y %H:%M +0530",
	 "%a, %d %b %Y %H:%M:%S EST", "%a,  %d %b %Y\r\n %H:%M:%S GMT", "%a, %d %b %Y %H:%M:%S",
	 "%a, %d %b %Y %H.%M.%S +0100", "%a, %d %b %Y %H:%M:%S +01:00", "%a, %d %B %Y %H:%M:%S +0200",
	 "%a, %d %b %Y %H:%M:%S +100", "%a, %d %b %Y %H:%M:%S GMT+1", "yesterday", None)
TEXTS = ("Shall we meet at ten?", "Der Bär läuft über die Straße.", "Figures follow.\r\n\r\n> old text\r\nRegards")
START = 1700000000
COUNT = 300


def subject_make(dice):
	text = dice.choice(LEADERS) + dice.choice(TOPICS) + dice.choice(("", "", "", f" {dice.randrange(40)}"))
	text = dice.choice(("{}", "{}", "{}", "{} (fwd)", "[Fwd: {}]", " {} ")).format(text)
	if dice.random() < 0.3:
		return f"=?UTF-8?B?{base64.b64encode(text.encode()).decode()}?=" if text else None
	return text


def id_make(dice, number):
	return dice.choice(("<{}@x.example>",) * 8 + ('<"{}"@x.example>', "<{}@\r\n x.example>")).format(number)


def references_make(dice, number):
	"""Mostly ancestors, but also lost messages, later ones and the message itself."""
	ids = [dice.choice((number - dice.randint(1, 30),) * 6 + (number + dice.randint(0, 9), 1000 + dice.randrange(20)))
	       for _ in range(dice.choice((0, 0, 0, 1, 1, 2, 4)))]
	separator = dice.choice((" ", "\r\n\t", ",", ""))
	return separator.join(id_make(dice, each) for each in ids) or dice.choice((None, "<nonsense>"))


def date_make(dice, form):
	return form and time.strftime(form, time.gmtime(START + 3600 * dice.randrange(200)))


def body_make(dice):
	"""Returns the MIME fields and the body."""
	text = dice.choice(TEXTS)
	parts = (b"Content-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: 8bit\r\n\r\n" + text.encode(),
		 b"Content-Type: text/plain; charset=iso-8859-1\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n"
		 + quopri.encodestring(text.replace("\r", "").encode("latin-1")).replace(b"\n", b"\r\n"),
		 b"Content-Type: text/html; charset=utf-8\r\nContent-Transfer-Encoding: base64\r\n\r\n"
		 + base64.b64encode(f"<html><head><style>p {{}}</style></head><body><p>{text[:14]}</p></body></html>".encode()))
	data = base64.encodebytes(dice.randbytes(dice.randrange(1, 900))).replace(b"\n", b"\r\n")
	return (b"MIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n" + dice.choice(parts)
		+ b"\r\n--b\r\nContent-Type: application/pdf\r\nContent-Transfer-Encoding: BASE64\r\n\r\n" + data + b"--b--\r\n")


def messages(seed=1):
	"""Yields the internal date and the bytes of each message."""
	dice = random.Random(seed)
	for number in range(COUNT):
		fields = {
			"From": dice.choice(PEOPLE), "to": dice.choice(PEOPLE), "CC": dice.choice(PEOPLE),
			"Subject": subject_make(dice), "Date": date_make(dice, dice.choice(DATES)),
			"Message-Id": dice.choice((id_make(dice, number),) * 12 + (id_make(dice, number - 3), "no-id", None)),
			"References": references_make(dice, number), "X-Mailer": dice.choice(("mutt", None)),
			"In-Reply-To": dice.choice((None, None, id_make(dice, number - 1), f"Yours {id_make(dice, number - 2)}")),
		}
		header = "".join(f"{name}: {value}\r\n" for name, value in fields.items() if value is not None)
		yield date_make(dice, "%d-%b-%Y %H:%M:%S +0000"), header.encode() + body_make(dice)


CRITERIA = ("ARRIVAL", "DATE", "SIZE", "SUBJECT", "FROM", "TO", "CC", "DISPLAYFROM", "DISPLAYTO")
# BINARY.SIZE[1] is left out: Dovecot 2.3.19 reports wrong sizes of quoted-printable parts that it has sent before.
COMMANDS = (
	*(f"SORT ({reverse}{criterion}) UTF-8 ALL" for criterion in CRITERIA for reverse in ("", "REVERSE ")),
	"UID SORT (SUBJECT REVERSE DATE) US-ASCII 1:200 NOT FROM anna", "SORT (REVERSE FROM TO SIZE) UTF-8 ALL",
	"SORT (DATE) UTF-8 DELETED", "SORT RETURN (MIN MAX COUNT) (SUBJECT) UTF-8 ALL",
	"UID SORT RETURN () (ARRIVAL) UTF-8 1:40", "UID THREAD REFERENCES US-ASCII LARGER 1000",
	*(f"THREAD {algorithm} UTF-8 {keys}" for algorithm in ("REFERENCES", "ORDEREDSUBJECT")
	  for keys in ("ALL", "1:30", "100:160", "FROM a.example", "SUBJECT budget", "DELETED")),
	"UID SEARCH 290:1000 NOT DELETED", "UID SEARCH UID 1:9 ", "SEARCH 999", "SEARCH FROM a@b.example",
	"SEARCH TO dora", "SEARCH CC zeta", "SEARCH FROM carl", 'SEARCH CHARSET UTF-8 SUBJECT "ПРИВЕТ"',
	'SEARCH CHARSET UTF-8 BODY "BÄR"', "SEARCH TEXT mutt", "SEARCH HEADER x-mailer mutt",
	'SEARCH HEADER In-Reply-To ""', "SEARCH SENTON 17-Nov-2023", "SEARCH SENTSINCE 20-Nov-2023",
	"SEARCH SENTBEFORE 16-Nov-2023", "SEARCH OLDER 3600", "SEARCH YOUNGER 3600",
	"SEARCH RETURN (SAVE) SUBJECT zebra", "FETCH $ RFC822.SIZE", "UID SEARCH RETURN (MIN MAX SAVE) $ 1:200",
	"SEARCH UID $", "FETCH 1:* BINARY.PEEK[1]", "FETCH 1:* BINARY.PEEK[2]", "FETCH 1:* BINARY.PEEK[2]<100.50>",
	"FETCH 1:* BINARY.SIZE[2]", "FETCH 1:* BODY.PEEK[HEADER.FIELDS (SUBJECT DATE REFERENCES)]",
	"FETCH 1:* BODY.PEEK[HEADER.FIELDS (FROM X-MAILER)]", "FETCH 1:* BODYSTRUCTURE", "FETCH 1:* PREVIEW",
)
