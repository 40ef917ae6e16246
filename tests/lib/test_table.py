# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads tests/table for the rules. The runner has a reader in bash, since it starts before Python is installed."""
import collections
import os

PATH = "tests/table"
CI_TIERS = ("quick", "full")

Row = collections.namedtuple("Row", "place test variant tier cost systems needs", defaults=[""])


def lines_read(path):
	"""Yields the place and the words of each line that is not empty or a comment."""
	if not os.path.exists(path):
		return
	with open(path, encoding="utf-8-sig") as file:
		for number, line in enumerate(file, 1):
			words = line.split()
			if words and not words[0].startswith("#"):
				yield f"{path}:{number}", words


def table_read():
	"""Returns the rows, each budget's seconds, and the places of the lines that are neither."""
	rows, budgets, malformed = [], {}, []
	for place, words in lines_read(PATH):
		if words[0] == "budget" and len(words) == 3 and words[2].isdecimal():
			budgets[words[1]] = int(words[2])
		elif len(words) in (5, 6):
			rows.append(Row(place, *words))
		else:
			malformed.append(place)
	return rows, budgets, malformed


def test_name(path):
	"""The name in the table of a test's script or program."""
	part, name = path.removesuffix(".test").split("/")[-2:]
	return f"{'bench-smoke' if part == 'bench' else part}/{name}"
