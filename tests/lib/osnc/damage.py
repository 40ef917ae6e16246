# SPDX-License-Identifier: GPL-2.0-or-later
"""What a failing disk does to a node's files, and where the parts of a store's segments are."""
import collections
import contextlib
import glob
import mmap
import os
import re
import struct

from osnc import TOP, Failure
from osnc.packed import offsets, unpacked

BLOCK = 4096
KINDS = ("flip", "zero", "truncate", "eio", "stale")
SHIM = os.path.join(TOP, "build/default/fault/bad_blocks.so")
BLOCKS_MAX = 255

HEADER, TRAILER = 96, 256
BODY, ENTRY = 1, 2
Record = collections.namedtuple("Record", "offset kind length")


class Disk:
	"""Damages the files of one node. For "eio" it must exist before the node starts; a mapped file gets no EIO."""

	def __init__(self, node):
		path = os.path.join(node.directory, "bad-blocks")
		with open(path, "w+b") as file:
			file.truncate(16 + 16 * BLOCKS_MAX)
			self.table = mmap.mmap(file.fileno(), 0)
		self.pinned = []
		preloaded = node.environment.get("LD_PRELOAD", "")
		node.environment.update(OSNC_BAD_BLOCKS=path, LD_PRELOAD=f"{preloaded} {SHIM}".strip())
		if os.environ.get("OSNC_VARIANT", "default") != "default":
			node.environment["ASAN_OPTIONS"] = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"

	def close(self):
		for fd in self.pinned:
			os.close(fd)
		self.table.close()

	def damage(self, kind, path, offset):
		"""Applies one of KINDS to the byte at that offset, or to its block."""
		fd = os.open(path, os.O_RDWR)
		self.pinned.append(fd)  # so that no other file gets the inode, and with it the bad block
		if os.fstat(fd).st_size <= offset:
			raise Failure(f"{path} has no byte {offset}")
		if kind == "eio":
			self.block_fail(os.fstat(fd).st_ino, offset - offset % BLOCK)
		else:
			content_damage(kind, fd, offset)

	def block_fail(self, inode, start):
		count, = struct.unpack_from("=Q", self.table)
		struct.pack_into("=QQ", self.table, 16 + 16 * count, inode, start)
		struct.pack_into("=Q", self.table, 0, count + 1)

	def failed_reads(self):
		return struct.unpack_from("=Q", self.table, 8)[0]


def content_damage(kind, fd, offset):
	"""Applies one of KINDS other than "eio"."""
	start = offset - offset % BLOCK
	length = min(BLOCK, os.fstat(fd).st_size - start)
	if kind == "flip":
		os.pwrite(fd, bytes([os.pread(fd, 1, offset)[0] ^ 1]), offset)
	elif kind == "zero":
		os.pwrite(fd, bytes(length), start)
	elif kind == "truncate":
		os.ftruncate(fd, offset)
	elif kind == "stale":
		os.pwrite(fd, stale_block(fd, start)[:length], start)
	else:
		raise ValueError(kind)


def stale_block(fd, start):
	"""A lost write leaves what the block held before. Another block of the file is the most plausible such content."""
	present = os.pread(fd, BLOCK, start)
	for other in (*range(start - BLOCK, -1, -BLOCK), *range(start + BLOCK, os.fstat(fd).st_size, BLOCK)):
		block = os.pread(fd, BLOCK, other).ljust(BLOCK, b"\0")
		if any(block) and block[:len(present)] != present:
			return block
	return b"stale content\n".ljust(BLOCK, b"?")


class Segment:
	"""An intact segment file, as it was when it was read."""

	def __init__(self, path):
		self.path = path
		with open(path, "rb") as file:
			self.data = file.read()
		self.sealed = self.data[-TRAILER:].startswith(b"OSNCFOOT")
		self.records, self.end = [], BLOCK
		while self.data[self.end:self.end + 4] == b"OREC":
			length, = struct.unpack_from("<I", self.data, self.end + 12)
			self.records.append(Record(self.end, self.data[self.end + 56], length))
			self.end += (HEADER + length + 7) & ~7

	def place(self, part, text):
		"""Returns the path and the offset of one of PARTS, for the message that has the text."""
		at = next(offsets(self.data, text))
		body = next(record for record in reversed(self.records) if record.offset < at)
		entry = next(record for record in self.records if record.offset > at and record.kind == ENTRY)
		if part == "manifest":
			return os.path.join(os.path.dirname(os.path.dirname(self.path)), "MANIFEST"), 20
		return self.path, {
			"body": body.offset + HEADER + body.length // 2,
			"header": body.offset + 20,
			"metadata": entry.offset + HEADER + 4,
			"page": 40,
			"footer": (self.end + len(self.data) - TRAILER) // 2,
			"trailer": len(self.data) - 100}[part]


PARTS = ("body", "header", "metadata", "page", "footer", "trailer", "manifest")


def segments_with(node, text):
	"""Returns the node's segments that have the text. The two stores of a split list a shared file twice."""
	found = []
	stores = [node.store, *glob.glob(f"{node.store}/cluster/shards/{'?' * 16}")]
	for path in sorted(path for store in stores for path in glob.glob(f"{store}/log/*.seg")):
		with contextlib.suppress(FileNotFoundError):
			if text in unpacked(path):
				found.append(Segment(path))
	return found


def files_with(directory, pattern, text):
	def has(path):
		with contextlib.suppress(FileNotFoundError):
			return text.encode() in unpacked(path)

	return list(filter(has, glob.glob(f"{directory}/**/{pattern}", recursive=True)))


def files_damage(directory, pattern, text):
	"""Changes a byte of every occurrence, in place."""
	for path in files_with(directory, pattern, text):
		with open(path, "r+b") as file:
			data = file.read()
			for at in offsets(data, text.encode()):
				os.pwrite(file.fileno(), b"!" if data[at] == ord("~") else b"~", at)


PASSWORD_HASH = rb"\$y\$[!-~]{20}([!-~]{5})"
# LMDB's node of a row of INDEX_MAILBOX: sizes, two IDs, and the LSN before the MODSEQ.
MODSEQ = rb"(?s)\x3c\0\0\0\0\0\x20\0.{40}(.{5})"


def index_forge(node, account, field=PASSWORD_HASH):
	"""Changes a field throughout the account's index, as a lost write could: its checksums and times stay right."""
	polynomial = bytes.fromhex("f176ec0501")  # of CRC32C
	node.pause()
	for path in files_with(node.store, "data.mdb", account):
		status = os.stat(path)
		with open(path, "r+b") as file:
			for found in re.finditer(field, file.read()):
				os.pwrite(file.fileno(), bytes(a ^ b for a, b in zip(found[1], polynomial)), found.start(1))
		os.utime(path, ns=(status.st_atime_ns, status.st_mtime_ns))
	node.resume()
