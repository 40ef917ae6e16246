/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The wrappers of libc for the most frequent system calls, replaced by functions that spare them the signal of trap.c.
 * The effect of a call is the same either way. These functions are not cancellation points.
 */
#include <errno.h>

#include "tests/simulator/call.h"

static long direct_call(struct call *call)
{
	ucontext_t context; /* for signal handlers */
	long result;

	call->context = &context;
	trap_enter(call);
	result = context.uc_mcontext.gregs[REG_RAX];
	if (result >= 0)
		return result;
	errno = (int)-result;
	return -1;
}

/* All arguments are in registers, so one prototype serves. The caller has set only the first 'count' of them. */
#define DIRECT(symbol, number, count) \
	EXPORT long direct_##symbol(long a, long b, long c, long d, long e, long f) __asm__(#symbol); \
	long direct_##symbol(long a, long b, long c, long d, long e, long f) \
	{ \
		struct call call = { SYS_##number, { { a }, { b }, { c }, { d }, { e }, { f } } }; \
\
		for (size_t i = count; i < COUNT(call.argument); i++) \
			call.argument[i].value = 0; \
		return direct_call(&call); \
	}
#define DIRECT_64(symbol, number, count) DIRECT(symbol, number, count) DIRECT(symbol##64, number, count)

DIRECT(close, close, 1)
DIRECT(epoll_ctl, epoll_ctl, 4)
DIRECT(epoll_wait, epoll_wait, 4)
DIRECT(fdatasync, fdatasync, 1)
DIRECT(fsync, fsync, 1)
DIRECT(getpid, getpid, 0)
DIRECT(ioctl, ioctl, 3)
DIRECT(poll, poll, 3)
DIRECT(read, read, 3)
DIRECT(readlink, readlink, 3)
DIRECT(recv, recvfrom, 4)
DIRECT(rename, rename, 2)
DIRECT(send, sendto, 4)
DIRECT(setsockopt, setsockopt, 5)
DIRECT(unlinkat, unlinkat, 3)
DIRECT(write, write, 3)
DIRECT_64(fstat, fstat, 2)
DIRECT_64(fstatat, newfstatat, 4)
DIRECT_64(ftruncate, ftruncate, 2)
DIRECT_64(lseek, lseek, 3)
DIRECT_64(open, open, 3)
DIRECT_64(openat, openat, 4)
DIRECT_64(pread, pread64, 4)
DIRECT_64(pwrite, pwrite64, 4)
DIRECT_64(stat, stat, 2)
