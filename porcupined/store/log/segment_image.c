// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/log/segment_image.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

#define CHUNK (256u << 10)

enum { BLOCK_CHANGED = 1, BLOCK_FAULTY = 2, BLOCK_UNKNOWN = 4 };

static size_t block_count(uint64_t size)
{
	return (size + SEGMENT_BLOCK - 1) / SEGMENT_BLOCK;
}

static size_t image_span(const struct segment_image *image, uint64_t offset, size_t most)
{
	return image->size - offset < most ? image->size - offset : most;
}

static void blocks_mark(struct segment_image *image, uint64_t offset, uint64_t n, uint8_t state)
{
	for (size_t block = offset / SEGMENT_BLOCK; block < block_count(offset + n); block++)
		image->blocks[block] |= state;
}

int segment_image_resize(struct segment_image *image, uint64_t size)
{
	const size_t before = block_count(image->size), after = block_count(size);
	uint8_t *data = realloc(image->data, size), *blocks;

	if (!data)
		return -ENOMEM;
	image->data = data;
	blocks = realloc(image->blocks, after);
	if (!blocks)
		return -ENOMEM;
	image->blocks = blocks;
	if (size > image->size) {
		memset(data + image->size, 0, size - image->size);
		memset(blocks + before, 0, after - before);
	}
	image->size = size;
	return 0;
}

static void chunk_load(struct segment_image *image, int fd, uint64_t start)
{
	const size_t n = image_span(image, start, CHUNK);

	if (!keel_disk_pread(fd, image->data + start, n, (off_t)start))
		return;
	for (uint64_t at = start; at < start + n; at += SEGMENT_BLOCK) {
		const size_t len = image_span(image, at, SEGMENT_BLOCK);
		const int ret = keel_disk_pread(fd, image->data + at, len, (off_t)at);

		/* A block beyond the end of the file has nothing that a write could destroy. */
		if (ret)
			blocks_mark(image, at, len, ret == -ENODATA ? BLOCK_CHANGED : BLOCK_FAULTY);
	}
}

static bool disk_matches(const struct segment_image *image, int direct, uint8_t *buffer, uint64_t start, size_t size)
{
	const size_t n = image_span(image, start, size);

	return pread(direct, buffer, size, (off_t)start) >= (ssize_t)n && !memcmp(buffer, image->data + start, n);
}

static void chunk_compare(struct segment_image *image, int direct, uint8_t *buffer, uint64_t start)
{
	if (disk_matches(image, direct, buffer, start, CHUNK))
		return;
	for (uint64_t at = start; at < start + image_span(image, start, CHUNK); at += SEGMENT_BLOCK)
		if (!image->blocks[at / SEGMENT_BLOCK] && !disk_matches(image, direct, buffer, at, SEGMENT_BLOCK))
			blocks_mark(image, at, 1, BLOCK_FAULTY);
}

int segment_image_load(struct segment_image *image, int fd, int direct, uint64_t size)
{
	KEEL_AUTO_FREE uint8_t *buffer = aligned_alloc(SEGMENT_BLOCK, CHUNK);

	if (!buffer || segment_image_resize(image, size))
		return -ENOMEM;
	for (uint64_t at = 0; at < size; at += CHUNK) {
		chunk_load(image, fd, at);
		if (direct >= 0)
			chunk_compare(image, direct, buffer, at);
	}
	return 0;
}

void segment_image_free(struct segment_image *image)
{
	free(image->data);
	free(image->blocks);
	*image = (struct segment_image){ 0 };
}

bool segment_image_put(struct segment_image *image, uint64_t offset, const void *data, size_t n)
{
	const uint8_t *from = data;
	bool changed = false;

	keel_assert(offset <= image->size && n <= image->size - offset);
	while (n) {
		const size_t room = SEGMENT_BLOCK - offset % SEGMENT_BLOCK, len = n < room ? n : room;

		if (memcmp(image->data + offset, from, len) != 0) {
			memcpy(image->data + offset, from, len);
			blocks_mark(image, offset, len, BLOCK_CHANGED);
			changed = true;
		}
		offset += len;
		from += len;
		n -= len;
	}
	return changed;
}

void segment_image_give_up(struct segment_image *image, uint64_t offset, uint64_t n)
{
	blocks_mark(image, offset, n, BLOCK_UNKNOWN);
}

bool segment_image_is_faulty(const struct segment_image *image, uint64_t offset, uint64_t n)
{
	for (size_t block = offset / SEGMENT_BLOCK; block < block_count(offset + n); block++)
		if (image->blocks[block] & BLOCK_FAULTY)
			return true;
	return false;
}

int segment_image_write(const struct segment_image *image, int fd)
{
	bool written = false;

	for (uint64_t at = 0; at < image->size; at += SEGMENT_BLOCK) {
		const uint8_t state = image->blocks[at / SEGMENT_BLOCK];
		const bool due = state & BLOCK_FAULTY ? !(state & BLOCK_UNKNOWN) : state & BLOCK_CHANGED;
		int ret;

		if (!due)
			continue;
		ret = keel_disk_pwrite(fd, image->data + at, image_span(image, at, SEGMENT_BLOCK), (off_t)at);
		if (ret)
			return ret;
		written = true;
	}
	return written && fdatasync(fd) ? -errno : 0;
}
