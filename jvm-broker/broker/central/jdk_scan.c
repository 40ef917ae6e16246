// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/central/jdk_scan.h"

#include <assert.h>

#include "jvm-broker/broker/central/central.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

static void scan_run(struct keel_worker_job *job)
{
	struct central *central = KEEL_CONTAINER_OF(job, struct central, scan.job);

	jdk_index_build(&central->scan.result, central->state.directory, central->scan.previous, &central->stopping);
}

static void scan_done(struct keel_worker_job *job)
{
	struct central *central = KEEL_CONTAINER_OF(job, struct central, scan.job);
	struct jdk_scan *scan = &central->scan;

	json_decref(keel_take(scan->previous));
	jdk_index_exit(&central->jdks);
	central->jdks = scan->result;
	jdk_index_read_releases(&central->jdks);
	if (scan->reload_queued)
		jdk_scan_reload(central);
	jdk_scan_wake(central);
}

static void scan_start(struct central *central, bool for_reload)
{
	struct jdk_scan *scan = &central->scan;

	assert(!scan->previous);
	if (central->stopping)
		return;
	/* Requests go on using the index, and jansson's values are not safe to share between threads. */
	scan->previous = json_deep_copy(central->jdks.jdks);
	if (!scan->previous) {
		keel_log(KEEL_LOG_WARNING, "cannot list the JDKs", "why", "out of memory", NULL);
		return;
	}
	scan->for_reload = for_reload;
	scan->reload_queued = false;
	scan->job = (struct keel_worker_job){ .run = scan_run, .done = scan_done, .back = central->box };
	keel_worker_submit(central->workers, KEEL_WORKER_CONTROL, &scan->job);
}

void jdk_scan_reload(struct central *central)
{
	if (central->scan.previous)
		central->scan.reload_queued = true;
	else
		scan_start(central, true);
}

void jdk_scan_refresh(struct central *central)
{
	const char *name;
	json_t *jdk;

	jdk_index_read_releases(&central->jdks);
	json_object_foreach(central->jdks.jdks, name, jdk)
		if (!central->scan.previous && jdk_is_replaced(jdk))
			scan_start(central, false);
}

bool jdk_scan_is_pending(const struct central *central, const char *name)
{
	const struct jdk_scan *scan = &central->scan;
	const json_t *jdk;

	if (!scan->previous || central->stopping)
		return false;
	if (!name || scan->for_reload || scan->reload_queued)
		return true;
	jdk = jdk_index_find(&central->jdks, name);
	return jdk && jdk_is_replaced(jdk);
}

void jdk_scan_wait(struct central *central, struct jdk_waiter *waiter)
{
	assert(central->scan.previous);
	STAILQ_INSERT_TAIL(&central->scan.waiters, waiter, link);
}

void jdk_scan_wake(struct central *central)
{
	struct jdk_waiter *waiter = STAILQ_FIRST(&central->scan.waiters);

	STAILQ_INIT(&central->scan.waiters);
	for (struct jdk_waiter *next; waiter; waiter = next) {
		next = STAILQ_NEXT(waiter, link);
		waiter->resume(waiter);
	}
}
