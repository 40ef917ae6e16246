/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The manifest lists the segments that hold durable records, and how far those reach. It holds no data: it detects a
 * segment that is absent or truncated. It may lag the log, so an unlisted segment is adopted, and a listed one that a
 * present segment replaces is not missed.
 */
#ifndef PORCUPINED_STORE_LOG_MANIFEST_H
#define PORCUPINED_STORE_LOG_MANIFEST_H

#include <pthread.h>

#include "porcupined/store/log/segment.h"

#define MANIFEST_FILE "MANIFEST"

struct manifest_entry {
	uint64_t id;
	uint64_t end; /* offset up to which the segment's records are durable */
};

struct manifest {
	pthread_mutex_t lock;       /* serializes writers of the file */
	struct keel_buffer listed;  /* struct manifest_entry, as read by manifest_load() */
	struct keel_buffer lost;    /* 64-bit ids of segments whose loss the operator accepted */
	struct keel_buffer missing; /* 64-bit ids of absent or truncated segments; constant once the store is open */
	bool renew;                 /* every mailbox needs a new UIDVALIDITY before a client sees it */
	bool frozen;                /* the file must stay as it is: the store is incomplete */
	_Atomic bool dirty;
};

/* Reads the manifest, before recovery changes any segment. A damaged or absent one is recreated from the directory. */
int manifest_load(struct store *store, struct keel_buffer *error);
/* Compares the recovered segments with the manifest. If any is missing, the store becomes read-only. */
int manifest_check(struct store *store, struct keel_buffer *error);
/* Writes the manifest if it is out of date. Returns 0 or -errno; after an error it stays out of date. */
int manifest_flush(struct store *store);
/* Records that the segment's records are durable up to end. A segment's first call marks the manifest out of date. */
void manifest_extend(struct store *store, struct segment *segment, uint64_t end);
/* Writes a manifest for n segments into the directory dir. lost may be NULL. */
int manifest_write(int dir, const struct manifest_entry *entries, size_t n, const struct keel_buffer *lost, bool renew);
void manifest_free(struct manifest *manifest);

#endif
