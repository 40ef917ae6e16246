// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Watches. A watch that moves subscribes at the new target, lists the mailbox there, and reports the differences from its
 * mirror; the events that have come meanwhile follow.
 */
#include "porcupined/cluster/router/router_state.h"
#include "porcupined/mail/wire/rows.h"

void router_watch_free(struct router_watch *watch)
{
	if (!watch)
		return;
	mirror_exit(&watch->mirror);
	keel_buffer_free(&watch->backlog);
	keel_buffer_free(&watch->names);
	keel_buffer_free(&watch->sets);
	free(watch);
}

static bool id_equals(const struct store_id *a, const struct store_id *b)
{
	return !memcmp(a, b, sizeof(*a));
}

struct router_hold *router_watch_get(struct router *router, const struct store_account *owner,
				     const struct store_id *mailbox)
{
	struct router_hold *hold;

	pthread_mutex_lock(&router->lock);
	LIST_FOREACH(hold, &router->bindings[owner->bucket].holds, link)
	{
		if (hold->watch && hold->watch->owner == owner &&
		    (!mailbox || id_equals(&hold->watch->mailbox, mailbox))) {
			hold->references++;
			break;
		}
	}
	pthread_mutex_unlock(&router->lock);
	if (hold)
		pthread_mutex_lock(&hold->lock);
	return hold;
}

void router_watch_put(struct router_hold *hold)
{
	pthread_mutex_unlock(&hold->lock);
	router_hold_put(hold);
}

/* ---- events ---- */

/* The caller holds the hold's lock. */
static void watch_deliver(struct router_watch *watch, const struct router_event *e)
{
	const bool gone = e->event == STORE_MAILBOX_GONE;

	if (watch->moving)
		keel_buffer_append(&watch->backlog, e, sizeof(*e));
	else if (watch->request && (gone || mirror_apply(&watch->mirror, e->event, &e->message)))
		watch->request->notify(watch->request, e->event, gone ? NULL : &e->message);
}

static void watch_notify(struct mail_watch *local, enum store_event event, const struct store_message *message)
{
	struct router_hold *hold = KEEL_CONTAINER_OF(local, struct router_hold, local.watch);
	const struct router_event e = router_event_of(event, message);

	pthread_mutex_lock(&hold->lock);
	watch_deliver(hold->watch, &e);
	pthread_mutex_unlock(&hold->lock);
}

bool router_watch_receive(struct router *router, uint64_t node, uint64_t id, struct codec *events)
{
	struct router_entry *entry = router_table_find(&router->hold_table, node, id);
	struct router_hold *hold = entry ? KEEL_CONTAINER_OF(entry, struct router_hold, entry) : NULL;

	router_check_thread(router);
	if (!hold || !hold->watch)
		return !hold;
	pthread_mutex_lock(&hold->lock);
	while (codec_more(events)) {
		const uint32_t kind = codec_number(events, 0, ROUTER_EVENT_SETS);
		struct router_event e;
		const uint8_t *sets;
		size_t len;

		if (kind == ROUTER_EVENT_NAMES) {
			request_code_names(events, &hold->watch->mirror.names);
		} else if (kind == ROUTER_EVENT_SETS) {
			codec_slice(events, &sets, &len);
			mirror_sets_add(&hold->watch->mirror, sets, len);
		} else {
			e.event = (enum store_event)kind;
			codec_message(events, &e.message);
			if (codec_ok(events))
				watch_deliver(hold->watch, &e);
		}
	}
	pthread_mutex_unlock(&hold->lock);
	return codec_ok(events);
}

/* ---- subscribing ---- */

static int watch_local(struct router_call *call)
{
	struct router_hold *hold = call->arg;
	struct mail_watch *local = &hold->local.watch;
	int ret;

	*local = (struct mail_watch){ { .nowait = true, .op = MAIL_OP_WATCH, .bucket = hold->account.bucket },
				      &hold->account,
				      hold->watch->mailbox,
				      watch_notify };
	ret = router_replica_start(call->replica, &local->call);
	if (!ret)
		ret = mirror_names_read(call->replica->store, &hold->account.id, &hold->watch->names);
	if (ret)
		mail_unwatch(local);
	return ret;
}

static int watch_accept(struct router_call *call)
{
	struct router_hold *hold = call->arg;

	pthread_mutex_lock(&hold->lock);
	keel_buffer_free(&hold->watch->mirror.names);
	hold->watch->mirror.names = hold->watch->names;
	hold->watch->names = (struct keel_buffer){ 0 };
	pthread_mutex_unlock(&hold->lock);
	return router_hold_attach(hold, call);
}

static void watch_prepare(struct router_call *call, struct router_hold *hold)
{
	call->arg = hold;
	call->request.watch.account = &hold->account;
	call->request.watch.mailbox = hold->watch->mailbox;
	call->request.watch.keywords = &hold->watch->names;
}

static void watch_started(struct router_call *call, int error)
{
	if (error)
		router_hold_put(call->arg);
	else
		KEEL_CONTAINER_OF(call->outer, struct mail_watch, call)->subscription = call->arg;
}

int router_watch_start(struct router *router, struct mail_watch *request)
{
	static const struct router_call_ops ops = { watch_local, watch_accept, watch_started };
	struct router_hold *hold = router_hold_new(router, MAIL_OP_WATCH, request->account);
	struct router_call *call;

	if (!hold)
		return -ENOMEM;
	hold->watch = calloc(1, sizeof(*hold->watch));
	call = hold->watch ? router_call_wrap(router, &request->call, &ops) : NULL;
	if (!call) {
		router_hold_put(hold);
		return -ENOMEM;
	}
	*hold->watch = (struct router_watch){ request, request->account, request->mailbox };
	page_holder_init(&hold->watch->pages, NULL);
	hold->watch->mirror.rows.store = &hold->watch->pages.store;
	watch_prepare(call, hold);
	return router_call_start(call);
}

void router_unwatch(struct mail *mail, struct mail_watch *request)
{
	struct router_hold *hold = request->subscription;

	pthread_mutex_lock(&router_of(mail)->lock);
	hold->watch->owner = NULL;
	pthread_mutex_unlock(&router_of(mail)->lock);
	pthread_mutex_lock(&hold->lock);
	hold->watch->request = NULL;
	pthread_mutex_unlock(&hold->lock);
	router_hold_close(hold);
}

/* ---- moving ---- */

static void move_end(struct router_call *call, int error)
{
	struct router_hold *hold = call->arg;

	router_check_thread(call->router);
	if (error)
		router_hold_detach(hold);
	router_binding_continue(call->router, hold->account.bucket, hold->closed ? 0 : error);
	router_hold_put(hold);
}

/* A watch that cannot know what it has missed ends as if its mailbox were gone. */
static void move_compare(struct router_hold *hold, const struct store_message *messages, size_t n, bool exists)
{
	struct router_watch *watch = hold->watch;

	pthread_mutex_lock(&hold->lock);
	mirror_sets_add(&watch->mirror, watch->sets.data, watch->sets.len);
	keel_buffer_free(&watch->sets);
	watch->moving = false;
	if (!exists || watch->mirror.failed || watch->backlog.failed)
		watch_deliver(watch, &(struct router_event){ STORE_MAILBOX_GONE });
	else if (watch->request)
		mirror_compare(&watch->mirror, messages, n, watch->request);
	for (size_t at = 0; exists && at < watch->backlog.len; at += sizeof(struct router_event))
		watch_deliver(watch, (const void *)(watch->backlog.data + at));
	keel_buffer_free(&watch->backlog);
	pthread_mutex_unlock(&hold->lock);
}

/* Returns whether the move goes on. Else the binding has a new target, and repeats it. */
static bool move_continues(const struct router_call *call, int error)
{
	return !error && !call->router->halted && ((struct router_hold *)call->arg)->generation == call->generation;
}

/* Takes over the reference of the call that has ended. */
static void move_list(struct router_call *ended, enum mail_list_kind kind, const struct router_call_ops *ops)
{
	struct router_hold *hold = ended->arg;
	struct router_call *call = router_call_new(hold->router, MAIL_OP_LIST, hold->account.bucket, ops, hold);

	if (!call) {
		move_end(ended, -ENOMEM);
		return;
	}
	call->unordered = call->request.call.synced = true;
	call->request.list.kind = kind;
	call->request.list.account = &hold->account;
	call->request.list.mailbox = hold->watch->mailbox;
	if (kind == MAIL_LIST_MAILBOXES)
		rows_collect(&call->request.list, &call->rows);
	else if (!hold->replica)
		call->request.list.sets = &hold->watch->sets;
	router_call_queue(call);
}

static int mailbox_match(const struct store_mailbox *mailbox, void *id)
{
	return id_equals(&mailbox->id, id);
}

static void move_checked(struct router_call *call, int error)
{
	struct router_hold *hold = call->arg;
	const struct mail_list match = { .kind = MAIL_LIST_MAILBOXES,
					 .each_mailbox = mailbox_match,
					 .arg = &hold->watch->mailbox };

	if (move_continues(call, error))
		move_compare(hold, NULL, 0, rows_visit(&match, &call->rows) != 0);
	move_end(call, error);
}

static void move_listed(struct router_call *call, int error)
{
	static const struct router_call_ops ops = { .done = move_checked };
	struct router_hold *hold = call->arg;
	const struct mail_list *list = &call->request.list;
	KEEL_AUTO_FREE struct store_message *messages = error ? NULL : list->messages;

	if (move_continues(call, error) && !list->n && !id_equals(&list->mailbox, &hold->account.id)) {
		move_list(call, MAIL_LIST_MAILBOXES, &ops);
		return;
	}
	if (move_continues(call, error))
		move_compare(hold, messages, list->n, true);
	move_end(call, error);
}

/* The listing needs no barrier if the subscription is at the target that has just passed one. */
static void move_subscribed(struct router_call *call, int error)
{
	static const struct router_call_ops ops = { .done = move_listed };
	struct router_hold *hold = call->arg;

	if (move_continues(call, error) && call->router->bindings[hold->account.bucket].syncing) {
		move_list(call, MAIL_LIST_MESSAGES, &ops);
		return;
	}
	router_hold_detach(hold);
	move_end(call, error);
}

bool router_watch_move(struct router_hold *hold)
{
	static const struct router_call_ops ops = { watch_local, watch_accept, move_subscribed };
	struct router_call *call = router_hold_call(hold, MAIL_OP_WATCH, &ops);

	router_check_thread(hold->router);
	if (!call)
		return false;
	pthread_mutex_lock(&hold->lock);
	hold->watch->moving = true;
	keel_buffer_free(&hold->watch->backlog);
	pthread_mutex_unlock(&hold->lock);
	call->unordered = true;
	watch_prepare(call, hold);
	router_call_queue(call);
	return true;
}
