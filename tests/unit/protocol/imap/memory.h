/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The allocator under a test (link with --wrap=realloc,--wrap=free): it fails on demand, always moves, counts what is not given back, and looks
 * for "sesame" and "c2VzYW1l" in what is: passwords of the scripts have it.
 */
#ifndef TESTS_UNIT_PROTOCOL_IMAP_MEMORY_H
#define TESTS_UNIT_PROTOCOL_IMAP_MEMORY_H

extern long memory_left;        /* allocations that succeed; -1: all */
extern long memory_live;        /* blocks of the engine that were not given back */
extern const char *memory_leak; /* a secret in memory that was given back */

void __real_free(void *p);

#endif
