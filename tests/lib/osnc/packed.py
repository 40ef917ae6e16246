# SPDX-License-Identifier: GPL-2.0-or-later
"""For tests of compressed mail: finding text other than base64 in segments and journals, and filling space."""
import ctypes
import pathlib
import random
from collections.abc import Iterator

MAGIC = b"\x28\xb5\x2f\xfd"
CONTENT_MAX = 8 << 20  # above what one frame or one compressed record holds in a test

zstd = ctypes.CDLL("libzstd.so.1")
for function in zstd.ZSTD_findFrameCompressedSize, zstd.ZSTD_getFrameContentSize, zstd.ZSTD_decompress:
	function.restype = ctypes.c_size_t


def pieces(data: bytes) -> Iterator[tuple[int, int, bytes | None]]:
	"""Yields the start and end of each piece of a file, with its content if it is intact zstd."""
	address = ctypes.cast(ctypes.c_char_p(data), ctypes.c_void_p).value or 0
	done, at = 0, -1
	while (at := data.find(MAGIC, max(done, at + 1))) >= 0:
		source, left = ctypes.c_void_p(address + at), len(data) - at
		stored = zstd.ZSTD_findFrameCompressedSize(source, ctypes.c_size_t(left))
		size = zstd.ZSTD_getFrameContentSize(source, ctypes.c_size_t(left))
		if stored > left or size > CONTENT_MAX:
			continue
		content = ctypes.create_string_buffer(size)
		if zstd.ZSTD_decompress(content, ctypes.c_size_t(size), source, ctypes.c_size_t(stored)) == size:
			yield done, at, None
			yield at, at + stored, content.raw
			done = at + stored
	yield done, len(data), None


def unpacked(path: str | pathlib.Path) -> bytes:
	"""Returns the file with its compressed pieces expanded."""
	data = pathlib.Path(path).read_bytes()
	return b"".join(data[start:end] if content is None else content for start, end, content in pieces(data))


def offsets(data: bytes, text: bytes) -> Iterator[int]:
	"""Yields the last byte of each plain occurrence, and the middle of each compressed piece that has the text."""
	for start, end, content in pieces(data):
		if content is None:
			at = start - 1
			while (at := data.find(text, at + 1, end)) >= 0:
				yield at + len(text) - 1
		elif text in content:
			yield (start + end) // 2


def filler(lines: int, width: int = 78, seed: int | bytes = 0) -> bytes:
	"""Returns lines of 8-bit text that take about their size in a store."""
	letters = bytes(byte + 128 if byte in b"\0\r\n." else byte for byte in range(256))
	text = random.Random(seed).randbytes(lines * width).translate(letters)
	return b"".join(text[at:at + width] + b"\r\n" for at in range(0, len(text), width))
