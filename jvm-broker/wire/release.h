/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The release file of a secured JDK, compared with that of the stock JDK from which it was copied. */
#ifndef JVM_BROKER_WIRE_RELEASE_H
#define JVM_BROKER_WIRE_RELEASE_H

#include <limits.h>

#define WIRE_VERSION_SIZE 128

/* A text that is not known is empty. */
struct wire_release {
	char version[WIRE_VERSION_SIZE]; /* in full, such as 17.0.15+6 */
	char source[PATH_MAX];           /* the stock JDK */
	char update[WIRE_VERSION_SIZE];  /* the version that it has now, if that is another */
};

void wire_release_read(const char *jdk, struct wire_release *out);

#endif
