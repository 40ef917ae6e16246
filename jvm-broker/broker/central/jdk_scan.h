/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rebuilds the index of JDKs on a worker, one scan at a time. For the thread of central control. */
#ifndef JVM_BROKER_BROKER_CENTRAL_JDK_SCAN_H
#define JVM_BROKER_BROKER_CENTRAL_JDK_SCAN_H

#include <sys/queue.h>

#include "jvm-broker/broker/jdk_index.h"
#include "tools/lib/keel/worker.h"

struct central;

/* Embedded in a request that needs the result of the scan. It lives until resume() is called, which may wait again. */
struct jdk_waiter {
	STAILQ_ENTRY(jdk_waiter) link;
	void (*resume)(struct jdk_waiter *waiter);
};

struct jdk_scan {
	struct keel_worker_job job;
	json_t *previous;        /* the worker's copy of the index's JDKs; NULL while no scan runs */
	struct jdk_index result; /* the worker's */
	bool for_reload;         /* any JDK may have changed or appeared */
	bool reload_queued;      /* a reload came after the running scan had begun */
	STAILQ_HEAD(, jdk_waiter) waiters;
};

/* Scans all JDKs, after the running scan if there is one. */
void jdk_scan_reload(struct central *central);
/* Scans if dvmctl jdk secure has replaced a JDK, and notices updates of the JDKs' sources. */
void jdk_scan_refresh(struct central *central);
/* After jdk_scan_refresh: whether a request must wait for a JDK, named as for jdk_index_find, or for any if name is NULL. */
bool jdk_scan_is_pending(const struct central *central, const char *name);
/* Only while jdk_scan_is_pending. */
void jdk_scan_wait(struct central *central, struct jdk_waiter *waiter);
/* Resumes every waiter. Nothing is pending for a broker that is stopping. */
void jdk_scan_wake(struct central *central);

#endif
