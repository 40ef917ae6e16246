/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Private to zip.c and zip_java.c: the records of a ZIP, and how the JDK's readers find them. */
#ifndef JVM_BROKER_ARCHIVE_ZIP_H
#define JVM_BROKER_ARCHIVE_ZIP_H

#include "jvm-broker/archive/archive.h"

#define END_SIGNATURE 0x06054b50
#define END_SIZE 22
#define END64_SIGNATURE 0x06064b50
#define END64_SIZE 56
#define LOCATOR_SIGNATURE 0x07064b50
#define LOCATOR_SIZE 20
#define CENTRAL_SIGNATURE 0x02014b50
#define CENTRAL_SIZE 46
#define LOCAL_SIGNATURE 0x04034b50
#define LOCAL_SIZE 30
#define COMMENT_MAX 65535
#define EXTRA_ZIP64 1

struct end {
	uint64_t entries, size, offset; /* of the central directory */
	uint64_t at;                    /* where the first end record is */
};

/* Finds the central directory that java.util.zip.ZipFile uses. False if it finds none. */
bool zip_java_find_end(const uint8_t *data, uint64_t size, struct end *end);
/* Does ZipFile use a central directory other than this one? */
bool zip_java_end_differs(const struct archive *a, const struct end *end);
/* Could ZipInputStream find an entry in these bytes, which belong to no listed one? */
bool zip_java_gap_has_entry(const struct archive *a, uint64_t from, uint64_t to);
/* Does the ZIP64 field of an entry's local header, if its sizes refer to it, end the entry elsewhere? */
bool zip_java_sizes_differ(const struct archive *a, const struct archive_entry *e);

#endif
