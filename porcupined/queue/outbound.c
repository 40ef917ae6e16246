// SPDX-License-Identifier: GPL-2.0-or-later
/* The outbound thread: its beginning and end, and what others tell it. */
#include "porcupined/queue/outbound.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/mail/queue/queue.h"
#include "porcupined/node/dns/dns_lookup.h"
#include "porcupined/node/metrics.h"
#include "porcupined/queue/delegate.h"
#include "porcupined/queue/delegation.h"
#include "porcupined/queue/dispatch.h"
#include "porcupined/queue/inquiry.h"
#include "porcupined/queue/intake.h"
#include "porcupined/queue/peers.h"
#include "porcupined/queue/queues.h"
#include "porcupined/queue/reach.h"
#include "porcupined/queue/relay/callouts.h"
#include "porcupined/queue/relay/signing.h"
#include "porcupined/queue/schedule.h"
#include "porcupined/queue/tls/verify.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/thread.h"

int outbound_account(struct node *node)
{
	struct mail_edit edit = { MAIL_EDIT_ACCOUNT, { .flags = STORE_ACCOUNT_DISABLED, .address = QUEUE_ADDRESS } };
	struct mail_account find = { .call.synced = true, .address = QUEUE_ADDRESS, .account = &node->queue };
	struct mail_submit create = { .command = MAIL_DIRECTORY, .edits = &edit, .n_edits = 1 };

	/* A member may have no replica of the account, and must start without its peers. */
	if (mail_replicated(node->mail)) {
		find.call.nowait = true;
		if (mail_account(node->mail, &find) != MAIL_DONE)
			node->queue = (struct store_account){ .bucket = find.call.bucket };
		return 0;
	}
	mail_account(node->mail, &find);
	/* An incomplete store may have lost the account. It accepts no mail, so an empty queue will do. */
	if (find.call.error != -ENOENT)
		return find.call.error == -ENODATA ? 0 : find.call.error;
	if (mail_submit(node->mail, &create) != MAIL_DONE)
		return create.call.error;
	mail_account(node->mail, &find);
	return find.call.error;
}

/* ---- the thread -------------------------------------------------------------------------------------------------- */

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
	struct outbound *o = arg;

	if (dispatch_now() != o->reviewed) {
		queues_review(o);
		reach_review(o);
		delegate_expire(o);
	}
	relay_end_waiting(o);
	callouts_run(o->callouts);
	schedule_run(o);
	inquiry_run(o);
	dispatch_run(o);
	if (o->draining && !o->drained && !o->relays && !o->settling) {
		o->drained = true;
		keel_post_send(o->node->box, &o->ended_post);
	}
}

static void on_gathered(evutil_socket_t fd, short what, void *arg)
{
	struct outbound *o = arg;

	/* A leader that was just deposed would connect beside its successor. */
	queues_follow_leaders(o);
	for (struct outbound_queue *queue = &o->queue; queue; queue = queue->next)
		queue->ready = intake_complete(queue->intake);
	dispatch_run(o);
}

static void *run(void *arg)
{
	struct outbound *o = arg;

	queues_review(o);
	event_base_dispatch(o->base);
	return NULL;
}

/* On the node's main thread: as a loop's end. */
static void run_ended(struct keel_post *post)
{
	struct node *node = KEEL_CONTAINER_OF(post, struct outbound, ended_post)->node;

	if (!--node->loops_running && node->stopping)
		keel_service_stopped(node->service);
}

static void run_drain(struct keel_post *post)
{
	struct outbound *o = KEEL_CONTAINER_OF(post, struct outbound, drain_post);

	o->draining = true;
	relay_end_idle(o, false);
	callouts_cancel(o->callouts);
	/* who looks for a server hears of it so */
	resolver_cancel(o->resolver);
	dispatch_soon(o);
}

void outbound_drain(struct outbound *o)
{
	o->drain_post.run = run_drain;
	keel_post_send(o->box, &o->drain_post);
}

static void run_halt(struct keel_post *post)
{
	struct outbound *o = KEEL_CONTAINER_OF(post, struct outbound, halt_post);

	o->draining = true;
	relay_end_idle(o, true);
	callouts_cancel(o->callouts);
	resolver_free(&o->resolver);
	event_base_loopbreak(o->base);
}

struct new_rules {
	struct keel_post post;
	struct outbound *o;
	struct rules *rules;
};

static void run_rules(struct keel_post *post)
{
	struct new_rules *n = (struct new_rules *)(void *)post;

	/* A node that stops has no resolver left. */
	if (n->o->resolver)
		dns_lookups_set_validation(resolver_lookups(n->o->resolver), n->rules->queue.dane);
	holds_review(n->o, n->rules);
	rules_put(&n->o->rules);
	n->o->rules = n->rules;
	free(n);
}

int outbound_set_rules(struct outbound *o, struct rules *rules)
{
	struct new_rules *n = malloc(sizeof(*n));

	if (!n)
		return -ENOMEM;
	*n = (struct new_rules){ .post.run = run_rules, .o = o, .rules = rules_get(rules) };
	keel_post_send(o->box, &n->post);
	return 0;
}

/* ---- life ------------------------------------------------------------------------------------------------------------ */

static int set_up(struct outbound *o)
{
	static const struct timeval second = { .tv_sec = 1 };
	const struct node_settings *s = o->node->settings;
	int ret;

	if (getentropy(&o->incarnation, sizeof(o->incarnation)))
		return -errno;
	o->base = event_base_new();
	if (*s->smarthost)
		o->smarthost = strdup(s->smarthost);
	if (!o->base || (*s->smarthost && !o->smarthost))
		return -ENOMEM;
	o->tick = event_new(o->base, -1, EV_PERSIST, on_tick, o);
	o->soon = event_new(o->base, -1, 0, on_tick, o);
	o->gathered = evtimer_new(o->base, on_gathered, o);
	if (!o->gathered || !o->soon || !o->tick || event_add(o->tick, &second))
		return -ENOMEM;
	ret = keel_post_box_new(o->base, &o->box);
	if (!ret)
		ret = queues_init(o);
	if (!ret)
		ret = resolver_new(o->base, s->queue_dns, &o->resolver);
	if (ret)
		return ret;
	dns_lookups_watch(resolver_lookups(o->resolver));
	ret = dns_lookups_set_anchor(resolver_lookups(o->resolver), s->queue_trust_anchor);
	if (ret)
		return ret;
	dns_lookups_set_validation(resolver_lookups(o->resolver), o->rules->queue.dane);
	o->verifier = verifier_new(o->node, o->base, o->resolver, s);
	o->callouts = callouts_new(o);
	return o->verifier && o->callouts ? 0 : -ENOMEM;
}

static void outbound_callout(struct outbound *o, struct callout *callout)
{
	callouts_submit(o->callouts, callout);
}

int outbound_start(struct node *node, struct outbound **out)
{
	struct outbound *o = calloc(1, sizeof(*o));
	int ret;

	if (!o)
		return -ENOMEM;
	o->node = node;
	o->replicated = mail_replicated(node->mail);
	o->rules = rules_get(node->rules);
	o->ended_post.run = run_ended;
	dispatch_init(o);
	ret = set_up(o);
	if (!ret)
		ret = keel_thread_start(&o->thread, "outbound", run, o);
	if (ret) {
		outbound_free(&o);
		return ret;
	}
	o->started = true;
	node->loops_running++;
	node->callout_submit = outbound_callout;
	*out = o;
	return 0;
}

void outbound_halt(struct outbound *o)
{
	if (!o || !o->started)
		return;
	o->halt_post.run = run_halt;
	keel_post_send(o->box, &o->halt_post);
	pthread_join(o->thread, NULL);
	o->started = false;
	o->halted = true;
	o->node->callout_submit = NULL;
	signing_free(&o->signing);
	keel_worker_pool_free(&o->workers);
	keel_worker_pool_free(&o->askers);
	keel_worker_pool_free(&o->finders);
	/* Calls that have ended release their readers while the store is still open. */
	keel_post_box_run(o->box);
	queues_stop(o);
}

void outbound_free(struct outbound **at)
{
	struct outbound *o = keel_take(*at);

	if (!o)
		return;
	keel_post_box_free(&o->box);
	resolver_free(&o->resolver);
	verifier_free(&o->verifier);
	callouts_free(&o->callouts);
	delegations_free(o);
	dispatch_free(o);
	delegate_exit(o);
	queues_exit(o);
	if (o->tick)
		event_free(o->tick);
	if (o->soon)
		event_free(o->soon);
	if (o->gathered)
		event_free(o->gathered);
	if (o->base)
		event_base_free(o->base);
	rules_put(&o->rules);
	free(o->smarthost);
	free(o);
}

/* ---- operators ---------------------------------------------------------------------------------------------------------- */

/* Somebody waits for the answer. */
struct ask {
	struct keel_post post;
	struct outbound *o;
	struct admin_attempt *rows;
	size_t n;
	struct keel_completion answered;
};

static void run_ask(struct keel_post *post)
{
	struct ask *a = (struct ask *)(void *)post;
	const uint64_t now = dispatch_now();

	for (size_t i = 0; i < a->n; i++) {
		struct admin_attempt *row = &a->rows[i];
		struct item *item = dispatch_find(a->o, row->entry);
		uint64_t due;

		if (!item || item->queue->parked)
			continue;
		row->known = true;
		row->busy = item->busy;
		row->held = item->domain_held;
		row->attempts = item->attempts;
		due = item->due;
		/* The claim of a node that stays down must time out first. */
		if (item->message.flags & QUEUE_CLAIMED && !item->busy && item->clear_due > due)
			due = item->clear_due;
		row->pause = due > now ? due - now : 0;
		if (item->said)
			snprintf(row->said, sizeof(row->said), "%s", item->said);
	}
	keel_completion_end(&a->answered, 0);
}

static void ask(void *arg, struct admin_attempt *rows, size_t n)
{
	struct outbound *o = arg;
	struct ask a = { .post.run = run_ask, .o = o, .rows = rows, .n = n };

	keel_completion_init(&a.answered);
	keel_post_send(o->box, &a.post);
	keel_completion_wait(&a.answered);
}

struct texts_question {
	struct keel_post post;
	struct outbound *o;
	const char *name;
	struct keel_buffer *records;
	struct keel_completion answered;
};

static void texts_answer(void *arg, int result, const struct keel_buffer *records, uint32_t ttl)
{
	struct texts_question *question = arg;

	if (!result)
		result = keel_buffer_append(question->records, records->data, records->len);
	keel_completion_end(&question->answered, result);
}

static void texts_ask(struct keel_post *post)
{
	struct texts_question *question = (struct texts_question *)(void *)post;

	if (question->o->draining) {
		texts_answer(question, -ECANCELED, NULL, 0);
		return;
	}
	/* The operator may just have published the record. */
	dns_lookups_forget(resolver_lookups(question->o->resolver));
	resolver_texts(question->o->resolver, question->name, texts_answer, question);
}

static int texts_find(void *arg, const char *name, struct keel_buffer *records)
{
	struct texts_question question = { { .run = texts_ask }, arg, name, records };

	keel_completion_init(&question.answered);
	keel_post_send(question.o->box, &question.post);
	return keel_completion_wait(&question.answered);
}

struct admin_queue outbound_admin(struct outbound *o)
{
	return (struct admin_queue){
		.ask = ask, .arg = o, .texts = texts_find, .connect = peers_connect, .answer = peers_answer
	};
}
