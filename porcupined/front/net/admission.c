// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/net/admission.h"

#include <errno.h>

#include "porcupined/front/net/clients.h"
#include "porcupined/front/net/proxy.h"
#include "porcupined/front/process/service.h"
#include "porcupined/net/peer.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/container.h"

#define QUEUE_FACTOR 10 /* connections of a client that may wait, for each that it may have */
#define QUEUE_MS 50
#define PROGRESS_BYTES (64u << 10) /* of mail, after which a session counts as new */

static const char *const reasons[] = {
	[CAPACITY_CLIENT_FULL] = "too many connections (limits.connections_per_address)",
	[CAPACITY_TOTAL_FULL] = "too many connections (limits.connections)",
	[CAPACITY_NO_DESCRIPTORS] = "too many connections for the limit on descriptors (LimitNOFILE)",
};

void admission_report(const struct connection *c, const char *reason)
{
	core_trace_event(&(struct trace_event){ .kind = "refused",
						.protocol = c->kind->name,
						.client = *c->peer ? c->peer : "local",
						.reason = reason });
}

static void victims_end(struct keel_post *post)
{
	struct loop *loop = KEEL_CONTAINER_OF(post, struct clients, victims_post)->loop;
	struct capacity_slot *slot;

	while ((slot = core_capacity_victim_take(&loop->clients->sessions))) {
		struct connection *c = KEEL_CONTAINER_OF(slot, struct connection, slot);

		keel_count(&node_metric.closed_full);
		admission_report(c, "closed without a login, for a new connection (limits.connections)");
		/* A sender must learn that its message is stored, or it sends it again. */
		if (c->waiting && (!c->kind->secret || c->user))
			c->displaced = true;
		else
			connection_end(c, CONNECTION_DISPLACED);
	}
}

static void victims_notify(struct capacity_owner *owner)
{
	struct loop *loop = KEEL_CONTAINER_OF(owner, struct clients, sessions)->loop;

	keel_post_send(loop->box, &loop->clients->victims_post);
}

/* ---- connections that wait for their turn ---- */

static void queue_leave(struct connection *c)
{
	if (c->queued_until)
		TAILQ_REMOVE(&c->loop->clients->queued, c, queue_link);
	c->queued_until = 0;
}

static void queue_schedule(struct loop *loop)
{
	if (!TAILQ_EMPTY(&loop->clients->queued) && !evtimer_pending(loop->clients->queue_timer, NULL))
		evtimer_add(loop->clients->queue_timer, &(struct timeval){ .tv_usec = QUEUE_MS * 1000L });
}

/* Sessions end and log in on every loop, so a timer looks for room. */
static void queue_review(evutil_socket_t fd, short what, void *arg)
{
	const uint64_t now = loop_monotonic_ms();
	struct loop *loop = arg;

	for (struct connection *c = TAILQ_FIRST(&loop->clients->queued), *next; c; c = next) {
		const enum capacity_verdict verdict =
			core_capacity_move(&c->slot, &c->client, c->rules->settings.connections_per_address);

		next = TAILQ_NEXT(c, queue_link);
		loop_touch(loop, c, LOOP_BRIEF);
		if (verdict == CAPACITY_CLIENT_FULL && now < c->queued_until)
			continue;
		queue_leave(c);
		if (verdict == CAPACITY_GRANTED)
			deadline_init(c);
		else
			admission_report(c, reasons[verdict]);
		connection_admit(c, verdict == CAPACITY_GRANTED ? ADMISSION_GRANTED : ADMISSION_REFUSED);
	}
	queue_schedule(loop);
}

/* A newcomer must not take the place that an earlier connection waits for. */
static bool queue_is_ahead(const struct connection *c, const struct capacity_request *request)
{
	const struct in6_addr client = peer_waiting_client(request->client);

	if (!c->rules->settings.connection_wait || !request->client_max)
		return false;
	return core_capacity_client_sessions(&client) > 0;
}

static bool queue_enter(struct connection *c, struct capacity_request request)
{
	if (!c->rules->settings.connection_wait)
		return false;
	request.client = peer_waiting_client(request.client);
	request.client_max *= QUEUE_FACTOR;
	if (core_capacity_get(&c->slot, &request) != CAPACITY_GRANTED)
		return false;
	deadline_exit(c);
	c->queued_until = request.now + c->rules->settings.connection_wait * 1000;
	TAILQ_INSERT_TAIL(&c->loop->clients->queued, c, queue_link);
	queue_schedule(c->loop);
	return true;
}

/* ---- admission ---- */

int admission_init(struct loop *loop)
{
	loop->clients->sessions.notify = victims_notify;
	loop->clients->victims_post.run = victims_end;
	TAILQ_INIT(&loop->clients->queued);
	loop->clients->queue_timer = evtimer_new(loop->base, queue_review, loop);
	return loop->clients->queue_timer ? 0 : -ENOMEM;
}

void admission_exit(struct loop *loop)
{
	if (loop->clients->queue_timer)
		event_free(loop->clients->queue_timer);
}

static void admission_identify(struct connection *c, struct origin origin)
{
	memcpy(c->peer, origin.text, sizeof(c->peer));
	c->local = origin.local;
	c->address = origin.address;
	c->client = origin.client;
	c->key = origin.key;
	c->exempt = peer_is_exempt(c->rules, &origin);
}

static enum admission client_count(struct connection *c, bool is_balancer)
{
	struct capacity_request request = {
		.owner = &c->loop->clients->sessions, .client = c->client, .protocol = c->protocol, .trusted = c->exempt
	};
	enum capacity_verdict verdict = CAPACITY_CLIENT_FULL;

	if (c->slot.state)
		return ADMISSION_GRANTED;
	peer_request_complete(&request, c->rules, c->kind->secret);
	if (is_balancer)
		request.client_max = 0;
	if (!queue_is_ahead(c, &request))
		verdict = core_capacity_get(&c->slot, &request);
	if (verdict == CAPACITY_GRANTED)
		return ADMISSION_GRANTED;
	if (verdict == CAPACITY_CLIENT_FULL && queue_enter(c, request))
		return ADMISSION_QUEUED;
	admission_report(c, reasons[verdict]);
	return ADMISSION_REFUSED;
}

enum admission admission_start(struct connection *c)
{
	admission_identify(c, peer_identify_ticket(c->rules, &c->ticket));
	deadline_init(c);
	if (!keel_networks_contain(&c->rules->proxies, &c->address))
		return client_count(c, false);
	return client_count(c, true) == ADMISSION_GRANTED ? ADMISSION_PENDING : ADMISSION_FAILED;
}

/* IMAP does not answer an empty line, so one between a user's commands would look like the start of a transfer. */
static bool input_is_keepalive(const struct connection *c, const uint8_t *input, size_t bytes)
{
	if (!c->user || c->deadline.reads)
		return false;
	for (size_t i = 0; i < bytes; i++)
		if (input[i] != '\r' && input[i] != '\n')
			return false;
	return true;
}

void admission_receive(struct connection *c, const uint8_t *input, size_t bytes)
{
	if (!input_is_keepalive(c, input, bytes))
		deadline_receive(c, bytes);
	if (c->kind->secret || c->exempt)
		return;
	c->progress += bytes;
	if (c->progress < PROGRESS_BYTES)
		return;
	c->progress = 0;
	core_capacity_renew(&c->slot);
}

void admission_end(struct connection *c)
{
	queue_leave(c);
	deadline_exit(c);
	/* First, because a login in progress refers to the slot. */
	if (c->uncount)
		c->uncount(c);
	core_capacity_put(&c->slot);
}

/* Takes only the header's bytes from the socket: a TLS handshake may follow in the same segment. */
static enum proxy_result header_receive(struct connection *c, struct proxy_header *header)
{
	const size_t held = c->input.len;
	const ssize_t n = recv(c->fd, c->loop->clients->input, PROXY_HEADER_MAX - held, MSG_PEEK);
	enum proxy_result result;
	size_t used;

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return PROXY_INCOMPLETE;
	if (n <= 0 || keel_buffer_append(&c->input, c->loop->clients->input, (size_t)n))
		return PROXY_INVALID;
	result = proxy_header_parse(c->input.data, c->input.len, header);
	used = result == PROXY_OK ? header->size - held : (size_t)n;
	return recv(c->fd, c->loop->clients->input, used, 0) == (ssize_t)used ? result : PROXY_INVALID;
}

enum admission admission_continue(struct connection *c)
{
	struct proxy_header header;

	switch (header_receive(c, &header)) {
	case PROXY_INCOMPLETE:
		return ADMISSION_PENDING;
	case PROXY_INVALID:
		if (c->input.len) /* a health check may connect and leave */
			admission_report(c, "invalid PROXY header from an address in proxy.networks");
		return ADMISSION_FAILED;
	case PROXY_OK:
		break;
	}
	keel_buffer_free(&c->input);
	if (header.client.any.sa_family == AF_UNSPEC) {
		c->address = in6addr_any; /* an unnamed client must not inherit the balancer's right to relay */
		return ADMISSION_GRANTED;
	}
	core_capacity_put(&c->slot);
	admission_identify(c, peer_identify(c->rules, &header.client.any, c->local));
	return client_count(c, false);
}
