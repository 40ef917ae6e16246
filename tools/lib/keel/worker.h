/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Threads for what would stop a loop: hashing, listings, reads from disk. Each owner of jobs has its own queue, and the
 * queues are served in turn. No owner gets all threads.
 */
#ifndef KEEL_WORKER_H
#define KEEL_WORKER_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tools/lib/keel/post.h"

enum keel_worker_kind {
	KEEL_WORKER_QUICK,   /* waits for a disk for a short time, or calls keel_worker_yield() */
	KEEL_WORKER_SLOW,    /* burns a core for long: never takes all threads */
	KEEL_WORKER_CONTROL, /* the same, for the operator: does not queue behind the slow jobs */
	KEEL_WORKER_KINDS,
};

/* Embedded in the caller's own struct, which lives until done() was called. */
struct keel_worker_job {
	struct keel_worker_job *next;
	void (*run)(struct keel_worker_job *job);  /* on a worker */
	void (*done)(struct keel_worker_job *job); /* on the thread of 'back' */
	struct keel_post_box *back;
	struct keel_post post;
	uint64_t owner; /* such as an account or a client; 0 is the program itself, whose quick jobs have no limit */
};

struct keel_worker_pool;

/* How many threads: what the setting says, 0 = two for each core and at least 4; never less than 2, for slow jobs leave one free. */
size_t keel_worker_pool_size(uint64_t setting, long cores);
/* threads: at least 2. 0 or -errno. */
int keel_worker_pool_new(size_t threads, struct keel_worker_pool **out);
/* The same with a name for the threads (borrowed) other than "worker". */
int keel_worker_pool_new_named(const char *name, size_t threads, struct keel_worker_pool **out);
/* Finishes every job that was submitted, then ends the threads. */
void keel_worker_pool_free(struct keel_worker_pool **pool);
void keel_worker_submit(struct keel_worker_pool *pool, enum keel_worker_kind kind, struct keel_worker_job *job);
/*
 * Enclose a wait for another node. Meanwhile a spare thread takes the worker's place, up to KEEL_WORKER_SPARES_MAX of them.
 * They may nest, and have no effect on a thread that is not a worker.
 */
#define KEEL_WORKER_SPARES_MAX 256
void keel_worker_wait_begin(void);
void keel_worker_wait_end(void);
/*
 * A long job calls this often, while it holds no lock. Once it has run for 2 ms, its thread sleeps until the other
 * queues have had their turn. Returns false if the pool is being freed and the job should give up. Has no effect on a
 * thread that is not a worker.
 */
bool keel_worker_yield(void);
/* Encloses a wait for another process that is too short to be worth a spare thread. No effect on other threads. */
void keel_worker_set_blocked(bool is_blocked);
/*
 * Once a second. Returns true, with its thread, if a job hangs by the rules of stall.h. Its start, each yield and the
 * end of each wait are progress, and it may sleep within a wait or a yield.
 */
bool keel_worker_find_stalled(struct keel_worker_pool *pool, unsigned seconds, pthread_t *thread);
/* Jobs of that kind that wait for their first turn. */
size_t keel_worker_waiting(struct keel_worker_pool *pool, enum keel_worker_kind kind);
/* Turns that jobs have got so far. */
uint64_t keel_worker_taken(struct keel_worker_pool *pool);

#endif
