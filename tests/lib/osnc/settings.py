# SPDX-License-Identifier: GPL-2.0-or-later
"""The level of defaults that a new site has, and the values that a daemon derives from its settings."""
import json
import os
import pathlib
import re
import subprocess

from osnc import BIN, TOP
from osnc.release import release_of

SHIPPED_FILE = pathlib.Path(TOP, "porcupined/daemon/porcupined.conf")
LEVEL = re.search(r'^defaults = "(.*)";', SHIPPED_FILE.read_text(), re.M)[1]
DEFAULT_MAILBOXES = ("Archive", "Drafts", "Junk", "Sent", "Trash")
ONLY_INBOX = {"imap.default_mailboxes": []}  # for a test that builds and compares a tree of its own


def settings_dump(program, *assignments, config=os.devnull):
	"""Returns {"group.name": the value's text in the syntax of the file}."""
	command = [program, "--config", config, "--dump", *(f"--set={assignment}" for assignment in assignments)]
	groups, values = [], {}
	for line in map(str.strip, subprocess.check_output(command, text=True).splitlines()):
		if found := re.fullmatch(r"(\w+): \{", line):
			groups.append(found[1])
		elif line == "};":
			groups.pop()
		elif found := re.fullmatch(r"(\w+) = (.*);", line):
			values[".".join([*groups, found[1]])] = found[2]
	return values


def level_expand(settings, program, optional):
	"""Adapts the level to a porcupined of an earlier release, which gets its own newest level instead of a later one.

	A release without levels gets those of the level's values that it knows.
	The settings named in 'optional' are also left out if the program lacks them.
	"""
	known = settings_dump(program)
	settings = {name: value for name, value in settings.items() if name in known or name not in optional}
	if not settings.get("defaults"):
		return settings
	if "defaults" in known:
		levels = settings["defaults"], release_of(program).rpartition(".")[0]
		return {**settings, "defaults": min(levels, key=lambda level: [int(part) for part in level.split(".")])}
	level = settings_dump(os.path.join(BIN, "porcupined"), f"defaults={settings['defaults']}")
	values = {name: json.loads(level[name]) for name in known if level[name] != known[name]}
	explicit = {name: value for name, value in settings.items() if value is not None}
	return {**values, **explicit, "defaults": None}
