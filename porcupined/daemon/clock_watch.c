// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/clock_watch.h"

#include <stdlib.h>

#include "porcupined/cluster/member/clock.h"
#include "porcupined/mail/calendar.h"
#include "porcupined/mail/mail.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/thread.h"

#define FIRST_TICK_MS 100
#define TICK_MS 5000
#define COMPARE_EVERY_MS 600000
#define AWAIT_SECONDS 3600 /* nodes of release 0.2.0 never answer, and the queue must expire among them too */

static struct keel_periodic thread;

static bool clock_compare(struct member *member)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 3600 };
	uint64_t now;
	int64_t skew;

	if (!member_time_confirm(member, &now))
		return false;
	calendar_set(now);
	skew = calendar_skew();
	if (skew)
		keel_log_limited(&limit, KEEL_LOG_WARNING,
				 "this node's clock differs from the cluster's; check the time service of the nodes",
				 skew > 0 ? "seconds-ahead" : "seconds-behind", KEEL_N((uint64_t)llabs(skew)), NULL);
	return true;
}

static void *watch_run(void *member)
{
	uint64_t due = 0, pause_ms = FIRST_TICK_MS;

	do {
		const bool is_due = mail_now() >= due || calendar_skew();

		if (is_due && clock_compare(member))
			due = mail_now() + COMPARE_EVERY_MS;
		pause_ms += pause_ms / 8;
		if (due || pause_ms > TICK_MS)
			pause_ms = TICK_MS;
	} while (keel_periodic_wait(&thread, pause_ms));
	return NULL;
}

int clock_watch_start(struct member *member)
{
	calendar_reset(member ? AWAIT_SECONDS : 0);
	if (!member)
		return 0;
	return keel_periodic_start(&thread, "clock", watch_run, member);
}

void clock_watch_stop(void)
{
	keel_periodic_stop(&thread);
}
