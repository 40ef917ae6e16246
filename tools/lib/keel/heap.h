/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * glibc gives the threads up to eight arenas for each core, and returns only the free end of each to the kernel. Left
 * alone, a daemon's resident memory therefore creeps for hours towards the sum of all arenas' peaks.
 */
#ifndef KEEL_HEAP_H
#define KEEL_HEAP_H

/*
 * At the start. Fixes the thresholds that glibc would raise to the largest block ever freed, up to 64 MiB an arena.
 * Also turns off transparent huge pages, with which one used byte makes 2 MiB of a sparse block resident.
 */
void keel_heap_init(void);
/* Returns the free pages of all arenas to the kernel. From any thread. */
void keel_heap_trim(void);
/* Once a second, from one thread. Every few calls trim the heap. */
void keel_heap_tick(void);
/* A thread's first and last step. They let a trim reach the free end of its arena, also once after it has ended. */
struct keel_heap_anchor *keel_heap_thread_begin(void);
void keel_heap_thread_end(struct keel_heap_anchor *anchor);

#define KEEL_HEAP_GAPS_MAX 256

struct keel_heap_gaps {
	void *blocks[KEEL_HEAP_GAPS_MAX];
	unsigned count;
};

/*
 * glibc maps a block of 2 MiB or more only if no free gap of the thread's arena fits it. calloc() must clear a gap,
 * which makes all of it resident, while a mapped block costs only the pages in use. Between these two calls the gaps
 * are occupied, so that such a calloc() of a library gets a mapped block. The fill also trims the heap, so that
 * the library's smaller reserves do not lie on resident pages. Without keel_heap_init(), they do nothing.
 */
void keel_heap_gaps_fill(struct keel_heap_gaps *gaps);
void keel_heap_gaps_free(struct keel_heap_gaps *gaps);

#endif
