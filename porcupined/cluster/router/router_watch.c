// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Watches. Each knows the position of its owner in the mailbox's history. A watch starts and moves with the same call,
 * which subscribes and lists the changes since a position. The events that have come meanwhile follow.
 */
#include "porcupined/cluster/router/router_state.h"
#include "porcupined/mail/value/version.h"

void router_watch_free(struct router_watch *watch)
{
	if (!watch)
		return;
	mirror_keywords_exit(&watch->keywords);
	mail_changes_free(&watch->own_changes);
	keel_buffer_free(&watch->backlog);
	keel_buffer_free(&watch->known_lsns);
	keel_buffer_free(&watch->names);
	keel_buffer_free(&watch->sets);
	free(watch);
}

struct router_hold *router_watch_get(struct router *router, const struct store_account *owner)
{
	struct router_hold *hold;

	pthread_mutex_lock(&router->lock);
	LIST_FOREACH(hold, &router->bindings[owner->bucket].holds, link)
	{
		if (hold->watch && hold->watch->owner == owner) {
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

/* ---- events; the caller holds the hold's lock ---- */

static void watch_tell(const struct router_watch *watch, enum store_event event, const struct store_message *message)
{
	if (watch->request)
		watch->request->notify(watch->request, event, message);
}

static void position_advance(struct mail_position *position, const struct router_event *e)
{
	position->modseq = e->message.modseq;
	if (e->event == STORE_EXPUNGED)
		position->messages--;
	if (e->event != STORE_ARRIVED)
		return;
	position->messages++;
	if (e->message.uid >= position->uidnext)
		position->uidnext = e->message.uid + 1;
}

static void watch_deliver(struct router_watch *watch, const struct router_event *e)
{
	if (watch->is_calling) {
		keel_buffer_append(&watch->backlog, e, sizeof(*e));
		return;
	}
	if (e->event == STORE_MAILBOX_GONE) {
		watch_tell(watch, e->event, NULL);
		return;
	}
	if (!mail_position_precedes(&watch->listed, &e->message) || !router_old_watch_admits(watch, e))
		return;
	position_advance(&watch->position, e);
	watch->has_digests |= e->message.keyword_digest != 0;
	watch_tell(watch, e->event, &e->message);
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
			request_code_names(events, &hold->watch->keywords.names);
		} else if (kind == ROUTER_EVENT_SETS) {
			codec_slice(events, &sets, &len);
			mirror_sets_add(&hold->watch->keywords, sets, len);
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

/* ---- the changes that a move has found; the caller holds the hold's lock ---- */

/* A range is notified when the next one is known, so that the last can be marked. */
static void vanished_add(const struct router_watch *watch, struct store_message *range, uint32_t first, uint32_t end)
{
	if (first >= end)
		return;
	if (range->size)
		watch_tell(watch, STORE_VANISHED, range);
	range->uid = first;
	range->size = end - first;
}

static void vanished_tell(const struct router_watch *watch, const struct mail_changes *changes)
{
	const uint32_t end = watch->position.uidnext;
	struct store_message range = { .mailbox = watch->mailbox, .modseq = watch->position.modseq + 1 };
	size_t n, gone;
	const struct store_message *messages = mail_changes_messages(changes, &n);
	const uint32_t *uids = mail_changes_expunged(changes, &gone);
	uint32_t next = 1;

	for (size_t i = 0; i < gone; i++)
		vanished_add(watch, &range, uids[i], uids[i] + 1);
	if (changes->is_whole) {
		for (size_t i = 0; i < n && messages[i].uid && messages[i].uid < end; i++) {
			vanished_add(watch, &range, next, messages[i].uid);
			next = messages[i].uid + 1;
		}
		vanished_add(watch, &range, next, end);
	}
	range.flags = MAIL_VANISHED_LAST;
	if (range.size)
		watch_tell(watch, STORE_VANISHED, &range);
}

/* Expunges come first, because their MODSEQ is only a lower bound. A queue that has used up its UIDs has zeros. */
static void changes_tell(const struct router_watch *watch, const struct mail_changes *changes)
{
	size_t n;
	const struct store_message *messages = mail_changes_messages(changes, &n);

	vanished_tell(watch, changes);
	for (size_t i = 0; i < n; i++) {
		if (messages[i].uid >= watch->position.uidnext || !messages[i].uid)
			watch_tell(watch, STORE_ARRIVED, &messages[i]);
		else if (messages[i].modseq > watch->position.modseq)
			watch_tell(watch, STORE_FLAGS, &messages[i]);
	}
}

/* ---- the call ---- */

static bool watch_is_moving(const struct router_call *call)
{
	return !call->outer;
}

static void watch_prepare(struct router_call *call)
{
	struct router_hold *hold = call->arg;
	struct router_watch *watch = hold->watch;
	const bool is_old = !call->replica &&
			    call->router->host->version(call->router->host) < CLUSTER_VERSION_FINISH_0_7;

	if (router_old_watch_continues(call)) {
		router_old_watch_prepare(call);
		return;
	}
	/* Steps at a node of the previous release may have subscribed there. */
	if (hold->generation)
		router_hold_detach(hold);
	pthread_mutex_lock(&hold->lock);
	watch->is_calling = true;
	keel_buffer_free(&watch->backlog);
	pthread_mutex_unlock(&hold->lock);
	keel_buffer_free(&watch->sets);
	watch->step = ROUTER_STEP_NONE;
	watch->changes->sets = call->replica ? NULL : &watch->sets;
	/* A replica that has returned, or taken the place of another, may continue a different history. */
	if (!watch_is_moving(call) && watch->changes->epoch != call->generation)
		watch->changes->known = (struct mail_position){ 0 };
	call->request.watch = (struct mail_watch){ .call = call->request.call,
						   .account = &hold->account,
						   .mailbox = watch->mailbox,
						   .changes = watch->changes,
						   .keywords = &watch->names };
	call->request.call.op = MAIL_OP_WATCH;
	/* Without changes, the owner reads nothing yet, and a node must start without a majority. */
	call->request.call.synced = call->outer && (call->outer->synced || watch->changes == &watch->own_changes);
	if (is_old)
		router_old_watch_prepare(call);
}

static void watch_returned(struct mail_call *local)
{
	router_call_returned(KEEL_CONTAINER_OF(local, struct router_hold, local.watch.call)->watch->call, local->error);
}

/* The replica keeps the address of its request, which must therefore outlast the call. */
static int watch_local(struct router_call *call)
{
	struct router_hold *hold = call->arg;
	struct mail_watch *local = &hold->local.watch;

	hold->watch->call = call;
	*local = call->request.watch;
	local->call.done = watch_returned;
	local->notify = watch_notify;
	return router_replica_start(call->replica, &local->call);
}

static void backlog_flush(struct router_watch *watch)
{
	watch->is_calling = false;
	/* A watch that has missed a change ends as if its mailbox were gone. */
	if (watch->backlog.failed)
		watch_tell(watch, STORE_MAILBOX_GONE, NULL);
	for (size_t at = 0; !watch->backlog.failed && at < watch->backlog.len; at += sizeof(struct router_event))
		watch_deliver(watch, (const void *)(watch->backlog.data + at));
	keel_buffer_free(&watch->backlog);
}

static int changes_take(struct router_call *call)
{
	struct router_hold *hold = call->arg;
	struct router_watch *watch = hold->watch;
	struct mail_changes *changes = watch->changes;
	struct keel_buffer *names = watch_is_moving(call) ? NULL : watch->request->keywords;
	size_t n;
	const struct store_message *messages = mail_changes_messages(changes, &n);

	if (names) {
		keel_buffer_clear(names);
		keel_buffer_append(names, watch->keywords.names.data, watch->keywords.names.len);
	}
	mirror_sets_add(&watch->keywords, watch->sets.data, watch->sets.len);
	keel_buffer_free(&watch->sets);
	if (watch_is_moving(call))
		changes_tell(watch, changes);
	watch->has_digests |= changes->has_digests;
	for (size_t i = 0; i < n; i++)
		watch->has_digests |= messages[i].keyword_digest != 0;
	watch->position = watch->listed = mail_position_of(&changes->mailbox);
	watch->mailbox = changes->mailbox.id;
	router_old_watch_remember(watch);
	/* If the call is repeated, it must come to the mailbox whose events the owner may have got. */
	changes->name = NULL;
	changes->sets = NULL;
	changes->epoch = call->generation;
	if (changes == &watch->own_changes)
		mail_changes_free(changes);
	backlog_flush(watch);
	return names ? names->failed : 0;
}

void router_watch_names_take(struct router_hold *hold)
{
	pthread_mutex_lock(&hold->lock);
	keel_buffer_free(&hold->watch->keywords.names);
	hold->watch->keywords.names = hold->watch->names;
	hold->watch->names = (struct keel_buffer){ 0 };
	pthread_mutex_unlock(&hold->lock);
}

/* Once the hold is attached, the host's thread may move it. So the changes are taken first. */
static int watch_accept(struct router_call *call)
{
	struct router_hold *hold = call->arg;
	const bool is_old = hold->watch->step != ROUTER_STEP_NONE;
	int ret = 0;

	if (is_old)
		ret = router_old_watch_accept(call);
	else
		router_watch_names_take(hold);
	if (ret)
		return ret;
	pthread_mutex_lock(&hold->lock);
	ret = changes_take(call);
	pthread_mutex_unlock(&hold->lock);
	/* A move that is repeated goes on from here. */
	if (watch_is_moving(call)) {
		hold->watch->changes->known = hold->watch->position;
		hold->watch->changes->has_digests = hold->watch->has_digests;
	}
	if (ret && call->replica)
		mail_unwatch(&hold->local.watch);
	if (ret)
		return ret;
	hold->watch->is_starting = false;
	if (!is_old)
		ret = router_hold_attach(hold, call);
	if (ret)
		hold->watch->is_starting = !watch_is_moving(call);
	return ret;
}

static void watch_started(struct router_call *call, int error)
{
	struct mail_watch *request = KEEL_CONTAINER_OF(call->outer, struct mail_watch, call);
	struct router_hold *hold = call->arg;

	request->subscription = hold;
	if (error)
		mail_unwatch(request);
	else if (request->changes)
		request->mailbox = request->changes->mailbox.id;
	if (request->changes)
		request->changes->sets = NULL;
}

int router_watch_start(struct router *router, struct mail_watch *request)
{
	static const struct router_call_ops ops = {
		.prepare = watch_prepare, .local = watch_local, .accept = watch_accept, .done = watch_started
	};
	struct router_hold *hold = router_hold_new(router, MAIL_OP_WATCH, request->account);
	struct router_call *call;

	if (!hold)
		return -ENOMEM;
	hold->watch = malloc(sizeof(*hold->watch));
	if (hold->watch)
		*hold->watch = (struct router_watch){ .request = request,
						      .owner = request->account,
						      .mailbox = request->mailbox,
						      .is_starting = true,
						      .changes = request->changes ?: &hold->watch->own_changes };
	call = hold->watch ? router_call_wrap(router, &request->call, &ops) : NULL;
	if (!call) {
		router_hold_put(hold);
		return -ENOMEM;
	}
	call->arg = hold;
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
	hold->watch->step = ROUTER_STEP_NONE;
	hold->watch->is_gone = error == -ENOENT;
	if (hold->watch->is_gone) {
		pthread_mutex_lock(&hold->lock);
		watch_tell(hold->watch, STORE_MAILBOX_GONE, NULL);
		pthread_mutex_unlock(&hold->lock);
	}
	router_binding_continue(call->router, hold->account.bucket, hold->closed || hold->watch->is_gone ? 0 : error);
	router_hold_put(hold);
}

bool router_watch_must_move(const struct router_hold *hold)
{
	return hold->watch && !hold->generation && !hold->watch->is_gone && !hold->watch->is_starting;
}

bool router_watch_move(struct router_hold *hold)
{
	static const struct router_call_ops ops = {
		.prepare = watch_prepare, .local = watch_local, .accept = watch_accept, .done = move_end
	};
	struct router_call *call = router_hold_call(hold, MAIL_OP_WATCH, &ops);
	struct router_watch *watch = hold->watch;

	router_check_thread(hold->router);
	if (!call)
		return false;
	pthread_mutex_lock(&hold->lock);
	watch->is_calling = true;
	watch->changes = &watch->own_changes;
	watch->changes->known = watch->position;
	watch->changes->has_digests = watch->has_digests;
	pthread_mutex_unlock(&hold->lock);
	/* The call has a barrier of its own, so it may go to any target. */
	call->unordered = true;
	router_call_queue(call);
	return true;
}
