/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The CPU time of a node: that of the core and of all fronts that it has had. Any thread. */
#ifndef PORCUPINED_NODE_CPU_H
#define PORCUPINED_NODE_CPU_H

#include <stdint.h>
#include <sys/queue.h>
#include <sys/types.h>
#include <time.h>

/* A zeroed one is not counted. */
struct node_cpu_child {
	clockid_t clock;
	uint64_t ns; /* as last read */
	LIST_ENTRY(node_cpu_child) link;
};

void node_cpu_add(struct node_cpu_child *child, pid_t pid);
/* Before the process is reaped. Its time so far stays in the sum. */
void node_cpu_remove(struct node_cpu_child *child);
/* Never decreases. */
uint64_t node_cpu_ns(void);

#endif
