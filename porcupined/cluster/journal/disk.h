/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The storage under a journal: numbered segments, from 1. A directory in production, memory in the simulator. */
#ifndef PORCUPINED_CLUSTER_JOURNAL_DISK_H
#define PORCUPINED_CLUSTER_JOURNAL_DISK_H

#include <stddef.h>
#include <stdint.h>

/* Every operation returns 0 or -errno. read() may run at the same time as one of the operations below it. */
struct journal_disk {
	/* The lowest and highest segment numbers, both 0 if there is no segment. */
	int (*list)(struct journal_disk *disk, uint32_t *first, uint32_t *last);
	int (*size)(struct journal_disk *disk, uint32_t segment, uint64_t *size);
	/* A short read is an error. */
	int (*read)(struct journal_disk *disk, uint32_t segment, uint32_t offset, void *data, size_t len);

	/* write() and truncate() are durable after sync(). */
	int (*write)(struct journal_disk *disk, uint32_t segment, uint32_t offset, const void *data, size_t len);
	int (*truncate)(struct journal_disk *disk, uint32_t segment, uint32_t size);
	int (*sync)(struct journal_disk *disk, uint32_t segment);

	/* create() and remove() are atomic, and durable after sync_names(). */
	int (*create)(struct journal_disk *disk, uint32_t segment, const void *data, size_t len);
	int (*remove)(struct journal_disk *disk, uint32_t segment);
	int (*sync_names)(struct journal_disk *disk);
};

/* Opens and locks an existing directory. Returns 0, -EBUSY (another journal has it open) or -errno. */
int journal_directory_open(struct journal_disk **disk, const char *path);
/* The same without the lock, for reading a journal that is in use. */
int journal_directory_peek(struct journal_disk **disk, const char *path);
/* Accepts NULL. */
void journal_directory_close(struct journal_disk *disk);

#endif
