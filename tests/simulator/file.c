/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Files are real, on tmpfs, with virtual times and a virtual duration of each sync. The shims of tests/fault, which
 * are preloaded above this library, add power cuts and disk errors as they do in real time.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>

#include "tests/simulator/call.h"
#include "tests/simulator/schedule.h"

#define LOCK_RETRY MILLISECOND
#define AMPLE_SPACE (8ull << 30)

void file_touch(int fd)
{
	const struct descriptor *descriptor = descriptor_get(fd);

	if (descriptor->kind == DESCRIPTOR_FILE)
		descriptor->inode->changed = clock_read(CLOCK_REALTIME);
}

static bool path_is_below(const char *path, const char *directory)
{
	return !strncmp(path, directory, strlen(directory));
}

static long boot_id_open(void)
{
	static const char text[] = "00000000-0000-4000-8000-000000000000\n";
	const long fd = KERNEL(memfd_create, "boot_id", MFD_CLOEXEC);

	KERNEL(pwrite64, fd, text, sizeof(text) - 1, 0);
	return fd;
}

long call_open(struct call *call)
{
	const int first = call->number == SYS_openat, flags = INTEGER(first + 1);
	const bool may_create = flags & (O_CREAT | O_TRUNC) || (flags & O_TMPFILE) == O_TMPFILE;
	const char *path = POINTER(first);
	struct stat status = { 0 };
	long fd;

	if (!strcmp(path, "/proc/sys/kernel/random/boot_id"))
		return boot_id_open();
	/* The rest of these file systems describes the real machine. */
	if (path_is_below(path, "/sys/") || (path_is_below(path, "/proc/") && !path_is_below(path, "/proc/self/fd/")))
		return -ENOENT;
	fd = call_pass(call);
	if (fd >= 0 && may_create && !KERNEL(fstat, fd, &status) && !status.st_size)
		file_touch((int)fd);
	return fd;
}

/* A file has one time: that of its last write or utimensat(). A directory keeps the time of its first stat(). */
static struct timespec inode_time(dev_t device, ino_t number)
{
	struct inode *inode = world_inode(device, number, true);

	if (!inode->changed)
		inode->changed = clock_read(CLOCK_REALTIME);
	return timespec_from_time(inode->changed);
}

long call_stat(struct call *call)
{
	struct stat *status = POINTER(call->number == SYS_newfstatat ? 2 : 1);
	const long result = call_pass(call);

	if (result || !world_has_device(status->st_dev))
		return result;
	status->st_atim = status->st_mtim = status->st_ctim = inode_time(status->st_dev, status->st_ino);
	return 0;
}

long call_statx(struct call *call)
{
	struct statx *status = POINTER(4);
	const long result = call_pass(call);
	struct timespec time;
	dev_t device;

	if (result)
		return result;
	device = makedev(status->stx_dev_major, status->stx_dev_minor);
	if (!world_has_device(device))
		return 0;
	time = inode_time(device, status->stx_ino);
	status->stx_mtime = (struct statx_timestamp){ time.tv_sec, (uint32_t)time.tv_nsec };
	status->stx_atime = status->stx_btime = status->stx_ctime = status->stx_mtime;
	return 0;
}

long call_utimensat(struct call *call)
{
	const struct timespec *times = POINTER(2);
	const char *path = POINTER(1);
	struct stat status = { 0 };
	struct inode *inode;
	long result = call_pass(call);

	if (!result)
		result = KERNEL(newfstatat, INTEGER(0), path ? path : "", &status, INTEGER(3) | AT_EMPTY_PATH);
	if (result || !world_has_device(status.st_dev))
		return result;
	inode = world_inode(status.st_dev, status.st_ino, true);
	if (!times || times[1].tv_nsec == UTIME_NOW)
		inode->changed = clock_read(CLOCK_REALTIME);
	else if (times[1].tv_nsec != UTIME_OMIT)
		inode->changed = timespec_to_time(&times[1]);
	return 0;
}

long call_file_change(struct call *call)
{
	file_touch(INTEGER(0));
	return call_pass(call);
}

/*
 * Leaves a hole, unless the test has mounted a disk that it may fill. tmpfs would allocate each page of a segment,
 * which costs as much as the rest of a node's start.
 */
long call_fallocate(struct call *call)
{
	const long mode = INTEGER(1), offset = VALUE(2), length = VALUE(3);
	struct statfs disk = { 0 };
	struct stat status = { 0 };

	if (KERNEL(fstatfs, INTEGER(0), &disk) || disk.f_bavail * disk.f_bsize < AMPLE_SPACE)
		return call_file_change(call);
	if (KERNEL(fstat, INTEGER(0), &status))
		return call_file_change(call);
	if (mode || offset || length <= status.st_size)
		return call_file_change(call);
	file_touch(INTEGER(0));
	return KERNEL(ftruncate, INTEGER(0), length);
}

/* Also sendfile(). */
long call_copy_file_range(struct call *call)
{
	const int target = INTEGER(call->number == SYS_sendfile ? 0 : 2);

	if (descriptor_get(target)->kind != DESCRIPTOR_FILE)
		call_refuse(call, "to a socket or pipe, descriptor", target);
	file_touch(target);
	return call_pass(call);
}

long call_sync(struct call *call)
{
	thread_wait(THREAD_READY, world->now + world_latency(world->tuning.sync_latency));
	return call_pass(call);
}

static long lock_await(struct call *attempt)
{
	long result;

	while ((result = call_pass(attempt)) == -EAGAIN)
		if (thread_wait(THREAD_SLEEPING, world->now + LOCK_RETRY) == WAKE_SIGNAL)
			return -ERESTARTSYS;
	return result;
}

long call_flock(struct call *call)
{
	if (INTEGER(1) & LOCK_NB)
		return call_pass(call);
	return lock_await(&(struct call){ SYS_flock, { { VALUE(0) }, { INTEGER(1) | LOCK_NB } } });
}

long call_fcntl(struct call *call)
{
	if (INTEGER(1) == F_SETFL && !(INTEGER(2) & O_NONBLOCK))
		world->flag_changes++;
	if (INTEGER(1) == F_SETLKW)
		return lock_await(&(struct call){ SYS_fcntl, { { VALUE(0) }, { F_SETLK }, { VALUE(2) } } });
	if (INTEGER(1) == F_OFD_SETLKW)
		return lock_await(&(struct call){ SYS_fcntl, { { VALUE(0) }, { F_OFD_SETLK }, { VALUE(2) } } });
	return call_pass(call);
}

long call_mount(struct call *call)
{
	const long result = call_pass(call);
	struct stat status = { 0 };

	if (!result && !KERNEL(stat, POINTER(1), &status) && !world_has_device(status.st_dev))
		world_device_add(status.st_dev);
	return result;
}
