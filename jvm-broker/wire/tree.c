// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/wire/tree.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/number.h"

#define READ_CHUNK 65536
#define TREE_DEPTH_MAX 16 /* ends cycles of symbolic links */

static void context_free(EVP_MD_CTX **context)
{
	EVP_MD_CTX_free(*context);
}

int wire_file_sha256(const char *path, char out[WIRE_SHA256_SIZE])
{
	KEEL_CLEANUP(context_free) EVP_MD_CTX *context = EVP_MD_CTX_new();
	KEEL_AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	unsigned char chunk[READ_CHUNK];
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
	keel_hex_encode(chunk, WIRE_SHA256_SIZE / 2, out);
	return 0;
}

int wire_file_date(const char *path)
{
	const struct timespec times[] = { { .tv_nsec = UTIME_OMIT }, { .tv_sec = WIRE_JARS_TIME } };

	return utimensat(AT_FDCWD, path, times, 0) ? -errno : 0;
}

int wire_parents_create(const char *path)
{
	KEEL_AUTO_FREE char *copy = wire_printf("%s", path);

	for (char *slash = strchr(copy + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		if (access(copy, F_OK) && mkdir(copy, 0700) && errno != EEXIST)
			return -errno;
		*slash = '/';
	}
	return 0;
}

int wire_parents_sync(const char *path)
{
	KEEL_AUTO_FREE char *copy = wire_printf("%s%s", *path == '/' ? "" : "./", path);

	for (char *slash; (slash = strrchr(copy, '/')); *slash = '\0') {
		int ret;

		slash[1] = '\0';
		ret = keel_disk_sync_directory(AT_FDCWD, copy);
		/* Not ours, or on a read-only file system: this user has created nothing there. */
		if (ret == -EACCES || ret == -EINVAL || ret == -EROFS)
			continue;
		if (ret)
			return ret;
	}
	return 0;
}

static int entry_is_child(const struct dirent *entry)
{
	return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

static int entry_compare(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

static int directory_walk(const char *directory, size_t root_len, unsigned depth, wire_tree_visitor *visit, void *arg)
{
	struct dirent **entries;
	const int n = scandir(directory, &entries, entry_is_child, entry_compare);
	int ret = depth > TREE_DEPTH_MAX ? -ELOOP : 0;

	if (n < 0)
		return -errno;
	for (int i = 0; i < n; i++) {
		KEEL_AUTO_FREE char *path = wire_printf("%s/%s", directory, entries[i]->d_name);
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

int wire_tree_walk(const char *root, wire_tree_visitor *visit, void *arg)
{
	return directory_walk(root, strlen(root), 0, visit, arg);
}

static int stamp_add(void *arg, const char *path, const char *name, const struct stat *status)
{
	return keel_buffer_printf(arg, "%s %ju %jd %jd.%ld\n", name, (uintmax_t)status->st_ino,
				  (intmax_t)status->st_size, (intmax_t)status->st_ctim.tv_sec, status->st_ctim.tv_nsec);
}

int wire_tree_stamp(const char *root, char out[WIRE_SHA256_SIZE])
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer lines = { 0 };
	const int ret = wire_tree_walk(root, stamp_add, &lines);

	wire_sha256(lines.data, lines.len, out);
	return ret;
}
