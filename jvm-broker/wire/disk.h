/* SPDX-License-Identifier: GPL-2.0-or-later */
/* File operations of the broker's central state and of dvm-run's cache. Functions return 0 or -errno. */
#ifndef JVM_BROKER_WIRE_DISK_H
#define JVM_BROKER_WIRE_DISK_H

#include <sys/stat.h>

#include "jvm-broker/wire/wire.h"
#include "tools/lib/keel/buffer.h"

/* A formatted path, to free(). Aborts if out of memory. */
char *disk_path(const char *format, ...) __attribute__((format(printf, 1, 2), returns_nonnull));

/* Appends the rest of the file. */
int disk_read_fd(int fd, struct keel_buffer *out);
int disk_read(const char *path, struct keel_buffer *out);
int disk_write(int fd, const void *data, size_t len);
/* Replaces the file atomically with one of mode 0600. durable: it survives a power cut once this returns. */
int disk_replace(const char *path, const void *data, size_t len, bool durable);
int disk_sha256(const char *path, char out[WIRE_SHA256_SIZE]);
/* Dates the file WIRE_JARS_TIME. */
int disk_date(const char *path);

/* Creates the missing directories above path, with mode 0700. */
int disk_make_parents(const char *path);
/* Removes a file or a tree, as far as possible. Symbolic links are not followed. */
void disk_remove(const char *path);

/* name is relative to the root. For a directory, a positive result skips it. A negative result ends the walk. */
typedef int disk_visitor(void *arg, const char *path, const char *name, const struct stat *status);
/* Visits everything below root in byte order. Symbolic links are followed; dangling ones are skipped. */
int disk_walk(const char *root, disk_visitor *visit, void *arg);
/* A hash of the names, inodes, sizes and change times in a tree. It changes whenever a file does. */
int disk_stamp(const char *root, char out[WIRE_SHA256_SIZE]);

#endif
