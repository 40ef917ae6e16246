// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Messages between routers. A long request or reply travels in parts, and goes to the end of the queue after each, so it
 * delays no other. First parts keep their order. A window limits the bytes on the link, which Raft shares.
 */
#include "porcupined/cluster/router/router_state.h"

#define WINDOW_BYTES (1u << 20)
#define ACKNOWLEDGE_BYTES (WINDOW_BYTES / 4)
#define BLOCKED_MS 5
#define PINGS_PER_ELECTION 3
#define DEAF_ELECTIONS 2 /* election timeouts from a ping */

struct router_message {
	TAILQ_ENTRY(router_message) link;
	struct router_peer *peer;
	enum router_message_type type;
	uint64_t id;
	struct keel_buffer head;
	const struct spool *body;
	uint64_t size, sent; /* of head and body together */
	struct router_message **handle;
};

/* A request or reply whose last part has not arrived. */
struct arrival {
	LIST_ENTRY(arrival) link;
	enum router_message_type type;
	uint64_t id;
	struct keel_buffer head;
	struct spool *body;
	uint32_t head_size;
	uint64_t body_size, received;
};

struct router_peer {
	struct router_entry entry;
	LIST_ENTRY(router_peer) link;
	struct router *router;
	struct event flush;
	TAILQ_HEAD(, router_message) queue;
	LIST_HEAD(, arrival) arrivals;
	size_t backlog;              /* bytes of the heads in the queue */
	uint64_t in_flight, unacked; /* bytes that the peer has not acknowledged, and that this node has not */
	uint64_t reply_time;         /* of the last sign that the peer hears this node */
	uint64_t ping_time;          /* of a ping since then, or 0 */
};

static void peer_flush(evutil_socket_t fd, short what, void *arg);

static struct router_peer *peer_find(struct router *router, uint64_t node)
{
	struct router_entry *entry = router_table_find(&router->peer_table, node, 0);

	router_check_thread(router);
	return entry ? KEEL_CONTAINER_OF(entry, struct router_peer, entry) : NULL;
}

static struct router_peer *peer_get(struct router *router, uint64_t node)
{
	struct router_peer *peer = peer_find(router, node);

	if (peer)
		return peer;
	peer = calloc(1, sizeof(*peer));
	if (!peer)
		return NULL;
	peer->router = router;
	TAILQ_INIT(&peer->queue);
	evtimer_assign(&peer->flush, router->host->base, peer_flush, peer);
	router_table_add(&router->peer_table, &peer->entry, node, 0);
	LIST_INSERT_HEAD(&router->peers, peer, link);
	return peer;
}

static void arrival_free(struct arrival *arrival)
{
	LIST_REMOVE(arrival, link);
	keel_buffer_free(&arrival->head);
	spool_free(arrival->body);
	free(arrival);
}

static void peer_free(struct router_peer *peer)
{
	for (struct router_message *message = TAILQ_FIRST(&peer->queue), *next; message; message = next) {
		next = TAILQ_NEXT(message, link);
		router_message_cancel(message);
	}
	for (struct arrival *arrival = LIST_FIRST(&peer->arrivals), *next; arrival; arrival = next) {
		next = LIST_NEXT(arrival, link);
		arrival_free(arrival);
	}
	event_del(&peer->flush);
	router_table_remove(&peer->entry);
	LIST_REMOVE(peer, link);
	free(peer);
}

void mail_router_disconnect(struct mail *mail, uint64_t node)
{
	struct router *router = router_of(mail);
	struct router_peer *peer = peer_find(router, node);

	if (!peer)
		return;
	router_bindings_disconnect(router, node);
	router_calls_disconnect(router, node);
	router_serve_disconnect(router, node);
	peer_free(peer);
}

void router_links_halt(struct router *router)
{
	router_check_thread(router);
	for (struct router_peer *peer = LIST_FIRST(&router->peers), *next; peer; peer = next) {
		next = LIST_NEXT(peer, link);
		peer_free(peer);
	}
}

/* ---- sending ---- */

int router_send(struct router *router, uint64_t node, enum router_message_type type, uint64_t id,
		struct keel_buffer *head, const struct mail_body *body, struct router_message **handle)
{
	struct router_peer *peer = router->halted ? NULL : peer_get(router, node);
	struct router_message *message = peer ? malloc(sizeof(*message)) : NULL;
	/* A spool that has failed must not leave half of a request on the link. */
	const int ret = !message ? -ENOMEM : body ? spool_read(body->spool, body->size, NULL, 0) : 0;

	router_check_thread(router);
	if (ret) {
		free(message);
		return ret;
	}
	*message = (struct router_message){ .peer = peer, .type = type, .id = id, .handle = handle };
	if (head) {
		message->head = *head;
		*head = (struct keel_buffer){ 0 };
	}
	message->body = body ? body->spool : NULL;
	message->size = message->head.len + (body ? body->size : 0);
	if (handle)
		*handle = message;
	peer->backlog += message->head.len;
	TAILQ_INSERT_TAIL(&peer->queue, message, link);
	router_timer_set(&peer->flush, 0);
	return 0;
}

void router_message_cancel(struct router_message *message)
{
	router_check_thread(message->peer->router);
	keel_assert(message->peer->backlog >= message->head.len);
	if (message->handle)
		*message->handle = NULL;
	message->peer->backlog -= message->head.len;
	TAILQ_REMOVE(&message->peer->queue, message, link);
	keel_buffer_free(&message->head);
	free(message);
}

size_t router_link_backlog(struct router *router, uint64_t node)
{
	const struct router_peer *peer = peer_find(router, node);

	return peer ? peer->backlog : 0;
}

static int piece_append(void *out, const void *data, size_t n)
{
	return keel_buffer_append(out, data, n);
}

/* Appends the message's next part, and sets *n to the bytes that it takes from the message. */
static int part_write(const struct router_message *message, struct keel_buffer *out, size_t *n)
{
	const size_t head = message->head.len, head_left = message->sent < head ? head - message->sent : 0;
	const bool sized = message->type == ROUTER_REQUEST || message->type == ROUTER_REPLY;
	const uint64_t left = message->size - message->sent;
	size_t from_head;

	*n = left < ROUTER_PART_SIZE || !sized ? (size_t)left : ROUTER_PART_SIZE;
	from_head = head_left < *n ? head_left : *n;
	keel_buffer_putc(out, (uint8_t)(message->type + (message->sent ? ROUTER_REQUEST_MORE - ROUTER_REQUEST : 0)));
	keel_buffer_le64(out, message->id);
	if (sized && !message->sent) {
		keel_buffer_le32(out, (uint32_t)head);
		keel_buffer_le64(out, message->size - head);
	}
	if (from_head)
		keel_buffer_append(out, message->head.data + message->sent, from_head);
	if (*n == from_head)
		return out->failed;
	return spool_each(message->body, message->sent + from_head - head, *n - from_head, piece_append, out);
}

static int peer_acknowledge(struct router_peer *peer)
{
	struct mail_host *host = peer->router->host;
	const uint64_t count = htole64(peer->unacked);
	uint8_t frame[1 + sizeof(count)] = { ROUTER_ACKNOWLEDGE };
	int ret;

	memcpy(frame + 1, &count, sizeof(count));
	ret = host->send(host, peer->entry.node, frame, sizeof(frame));
	if (!ret)
		peer->unacked = 0;
	return ret;
}

static int peer_send_part(struct router_peer *peer, struct router_message *message, struct keel_buffer *frame)
{
	struct mail_host *host = peer->router->host;
	size_t n;
	int ret;

	keel_buffer_clear(frame);
	ret = part_write(message, frame, &n) ? -EIO : host->send(host, peer->entry.node, frame->data, frame->len);
	if (ret)
		return ret;
	peer->in_flight += frame->len;
	message->sent += n;
	return 0;
}

static void peer_flush(evutil_socket_t fd, short what, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer frame = { 0 };
	struct router_peer *peer = arg;
	struct router_message *message = TAILQ_FIRST(&peer->queue), *next;
	int ret = peer->unacked >= ACKNOWLEDGE_BYTES ? peer_acknowledge(peer) : 0;

	router_check_thread(peer->router);
	for (; !ret && message && peer->in_flight < WINDOW_BYTES; message = next) {
		next = TAILQ_NEXT(message, link);
		ret = peer_send_part(peer, message, &frame);
		if (!ret && message->sent == message->size) {
			router_message_cancel(message);
		} else if (!ret || (ret == -EIO && message->body)) {
			/* A body that cannot be read waits behind the others too, until its call gives up. */
			TAILQ_REMOVE(&peer->queue, message, link);
			TAILQ_INSERT_TAIL(&peer->queue, message, link);
			next = next ? next : message;
		}
	}
	if (ret == -ENOTCONN)
		mail_router_disconnect(&peer->router->mail, peer->entry.node);
	else if (ret)
		router_timer_set(&peer->flush, BLOCKED_MS);
}

bool router_links_are_idle(struct router *router)
{
	const struct router_peer *peer = LIST_FIRST(&router->peers);

	router_check_thread(router);
	while (peer && TAILQ_EMPTY(&peer->queue))
		peer = LIST_NEXT(peer, link);
	return !peer;
}

/* ---- deaf peers ---- */

void router_link_await(struct router *router, uint64_t node, uint64_t since, uint64_t now)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ping = { 0 };
	struct router_peer *peer = peer_find(router, node);
	const unsigned patience = router->host->election_ms / PINGS_PER_ELECTION;

	if (!peer || !patience || peer->ping_time)
		return;
	if (now < since + patience || now < peer->reply_time + patience)
		return;
	/* Every release refuses a request of version 0 at once, whatever its disk does. */
	keel_buffer_le16(&ping, 0);
	if (!ping.failed && !router_send(router, node, ROUTER_REQUEST, ++router->last_id, &ping, NULL, NULL))
		peer->ping_time = now;
}

bool router_link_is_deaf(struct router *router, uint64_t node, uint64_t now)
{
	const struct router_peer *peer = peer_find(router, node);

	return peer && peer->ping_time && now >= peer->ping_time + (uint64_t)DEAF_ELECTIONS * router->host->election_ms;
}

/* ---- receiving ---- */

static struct arrival *arrival_find(struct router_peer *peer, enum router_message_type type, uint64_t id)
{
	struct arrival *arrival = LIST_FIRST(&peer->arrivals);

	while (arrival && (arrival->type != type || arrival->id != id))
		arrival = LIST_NEXT(arrival, link);
	return arrival;
}

/* A spool that fails remembers its error, which then refuses the command. */
static bool arrival_continue(struct router_peer *peer, struct arrival *arrival, const struct keel_cursor *part)
{
	const size_t n = keel_cursor_left(part), head_left = arrival->head_size - arrival->head.len;
	const size_t to_head = n < head_left ? n : head_left;
	bool valid;

	if (n - to_head > arrival->body_size - arrival->received ||
	    keel_buffer_append(&arrival->head, part->at, to_head))
		return false;
	if (n > to_head)
		spool_write(arrival->body, part->at + to_head, n - to_head);
	arrival->received += n - to_head;
	if (arrival->head.len < arrival->head_size || arrival->received < arrival->body_size)
		return true;
	if (arrival->type == ROUTER_REPLY)
		valid = router_call_reply(peer->router, peer->entry.node, arrival->id, &arrival->head);
	else
		valid = router_serve(peer->router, peer->entry.node, arrival->id, &arrival->head,
				     keel_take(arrival->body), arrival->body_size);
	arrival_free(arrival);
	return valid;
}

static bool arrival_start(struct router_peer *peer, enum router_message_type type, uint64_t id, struct keel_cursor *in)
{
	const uint32_t head_size = keel_cursor_le32(in);
	const uint64_t body_size = keel_cursor_le64(in);
	struct arrival *arrival;

	if (!keel_cursor_ok(in) || head_size > ROUTER_HEAD_MAX || (body_size && type == ROUTER_REPLY) ||
	    arrival_find(peer, type, id))
		return false;
	arrival = malloc(sizeof(*arrival));
	if (!arrival)
		return false;
	*arrival = (struct arrival){ .type = type, .id = id, .head_size = head_size, .body_size = body_size };
	LIST_INSERT_HEAD(&peer->arrivals, arrival, link);
	/* Growing part by part would copy a message twice. A failure shows in the first append. */
	if (head_size > ROUTER_PART_SIZE)
		keel_buffer_reserve(&arrival->head, head_size < WINDOW_BYTES ? head_size : WINDOW_BYTES);
	if (body_size)
		arrival->body = spool_new(&peer->router->spools);
	return (arrival->body || !body_size) && arrival_continue(peer, arrival, in);
}

static bool message_receive(struct router_peer *peer, uint8_t type, uint64_t id, struct codec *c)
{
	struct arrival *arrival;

	switch (type) {
	case ROUTER_REQUEST:
	case ROUTER_REPLY:
		return arrival_start(peer, type, id, &c->in);
	case ROUTER_REQUEST_MORE:
	case ROUTER_REPLY_MORE:
		arrival = arrival_find(peer, type == ROUTER_REQUEST_MORE ? ROUTER_REQUEST : ROUTER_REPLY, id);
		return arrival && arrival_continue(peer, arrival, &c->in);
	case ROUTER_RELEASE:
		arrival = arrival_find(peer, ROUTER_REQUEST, id);
		if (arrival)
			arrival_free(arrival);
		router_serve_release(peer->router, peer->entry.node, id);
		return !codec_more(c);
	case ROUTER_EVENTS:
		return router_watch_receive(peer->router, peer->entry.node, id, c);
	case ROUTER_LOST:
		router_hold_lost(peer->router, peer->entry.node, id);
		return !codec_more(c);
	case ROUTER_ACKNOWLEDGE:
		peer->in_flight -= id < peer->in_flight ? id : peer->in_flight;
		router_timer_set(&peer->flush, 0);
		return !codec_more(c);
	default:
		return false;
	}
}

bool mail_router_receive(struct mail *mail, uint64_t node, const void *data, size_t len)
{
	struct router *router = router_of(mail);
	struct codec c = codec_reader(data, len, NULL);
	const uint8_t type = keel_cursor_u8(&c.in);
	const uint64_t id = keel_cursor_le64(&c.in);
	struct router_peer *peer;

	router_check_thread(router);
	if (router->halted)
		return true;
	peer = codec_ok(&c) ? peer_get(router, node) : NULL;
	if (!peer)
		return false;
	/* On a busy link, a ping waits behind other messages. */
	if (type == ROUTER_REPLY || type == ROUTER_REPLY_MORE || type == ROUTER_ACKNOWLEDGE) {
		peer->reply_time = mail_now();
		peer->ping_time = 0;
	}
	peer->unacked += type == ROUTER_ACKNOWLEDGE ? 0 : len;
	if (peer->unacked >= ACKNOWLEDGE_BYTES)
		router_timer_set(&peer->flush, 0);
	return message_receive(peer, type, id, &c);
}
