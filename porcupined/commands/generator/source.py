# SPDX-License-Identifier: GPL-2.0-or-later
"""The rows of the verbs and of porcupinectl's commands in C, and the prototypes of the functions that they name."""
import json
from collections.abc import Iterable, Iterator

from table import Command, Tables, Verb

HANDLER_TYPES = {"run": "verb_run_fn", "start": "verb_start_fn", "commit": "verb_commit_fn"}
CLIENT_TYPES = {"prepare": "command_prepare_fn", "perform": "command_perform_fn", "show": "command_show_fn"}


def quote(text: str) -> str:
	return json.dumps(text, ensure_ascii=False).replace("??", "?\\?") if text else ""


def constant(prefix: str, word: str) -> str:
	return prefix + word.upper().replace("-", "_") if word else ""


def struct(**fields: str | int) -> str:
	"""Omits the empty fields."""
	values = {name: "true" if value is True else value for name, value in fields.items() if value}
	return "{ " + ", ".join(f".{name} = {value}" for name, value in values.items()) + " }"


def array(tag: str, rows: Iterable[str]) -> str:
	text = ",\n\t".join(rows)
	return f"(const struct {tag}[]){{\n\t{text} }}" if text else ""


def handlers_declare(tables: Tables) -> list[str]:
	return sorted({f"{kind} {verb.entry.name(key)};" for verb in tables.verbs.values()
		       for key, kind in HANDLER_TYPES.items() if verb.entry.get(key)})


def verb_row(verb: Verb) -> str:
	entry = verb.entry
	return struct(
		name=quote(verb.name), help=quote(verb.summary), parameters=quote(entry.get("takes")),
		run=entry.name("run"), start=entry.get("start"), commit=entry.get("commit"),
		access=" | ".join(constant("ACCESS_", word) for word in verb.access),
		version=constant("CLUSTER_VERSION_", entry.get("since")), counts=quote(entry.get("counts")),
		is_long="long" in verb.traits, domains="domains" in verb.traits,
		in_site_history="site-history" in verb.traits)


def verb_rows(tables: Tables, is_offline: bool) -> list[str]:
	return [verb_row(verb) + "," for verb in tables.verbs.values() if ("offline" in verb.traits) == is_offline]


def client_declare(tables: Tables) -> list[str]:
	lines: set[str] = set()
	for command in tables.commands.values():
		lines.update(f"{kind} {name};" for key, kind in CLIENT_TYPES.items() for name in command.entry.all(key))
		lines.update(f"argument_read_fn {argument.reader};" for argument in command.options + command.operands)
	return sorted(lines)


def option_rows(command: Command) -> Iterator[str]:
	for index, option in enumerate(command.options):
		kind = "STRING" if option.value else "FLAG"
		if option.reader == "item_read":
			kind = "STRINGS"
		yield struct(name=quote(option.name), letter=option.letter and f"'{option.letter}'",
			     type=f"KEEL_OPTION_{kind}", offset=f"offsetof(struct given, options[{index}])",
			     argument=quote(option.value), help=quote(option.help))


def subcommand_row(command: Command, heading: str) -> str:
	operands = command.synopsis.split()
	return struct(
		words=quote(command.words), synopsis=json.dumps(command.synopsis), summary=quote(command.summary),
		rows=array("keel_option", option_rows(command)), n=len(command.options),
		least=sum(not word.startswith("[") for word in operands),
		most=-1 if "..." in command.synopsis else len(operands),
		heading=quote(heading), details=quote("\n\n".join(command.entry.all("help")).replace("`", "'")),
		example=quote("\n".join(command.entry.all("example"))))


def client_rows(tables: Tables) -> Iterator[str]:
	group = None
	for command in tables.commands.values():
		entry, verb = command.entry, command.verb
		heading = "" if command.group is group else command.group.get("group")
		group = command.group
		mode, _, names = entry.get("files").partition(" ")
		arguments = [struct(member=quote(argument.member), read=argument.reader,
				    is_local=argument.member not in command.parameters)
			     for argument in command.options + command.operands]
		yield struct(
			sub=subcommand_row(command, heading), verb=quote(verb.name if verb else ""),
			arguments=array("argument", arguments), n_arguments=len(arguments),
			defaults=quote(json.dumps(json.loads(entry.get("sends") or "{}"))),
			prepare=entry.get("prepare"), perform=entry.get("perform"), show=entry.get("show"),
			pages=quote(entry.get("pages")), awaits=bool(entry.get("commit")), has_files=bool(mode),
			files_mode=constant("KEEL_FILES_", mode), file_names=names and f"{names}_names") + ","
