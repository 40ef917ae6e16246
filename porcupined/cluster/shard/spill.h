/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The first bytes of a large command, in a file while the shard collects the others. The file is the caller's. */
#ifndef PORCUPINED_CLUSTER_SHARD_SPILL_H
#define PORCUPINED_CLUSTER_SHARD_SPILL_H

#include "tools/lib/keel/buffer.h"

/* Functions that return int return -errno on failure. */
struct shard_spill_ops {
	/* Returns an empty file. After a failure, such as -EAGAIN while memory suffices, the bytes stay in memory. */
	int (*open)(void *context);
	int (*write)(int file, const void *data, size_t len, uint64_t offset);
	int (*read)(int file, void *out, size_t len, uint64_t offset);
	void (*close)(int file);
};

/* A queue of bytes. A zeroed one is empty. */
struct shard_spill {
	const struct shard_spill_ops *ops; /* NULL: no file is open */
	int file;
	uint64_t start; /* offset of the first byte */
	size_t len;
};

/* Appends the bytes if they are worth a write and the file takes them. Returns whether it did. ops may be NULL. */
bool shard_spill_append(struct shard_spill *spill, const struct shard_spill_ops *ops, void *context, const void *data,
			size_t len);
/* Appends the first len bytes to out. Returns 0 or -errno. */
int shard_spill_peek(const struct shard_spill *spill, size_t len, struct keel_buffer *out);
void shard_spill_consume(struct shard_spill *spill, size_t len);
/* Moves all bytes in front of those in the buffer. Returns 0 or -errno. */
int shard_spill_prepend(struct shard_spill *spill, struct keel_buffer *buffer);

static inline void shard_spill_clear(struct shard_spill *spill)
{
	shard_spill_consume(spill, spill->len);
}

#endif
