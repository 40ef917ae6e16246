/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What life the index's rows are of: whether they are whole, as a clean end left them, or as the kernel still holds them in its page
 * cache after a process that did not end well. It is told before LMDB maps its file: a short or torn one would end the process, a stale
 * one would lie.
 */
#ifndef PORCUPINED_STORE_INDEX_LIFE_H
#define PORCUPINED_STORE_INDEX_LIFE_H

#include <stdbool.h>

#include "porcupined/store/log/record.h"

#define LIFE_FILE "life"
#define LIFE_ROWS "data.mdb" /* LMDB's own name */

/* dir: the index's folder. True if the rows there are this store's and can be relied on. */
bool life_usable(int dir, const struct store_id *uuid);
/* Makes durable that rows from now on are whole (clean), or that they are this boot's and in work. 0 or -errno. */
int life_write(int dir, const struct store_id *uuid, bool clean);
/* After LMDB has opened its file: what life_usable() looks for after an end that was not clean. */
uint64_t life_mark(int dir);
/* Records the change time of LMDB's file after a commit. Any other write to the file makes life_unchanged() false. */
uint64_t life_stamp(int dir);
bool life_unchanged(int dir);
/*
 * A digest of the size and modification time of LMDB's file, or 0 if they are unknown. Unlike the change time, it stays
 * with chown(2) and link(2). life_mark() and life_stamp() return it too.
 */
uint64_t life_signature(int dir);

#endif
