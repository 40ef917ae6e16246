// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/heap.h"

#include <malloc.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/queue.h>

#define TRIM_PERIOD_TICKS 20 /* a page that is needed again costs a fault */
/* LMDB callocs this much for each store; see keel_heap_gaps_fill(). */
#define MMAP_THRESHOLD (2 << 20)
/* The free end that each arena may keep between two trims. malloc_trim() does not shorten that of a thread's. */
#define TRIM_THRESHOLD (2 * MMAP_THRESHOLD)
#define TRIM_TRIGGER_SIZE (64 << 10) /* glibc shortens an arena only when a block of this size is freed */
#define ARENA_EXCESS_MAX 64          /* of a block's usable size; a mapped block's excess is nearly a page */
#define ANCHOR_SIZE 16

/* A block in a thread's arena. realloc() works in the arena of its block, whichever thread calls it. */
struct keel_heap_anchor {
	LIST_ENTRY(keel_heap_anchor) link;
	void *block;
	atomic_bool has_thread;
};

static bool is_threshold_fixed;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* of the anchors and the threshold */
static LIST_HEAD(, keel_heap_anchor) anchors = LIST_HEAD_INITIALIZER(anchors);

void keel_heap_init(void)
{
	/* A kernel that refuses this only costs memory. */
	prctl(PR_SET_THP_DISABLE, 1ul, 0ul, 0ul, 0ul);
#ifdef __GLIBC__
	is_threshold_fixed = mallopt(M_MMAP_THRESHOLD, MMAP_THRESHOLD);
	mallopt(M_TRIM_THRESHOLD, TRIM_THRESHOLD);
#endif
}

struct keel_heap_anchor *keel_heap_thread_begin(void)
{
	struct keel_heap_anchor *anchor = is_threshold_fixed ? malloc(sizeof(*anchor)) : NULL;

	if (!anchor)
		return NULL;
	*anchor = (struct keel_heap_anchor){ .block = malloc(ANCHOR_SIZE), .has_thread = true };
	pthread_mutex_lock(&lock);
	LIST_INSERT_HEAD(&anchors, anchor, link);
	pthread_mutex_unlock(&lock);
	return anchor;
}

void keel_heap_thread_end(struct keel_heap_anchor *anchor)
{
	if (anchor)
		anchor->has_thread = false;
}

#ifdef __GLIBC__ /* musl lacks these calls */
static void anchor_resize(struct keel_heap_anchor *anchor, size_t size)
{
	anchor->block = realloc(anchor->block, size) ?: anchor->block;
}

static void arenas_shorten(void)
{
	pthread_mutex_lock(&lock);
	mallopt(M_TRIM_THRESHOLD, 0);
	for (struct keel_heap_anchor *anchor = LIST_FIRST(&anchors), *next; anchor; anchor = next) {
		const bool has_thread = anchor->has_thread;

		next = LIST_NEXT(anchor, link);
		anchor_resize(anchor, 2 * TRIM_TRIGGER_SIZE);
		anchor_resize(anchor, ANCHOR_SIZE);
		if (has_thread)
			continue;
		LIST_REMOVE(anchor, link);
		free(anchor->block);
		free(anchor);
	}
	mallopt(M_TRIM_THRESHOLD, TRIM_THRESHOLD);
	pthread_mutex_unlock(&lock);
}
#endif

void keel_heap_trim(void)
{
#ifdef __GLIBC__
	if (is_threshold_fixed)
		arenas_shorten();
	malloc_trim(0);
#endif
}

/*
 * glibc initializes its allocator at the first use, without a lock. If a sanitizer has replaced malloc(), that use
 * would be a trim, which several threads may start at once.
 */
__attribute__((constructor)) static void allocator_init(void)
{
	keel_heap_trim();
}

void keel_heap_tick(void)
{
	static unsigned ticks;

	if (++ticks < TRIM_PERIOD_TICKS)
		return;
	ticks = 0;
	keel_heap_trim();
}

/* A sanitizer's blocks have no excess. */
static bool block_is_in_arena(void *block)
{
	const size_t size = malloc_usable_size(block);

	return size > MMAP_THRESHOLD && size <= MMAP_THRESHOLD + ARENA_EXCESS_MAX;
}

void keel_heap_gaps_fill(struct keel_heap_gaps *gaps)
{
	gaps->count = 0;
	/* glibc's own threshold soon exceeds the blocks' size, so each block would enlarge the arena. */
	if (!is_threshold_fixed)
		return;
	keel_heap_trim();
	while (gaps->count < KEEL_HEAP_GAPS_MAX) {
		void *block = malloc(MMAP_THRESHOLD);

		/* The caller needs the rest of the address space. */
		if (!block) {
			keel_heap_gaps_free(gaps);
			return;
		}
		gaps->blocks[gaps->count++] = block;
		if (!block_is_in_arena(block))
			return;
	}
}

void keel_heap_gaps_free(struct keel_heap_gaps *gaps)
{
	while (gaps->count)
		free(gaps->blocks[--gaps->count]);
}
