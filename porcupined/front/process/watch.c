// SPDX-License-Identifier: GPL-2.0-or-later
/* Watches. Each has a mirror, so that the size and date of a message cost no request. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/front/process/backend.h"
#include "porcupined/link/table.h"
#include "tools/lib/keel/cleanup.h"

/* Comes before the lock of a watch. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct link_table by_number, by_owner;
static LIST_HEAD(, remote_watch) reading;

static int watch_enter(struct remote_watch *watch)
{
	int ret;

	pthread_mutex_lock(&lock);
	ret = link_table_add(&by_number, &watch->number);
	if (!ret) {
		ret = link_table_add(&by_owner, &watch->owner);
		if (ret)
			link_table_remove(&by_number, &watch->number);
	}
	pthread_mutex_unlock(&lock);
	keel_assert(ret != -EEXIST);
	return ret;
}

static void watch_free(struct remote_watch *watch)
{
	pthread_mutex_lock(&lock);
	link_table_remove(&by_number, &watch->number);
	link_table_remove(&by_owner, &watch->owner);
	if (watch->is_listed)
		LIST_REMOVE(watch, link);
	pthread_mutex_unlock(&lock);
	mirror_exit(&watch->mirror);
	ahead_batch_put(&watch->ahead.batch);
	pthread_mutex_destroy(&watch->lock);
	free(watch);
}

static int watch_finish(struct mail_call *call, int64_t result, struct codec *reply)
{
	if (result)
		watch_free(keel_take(KEEL_CONTAINER_OF(call, struct mail_watch, call)->subscription));
	return (int)result;
}

/* Returns NULL if out of memory. */
static struct remote_watch *watch_new(const struct store_account *account, const struct store_id *mailbox,
				      struct mail_watch *request)
{
	struct remote_watch *watch = malloc(sizeof(*watch));

	if (!watch)
		return NULL;
	*watch = (struct remote_watch){ .number = core_number(),
					.owner = (uintptr_t)account,
					.mailbox = *mailbox,
					.request = request,
					.mirror.rows.store = request ? request->pages : NULL,
					.lock = PTHREAD_MUTEX_INITIALIZER };
	if (!watch_enter(watch))
		return watch;
	free(watch);
	return NULL;
}

int remote_watch_start(struct mail_watch *request)
{
	/* Events may come before the reply. */
	struct remote_watch *watch = watch_new(request->account, &request->mailbox, request);
	struct keel_buffer frame = { 0 };

	if (!watch)
		return -ENOMEM;
	request->subscription = watch;
	keel_buffer_le64(&frame, watch->number);
	keel_buffer_append(&frame, &request->account->id, sizeof(request->account->id));
	keel_buffer_append(&frame, &request->mailbox, sizeof(request->mailbox));
	return remote_call_run(&request->call, LINK_WATCH, &frame, watch_finish);
}

void remote_unwatch(struct mail *mail, struct mail_watch *request)
{
	struct remote_watch *watch = request->subscription;

	core_release(LINK_HOLD_CLOSE, watch->number);
	watch_free(watch);
}

struct remote_watch *remote_watch_find(const struct store_account *account)
{
	uint64_t *found;

	pthread_mutex_lock(&lock);
	found = link_table_find(&by_owner, (uintptr_t)account);
	pthread_mutex_unlock(&lock);
	return found ? KEEL_CONTAINER_OF(found, struct remote_watch, owner) : NULL;
}

void remote_maildrop_open(const struct store_account *account)
{
	if (!remote_watch_find(account))
		watch_new(account, &account->id, NULL);
}

void remote_maildrop_close(const struct store_account *account)
{
	struct remote_watch *watch = remote_watch_find(account);

	if (watch && !watch->request)
		watch_free(watch);
}

void remote_watch_keep(struct remote_watch *watch, struct ahead_batch *batch, size_t offset)
{
	pthread_mutex_lock(&lock);
	if (!watch->is_listed)
		LIST_INSERT_HEAD(&reading, watch, link);
	watch->is_listed = true;
	pthread_mutex_lock(&watch->lock);
	ahead_keep(&watch->ahead, batch, offset, mail_now());
	pthread_mutex_unlock(&watch->lock);
	pthread_mutex_unlock(&lock);
}

static void watch_trim(struct remote_watch *watch, uint64_t now)
{
	pthread_mutex_lock(&watch->lock);
	if (now > watch->ahead.read_time + AHEAD_IDLE_MS) {
		ahead_batch_put(&watch->ahead.batch);
		LIST_REMOVE(watch, link);
		watch->is_listed = false;
	}
	pthread_mutex_unlock(&watch->lock);
}

void core_watches_tick(void)
{
	const uint64_t now = mail_now();

	pthread_mutex_lock(&lock);
	for (struct remote_watch *watch = LIST_FIRST(&reading), *next; watch; watch = next) {
		next = LIST_NEXT(watch, link);
		watch_trim(watch, now);
	}
	pthread_mutex_unlock(&lock);
}

static void event_deliver(struct remote_watch *watch, const struct link_event *event)
{
	const struct store_message *message = event->event == STORE_MAILBOX_GONE ? NULL : &event->message;

	pthread_mutex_lock(&watch->lock);
	if (message)
		mirror_apply(&watch->mirror, event->event, message);
	else
		keel_pages_free(&watch->mirror.rows);
	pthread_mutex_unlock(&watch->lock);
	watch->request->notify(watch->request, event->event, message);
}

void core_events_receive(struct codec *payload)
{
	struct link_event event = { 0 };

	while (codec_more(payload)) {
		uint64_t *found;

		link_code_event(payload, &event);
		pthread_mutex_lock(&lock);
		found = link_table_find(&by_number, event.watch);
		if (found)
			event_deliver(KEEL_CONTAINER_OF(found, struct remote_watch, number), &event);
		pthread_mutex_unlock(&lock);
	}
}
