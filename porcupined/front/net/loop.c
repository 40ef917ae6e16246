// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/net/loop.h"

#include <errno.h>
#include <event2/thread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "porcupined/front/net/admission.h"
#include "porcupined/node/dns/resolver.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/heap.h"
#include "tools/lib/keel/thread.h"

uint64_t loop_monotonic_ms(void)
{
	return keel_clock_ms(CLOCK_MONOTONIC_COARSE);
}

static uint64_t seconds(void)
{
	return loop_monotonic_ms() / 1000;
}

void loop_note_progress(struct loop *loop)
{
	atomic_store_explicit(&loop->beat, seconds(), memory_order_relaxed);
}

#define KEEPALIVE_STEPS 30 /* walks in one interval */

/* ---- timeouts: a list for each length, the longest idle first ----------------------------------------- */

void loop_forget(struct loop *loop, struct connection *c)
{
	struct loop_chain *chain = &loop->chains[c->list];

	if (chain->first != c && !c->previous)
		return;
	*(c->previous ? &c->previous->next : &chain->first) = c->next;
	*(c->next ? &c->next->previous : &chain->last) = c->previous;
	c->next = c->previous = NULL;
}

void loop_touch(struct loop *loop, struct connection *c, enum loop_list list)
{
	struct loop_chain *chain = &loop->chains[list];

	if (c->dead)
		return;
	c->active = loop->now;
	if (chain->last == c)
		return;
	loop_forget(loop, c);
	c->list = (uint8_t)list;
	c->previous = chain->last;
	*(chain->last ? &chain->last->next : &chain->first) = c;
	chain->last = c;
}

static uint64_t timeout_of(const struct loop *loop, enum loop_list list)
{
	switch (list) {
	case LOOP_SMTP:
		return loop->rules->settings.smtp_timeout;
	case LOOP_POP3:
		return loop->rules->settings.pop3_timeout;
	case LOOP_IMAP:
		return loop->rules->settings.imap_timeout;
	case LOOP_MANAGESIEVE:
		return loop->rules->settings.managesieve_timeout;
	default:
		return loop->rules->settings.tls_timeout;
	}
}

static void say_goodbye(struct loop *loop)
{
	for (int list = 0; list < LOOP_LISTS; list++) {
		struct connection *c = loop->chains[list].first, *next;

		for (; c; c = next) {
			next = c->next;
			/* waiting ones stay where they are in the list: see connection_expire */
			if (!c->waiting && !c->closing)
				connection_expire(c, CONNECTION_SHUTDOWN);
		}
	}
	if (!loop->connections)
		event_base_loopbreak(loop->base);
}

static void sessions_keep_alive(struct loop *loop)
{
	const uint64_t interval = loop->rules->settings.imap_keepalive;

	/* The walk passes all sessions that have been idle for the interval. */
	if (!interval || loop->now % (interval / KEEPALIVE_STEPS + 1))
		return;
	for (struct connection *c = loop->chains[LOOP_IMAP].first, *next; c && c->active + interval <= loop->now;
	     c = next) {
		next = c->next;
		if (c->kept_alive + interval <= loop->now)
			connection_keep_alive(c);
	}
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
	struct loop *loop = arg;

	loop->now = seconds();
	loop_note_progress(loop);
	for (int list = 0; list < LOOP_LISTS; list++) {
		const uint64_t timeout = timeout_of(loop, (enum loop_list)list);
		struct connection *c = loop->chains[list].first, *next;

		for (; c && c->active + timeout < loop->now; c = next) {
			next = c->next;
			connection_expire(c, CONNECTION_TIMEOUT);
		}
	}
	deadline_tick(loop);
	sessions_keep_alive(loop);
	linger_tick(loop->linger, loop->now);
	keel_heap_thread_tick();
	if (loop->draining)
		say_goodbye(loop);
}

void loop_one_less(struct loop *loop)
{
	loop->connections--;
	if (loop->draining && !loop->connections)
		event_base_loopbreak(loop->base);
}

void loop_wait_begin(struct loop *loop, struct loop_wait *wait, void (*cancel)(struct loop_wait *wait))
{
	wait->cancel = cancel;
	LIST_INSERT_HEAD(&loop->waits, wait, link);
}

void loop_wait_end(struct loop_wait *wait)
{
	if (wait->cancel)
		LIST_REMOVE(wait, link);
	wait->cancel = NULL;
}

static void waits_cancel(struct loop *loop)
{
	while (!LIST_EMPTY(&loop->waits))
		LIST_FIRST(&loop->waits)->cancel(LIST_FIRST(&loop->waits));
}

/* ---- from other threads ---------------------------------------------------------------------------------- */

static void run_drain(struct keel_post *post)
{
	struct loop *loop = KEEL_CONTAINER_OF(post, struct loop, drain_post);
	static const struct timeval often = { .tv_usec = 50000 };

	loop->draining = true;
	waits_cancel(loop);
	event_add(loop->tick, &often);
	say_goodbye(loop);
}

void loop_drain(struct loop *loop)
{
	loop->drain_post.run = run_drain;
	keel_post_send(loop->box, &loop->drain_post);
}

static void run_halt(struct keel_post *post)
{
	struct loop *loop = KEEL_CONTAINER_OF(post, struct loop, halt_post);

	loop->draining = true;
	waits_cancel(loop);
	for (int list = 0; list < LOOP_LISTS; list++)
		while (loop->chains[list].first)
			connection_close(loop->chains[list].first);
	event_base_loopbreak(loop->base);
}

void loop_halt(struct loop *loop)
{
	loop->halt_post.run = run_halt;
	keel_post_send(loop->box, &loop->halt_post);
}

struct new_rules {
	struct keel_post post;
	struct loop *loop;
	struct rules *rules;
};

static void run_rules(struct keel_post *post)
{
	struct new_rules *n = (struct new_rules *)(void *)post;

	rules_put(&n->loop->rules);
	n->loop->rules = n->rules;
	free(n);
}

int loop_set_rules(struct loop *loop, struct rules *rules)
{
	struct new_rules *n = malloc(sizeof(*n));

	if (!n)
		return -ENOMEM;
	*n = (struct new_rules){ .post.run = run_rules, .loop = loop, .rules = rules_get(rules) };
	keel_post_send(loop->box, &n->post);
	return 0;
}

/* ---- life ---------------------------------------------------------------------------------------------------- */

static void run_ended(struct keel_post *post)
{
	struct node *node = KEEL_CONTAINER_OF(post, struct loop, ended_post)->node;

	if (!--node->loops_running && node->stopping)
		keel_service_stopped(node->service);
}

static void *run(void *arg)
{
	struct loop *loop = arg;

	event_base_dispatch(loop->base);
	loop->ended_post.run = run_ended;
	keel_post_send(loop->node->box, &loop->ended_post);
	return NULL;
}

int loop_new(struct node *node, unsigned index, struct rules *rules, struct loop **out)
{
	static const struct timeval second = { .tv_sec = 1 };
	struct loop *loop = calloc(1, sizeof(*loop));
	struct event_config *config = event_config_new();
	int ret = -ENOMEM;

	if (!loop || !config)
		goto fail;
	loop->node = node;
	loop->index = index;
	loop->now = seconds();
	loop->beat = loop->now;
	keel_buffer_init(&loop->out, 0);
	keel_buffer_init(&loop->scratch, 0);
	/* only this thread touches the base: others send posts */
	event_config_set_flag(config, EVENT_BASE_FLAG_NOLOCK);
	loop->base = event_base_new_with_config(config);
	loop->input = malloc(LOOP_INPUT);
	if (!loop->base || !loop->input)
		goto fail;
	ret = keel_post_box_new(loop->base, &loop->box);
	if (!ret)
		ret = admission_init(loop);
	if (!ret)
		ret = pacer_init(&loop->pacer, loop->base);
	if (!ret)
		ret = linger_new(loop->base, &loop->linger);
	if (!ret)
		ret = resolver_new(loop->base, node->settings->queue_dns, &loop->resolver);
	if (ret)
		goto fail;
	ret = -ENOMEM;
	loop->tick = event_new(loop->base, -1, EV_PERSIST, on_tick, loop);
	if (!loop->tick || event_add(loop->tick, &second))
		goto fail;
	loop->rules = rules_get(rules);
	event_config_free(config);
	*out = loop;
	return 0;
fail:
	if (config)
		event_config_free(config);
	loop_free(&loop);
	return ret;
}

int loop_start(struct loop *loop)
{
	char name[KEEL_THREAD_NAME_SIZE];
	int ret;

	snprintf(name, sizeof(name), "loop %u", loop->index);
	ret = keel_thread_start(&loop->thread, name, run, loop);
	loop->started = !ret;
	return ret;
}

void loop_join(struct loop *loop)
{
	if (loop->started)
		pthread_join(loop->thread, NULL);
	loop->started = false;
}

void loop_free(struct loop **at)
{
	struct loop *loop = keel_take(*at);

	if (!loop)
		return;
	keel_post_box_free(&loop->box);
	admission_exit(loop);
	pacer_exit(&loop->pacer);
	linger_free(&loop->linger);
	resolver_free(&loop->resolver);
	if (loop->tick)
		event_free(loop->tick);
	if (loop->base)
		event_base_free(loop->base);
	rules_put(&loop->rules);
	keel_buffer_free(&loop->out);
	keel_buffer_free(&loop->scratch);
	free(loop->input);
	free(loop);
}
