/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The SHA-256 digests of the code that a JVM loads. */
#ifndef JVM_BROKER_WIRE_LOCATION_H
#define JVM_BROKER_WIRE_LOCATION_H

#include "jvm-broker/wire/wire.h"

#define WIRE_LEVELS_MAX 8

struct wire_digests {
	size_t n;
	char hex[WIRE_LEVELS_MAX][WIRE_SHA256_SIZE]; /* outermost first */
};

/*
 * Hashes the file, and each nested JAR on the way to the location, which is "FILE!/ENTRY!/ENTRY...". A class loader may
 * claim any location, so the list ends before the first part that is not a readable regular file or entry. Returns
 * NULL, or why a nested JAR has no digest.
 */
const char *wire_location_digests(struct wire_digests *out, const char *file, const char *location);

#endif
