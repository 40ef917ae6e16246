// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/net/loop.h"

#include <errno.h>
#include <event2/thread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/container.h"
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

static void drain_continue(struct loop *loop)
{
	if (loop->ops->drain)
		loop->ops->drain(loop);
	if (!loop->connections)
		event_base_loopbreak(loop->base);
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
	struct loop *loop = arg;

	loop->now = seconds();
	loop_note_progress(loop);
	if (loop->ops->tick)
		loop->ops->tick(loop);
	if (loop->draining)
		drain_continue(loop);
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
	drain_continue(loop);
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
	const struct loop *loop = KEEL_CONTAINER_OF(post, struct loop, ended_post);
	struct node *node = loop->node;

	if (!--node->loops_running && node->stopping)
		loop->ops->stopped(node->service);
}

static void *run(void *arg)
{
	struct loop *loop = arg;

	event_base_dispatch(loop->base);
	loop->ended_post.run = run_ended;
	keel_post_send(loop->node->box, &loop->ended_post);
	return NULL;
}

int loop_new(struct node *node, unsigned index, const struct loop_ops *ops, struct loop **out)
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
	loop->ops = ops;
	/* only this thread touches the base: others send posts */
	event_config_set_flag(config, EVENT_BASE_FLAG_NOLOCK);
	loop->base = event_base_new_with_config(config);
	if (!loop->base)
		goto fail;
	ret = keel_post_box_new(loop->base, &loop->box);
	if (!ret)
		ret = ops->init(loop);
	if (ret)
		goto fail;
	ret = -ENOMEM;
	loop->tick = event_new(loop->base, -1, EV_PERSIST, on_tick, loop);
	if (!loop->tick || event_add(loop->tick, &second))
		goto fail;
	loop->rules = rules_get(node->rules);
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
	if (loop->ops)
		loop->ops->exit(loop);
	if (loop->tick)
		event_free(loop->tick);
	if (loop->base)
		event_base_free(loop->base);
	rules_put(&loop->rules);
	free(loop);
}
