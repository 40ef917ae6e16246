# SPDX-License-Identifier: GPL-2.0-or-later
"""Templates: files that are costly to create, and that many tests copy. They are in build/default/templates.

The first test that needs one creates it, and again after a build or a day.
"""
import collections
import contextlib
import datetime
import fcntl
import os
import pathlib
import shutil

from osnc import TOP

BUILD = pathlib.Path(TOP, "build/default")
TEMPLATES = BUILD / "templates"

uses = collections.Counter()  # by this process, of each kind


def templates_are_usable():
	nearest = TEMPLATES if TEMPLATES.exists() else BUILD
	return os.access(nearest, os.W_OK) and nearest.stat().st_uid == os.geteuid()


@contextlib.contextmanager
def template_locked(kind, sources, create):
	"""Yields a directory that create(directory) has filled since the last change of the files in sources.

	Each use in one process gets another, since two sites of a test must differ in their IDs and keys.
	"""
	uses[kind] += 1
	directory = TEMPLATES / f"{kind}-{uses[kind]}"
	stamp, stamp_file = repr([datetime.date.today(), *map(os.path.getctime, sources)]), directory / "stamp"
	TEMPLATES.mkdir(exist_ok=True)
	with open(f"{directory}.lock", "wb") as lock:
		fcntl.flock(lock, fcntl.LOCK_EX)
		if not stamp_file.exists() or stamp_file.read_text() != stamp:
			shutil.rmtree(directory, ignore_errors=True)
			directory.mkdir()
			create(directory)
			stamp_file.write_text(stamp)  # last, since a test may be killed
		yield directory
