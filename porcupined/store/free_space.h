/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one check of free space for bulk writes. On the store's file system, they leave the node enough to accept mail. */
#ifndef PORCUPINED_STORE_FREE_SPACE_H
#define PORCUPINED_STORE_FREE_SPACE_H

#include <stdbool.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

struct store;

/* What a write leaves free on the store's file system. A zeroed one leaves nothing. */
struct store_margin {
	const char *path; /* of the store; NULL if the target is known to be on its file system */
	uint64_t reserve; /* bytes */
	uint64_t day_max; /* the most that is added for a day's new mail */
	/* Returns the bytes of a day's mail. That takes time, so it is called only if day_max is too much. */
	uint64_t (*day_measure)(void *arg);
	void *arg;
};

struct free_space {
	int fd;                     /* borrowed; a file on the target's file system */
	struct store_margin margin; /* zeroed unless the store shares the space */
};

/* All block. */

void free_space_init(struct free_space *space, int fd, const struct store_margin *margin);
/* The bytes that are lacking to write that many; 0 if they fit, or if the file system does not report its space. */
uint64_t free_space_missing(struct free_space *space, uint64_t bytes);
/* At least this many bytes can be written; UINT64_MAX if the file system does not report its space. */
uint64_t free_space_spare(struct free_space *space);
/* Appends "its file system lacks ..." for a result of free_space_missing(). */
void free_space_explain(const struct free_space *space, uint64_t missing, bool is_estimate, struct keel_buffer *error);

/*
 * The stored bytes of the mail that is dated on the busiest of the last seven days. Imported mail keeps its dates, so a
 * migration does not count. Reads the index row of every message.
 */
uint64_t store_day_bytes(struct store *store);

#endif
