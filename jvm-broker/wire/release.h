/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A secured JDK: its files, and its release compared with that of the stock JDK from which it was copied. */
#ifndef JVM_BROKER_WIRE_RELEASE_H
#define JVM_BROKER_WIRE_RELEASE_H

#include <limits.h>
#include <stdatomic.h>

#include "jvm-broker/wire/wire.h"
#include "tools/lib/keel/buffer.h"

#define WIRE_VERSION_SIZE 128

/* A text that is not known is empty. */
struct wire_release {
	char version[WIRE_VERSION_SIZE]; /* in full, such as 17.0.15+6 */
	char source[PATH_MAX];           /* the stock JDK */
	char update[WIRE_VERSION_SIZE];  /* the version that it has now, if that is another */
};

void wire_release_read(const char *jdk, struct wire_release *out);
/*
 * Appends path, sha256, size and executable of each file that clients need. The digest of that array as compact JSON
 * names the JDK. cancel may be NULL. Returns 0, or -errno; the path of a file that caused it goes to unreadable.
 */
int wire_jdk_describe(const char *jdk, const atomic_bool *cancel, json_t *files, struct keel_buffer *unreadable);

#endif
