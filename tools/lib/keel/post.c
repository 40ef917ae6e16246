// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/post.h"

#include <errno.h>
#include <event2/event.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"

struct keel_post_box {
	_Atomic(struct keel_post *) newest; /* a list, newest first */
	struct event *event;
	int fd;
	bool edge; /* each write ends a wait, so the counter needs no read */
};

static _Thread_local struct keel_post_box *claimed;

void keel_post_box_run(struct keel_post_box *box)
{
	struct keel_post *list = atomic_exchange_explicit(&box->newest, NULL, memory_order_acquire), *first = NULL;

	while (list) {
		struct keel_post *next = list->next;

		list->next = first;
		first = list;
		list = next;
	}
	while (first) {
		struct keel_post *next = first->next;

		first->run(first);
		first = next;
	}
}

static void on_wake(evutil_socket_t fd, short what, void *arg)
{
	struct keel_post_box *box = arg;
	uint64_t count;

	/* before the list is taken: who finds it empty afterwards wakes again */
	if (!box->edge)
		(void)!read(fd, &count, sizeof(count));
	keel_post_box_run(box);
}

void keel_post_box_claim(struct keel_post_box *box)
{
	claimed = box;
}

int keel_post_box_new(struct event_base *base, struct keel_post_box **out)
{
	struct keel_post_box *box = calloc(1, sizeof(*box));

	if (!box)
		return -ENOMEM;
	box->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (box->fd < 0) {
		const int ret = -errno;

		free(box);
		return ret;
	}
	box->edge = event_base_get_features(base) & EV_FEATURE_ET;
	box->event = event_new(base, box->fd, EV_READ | EV_PERSIST | (box->edge ? EV_ET : 0), on_wake, box);
	if (!box->event || event_add(box->event, NULL)) {
		keel_post_box_free(&box);
		return -ENOMEM;
	}
	*out = box;
	return 0;
}

void keel_post_box_free(struct keel_post_box **at)
{
	struct keel_post_box *box = keel_take(*at);

	if (!box)
		return;
	keel_post_box_run(box);
	if (box->event)
		event_free(box->event);
	close(box->fd);
	free(box);
}

void keel_post_send(struct keel_post_box *box, struct keel_post *post)
{
	static const uint64_t one = 1;
	struct keel_post *was = atomic_load_explicit(&box->newest, memory_order_relaxed);

	do {
		post->next = was;
	} while (!atomic_compare_exchange_weak_explicit(&box->newest, &was, post, memory_order_release,
							memory_order_relaxed));
	/* Only the first one wakes. A full counter means a wake-up is due anyway. */
	if (was)
		return;
	if (box == claimed)
		event_active(box->event, EV_READ, 0);
	else
		(void)!write(box->fd, &one, sizeof(one));
}
