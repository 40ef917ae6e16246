# SPDX-License-Identifier: GPL-2.0-or-later
"""Seeded scripts. Keys are cut from the message that a script will see, so that about half of the tests hold."""
import re

from . import messages

EXTENSIONS = ("body comparator-i;ascii-numeric copy date duplicate encoded-character enotify envelope fileinto "
	      "imap4flags index mailbox regex reject relational subaddress vacation vacation-seconds variables").split()
ADDRESS_FIELDS = ["from", "to", "cc", "Reply-To", "From", "To", "Delivered-To"]
RELATIONS = ["gt", "ge", "lt", "le", "eq", "ne"]
FLAGS = ["\\Seen", "\\Flagged", "\\answered", "\\Draft", "\\Deleted", "$Label1", "Work", "work", "$Junk", "a b", ""]
FOLDERS = ["Junk", "Lists/dev", "Archive/2024", "Entwürfe", "INBOX", "Семья", 'A "B"']
DATE_KEYS = {
	"year": ["2024", "2025"], "month": ["02", "03", "12"], "day": ["01", "03", "29", "31"], "hour": ["00", "09", "23"],
	"date": ["2024-12-31", "2025-01-01", "2025-03-03"], "julian": ["60369", "60676"], "minute": ["30"], "second": ["07"],
	"time": ["12:00:00"], "iso8601": ["2025-01-01T00:00:00Z"], "std11": ["Mon, 03 Mar"], "zone": ["+0100", "+0000"],
	"weekday": ["0", "1", "4"],
}
PATTERNS = [r"^(Re|Fwd?):", r"[[:digit:]]{4}", r"^\[([a-z]+)\] (.*)$", r"([^@]+)@([^.]+)\.example", r"\.org$", r"^$",
	    r"(invoice|order) ([0-9]+)", r"\*{3,}", r"[]x-]", r"^[^ ]+ [^ ]+$", r"\bthe\b", r"\w+\s\w+",
	    r"a.{2,5}e", r"\<[A-Z]"]


def quote(text):
	return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'


def strings(texts):
	return quote(texts[0]) if len(texts) == 1 else "[" + ",".join(map(quote, texts)) + "]"


class Writer:
	def __init__(self, rng, message):
		self.rng, self.message, self.n = rng, message, 0
		self.choice = rng.choice

	def maybe(self, text, chance=.3):
		return text if self.rng.random() < chance else ""

	def some(self, items):
		return self.rng.sample(items, self.choice([1, 1, 1, 2, 3]))

	def piece(self, text):
		start = self.rng.randint(0, len(text))
		return text[start:start + self.rng.randint(1, 12)]

	def wildcards(self, text):
		"""No "*" follows a "?": Dovecot skips the literal between them."""
		out, i, single = "", 0, False
		while i < len(text):
			roll = self.rng.random()
			if roll < .12 and not single and not out.endswith("*"):
				out, i = out + "*", i + self.rng.randint(0, 15)
			elif .12 <= roll < .16 and text.isascii() and out.strip("?") and not out.endswith("*"):
				out, i, single = out + "?", i + 1, True
			else:
				out, i = out + re.sub(r"([*?\\])", r"\\\1", text[i]), i + 1
		return out

	def key(self, kind, text):
		if text.isascii():
			text = self.choice([str, str, str, str.upper, str.lower])(text)
		if kind == "matches":
			return self.wildcards(text)
		if kind == "regex":
			literal = re.sub(r"([][\\.*+?(){}|^$])", r"\\\1", self.piece(text) or "x")
			return self.choice([self.choice(PATTERNS), literal, f"^(.*){literal}([ -~]?)"])
		return self.piece(text) if kind == "contains" else text

	def comparison(self, values, kinds=("is", "contains", "matches", "regex", "value", "count")):
		"""Returns the tags and the keys."""
		kind = self.choice(kinds)
		if kind == "count":
			return f':count "{self.choice(RELATIONS)}" :comparator "i;ascii-numeric"', quote(self.choice("0123"))
		keys = [self.key(kind, self.choice(values)) for _ in range(self.choice([1, 1, 2, 3]))]
		comparator = self.choice(["", "", "i;octet", "i;ascii-casemap"] + ["i;ascii-numeric"] * (kind == "value"))
		tags = self.maybe(":is", .7) if kind == "is" else ":" + kind
		if kind == "value":
			tags += f' "{self.choice(RELATIONS if comparator in ("i;octet", "i;ascii-numeric") else ["eq", "ne"])}"'
		return tags + (comparator and f' :comparator "{comparator}"'), strings(keys)

	def index(self, tags):
		return "" if ":count" in tags else self.maybe(f":index {self.rng.randint(1, 3)} {self.maybe(':last', .5)}", .15)

	def address_fields(self, names):
		empty = [name.lower() for name, value in self.message.fields if value.endswith(":;")]
		return [name for name in names if name.lower() not in empty] or ["from"]

	def address_part(self):
		part = self.choice(["", "all", "localpart", "domain", "user", "detail"])
		cut = {"localpart": "([^@]*)", "domain": ".*@(.*)", "user": "([^+@]*)", "detail": r"[^+@]*\+?([^@]*)"}
		return part and ":" + part, [re.match(cut.get(part, "(.*)"), address)[1] for address in self.message.addresses]

	def test_header(self):
		fields = self.some(self.message.fields + [("Subject", self.choice(messages.SUBJECTS)), ("X-Absent", "")] * 2)
		tags, keys = self.comparison([value for _, value in fields])
		names = list(dict.fromkeys(name for name, _ in fields))
		return f"header {self.index(tags)} {tags} {strings(names)} {keys}"

	def test_address(self):
		part, values = self.address_part()
		tags, keys = self.comparison(values)
		names = self.address_fields(self.some(ADDRESS_FIELDS))
		return f"address {part} {self.index(tags)} {tags} {strings(names)} {keys}"

	def test_envelope(self):
		part, values = self.address_part()
		tags, keys = self.comparison(values[:2])
		return f"envelope {tags} {part} {strings(self.choice([['from'], ['to'], ['To', 'from']]))} {keys}"

	def test_body(self):
		sentence = self.choice(self.message.sentences + ["secret report", "color: red", "forwarded", "absent words"])
		transform = self.choice(["", ":text", ":raw", ':content "text"', ':content "text/html"', ':content "application"',
					 ':content ["text/plain","image"]', ':content "message/rfc822"', ':content "multipart"'])
		word = self.choice(sentence.split())
		key = self.choice([f":contains {quote(self.key('contains', sentence).strip() or 'x')}", f":contains {quote(word)}",
				   f":matches {quote('*' + self.wildcards(word).strip('*?') + 'e*')}",
				   f":regex {quote(self.choice(PATTERNS[6:8]))}"])
		return f"body {transform} {key}"

	def test_date(self):
		part = self.choice(list(DATE_KEYS))
		tags, keys = self.comparison(DATE_KEYS[part], ("is", "contains", "value", "value", "count"))
		if self.rng.random() < .3:
			tags, keys = ":matches", '"*"'
		zone = self.choice(["", ":originalzone", ':zone "+0000"', ':zone "-0930"', ':zone "+1400"'])
		return f'date {zone or self.index(tags)} {tags} "{self.choice(["date", "Received", "subject"])}" "{part}" {keys}'

	def test_currentdate(self):
		return f'currentdate :zone "+0100" :value "{self.choice(RELATIONS)}" "date" "{self.choice([2001, 2999])}-06-01"'

	def test_string(self):
		tags, keys = self.comparison([self.choice(messages.SUBJECTS), "", "12"])
		tags += "" if ":comparator" in tags else ' :comparator "i;ascii-casemap"'
		return f"string {tags} {strings(self.some(['${a}', '${B}', '', '12', '${unset}', '${a}${b}']))} {keys}"

	def test_hasflag(self):
		tags, keys = self.comparison(FLAGS[:-2], ("is", "contains", "count"))
		if ":contains" in tags:
			keys = strings(self.some(["abel", "WOR", "$", "unk b"]))
		return f"hasflag {tags} {self.maybe(quote('f'))} {keys}"

	def test_duplicate(self):
		return f'duplicate :handle "{self.rng.random()}" :header "message-id" :seconds 3600'

	def test_other(self):
		size = len(self.message.data) + self.choice([-1, 0, 1])
		return self.choice([f"size :over {size}", f"size :under {size}", "size :over 2K", self.test_duplicate(),
				    f"exists {strings([name for name, _ in self.some(self.message.fields + [('X-No', '')] * 4)])}",
				    'valid_notify_method "mailto:a@b.example"', 'valid_notify_method "xmpp:a@b.example"',
				    'notify_method_capability "mailto:a@b.example" "Online" "maybe"',
				    'header :contains "subject" "${hex:65}"', 'header :contains "subject" "${unicode:fc df}"'])

	def test(self, depth=0):
		roll = self.rng.random()
		if roll > .98 and not depth:
			return self.choice(["true", "false"])
		if roll < .1 and depth < 3:
			return "not " + self.test(depth + 1)
		if roll < .2 and depth < 3:
			tests = ", ".join(self.test(depth + 1) for _ in range(self.rng.randint(1, 3)))
			return f"{self.choice(['allof', 'anyof'])} ({tests})"
		return self.choice([self.test_header] * 4 + [self.test_address] * 3 + [self.test_body, self.test_date] * 2 + [
			self.test_envelope, self.test_currentdate, self.test_string, self.test_hasflag, self.test_other])()

	def marker(self):
		"""A command that shows in the plan that it ran, and with which variables."""
		self.n += 1
		flags = self.maybe(f":flags {strings(self.some(FLAGS + ['${f}']))}", .2)
		shown = self.choice(["${0}", "${1}|${2}|${03}", "${a}", "${b}", "${1}"])
		return (f'set :encodeurl "shown" "{shown}"; '
			f'fileinto {self.maybe(":copy", .7)} {self.maybe(":create", .1)} {flags} "m{self.n}-${{shown}}";')

	def command(self):
		modifiers = " ".join(self.maybe(self.choice(pair), .25) for pair in (
			(":lower", ":upper"), (":lowerfirst", ":upperfirst"), (":quotewildcard",), (":length", "", "")))
		value = self.choice(["${1}", "x${2}y", "${a}-${b}", "Ab*c?\\", "${ a}$${b}{", self.choice(messages.SUBJECTS)])
		flags = f"{self.maybe(quote('f'))} {strings(self.some(FLAGS))};"
		return self.choice([f'set {modifiers} "{self.choice("abAB")}" {quote(value)};'] * 6 + [
			"addflag " + flags, "addflag " + flags, "setflag " + flags, "removeflag " + flags, self.maybe("discard;"),
			self.maybe("stop;"), self.maybe(self.choice(['redirect "x@far.example";', 'redirect :copy "y@far.example";']))])

	def block(self, depth):
		if depth < 2 and self.rng.random() < .15:
			return self.rule(depth + 1)
		return self.maybe(self.command(), .6) + " " + self.marker()

	def rule(self, depth=0):
		text = f"if {self.test()} {{ {self.block(depth)} }}\n"
		while self.rng.random() < .2:
			text += f"elsif {self.test()} {{ {self.block(depth)} }} /* else\n*/"
		return text + self.maybe(f"else {{ {self.block(depth)} }} # end\n", .2)

	def generated(self):
		rules = "".join(self.maybe(self.command() + "\n") + self.rule() for _ in range(self.rng.randint(3, 12)))
		return f"require {strings(EXTENSIONS)};\n{rules}{self.maybe('keep;')}"

	def text(self):
		lines = self.some(messages.SENTENCES)
		if len(lines) == 1:
			return quote(lines[0])
		return "text:\n" + "".join("." * line.startswith(".") + line + "\n" for line in lines) + ".\n"

	def vacation(self):
		period = self.choice(["", ":days 1", ":days 14", ":seconds 3600"])
		subject = self.maybe(":subject " + quote(self.choice(["Out of office", "Bin im Urlaub – zurück am 3."])), .7)
		return (f"vacation {period} {self.maybe(':addresses ' + strings(['alias@example.org', 'x@example.org']), .5)} "
			f"{subject} {self.maybe(':from ' + quote('Me Myself <me@example.org>'))} {self.text()};")

	def notify(self):
		query = self.choice(["?subject=New%20mail", "?body=Look%21&cc=b@far.example&subject=Hi"])
		return (f"notify {self.maybe(':importance ' + quote('1'))} "
			f"{self.maybe(':message ' + quote('Neue Post für dich'), .5)} "
			f'"mailto:phone@far.example{query}";')

	def reply(self):
		"""Nothing is stored, so Dovecot can execute the plan: only then does it decide whether to send."""
		action = self.vacation() if self.rng.random() < .75 else self.notify()
		return f'require ["vacation-seconds","enotify"];\n{action}\ndiscard;\n'

	def roundcube_test(self):
		name, value = self.choice([(n, v) for n, v in self.message.fields if n != "Received"])
		kind = self.choice(["contains", "contains", "is", "matches", "regex"])
		address = self.choice(self.message.addresses)
		return self.maybe("not ", .15) + self.choice([
			f"header :{kind} {quote(name.lower())} {quote(self.key(kind, value))}"] * 4 + [
			f"address :{kind} {strings(self.address_fields(['to', 'cc']))} {quote(self.key(kind, address))}",
			f"body :text :contains {quote(self.choice(self.choice(messages.SENTENCES).split()))}",
			f"size :{self.choice(['over', 'under'])} {self.choice(['1K', '10K', '1M'])}", f"exists {quote(name)}",
			'header :value "ge" :comparator "i;ascii-numeric" "x-spam-score" "5"', self.test_currentdate(),
			'envelope :detail :is "to" "lists"', self.test_duplicate()])

	def roundcube_action(self):
		folder = quote(self.choice(FOLDERS))
		return self.choice([f"fileinto {folder};"] * 5 + [
			f"fileinto :copy {quote('Copy/' + self.choice(FOLDERS))};", 'redirect "anna@far.example";',
			'redirect :copy "Ben <ben@far.example>";',
			"discard;", "keep;", f"{self.choice(['add', 'set', 'remove'])}flag {strings(self.some(FLAGS[:5]))};",
			self.maybe(f"reject {self.text()};"), self.maybe(self.vacation(), .6), self.maybe(self.notify())])

	def roundcube(self):
		"""The layout and the constructs of Roundcube's filter editor."""
		text = ""
		for i in range(self.rng.randint(1, 8)):
			tests = [self.roundcube_test() for _ in range(self.choice([1, 1, 2, 3]))]
			test = f"{self.choice(['allof', 'anyof'])} ({', '.join(tests)})"
			test = self.choice([test] * 8 + ["true", f"false # {test}"])
			actions = [self.roundcube_action() for _ in range(self.choice([1, 1, 2]))] + [self.maybe("stop;", .5)]
			text += f"# rule:[Regel {i} – ä]\nif {test}\n{{\n" + "".join(f"\t{a}\n" for a in actions if a) + "}\n"
		names = [name for name in EXTENSIONS if name not in ("variables", "encoded-character", "index", "mailbox")]
		return f"require {strings(names)};\n{text}".replace("\n", "\r\n")

	def damaged(self):
		"""A script with one token deleted, doubled or moved, which both must refuse or run alike."""
		text = f"{self.rule()}{self.command()}".replace("# end", "").replace("/* else\n*/", "")
		text = re.sub(r"if (true|false)", 'if exists "to"', text)
		tokens = re.findall(r'"(?:\\.|[^"\\])*"|:?\w+|\S', text)
		i = self.rng.randrange(len(tokens))
		pair = tokens[i:i + 2]
		tokens[i:i + 2] = self.choice([pair[1:]] + [pair[:1] + pair, pair[::-1]] * (not pair[0].startswith('"')))
		return f"require {strings(self.rng.sample(EXTENSIONS, len(EXTENSIONS) - self.choice([0, 1])))};\n{' '.join(tokens)}\n"


def script_make(rng, message):
	"""Returns the family and the script."""
	family = rng.choice(["generated"] * 5 + ["roundcube"] * 3 + ["reply", "damaged"])
	return family, getattr(Writer(rng, message), family)()
