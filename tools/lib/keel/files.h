/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Access to one file or directory tree, either direct or delegated to another process. A sandboxed daemon delegates
 * to its client, so that a path is resolved with the client's credentials and mounts.
 *
 * Names are relative to the root; "" is the root itself. No name leads out of the tree: ".." is refused and symbolic
 * links below the root are never followed. A link in the root's own path is followed only if it belongs to the
 * superuser or to the user that resolves it. Only descriptors of regular files cross the channel. Unless stated
 * otherwise, functions return 0 or -errno; -ELOOP means a symbolic link, -EPIPE that the other process is gone.
 */
#ifndef KEEL_FILES_H
#define KEEL_FILES_H

#include <stdbool.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

enum keel_files_mode {
	KEEL_FILES_READ,
	KEEL_FILES_READ_UNTRUSTED, /* the root's own path must not contain a symbolic link either */
	KEEL_FILES_CREATE,         /* the first operation must create the root */
	KEEL_FILES_UPDATE,
};

enum keel_file_type {
	KEEL_FILE_REGULAR = 1,
	KEEL_FILE_DIRECTORY,
	KEEL_FILE_LINK, /* a symbolic link to a directory, or a dangling one */
	KEEL_FILE_OTHER,
};

struct keel_file_status {
	enum keel_file_type type;
	uint64_t size;
};

struct keel_files {
	const char *path; /* of the root; borrowed */
	enum keel_files_mode mode;
	int channel; /* borrowed; -1 = direct access */
	int root;    /* the root directory, once it was resolved */
	bool created;
	const char *const *names; /* see keel_files_serve() */
};

void keel_files_init(struct keel_files *files, const char *path, enum keel_files_mode mode, int channel);
void keel_files_exit(struct keel_files *files);
/*
 * Performs the requests that arrive on channel, within the limits of mode, until the peer closes it. Unless names is
 * NULL, it is a NULL-terminated list of fnmatch(3) patterns: other names are refused with -EPERM, and the root itself
 * can only be created and flushed.
 */
void keel_files_serve(int channel, const char *path, enum keel_files_mode mode, const char *const *names);

/* Opens a regular file for reading. Returns the descriptor, or -errno: -EISDIR, or -ESPIPE for other types. */
int keel_files_open(struct keel_files *files, const char *name);
/* Creates a file of mode 0600 that must not exist. Returns a descriptor for writing, or -errno. */
int keel_files_create(struct keel_files *files, const char *name);
int keel_files_mkdir(struct keel_files *files, const char *name);
int keel_files_unlink(struct keel_files *files, const char *name);
int keel_files_rename(struct keel_files *files, const char *name, const char *to);
/* Sets the access and modification times, in Unix seconds. */
int keel_files_set_time(struct keel_files *files, const char *name, int64_t seconds);
int keel_files_stat(struct keel_files *files, const char *name, struct keel_file_status *status);
/* Appends a directory's names other than "." and "..", each followed by a NUL, in no order. */
int keel_files_list(struct keel_files *files, const char *name, struct keel_buffer *names);
/* In the mode KEEL_FILES_CREATE, removes all that was created, with the root. */
int keel_files_discard(struct keel_files *files);
/* Flushes the file system that holds the root directory. */
int keel_files_sync(struct keel_files *files);

#endif
