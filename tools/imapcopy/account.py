# SPDX-License-Identifier: GPL-2.0-or-later
"""The copy of one account.

mbsync 1.4 exits with status 0 after it has left out a message, and its list of folders omits some. The copy therefore
lists the old folders and their UIDs itself, and afterwards looks for the copy of each UID.
"""
import collections
import contextlib
import fcntl
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

from channel import Channel, file_replace
from inputs import FAILURES, Failure
from names import name_decode, name_encode, rules_read, target_find
from store import Contents, Store

LOG_LINES_SHOWN = 10
FOREIGN_SHOWN = 10
HARMLESS = ("Warning: lost track of", "[SASL-XOAUTH2] - ")


class Account:
	def __init__(self, address: str, settings: dict[str, dict[str, str]], has_utf8: bool) -> None:
		self.address, self.has_utf8 = address, has_utf8
		self.directory = Path("state", address).absolute()
		self.old, self.new = (Store(side, settings[side], address) for side in ("old", "new"))
		self.channels: list[Channel] = []
		self.lines: list[str] = []
		self.is_complete = True

	def note(self, text: str) -> None:
		self.lines.append(f"{self.address}: {text}")

	@contextlib.contextmanager
	def failure_noted(self, subject: str, kinds: tuple[type[Exception], ...] = (Failure,)) -> Iterator[None]:
		"""A folder's failure does not stop the other folders."""
		try:
			yield
		except kinds as error:
			if f"{self.address}: {subject}{error}" not in self.lines:
				self.note(f"{subject}{error}")
			self.is_complete = False

	def folders_map(self) -> list[tuple[str, str, bytes]]:
		"""Returns the name, the target and the server's name of each old folder."""
		rules = rules_read(Path("names"))
		if (self.directory / "names").exists():
			rules += rules_read(self.directory / "names")
		folders = self.old.folders_list()
		if foreign := sorted(self.old.foreign):
			shown = ", ".join(foreign[:FOREIGN_SHOWN]) + (", ..." if len(foreign) > FOREIGN_SHOWN else "")
			self.note(f"public and other users' folders are left out ({len(foreign)}): {shown}")
		return sorted((name, target_find(name, rules), wire) for wire, name in folders.items())

	def folders_show(self) -> None:
		with self.old:
			for name, target, _ in self.folders_map():
				self.note(f"{name} -> {target or '(left out)'}")

	def channels_plan(self) -> set[str]:
		"""Returns the names of all old folders."""
		with self.old:
			folders = self.folders_map()
			counts = collections.Counter(name for name, _, _ in folders)
			for name, target, wire in folders:
				if not target:
					self.note(f"{name} -> (left out)")
					continue
				with self.failure_noted(f"{name}: "):
					self.old.name_check(wire)
					if counts[name] > 1:
						raise Failure("two folders have this name: rename one at the old service")
					contents = self.old.contents_read(wire)
					self.channels.append(Channel(self.directory, name, target, contents, self.has_utf8))
		if not self.channels:
			raise Failure("there is no folder to copy")
		return set(counts)

	def mbsync_run(self, is_switched: bool, lock: int) -> tuple[int, str]:
		"""Returns the exit status and the messages."""
		with self.new:
			for channel in self.channels:
				with self.failure_noted(f"{channel.name}: "):
					if not channel.path.exists():
						continue
					if lost := channel.state_rewind(None if is_switched else self.target_read(channel)):
						self.note(f"{channel.name}: copying {lost} messages again, which the new site no longer has")
		sections = [store.section_format(self.has_utf8) for store in (self.old, self.new)]
		file_replace(self.directory / "conf", "\n".join(sections + [channel.section for channel in self.channels]))
		changes = ["--pull-new", "--pull-flags"] if is_switched else ["--pull", "--expunge-near"]
		# mbsync inherits the lock, because it outlives this process if only this one is killed.
		done = subprocess.run(["mbsync", "-q", "-c", self.directory / "conf", *changes, "--all"], pass_fds=[lock],
				      stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
				      env={**os.environ, "PASSWORD_old": self.old.password, "PASSWORD_new": self.new.password})
		# mbsync quotes a refused token.
		return done.returncode, re.sub(r"(AUTHENTICATE \S+) [^' ]+", r"\1 ...", done.stdout.decode(errors="replace"))

	def target_read(self, channel: Channel) -> Contents:
		contents = self.new.contents_read(name_encode(channel.target).encode())
		if contents.unlisted:
			raise Failure(f"the new server does not list {contents.unlisted} of its messages")
		return contents

	def copy_locked(self, lock: int) -> int:
		"""Returns the number of messages."""
		record = self.directory / "copied"
		copied = {name_decode(line) for line in record.read_text("utf-8").splitlines()} if record.exists() else set()
		names = self.channels_plan()
		for name in sorted(copied - names):
			self.note(f"{name} is gone from the old service, but its copy remains")
		is_switched = Path("switched").exists() or (self.directory / "switched").exists()
		if any(channel.is_interrupted() for channel in self.channels):
			# The run that replays a journal does not return to the messages that were refused before.
			self.mbsync_run(is_switched, lock)
		status, log = self.mbsync_run(is_switched, lock)
		file_replace(self.directory / "log", log)
		lines = [line for line in log.splitlines() if not line.startswith(HARMLESS)]
		for line in lines[:LOG_LINES_SHOWN]:
			self.note(f"mbsync: {line}")
		if status:
			self.note(f"mbsync has failed with status {status}; its messages are in {self.directory}/log")
			self.is_complete = False

		count = 0
		with self.new:
			for channel in self.channels:
				with self.failure_noted(f"{channel.name}: "):
					contents = self.target_read(channel)
					# Only once, so that a user can unsubscribe.
					if channel.is_new or channel.name not in copied:
						self.new.subscribe(name_encode(channel.target))
					copied.add(channel.name)
					count += channel.verify(contents, is_switched)
		file_replace(record, "".join(sorted(f"{name_encode(name)}\n" for name in copied & names)))
		return count

	def copy(self) -> None:
		self.directory.mkdir(parents=True, exist_ok=True)
		with open(self.directory / "lock", "w") as lock:
			fcntl.flock(lock, fcntl.LOCK_EX)  # two runs at the same time would copy messages twice
			count = self.copy_locked(lock.fileno())
		if self.is_complete:
			self.lines.append(f"complete: {self.address} ({count} messages in {len(self.channels)} folders)")

	def run(self, is_list: bool) -> "Account":
		with self.failure_noted("", FAILURES):
			if is_list:
				self.folders_show()
			else:
				self.copy()
		if not self.is_complete:
			self.lines.append(f"INCOMPLETE: {self.address}")
		return self
