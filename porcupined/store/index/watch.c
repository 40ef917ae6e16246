/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who watches a mailbox hears what the index thread did to it, once readers can see it. */
#include <string.h>

#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"

struct told {
	enum store_event event;
	struct store_message message;
};

static struct store_watch **chain(struct store *store, const struct store_id *mailbox)
{
	uint64_t h;

	memcpy(&h, mailbox->octet, sizeof(h)); /* ids are random */
	return &store->watches[h & (WATCHES - 1)];
}

void store_watch(struct store *store, struct store_watch *watch)
{
	struct store_watch **first = chain(store, &watch->mailbox);

	pthread_mutex_lock(&store->lock_watch);
	watch->next = *first;
	*first = watch;
	atomic_fetch_add(&store->n_watches, 1);
	pthread_mutex_unlock(&store->lock_watch);
}

void store_unwatch(struct store *store, struct store_watch *watch)
{
	pthread_mutex_lock(&store->lock_watch);
	for (struct store_watch **at = chain(store, &watch->mailbox); *at; at = &(*at)->next)
		if (*at == watch) {
			*at = watch->next;
			atomic_fetch_sub(&store->n_watches, 1);
			break;
		}
	pthread_mutex_unlock(&store->lock_watch);
}

bool store_is_watched(struct store *store, const struct store_id *mailbox)
{
	const struct store_watch *watch;

	pthread_mutex_lock(&store->lock_watch);
	watch = *chain(store, mailbox);
	while (watch && memcmp(&watch->mailbox, mailbox, sizeof(*mailbox)) != 0)
		watch = watch->next;
	pthread_mutex_unlock(&store->lock_watch);
	return watch;
}

static void keep(void *arg, enum store_event event, const struct store_message *message)
{
	struct store *store = arg;
	const struct told t = { event, *message };

	keel_buffer_append(&store->events, &t, sizeof(t));
}

/*
 * Without a watch nothing is kept. One that comes while rows are under way misses none of them in a list made after it: the barrier of that
 * list waits for these rows.
 */
void watch_begin(struct store *store)
{
	keel_buffer_clear(&store->events);
	store->index.tell_arg = store;
	store->index.tell = atomic_load(&store->n_watches) ? keep : NULL;
}

void watch_end(struct store *store)
{
	const struct told *t = (const struct told *)(const void *)store->events.data;
	const size_t n = store->events.len / sizeof(*t);

	for (size_t i = 0; i < n; i++) {
		const bool gone = t[i].event == STORE_MAILBOX_GONE;

		/* One at a time: whoever wants to end a watch need not wait for all of them. */
		pthread_mutex_lock(&store->lock_watch);
		for (struct store_watch *w = *chain(store, &t[i].message.mailbox), *next; w; w = next) {
			next = w->next;
			if (!memcmp(&w->mailbox, &t[i].message.mailbox, sizeof(w->mailbox)))
				w->tell(w, t[i].event, gone ? NULL : &t[i].message);
		}
		pthread_mutex_unlock(&store->lock_watch);
	}
	keel_buffer_free(&store->events);
	store->index.tell = NULL;
}
