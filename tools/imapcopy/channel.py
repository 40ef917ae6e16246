# SPDX-License-Identifier: GPL-2.0-or-later
"""mbsync's settings and state for one folder. The state files have the names that the guide of 0.5.0 gave them."""
import contextlib
import hashlib
import itertools
import os
from pathlib import Path

from inputs import Failure
from names import name_decode, name_encode, quote
from store import Contents

STATE_SUFFIXES = ".new", ".journal", ""  # the main file is renamed last, which completes an adoption


def file_replace(path: Path, text: str) -> None:
	with open(path.with_name("replacement"), "w", encoding="utf-8") as file:
		file.write(text)
		file.flush()
		os.fsync(file.fileno())
	os.rename(file.name, path)


class Channel:
	"""The copy of one folder. mbsync records its pairs of old and new UIDs in a file of the account's directory."""

	def __init__(self, directory: Path, name: str, target: str, old: Contents, has_utf8: bool) -> None:
		self.name, self.target, self.old = name, target, old
		# mbsync has the names in UTF-8 from version 1.5 on, and ends the file's name with the new one.
		self.far, self.near = (each if has_utf8 else name_encode(each) for each in (name, target))
		self.keys = [hashlib.md5(f"{each}\n".encode()).hexdigest()[:16] for each in (name_encode(name), name)]
		self.path = directory / self.file_name(self.keys[0], self.near)
		self.section = (f"Channel {self.keys[0]}\nFar {quote(':old:' + self.far)}\nNear {quote(':new:' + self.near)}\n"
				f"SyncState {quote(f'{directory}/{self.keys[0]}-')}\nCreate Near\nCopyArrivalDate yes\n")
		self.state_adopt()
		self.is_new = not self.path.exists()

	@staticmethod
	def file_name(key: str, near: str) -> str:
		return f"{key}-{near.replace('/', '!')}"

	def is_interrupted(self) -> bool:
		return os.path.exists(f"{self.path}.journal")

	def state_adopt(self) -> None:
		"""Renames the files of another version of mbsync. Without its state, a folder would be copied twice."""
		if self.path.exists():
			return
		for key, near, suffix in itertools.product(self.keys, (self.target, name_encode(self.target)), STATE_SUFFIXES):
			with contextlib.suppress(FileNotFoundError):
				os.rename(self.path.with_name(self.file_name(key, near) + suffix), f"{self.path}{suffix}")
		if self.path.exists() or self.is_interrupted():
			return
		found = sorted(path for key in self.keys for path in self.path.parent.glob(f"{key}-*"))
		others = [path for path in found if path.suffix not in (".lock", ".new")]
		if others:
			former = name_decode(others[0].name.partition("-")[2].removesuffix(".journal").replace("!", "/"))
			raise Failure(f"it has been copied to {former}, but the rules now say {self.target}: restore the rule, "
				      f"or delete that copy and the file {others[0]}")

	def state_read(self) -> tuple[dict[str, int], dict[int, str]]:
		"""Returns the header, and by old UID the rest of each record: the new UID, or 0, and the flags."""
		head, _, body = self.path.read_text().partition("\n\n")
		try:
			return ({key: int(value) for key, value in map(str.split, head.splitlines())},
				{int(uid): rest for uid, rest in (line.split(" ", 1) for line in body.splitlines())})
		except ValueError:
			raise Failure(f"{self.path} is not a state file of mbsync") from None

	def copies_find(self, records: dict[int, str], new: Contents | None) -> set[int]:
		"""Returns the old UIDs that have a copy. Without `new`, a copy also counts if it has since been removed."""
		pairs = ((old, int(rest.split()[0])) for old, rest in records.items())
		return {old for old, uid in pairs if uid and (not new or uid in new.uids)}

	def state_rewind(self, new: Contents | None) -> int:
		"""Makes mbsync copy each message that has no copy; by itself, it tries a message only once.

		Returns the number of messages that had a copy earlier.
		"""
		header, records = self.state_read()
		header["MaxPulledUid"] = 0
		# A journal refers to the records. After a change of UIDVALIDITY, mbsync compares the messages.
		is_valid = header.get("FarUidValidity") == self.old.validity
		is_valid &= not new or header.get("NearUidValidity") == new.validity
		lost = set()
		if is_valid and not self.is_interrupted():
			lost = (self.old.uids - self.old.deleted - self.copies_find(records, new)) & records.keys()
		file_replace(self.path, "".join(f"{key} {value}\n" for key, value in header.items()) + "\n" +
			     "".join(f"{uid} {rest}\n" for uid, rest in records.items() if uid not in lost))
		return len(lost)

	def verify(self, new: Contents, is_switched: bool) -> int:
		"""Returns the number of the folder's messages, each of which has a copy."""
		if self.old.unlisted:
			raise Failure(f"the old server does not list {self.old.unlisted} of its messages")
		header, records = self.state_read() if self.path.exists() else ({}, {})
		if (header.get("FarUidValidity"), header.get("NearUidValidity")) != (self.old.validity, new.validity):
			raise Failure("mbsync has not finished it, or the folder has been replaced since its first copy")
		wanted = self.old.uids - self.old.deleted
		if missing := sorted(wanted - self.copies_find(records, None if is_switched else new)):
			raise Failure(f"{len(missing)} of {len(wanted)} messages have no copy; the first has the UID {missing[0]}")
		return len(wanted)
