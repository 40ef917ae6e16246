// SPDX-License-Identifier: GPL-2.0-or-later
/* The outbound thread: its beginning and end, and what others tell it. */
#include "porcupined/outbound/outbound.h"

#include <errno.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/auth/address.h"
#include "porcupined/outbound/dispatch.h"
#include "porcupined/node/tls.h"
#include "porcupined/queue/queue.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define OUTBOUND_OF(post, member) ((struct outbound *)(void *)((char *)(post)-offsetof(struct outbound, member)))

int outbound_account(struct node *node)
{
	struct store_account account = { .flags = STORE_ACCOUNT_DISABLED, .address = QUEUE_ADDRESS };
	struct store_txn *txn;
	int ret = store_account_find(node->store, QUEUE_ADDRESS, &node->queue);

	if (ret != -ENOENT)
		return ret;
	/* An incomplete store may have lost the account. It accepts no mail, so an empty queue will do. */
	if (store_writable(node->store) == -EROFS)
		return 0;
	account.bucket = address_bucket(account.address);
	ret = store_txn_new(node->store, &txn);
	if (ret)
		return ret;
	ret = store_txn_account(txn, &account);
	if (ret)
		store_txn_free(&txn);
	else
		ret = store_commit_wait(node->store, &txn);
	return ret ? ret : store_account_find(node->store, QUEUE_ADDRESS, &node->queue);
}

/* ---- entries that come and go --------------------------------------------------------------------------------- */

struct change {
	struct keel_post post;
	struct outbound *o;
	enum store_event event;
	struct store_message message;
};

/* An entry's strings are in the store only. */
static int load(struct outbound *o, const struct store_message *message)
{
	struct store_reader *reader;
	const char *from, *to;
	char *sender;
	size_t n;
	int ret;

	if (dispatch_find(o, message->lsn))
		return 0;
	ret = store_reader_open(o->node->store, message, &reader);
	if (ret)
		return ret;
	from = store_reader_return_path(reader);
	to = store_reader_delivered_to(reader);
	n = strlen(from) + 1;
	sender = malloc(n + strlen(to) + 1);
	if (sender) {
		memcpy(sender, from, n);
		strcpy(sender + n, to);
	}
	store_reader_free(&reader);
	return sender ? dispatch_add(o, message, sender, sender + n) : -ENOMEM;
}

static void load_one(struct outbound *o, const struct store_message *message)
{
	const int ret = load(o, message);

	if (!ret || ret == -ENOENT)
		return;
	o->incomplete = true;
	keel_log(KEEL_LOG_ERROR, "cannot read an entry of the queue", "entry", KEEL_N(message->lsn), "why",
		 strerror(-ret), NULL);
}

static void take_change(struct outbound *o, const struct change *c)
{
	struct item *item = dispatch_find(o, c->message.lsn);

	if (c->event == STORE_ARRIVED) {
		load_one(o, &c->message);
		dispatch_gather(o);
		return;
	}
	if (!item)
		return;
	if (c->event == STORE_FLAGS)
		item->message.flags = c->message.flags;
	else
		item->gone = true;
	if (!item->busy)
		dispatch_release(item, item->due);
	dispatch_soon(o);
}

static void run_change(struct keel_post *post)
{
	struct change *c = (struct change *)(void *)post;

	if (!c->o->halted)
		take_change(c->o, c);
	free(c);
}

/* On the store's index thread. */
static void tell(struct store_watch *watch, enum store_event event, const struct store_message *message)
{
	struct outbound *o = OUTBOUND_OF(watch, watch);
	struct change *c = message ? malloc(sizeof(*c)) : NULL;

	if (!c) {
		o->incomplete = true;
		return;
	}
	*c = (struct change){ .post.run = run_change, .o = o, .event = event, .message = *message };
	keel_post_send(o->box, &c->post);
}

static void load_all(struct outbound *o)
{
	KEEL_AUTO_FREE struct store_message *list = NULL;
	size_t n;
	int ret;

	o->loaded = dispatch_now();
	o->incomplete = false;
	ret = store_mailbox_list(o->node->store, &o->watch.mailbox, &list, &n);
	if (ret) {
		o->incomplete = true;
		keel_log(KEEL_LOG_ERROR, "cannot read the queue", "why", strerror(-ret), NULL);
		return;
	}
	for (size_t i = 0; i < n; i++)
		load_one(o, &list[i]);
	o->ready = o->newest;
	if (n)
		keel_log(KEEL_LOG_NOTICE, "mail waits for other servers", "recipients", KEEL_N(n), NULL);
}

/* ---- the thread -------------------------------------------------------------------------------------------------- */

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
	struct outbound *o = arg;

	if (o->incomplete && dispatch_now() > o->loaded + o->rules->queue.retry_first)
		load_all(o);
	dispatch_run(o);
	if (o->draining && !o->drained && !o->relays && !o->settling) {
		o->drained = true;
		keel_post_send(o->node->box, &o->ended_post);
	}
}

static void on_gathered(evutil_socket_t fd, short what, void *arg)
{
	struct outbound *o = arg;

	o->ready = o->newest;
	dispatch_run(o);
}

static void *run(void *arg)
{
	struct outbound *o = arg;

	pthread_setname_np(pthread_self(), "outbound");
	o->watch = (struct store_watch){ .mailbox = o->node->queue.id, .tell = tell };
	/* first: what comes while the list is read is told */
	store_watch(o->node->store, &o->watch);
	load_all(o);
	event_base_dispatch(o->base);
	return NULL;
}

/* On the node's main thread: as a loop's end. */
static void run_ended(struct keel_post *post)
{
	struct node *node = OUTBOUND_OF(post, ended_post)->node;

	if (!--node->loops_running && node->stopping)
		keel_service_stopped(node->service);
}

static void run_drain(struct keel_post *post)
{
	struct outbound *o = OUTBOUND_OF(post, drain_post);

	o->draining = true;
	relay_end_idle(o, false);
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
	struct outbound *o = OUTBOUND_OF(post, halt_post);

	o->draining = true;
	relay_end_idle(o, true);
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

	o->base = event_base_new();
	o->tls = tls_client_new(false);
	o->tls_verified = tls_client_new(true);
	if (*s->smarthost)
		o->smarthost = strdup(s->smarthost);
	if (!o->base || !o->tls || !o->tls_verified || (*s->smarthost && !o->smarthost))
		return -ENOMEM;
	o->tick = event_new(o->base, -1, EV_PERSIST, on_tick, o);
	o->soon = event_new(o->base, -1, 0, on_tick, o);
	o->gathered = evtimer_new(o->base, on_gathered, o);
	if (!o->gathered || !o->soon || !o->tick || event_add(o->tick, &second))
		return -ENOMEM;
	ret = keel_post_box_new(o->base, &o->box);
	if (!ret)
		ret = resolver_new(o->base, s->queue_dns, o->smarthost != NULL, &o->resolver);
	if (ret == -EINVAL)
		keel_log(KEEL_LOG_ERROR, "queue.dns: not ADDRESS or ADDRESS:PORT", NULL);
	return ret;
}

int outbound_start(struct node *node, struct outbound **out)
{
	struct outbound *o = calloc(1, sizeof(*o));
	int ret;

	if (!o)
		return -ENOMEM;
	o->node = node;
	o->rules = rules_get(node->rules);
	o->ended_post.run = run_ended;
	dispatch_init(o);
	ret = set_up(o);
	if (!ret)
		ret = -pthread_create(&o->thread, NULL, run, o);
	if (ret) {
		outbound_free(&o);
		return ret;
	}
	o->started = true;
	node->loops_running++;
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
	store_unwatch(o->node->store, &o->watch);
}

void outbound_free(struct outbound **at)
{
	struct outbound *o = keel_take(*at);

	if (!o)
		return;
	keel_post_box_free(&o->box);
	resolver_free(&o->resolver);
	dispatch_free(o);
	if (o->tick)
		event_free(o->tick);
	if (o->soon)
		event_free(o->soon);
	if (o->gathered)
		event_free(o->gathered);
	if (o->base)
		event_base_free(o->base);
	SSL_CTX_free(o->tls);
	SSL_CTX_free(o->tls_verified);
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
	bool retry;
	sem_t answered;
};

static void run_ask(struct keel_post *post)
{
	struct ask *a = (struct ask *)(void *)post;
	const uint64_t now = dispatch_now();

	for (size_t i = 0; i < a->n; i++) {
		struct admin_attempt *row = &a->rows[i];
		struct item *item = dispatch_find(a->o, row->entry);

		if (!item)
			continue;
		if (a->retry && !item->busy)
			dispatch_release(item, now);
		row->known = true;
		row->busy = item->busy;
		row->attempts = item->attempts;
		row->pause = item->due > now ? item->due - now : 0;
		if (item->said)
			snprintf(row->said, sizeof(row->said), "%s", item->said);
	}
	if (a->retry)
		dispatch_soon(a->o);
	sem_post(&a->answered);
}

static void ask(void *arg, struct admin_attempt *rows, size_t n, bool retry)
{
	struct outbound *o = arg;
	struct ask a = { .post.run = run_ask, .o = o, .rows = rows, .n = n, .retry = retry };

	sem_init(&a.answered, 0, 0);
	keel_post_send(o->box, &a.post);
	while (sem_wait(&a.answered) && errno == EINTR)
		;
	sem_destroy(&a.answered);
}

struct admin_queue outbound_admin(struct outbound *o)
{
	return (struct admin_queue){ .ask = ask, .arg = o };
}
