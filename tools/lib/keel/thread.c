// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/thread.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/heap.h"

struct thread_launch {
	void *(*run)(void *arg);
	void *arg;
	char name[KEEL_THREAD_NAME_SIZE];
};

/* A thread names itself: naming another needs /proc, and would come after the thread's first steps. */
static void *thread_main(void *arg)
{
	const struct thread_launch launch = *(struct thread_launch *)arg;
	struct keel_heap_anchor *anchor = keel_heap_thread_begin();
	void *result;

	free(arg);
	pthread_setname_np(pthread_self(), launch.name);
	result = launch.run(launch.arg);
	keel_heap_thread_end(anchor);
	return result;
}

int keel_thread_start_sized(pthread_t *thread, const char *name, size_t stack_size, void *(*run)(void *arg), void *arg)
{
	struct thread_launch *launch = malloc(sizeof(*launch));
	pthread_attr_t attributes;
	int error = 0;

	if (!launch)
		return -ENOMEM;
	*launch = (struct thread_launch){ .run = run, .arg = arg };
	snprintf(launch->name, sizeof(launch->name), "%s", name);
	pthread_attr_init(&attributes);
	if (stack_size)
		error = pthread_attr_setstacksize(&attributes, stack_size);
	if (!error)
		error = pthread_create(thread, &attributes, thread_main, launch);
	pthread_attr_destroy(&attributes);
	if (error)
		free(launch);
	return -error;
}

int keel_thread_start(pthread_t *thread, const char *name, void *(*run)(void *arg), void *arg)
{
	return keel_thread_start_sized(thread, name, 0, run, arg);
}

void keel_completion_init(struct keel_completion *completion)
{
	sem_init(&completion->ended, 0, 0);
}

void keel_completion_end(void *arg, int error)
{
	struct keel_completion *completion = arg;

	completion->error = error;
	sem_post(&completion->ended);
}

int keel_completion_wait(struct keel_completion *completion)
{
	while (sem_wait(&completion->ended) && errno == EINTR)
		;
	sem_destroy(&completion->ended);
	return completion->error;
}

void keel_owner_claim(struct keel_owner *owner)
{
	keel_owner_check(owner);
	atomic_store_explicit(&owner->thread, (uintptr_t)pthread_self(), memory_order_relaxed);
}

void keel_owner_release(struct keel_owner *owner)
{
	keel_owner_check(owner);
	atomic_store_explicit(&owner->thread, 0, memory_order_relaxed);
}
