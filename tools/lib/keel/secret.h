/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Secret files (keys, certificates, passwords) that only root can read, for a daemon that does not run as root.
 *
 * A daemon started by root forks a reader process before it drops privileges. A daemon started by systemd is never root;
 * its unit runs a privileged command that copies the files to $RUNTIME_DIRECTORY before each start and reload.
 *
 * Root's privilege is used only for a path that root alone controls. Otherwise a compromised daemon could replace its
 * own key with a symbolic link to any file. Main thread only.
 */
#ifndef KEEL_SECRET_H
#define KEEL_SECRET_H

#include <stddef.h>

#include "tools/lib/keel/buffer.h"

#define KEEL_SECRET_SIZE_MAX 131072 /* bytes */
#define KEEL_SECRETS_MAX 8

/* Appends the file to the empty buffer out. Returns 0 or -errno; -EFBIG above KEEL_SECRET_SIZE_MAX. */
int keel_secret_read(const char *path, struct keel_buffer *out);
/* Overwrites and frees a buffer that keel_secret_read() has filled. */
void keel_secret_free(struct keel_buffer *secret);
/* Appends "cannot read PATH: cause" and the remedy for a result of keel_secret_read(). */
void keel_secret_explain(const char *path, int ret, struct keel_buffer *error);

/* As root, with one thread: starts the process that reads these paths, and no others. Returns 0 or -errno. */
int keel_secret_reader_start(const char *const *paths, size_t n);
/* After the privilege drop: stops the reader if the daemon can read every path itself. */
void keel_secret_reader_trim(void);
void keel_secret_reader_stop(void);

/* As root: copies the files to $RUNTIME_DIRECTORY, and becomes its owner to do so. Returns 0, or -errno with error. */
int keel_secret_copy(const char *const *paths, size_t n, struct keel_buffer *error);

#endif
