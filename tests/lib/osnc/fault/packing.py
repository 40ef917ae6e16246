# SPDX-License-Identifier: GPL-2.0-or-later
"""Evidence from a store's files that a fault test has met frames and compaction."""
import contextlib
import glob
import struct
from collections.abc import Iterator

ROUND_LOGGED = "compaction: a round has ended"  # only by a round that has rewritten segments
ATTACHMENT_MIN = 16 << 10

# See Documentation/abi/store.md.
SEGMENT_HEADER, RECORD_HEADER, TRAILER = 4096, 96, 256
BODY_ROWS, REPLACED = 92, 152  # in the trailer: the offset and the length of these parts of the footer
BODY, FRAMES = 1, 8
TABLE_HEAD, TABLE_ROW, BASE64 = 8, 16, 2


def has_base64(payload: bytes) -> bool:
	count, = struct.unpack_from("<H", payload, 6)
	return BASE64 in payload[TABLE_HEAD:TABLE_HEAD + count * TABLE_ROW:TABLE_ROW]


def payloads_find(data: bytes) -> Iterator[range]:
	"""Stops at a damaged or torn record."""
	at = SEGMENT_HEADER
	while at + RECORD_HEADER + TABLE_HEAD <= len(data) and data[at:at + 4] == b"OREC":
		length, size, kind, flags = struct.unpack_from("<I36xIBB", data, at + 12)
		payload = range(at + RECORD_HEADER, min(at + RECORD_HEADER + length, len(data)))
		is_packed = kind == BODY and flags & FRAMES and size > ATTACHMENT_MIN
		if is_packed and has_base64(data[payload.start:payload.start + 1024]):
			yield payload
		at += (RECORD_HEADER + length + 7) & ~7


def footer_part(data: bytes, part: int) -> range:
	"""Returns the offsets of BODY_ROWS or REPLACED; none if the segment is not sealed."""
	trailer = data[-TRAILER:]
	if len(trailer) < TRAILER or not trailer.startswith(b"OSNCFOOT"):
		return range(0)
	offset, length = struct.unpack_from("<QQ", trailer, part)
	return range(offset, offset + length)


def attachments_find(store: str, compacted: bool = False) -> list[tuple[str, range]]:
	"""Returns the file and the offsets of each large body with decoded base64; or only of those that compaction wrote."""
	found = []
	for path in sorted(glob.glob(f"{store}/**/log/*.seg", recursive=True)):
		with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:
			data = file.read()
			if not compacted or footer_part(data, REPLACED):
				found += [(path, payload) for payload in payloads_find(data)]
	return found
