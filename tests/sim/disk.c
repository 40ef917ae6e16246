// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/disk.h"

#include <errno.h>
#include <stdlib.h>

#include "tests/sim/random.h"

/* Far smaller than a real sector, so that small batches tear too. */
#define SECTOR 32

static struct sim_disk *disk_of(struct journal_disk *disk)
{
	return (struct sim_disk *)disk;
}

struct sim_file *sim_disk_file(const struct sim_disk *disk, uint32_t segment)
{
	struct sim_file *file = disk->files;

	while (file && !(file->linked && file->segment == segment))
		file = file->next;
	return file;
}

static void buffer_resize(struct keel_buffer *buffer, size_t len)
{
	if (keel_buffer_reserve(buffer, len > buffer->len ? len - buffer->len : 0))
		abort();
	if (len > buffer->len)
		memset(buffer->data + buffer->len, 0, len - buffer->len);
	buffer->len = len;
}

static bool disk_fails(struct sim_disk *disk)
{
	if (!disk->fail_countdown || --disk->fail_countdown)
		return false;
	disk->failed = true;
	return true;
}

/* Frees the files that neither the cache nor the medium links. */
static void disk_collect(struct sim_disk *disk)
{
	for (struct sim_file **link = &disk->files; *link;) {
		struct sim_file *file = *link;

		if (file->linked || file->linked_durably) {
			link = &file->next;
			continue;
		}
		*link = file->next;
		keel_buffer_free(&file->cache);
		keel_buffer_free(&file->medium);
		free(file);
	}
}

/* Writes back each dirty sector with the given probability, and marks all of them clean. */
static void file_write_back(struct sim_disk *disk, struct sim_file *file, size_t size, unsigned permille)
{
	size_t end = file->dirty_end < size ? file->dirty_end : size;

	buffer_resize(&file->medium, size);
	if (end > file->cache.len)
		end = file->cache.len;
	for (size_t at = file->dirty_start, next; at < end; at = next) {
		next = permille == 1000 ? end : (at / SECTOR + 1) * SECTOR;
		if (random_permille(&disk->random, permille))
			memcpy(file->medium.data + at, file->cache.data + at, (next < end ? next : end) - at);
	}
	file->dirty_start = file->dirty_end = 0;
}

static int disk_list(struct journal_disk *disk, uint32_t *first, uint32_t *last)
{
	*first = *last = 0;
	for (const struct sim_file *file = disk_of(disk)->files; file; file = file->next) {
		if (file->linked && (!*first || file->segment < *first))
			*first = file->segment;
		if (file->linked && file->segment > *last)
			*last = file->segment;
	}
	return 0;
}

static int disk_size(struct journal_disk *disk, uint32_t segment, uint64_t *size)
{
	const struct sim_file *file = sim_disk_file(disk_of(disk), segment);

	if (!file)
		return -ENOENT;
	*size = file->cache.len;
	return 0;
}

static int disk_read(struct journal_disk *disk, uint32_t segment, uint32_t offset, void *data, size_t len)
{
	const struct sim_file *file = sim_disk_file(disk_of(disk), segment);

	if (!file || offset + len > file->cache.len)
		return file ? -EIO : -ENOENT;
	memcpy(data, file->cache.data + offset, len);
	return 0;
}

static int disk_write(struct journal_disk *base, uint32_t segment, uint32_t offset, const void *data, size_t len)
{
	struct sim_disk *disk = disk_of(base);
	struct sim_file *file = sim_disk_file(disk, segment);
	bool fails = disk_fails(disk);

	if (!file)
		return -ENOENT;
	if (fails)
		len = random_range(&disk->random, 0, len);
	if (offset + len > file->cache.len)
		buffer_resize(&file->cache, offset + len);
	memcpy(file->cache.data + offset, data, len);
	if (file->dirty_start == file->dirty_end || offset < file->dirty_start)
		file->dirty_start = offset;
	if (offset + len > file->dirty_end)
		file->dirty_end = offset + len;
	return fails ? -ENOSPC : 0;
}

static int disk_truncate(struct journal_disk *disk, uint32_t segment, uint32_t size)
{
	struct sim_file *file = sim_disk_file(disk_of(disk), segment);

	if (!file || disk_fails(disk_of(disk)))
		return file ? -EIO : -ENOENT;
	buffer_resize(&file->cache, size);
	return 0;
}

/* As on Linux, a failed sync leaves the pages clean, although only some reached the medium. */
static int disk_sync(struct journal_disk *base, uint32_t segment)
{
	struct sim_disk *disk = disk_of(base);
	struct sim_file *file = sim_disk_file(disk, segment);
	bool fails = disk_fails(disk);

	if (!file)
		return -ENOENT;
	disk->syncs++;
	file_write_back(disk, file, file->cache.len, fails ? 500 : 1000);
	return fails ? -EIO : 0;
}

static int disk_create(struct journal_disk *base, uint32_t segment, const void *data, size_t len)
{
	struct sim_disk *disk = disk_of(base);
	struct sim_file *file;

	if (sim_disk_file(disk, segment))
		return -EEXIST;
	if (disk_fails(disk))
		return -ENOSPC;
	file = calloc(1, sizeof(*file));
	if (!file)
		abort();
	*file = (struct sim_file){ .next = disk->files, .segment = segment, .linked = true };
	buffer_resize(&file->cache, 0);
	buffer_resize(&file->medium, 0);
	keel_buffer_append(&file->cache, data, len);
	keel_buffer_append(&file->medium, data, len);
	disk->files = file;
	return 0;
}

static int disk_remove(struct journal_disk *base, uint32_t segment)
{
	struct sim_disk *disk = disk_of(base);
	struct sim_file *file = sim_disk_file(disk, segment);

	if (!file || disk_fails(disk))
		return file ? -EIO : -ENOENT;
	file->linked = false;
	disk->removals++;
	return 0;
}

static int disk_sync_names(struct journal_disk *base)
{
	struct sim_disk *disk = disk_of(base);

	if (disk_fails(disk))
		return -EIO;
	for (struct sim_file *file = disk->files; file; file = file->next)
		file->linked_durably = file->linked;
	disk_collect(disk);
	return 0;
}

static bool file_cut_power(struct sim_disk *disk, struct sim_file *file)
{
	static const unsigned kept[] = { 0, 500, 900, 1000 };
	size_t size = random_permille(&disk->random, 600) ? file->cache.len : file->medium.len;
	bool lost;

	if (file->cache.len > file->medium.len && random_permille(&disk->random, 300))
		size = random_range(&disk->random, file->medium.len, file->cache.len);
	file_write_back(disk, file, size, kept[random_range(&disk->random, 0, 3)]);
	lost = size != file->cache.len || memcmp(file->cache.data, file->medium.data, size) != 0;
	buffer_resize(&file->cache, size);
	memcpy(file->cache.data, file->medium.data, size);
	if (random_permille(&disk->random, 500))
		file->linked = file->linked_durably;
	file->linked_durably = file->linked;
	return lost;
}

bool sim_disk_cut_power(struct sim_disk *disk)
{
	bool lost = false;

	for (struct sim_file *file = disk->files; file; file = file->next)
		lost |= file_cut_power(disk, file);
	disk_collect(disk);
	return lost;
}

void sim_disk_erase(struct sim_disk *disk)
{
	for (struct sim_file *file = disk->files; file; file = file->next)
		file->linked = file->linked_durably = false;
	disk_collect(disk);
}

void sim_disk_init(struct sim_disk *disk, uint64_t seed)
{
	*disk = (struct sim_disk){ .random = seed };
	disk->disk = (struct journal_disk){
		.list = disk_list,
		.size = disk_size,
		.read = disk_read,
		.write = disk_write,
		.truncate = disk_truncate,
		.sync = disk_sync,
		.create = disk_create,
		.remove = disk_remove,
		.sync_names = disk_sync_names,
	};
}
