/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Removes what has long been unused from dvm-run's cache. An entry is the files KIND/KEY and KIND/KEY.*, and has a
 * marker, used/KIND/KEY, whose modification time is its last use. Its users hold a shared lock on the marker, and a
 * removal needs the exclusive one.
 */
#ifndef DVM_RUN_PRUNE_H
#define DVM_RUN_PRUNE_H

#include <stddef.h>
#include <stdint.h>

enum prune_kind { PRUNE_LAUNCHES, PRUNE_APPLICATIONS, PRUNE_ARCHIVES, PRUNE_JDKS, PRUNE_KINDS };

/* The locked markers of one launch. Starts zeroed. */
struct prune_locks {
	int fds[PRUNE_KINDS];
	size_t n;
};

/* Protects an entry, which need not exist yet, until prune_unlock. Waits if it is being removed. */
void prune_lock(struct prune_locks *locks, const char *cache, enum prune_kind kind, const char *key);
void prune_unlock(struct prune_locks *locks);
/* Removes the entries that have been unused for this long. A failure is only a warning. */
void prune_run(const char *cache, int64_t seconds);

#endif
