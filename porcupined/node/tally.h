/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Soft state that the nodes of a cluster share in the background: leaky buckets by key. A bucket's level is a time in
 * microseconds, and drains in real time. For "at most N at once, and N in each period", one unit costs period / N and
 * the depth is the period.
 *
 * A change reaches the other nodes within TALLY_DELAY_MS, so together they can overshoot a depth; the excess stays in
 * the bucket as a debt. It stores nothing: a node that starts gets the levels from its peers. Each kind has a table of
 * fixed size, in which the lowest levels give way.
 *
 * Thread-safe; no call blocks or fails. 'now' is CLOCK_MONOTONIC_COARSE in milliseconds.
 */
#ifndef PORCUPINED_NODE_TALLY_H
#define PORCUPINED_NODE_TALLY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

#define TALLY_SECOND UINT64_C(1000000)
#define TALLY_LEVEL_MAX (TALLY_SECOND * 86400 * 366)
#define TALLY_DELAY_MS 500

/* The numbers are part of the peer protocol. */
enum tally_kind {
	TALLY_GUESSES,        /* wrong passwords, by client and by account */
	TALLY_WRONG_PASSWORD, /* above 0: this password has been tried for this account */
	TALLY_KNOWN_CLIENT,   /* above 0: this client has logged in to this account */
	TALLY_SENDING,        /* outside recipients, by account */
	TALLY_CORRESPONDENT,  /* above 0: a user has written to this address, or answered it */
	TALLY_KINDS
};

struct tally;

/* Returns 0 or -errno. */
int tally_new(struct tally **out);
void tally_free(struct tally **tally);

/* The same on every node. 'scope' separates the buckets of one object, and may be another key. At most 1 KiB of data. */
uint64_t tally_key(uint64_t scope, const void *data, size_t len);

uint64_t tally_level(struct tally *tally, enum tally_kind kind, uint64_t key, uint64_t now);
/* Adds 'cost' unless the level would then exceed 'depth'. Returns whether it did. */
bool tally_take(struct tally *tally, enum tally_kind kind, uint64_t key, uint64_t cost, uint64_t depth, uint64_t now);
/* Adds without a bound, or refunds. A level stays between 0 and TALLY_LEVEL_MAX, so -TALLY_LEVEL_MAX empties it. */
void tally_add(struct tally *tally, enum tally_kind kind, uint64_t key, int64_t amount, uint64_t now);
/* Raises the level to at least 'level'. Several nodes that do so do not add up. */
void tally_raise(struct tally *tally, enum tally_kind kind, uint64_t key, uint64_t level, uint64_t now);
/* Calls visit() for each level above 0, under the tally's lock. It reads the whole table. */
void tally_visit(struct tally *tally, enum tally_kind kind, void (*visit)(void *arg, uint64_t key, uint64_t level),
		 void *arg, uint64_t now);
/* Sends the changes so far within milliseconds. That costs a frame to every node. */
void tally_flush(struct tally *tally);
/* False on a lone node. */
bool tally_is_shared(struct tally *tally);

/* ---- For the thread that links the nodes ---- */

/*
 * Changes are recorded only while there is a watcher; NULL removes it. wake() runs on any thread, under the tally's
 * lock, at the first tally_flush() since tally_changes_take().
 */
void tally_watch(struct tally *tally, void (*wake)(void *arg), void *arg);
/* Appends this node's changes since the last call, as records. */
void tally_changes_take(struct tally *tally, struct keel_buffer *records);
/* Appends the next part of all levels, as records. *cursor starts at 0. Returns false after the last part. */
bool tally_levels_read(struct tally *tally, size_t *cursor, struct keel_buffer *records, uint64_t now);
/* Applies another node's records. Returns false if they are malformed. */
bool tally_merge(struct tally *tally, const uint8_t *records, size_t len, uint64_t now);

#endif
