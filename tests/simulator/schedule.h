/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The scheduler. Every thread is real, and all but one are parked on a futex. The thread with the earliest due time
 * runs next, and the clock jumps to that time. Random latencies of the wake-ups vary the order.
 */
#pragma once

#include "tests/simulator/world.h"

/* The new thread is due soon. It must call thread_park() before anything else. */
struct thread *thread_alloc(struct process *process);
void thread_free(struct thread *thread);
/* Returns when it is the caller's turn. */
void thread_park(void);

/* Lets other threads run until the deadline, a thread_wake() or, unless state is THREAD_READY, a signal. */
enum wake_cause thread_wait(enum thread_state state, uint64_t deadline);
/* Returns WAKE_EVENT when one of the descriptors may be ready. */
/* schedule_watch() must have been called once for each descriptor. */
enum wake_cause thread_wait_descriptors(const struct pollfd *watched, size_t count, uint64_t deadline);
/* Does nothing if the thread is not waiting. */
void thread_wake(struct thread *thread, enum wake_cause cause);
/* Brings the deadline of a waiting thread forward. */
void thread_hasten(struct thread *thread, uint64_t deadline);
/* Wakes up to count waiters of a futex; returns their number. */
int thread_wake_futex(const struct process *process, uintptr_t futex, uint32_t bits, int count);

/* Charges the caller for a call, and may preempt it. */
void schedule_step(void);
void schedule_watch(int fd);
/* Hands the turn to process 1. The caller must then exit or park. */
void schedule_leave(void);
