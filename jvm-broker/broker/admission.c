// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/admission.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/http.h>
#include <linux/tcp.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/resource.h>

#include "jvm-broker/broker/metrics.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/networks.h"

/* A download also has its file open; the rest is for the cache, upstream and the operator. */
#define DESCRIPTORS_PER_CONNECTION 3

struct admission_peer {
	TAILQ_ENTRY(admission_peer) link;
	struct admission *admission;
	struct bufferevent *stream;
	struct evhttp_connection *connection; /* NULL while it is new */
	int fd;
	struct keel_share share;
	struct keel_rate rate;
	bool answering;    /* from a complete request to the end of its response */
	uint64_t received; /* bytes up to the end of the last request */
	struct admission_ticket *ticket;
};

struct admission {
	struct keel_share_pool connections, requests;
	struct keel_rate_limit rate;
	struct keel_networks trusted;
	TAILQ_HEAD(, admission_peer) fresh, peers;
	struct admission_peer **by_fd;
	size_t by_fd_n;
	struct event *adopt, *tick;
};

static void peer_end_response(struct admission_peer *peer, bool sent)
{
	struct admission_ticket *ticket = keel_take(peer->ticket);

	peer->answering = false;
	keel_rate_reset(&peer->rate);
	keel_share_set_preemptible(&peer->share, true);
	if (!ticket)
		return;
	ticket->peer = NULL;
	ticket->ended(ticket, sent);
}

static void peer_on_sent(struct evhttp_request *request, void *peer)
{
	peer_end_response(peer, true);
}

static void peer_on_closed(struct evhttp_connection *connection, void *arg)
{
	struct admission_peer *peer = arg;

	peer_end_response(peer, false);
	keel_share_put(&peer->admission->connections, &peer->share);
	peer->admission->by_fd[peer->fd] = NULL;
	TAILQ_REMOVE(&peer->admission->peers, peer, link);
	free(peer);
}

/* Reports an error to evhttp, which keeps a request that is not answered yet. The reset frees the kernel's buffer. */
static void stream_abort(struct bufferevent *stream)
{
	setsockopt(bufferevent_getfd(stream), SOL_SOCKET, SO_LINGER, &(struct linger){ .l_onoff = 1 },
		   sizeof(struct linger));
	bufferevent_trigger_event(stream, BEV_EVENT_READING | BEV_EVENT_ERROR, 0);
}

static void peer_drop(struct admission_peer *peer, _Atomic uint64_t *counter, const char *setting)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };
	char *address;
	uint16_t port;

	evhttp_connection_get_peer(peer->connection, &address, &port);
	keel_log_limited(&limit, KEEL_LOG_WARNING, "closed a connection", "client", address, "limit", setting, NULL);
	keel_count(counter);
	stream_abort(peer->stream);
}

static void peer_admit(struct admission_peer *peer)
{
	struct admission *admission = peer->admission;
	struct keel_share_pool *pool = &admission->connections;
	const struct in6_addr address = keel_networks_address(evhttp_connection_get_addr(peer->connection));
	const bool exempt = keel_networks_contain(&admission->trusted, &address);
	enum keel_share_verdict verdict = keel_share_get(pool, &peer->share, &address, exempt);
	struct keel_share *victim = verdict == KEEL_SHARE_FULL ? keel_share_find_victim(pool, &address) : NULL;

	if (victim) {
		peer_drop(KEEL_CONTAINER_OF(victim, struct admission_peer, share), &broker_metric.closed_full,
			  "descriptors");
		verdict = keel_share_get(pool, &peer->share, &address, exempt);
	}
	if (verdict == KEEL_SHARE_EXCEEDED)
		peer_drop(peer, &broker_metric.closed_share, "limits.client_connections");
	else if (verdict == KEEL_SHARE_FULL)
		peer_drop(peer, &broker_metric.closed_full, "descriptors");
	else
		keel_share_set_preemptible(&peer->share, true);
}

static bool table_reserve(struct admission *admission, size_t fd)
{
	const size_t n = 2 * fd + 1;
	struct admission_peer **table;

	if (fd < admission->by_fd_n)
		return true;
	table = reallocarray(admission->by_fd, n, sizeof(void *));
	if (!table)
		return false;
	memset(table + admission->by_fd_n, 0, (n - admission->by_fd_n) * sizeof(void *));
	admission->by_fd = table;
	admission->by_fd_n = n;
	return true;
}

/* libevent 2.1 does not announce a connection, but makes it the argument of its stream's callbacks. */
static bool peer_attach(struct admission_peer *peer)
{
	struct admission *admission = peer->admission;
	void *connection;

	bufferevent_getcb(peer->stream, NULL, NULL, NULL, &connection);
	peer->fd = bufferevent_getfd(peer->stream);
	if (!connection || peer->fd < 0) /* it has failed already */
		return false;
	keel_assert(evhttp_connection_get_bufferevent(connection) == peer->stream);
	if (!table_reserve(admission, (size_t)peer->fd)) {
		stream_abort(peer->stream);
		return false;
	}
	peer->connection = connection;
	admission->by_fd[peer->fd] = peer;
	TAILQ_INSERT_TAIL(&admission->peers, peer, link);
	evhttp_connection_set_closecb(connection, peer_on_closed, peer);
	return true;
}

static void admission_adopt(evutil_socket_t fd, short what, void *arg)
{
	struct admission *admission = arg;
	struct admission_peer *peer = TAILQ_FIRST(&admission->fresh);

	TAILQ_INIT(&admission->fresh);
	for (struct admission_peer *next; peer; peer = next) {
		struct bufferevent *stream = peer->stream;

		next = TAILQ_NEXT(peer, link);
		if (peer_attach(peer))
			peer_admit(peer);
		else
			free(peer);
		bufferevent_decref(stream);
	}
}

struct bufferevent *admission_watch(struct admission *admission, struct bufferevent *stream)
{
	struct admission_peer *peer = stream ? malloc(sizeof(*peer)) : NULL;

	if (!peer)
		return stream;
	*peer = (struct admission_peer){ .admission = admission, .stream = stream };
	bufferevent_incref(stream);
	TAILQ_INSERT_TAIL(&admission->fresh, peer, link);
	/* It runs before the loop polls again, so before the first request. */
	event_active(admission->adopt, 0, 0);
	return stream;
}

/* The kernel's counters: its buffer of several MiB hides a client's progress from the stream. */
static struct tcp_info peer_read_counters(const struct admission_peer *peer)
{
	struct tcp_info info = { 0 };

	getsockopt(peer->fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){ sizeof(info) });
	return info;
}

static bool peer_is_slow(struct admission_peer *peer, uint64_t now_ms)
{
	const struct keel_rate_limit *limit = &peer->admission->rate;
	struct tcp_info info;

	if (peer->answering && !evbuffer_get_length(bufferevent_get_output(peer->stream))) {
		keel_rate_reset(&peer->rate);
		return false;
	}
	info = peer_read_counters(peer);
	if (peer->answering)
		return keel_rate_check(&peer->rate, limit, info.tcpi_bytes_acked, now_ms);
	/* A connection between requests is left to http.timeout. */
	return info.tcpi_bytes_received > peer->received &&
	       keel_rate_check(&peer->rate, limit, info.tcpi_bytes_received, now_ms);
}

static void admission_tick(evutil_socket_t fd, short what, void *arg)
{
	struct admission *admission = arg;
	const uint64_t now_ms = keel_clock_ms(CLOCK_MONOTONIC);

	if (!admission->rate.bytes_per_second)
		return;
	for (struct admission_peer *peer = TAILQ_FIRST(&admission->peers), *next; peer; peer = next) {
		next = TAILQ_NEXT(peer, link);
		if (peer_is_slow(peer, now_ms))
			peer_drop(peer, &broker_metric.closed_slow, "limits.least_rate");
	}
}

static struct admission_peer *peer_find(const struct admission *admission, struct evhttp_request *request)
{
	struct evhttp_connection *connection = evhttp_request_get_connection(request);
	const int fd = connection ? bufferevent_getfd(evhttp_connection_get_bufferevent(connection)) : -1;

	return fd >= 0 && (size_t)fd < admission->by_fd_n ? admission->by_fd[fd] : NULL;
}

void admission_begin(struct admission *admission, struct evhttp_request *request)
{
	struct admission_peer *peer = peer_find(admission, request);

	if (!peer)
		return;
	peer->answering = true;
	peer->received = peer_read_counters(peer).tcpi_bytes_received;
	keel_rate_reset(&peer->rate);
	/* A connection in use is the last of its client's to give way. */
	keel_share_set_preemptible(&peer->share, false);
	keel_share_set_preemptible(&peer->share, true);
	evhttp_request_set_on_complete_cb(request, peer_on_sent, peer);
}

enum keel_share_verdict admission_ticket_get(struct admission *admission, struct admission_ticket *ticket,
					     const char *client)
{
	struct keel_share_pool *pool = &admission->requests;
	const struct in6_addr address = keel_networks_address_parse(client);
	const bool exempt = keel_networks_contain(&admission->trusted, &address);
	enum keel_share_verdict verdict;

	/* More than one gives way only after a reload has lowered the limit. */
	while ((verdict = keel_share_get(pool, &ticket->share, &address, exempt)) == KEEL_SHARE_FULL) {
		struct keel_share *victim = keel_share_find_victim(pool, &address);

		if (!victim)
			break;
		keel_share_set_preemptible(victim, false);
		peer_drop(KEEL_CONTAINER_OF(victim, struct admission_ticket, share)->peer, &broker_metric.closed_full,
			  "limits.waiting");
	}
	return verdict;
}

void admission_ticket_put(struct admission *admission, struct admission_ticket *ticket)
{
	keel_assert(!ticket->peer);
	keel_share_put(&admission->requests, &ticket->share);
}

bool admission_respond(struct admission *admission, struct admission_ticket *ticket, struct evhttp_request *request)
{
	ticket->peer = peer_find(admission, request);
	if (!ticket->peer)
		return false;
	ticket->peer->ticket = ticket;
	keel_share_set_preemptible(&ticket->share, true);
	return true;
}

static bool pool_refuses(const struct keel_share_pool *pool)
{
	return pool->total_max && pool->total >= pool->total_max && !keel_share_find_victim(pool, NULL);
}

const char *admission_find_problem(const struct admission *admission)
{
	if (pool_refuses(&admission->requests))
		return order_text(ORDER_BUSY);
	if (pool_refuses(&admission->connections))
		return "too many connections for the limit on descriptors";
	return NULL;
}

void admission_configure(struct admission *admission, const struct broker_settings *settings)
{
	struct rlimit files;

	admission->requests.total_max = settings->waiting;
	admission->requests.client_max = settings->client_requests;
	admission->connections.client_max = settings->client_connections;
	admission->connections.total_max = 0;
	if (settings->client_connections && !getrlimit(RLIMIT_NOFILE, &files))
		admission->connections.total_max = files.rlim_cur / DESCRIPTORS_PER_CONNECTION;
	admission->rate = (struct keel_rate_limit){ settings->least_rate, settings->rate_grace * 1000 };
	keel_networks_free(&admission->trusted);
	keel_networks_parse(settings->trusted_networks, &admission->trusted, NULL, NULL);
}

struct admission *admission_alloc(struct event_base *base)
{
	struct admission *admission = calloc(1, sizeof(*admission));

	if (!admission)
		return NULL;
	TAILQ_INIT(&admission->fresh);
	TAILQ_INIT(&admission->peers);
	admission->adopt = event_new(base, -1, 0, admission_adopt, admission);
	admission->tick = event_new(base, -1, EV_PERSIST, admission_tick, admission);
	if (!admission->adopt || !admission->tick || event_add(admission->tick, &(struct timeval){ .tv_sec = 1 }) ||
	    getentropy(&admission->connections.seed, sizeof(admission->connections.seed))) {
		admission_free(&admission);
		return NULL;
	}
	admission->requests.seed = admission->connections.seed;
	return admission;
}

void admission_free(struct admission **at)
{
	struct admission *admission = keel_take(*at);

	if (!admission)
		return;
	admission_adopt(-1, 0, admission);
	keel_assert(TAILQ_EMPTY(&admission->peers));
	if (admission->adopt)
		event_free(admission->adopt);
	if (admission->tick)
		event_free(admission->tick);
	keel_networks_free(&admission->trusted);
	free(admission->by_fd);
	free(admission);
}
