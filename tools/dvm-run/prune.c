// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/prune.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "jvm-broker/wire/tree.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

#define KEY_MIN 32 /* hexadecimal digits */

static const char *const kind_directories[PRUNE_KINDS] = {
	[PRUNE_LAUNCHES] = "launches",
	[PRUNE_APPLICATIONS] = "applications",
	[PRUNE_ARCHIVES] = "archives",
	[PRUNE_JDKS] = "jdks",
};

struct prune {
	const char *cache;
	time_t cutoff;
	const char *kind, *key;      /* of the entry at hand */
	struct keel_buffer commands; /* of this user's processes; read when first needed */
	bool removed, warned;
};

typedef void prune_visitor(struct prune *prune, const char *path, const char *name);

static char *marker_path(const char *cache, const char *kind, const char *key)
{
	return wire_printf("%s/used/%s/%s", cache, kind, key);
}

/* Creates a missing marker. Returns its descriptor or -errno. */
static int marker_open(const char *path)
{
	const int ret = wire_parents_create(path);
	int fd;

	if (ret)
		return ret;
	fd = open(path, O_RDONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	return fd < 0 ? -errno : fd;
}

/* Returns 0 or -errno; -ENOENT if the entry was removed between the caller's open() and the lock. */
static int marker_lock(int fd, const char *path, int operation, struct stat *status)
{
	struct stat named;

	if (TEMP_FAILURE_RETRY(flock(fd, operation)) || fstat(fd, status) || stat(path, &named))
		return -errno;
	return named.st_ino == status->st_ino ? 0 : -ENOENT;
}

void prune_lock(struct prune_locks *locks, const char *cache, enum prune_kind kind, const char *key)
{
	KEEL_AUTO_FREE char *path = marker_path(cache, kind_directories[kind], key);
	KEEL_AUTO_CLOSE int fd = -1;
	struct stat status;

	assert(locks->n < KEEL_COUNT(locks->fds));
	/* A removal may take the first marker along, but the second is too new for that. */
	for (int attempt = 0; attempt < 2; attempt++) {
		keel_close_at(&fd);
		fd = marker_open(path);
		/* The cache is read-only or full. An entry without a marker counts as just used. */
		if (fd < 0)
			return;
		if (marker_lock(fd, path, LOCK_SH, &status) != -ENOENT)
			break;
	}
	futimens(fd, NULL);
	locks->fds[locks->n++] = keel_take_fd(fd);
}

/* No LOCK_UN: a keeper shares the locks. */
void prune_unlock(struct prune_locks *locks)
{
	while (locks->n) {
		futimens(locks->fds[--locks->n], NULL);
		close(locks->fds[locks->n]);
	}
}

static void prune_warn(struct prune *prune, const char *path, int ret)
{
	const bool read_only = ret == -EROFS;

	if (!ret || ret == -ENOENT || read_only || prune->warned)
		return;
	fprintf(stderr, "dvm-run: cannot prune %s: %s\n", path, strerror(-ret));
	prune->warned = true;
}

static void directory_visit(struct prune *prune, const char *directory, prune_visitor *visit)
{
	DIR *stream = opendir(directory);

	if (!stream) {
		prune_warn(prune, directory, -errno);
		return;
	}
	for (const struct dirent *entry; (entry = readdir(stream));) {
		KEEL_AUTO_FREE char *path = wire_printf("%s/%s", directory, entry->d_name);

		if (*entry->d_name != '.')
			visit(prune, path, entry->d_name);
	}
	closedir(stream);
}

/* The length of the key in a name, or 0 if dvm-run has not created that file. */
static size_t name_key_len(const char *name)
{
	const size_t len = strspn(name, "0123456789abcdef");

	return len >= KEY_MIN && (!name[len] || name[len] == '.') ? len : 0;
}

static void command_read(struct prune *prune, const char *path, const char *name)
{
	KEEL_AUTO_FREE char *file = wire_printf("%s/cmdline", path);
	struct stat status;

	if (*name >= '1' && *name <= '9' && !stat(path, &status) && status.st_uid == geteuid())
		keel_disk_read(AT_FDCWD, file, &prune->commands);
}

/* Finds the JVMs that hold no lock: children that have outlived their dvm-run. */
static bool key_is_in_command(struct prune *prune, const char *key)
{
	const struct keel_buffer *commands = &prune->commands;

	if (!commands->len)
		directory_visit(prune, "/proc", command_read);
	return commands->failed || (commands->len && memmem(commands->data, commands->len, key, strlen(key)));
}

static void file_remove(struct prune *prune, const char *path)
{
	prune_warn(prune, path, keel_disk_remove(path));
}

static void entry_file_remove(struct prune *prune, const char *path, const char *name)
{
	const size_t len = strlen(prune->key);

	if (name_key_len(name) == len && !strncmp(name, prune->key, len))
		file_remove(prune, path);
}

/* The time of an entry from an earlier release starts now. */
static void entry_mark(struct prune *prune, const char *path, const char *name)
{
	KEEL_AUTO_FREE char *key = wire_printf("%.*s", (int)name_key_len(name), name);
	KEEL_AUTO_FREE char *marker = marker_path(prune->cache, prune->kind, key);
	KEEL_AUTO_CLOSE int fd = -1;

	if (!*key || !access(marker, F_OK))
		return;
	fd = marker_open(marker);
	if (fd < 0)
		prune_warn(prune, path, fd);
}

static void entry_prune(struct prune *prune, const char *marker, const char *key)
{
	KEEL_AUTO_FREE char *directory = NULL;
	KEEL_AUTO_CLOSE int fd = -1;
	struct stat status;
	int ret;

	/* The directory may be a symbolic link to one with other files. */
	if (name_key_len(key) != strlen(key))
		return;
	if (lstat(marker, &status) || status.st_mtime >= prune->cutoff)
		return;
	fd = open(marker, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
	ret = fd < 0 ? -errno : marker_lock(fd, marker, LOCK_EX | LOCK_NB, &status);
	if (ret && ret != -EWOULDBLOCK) {
		prune_warn(prune, marker, ret);
		return;
	}
	/* The time is checked again: a JVM may have started and exited before the lock. */
	if (ret || status.st_mtime >= prune->cutoff || key_is_in_command(prune, key)) {
		futimens(fd, NULL);
		return;
	}
	directory = wire_printf("%s/%s", prune->cache, prune->kind);
	prune->key = key;
	directory_visit(prune, directory, entry_file_remove);
	/* Last, so that the next start finishes an interrupted removal. */
	file_remove(prune, marker);
	prune->removed = true;
}

/* A start that loses the race for an object downloads it again. */
static void object_prune(struct prune *prune, const char *path, const char *name)
{
	struct stat status;

	if (name_key_len(name) && !lstat(path, &status) && status.st_nlink == 1)
		file_remove(prune, path);
}

/* A killed dvm-run leaves its list of loaded classes, and a running one needs it only for a minute. */
static void class_list_prune(struct prune *prune, const char *path, const char *name)
{
	static const char prefix[] = "classes.";
	struct stat status;

	if (!strncmp(name, prefix, strlen(prefix)) && !lstat(path, &status) && status.st_mtime < prune->cutoff)
		file_remove(prune, path);
}

void prune_run(const char *cache, int64_t seconds)
{
	struct prune prune = { .cache = cache, .cutoff = time(NULL) - seconds };
	KEEL_AUTO_FREE char *objects = wire_printf("%s/objects", cache);

	assert(seconds > 0);
	for (size_t i = 0; i < PRUNE_KINDS; i++) {
		KEEL_AUTO_FREE char *entries = wire_printf("%s/%s", cache, kind_directories[i]);
		KEEL_AUTO_FREE char *markers = wire_printf("%s/used/%s", cache, kind_directories[i]);

		prune.kind = kind_directories[i];
		directory_visit(&prune, markers, entry_prune);
		directory_visit(&prune, entries, entry_mark);
	}
	if (prune.removed)
		directory_visit(&prune, objects, object_prune);
	directory_visit(&prune, cache, class_list_prune);
	keel_buffer_free(&prune.commands);
}
