# SPDX-License-Identifier: GPL-2.0-or-later
"""generate.py BUILD PAGE TABLE...: writes the files that derive from the tables of commands."""
import json
import pathlib
import sys
from collections.abc import Iterable

import manual
import openapi
import source
from table import Tables


def file_write(path: pathlib.Path, text: str) -> None:
	path.parent.mkdir(parents=True, exist_ok=True)
	path.write_text(text, "utf-8")


def main(build: str, page: str, *paths: str) -> None:
	tables = Tables(list(paths))
	headers: dict[str, Iterable[str]] = {
		"handlers": ["#pragma once", '#include "porcupined/node/command/verb.h"', *source.handlers_declare(tables)],
		"store_verbs": source.verb_rows(tables, is_offline=True),
		"node_verbs": source.verb_rows(tables, is_offline=False),
		"client_functions": source.client_declare(tables),
		"client_rows": source.client_rows(tables),
		"openapi": [source.quote(json.dumps(openapi.document_build(tables), separators=(",", ":")))],
	}
	for name, lines in headers.items():
		text = "\n".join(["/* Generated from the tables in porcupined/commands. */", *lines, ""])
		file_write(pathlib.Path(build, "commands", f"{name}.h"), text)
	text = pathlib.Path(page).read_text("utf-8").replace("@commands", "\n".join(manual.commands_format(tables)))
	file_write(pathlib.Path(build, "man/porcupinectl.1"), text)


if __name__ == "__main__":
	main(*sys.argv[1:])
