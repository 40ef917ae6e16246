// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/rebuild.h"

#include <errno.h>
#include <stdalign.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "daemons/policyd/module/installed.h"
#include "tools/lib/keel/cleanup.h"

struct rebuild_watch {
	int fd;
	struct event *readable;
	void (*indexed)(void *arg);
	void *arg;
};

static void on_readable(evutil_socket_t fd, short what, void *arg)
{
	alignas(struct inotify_event) char events[4096];
	const ssize_t size = read(fd, events, sizeof(events));
	const struct rebuild_watch *watch = arg;
	bool indexed = false;

	for (ssize_t at = 0; at < size;) {
		const struct inotify_event *event = (const struct inotify_event *)(events + at);

		if (event->mask & IN_Q_OVERFLOW || (event->len && !strcmp(event->name, INSTALLED_INDEX)))
			indexed = true;
		at += (ssize_t)(sizeof(*event) + event->len);
	}
	if (indexed)
		watch->indexed(watch->arg);
}

static int watch_open(struct rebuild_watch *watch, struct event_base *base)
{
	char directory[PATH_MAX];

	installed_directory(directory);
	watch->fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
	if (watch->fd < 0 || inotify_add_watch(watch->fd, directory, IN_MOVED_TO | IN_CLOSE_WRITE) < 0)
		return -errno;
	watch->readable = event_new(base, watch->fd, EV_READ | EV_PERSIST, on_readable, watch);
	if (!watch->readable || event_add(watch->readable, NULL))
		return -ENOMEM;
	return 0;
}

int rebuild_watch_start(struct event_base *base, void (*indexed)(void *arg), void *arg, struct rebuild_watch **out)
{
	struct rebuild_watch *watch = calloc(1, sizeof(*watch));
	int ret;

	if (!watch)
		return -ENOMEM;
	watch->indexed = indexed;
	watch->arg = arg;
	ret = watch_open(watch, base);
	if (ret)
		rebuild_watch_stop(&watch);
	*out = watch;
	return ret;
}

void rebuild_watch_stop(struct rebuild_watch **watch)
{
	struct rebuild_watch *stopped = keel_take(*watch);

	if (!stopped)
		return;
	if (stopped->readable)
		event_free(stopped->readable);
	keel_close_at(&stopped->fd);
	free(stopped);
}
