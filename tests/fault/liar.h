/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The interfaces of the I/O shim, liar.c: the orders of a test, and the calls that it intercepts. */
#ifndef TESTS_FAULT_LIAR_H
#define TESTS_FAULT_LIAR_H

#include <stdint.h>

enum lie {
	LIE_NONE,
	LIE_NOSYNC, /* fsync and fdatasync do nothing and say yes */
	LIE_DROP,   /* every lie_every-th write does nothing and says yes */
	LIE_FLIP,   /* every lie_every-th write has one bit wrong */
};

/* tests/fault/powerloss knows the offsets. */
struct orders {
	uint32_t kill_in;    /* steps to SIGKILL; 0 = never */
	uint32_t eio_syncs;  /* that many next syncs of files fail, and what they were to make durable is not */
	uint32_t eio_writes; /* that many next writes fail */
	uint32_t enospc;     /* while nonzero nothing can be allocated */
	uint32_t lie, lie_every;
	/* counts */
	uint32_t steps, syncs, writes, lies, eios, enospcs;
};

/* X(result, name, parameters): the calls of libc that are stood in for. */
#define CALLS(X) \
	X(int, openat, (int, const char *, int, ...)) \
	X(int, close, (int)) \
	X(ssize_t, pwrite, (int, const void *, size_t, off_t)) \
	X(ssize_t, pwritev, (int, const struct iovec *, int, off_t)) \
	X(ssize_t, write, (int, const void *, size_t)) \
	X(ssize_t, copy_file_range, (int, off_t *, int, off_t *, size_t, unsigned)) \
	X(int, ftruncate, (int, off_t)) \
	X(int, fallocate, (int, int, off_t, off_t)) \
	X(int, posix_fallocate, (int, off_t, off_t)) \
	X(int, fsync, (int)) \
	X(int, fdatasync, (int)) \
	X(int, renameat, (int, const char *, int, const char *)) \
	X(int, unlinkat, (int, const char *, int))

#endif
