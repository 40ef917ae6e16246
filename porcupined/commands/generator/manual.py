# SPDX-License-Identifier: GPL-2.0-or-later
"""The section COMMANDS of porcupinectl(1), in mdoc."""
import itertools
import re
from collections.abc import Iterator

from table import Command, Tables, sentences_split

LIST = ".Bl -tag -width Ds"


def text_format(text: str, arguments: str = "") -> Iterator[str]:
	"""Sets `literals` and options in bold, and the names in 'arguments' in italics."""
	def mark(found: re.Match[str]) -> str:
		if found["name"]:
			return rf"\fI{found[0]}\fP" if found[0] in re.findall(r"[A-Z]+", arguments) else found[0]
		return r"\fB" + found[0].strip("`").replace("-", r"\-") + r"\fP"

	for sentence in sentences_split(text.replace("\\", r"\e")):
		line = re.sub(r"`[^`]+`|(?<![\w-])--[a-z][\w-]*|\b(?P<name>[A-Z]{2,})\b", mark, sentence)
		yield r"\&" + line if line.startswith((".", "'")) else line


def command_format(command: Command) -> Iterator[str]:
	arguments = " ".join([command.synopsis, *(option.value for option in command.options)])
	operands = [f"Oo Ar {word[1:-1]} Oc" if word.startswith("[") else f"Ar {word}" for word in command.synopsis.split()]
	yield " ".join([".It Ic", command.words, *operands])
	yield from text_format(command.summary, arguments)
	is_first = True
	for key, lines in itertools.groupby(command.entry.lines, lambda line: line[0]):
		if key == "item":
			yield LIST + " -compact"
			for _, item in lines:
				term, _, text = item.partition(": ")
				yield f".It {term}"
				yield from text_format(text, arguments)
			yield ".El"
		elif key in ("help", "manual"):
			for _, paragraph in lines:
				if not is_first:
					yield ".Pp"
				is_first = False
				yield from text_format(paragraph, arguments)
	if not command.options:
		return
	yield LIST
	for option in command.options:
		letter = f"Fl {option.letter} , " if option.letter else ""
		value = f" Ns = Ns Ar {option.value}" if option.value else ""
		yield f".It {letter}Fl -{option.name}{value}"
		yield from text_format(option.text, arguments)
	yield ".El"


def commands_format(tables: Tables) -> Iterator[str]:
	for group, commands in itertools.groupby(tables.commands.values(), lambda command: command.group):
		yield f".Ss {group.get('group')}"
		for paragraph in group.all("manual"):
			yield from text_format(paragraph)
		yield LIST
		for command in commands:
			yield from command_format(command)
		yield ".El"
