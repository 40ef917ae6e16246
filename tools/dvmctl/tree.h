/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Copying and syncing directory trees, and removing those of interrupted copies. */
#ifndef DVMCTL_TREE_H
#define DVMCTL_TREE_H

#include <stdbool.h>

#include "tools/lib/keel/buffer.h"

/*
 * Copies the content of the absolute directory 'from' into the existing directory 'to', except for the relative paths
 * that 'skip' selects. A symbolic link that leaves the tree becomes absolute. Returns 0, or -errno with a message.
 */
int tree_copy(const char *from, const char *to, bool (*skip)(const char *path), struct keel_buffer *error);

/* Makes the files and directories of a tree durable. Returns 0 or -errno. */
int tree_sync(const char *root);

/*
 * Removes the private directories named prefix plus six characters, as by mkdtemp(), that contain 'entry' and on which
 * no process holds a flock(). Their creator takes that lock before it creates the entry. Failures are ignored.
 */
void tree_remove_abandoned(const char *prefix, const char *entry);

#endif
