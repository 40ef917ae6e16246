/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The checksum files that repositories keep next to a file. */
#ifndef JVM_BROKER_BROKER_CHECKSUM_H
#define JVM_BROKER_BROKER_CHECKSUM_H

#include "jvm-broker/broker/digest.h"

#define CHECKSUM_FILE_MAX 4096 /* bytes */

enum checksum_result {
	CHECKSUM_NONE, /* the text is not a checksum file: empty, or an HTML page */
	CHECKSUM_MATCH,
	CHECKSUM_MISMATCH,
};

/* Compares a checksum file ("HEX", "HEX  name" or "SHA1 (name) = HEX") with a digest in hexadecimal. */
enum checksum_result checksum_compare(const char *text, size_t len, const char *hex);
/* The kind of checksum that a file name's suffix denotes, or DIGEST_KINDS. */
enum digest_kind checksum_kind(const char *name);

#endif
