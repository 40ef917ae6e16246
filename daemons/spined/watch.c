// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <event2/event.h>
#include <linux/rtnetlink.h>
#include <netlink/socket.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "daemons/spined/entry.h"
#include "daemons/spined/spined.h"
#include "daemons/spined/steering.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/rtnetlink.h"

struct watch {
	struct nl_sock *socket;
	struct event *event;
};

struct settling {
	bool renew; /* also programs that are there: they may be an older build's */
	struct keel_buffer lowers;
};

static int settle_one(const struct link *link, void *arg)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	struct settling *settling = arg;

	keel_buffer_init(&error, 0);
	if ((settling->renew || !entry_is_attached(link)) && entry_attach(link, &error))
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot attach a device; its extensions receive no packets",
				 "device", link->name, "why", keel_buffer_text(&error), NULL);
	steering_apply(link);
	return keel_buffer_append(&settling->lowers, &link->lower, sizeof(link->lower));
}

int watch_settle(bool renew, struct keel_buffer *error)
{
	struct settling settling = { .renew = renew };
	int ret;

	keel_buffer_init(&settling.lowers, 0);
	ret = link_each(settle_one, &settling, error);
	if (!ret)
		ret = entry_keep((const uint32_t *)(const void *)settling.lowers.data,
				 settling.lowers.len / sizeof(uint32_t), error);
	keel_buffer_free(&settling.lowers);
	return ret;
}

/* Events say that something changed, not all of it: what they hold is not looked at. */
static void on_change(evutil_socket_t fd, short what, void *spined)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	char nothing[8192];

	while (recv(fd, nothing, sizeof(nothing), MSG_DONTWAIT) >= 0 || errno == ENOBUFS || errno == EINTR)
		;
	keel_buffer_init(&error, 0);
	if (watch_settle(false, &error))
		keel_log(KEEL_LOG_WARNING, "cannot update the devices", "why", keel_buffer_text(&error), NULL);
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
	if (!watch->event || event_add(watch->event, NULL))
		return -ENOMEM;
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
	nl_socket_free(watch->socket);
	free(watch);
}
