/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Limits the memory of the commands that a node builds. A command that does not fit waits, with its body in its spool. */
#ifndef PORCUPINED_CLUSTER_ROUTER_ROUTER_ADMISSION_H
#define PORCUPINED_CLUSTER_ROUTER_ROUTER_ADMISSION_H

#include <sys/queue.h>

#include "porcupined/cluster/router/router.h"

struct router;

/* The commands of one class of sizes. */
struct admission_queue {
	LIST_HEAD(, admission) waiting;
	size_t count;   /* of those */
	uint64_t used;  /* bytes, of the admitted commands */
	uint64_t clock; /* bytes that each waiting command would have got by now, if all advanced together */
};

/* Under the router's lock. A zeroed one is empty. */
struct router_admission {
	struct admission_queue medium, large;
	unsigned blocked; /* waiting commands that hold their caller's thread */
};

/* Admitted commands need workers too, so the waiting ones must never hold them all. */
#define ADMISSION_BLOCKED_MAX (KEEL_WORKER_SPARES_MAX / 2)

/*
 * As router_replica_start(), but a command with a body may first wait for memory. Any thread.
 * -EAGAIN: the call blocks, and ADMISSION_BLOCKED_MAX such calls are waiting.
 */
int router_admission_start(struct router *router, struct mail_replica *replica, struct mail_call *call);
/* If the call is still waiting, it will end without effect. Any thread. */
void router_admission_abandon(struct router *router, const struct mail_call *call);

#endif
