/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The trees of JDK and JAR files that the broker and dvm-run both keep. Functions return 0 or -errno. */
#ifndef JVM_BROKER_WIRE_TREE_H
#define JVM_BROKER_WIRE_TREE_H

#include <sys/stat.h>

#include "jvm-broker/wire/wire.h"

int wire_file_sha256(const char *path, char out[WIRE_SHA256_SIZE]);
/* Dates the file WIRE_JARS_TIME. */
int wire_file_date(const char *path);

/* Creates the missing directories above path, with mode 0700. */
int wire_parents_create(const char *path);
/* Syncs the directories above path, so that a power cut loses none of its components. */
int wire_parents_sync(const char *path);

/* name is relative to the root. For a directory, a positive result skips it. A negative result ends the walk. */
typedef int wire_tree_visitor(void *arg, const char *path, const char *name, const struct stat *status);
/* Visits everything below root in byte order. Symbolic links are followed; dangling ones are skipped. */
int wire_tree_walk(const char *root, wire_tree_visitor *visit, void *arg);
/* A hash of the names, inodes, sizes and change times in a tree. It changes whenever a file does. */
int wire_tree_stamp(const char *root, char out[WIRE_SHA256_SIZE]);

#endif
