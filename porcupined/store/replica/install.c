// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Installing a snapshot. It is staged in restore.tmp/ and committed by renaming that to restore/. From then on every
 * start repeats the switch until it is complete, so a crash leaves either the old store or the new one.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/store/backup/snapshot.h"
#include "porcupined/store/free_space.h"
#include "porcupined/store/index/life.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

#define STAGING "restore.tmp"
#define COMMITTED "restore"
#define PREVIOUS "previous"
#define DISCARD "discard" /* in restore/: the previous files are deleted, not kept */

struct store_install {
	struct store *store; /* NULL: no process has the store open */
	const char *path;
	const struct store_snapshot *snapshot;
	int dir, lock, staging;
	struct keel_buffer listed; /* struct manifest_entry */
	bool committed;
};

int subdirectory_remove(const char *store_path, const char *name)
{
	char path[PATH_MAX];

	if (snprintf(path, sizeof(path), "%s/%s", store_path, name) >= (int)sizeof(path))
		return -ENAMETOOLONG;
	return keel_disk_remove(path);
}

int directory_make(int at, const char *name)
{
	int fd;

	if (mkdirat(at, name, 0700) && errno != EEXIST)
		return -errno;
	fd = openat(at, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

/* Moves a name durably from one directory to another. An absent name needs no move. */
static int name_move(int from, int to, const char *name)
{
	if (renameat(from, name, to, name))
		return errno == ENOENT ? 0 : -errno;
	return fsync(to) || fsync(from) ? -errno : 0;
}

static int index_invalidate(int dir)
{
	KEEL_AUTO_CLOSE int index = openat(dir, "index", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (index < 0 || unlinkat(index, LIFE_FILE, 0))
		return errno == ENOENT ? 0 : -errno;
	return fsync(index) ? -errno : 0;
}

/* Gives the previous store its final name, or drops its directory if there was none. */
static int previous_publish(int dir, int committed)
{
	const time_t now = time(NULL);
	char stamp[32], name[64];
	struct tm tm;

	if (!unlinkat(committed, PREVIOUS, AT_REMOVEDIR))
		return 0;
	strftime(stamp, sizeof(stamp), "%Y%m%dT%H%M%SZ", gmtime_r(&now, &tm));
	snprintf(name, sizeof(name), "replaced-%s", stamp);
	for (unsigned i = 2; !faccessat(dir, name, F_OK, 0); i++)
		snprintf(name, sizeof(name), "replaced-%s-%u", stamp, i);
	if (renameat(committed, PREVIOUS, dir, name) || fsync(dir))
		return -errno;
	keel_log(KEEL_LOG_WARNING, "store: restored; the previous store is kept until you remove it", "directory", name,
		 NULL);
	return 0;
}

static int previous_discard(const char *path, int committed)
{
	const int r = subdirectory_remove(path, COMMITTED "/" PREVIOUS);

	return r ? r : fsync(committed) || unlinkat(committed, DISCARD, 0) ? -errno : 0;
}

static int install_switch(int dir, const char *path, int committed)
{
	static const char *const names[] = { "log", MANIFEST_FILE, "STORE" };
	KEEL_AUTO_CLOSE int previous = directory_make(committed, PREVIOUS);
	int r = previous < 0 ? previous : fsync(committed) ? -errno : index_invalidate(dir);

	if (!r)
		r = name_move(dir, previous, "quarantine");
	for (size_t i = 0; !r && i < KEEL_COUNT(names); i++) {
		if (faccessat(committed, names[i], F_OK, 0)) {
			r = errno == ENOENT ? 0 : -errno; /* an earlier start has moved it */
			continue;
		}
		r = name_move(dir, previous, names[i]);
		if (!r)
			r = name_move(committed, dir, names[i]);
	}
	if (!r)
		r = faccessat(committed, DISCARD, F_OK, 0) ? previous_publish(dir, committed)
							   : previous_discard(path, committed);
	return r ? r : unlinkat(dir, COMMITTED, AT_REMOVEDIR) || fsync(dir) ? -errno : 0;
}

int install_complete(int dir, const char *path, struct keel_buffer *error)
{
	KEEL_AUTO_CLOSE int committed = openat(dir, COMMITTED, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const int r = committed >= 0 ? install_switch(dir, path, committed) : errno == ENOENT ? 0 : -errno;

	subdirectory_remove(path, STAGING); /* left by an interrupted restore; it only wastes space */
	if (r)
		keel_buffer_printf(error, "cannot complete the restore in %s/" COMMITTED ": %s", path, strerror(-r));
	return r;
}

static int install_lock(struct store_install *install, struct keel_buffer *error)
{
	int r;

	install->dir = directory_make(AT_FDCWD, install->path);
	if (install->dir < 0)
		return install->dir;
	if (replica_is_member(install->dir)) {
		keel_buffer_printf(error,
				   "cannot restore into %s: the node is a member of a cluster; restore into an empty "
				   "directory, start a node there and run porcupinectl cluster init",
				   install->path);
		return -EPERM;
	}
	if (install->store && !faccessat(install->dir, COMMITTED, F_OK, 0)) {
		keel_buffer_puts(error, "an earlier restore is waiting for the node's restart");
		return -EBUSY;
	}
	if (install->store)
		return 0;
	r = store_lock_take(install->dir, install->path, &install->lock, error);
	return r ? r : install_complete(install->dir, install->path, error);
}

static int install_prepare(struct store_install *install, struct keel_buffer *error)
{
	const struct store_margin margin = { .reserve = install->store ? install->store->config.reserve : 0 };
	struct free_space space;
	uint64_t missing;

	free_space_init(&space, install->dir, &margin);
	missing = free_space_missing(&space, install->snapshot->size);
	if (missing) {
		keel_buffer_printf(error, "cannot restore into %s: ", install->path);
		free_space_explain(&space, missing, false, error);
		return -ENOSPC;
	}
	if (mkdirat(install->dir, STAGING, 0700)) {
		if (errno != EEXIST)
			return -errno;
		keel_buffer_puts(error, "another restore is running");
		return -EBUSY;
	}
	install->staging = directory_make(install->dir, STAGING);
	if (install->staging < 0)
		return install->staging;
	return mkdirat(install->staging, "log", 0700) ? -errno : 0;
}

int store_install_begin(struct store *store, const char *path, const struct store_snapshot *snapshot,
			struct keel_buffer *error, struct store_install **out)
{
	struct store_install *install = malloc(sizeof(*install));
	int r;

	if (!install)
		return -ENOMEM;
	*install = (struct store_install){ .store = store,
					   .path = store ? store->path : path,
					   .snapshot = snapshot,
					   .dir = -1,
					   .lock = -1,
					   .staging = -1 };
	if (snapshot->incompat & FEATURE_RANGE) {
		keel_buffer_puts(error, "cannot restore: the backup holds only one shard of a cluster's mail");
		r = -EREMOTE;
	} else {
		r = install_lock(install, error);
	}
	if (!r)
		r = install_prepare(install, error);
	if (r && !error->len)
		keel_buffer_printf(error, "cannot restore into %s: %s", install->path, strerror(-r));
	if (r)
		store_install_free(&install);
	*out = install;
	return r;
}

int store_install_add(struct store_install *install, const struct store_snapshot_segment *segment, int fd,
		      struct store_snapshot_progress *progress)
{
	const struct manifest_entry entry = { segment->id, segment->end };
	KEEL_AUTO_CLOSE int to = -1;
	char name[32];
	uint32_t crc;
	int header, r;

	snprintf(name, sizeof(name), "log/%016" PRIx64 ".seg", segment->id);
	to = openat(install->staging, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (to < 0)
		return -errno;
	r = snapshot_transfer(fd, to, segment->size, &crc, progress);
	if (!r && crc != segment->crc)
		r = -EBADMSG;
	if (r && r != -EBADMSG)
		return r;
	/* Even with the right checksum: the segment may have been damaged before it was copied. */
	header = segment_file_check(to, segment->id, &install->snapshot->uuid);
	if (header == -EBADMSG && unlinkat(install->staging, name, 0))
		return -errno;
	if (header)
		return header;
	return r ? r : keel_buffer_append(&install->listed, &entry, sizeof(entry));
}

int store_install_merge(struct store_install *install, const struct store_merge *merge)
{
	struct segment_table table = { .dir = directory_make(install->staging, "log"),
				       .uuid = install->snapshot->uuid,
				       .lock = PTHREAD_MUTEX_INITIALIZER,
				       .next_id = 1 };
	const int r = table.dir < 0 ? table.dir : merge_run(merge, &table, &install->listed);

	segment_table_close(&table);
	return r;
}

int staging_finish(int staging, const struct store_snapshot *snapshot, const struct keel_buffer *listed,
		   unsigned incompat, bool renew)
{
	KEEL_AUTO_CLOSE int log = directory_make(staging, "log");
	int r = log < 0 ? log : fsync(log) ? -errno : 0;

	if (!r)
		r = manifest_write(staging, (const void *)listed->data, listed->len / sizeof(struct manifest_entry),
				   NULL, renew);
	return r ? r : store_identity_write(staging, &snapshot->uuid, snapshot->node, snapshot->compat, incompat);
}

int store_install_commit(struct store_install *install, bool renew)
{
	int r = staging_finish(install->staging, install->snapshot, &install->listed,
			       install->snapshot->incompat & ~FEATURES_CLUSTER, renew);

	if (!r && renameat(install->dir, STAGING, install->dir, COMMITTED))
		r = -errno;
	if (r)
		return r;
	install->committed = true;
	/* Mail accepted from now on would end up in the replaced store. */
	if (install->store)
		atomic_store(&install->store->writable, -EROFS);
	return fsync(install->dir) ? -errno : 0;
}

int parent_sync(int dir)
{
	KEEL_AUTO_CLOSE int parent = openat(dir, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	/* A parent that the process cannot read is the operator's, and so is the directory's name in it. */
	return parent < 0 ? (errno == EACCES ? 0 : -errno) : fsync(parent) ? -errno : 0;
}

static int received_commit(int dir, const char *directory)
{
	KEEL_AUTO_CLOSE int received = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	KEEL_AUTO_CLOSE int parent = -1, mark = -1;

	/* STORE is written last. */
	if (received < 0 || faccessat(received, "STORE", F_OK, 0))
		return -errno;
	parent = openat(received, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (parent >= 0)
		mark = openat(received, DISCARD, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (mark < 0 || fsync(received) || renameat(AT_FDCWD, directory, dir, COMMITTED))
		return -errno;
	return fsync(dir) || fsync(parent) ? -errno : 0;
}

int store_snapshot_adopt(const char *path, const char *directory, struct keel_buffer *error)
{
	KEEL_AUTO_CLOSE int dir = directory_make(AT_FDCWD, path), lock = -1;
	int r = dir < 0 ? dir : store_lock_take(dir, path, &lock, error);

	if (!r)
		r = install_complete(dir, path, error);
	if (!r)
		r = parent_sync(dir); /* the directory may be new */
	if (!r)
		r = received_commit(dir, directory);
	if (r && !error->len)
		keel_buffer_printf(error, "cannot install the snapshot %s in %s: %s", directory, path, strerror(-r));
	return r;
}

int store_erase(const char *path)
{
	static const char *const names[] = { STAGING,           "log",          "index",     "quarantine",
					     MANIFEST_FILE,     "MANIFEST.tmp", "STORE.tmp", STORE_SPLIT_FILE,
					     STORE_SPLIT_INDEX, "lock" };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	KEEL_AUTO_CLOSE int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC), lock = -1;
	int r;

	if (dir < 0)
		return errno == ENOENT ? 0 : -errno;
	r = store_lock_take(dir, path, &lock, &error);
	if (!r)
		r = subdirectory_remove(path, STAGING);
	if (r)
		return r;
	/* From here on no start takes the remains for a store. */
	if ((unlinkat(dir, "STORE", 0) && errno != ENOENT) || fsync(dir) ||
	    (renameat(dir, COMMITTED, dir, STAGING) && errno != ENOENT) || fsync(dir))
		return -errno;
	for (size_t i = 0; !r && i < KEEL_COUNT(names); i++)
		r = subdirectory_remove(path, names[i]);
	return r ? r : fsync(dir) ? -errno : 0;
}

void store_install_free(struct store_install **at)
{
	struct store_install *install = keel_take(*at);

	if (!install)
		return;
	if (install->staging >= 0 && !install->committed)
		subdirectory_remove(install->path, STAGING);
	keel_close_at(&install->staging);
	keel_close_at(&install->lock);
	keel_close_at(&install->dir);
	keel_buffer_free(&install->listed);
	free(install);
}
