// SPDX-License-Identifier: GPL-2.0-or-later
/* The supervisor of one kind of front. It accepts the clients of a front's ports, so those outlast the front, and keeps one running. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "porcupined/daemon/fronts/front.h"
#include "porcupined/net/listener.h"
#include "porcupined/node/dns/block_lists.h"
#include "porcupined/node/dns/resolver.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define ACCEPTS_AT_ONCE 8
#define STEADY_MS 10000 /* after which a death counts as the first */
#define PAUSE_FIRST_MS 50
#define PAUSE_DOUBLINGS_MAX 6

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

static bool front_takes_clients(const struct front *front)
{
	return front && !front_is_congested(front) && front->shared->arrivals < link_arrivals_max(front->lingering_max);
}

void fronts_accept_update(struct fronts *fronts)
{
	const bool awaits_first_client = fronts->kind >= LINK_WEB && !fronts->is_running;
	const bool has_capacity = fronts->pid && front_takes_clients(fronts->front);

	accepting_set(fronts, !fronts->is_draining && (awaits_first_client || has_capacity));
}

int fronts_listener_watch(struct fronts *fronts, size_t index)
{
	const int fd = fronts->node->listeners[index].fd;
	struct event **event = &fronts->accepting[index];

	if (*event)
		event_free(keel_take(*event));
	if (fd < 0)
		return 0;
	*event = event_new(fronts->base, fd, EV_READ | EV_PERSIST, fronts_listener_readable, fronts);
	if (!*event)
		return -ENOMEM;
	return fronts->is_accepting && event_add(*event, NULL) ? -ENOMEM : 0;
}

static void client_pass(struct fronts *fronts, const struct listener *listener, int fd,
			const struct sockaddr_storage *address)
{
	const struct link_header header = { .kind = LINK_CONNECTION, .lane = front_lane_choose(fronts->front) };
	struct connection_ticket ticket = { .protocol = listener->protocol, .is_webmail = listener->kind->is_webmail };
	struct keel_buffer payload = { 0 };
	struct codec c = codec_writer(&payload);

	memcpy(&ticket.peer, address, sizeof(ticket.peer.in6));
	ticket.code = front_ticket_code(fronts->front, &ticket);
	codec_number(&c, front_session_admit(fronts->front, header.lane, &ticket), UINT32_MAX);
	codec_text(&c, &(const char *){ listener->kind->service });
	codec_flag(&c, listener->secure);
	codec_number(&c, listener->services, UINT8_MAX);
	LINK_CODE_VALUE(&c, ticket);
	fronts->front->shared->arrivals++;
	front_frame_send(fronts->front, header, &payload, fd);
	fronts_accept_update(fronts);
}

void fronts_listener_readable(evutil_socket_t fd, short what, void *arg)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	struct fronts *fronts = arg;
	const struct listener *listener = fronts->node->listeners;

	if (!fronts->is_running) {
		fronts_run(fronts);
		fronts_accept_update(fronts);
		return;
	}
	while (listener->fd != fd)
		listener++;
	if (fronts->is_accepting)
		front_send_junk_state(fronts->front);
	for (int i = 0; i < ACCEPTS_AT_ONCE && fronts->is_accepting; i++) {
		struct sockaddr_storage address = { 0 };
		socklen_t len = sizeof(address);
		const int client = accept4(fd, (struct sockaddr *)&address, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);

		if (client >= 0) {
			client_pass(fronts, listener, client, &address);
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

/* The kernel kills a front when the thread that has started it ends, so all start on the loop's. */
void fronts_run(struct fronts *fronts)
{
	if (fronts->is_running || fronts->is_draining)
		return;
	fronts->is_running = true;
	fronts->is_needed = true;
	if (fronts->loop)
		fronts->loop->connections++;
	fronts_respawn(-1, 0, fronts);
}

/* The loop ends once it drains too, and its logins have ended. */
void fronts_stop(struct fronts *fronts)
{
	fronts->is_draining = true;
	front_tasks_close(fronts);
	front_servers_close(fronts);
	if (!fronts->is_running)
		return;
	fronts->is_running = false;
	event_del(&fronts->respawn);
	if (fronts->front)
		front_end_now(fronts->front);
	if (!fronts->loop)
		return;
	resolver_cancel(fronts->loop->resolver);
	if (fronts->kind == LINK_INBOUND)
		block_lists_cancel();
	loop_one_less(fronts->loop);
}

void fronts_note_ready(struct fronts *fronts)
{
	if (fronts->quick_deaths)
		keel_log(KEEL_LOG_NOTICE, "a front is back", "front", fronts->name, "pid", KEEL_N(fronts->pid), NULL);
	fronts_accept_update(fronts);
	starter_answer(fronts, 0);
	front_tasks_start(fronts);
	front_servers_pass(fronts);
}

void fronts_note_death(struct fronts *fronts, uint64_t lived_ms)
{
	unsigned pause_ms = 0;

	if (fronts->starter || fronts->is_draining) {
		starter_answer(fronts, -ECHILD);
		fronts_stop(fronts);
		return;
	}
	if (lived_ms >= STEADY_MS)
		fronts->quick_deaths = 0;
	if (fronts->quick_deaths)
		pause_ms = PAUSE_FIRST_MS << MIN(fronts->quick_deaths - 1, PAUSE_DOUBLINGS_MAX);
	fronts->quick_deaths++;
	fronts->restarts++;
	event_add(&fronts->respawn, &(struct timeval){ pause_ms / 1000, pause_ms % 1000 * 1000L });
}

void fronts_respawn(evutil_socket_t fd, short what, void *arg)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	struct fronts *fronts = arg;
	const int ret = front_spawn(fronts);

	if (!ret)
		return;
	keel_count(&node_metric.front_deaths);
	keel_log_limited(&limit, KEEL_LOG_ERROR, "cannot start a front", "front", fronts->name, "why", strerror(-ret),
			 NULL);
	front_servers_close(fronts);
	fronts_note_death(fronts, 0);
}

/* A review reads every session's account, so a series of changes gets one review a second. */
void fronts_review_now(struct fronts *fronts)
{
	fronts->reviewed = fronts->loop->now;
	fronts->loop->review_due = false;
	if (fronts->pid)
		front_logins_review(fronts->front);
}

static bool front_is_serving(const struct front *front)
{
	return front && front->fronts->pid && !front->silent_ticks;
}

void fronts_tick(evutil_socket_t fd, short what, void *arg)
{
	struct fronts *fronts = arg;

	front_metrics_collect();
	if (fronts->loop && fronts->loop->review_due)
		fronts_review_now(fronts);
	if (fronts->pid)
		front_passes_review(fronts->front);
	if (fronts->pid)
		front_grants_review(fronts->front);
	if (fronts->pid)
		front_send_junk_state(fronts->front);
	if (fronts->front)
		front_watch(fronts->front);
	if (!fronts->is_running || front_is_serving(fronts->front))
		fronts->outage_ticks = 0;
	else
		fronts->outage_ticks++;
	fronts_accept_update(fronts);
}
