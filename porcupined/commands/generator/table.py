# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads the tables of commands. ../README.md has their format."""
import dataclasses
import pathlib
import re
from typing import NoReturn

VERB_KEYS = {"verb", "run", "start", "commit", "access", "since", "takes", "about", "result", "counts"}
CLIENT_KEYS = {"uses", "operand", "option", "borrow", "sends", "prepare", "perform", "files", "pages", "show"}
KEYS = {
	"group": {"manual", "about", "type"},
	"verb": VERB_KEYS,
	"command": VERB_KEYS | CLIENT_KEYS | {"help", "manual", "item", "example"},
}
ROLES = {
	"local": "", "view": "read-only", "help-desk": "help-desk", "domain": "domain-administrator", "site": "administrator",
}
TRAITS = {"offline", "long", "domains", "site-history"}
# As in porcupined/node/command/parameter.h.
JSON_TYPES = {
	"text": "string", "secret": "string", "account": "string", "address": "string", "domain": "string",
	"texts": "array", "addresses": "array", "domains": "array",
	"flag": "boolean", "integer": "integer", "json": "",
}
READERS = {"array": "item_read", "boolean": "flag_read", "integer": "number_read"}
TARGET = r"(?: -> (?P<member>\w+))?(?: via (?P<reader>\w+))?"
OPTION = rf"(?:-(?P<letter>\w), )?--(?P<name>[\w-]+)(?:=(?P<value>\S+))?{TARGET}: (?P<text>.+)"


@dataclasses.dataclass
class Parameter:
	type: str
	mark: str


@dataclasses.dataclass
class Argument:
	"""An option or an operand, and the member of the request that it sets."""
	name: str
	member: str
	reader: str
	letter: str = ""
	value: str = ""
	text: str = ""

	@property
	def help(self) -> str:
		return sentences_split(self.text)[0]


@dataclasses.dataclass
class Entry:
	"""A line at the left margin, with the indented lines below it."""
	place: str
	lines: list[tuple[str, str]]

	def fail(self, cause: str) -> NoReturn:
		raise SystemExit(f"{self.place}: {cause}")

	def all(self, key: str) -> list[str]:
		return [value for name, value in self.lines if name == key]

	def get(self, key: str) -> str:
		if len(self.all(key)) > 1:
			self.fail(f"'{key}' is repeated")
		return "".join(self.all(key))

	def name(self, key: str) -> str:
		"""Of a line KEY NAME: TEXT."""
		return self.get(key).partition(": ")[0]

	def text(self, key: str) -> str:
		return self.get(key).partition(": ")[2]

	def match(self, pattern: str, text: str, form: str) -> dict[str, str]:
		found = re.fullmatch(pattern, text)
		if not found:
			self.fail(f"'{text}' is not of the form {form}")
		return found.groupdict("")


class Verb:
	"""A request of the control socket and the API."""

	def __init__(self, entry: Entry, group: Entry) -> None:
		self.entry, self.group = entry, group
		self.name = entry.name("verb")
		self.summary = entry.text("verb") or entry.text("command")
		self.traits = entry.text("run").split()
		self.access = entry.get("access").split()
		self.parameters: dict[str, Parameter] = {}
		for word in entry.get("takes").split():
			found = entry.match(r"(?P<name>\w{1,31})(?::(?P<type>\w+))?(?P<mark>[!*?]?)", word, "NAME[:TYPE][MARK]")
			if found["type"] and found["type"] not in JSON_TYPES:
				entry.fail(f"{word} has an unknown type: use one of {', '.join(JSON_TYPES)}")
			self.parameters[found["name"]] = Parameter(found["type"] or "text", found["mark"])
		roles = [ROLES[word] for word in self.access if word in ROLES]
		if len(roles) != 1:
			entry.fail(f"'access' needs exactly one of {', '.join(ROLES)}")
		self.role = roles[0]
		if bool(entry.get("run")) == bool(entry.get("start")):
			entry.fail("a verb needs either 'run' or 'start'")
		if not TRAITS.issuperset(self.traits):
			entry.fail(f"'run' has an unknown trait: use {', '.join(sorted(TRAITS))}")


class Command:
	"""A command of porcupinectl."""

	def __init__(self, entry: Entry, group: Entry, verb: Verb | None) -> None:
		found = entry.match(r"(?P<words>[a-z-]+(?: [a-z-]+)*) ?(?P<synopsis>.*?): .+", entry.get("command"),
				    "WORDS [OPERAND]...: SUMMARY")
		self.entry, self.group, self.verb = entry, group, verb
		self.words, self.synopsis, self.summary = found["words"], found["synopsis"], entry.text("command")
		self.parameters = verb.parameters if verb else {}
		self.options = [self.option_parse(line) for line in entry.all("option")]
		self.operands = self.operands_parse()

	def reader_choose(self, member: str, has_value: bool) -> str:
		if member in self.parameters:
			return READERS.get(JSON_TYPES[self.parameters[member].type], "text_read")
		if member != "wait" and not self.entry.get("prepare"):
			self.entry.fail(f"'takes' has no parameter {member}: add it, or name another one with ->")
		return "bytes_read" if has_value else "flag_read"

	def option_parse(self, line: str) -> Argument:
		option = Argument(**self.entry.match(OPTION, line, "[-L, ]--NAME[=VALUE][ -> PARAMETER][ via READER]: HELP"))
		option.member = option.member or option.name.replace("-", "_")
		default = self.reader_choose(option.member, bool(option.value))
		if bool(option.value) == (default == "flag_read"):
			self.entry.fail(f"--{option.name} must have a value unless its parameter is a flag")
		option.reader = option.reader or default
		return option

	def operands_parse(self) -> list[Argument]:
		given = {}
		for line in self.entry.all("operand"):
			found = self.entry.match(rf"(?P<name>\S+){TARGET}", line, "NAME[ -> PARAMETER][ via READER]")
			given[found["name"]] = Argument(**found)
		operands = []
		members = iter(self.parameters)
		for word in self.synopsis.split():
			name = re.sub(r"^\[(.*)\]$", r"\1", word).removesuffix("...")
			operand = given.pop(name, Argument(name, "", ""))
			positional = next(members, name.lower())
			operand.member = operand.member or positional
			default = self.reader_choose(operand.member, True)
			operand.reader = operand.reader or default
			operands.append(operand)
		if given:
			self.entry.fail(f"the command has no operand {', '.join(given)}")
		return operands


class Tables:
	def __init__(self, paths: list[str]) -> None:
		self.groups: list[Entry] = []
		self.verbs: dict[str, Verb] = {}
		self.commands: dict[str, Command] = {}
		for path in paths:
			for entry in entries_read(path):
				if entry.get("group"):
					self.groups.append(entry)
				if entry.get("verb"):
					self.verb_add(Verb(entry, self.groups[-1]))
				if entry.get("command"):
					self.command_add(entry)

	def verb_add(self, verb: Verb) -> None:
		if verb.name in self.verbs:
			verb.entry.fail(f"the verb {verb.name} exists: write 'uses' to send it")
		self.verbs[verb.name] = verb

	def command_add(self, entry: Entry) -> None:
		verb = self.verbs.get(entry.name("verb") or entry.get("uses"))
		if not verb and not entry.get("prepare") and not entry.get("perform"):
			entry.fail("a command needs 'verb', 'uses' with an earlier verb, 'prepare' or 'perform'")
		command = Command(entry, self.groups[-1], verb)
		if command.words in self.commands:
			entry.fail(f"the command {command.words} exists")
		command.options[:0] = [self.option_borrow(entry, name) for name in entry.text("borrow").split()]
		self.commands[command.words] = command

	def option_borrow(self, entry: Entry, name: str) -> Argument:
		lender = self.commands.get(entry.name("borrow"))
		for option in lender.options if lender else ():
			if f"--{option.name}" == name:
				reference = f" See `{entry.name('borrow')}`." if option.text != option.help else ""
				return dataclasses.replace(option, text=option.help + reference)
		entry.fail(f"no earlier command '{entry.name('borrow')}' has {name}")


def sentences_split(text: str) -> list[str]:
	return re.split(r"(?<=[^.]\.) ", text)


def entries_read(path: str) -> list[Entry]:
	entries: list[Entry] = []
	for number, line in enumerate(pathlib.Path(path).read_text("utf-8-sig").splitlines(), 1):
		if not line.strip() or line.startswith("#"):
			continue
		key, _, value = " ".join(line.split()).partition(" ")
		if key in KEYS and line.startswith(key):
			entries.append(Entry(f"{path}:{number}", [(key, value)]))
		elif entries and line.startswith("\t\t"):
			key, value = entries[-1].lines.pop()
			entries[-1].lines.append((key, f"{value} {line.strip()}"))
		elif entries and line.startswith("\t") and key in KEYS[entries[-1].lines[0][0]]:
			entries[-1].lines.append((key, value))
		else:
			raise SystemExit(f"{path}:{number}: '{key}' is not a key here, or the line is not indented with tabs")
	return entries
