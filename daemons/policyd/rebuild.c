// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/rebuild.h"

#include <errno.h>
#include <stdalign.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "daemons/policyd/module/installed.h"
#include "daemons/policyd/module/signer.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/thread.h"

/* The files and not only the index: a load that follows depmod(8) at once must find its module verified. */
#define WATCHED (IN_CLOSE_WRITE | IN_MOVED_TO | IN_CREATE | IN_ONLYDIR)

struct rebuild_watch {
	int fd;
	struct event *readable, *searched;
	json_t *signers; /* of the active policy */
	json_t *result;  /* the thread's until it ends; NULL: no search is running */
	bool outdated;   /* a module or the policy changed during the search */
	pthread_t thread;
	void (*found)(json_t *signers, void *arg);
	void *arg;
};

/* After a failure, the modules in that directory are still noticed with the next index. */
static void directory_watch(const char *path, bool is_directory, void *arg)
{
	const struct rebuild_watch *watch = arg;

	if (is_directory)
		inotify_add_watch(watch->fd, path, WATCHED);
}

/* In a thread: unpacking a large module would outlast the wait of a process for its label. */
static void *search_run(void *arg)
{
	const struct rebuild_watch *watch = arg;
	const char *certificate;
	json_t *unused;

	json_object_foreach(watch->result, certificate, unused)
		json_object_set_new_nocheck(watch->result, certificate, signer_find_digests(certificate));
	event_active(watch->searched, EV_READ, 0);
	return NULL;
}

static void search_start(struct rebuild_watch *watch)
{
	int ret = -ENOMEM;

	/* before the search, which then finds whatever a new directory already holds */
	installed_walk(directory_watch, watch);
	watch->outdated = watch->result != NULL;
	if (watch->outdated || !json_object_size(watch->signers))
		return;
	watch->result = json_deep_copy(watch->signers);
	if (watch->result)
		ret = keel_thread_start(&watch->thread, "module-verify", search_run, watch);
	if (!ret)
		return;
	json_decref(keel_take(watch->result));
	keel_log(KEEL_LOG_ERROR, "cannot verify the installed modules", "why", strerror(-ret), NULL);
}

static void on_searched(evutil_socket_t fd, short what, void *arg)
{
	struct rebuild_watch *watch = arg;
	json_auto_t *result = NULL;

	pthread_join(watch->thread, NULL);
	result = keel_take(watch->result);
	if (watch->outdated)
		search_start(watch);
	else
		watch->found(result, watch->arg);
}

static bool event_needs_search(const struct inotify_event *event)
{
	if (event->mask & (IN_Q_OVERFLOW | IN_ISDIR))
		return true;
	/* a file that was just created is still empty */
	if (!event->len || event->mask & IN_CREATE)
		return false;
	return !strcmp(event->name, INSTALLED_INDEX) || installed_name_is_module(event->name);
}

static void on_readable(evutil_socket_t fd, short what, void *arg)
{
	alignas(struct inotify_event) char events[4096];
	const ssize_t size = read(fd, events, sizeof(events));
	bool needed = false;

	for (ssize_t at = 0; at < size;) {
		const struct inotify_event *event = (const struct inotify_event *)(events + at);

		needed |= event_needs_search(event);
		at += (ssize_t)(sizeof(*event) + event->len);
	}
	if (needed)
		search_start(arg);
}

static int watch_open(struct rebuild_watch *watch, struct event_base *base)
{
	char directory[PATH_MAX];

	installed_directory(directory);
	watch->fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
	if (watch->fd < 0 || inotify_add_watch(watch->fd, directory, WATCHED) < 0)
		return -errno;
	installed_walk(directory_watch, watch);
	watch->searched = event_new(base, -1, 0, on_searched, watch);
	watch->readable = event_new(base, watch->fd, EV_READ | EV_PERSIST, on_readable, watch);
	if (!watch->searched || !watch->readable || event_add(watch->readable, NULL))
		return -ENOMEM;
	return 0;
}

int rebuild_watch_start(struct event_base *base, void (*found)(json_t *signers, void *arg), void *arg,
			struct rebuild_watch **out)
{
	struct rebuild_watch *watch = calloc(1, sizeof(*watch));
	int ret;

	if (!watch)
		return -ENOMEM;
	watch->found = found;
	watch->arg = arg;
	ret = watch_open(watch, base);
	if (ret)
		rebuild_watch_stop(&watch);
	*out = watch;
	return ret;
}

void rebuild_watch_set(struct rebuild_watch *watch, json_t *signers)
{
	json_incref(signers);
	json_decref(watch->signers);
	watch->signers = signers;
	watch->outdated = watch->result != NULL;
}

void rebuild_watch_stop(struct rebuild_watch **watch)
{
	struct rebuild_watch *stopped = keel_take(*watch);

	if (!stopped)
		return;
	if (stopped->result)
		pthread_join(stopped->thread, NULL);
	if (stopped->searched)
		event_free(stopped->searched);
	if (stopped->readable)
		event_free(stopped->readable);
	keel_close_at(&stopped->fd);
	json_decref(stopped->result);
	json_decref(stopped->signers);
	free(stopped);
}
