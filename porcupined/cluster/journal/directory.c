// SPDX-License-Identifier: GPL-2.0-or-later
/* A journal's segments as files in a directory: NNNNNNNNNN.journal, numbered in decimal. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/cluster/journal/disk.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/number.h"

#define NAME_DIGITS 10
#define NAME_SUFFIX ".journal"
#define NAME_SIZE (NAME_DIGITS + sizeof(NAME_SUFFIX))
#define NAME_TEMPORARY "new.tmp"
#define SMALL_WRITE (32u << 10)
#define ZEROS_AHEAD (256u << 10)
#define ZEROS_SIZE (64u << 10)

struct segment_file {
	uint32_t segment; /* 0 while closed */
	int fd;
	uint64_t size; /* of the file, for the writer; 0 until it is known */
};

struct directory {
	struct journal_disk disk;
	int fd;
	bool uncached; /* reads come from the disk */
	/* One descriptor each for the reading and the writing thread, so that they share nothing. */
	struct segment_file reader;
	struct segment_file writer;
};

static struct directory *directory_of(struct journal_disk *disk)
{
	return KEEL_CONTAINER_OF(disk, struct directory, disk);
}

static const char *segment_name(char name[NAME_SIZE], uint32_t segment)
{
	snprintf(name, NAME_SIZE, "%0*u" NAME_SUFFIX, NAME_DIGITS, segment);
	return name;
}

/* The number in a segment's file name; 0 for any other name. */
static uint32_t segment_number(const char *name)
{
	uint64_t number;

	if (strspn(name, "0123456789") != NAME_DIGITS || strcmp(name + NAME_DIGITS, NAME_SUFFIX) != 0)
		return 0;
	if (keel_number_read(&name, KEEL_DECIMAL, UINT32_MAX - 1, &number))
		return 0;
	return (uint32_t)number;
}

static void segment_file_close(struct segment_file *file)
{
	if (file->segment)
		close(file->fd);
	file->segment = 0;
	file->size = 0;
}

static int segment_file_open(struct segment_file *file, int directory, uint32_t segment, int mode)
{
	char name[NAME_SIZE];

	if (file->segment == segment)
		return 0;
	segment_file_close(file);
	file->fd = openat(directory, segment_name(name, segment), mode | O_CLOEXEC);
	if (file->fd < 0)
		return -errno;
	file->segment = segment;
	return 0;
}

static int directory_list(struct journal_disk *disk, uint32_t *first, uint32_t *last)
{
	struct dirent **names;
	int count = scandirat(directory_of(disk)->fd, ".", &names, NULL, NULL);

	if (count < 0)
		return -errno;
	*first = *last = 0;
	for (int i = 0; i < count; i++) {
		uint32_t segment = segment_number(names[i]->d_name);

		if (segment && (!*first || segment < *first))
			*first = segment;
		if (segment > *last)
			*last = segment;
		free(names[i]);
	}
	free(names);
	return 0;
}

static int directory_size(struct journal_disk *disk, uint32_t segment, uint64_t *size)
{
	char name[NAME_SIZE];
	struct stat status;

	if (fstatat(directory_of(disk)->fd, segment_name(name, segment), &status, 0))
		return -errno;
	*size = status.st_size;
	return 0;
}

static int directory_read(struct journal_disk *disk, uint32_t segment, uint32_t offset, void *data, size_t len)
{
	struct directory *directory = directory_of(disk);
	int err = segment_file_open(&directory->reader, directory->fd, segment, O_RDONLY);

	if (!err && directory->uncached)
		posix_fadvise(directory->reader.fd, offset, (off_t)len, POSIX_FADV_DONTNEED);
	for (size_t done = 0; !err && done < len;) {
		ssize_t n = pread(directory->reader.fd, (char *)data + done, len - done, offset + (off_t)done);

		if (n > 0)
			done += n;
		else if (n == 0 || errno != EINTR)
			err = n ? -errno : -EIO;
	}
	return err;
}

/*
 * The sync of a file that has grown must write its metadata too, which costs a small batch more than its data. So zeros
 * extend the file for the next batches. They are only an optimization, and recovery takes them for a torn write.
 */
static void segment_file_extend(struct segment_file *file, uint64_t end)
{
	static uint8_t zeros[ZEROS_SIZE];
	struct stat status;

	if (end < file->size || fstat(file->fd, &status))
		return;
	file->size = (uint64_t)status.st_size;
	while (end <= file->size && file->size + ZEROS_SIZE < end + ZEROS_AHEAD) {
		const size_t len = ZEROS_SIZE - file->size % ZEROS_SIZE;

		if (keel_disk_pwrite(file->fd, zeros, len, file->size))
			return;
		file->size += len;
	}
}

static int directory_write(struct journal_disk *disk, uint32_t segment, uint32_t offset, const void *data, size_t len)
{
	struct directory *directory = directory_of(disk);
	int err = segment_file_open(&directory->writer, directory->fd, segment, O_WRONLY);

	if (!err)
		err = keel_disk_pwrite(directory->writer.fd, data, len, offset);
	if (!err && len <= SMALL_WRITE)
		segment_file_extend(&directory->writer, (uint64_t)offset + len);
	return err;
}

static int directory_truncate(struct journal_disk *disk, uint32_t segment, uint32_t size)
{
	struct directory *directory = directory_of(disk);
	int err = segment_file_open(&directory->writer, directory->fd, segment, O_WRONLY);

	directory->writer.size = 0;
	return !err && ftruncate(directory->writer.fd, size) ? -errno : err;
}

static int directory_sync(struct journal_disk *disk, uint32_t segment)
{
	struct directory *directory = directory_of(disk);
	int err = segment_file_open(&directory->writer, directory->fd, segment, O_WRONLY);

	return !err && fdatasync(directory->writer.fd) ? -errno : err;
}

static int directory_create(struct journal_disk *disk, uint32_t segment, const void *data, size_t len)
{
	int at = directory_of(disk)->fd;
	int fd = openat(at, NAME_TEMPORARY, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	char name[NAME_SIZE];
	int err;

	if (fd < 0)
		return -errno;
	err = keel_disk_pwrite(fd, data, len, 0);
	if (!err && (fsync(fd) || renameat(at, NAME_TEMPORARY, at, segment_name(name, segment))))
		err = -errno;
	close(fd);
	if (err)
		unlinkat(at, NAME_TEMPORARY, 0);
	return err;
}

static int directory_remove(struct journal_disk *disk, uint32_t segment)
{
	struct directory *directory = directory_of(disk);
	char name[NAME_SIZE];

	if (directory->writer.segment == segment)
		segment_file_close(&directory->writer);
	return unlinkat(directory->fd, segment_name(name, segment), 0) ? -errno : 0;
}

static int directory_sync_names(struct journal_disk *disk)
{
	return fsync(directory_of(disk)->fd) ? -errno : 0;
}

static int directory_open(struct journal_disk **disk, const char *path, bool lock)
{
	struct directory *directory = calloc(1, sizeof(*directory));
	int err;

	*disk = NULL;
	if (!directory)
		return -ENOMEM;
	directory->disk = (struct journal_disk){
		.list = directory_list,
		.size = directory_size,
		.read = directory_read,
		.write = directory_write,
		.truncate = directory_truncate,
		.sync = directory_sync,
		.create = directory_create,
		.remove = directory_remove,
		.sync_names = directory_sync_names,
	};
	directory->uncached = !lock;
	directory->fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (directory->fd >= 0 && (!lock || flock(directory->fd, LOCK_EX | LOCK_NB) == 0)) {
		*disk = &directory->disk;
		return 0;
	}
	err = errno == EWOULDBLOCK ? -EBUSY : -errno;
	journal_directory_close(&directory->disk);
	return err;
}

int journal_directory_open(struct journal_disk **disk, const char *path)
{
	return directory_open(disk, path, true);
}

int journal_directory_peek(struct journal_disk **disk, const char *path)
{
	return directory_open(disk, path, false);
}

void journal_directory_close(struct journal_disk *disk)
{
	struct directory *directory;

	if (!disk)
		return;
	directory = directory_of(disk);
	segment_file_close(&directory->reader);
	segment_file_close(&directory->writer);
	if (directory->fd >= 0)
		close(directory->fd);
	free(directory);
}
