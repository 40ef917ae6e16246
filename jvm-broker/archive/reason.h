/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one list of reasons why an archive, or an entry of one, is refused: see archive.h. */
#ifndef JVM_BROKER_ARCHIVE_REASON_H
#define JVM_BROKER_ARCHIVE_REASON_H

/* clang-format off */
/*        NAME             counter             description (manual) */
#define ARCHIVE_REASONS(X) \
	X(NONE,            "none",             "accepted") \
	/* the whole archive */ \
	X(NO_END,          "no_end",           "no end of central directory record at the end of the file") \
	X(SPANNED,         "spanned",          "multi-volume archive") \
	X(DIRECTORY,       "directory",        "the central directory does not match its end record") \
	X(ZIP64,           "zip64",            "a ZIP64 record is missing, malformed or outside the file") \
	X(IMAGE,           "image",            "a jimage table lies or points outside the image") \
	X(IMAGE_VERSION,   "image_version",    "the jimage format version is not 1.0 or 1.1, which JDK 9 to 27 use") \
	X(TOO_MANY,        "too_many",         "too many entries") \
	X(TOO_LARGE,       "too_large",        "the total unpacked size exceeds the limit") \
	X(MEMORY,          "memory",           "out of memory, or the arena limit was exceeded") \
	/* an entry */ \
	X(NAME,            "name",             "the entry name is empty, contains NUL or is not UTF-8, or a directory entry has content") \
	X(TRAVERSAL,       "traversal",        "the entry name is absolute or contains a drive letter, a backslash, or a . or .. component") \
	X(DUPLICATE,       "duplicate",        "a later entry has the same name, and java uses that one") \
	X(ENCRYPTED,       "encrypted",        "encrypted entry") \
	X(METHOD,          "method",           "unsupported compression method") \
	X(LOCAL,           "local",            "the local header is missing or disagrees with the central directory") \
	X(OVERLAP,         "overlap",          "the entry overlaps another entry or the central directory") \
	X(OUTSIDE,         "outside",          "the entry data lies outside the archive") \
	X(ENTRY_SIZE,      "entry_size",       "the entry size exceeds the limit") \
	X(RATIO,           "ratio",            "the declared size exceeds the maximum deflate ratio") \
	X(DEFLATE,         "deflate",          "invalid deflate data") \
	X(LYING,           "lying",            "the content does not have the declared size") \
	X(CRC,             "crc",              "CRC-32 mismatch")
/* clang-format on */

enum archive_reason {
#define X(name, counter, text) ARCHIVE_REASON_##name,
	ARCHIVE_REASONS(X)
#undef X
		ARCHIVE_REASONS_N
};

/* One row of the list; NONE's for a number that is none. */
const char *archive_reason_counter(enum archive_reason reason);
const char *archive_reason_text(enum archive_reason reason);

#endif
