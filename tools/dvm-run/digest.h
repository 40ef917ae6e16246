/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The SHA-256 digests of the code that a JVM loads. */
#ifndef TOOLS_DVM_RUN_DIGEST_H
#define TOOLS_DVM_RUN_DIGEST_H

#include "jvm-broker/security/security.h"

#define DIGEST_LEVELS_MAX 8

struct digests {
	size_t n;
	char hex[DIGEST_LEVELS_MAX][SECURITY_DIGEST_LEN + 1]; /* outermost first */
};

/*
 * Hashes the file, and each nested JAR on the way to the location, which is "FILE!/ENTRY!/ENTRY...". A class loader may
 * claim any location, so the list ends before the first part that is not a readable regular file or entry.
 */
void digests_compute(struct digests *out, const char *file, const char *location);

#endif
