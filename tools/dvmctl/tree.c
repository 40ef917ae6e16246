// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvmctl/tree.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

static int file_copy(const char *from, const char *to, mode_t mode)
{
	KEEL_AUTO_CLOSE int in = open(from, O_RDONLY | O_CLOEXEC);
	KEEL_AUTO_CLOSE int out = in < 0 ? -1 : open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
	ssize_t n = -1;

	while (out >= 0 && (n = sendfile(out, in, NULL, INT_MAX)) > 0)
		continue;
	return n < 0 ? -errno : 0;
}

/* 'depth' is the number of directories between the tree's root and the link. */
static int link_copy(const char *from, const char *to, int depth)
{
	char target[PATH_MAX], absolute[2 * PATH_MAX];
	const ssize_t len = readlink(from, target, sizeof(target) - 1);
	const char *rest = target, *end = strrchr(from, '/');

	if (len < 0)
		return -errno;
	target[len] = '\0';
	for (; !strncmp(rest, "../", 3); rest += 3, depth--)
		while (end > from && *--end != '/')
			continue;
	snprintf(absolute, sizeof(absolute), "%.*s/%s", (int)(end - from), from, rest);
	return symlink(depth < 0 ? absolute : target, to) ? -errno : 0;
}

static int entry_copy(const FTSENT *entry, const char *to)
{
	switch (entry->fts_info) {
	case FTS_D:
		return mkdir(to, 0755) ? -errno : 0;
	case FTS_F:
		return file_copy(entry->fts_path, to, (entry->fts_statp->st_mode & 0755) | S_IWUSR);
	case FTS_SL:
		return link_copy(entry->fts_path, to, entry->fts_level - 1);
	case FTS_DNR:
	case FTS_ERR:
	case FTS_NS:
		return -entry->fts_errno;
	default:
		return 0;
	}
}

int tree_copy(const char *from, const char *to, bool (*skip)(const char *path), struct keel_buffer *error)
{
	char *const roots[] = { (char *)from, NULL };
	FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
	FTSENT *entry = NULL;
	int ret = walk ? 0 : -ENOMEM;

	while (!ret && (entry = fts_read(walk))) {
		char path[PATH_MAX];
		const char *relative;

		if (entry->fts_level == FTS_ROOTLEVEL)
			continue;
		relative = entry->fts_path + strlen(from) + 1;
		if (skip(relative))
			fts_set(walk, entry, FTS_SKIP);
		else if (snprintf(path, sizeof(path), "%s/%s", to, relative) >= (int)sizeof(path))
			ret = -ENAMETOOLONG;
		else
			ret = entry_copy(entry, path);
	}
	if (ret)
		keel_buffer_printf(error, "cannot copy %s: %s", entry ? entry->fts_path : from, strerror(-ret));
	if (walk)
		fts_close(walk);
	return ret;
}

static int entry_sync(const FTSENT *entry)
{
	KEEL_AUTO_CLOSE int fd = -1;

	if (entry->fts_info == FTS_D || entry->fts_info == FTS_SL)
		return 0;
	fd = open(entry->fts_path, O_RDONLY | O_CLOEXEC);
	return fd < 0 || fsync(fd) ? -errno : 0;
}

int tree_sync(const char *root)
{
	char *const roots[] = { (char *)root, NULL };
	FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
	const FTSENT *entry;
	int ret = 0;

	if (!walk)
		return -errno;
	while (!ret && (entry = fts_read(walk)))
		ret = entry_sync(entry);
	fts_close(walk);
	return ret;
}

static void directory_remove_if_abandoned(const char *path, const char *entry)
{
	KEEL_AUTO_CLOSE int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	struct stat status;

	if (fd < 0 || fstat(fd, &status))
		return;
	if (status.st_uid != geteuid() || (status.st_mode & ACCESSPERMS) != S_IRWXU)
		return;
	/* In this order: without the entry, the creator may be about to take the lock. */
	if (faccessat(fd, entry, F_OK, 0) || flock(fd, LOCK_EX | LOCK_NB))
		return;
	keel_disk_remove(path);
}

void tree_remove_abandoned(const char *prefix, const char *entry)
{
	const char *slash = strrchr(prefix, '/'), *name = slash ? slash + 1 : prefix;
	const size_t name_len = strlen(name);
	char path[PATH_MAX];
	DIR *parent;

	snprintf(path, sizeof(path), "%.*s.", (int)(name - prefix), prefix);
	parent = opendir(path);
	if (!parent)
		return;
	for (const struct dirent *child; (child = readdir(parent));) {
		if (strlen(child->d_name) != name_len + strlen("XXXXXX") || strncmp(child->d_name, name, name_len) != 0)
			continue;
		if (snprintf(path, sizeof(path), "%s%s", prefix, child->d_name + name_len) < (int)sizeof(path))
			directory_remove_if_abandoned(path, entry);
	}
	closedir(parent);
}
