// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A preloaded library that fails reads of certain blocks with EIO, until a write starts at or covers them, as a disk
 * replaces a bad sector. OSNC_BAD_BLOCKS names a file that holds a struct table, which osnc.damage changes meanwhile.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#define BLOCK 4096
#define BLOCKS_MAX 255

struct table {
	_Atomic uint64_t count, failed_reads;
	struct block {
		_Atomic uint64_t inode; /* 0 once it is rewritten */
		uint64_t offset;
	} blocks[BLOCKS_MAX];
};

static struct table *table;
static dev_t device;
static typeof(read) *next_read;
static typeof(pread) *next_pread;
static typeof(preadv2) *next_preadv2;
static typeof(pwrite) *next_pwrite;

/* The constructors of other libraries read files before this one has run. */
__attribute__((constructor)) static void shim_init(void)
{
	const char *path = getenv("OSNC_BAD_BLOCKS");
	struct stat st;
	int fd;

	if (table)
		return;
	fd = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
	table = mmap(NULL, sizeof(*table), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (table == MAP_FAILED || fstat(fd, &st)) {
		perror("bad_blocks.so: OSNC_BAD_BLOCKS");
		abort();
	}
	device = st.st_dev;
	next_read = dlsym(RTLD_NEXT, "read");
	next_pread = dlsym(RTLD_NEXT, "pread");
	next_preadv2 = dlsym(RTLD_NEXT, "preadv2");
	next_pwrite = dlsym(RTLD_NEXT, "pwrite");
	close(fd);
}

/* Returns 0 for a file without bad blocks. */
static uint64_t inode_of(int fd)
{
	struct stat st;

	shim_init();
	if (!table->count || fstat(fd, &st) || !S_ISREG(st.st_mode) || st.st_dev != device)
		return 0;
	return st.st_ino;
}

/* As the kernel does, shortens a read to the bytes before a bad block. Returns false if it starts in one. */
static bool read_limit(int fd, off_t offset, size_t *size)
{
	const uint64_t inode = inode_of(fd);
	const uint64_t start = inode && offset < 0 ? (uint64_t)lseek(fd, 0, SEEK_CUR) : (uint64_t)offset;

	for (const struct block *block = table->blocks; inode && block < table->blocks + table->count; block++) {
		if (block->inode != inode || block->offset + BLOCK <= start || block->offset >= start + *size)
			continue;
		if (block->offset <= start) {
			table->failed_reads++;
			errno = EIO;
			return false;
		}
		*size = block->offset - start;
	}
	return true;
}

ssize_t read(int fd, void *data, size_t size)
{
	return read_limit(fd, -1, &size) ? next_read(fd, data, size) : -1;
}

ssize_t pread(int fd, void *data, size_t size, off_t offset)
{
	return read_limit(fd, offset, &size) ? next_pread(fd, data, size, offset) : -1;
}

ssize_t preadv2(int fd, const struct iovec *vector, int count, off_t offset, int flags)
{
	struct iovec first;

	if (count != 1)
		return next_preadv2(fd, vector, count, offset, flags);
	first = *vector;
	return read_limit(fd, offset, &first.iov_len) ? next_preadv2(fd, &first, 1, offset, flags) : -1;
}

ssize_t pwrite(int fd, const void *data, size_t size, off_t offset)
{
	const uint64_t inode = inode_of(fd), start = (uint64_t)offset;

	for (struct block *block = table->blocks; inode && block < table->blocks + table->count; block++)
		if (block->inode == inode && block->offset >= start && block->offset < start + size)
			block->inode = 0;
	return next_pwrite(fd, data, size, offset);
}
