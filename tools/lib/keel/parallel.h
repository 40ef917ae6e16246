/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A loop whose iterations wait side by side, for example for other nodes. */
#ifndef KEEL_PARALLEL_H
#define KEEL_PARALLEL_H

#include <stddef.h>

#define KEEL_PARALLEL_THREADS_MAX 32

/*
 * Calls run() for each index below n, on the caller's thread and on up to 'threads' more, which get the name. A result
 * other than 0 ends the loop and is returned; all lower indexes have run by then.
 */
int keel_parallel_for(const char *name, size_t threads, size_t n, int (*run)(void *arg, size_t i), void *arg);

#endif
