// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/replica/stream_resume.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/store/log/segment.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

void stream_part_name(char name[32], uint64_t id)
{
	snprintf(name, 32, "%016" PRIx64 ".part", id);
}

static int segment_compare(const void *id, const void *segment)
{
	const uint64_t x = *(const uint64_t *)id, y = ((const struct store_snapshot_segment *)segment)->id;

	return x < y ? -1 : x > y;
}

/* Replicas seal a common segment at different places, so its name and size alone do not identify the content. */
static bool file_is_sealed_alike(int fd, const struct store_snapshot_segment *segment)
{
	uint8_t bytes[FOOTER_TRAILER];
	struct footer_trailer trailer;

	if (segment->size < segment->end + FOOTER_TRAILER ||
	    keel_disk_pread(fd, bytes, sizeof(bytes), (off_t)(segment->size - FOOTER_TRAILER)))
		return false;
	return !footer_trailer_decode(bytes, segment->salt, segment->size, &trailer) &&
	       trailer.data_end == segment->end;
}

/* Returns 0 if the file is of no use. */
static uint64_t file_offset(int log, const char *name, const struct store_snapshot *snapshot,
			    const struct store_snapshot_segment *segment)
{
	KEEL_AUTO_CLOSE int fd = openat(log, name, O_RDONLY | O_CLOEXEC);
	char verified[32];
	struct stat st;

	if (fd < 0 || fstat(fd, &st) || (uint64_t)st.st_size > segment->size ||
	    !segment_file_matches(fd, segment->id, segment->salt, &snapshot->uuid))
		return 0;
	segment_name(verified, segment->id, false);
	if (!strcmp(name, verified) && (uint64_t)st.st_size == segment->size && file_is_sealed_alike(fd, segment))
		return STREAM_WHOLE;
	return (uint64_t)st.st_size;
}

static int file_review(int log, const char *name, const struct store_snapshot *snapshot, uint64_t *offsets)
{
	const uint64_t id = strtoull(name, NULL, 16);
	const struct store_snapshot_segment *segment =
		snapshot->n ? bsearch(&id, snapshot->segments, snapshot->n, sizeof(*segment), segment_compare) : NULL;
	const uint64_t offset = segment ? file_offset(log, name, snapshot, segment) : 0;
	char part[32];

	if (!offset)
		return unlinkat(log, name, 0) && errno != ENOENT ? -errno : 0;
	offsets[segment - snapshot->segments] = offset;
	stream_part_name(part, id);
	if (offset == STREAM_WHOLE || !strcmp(name, part))
		return 0;
	/* Durably: the bytes that follow must not appear under the name of a verified file. */
	return renameat(log, name, log, part) || fsync(log) ? -errno : 0;
}

int stream_offsets_find(int log, const struct store_snapshot *snapshot, uint64_t *offsets)
{
	struct dirent **names;
	const int count = scandirat(log, ".", &names, NULL, NULL);
	int r = 0;

	if (count < 0)
		return -errno;
	for (int i = 0; i < count; i++) {
		if (!r && names[i]->d_name[0] != '.' && !strstr(names[i]->d_name, SEGMENT_MARK))
			r = file_review(log, names[i]->d_name, snapshot, offsets);
		free(names[i]);
	}
	free((void *)names);
	return r;
}

uint64_t store_snapshot_received(const char *directory)
{
	char path[PATH_MAX];
	uint64_t bytes = 0;
	struct stat st;
	DIR *log;

	snprintf(path, sizeof(path), "%s/log", directory);
	log = opendir(path);
	if (!log)
		return 0;
	for (const struct dirent *entry; (entry = readdir(log));)
		if (!fstatat(dirfd(log), entry->d_name, &st, 0) && S_ISREG(st.st_mode))
			bytes += (uint64_t)st.st_size;
	closedir(log);
	return bytes;
}
