/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/simulator/schedule.h"

#include <errno.h>
#include <inttypes.h>
#include <linux/futex.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/epoll.h>

#define STEP_COST MICROSECOND
#define SLICE_STEPS 200 /* after which a thread that never blocks is preempted */

static __thread unsigned int slice_used;

static uint64_t *thread_due(const struct thread *thread)
{
	return &world->due[thread - world->threads];
}

static uint64_t thread_latency(const struct thread *thread)
{
	/* Process 1 takes the network's latency to wake up, so that one turn of it can relay many segments. */
	if (thread == INIT_THREAD)
		return world_latency(world->tuning.network_latency);
	return world_latency(world->tuning.wake_latency) + world_random_below(thread->starvation);
}

struct thread *thread_alloc(struct process *process)
{
	struct thread *thread = world->threads;

	while (thread < world->threads + world->thread_count && thread->state != THREAD_FREE)
		thread++;
	if (thread == world->threads + THREADS_MAX)
		world_fail("more than %d threads", THREADS_MAX);
	if (thread == world->threads + world->thread_count)
		world->thread_count++;
	*thread = (struct thread){ .state = THREAD_READY, .process = process };
	if (self) {
		thread->host = self->host;
		thread->blocked = self->blocked;
	}
	*thread_due(thread) = world->now + thread_latency(thread);
	return thread;
}

void thread_free(struct thread *thread)
{
	thread->state = THREAD_FREE;
	thread->process = NULL;
	*thread_due(thread) = NEVER;
	while (world->threads[world->thread_count - 1].state == THREAD_FREE)
		world->thread_count--;
}

void thread_park(void)
{
	while (!atomic_exchange(&self->turn, 0))
		KERNEL(futex, &self->turn, FUTEX_WAIT, 0);
}

static void thread_run(struct thread *thread)
{
	thread->state = THREAD_READY;
	*thread_due(thread) = NEVER;
	world->running = thread;
	atomic_store(&thread->turn, 1);
	if (thread != self)
		KERNEL(futex, &thread->turn, FUTEX_WAKE, 1);
}

void thread_hasten(struct thread *thread, uint64_t deadline)
{
	*thread_due(thread) = time_min(*thread_due(thread), deadline);
}

void thread_wake(struct thread *thread, enum wake_cause cause)
{
	if (thread->state == THREAD_READY || thread->state == THREAD_FREE)
		return;
	thread->state = THREAD_READY;
	thread->cause = cause;
	thread_hasten(thread, world->now + thread_latency(thread));
}

int thread_wake_futex(const struct process *process, uintptr_t futex, uint32_t bits, int count)
{
	const unsigned int total = world->thread_count;
	unsigned int at = (unsigned int)world_random_below(total);
	int woken = 0;

	for (unsigned int i = 0; i < total && woken < count; i++) {
		struct thread *thread = &world->threads[at];

		at = at + 1 == total ? 0 : at + 1;
		if (thread->state != THREAD_ON_FUTEX || thread->process != process)
			continue;
		if (thread->futex != futex || !(thread->futex_bits & bits))
			continue;
		thread_wake(thread, WAKE_EVENT);
		woken++;
	}
	return woken;
}

/* Returns the events of the descriptor for which the thread waits; they include errors if it waits at all. */
static uint32_t thread_watches(const struct thread *thread, int fd)
{
	uint32_t events = 0;

	if (thread->state != THREAD_ON_DESCRIPTORS)
		return 0;
	for (unsigned int i = 0; i < thread->watched_count; i++)
		if (thread->watched[i].fd == fd)
			events |= (uint16_t)thread->watched[i].events | POLLERR | POLLHUP;
	return events;
}

/*
 * Pipes, Unix sockets, eventfds and epoll instances are the kernel's. They change only within a call of the running
 * thread, so one epoll instance of all awaited descriptors tells, reproducibly, which threads can go on.
 */
static void wakeups_collect(void)
{
	struct epoll_event events[64];
	long count;

	world->descriptors_changed = false;
	do {
		count = KERNEL(epoll_wait, FD_WAKEUPS, events, COUNT(events), 0);
		for (long i = 0; i < count; i++) {
			const uint64_t key = events[i].data.u64;

			for (struct thread *each = world->threads; each < world->threads + world->thread_count; each++)
				if (thread_watches(each, (int)key) & events[i].events &&
				    each->process->host == key >> 32)
					thread_wake(each, WAKE_EVENT);
		}
	} while (count == COUNT(events));
}

void schedule_watch(int fd)
{
	/* Processes that have inherited a descriptor share its entry, so the key names their host. */
	struct epoll_event event = { .events = EPOLLET | EPOLLIN | EPOLLOUT | EPOLLPRI | EPOLLRDHUP,
				     .data.u64 = (uint64_t)self->process->host << 32 | (uint32_t)fd };
	long ret = KERNEL(epoll_ctl, FD_WAKEUPS, EPOLL_CTL_ADD, fd, &event);

	if (ret == -EEXIST)
		ret = KERNEL(epoll_ctl, FD_WAKEUPS, EPOLL_CTL_MOD, fd, &event);
	if (ret)
		world_fail("cannot wait for descriptor %d: %s", fd, strerrorname_np((int)-ret));
}

static struct thread *schedule_pick(void)
{
	struct thread *next = NULL;
	uint64_t earliest = NEVER;

	if (world->descriptors_changed)
		wakeups_collect();
	for (unsigned int i = 0; i < world->thread_count; i++) {
		if (world->due[i] < earliest && !world->threads[i].process->stopped) {
			earliest = world->due[i];
			next = &world->threads[i];
		}
	}
	if (!next)
		world_fail("deadlock: every thread waits without a time limit");
	if (earliest > world->now)
		world->now = earliest;
	if (world->now > world->limit)
		world_fail("the run has not ended at its limit of virtual time");
	world_hash(world->now * THREADS_MAX + (uint64_t)(next - world->threads));
	return next;
}

enum wake_cause thread_wait(enum thread_state state, uint64_t deadline)
{
	if (state != THREAD_READY && (self->pending | self->process->pending) & ~self->blocked)
		return WAKE_SIGNAL;
	self->state = state;
	self->cause = WAKE_TIMEOUT;
	*thread_due(self) = NEVER;
	if (deadline != NEVER)
		*thread_due(self) = (deadline > world->now ? deadline : world->now) + thread_latency(self);
	slice_used = 0;
	thread_run(schedule_pick());
	thread_park();
	return self->cause;
}

enum wake_cause thread_wait_descriptors(const struct pollfd *watched, size_t count, uint64_t deadline)
{
	self->watched_count = 0;
	for (size_t i = 0; i < count; i++) {
		if (watched[i].fd < 0)
			continue;
		if (self->watched_count == WATCHED_MAX)
			world_fail("unsupported: a wait for more than %d descriptors", WATCHED_MAX);
		self->watched[self->watched_count++] = watched[i];
	}
	return thread_wait(THREAD_ON_DESCRIPTORS, deadline);
}

void schedule_step(void)
{
	world->steps++;
	world->now += STEP_COST;
	self->process->cpu_time += STEP_COST;
	if (++slice_used == SLICE_STEPS || !world_random_below(world->tuning.preempt_one_in))
		thread_wait(THREAD_READY, world->now);
}

void schedule_leave(void)
{
	world->descriptors_changed = true;
	thread_run(INIT_THREAD);
}
