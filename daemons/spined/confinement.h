/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What a process that reads a stranger's object may still do: load BPF programs and maps of its own, and answer by one socket. It attaches, pins, finds and
 * opens nothing, but for the kernel's type information and options; any other system call is not run, and raises SIGSYS.
 */
#ifndef SPINED_CONFINEMENT_H
#define SPINED_CONFINEMENT_H

#include "tools/lib/keel/buffer.h"

/* For good, of this process, which has one thread and is root's. 0, or -errno with error: the process is in between and must end. */
int confine(struct keel_buffer *error);

/*
 * After confine(), for good: programs are verified as a stranger's from now on. They cannot read what others left on the stack, learn the kernel's addresses, or
 * reach its memory by speculation. No module's functions can be looked up any more. 0 or -errno.
 */
int confine_distrust(void);
/* The same for a while, until it is called with false. 0 or -errno. */
int confine_suspend_trust(bool suspend);

/* The name of a system call, or "unknown". Async-signal-safe. */
const char *confine_name_call(int number);

#endif
