// SPDX-License-Identifier: GPL-2.0-or-later
/* The thread "fronts". It accepts the clients of a front's ports, so those outlast the front, and keeps one running. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "porcupined/daemon/fronts/front.h"
#include "porcupined/front/link/rules.h"
#include "porcupined/front/net/listener.h"
#include "porcupined/node/dns/resolver.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define ACCEPTS_AT_ONCE 8
#define STEADY_MS 10000 /* after which a death counts as the first */
#define PAUSE_FIRST_MS 50
#define PAUSE_DOUBLINGS_MAX 6

struct rules_post {
	struct keel_post post;
	struct fronts *fronts;
	struct rules *rules;
	struct keel_buffer encoded;
};

/* ---- clients ---- */

static void accepting_set(struct fronts *fronts, bool is_accepting)
{
	if (fronts->is_accepting == is_accepting)
		return;
	fronts->is_accepting = is_accepting;
	for (size_t i = 0; i < fronts->node->n_listeners; i++) {
		if (!fronts->accepting[i])
			continue;
		if (is_accepting)
			event_add(fronts->accepting[i], NULL);
		else
			event_del(fronts->accepting[i]);
	}
}

void fronts_accept_update(struct fronts *fronts)
{
	accepting_set(fronts, fronts->pid && !fronts->is_draining && !front_is_congested(fronts->front));
}

static void client_pass(struct fronts *fronts, const struct listener *listener, int fd, struct sockaddr_storage address)
{
	struct keel_buffer payload = { 0 };
	struct codec c = codec_writer(&payload);

	/* Whoever connects after the answer to a reload gets the new rules. */
	keel_post_box_run(fronts->box);
	if (!fronts->pid || fronts->is_draining) {
		close(fd);
		return;
	}
	codec_text(&c, &(const char *){ listener->name });
	keel_buffer_putc(&payload, listener->protocol);
	LINK_CODE_VALUE(&c, address);
	front_send(fronts->front, LINK_CONNECTION, &payload, fd);
}

static void listener_readable(evutil_socket_t fd, short what, void *arg)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	struct fronts *fronts = arg;
	const struct listener *listener = fronts->node->listeners;

	while (listener->fd != fd)
		listener++;
	for (int i = 0; i < ACCEPTS_AT_ONCE && fronts->is_accepting; i++) {
		struct sockaddr_storage address = { 0 };
		socklen_t len = sizeof(address);
		const int client = accept4(fd, (struct sockaddr *)&address, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);

		if (client >= 0) {
			client_pass(fronts, listener, client, address);
		} else if (errno == EAGAIN) {
			return;
		} else if (errno != EINTR && errno != ECONNABORTED) {
			keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot accept a connection", "listener",
					 listener->name, "why", strerror(errno), NULL);
			/* The socket stays readable, so asking again before the next tick would spin. */
			accepting_set(fronts, false);
		}
	}
}

/* ---- keeping a front ---- */

static void starter_answer(struct fronts *fronts, int error)
{
	if (fronts->starter)
		keel_completion_end(keel_take(fronts->starter), error);
}

void fronts_note_ready(struct fronts *fronts)
{
	if (!fronts->starter)
		keel_log(KEEL_LOG_NOTICE, "a front is back", "front", FRONT_NAME, "pid", KEEL_N(fronts->pid), NULL);
	fronts_accept_update(fronts);
	starter_answer(fronts, 0);
}

void fronts_note_death(struct fronts *fronts, uint64_t lived_ms)
{
	unsigned pause_ms = 0;

	if (fronts->starter || fronts->is_draining) {
		starter_answer(fronts, -ECHILD);
		event_base_loopbreak(fronts->base);
		return;
	}
	if (lived_ms >= STEADY_MS)
		fronts->quick_deaths = 0;
	if (fronts->quick_deaths)
		pause_ms = PAUSE_FIRST_MS << MIN(fronts->quick_deaths - 1, PAUSE_DOUBLINGS_MAX);
	fronts->quick_deaths++;
	fronts->restarts++;
	event_add(fronts->respawn, &(struct timeval){ pause_ms / 1000, pause_ms % 1000 * 1000L });
}

static void respawn_run(evutil_socket_t fd, short what, void *arg)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	const int ret = front_spawn(arg);

	if (!ret)
		return;
	keel_count(&node_metric.front_deaths);
	keel_log_limited(&limit, KEEL_LOG_ERROR, "cannot start a front", "front", FRONT_NAME, "why", strerror(-ret),
			 NULL);
	fronts_note_death(arg, 0);
}

static void tick_run(evutil_socket_t fd, short what, void *arg)
{
	struct fronts *fronts = arg;

	fronts->beat = mail_now() / 1000;
	front_metrics_collect();
	if (fronts->front)
		front_watch(fronts->front);
	fronts_accept_update(fronts);
}

static void ended_run(struct keel_post *post)
{
	struct node *node = KEEL_CONTAINER_OF(post, struct fronts, ended_post)->node;

	if (!--node->loops_running && node->stopping)
		keel_service_stopped(node->service);
}

/* The kernel kills a front when the thread that has started it ends, so all start here. */
static void *thread_run(void *arg)
{
	struct fronts *fronts = arg;

	event_active(fronts->respawn, EV_TIMEOUT, 0);
	event_base_dispatch(fronts->base);
	fronts->is_draining = true;
	if (fronts->front)
		front_end_now(fronts->front);
	resolver_cancel(fronts->resolver);
	fronts->ended_post.run = ended_run;
	keel_post_send(fronts->node->box, &fronts->ended_post);
	return NULL;
}

/* ---- from the main thread ---- */

static void rules_run(struct keel_post *post)
{
	KEEL_AUTO_FREE struct rules_post *next = KEEL_CONTAINER_OF(post, struct rules_post, post);
	struct fronts *fronts = next->fronts;

	if (!next->rules->tls)
		fronts->tls_serial = 0;
	else if (!fronts->rules || fronts->rules->tls != next->rules->tls)
		fronts->tls_serial++;
	rules_put(&fronts->rules);
	fronts->rules = next->rules;
	keel_buffer_free(&fronts->encoded_rules);
	fronts->encoded_rules = next->encoded;
	if (fronts->front)
		front_send_rules(fronts->front);
}

int fronts_set_rules(struct fronts *fronts, const struct node_settings *settings, struct rules *rules)
{
	KEEL_AUTO_FREE struct rules_post *next = fronts ? calloc(1, sizeof(*next)) : NULL;
	struct codec c;

	if (!next)
		return fronts ? -ENOMEM : 0;
	c = codec_writer(&next->encoded);
	link_rules_encode(&c, settings, rules);
	if (!codec_ok(&c)) {
		keel_buffer_free(&next->encoded);
		return -ENOMEM;
	}
	next->post.run = rules_run;
	next->fronts = fronts;
	next->rules = rules_get(rules);
	keel_post_send(fronts->box, &keel_take(next)->post);
	return 0;
}

static void drain_run(struct keel_post *post)
{
	struct fronts *fronts = KEEL_CONTAINER_OF(post, struct fronts, drain_post);

	fronts->is_draining = true;
	fronts_accept_update(fronts);
	if (fronts->pid)
		front_send(fronts->front, LINK_DRAIN, &(struct keel_buffer){ 0 }, -1);
	else
		event_base_loopbreak(fronts->base);
}

void fronts_drain(struct fronts *fronts)
{
	if (!fronts)
		return;
	fronts->drain_post.run = drain_run;
	keel_post_send(fronts->box, &fronts->drain_post);
}

static void halt_run(struct keel_post *post)
{
	event_base_loopbreak(KEEL_CONTAINER_OF(post, struct fronts, halt_post)->base);
}

void fronts_halt(struct fronts *fronts)
{
	if (!fronts || !fronts->has_thread)
		return;
	fronts->halt_post.run = halt_run;
	keel_post_send(fronts->box, &fronts->halt_post);
	pthread_join(fronts->thread, NULL);
	fronts->has_thread = false;
}

void fronts_finish(struct fronts *fronts)
{
	if (fronts && fronts->box)
		keel_post_box_run(fronts->box);
}

static int events_create(struct fronts *fronts)
{
	const struct node *node = fronts->node;

	fronts->tick = event_new(fronts->base, -1, EV_PERSIST, tick_run, fronts);
	fronts->respawn = evtimer_new(fronts->base, respawn_run, fronts);
	fronts->accepting = (struct event **)calloc(node->n_listeners, sizeof(struct event *));
	if (!fronts->tick || !fronts->respawn || !fronts->accepting)
		return -ENOMEM;
	for (size_t i = 0; i < node->n_listeners; i++) {
		if (node->listeners[i].kind)
			continue;
		fronts->accepting[i] =
			event_new(fronts->base, node->listeners[i].fd, EV_READ | EV_PERSIST, listener_readable, fronts);
		if (!fronts->accepting[i])
			return -ENOMEM;
	}
	return event_add(fronts->tick, &(struct timeval){ .tv_sec = 1 }) ? -ENOMEM : 0;
}

static int fronts_init(struct fronts *fronts, struct node *node)
{
	int ret;

	fronts->node = node;
	fronts->beat = mail_now() / 1000;
	front_sessions_init(fronts);
	fronts->base = event_base_new();
	ret = fronts->base ? keel_post_box_new(fronts->base, &fronts->box) : -ENOMEM;
	if (!ret)
		ret = resolver_new(fronts->base, node->settings->queue_dns, &fronts->resolver);
	if (!ret)
		ret = events_create(fronts);
	if (!ret)
		ret = fronts_set_rules(fronts, node->settings, node->rules);
	fronts_finish(fronts);
	return ret;
}

static bool node_needs_front(const struct node *node)
{
	for (size_t i = 0; i < node->n_listeners; i++)
		if (!node->listeners[i].kind)
			return true;
	return false;
}

int fronts_start(struct node *node, struct keel_buffer *error)
{
	struct keel_completion started;
	struct fronts *fronts;
	int ret;

	if (!node_needs_front(node))
		return 0;
	fronts = node->fronts = calloc(1, sizeof(*fronts));
	ret = fronts ? fronts_init(fronts, node) : -ENOMEM;
	if (ret)
		return ret;
	keel_completion_init(&started);
	fronts->starter = &started;
	ret = keel_thread_start(&fronts->thread, "fronts", thread_run, fronts);
	if (ret) {
		starter_answer(fronts, ret);
	} else {
		fronts->has_thread = true;
		node->loops_running++;
	}
	ret = keel_completion_wait(&started);
	if (ret == -ECHILD)
		keel_buffer_puts(error, LINK_PROGRAM " did not start; the lines above have the cause");
	return ret;
}

void fronts_free(struct fronts **at)
{
	KEEL_AUTO_FREE struct fronts *fronts = keel_take(*at);

	if (!fronts)
		return;
	keel_post_box_free(&fronts->box);
	resolver_free(&fronts->resolver);
	for (size_t i = 0; fronts->accepting && i < fronts->node->n_listeners; i++)
		if (fronts->accepting[i])
			event_free(fronts->accepting[i]);
	free((void *)fronts->accepting);
	if (fronts->tick)
		event_free(fronts->tick);
	if (fronts->respawn)
		event_free(fronts->respawn);
	if (fronts->base)
		event_base_free(fronts->base);
	rules_put(&fronts->rules);
	keel_buffer_free(&fronts->encoded_rules);
}
