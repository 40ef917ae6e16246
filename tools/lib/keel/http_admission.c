// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/http_admission.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/http.h>
#include <event2/listener.h>
#include <linux/tcp.h>
#include <stdlib.h>
#include <sys/random.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/container.h"

#define FRESH_MAX 8 /* connections that are accepted before the limits are applied */

struct keel_http_peer {
	TAILQ_ENTRY(keel_http_peer) link;
	struct keel_http_admission *admission;
	struct bufferevent *stream;
	const struct evhttp *http;
	struct evhttp *paused;                /* the server that accepts no more until this one is adopted, or NULL */
	struct evhttp_connection *connection; /* NULL while it is fresh */
	int fd;
	struct keel_http_preamble preamble; /* its client is set for every connection */
	struct keel_share share, tunnel;    /* it holds one of them */
	struct keel_rate rate;
	bool answering;    /* from a complete request to the end of its response */
	uint64_t received; /* bytes up to the end of the last request */
	uint64_t acked;    /* of a tunnel: bytes up to the last tick, as received is then */
	struct keel_http_response *response;
};

struct keel_http_admission {
	LIST_ENTRY(keel_http_admission) link;
	struct keel_share_pool connections, tunnels;
	struct keel_http_limits limits;
	struct keel_http_policy policy;
	TAILQ_HEAD(, keel_http_peer) fresh, peers;
	unsigned fresh_count;
	struct keel_http_peer **by_fd;
	size_t by_fd_n;
	struct event *adopt, *tick;
};

/* Global because libevent leads from a request to nothing of ours. */
static LIST_HEAD(, keel_http_admission) admissions = LIST_HEAD_INITIALIZER(admissions);

static void peer_end_response(struct keel_http_peer *peer, bool sent)
{
	struct keel_http_response *response = keel_take(peer->response);

	peer->answering = false;
	keel_rate_reset(&peer->rate);
	if (!response)
		return;
	response->peer = NULL;
	response->ended(response, sent);
}

static void peer_on_sent(struct evhttp_request *request, void *peer)
{
	peer_end_response(peer, true);
}

static void peer_on_closed(struct evhttp_connection *connection, void *arg)
{
	struct keel_http_peer *peer = arg;

	keel_http_preamble_cancel(&peer->preamble);
	peer_end_response(peer, false);
	keel_share_put(&peer->admission->connections, &peer->share);
	keel_share_put(&peer->admission->tunnels, &peer->tunnel);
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

static const char *peer_address(const struct keel_http_peer *peer)
{
	char *address;
	uint16_t port;

	evhttp_connection_get_peer(peer->connection, &address, &port);
	return address;
}

static void peer_drop(struct keel_http_peer *peer, enum keel_http_closure why)
{
	const struct keel_http_policy *policy = &peer->admission->policy;

	policy->closing(policy->arg, why, peer_address(peer));
	stream_abort(peer->stream);
}

static struct keel_share *victim_find(const struct keel_http_admission *admission, const struct in6_addr *address)
{
	struct keel_share *victim = keel_share_find_victim(&admission->connections, address);

	if (victim || !admission->limits.oldest_yields)
		return victim;
	return keel_share_find_oldest(&admission->connections, 0);
}

/* Returns false if the peer has been dropped, and so freed. */
static bool peer_admit(struct keel_http_peer *peer)
{
	struct keel_http_admission *admission = peer->admission;
	struct keel_share_pool *pool = &admission->connections;
	struct in6_addr address = peer->preamble.client;
	const bool exempt = admission->policy.identify(admission->policy.arg, &address);
	enum keel_share_verdict verdict = keel_share_get(pool, &peer->share, &address, exempt);
	struct keel_share *victim = verdict == KEEL_SHARE_FULL ? victim_find(admission, &address) : NULL;

	if (victim) {
		peer_drop(KEEL_CONTAINER_OF(victim, struct keel_http_peer, share), KEEL_HTTP_CLOSED_FULL);
		verdict = keel_share_get(pool, &peer->share, &address, exempt);
	}
	if (verdict == KEEL_SHARE_EXCEEDED)
		peer_drop(peer, KEEL_HTTP_CLOSED_SHARE);
	else if (verdict == KEEL_SHARE_FULL)
		peer_drop(peer, KEEL_HTTP_CLOSED_FULL);
	else
		keel_share_set_preemptible(&peer->share, true);
	return verdict != KEEL_SHARE_EXCEEDED && verdict != KEEL_SHARE_FULL;
}

static void peer_on_preamble(struct keel_http_preamble *preamble, bool failed)
{
	struct keel_http_peer *peer = KEEL_CONTAINER_OF(preamble, struct keel_http_peer, preamble);

	if (failed) {
		stream_abort(peer->stream);
		return;
	}
	keel_share_put(&peer->admission->connections, &peer->share);
	peer_admit(peer);
}

static void peer_begin(struct keel_http_peer *peer)
{
	const struct keel_http_policy *policy = &peer->admission->policy;
	const struct in6_addr address = keel_networks_address(evhttp_connection_get_addr(peer->connection));

	peer->preamble = (struct keel_http_preamble){ peer->stream, .done = peer_on_preamble, .client = address };
	if (policy->preamble_find)
		peer->preamble.parse = policy->preamble_find(policy->arg, peer->http, &address);
	if (!peer_admit(peer) || !peer->preamble.parse)
		return;
	if (!keel_http_preamble_start(&peer->preamble))
		stream_abort(peer->stream);
}

static bool table_reserve(struct keel_http_admission *admission, size_t fd)
{
	const size_t n = 2 * fd + 1;
	struct keel_http_peer **table;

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
static bool peer_attach(struct keel_http_peer *peer)
{
	struct keel_http_admission *admission = peer->admission;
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

static void tick_schedule(struct keel_http_admission *admission)
{
	if (admission->limits.rate.bytes_per_second && !TAILQ_EMPTY(&admission->peers) &&
	    !evtimer_pending(admission->tick, NULL))
		evtimer_add(admission->tick, &(struct timeval){ .tv_sec = 1 });
}

static void socket_pause(struct evhttp_bound_socket *socket, void *arg)
{
	evconnlistener_disable(evhttp_bound_socket_get_listener(socket));
}

static void socket_resume(struct evhttp_bound_socket *socket, void *arg)
{
	evconnlistener_enable(evhttp_bound_socket_get_listener(socket));
}

static void admission_adopt(evutil_socket_t fd, short what, void *arg)
{
	struct keel_http_admission *admission = arg;
	struct keel_http_peer *peer = TAILQ_FIRST(&admission->fresh);

	TAILQ_INIT(&admission->fresh);
	admission->fresh_count = 0;
	for (struct keel_http_peer *next; peer; peer = next) {
		struct bufferevent *stream = peer->stream;

		next = TAILQ_NEXT(peer, link);
		if (peer->paused)
			evhttp_foreach_bound_socket(peer->paused, socket_resume, NULL);
		if (peer_attach(peer))
			peer_begin(peer);
		else
			free(peer);
		bufferevent_decref(stream);
	}
	tick_schedule(admission);
}

struct bufferevent *keel_http_admission_watch(struct keel_http_admission *admission, struct evhttp *http,
					      struct bufferevent *stream)
{
	struct keel_http_peer *peer = stream ? malloc(sizeof(*peer)) : NULL;

	if (!peer)
		return stream;
	*peer = (struct keel_http_peer){ .admission = admission, .stream = stream, .http = http };
	/* libevent would otherwise accept the whole backlog first, and take every descriptor for a moment. */
	if (++admission->fresh_count >= FRESH_MAX) {
		peer->paused = http;
		evhttp_foreach_bound_socket(http, socket_pause, NULL);
	}
	bufferevent_incref(stream);
	TAILQ_INSERT_TAIL(&admission->fresh, peer, link);
	/* It runs before the loop polls again, so before the first request. */
	event_active(admission->adopt, 0, 0);
	return stream;
}

void keel_http_admission_forget(const struct evhttp *http)
{
	for (struct keel_http_admission *at = LIST_FIRST(&admissions); at; at = LIST_NEXT(at, link))
		for (struct keel_http_peer *peer = TAILQ_FIRST(&at->fresh); peer; peer = TAILQ_NEXT(peer, link))
			if (peer->paused == http)
				peer->paused = NULL;
}

/* The kernel's counters: its buffer of several MiB hides a client's progress from the stream. */
static struct tcp_info peer_read_counters(const struct keel_http_peer *peer)
{
	struct tcp_info info = { 0 };

	getsockopt(peer->fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){ sizeof(info) });
	return info;
}

/* The requests are not parsed, so a client that sends nothing may be waiting for the server, and is left to a timeout. */
static bool tunnel_is_slow(struct keel_http_peer *peer, uint64_t now_ms)
{
	const struct keel_rate_limit *limit = &peer->admission->limits.rate;
	const struct tcp_info info = peer_read_counters(peer);
	const bool has_output = evbuffer_get_length(bufferevent_get_output(peer->stream)) > 0;
	const bool has_sent = info.tcpi_bytes_received > peer->received;
	const bool has_read_all = !has_output && info.tcpi_bytes_acked > peer->acked;
	const bool has_turned = has_output != peer->answering || has_read_all;

	peer->answering = has_output;
	peer->received = info.tcpi_bytes_received;
	peer->acked = info.tcpi_bytes_acked;
	if (has_turned) {
		keel_rate_reset(&peer->rate);
		return false;
	}
	if (has_output)
		return keel_rate_check(&peer->rate, limit, peer->acked, now_ms);
	return has_sent && keel_rate_check(&peer->rate, limit, peer->received, now_ms);
}

static bool peer_is_slow(struct keel_http_peer *peer, uint64_t now_ms)
{
	const struct keel_rate_limit *limit = &peer->admission->limits.rate;
	struct tcp_info info;

	if (peer->tunnel.client)
		return tunnel_is_slow(peer, now_ms);
	if (peer->answering && !evbuffer_get_length(bufferevent_get_output(peer->stream))) {
		keel_rate_reset(&peer->rate);
		return false;
	}
	info = peer_read_counters(peer);
	if (peer->answering)
		return keel_rate_check(&peer->rate, limit, info.tcpi_bytes_acked, now_ms);
	/* A connection between requests is left to the server's timeout. */
	return info.tcpi_bytes_received > peer->received &&
	       keel_rate_check(&peer->rate, limit, info.tcpi_bytes_received, now_ms);
}

static void admission_tick(evutil_socket_t fd, short what, void *arg)
{
	struct keel_http_admission *admission = arg;
	const uint64_t now_ms = keel_clock_ms(CLOCK_MONOTONIC);

	for (struct keel_http_peer *peer = TAILQ_FIRST(&admission->peers), *next; peer; peer = next) {
		next = TAILQ_NEXT(peer, link);
		if (peer_is_slow(peer, now_ms))
			peer_drop(peer, KEEL_HTTP_CLOSED_SLOW);
	}
	tick_schedule(admission);
}

static struct keel_http_peer *peer_find_fd(int fd)
{
	for (struct keel_http_admission *at = LIST_FIRST(&admissions); at && fd >= 0; at = LIST_NEXT(at, link))
		if ((size_t)fd < at->by_fd_n && at->by_fd[fd])
			return at->by_fd[fd];
	return NULL;
}

static struct keel_http_peer *peer_find(struct evhttp_request *request)
{
	struct evhttp_connection *connection = evhttp_request_get_connection(request);

	return connection ? peer_find_fd(bufferevent_getfd(evhttp_connection_get_bufferevent(connection))) : NULL;
}

static bool tunnel_admit(struct keel_http_peer *peer)
{
	struct keel_http_admission *admission = peer->admission;
	struct keel_share_pool *pool = &admission->tunnels;
	struct in6_addr address = peer->preamble.client;
	struct keel_share *victim = NULL;

	admission->policy.identify(admission->policy.arg, &address);
	if (pool->total_max && pool->total >= pool->total_max)
		victim = keel_share_find_victim(pool, &address);
	if (victim)
		peer_drop(KEEL_CONTAINER_OF(victim, struct keel_http_peer, tunnel), KEEL_HTTP_CLOSED_FULL);
	if (keel_share_get(pool, &peer->tunnel, &address, false) != KEEL_SHARE_GRANTED) {
		admission->policy.closing(admission->policy.arg, KEEL_HTTP_CLOSED_FULL, peer_address(peer));
		return false;
	}
	keel_share_set_preemptible(&peer->tunnel, true);
	keel_share_put(&admission->connections, &peer->share);
	return true;
}

bool keel_http_tunnel_admit(struct bufferevent *stream)
{
	struct keel_http_peer *peer = peer_find_fd(bufferevent_getfd(stream));

	return peer && tunnel_admit(peer);
}

void keel_http_tunnel_note_use(struct bufferevent *stream)
{
	struct keel_http_peer *peer = peer_find_fd(bufferevent_getfd(stream));

	if (!peer)
		return;
	keel_share_set_preemptible(&peer->tunnel, false);
	keel_share_set_preemptible(&peer->tunnel, true);
}

void keel_http_request_begin(struct evhttp_request *request)
{
	struct keel_http_peer *peer = peer_find(request);

	if (!peer || peer->answering)
		return;
	peer->answering = true;
	peer->received = peer_read_counters(peer).tcpi_bytes_received;
	keel_rate_reset(&peer->rate);
	/* A connection in use is the last of its client's to give way. */
	keel_share_set_preemptible(&peer->share, false);
	keel_share_set_preemptible(&peer->share, true);
	evhttp_request_set_on_complete_cb(request, peer_on_sent, peer);
}

struct in6_addr keel_http_request_client(struct evhttp_request *request)
{
	const struct keel_http_peer *peer = peer_find(request);
	struct evhttp_connection *connection = evhttp_request_get_connection(request);

	if (peer)
		return peer->preamble.client;
	return connection ? keel_networks_address(evhttp_connection_get_addr(connection)) : in6addr_any;
}

bool keel_http_response_follow(struct keel_http_response *response, struct evhttp_request *request)
{
	response->peer = peer_find(request);
	if (!response->peer)
		return false;
	response->peer->response = response;
	return true;
}

void keel_http_response_abort(struct keel_http_response *response)
{
	stream_abort(response->peer->stream);
}

const char *keel_http_response_address(const struct keel_http_response *response)
{
	return peer_address(response->peer);
}

bool keel_http_admission_is_full(const struct keel_http_admission *admission)
{
	const struct keel_share_pool *pool = &admission->connections;

	return pool->total_max && pool->total >= pool->total_max && !victim_find(admission, NULL);
}

bool keel_http_admission_is_answering(const struct keel_http_admission *admission)
{
	for (const struct keel_http_peer *peer = TAILQ_FIRST(&admission->peers); peer; peer = TAILQ_NEXT(peer, link))
		if (peer->answering)
			return true;
	return false;
}

void keel_http_admission_configure(struct keel_http_admission *admission, const struct keel_http_limits *limits)
{
	admission->limits = *limits;
	admission->connections.total_max = limits->total_max;
	admission->connections.client_max = limits->client_max;
	admission->tunnels.total_max = limits->tunnels_max;
	tick_schedule(admission);
}

struct keel_http_admission *keel_http_admission_alloc(struct event_base *base, const struct keel_http_policy *policy)
{
	struct keel_http_admission *admission = calloc(1, sizeof(*admission));

	if (!admission)
		return NULL;
	admission->policy = *policy;
	TAILQ_INIT(&admission->fresh);
	TAILQ_INIT(&admission->peers);
	LIST_INSERT_HEAD(&admissions, admission, link);
	admission->adopt = event_new(base, -1, 0, admission_adopt, admission);
	admission->tick = evtimer_new(base, admission_tick, admission);
	if (!admission->adopt || !admission->tick ||
	    getentropy(&admission->connections.seed, sizeof(admission->connections.seed)))
		keel_http_admission_free(&admission);
	else
		admission->tunnels.seed = admission->connections.seed;
	return admission;
}

void keel_http_admission_free(struct keel_http_admission **at)
{
	struct keel_http_admission *admission = keel_take(*at);

	if (!admission)
		return;
	admission_adopt(-1, 0, admission);
	keel_assert(TAILQ_EMPTY(&admission->peers));
	if (admission->adopt)
		event_free(admission->adopt);
	if (admission->tick)
		event_free(admission->tick);
	LIST_REMOVE(admission, link);
	free(admission->by_fd);
	free(admission);
}
