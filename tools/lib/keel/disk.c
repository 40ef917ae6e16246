// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/disk.h"

#include <errno.h>
#include <ftw.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"

#define READ_CHUNK 16384
#define REMOVE_DESCRIPTORS_MAX 4 /* deeper trees are only slower */

/* A negative offset selects the file's own position. */
static int disk_write_all(int fd, const char *data, size_t len, off_t offset)
{
	size_t done = 0;

	while (done < len) {
		ssize_t n;

		if (offset < 0)
			n = write(fd, data + done, len - done);
		else
			n = pwrite(fd, data + done, len - done, offset + (off_t)done);
		if (n > 0)
			done += (size_t)n;
		else if (n == 0)
			return -EIO;
		else if (errno != EINTR)
			return -errno;
	}
	return 0;
}

int keel_disk_write(int fd, const void *data, size_t len)
{
	return disk_write_all(fd, data, len, -1);
}

int keel_disk_pwrite(int fd, const void *data, size_t len, off_t offset)
{
	if (offset < 0)
		return -EINVAL;
	return disk_write_all(fd, data, len, offset);
}

int keel_disk_pread(int fd, void *out, size_t len, off_t offset)
{
	for (size_t done = 0; done < len;) {
		const ssize_t n = pread(fd, (char *)out + done, len - done, offset + (off_t)done);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return n ? -errno : -ENODATA;
		done += (size_t)n;
	}
	return 0;
}

int keel_disk_open_unnamed(const char *directory)
{
	char path[PATH_MAX];
	int fd = open(directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

	if (fd >= 0)
		return fd;
	if (errno != EOPNOTSUPP && errno != EISDIR)
		return -errno;
	snprintf(path, sizeof(path), "%s/spill-XXXXXX", directory);
	fd = mkostemp(path, O_CLOEXEC);
	if (fd < 0)
		return -errno;
	unlink(path);
	return fd;
}

int keel_disk_read_fd(int fd, struct keel_buffer *out)
{
	char chunk[READ_CHUNK];

	for (;;) {
		const ssize_t n = read(fd, chunk, sizeof(chunk));

		if (n == 0)
			return 0;
		if (n < 0 && errno != EINTR)
			return -errno;
		if (n > 0 && keel_buffer_append(out, chunk, (size_t)n))
			return out->failed;
	}
}

int keel_disk_read(int dir, const char *path, struct keel_buffer *out)
{
	KEEL_AUTO_CLOSE int fd = openat(dir, path, O_RDONLY | O_CLOEXEC | O_NOCTTY);

	if (fd < 0)
		return -errno;
	return keel_disk_read_fd(fd, out);
}

int keel_disk_sync_directory(int dir, const char *path)
{
	KEEL_AUTO_CLOSE int fd = openat(dir, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return -errno;
	return fsync(fd) ? -errno : 0;
}

/* Fills the temporary file, open as fd, and gives it its final name. */
static int temporary_publish(int fd, int dir, const char *temporary, const char *path, const void *data, size_t len,
			     bool durable)
{
	const int ret = keel_disk_write(fd, data, len);

	if (ret)
		return ret;
	if (durable && fsync(fd))
		return -errno;
	return renameat(dir, temporary, dir, path) ? -errno : 0;
}

int keel_disk_replace(const char *path, const void *data, size_t len, bool durable)
{
	KEEL_AUTO_CLOSE int fd = -1;
	char temporary[PATH_MAX];
	int ret;

	if (snprintf(temporary, sizeof(temporary), "%s.XXXXXX", path) >= (int)sizeof(temporary))
		return -ENAMETOOLONG;
	fd = mkostemp(temporary, O_CLOEXEC);
	if (fd < 0)
		return -errno;
	ret = temporary_publish(fd, AT_FDCWD, temporary, path, data, len, durable);
	if (ret) {
		unlink(temporary);
		return ret;
	}
	if (!durable)
		return 0;
	return keel_disk_sync_directory(AT_FDCWD, dirname(temporary));
}

int keel_disk_replace_in(int dir, const char *name, const void *data, size_t len)
{
	KEEL_AUTO_CLOSE int fd = -1;
	char temporary[NAME_MAX + 1];
	int ret;

	if (snprintf(temporary, sizeof(temporary), "%s.tmp", name) >= (int)sizeof(temporary))
		return -ENAMETOOLONG;
	fd = openat(dir, temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	ret = temporary_publish(fd, dir, temporary, name, data, len, true);
	if (ret)
		return ret;
	return fsync(dir) ? -errno : 0;
}

/* nftw() passes no argument to its callback. */
static _Thread_local int remove_error;

static void remove_error_record(void)
{
	if (!remove_error && errno != ENOENT)
		remove_error = -errno;
}

static int entry_remove(const char *path, const struct stat *status, int type, struct FTW *position)
{
	if (remove(path))
		remove_error_record();
	return 0;
}

int keel_disk_remove(const char *path)
{
	remove_error = 0;
	if (nftw(path, entry_remove, REMOVE_DESCRIPTORS_MAX, FTW_DEPTH | FTW_PHYS))
		remove_error_record();
	return remove_error;
}
