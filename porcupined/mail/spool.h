/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A body that belongs to no store yet: in memory while it is small, else in an unnamed file. One writer, then any readers. */
#ifndef PORCUPINED_MAIL_SPOOL_H
#define PORCUPINED_MAIL_SPOOL_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

struct spool;

/* Shared by the spools of a node, and outlives them. The limits are those of struct store_config. */
struct spool_area {
	const char *path;
	uint64_t message_size, body_memory, total_memory;
	_Atomic uint64_t memory; /* in use */
};

/* Returns NULL if out of memory. */
struct spool *spool_new(struct spool_area *area);
void spool_free(struct spool *spool);
/* Returns 0, -EFBIG, -ENOSPC, -ENOMEM or -EIO. An error is permanent. */
int spool_append(struct spool *spool, const void *data, size_t n);
/* The same without a limit on the size. */
int spool_write(struct spool *spool, const void *data, size_t n);
/* Starts a further message, with a size limit of its own. */
void spool_next(struct spool *spool);
/* Lifts the limit of spool_append(). */
void spool_exempt(struct spool *spool);
/* Copies n bytes. Returns 0, -EINVAL beyond the end, or the error of a read or of an earlier write. */
int spool_read(const struct spool *spool, uint64_t offset, void *out, size_t n);
/* The same, but passes the bytes to each() in pieces, until that returns an error. */
int spool_each(const struct spool *spool, uint64_t offset, uint64_t n,
	       int (*each)(void *arg, const void *data, size_t n), void *arg);

#endif
