// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A preloaded library that counts the allocated bytes by the size of each block, for time_warp.c to report. mallinfo2()
 * cannot: glibc takes a large block from an arena whenever one has room, and buffers would hide a slow leak there.
 */
#include <errno.h>
#include <malloc.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>

#define LARGE_MIN 32768

void *glibc_malloc(size_t size) __asm__("__libc_malloc");
void *glibc_calloc(size_t count, size_t size) __asm__("__libc_calloc");
void *glibc_realloc(void *block, size_t size) __asm__("__libc_realloc");
void *glibc_memalign(size_t alignment, size_t size) __asm__("__libc_memalign");
void glibc_free(void *block) __asm__("__libc_free");

_Atomic int64_t heap_count_small, heap_count_large;

static void size_count(size_t size, int sign)
{
	atomic_fetch_add(size < LARGE_MIN ? &heap_count_small : &heap_count_large, sign * (int64_t)size);
}

static void *block_count(void *block)
{
	size_count(malloc_usable_size(block), 1);
	return block;
}

void *malloc(size_t size)
{
	return block_count(glibc_malloc(size));
}

void *calloc(size_t count, size_t size)
{
	return block_count(glibc_calloc(count, size));
}

void *realloc(void *block, size_t size)
{
	const size_t old_size = malloc_usable_size(block);
	void *moved = glibc_realloc(block, size);

	/* A size of 0 frees the block. */
	if (moved || !size)
		size_count(old_size, -1);
	return block_count(moved);
}

void *memalign(size_t alignment, size_t size)
{
	return block_count(glibc_memalign(alignment, size));
}

void *aligned_alloc(size_t alignment, size_t size)
{
	return memalign(alignment, size);
}

int posix_memalign(void **block, size_t alignment, size_t size)
{
	*block = memalign(alignment, size);
	return *block ? 0 : ENOMEM;
}

void free(void *block)
{
	size_count(malloc_usable_size(block), -1);
	glibc_free(block);
}
