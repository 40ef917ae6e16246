# SPDX-License-Identifier: GPL-2.0-or-later
"""The inputs in which a linter found nothing, as empty files in ~/.cache/osnc/lint that are named after their hash.

Findings are never stored. Without a writable directory, or with OSNC_CACHE=0, every input is new.
"""
import contextlib
import functools
import hashlib
import os
import pathlib
import shutil
import subprocess

ENTRIES_MAX = 20000
DIRECTORY = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "osnc/lint")
ENABLED = os.environ.get("OSNC_CACHE") != "0"


@functools.cache
def tool_identify(name):
	"""A distribution can patch a tool and keep its version; a script such as flake8 can keep its bytes."""
	status = os.stat(shutil.which(name) or name)
	version = subprocess.run([name, "--version"], stdout=subprocess.PIPE, text=True, check=True).stdout
	return f"{status.st_size} {status.st_mtime_ns} {version}"


def key_compute(tool, words, paths, data=b""):
	"""WORDS are the tool's options. PATHS count with their bytes alone, so that another clone has the same keys."""
	digest = hashlib.sha256(repr((tool_identify(tool), words)).encode())
	for contents in (data, *(pathlib.Path(path).read_bytes() for path in paths)):
		digest.update(hashlib.sha256(contents).digest())
	return digest.hexdigest()


def contains(key):
	if not ENABLED:
		return False
	with contextlib.suppress(OSError):
		os.utime(DIRECTORY / key)  # for trim()
	return os.path.exists(DIRECTORY / key)


def add(key):
	if not ENABLED:
		return
	with contextlib.suppress(OSError):
		DIRECTORY.mkdir(parents=True, exist_ok=True)
		(DIRECTORY / key).touch()


def trim():
	"""Removes the least recently used entries. If another run removes one first, that run finishes the job."""
	with contextlib.suppress(OSError):
		entries = list(DIRECTORY.iterdir())
		if len(entries) <= ENTRIES_MAX:
			return
		entries.sort(key=os.path.getmtime)
		for entry in entries[:-ENTRIES_MAX]:
			entry.unlink()
