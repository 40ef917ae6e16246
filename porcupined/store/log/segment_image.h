/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A segment file in memory, for its repair. It is written back in whole blocks: a disk replaces a bad sector only
 * then, and the kernel would try to read the rest of a partial block.
 */
#ifndef PORCUPINED_STORE_LOG_SEGMENT_IMAGE_H
#define PORCUPINED_STORE_LOG_SEGMENT_IMAGE_H

#include "porcupined/store/log/segment.h"

struct segment_image {
	uint8_t *data;
	uint64_t size;
	uint8_t *blocks; /* the state of each */
};

/*
 * Reads 'size' bytes; unreadable and absent ones are zeros. Unless it is -1, 'direct' is the same file with O_DIRECT,
 * which exposes damage behind the page cache. Returns 0 or -ENOMEM.
 */
int segment_image_load(struct segment_image *image, int fd, int direct, uint64_t size);
void segment_image_free(struct segment_image *image);
/* Sets the size. Returns 0 or -ENOMEM. */
int segment_image_resize(struct segment_image *image, uint64_t size);
/* Sets n bytes, and returns whether they were different. */
bool segment_image_put(struct segment_image *image, uint64_t offset, const void *data, size_t n);
/* Notes that the right content of these bytes is unknown. An unreadable block that has any is not overwritten. */
void segment_image_give_up(struct segment_image *image, uint64_t offset, uint64_t n);
/* Whether any of these bytes is in a block that could not be read, or that differs on the disk. */
bool segment_image_is_faulty(const struct segment_image *image, uint64_t offset, uint64_t n);
/* Writes the changed and the faulty blocks, durably. Returns 0 or -errno. */
int segment_image_write(const struct segment_image *image, int fd);

#endif
