/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens files of a local repository without letting symbolic links lead out of it. */
#ifndef JVM_BROKER_BROKER_DIRECTORY_H
#define JVM_BROKER_BROKER_DIRECTORY_H

#include <sys/stat.h>

#include "jvm-broker/broker/cache.h"

/*
 * Opens the regular file directory/name for reading. Its real path must lie below the directory or below one of the
 * NULL-terminated roots; otherwise the link is logged. Returns the descriptor, -ENOENT for anything that is not
 * served, or another -errno.
 */
int directory_open(const char *directory, char *const *roots, const char *name, struct stat *st);
/* Describes the state of a file, to tell later whether it has changed. It is "" while that cannot be told. */
void directory_validator(const struct stat *st, char validator[CACHE_VALIDATOR_MOST]);

#endif
