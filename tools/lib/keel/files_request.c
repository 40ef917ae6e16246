// SPDX-License-Identifier: GPL-2.0-or-later
/* Paths are walked one component at a time: systemd's RestrictSUIDSGID= makes openat2(2) fail with ENOSYS. */
#include "tools/lib/keel/files_request.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"

#define LINKS_MAX 40 /* in one path, as in the kernel */

enum walk {
	WALK_BENEATH, /* no link, no ".." and no absolute path */
	WALK_NO_LINKS,
	WALK_PARENT_LINKS, /* trusted links, except as the last component */
	WALK_LINKS,        /* trusted links */
};

/* The last component of a name, and the directory that holds it. */
struct place {
	int dir;
	const char *leaf;
	char path[PATH_MAX];
};

static void place_exit(struct place *place)
{
	keel_close_at(&place->dir);
}

static int directory_open(int at, const char *name, int flags)
{
	const int fd = openat(at, name, flags | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	const int error = errno;
	struct stat st;

	if (fd >= 0)
		return fd;
	/* With O_DIRECTORY, Linux reports a link that it may not follow as ENOTDIR. */
	if (error == ENOTDIR && !fstatat(at, name, &st, AT_SYMLINK_NOFOLLOW) && S_ISLNK(st.st_mode))
		return -ELOOP;
	return -error;
}

/*
 * If name in dir is a symbolic link, writes its target to path, followed by rest unless that is NULL, and returns 1.
 * Returns 0 for any other name. Another user's link is refused: it could redirect this process's privileges.
 */
static int link_expand(int dir, const char *name, const char *rest, char path[PATH_MAX])
{
	/* The owner and the target are read through one descriptor, because the name can change. */
	KEEL_AUTO_CLOSE int fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	char target[PATH_MAX];
	struct stat st;
	ssize_t n;

	if (fd < 0 || fstat(fd, &st) || !S_ISLNK(st.st_mode))
		return 0;
	if (st.st_uid && st.st_uid != geteuid())
		return -ELOOP;
	n = readlinkat(fd, "", target, sizeof(target));
	if (n < 0)
		return -errno;
	n = snprintf(path, PATH_MAX, "%.*s%s%s", (int)n, target, rest ? "/" : "", rest ? rest : "");
	return n < PATH_MAX ? 1 : -ENAMETOOLONG;
}

/* Begins a walk of path at the directory at, which may be place->dir. */
static int place_start(struct place *place, int at, const char *path)
{
	size_t n = strlen(path);
	int dir;

	if (n >= sizeof(place->path))
		return -ENAMETOOLONG;
	memcpy(place->path, path, n + 1);
	while (n && place->path[n - 1] == '/')
		place->path[--n] = '\0';
	dir = directory_open(at, *path == '/' ? "/" : ".", O_PATH);
	if (dir < 0)
		return dir;
	keel_close_at(&place->dir);
	place->dir = dir;
	return 0;
}

/* Walks from the directory at to the last component of path. The kernel follows no link; see link_expand(). */
static int place_walk(struct place *place, int at, const char *path, enum walk walk)
{
	char *rest = place->path, expanded[PATH_MAX];
	unsigned links = 0;
	int r = walk == WALK_BENEATH && *path == '/' ? -EXDEV : place_start(place, at, path);

	while (!r) {
		const char *component = strsep(&rest, "/");

		if (walk == WALK_BENEATH && !strcmp(component, ".."))
			return -EXDEV;
		if (!*component)
			component = ".";
		if (walk == WALK_LINKS || (walk == WALK_PARENT_LINKS && rest))
			r = link_expand(place->dir, component, rest, expanded);
		if (r < 0)
			return r;
		if (r) {
			r = ++links > LINKS_MAX ? -ELOOP : place_start(place, place->dir, expanded);
			rest = place->path;
		} else if (rest) {
			const int next = directory_open(place->dir, component, O_PATH);

			if (next < 0)
				return next;
			close(place->dir);
			place->dir = next;
		} else {
			place->leaf = component;
			return 0;
		}
	}
	return r;
}

static int place_find_root(const struct keel_files *files, struct place *place)
{
	const enum walk walk = files->mode == KEEL_FILES_READ_UNTRUSTED ? WALK_NO_LINKS
			       : files->mode == KEEL_FILES_CREATE       ? WALK_PARENT_LINKS
									: WALK_LINKS;

	return place_walk(place, AT_FDCWD, files->path, walk);
}

/* The root is resolved once, so that renaming it later redirects nothing. */
static int root_resolve(struct keel_files *files)
{
	KEEL_CLEANUP(place_exit) struct place place = { .dir = -1 };
	int r;

	if (files->root >= 0)
		return 0;
	r = place_find_root(files, &place);
	if (r)
		return r;
	r = directory_open(place.dir, place.leaf, O_PATH);
	if (r < 0)
		return r;
	files->root = r;
	return 0;
}

static int place_find(struct keel_files *files, const char *name, struct place *place)
{
	int r;

	if (!*name && files->root < 0)
		return place_find_root(files, place);
	r = root_resolve(files);
	return r ? r : place_walk(place, files->root, name, WALK_BENEATH);
}

static int place_stat(const struct place *place, struct files_reply *reply)
{
	struct stat st;

	if (fstatat(place->dir, place->leaf, &st, AT_SYMLINK_NOFOLLOW))
		return -errno;
	reply->size = (uint64_t)st.st_size;
	if (S_ISLNK(st.st_mode))
		reply->type = fstatat(place->dir, place->leaf, &st, 0) || S_ISDIR(st.st_mode) ? KEEL_FILE_LINK
											      : KEEL_FILE_OTHER;
	else
		reply->type = S_ISREG(st.st_mode)   ? KEEL_FILE_REGULAR
			      : S_ISDIR(st.st_mode) ? KEEL_FILE_DIRECTORY
						    : KEEL_FILE_OTHER;
	return 0;
}

static int regular_check(const struct stat *st)
{
	return S_ISREG(st->st_mode) ? 0 : S_ISDIR(st->st_mode) ? -EISDIR : S_ISLNK(st->st_mode) ? -ELOOP : -ESPIPE;
}

static int place_open(const struct place *place, int *out)
{
	KEEL_AUTO_CLOSE int fd = -1;
	struct stat st;
	/* Checked before, because opening a device can have effects, and after, because the name can change. */
	int r = fstatat(place->dir, place->leaf, &st, AT_SYMLINK_NOFOLLOW) ? -errno : regular_check(&st);

	if (r)
		return r;
	fd = openat(place->dir, place->leaf, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC | O_NOFOLLOW);
	r = fd < 0 || fstat(fd, &st) ? -errno : regular_check(&st);
	if (!r)
		*out = keel_take_fd(fd);
	return r;
}

static int names_write(DIR *dir, int fd)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { 0 };
	const struct dirent *entry;

	for (errno = 0; (entry = readdir(dir)); errno = 0)
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			keel_buffer_append(&names, entry->d_name, strlen(entry->d_name) + 1);
	if (errno || names.failed)
		return names.failed ? names.failed : -errno;
	return !names.len || pwrite(fd, names.data, names.len, 0) == (ssize_t)names.len ? 0 : -ENOMEM;
}

static int place_list(const struct place *place, int *out)
{
	KEEL_AUTO_CLOSE int names = memfd_create("names", MFD_CLOEXEC);
	int r = names < 0 ? -errno : directory_open(place->dir, place->leaf, O_RDONLY);
	const int fd = r;
	DIR *dir;

	if (fd < 0)
		return fd;
	dir = fdopendir(fd);
	if (!dir) {
		close(fd);
		return -ENOMEM;
	}
	r = names_write(dir, names);
	closedir(dir);
	if (!r)
		*out = keel_take_fd(names);
	return r;
}

static int place_rename(struct keel_files *files, const struct place *from, const char *name)
{
	KEEL_CLEANUP(place_exit) struct place to = { .dir = -1 };
	const int r = *name ? place_find(files, name, &to) : -EINVAL;

	return r ? r : renameat(from->dir, from->leaf, to.dir, to.leaf) ? -errno : 0;
}

static int place_sync(const struct place *place)
{
	KEEL_AUTO_CLOSE int fd = directory_open(place->dir, place->leaf, O_RDONLY);

	return fd < 0 ? fd : syncfs(fd) ? -errno : 0;
}

static int place_remove(const struct place *place)
{
	if (!unlinkat(place->dir, place->leaf, 0))
		return 0;
	if (errno != EISDIR)
		return -errno;
	return unlinkat(place->dir, place->leaf, AT_REMOVEDIR) ? -errno : 0;
}

static bool name_is_listed(const char *const *patterns, const char *name)
{
	for (; *patterns; patterns++)
		if (!fnmatch(*patterns, name, FNM_PATHNAME))
			return true;
	return false;
}

static bool request_is_listed(const char *const *patterns, const struct files_request *request)
{
	if (!*request->name)
		return request->operation == FILES_MKDIR || request->operation == FILES_SYNC;
	return name_is_listed(patterns, request->name) &&
	       (request->operation != FILES_RENAME || name_is_listed(patterns, request->to));
}

static bool request_is_allowed(const struct keel_files *files, const struct files_request *request)
{
	const bool creates = request->operation == FILES_CREATE || request->operation == FILES_MKDIR;

	if (files->names && !request_is_listed(files->names, request))
		return false;
	if (files->mode == KEEL_FILES_READ || files->mode == KEEL_FILES_READ_UNTRUSTED)
		return request->operation < FILES_CREATE;
	if (request->operation == FILES_REMOVE && files->mode != KEEL_FILES_CREATE)
		return false;
	if (files->mode == KEEL_FILES_CREATE && !files->created)
		return creates && !*request->name;
	return *request->name || (request->operation != FILES_UNLINK && request->operation != FILES_RENAME);
}

static int place_perform(struct keel_files *files, const struct place *place, const struct files_request *request,
			 struct files_reply *reply, int *fd)
{
	const struct timespec times[2] = { { .tv_sec = request->seconds }, { .tv_sec = request->seconds } };

	switch (request->operation) {
	case FILES_OPEN:
		return place_open(place, fd);
	case FILES_STAT:
		return place_stat(place, reply);
	case FILES_LIST:
		return place_list(place, fd);
	case FILES_CREATE:
		*fd = openat(place->dir, place->leaf, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		return *fd < 0 ? -errno : 0;
	case FILES_MKDIR:
		return mkdirat(place->dir, place->leaf, 0700) ? -errno : 0;
	case FILES_UNLINK:
		return unlinkat(place->dir, place->leaf, 0) ? -errno : 0;
	case FILES_RENAME:
		return place_rename(files, place, request->to);
	case FILES_SET_TIME:
		return utimensat(place->dir, place->leaf, times, AT_SYMLINK_NOFOLLOW) ? -errno : 0;
	case FILES_REMOVE:
		return place_remove(place);
	case FILES_SYNC:
		return place_sync(place);
	default:
		return -EOPNOTSUPP;
	}
}

int files_request_perform(struct keel_files *files, const struct files_request *request, struct files_reply *reply,
			  int *fd)
{
	KEEL_CLEANUP(place_exit) struct place place = { .dir = -1, .leaf = "" };
	const bool removes_root = request->operation == FILES_REMOVE && !*request->name;
	int r;

	if (!request_is_allowed(files, request))
		return -EPERM;
	/* A directory is removed through its parent, not through its own descriptor. */
	if (removes_root) {
		keel_close_at(&files->root);
		files->root = -1;
	}
	r = place_find(files, request->name, &place);
	if (!r)
		r = place_perform(files, &place, request, reply, fd);
	/* The path may lead elsewhere by now, so the peer must create a root again, even if the removal has failed. */
	if (removes_root)
		files->created = false;
	else if (!r)
		files->created = true;
	return r;
}
