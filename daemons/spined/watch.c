// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <event2/event.h>
#include <linux/rtnetlink.h>
#include <netlink/socket.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "daemons/spined/bypass.h"
#include "daemons/spined/entry.h"
#include "daemons/spined/pin.h"
#include "daemons/spined/retention.h"
#include "daemons/spined/spined.h"
#include "daemons/spined/steering.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/rtnetlink.h"

#define POLL_SECONDS 2

struct watch {
	struct nl_sock *socket;
	struct event *event;
	struct event *poll;          /* pending while there are spine devices */
	struct keel_buffer programs; /* at the last poll: each one's state, and its lower device's program */
};

static int settle_one(const struct link *link, void *lowers)
{
	steering_apply(link);
	return link->elsewhere ? 0 : keel_buffer_append(lowers, &link->lower, sizeof(link->lower));
}

int watch_settle(bool renew, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer lowers = { 0 };
	int ret = bypass_check(renew, error);

	if (!ret)
		ret = link_each(settle_one, &lowers, error);
	if (!ret)
		ret = entry_keep((const uint32_t *)(const void *)lowers.data, lowers.len / sizeof(uint32_t), error);
	return ret;
}

struct survey {
	struct keel_buffer programs;
	bool bare; /* a lower device has no program */
};

static int survey_add(const struct link *link, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct survey *survey = arg;
	struct link_lower lower;

	if (link->elsewhere || link_query_lower(link, &lower, &error))
		return 0;
	survey->bare |= !lower.program;
	/* An attachment to a spine device that is down raises no event either. */
	keel_buffer_append(&survey->programs, &link->xdp, sizeof(link->xdp));
	keel_buffer_append(&survey->programs, &link->count, sizeof(link->count));
	keel_buffer_append(&survey->programs, &link->has_idle_program, sizeof(link->has_idle_program));
	keel_buffer_append(&survey->programs, &link->reads_index, sizeof(link->reads_index));
	return keel_buffer_append(&survey->programs, &lower.program, sizeof(lower.program));
}

static void watch_arm(struct watch *watch)
{
	const struct timeval interval = { .tv_sec = POLL_SECONDS };

	if (!evtimer_pending(watch->poll, NULL))
		evtimer_add(watch->poll, &interval);
}

/* Detaching a BPF link raises no event. The poll uses rtnetlink, since an access policy may record each bpf(2). */
static void watch_on_poll(evutil_socket_t fd, short what, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct survey survey = { .bare = false };
	struct watch *watch = arg;
	const int ret = link_each(survey_add, &survey, &error);
	const size_t size = survey.programs.len;
	const bool changed = size != watch->programs.len ||
			     (size && memcmp(survey.programs.data, watch->programs.data, size) != 0);

	keel_buffer_free(&watch->programs);
	watch->programs = survey.programs;
	if (changed || survey.bare)
		watch_settle(false, &error);
	else
		pin_repair();
	if (ret || size)
		watch_arm(watch);
}

/* Events say that something changed, not all of it: what they hold is not looked at. */
static void on_change(evutil_socket_t fd, short what, void *arg)
{
	struct spined *spined = arg;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	char nothing[8192];

	while (recv(fd, nothing, sizeof(nothing), MSG_DONTWAIT) >= 0 || errno == ENOBUFS || errno == EINTR)
		;
	keel_buffer_init(&error, 0);
	if (watch_settle(false, &error))
		keel_log(KEEL_LOG_WARNING, "cannot update the devices", "why", keel_buffer_text(&error), NULL);
	watch_arm(spined->watch);
	retention_prune(&spined->kernel);
	restore_settle(spined);
	routers_settle(spined);
}

int watch_start(struct spined *spined, struct keel_buffer *error)
{
	struct watch *watch = calloc(1, sizeof(*watch));

	if (!watch)
		return -ENOMEM;
	spined->watch = watch;
	watch->socket = keel_rtnetlink_open();
	if (!watch->socket || nl_socket_add_membership(watch->socket, RTNLGRP_LINK))
		return -ENOMEM;
	watch->event =
		event_new(spined->base, nl_socket_get_fd(watch->socket), EV_READ | EV_PERSIST, on_change, spined);
	watch->poll = evtimer_new(spined->base, watch_on_poll, watch);
	if (!watch->event || !watch->poll || event_add(watch->event, NULL))
		return -ENOMEM;
	watch_arm(watch);
	retention_prune(&spined->kernel);
	/* the other way round, a device could come between the two */
	return watch_settle(true, error);
}

void watch_stop(struct spined *spined)
{
	struct watch *watch = spined->watch;

	if (!watch)
		return;
	spined->watch = NULL;
	if (watch->event)
		event_free(watch->event);
	if (watch->poll)
		event_free(watch->poll);
	keel_buffer_free(&watch->programs);
	nl_socket_free(watch->socket);
	free(watch);
}
