# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares what this build answers about a release's data with what the release itself answered."""
import json
import os
import subprocess

FIXTURES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "fixtures")
RETIRED = "(retired)"  # the answer about a setting that is still accepted, but has no value any more


def command_json(*command):
	"""The exit status and the JSON that the command prints."""
	done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=False)
	return {"status": done.returncode, "output": json.loads(done.stdout or "null")}


def differences(old, new, path):
	"""Yields each value of `old` that `new` lacks or changes. Objects may gain keys."""
	if isinstance(old, dict) and isinstance(new, dict):
		for key, value in old.items():
			yield from differences(value, new.get(key, "absent"), f"{path}: {key}")
	elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
		for index, (one, other) in enumerate(zip(old, new)):
			yield from differences(one, other, f"{path}[{index}]")
	elif new not in (old, RETIRED):
		yield f"{path}: was {old!r}, is {new!r}"


def version_key(version):
	return [int(number) for number in version.split(".")]


def releases_list(since="0.1.0"):
	"""Oldest first."""
	return sorted((name for name in os.listdir(FIXTURES) if version_key(name) >= version_key(since)), key=version_key)


def releases_check(name, ask, record, since="0.1.0", update=lambda recorded: recorded):
	"""Calls ask() in the directory of each release and compares its result with the file `name` there; returns an
	exit status. With `record`, a release, it writes that release's file instead. `since` is the first release that had
	the format. update() applies the intended changes to a release's answers."""
	wrong, releases = [], [record] if record else releases_list(since)
	for release in releases:
		os.chdir(os.path.join(FIXTURES, release))
		answers = ask()
		if record:
			with open(name, "x", encoding="utf-8") as file:
				print(json.dumps(answers, indent="\t"), file=file)
		with open(name, encoding="utf-8") as file:
			wrong += differences(update(json.load(file)), answers, release)
	print(*wrong, f"{len(wrong)} answers differ from those of {', '.join(releases)}", sep="\n")
	return int(bool(wrong or not releases))
