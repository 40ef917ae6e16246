/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whole-file operations. Functions return 0 or -errno, and continue after a signal. A path is relative to dir, which
 * may be AT_FDCWD.
 */
#ifndef KEEL_DISK_H
#define KEEL_DISK_H

#include <fcntl.h>
#include <sys/types.h>

#include "tools/lib/keel/buffer.h"

/* Writes all of data. After a failure, a part of it may have been written. */
int keel_disk_write(int fd, const void *data, size_t len);
int keel_disk_pwrite(int fd, const void *data, size_t len, off_t offset);
/* Reads exactly len bytes. -ENODATA: the file ends before. */
int keel_disk_pread(int fd, void *out, size_t len, off_t offset);
/* Returns the descriptor of a new file without a name, on the file system of the directory; or -errno. */
int keel_disk_open_unnamed(const char *directory);

/*
 * Appends the rest of the file to out. The bound is out->limit: a longer file gives -EMSGSIZE. After a failure, out
 * may hold a part of the file.
 */
int keel_disk_read_fd(int fd, struct keel_buffer *out);
int keel_disk_read(int dir, const char *path, struct keel_buffer *out);

/*
 * Replaces the file atomically with one of mode 0600, through path.XXXXXX, so writers may run concurrently.
 * durable: the new file survives a power cut once this returns.
 */
int keel_disk_replace(const char *path, const void *data, size_t len, bool durable);
/*
 * The same, always durable, for a file with one writer in an open directory (not AT_FDCWD). It goes through name.tmp,
 * which the next call reuses if a failure or a crash leaves it.
 */
int keel_disk_replace_in(int dir, const char *name, const void *data, size_t len);

/* Makes the directory's entries durable. */
int keel_disk_sync_directory(int dir, const char *path);
/*
 * Removes a file or a tree as far as possible, and returns the first error. Symbolic links are not followed. A path
 * that does not exist is not an error.
 */
int keel_disk_remove(const char *path);

#endif
