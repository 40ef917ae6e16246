# SPDX-License-Identifier: GPL-2.0-or-later
"""The values that a daemon derives from its settings."""
import json
import os
import pathlib
import re
import subprocess

from osnc import BIN, TOP
from osnc.release import release_of

SHIPPED_FILE = pathlib.Path(TOP, "porcupined/daemon/porcupined.conf")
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


def settings_adapt(settings, program, optional):
	"""Gives a porcupined of an earlier release its recommended values, as far as the settings do not name others.

	A release with levels of defaults gets its newest one. Any other gets this build's defaults of the settings that it
	knows. The settings named in 'optional' are left out if the program lacks them.
	"""
	known = settings_dump(program)
	settings = {name: value for name, value in settings.items() if name in known or name not in optional}
	if "defaults" in known:
		return {"defaults": release_of(program).rpartition(".")[0], **settings}
	ours = settings_dump(os.path.join(BIN, "porcupined"))
	values = {name: json.loads(ours[name]) for name in known if ours.get(name, known[name]) != known[name]}
	return {**values, **{name: value for name, value in settings.items() if value is not None}}


def features_off(program):
	"""The settings with which that porcupined does no more for a message than release 0.1.0 did, for a comparison."""
	recorded = json.loads(pathlib.Path(TOP, "tests/compat/fixtures/0.6.0/shipped/values.json").read_text())["porcupined"]
	known = settings_dump(program)
	return {name: json.loads(value) for name, value in recorded["empty"].items()
		if name in known and name in recorded["0.6.0"] and not re.search(r"^defaults$|listen$|\.path$", name)}
