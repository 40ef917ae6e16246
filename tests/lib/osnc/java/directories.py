# SPDX-License-Identifier: GPL-2.0-or-later
"""Small 7z and xar archives whose directories need much memory."""
import lzma
import struct
import zlib


def seven_zip_with(directory, packed=b""):
	start = struct.pack("<QQI", len(packed), len(directory), zlib.crc32(directory))
	return b"7z\xbc\xaf\x27\x1c\0\4" + struct.pack("<I", zlib.crc32(start)) + start + packed + directory


def seven_zip_number(value):
	return b"\xff" + struct.pack("<Q", value)


def seven_zip_of_empty_files(count, padding=0, dictionary_log=26):
	"""The directory is compressed with LZMA2."""
	bits = b"\xff" * (count // 8)
	directory = b"\1\5" + seven_zip_number(count) + b"\x0e" + seven_zip_number(len(bits)) + bits
	directory += b"\x19" + seven_zip_number(padding) + bytes(padding) + b"\0\0"
	packed = lzma.compress(directory, lzma.FORMAT_RAW, filters=[{"id": lzma.FILTER_LZMA2, "preset": 0}])
	coder = b"\7\x0b\1\0\1\x21\x21\1%c\x0c" % (2 * dictionary_log - 24) + seven_zip_number(len(directory))
	return seven_zip_with(b"\x17\6\0\1\x09" + seven_zip_number(len(packed)) + b"\0" + coder + b"\0\0", packed)


def xar_with(files, heap=b""):
	directory = b"<xar><toc>" + files + b"</toc></xar>"
	packed = zlib.compress(directory)
	return struct.pack(">4sHHQQI", b"xar!", 28, 1, len(packed), len(directory), 0) + packed + heap


def xar_with_attributes(count):
	"""The second member has extended attributes of 60 kB each, which share their data."""
	heap = zlib.compress(bytes(60000))
	attribute = (b'<ea><name>a</name><offset>0</offset><length>%d</length><size>60000</size>'
		     b'<encoding style="application/x-gzip"/></ea>' % len(heap))
	second = b'<file id="2"><name>b</name>' + attribute * count + b"</file>"
	return xar_with(b'<file id="1"><name>a</name></file>' + second, heap)


def xar_with_long_paths():
	"""libarchive keeps the whole path of each of the nested directories: 180 MiB."""
	return xar_with(b'<file id="1"><name>%s</name><type>directory</type>' % (b"a" * 6000) * 250 + b"</file>" * 250)
