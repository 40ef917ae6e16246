// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/cpu.h"

#include <pthread.h>

#include "tools/lib/keel/clock.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static LIST_HEAD(, node_cpu_child) children;
static uint64_t children_ns;

/* With the lock. The clock of a process lasts until that is reaped. */
static void child_read(struct node_cpu_child *child)
{
	const uint64_t ns = keel_clock_ns(child->clock);

	children_ns += ns - child->ns;
	child->ns = ns;
}

void node_cpu_add(struct node_cpu_child *child, pid_t pid)
{
	if (clock_getcpuclockid(pid, &child->clock))
		return;
	pthread_mutex_lock(&lock);
	LIST_INSERT_HEAD(&children, child, link);
	pthread_mutex_unlock(&lock);
}

void node_cpu_remove(struct node_cpu_child *child)
{
	pthread_mutex_lock(&lock);
	if (child->link.le_prev) {
		child_read(child);
		LIST_REMOVE(child, link);
	}
	*child = (struct node_cpu_child){ 0 };
	pthread_mutex_unlock(&lock);
}

uint64_t node_cpu_ns(void)
{
	uint64_t ns;

	pthread_mutex_lock(&lock);
	for (struct node_cpu_child *child = LIST_FIRST(&children); child; child = LIST_NEXT(child, link))
		child_read(child);
	ns = children_ns + keel_clock_ns(CLOCK_PROCESS_CPUTIME_ID);
	pthread_mutex_unlock(&lock);
	return ns;
}
