// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define SETTLED 2 /* seconds after which a file that changes gets another time */

static bool root_contains(const char *root, const char *real_path)
{
	char real_root[PATH_MAX];
	size_t len;

	if (!realpath(root, real_root))
		return false;
	len = strlen(real_root);
	return len == 1 || (!strncmp(real_path, real_root, len) && (real_path[len] == '/' || !real_path[len]));
}

/*
 * Opens a path that realpath() returned, refusing any link that has appeared in it since. openat2(RESOLVE_BENEATH)
 * is no option: it fails with ENOSYS under systemd's RestrictSUIDSGID.
 */
static int real_path_open(char *path)
{
	int fd = open("/", O_PATH | O_DIRECTORY | O_CLOEXEC), error = errno;

	for (char *rest = path + 1; fd >= 0 && rest;) {
		const char *component = strsep(&rest, "/");
		const int flags = rest ? O_PATH | O_DIRECTORY : O_RDONLY | O_NONBLOCK | O_NOCTTY;
		const int next = openat(fd, component, flags | O_NOFOLLOW | O_CLOEXEC);

		error = errno;
		close(fd);
		fd = next;
	}
	return fd < 0 ? -error : fd;
}

static int error_map(int error)
{
	return error == -ENOTDIR || error == -ELOOP || error == -ENAMETOOLONG || error == -ENXIO ? -ENOENT : error;
}

int directory_open(const char *directory, char *const *roots, const char *name, struct stat *st)
{
	static struct keel_log_limit limit = { .burst = 100, .interval = 60 };
	char path[PATH_MAX], real[PATH_MAX];
	bool allowed;
	int fd;

	if (snprintf(path, sizeof(path), "%s/%s", directory, name) >= (int)sizeof(path))
		return -ENOENT;
	if (!realpath(path, real))
		return error_map(-errno);
	allowed = root_contains(directory, real);
	for (size_t i = 0; !allowed && roots && roots[i]; i++)
		allowed = root_contains(roots[i], real);
	if (!allowed) {
		keel_log_limited(&limit, KEEL_LOG_WARNING,
				 "symbolic link leaves the upstream directory; add its target to upstream.roots",
				 "path", path, "target", real, NULL);
		return -ENOENT;
	}
	fd = real_path_open(real);
	if (fd < 0)
		return error_map(fd);
	if (!fstat(fd, st) && S_ISREG(st->st_mode))
		return fd;
	close(fd);
	return -ENOENT;
}

void directory_validator(const struct stat *st, char validator[CACHE_VALIDATOR_MOST])
{
	validator[0] = '\0';
	/* A file that was just written may change again without getting a new timestamp. */
	if (st->st_mtim.tv_sec + SETTLED >= time(NULL))
		return;
	snprintf(validator, CACHE_VALIDATOR_MOST,
		 "F%" PRIu64 ".%" PRIu64 ".%" PRIu64 ".%" PRIu64 ".%ld.%" PRIu64 ".%ld", (uint64_t)st->st_dev,
		 (uint64_t)st->st_ino, (uint64_t)st->st_size, (uint64_t)st->st_mtim.tv_sec, st->st_mtim.tv_nsec,
		 (uint64_t)st->st_ctim.tv_sec, st->st_ctim.tv_nsec);
}
