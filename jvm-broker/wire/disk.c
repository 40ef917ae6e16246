// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/wire/disk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"

#define DISK_CHUNK 65536
#define DISK_DEPTH_MAX 16 /* ends cycles of symbolic links */

char *disk_path(const char *format, ...)
{
	va_list arguments;
	char *path;

	va_start(arguments, format);
	if (vasprintf(&path, format, arguments) < 0)
		abort();
	va_end(arguments);
	return path;
}

int disk_read_fd(int fd, struct keel_buffer *out)
{
	char chunk[DISK_CHUNK];
	ssize_t n;

	while ((n = read(fd, chunk, sizeof(chunk))) > 0)
		if (keel_buffer_append(out, chunk, (size_t)n))
			return out->failed;
	return n ? -errno : 0;
}

int disk_read(const char *path, struct keel_buffer *out)
{
	KEEL_AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);

	return fd < 0 ? -errno : disk_read_fd(fd, out);
}

int disk_write(int fd, const void *data, size_t len)
{
	for (size_t done = 0; done < len;) {
		const ssize_t n = write(fd, (const char *)data + done, len - done);

		if (n < 0)
			return -errno;
		done += (size_t)n;
	}
	return 0;
}

static int parent_sync(const char *path)
{
	KEEL_AUTO_FREE char *copy = disk_path("%s", path);
	KEEL_AUTO_CLOSE int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return fd < 0 || fsync(fd) ? -errno : 0;
}

int disk_replace(const char *path, const void *data, size_t len, bool durable)
{
	KEEL_AUTO_FREE char *temporary = disk_path("%s.XXXXXX", path);
	KEEL_AUTO_CLOSE int fd = mkostemp(temporary, O_CLOEXEC);
	int ret;

	if (fd < 0)
		return -errno;
	ret = disk_write(fd, data, len);
	if (!ret && ((durable && fsync(fd)) || rename(temporary, path)))
		ret = -errno;
	if (ret)
		unlink(temporary);
	return ret || !durable ? ret : parent_sync(path);
}

static void context_free(EVP_MD_CTX **context)
{
	EVP_MD_CTX_free(*context);
}

int disk_sha256(const char *path, char out[WIRE_SHA256_SIZE])
{
	KEEL_CLEANUP(context_free) EVP_MD_CTX *context = EVP_MD_CTX_new();
	KEEL_AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	unsigned char chunk[DISK_CHUNK];
	ssize_t n;

	*out = '\0';
	if (fd < 0)
		return -errno;
	if (!context || !EVP_DigestInit(context, EVP_sha256()))
		return -ENOMEM;
	while ((n = read(fd, chunk, sizeof(chunk))) > 0)
		EVP_DigestUpdate(context, chunk, (size_t)n);
	if (n)
		return -errno;
	if (!EVP_DigestFinal(context, chunk, NULL))
		return -EIO;
	wire_hex(chunk, WIRE_SHA256_SIZE / 2, out);
	return 0;
}

int disk_date(const char *path)
{
	const struct timespec times[] = { { .tv_nsec = UTIME_OMIT }, { .tv_sec = WIRE_JARS_TIME } };

	return utimensat(AT_FDCWD, path, times, 0) ? -errno : 0;
}

int disk_make_parents(const char *path)
{
	KEEL_AUTO_FREE char *copy = disk_path("%s", path);

	for (char *slash = strchr(copy + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		if (access(copy, F_OK) && mkdir(copy, 0700) && errno != EEXIST)
			return -errno;
		*slash = '/';
	}
	return 0;
}

static int entry_remove(const char *path, const struct stat *status, int kind, struct FTW *position)
{
	remove(path);
	return 0;
}

void disk_remove(const char *path)
{
	nftw(path, entry_remove, DISK_DEPTH_MAX, FTW_DEPTH | FTW_PHYS);
}

static int entry_is_child(const struct dirent *entry)
{
	return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

static int entry_compare(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

static int directory_walk(const char *directory, size_t root_len, unsigned depth, disk_visitor *visit, void *arg)
{
	struct dirent **entries;
	const int n = scandir(directory, &entries, entry_is_child, entry_compare);
	int ret = depth > DISK_DEPTH_MAX ? -ELOOP : 0;

	if (n < 0)
		return -errno;
	for (int i = 0; i < n; i++) {
		KEEL_AUTO_FREE char *path = disk_path("%s/%s", directory, entries[i]->d_name);
		struct stat status;

		free(entries[i]);
		if (ret < 0)
			continue;
		if (stat(path, &status)) {
			ret = errno == ENOENT ? 0 : -errno;
			continue;
		}
		ret = visit(arg, path, path + root_len + 1, &status);
		if (!ret && S_ISDIR(status.st_mode))
			ret = directory_walk(path, root_len, depth + 1, visit, arg);
	}
	free(entries);
	return ret < 0 ? ret : 0;
}

int disk_walk(const char *root, disk_visitor *visit, void *arg)
{
	return directory_walk(root, strlen(root), 0, visit, arg);
}

static int stamp_add(void *arg, const char *path, const char *name, const struct stat *status)
{
	return keel_buffer_printf(arg, "%s %ju %jd %jd.%ld\n", name, (uintmax_t)status->st_ino,
				  (intmax_t)status->st_size, (intmax_t)status->st_ctim.tv_sec, status->st_ctim.tv_nsec);
}

int disk_stamp(const char *root, char out[WIRE_SHA256_SIZE])
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer lines = { 0 };
	const int ret = disk_walk(root, stamp_add, &lines);

	wire_sha256(lines.data, lines.len, out);
	return ret;
}
