// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/spool.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <unistd.h>

#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

#define PIECE_SIZE (64u << 10) /* also the memory of one spool once all together have reached their limit */

struct spool {
	struct spool_area *area;
	struct keel_buffer memory; /* the bytes after those in the file */
	size_t charged;
	int file, error;
	uint64_t in_file, message_size;
	bool exempt;
};

struct spool *spool_new(struct spool_area *area)
{
	struct spool *spool = malloc(sizeof(*spool));

	if (spool)
		*spool = (struct spool){ .area = area, .file = -1 };
	return spool;
}

static void spool_charge(struct spool *spool)
{
	if (spool->charged != spool->memory.cap)
		spool->area->memory += spool->memory.cap - spool->charged;
	spool->charged = spool->memory.cap;
}

void spool_free(struct spool *spool)
{
	if (!spool)
		return;
	keel_buffer_free(&spool->memory);
	spool_charge(spool);
	keel_close_at(&spool->file);
	free(spool);
}

static int spool_flush(struct spool *spool)
{
	int ret;

	if (spool->file < 0)
		spool->file = keel_disk_open_unnamed(spool->area->path);
	if (spool->file < 0 && spool->memory.len)
		ret = spool->file;
	else
		ret = keel_disk_write(spool->file, spool->memory.data, spool->memory.len);
	if (ret)
		return ret == -ENOSPC || ret == -EDQUOT ? -ENOSPC : -EIO;
	spool->in_file += spool->memory.len;
	keel_buffer_clear(&spool->memory);
	return 0;
}

int spool_write(struct spool *spool, const void *data, size_t n)
{
	const struct spool_area *area = spool->area;
	const uint64_t limit = area->memory > area->total_memory && area->body_memory > PIECE_SIZE ? PIECE_SIZE
												   : area->body_memory;

	if (!spool->error && spool->memory.len && spool->memory.len + n > limit)
		spool->error = spool_flush(spool);
	if (!spool->error)
		spool->error = keel_buffer_append(&spool->memory, data, n);
	spool_charge(spool);
	return spool->error;
}

int spool_append(struct spool *spool, const void *data, size_t n)
{
	if (!spool->error && !spool->exempt && n > spool->area->message_size - spool->message_size)
		spool->error = -EFBIG;
	if (!spool->error)
		spool->message_size += n;
	return spool_write(spool, data, n);
}

void spool_next(struct spool *spool)
{
	spool->message_size = 0;
}

void spool_exempt(struct spool *spool)
{
	spool->exempt = true;
}

int spool_each(const struct spool *spool, uint64_t offset, uint64_t n,
	       int (*each)(void *arg, const void *data, size_t n), void *arg)
{
	const uint64_t size = spool->in_file + spool->memory.len;
	int ret = spool->error ? spool->error : offset > size || n > size - offset ? -EINVAL : 0;

	while (!ret && n && offset < spool->in_file) {
		uint8_t piece[PIECE_SIZE];
		const ssize_t got = pread(spool->file, piece, n < sizeof(piece) ? n : sizeof(piece), (off_t)offset);

		if (got < 0 && errno == EINTR)
			continue;
		if (got <= 0)
			return -EIO;
		ret = each(arg, piece, (size_t)got);
		offset += (uint64_t)got;
		n -= (uint64_t)got;
	}
	return ret || !n ? ret : each(arg, spool->memory.data + (offset - spool->in_file), n);
}

static int piece_copy(void *arg, const void *data, size_t n)
{
	uint8_t **out = arg;

	*out = mempcpy(*out, data, n);
	return 0;
}

int spool_read(const struct spool *spool, uint64_t offset, void *out, size_t n)
{
	uint8_t *at = out;

	return spool_each(spool, offset, n, piece_copy, (void *)&at);
}
