// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A preloaded library that delays syncs and writes. OSNC_DISK_DELAYS names a file that holds a struct delays, which
 * osnc.fault.machine changes while the process runs. A waiting call follows the change, so a stall can end.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define STEP_MS 10u

struct delays {
	_Atomic uint32_t sync_ms;
	_Atomic uint32_t write_ms;
	_Atomic uint32_t job_ms;      /* of a statvfs() in a background job, and of an fstatfs() in a command */
	_Atomic uint32_t job_read_ms; /* of a pread() in a background job */
};

static struct delays *delays;
static typeof(fsync) *next_fsync;
static typeof(fdatasync) *next_fdatasync;
static typeof(pwrite) *next_pwrite;
static typeof(pwritev) *next_pwritev;
static typeof(statvfs) *next_statvfs;
static typeof(fstatfs) *next_fstatfs;
static typeof(pread) *next_pread;

__attribute__((constructor)) static void shim_init(void)
{
	const char *path = getenv("OSNC_DISK_DELAYS");
	const int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;

	delays = mmap(NULL, sizeof(*delays), PROT_READ, MAP_SHARED, fd, 0);
	if (delays == MAP_FAILED) {
		perror("slow_disk.so: OSNC_DISK_DELAYS");
		abort();
	}
	next_fsync = dlsym(RTLD_NEXT, "fsync");
	next_fdatasync = dlsym(RTLD_NEXT, "fdatasync");
	next_pwrite = dlsym(RTLD_NEXT, "pwrite");
	next_pwritev = dlsym(RTLD_NEXT, "pwritev");
	next_statvfs = dlsym(RTLD_NEXT, "statvfs");
	next_fstatfs = dlsym(RTLD_NEXT, "fstatfs");
	next_pread = dlsym(RTLD_NEXT, "pread");
	close(fd);
}

static void delay_wait(const _Atomic uint32_t *delay_ms)
{
	for (uint64_t waited_ms = 0; waited_ms < *delay_ms; waited_ms += STEP_MS)
		usleep(STEP_MS * 1000);
}

int fsync(int fd)
{
	delay_wait(&delays->sync_ms);
	return next_fsync(fd);
}

int fdatasync(int fd)
{
	delay_wait(&delays->sync_ms);
	return next_fdatasync(fd);
}

ssize_t pwrite(int fd, const void *data, size_t size, off_t offset)
{
	delay_wait(&delays->write_ms);
	return next_pwrite(fd, data, size, offset);
}

ssize_t pwritev(int fd, const struct iovec *vector, int count, off_t offset)
{
	delay_wait(&delays->write_ms);
	return next_pwritev(fd, vector, count, offset);
}

static void thread_wait(const char *name, const _Atomic uint32_t *delay_ms)
{
	char thread[16] = "";

	if (*delay_ms && !prctl(PR_GET_NAME, thread) && !strncmp(thread, name, strlen(name)))
		delay_wait(delay_ms);
}

int statvfs(const char *path, struct statvfs *out)
{
	thread_wait("jobs", &delays->job_ms);
	return next_statvfs(path, out);
}

int fstatfs(int fd, struct statfs *out)
{
	thread_wait("admin", &delays->job_ms);
	return next_fstatfs(fd, out);
}

/* The constructor of another preloaded library may read before this one's has run. */
ssize_t pread(int fd, void *data, size_t size, off_t offset)
{
	if (!next_pread)
		return syscall(SYS_pread64, fd, data, size, offset);
	thread_wait("jobs", &delays->job_read_ms);
	return next_pread(fd, data, size, offset);
}
