/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/simulator/network.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/queue.h>
#include <unistd.h>

#include "tests/simulator/address.h"

#define SEGMENT_MAX (64 << 10)
#define WINDOW (256 << 10)           /* bytes in flight in one direction */
#define CONGESTION_WINDOW (16 << 10) /* bytes that arrive while the acknowledgements are dropped */
#define CONNECT_LIMIT (127 * SECOND) /* as in Linux, like the next */
#define RETRANSMIT_MAX (120 * SECOND)
#define OVERTAKEN_ONE_IN 8 /* segments, by those of other connections */

struct segment {
	STAILQ_ENTRY(segment) next;
	enum { SEGMENT_DATA, SEGMENT_FIN, SEGMENT_RESET } kind;
	uint64_t due;
	size_t size, done;
	char data[];
};

/* One side of a connection, with the segments that it has sent. */
struct side {
	int fd;
	struct socket *socket;
	struct side *far;
	STAILQ_HEAD(, segment) flight;
	size_t flight_size, unacknowledged;
	uint64_t held_since; /* 0 unless a partition holds the first segment */
	bool readable, full, hung_up;
	bool shut_down; /* the end of the file follows its data */
	bool closed;    /* its last segment has been sent */
	bool finished;  /* and has arrived */
};

struct connection {
	TAILQ_ENTRY(connection) next;
	struct side client, server;
	uint64_t began, handshake_due;
	bool established, ended;
};

static TAILQ_HEAD(, connection) connections = TAILQ_HEAD_INITIALIZER(connections);
static int listener, events;

static void *memory_alloc(size_t size)
{
	void *memory = malloc(size);

	if (!memory)
		world_fail("out of memory");
	return memory;
}

static struct link *side_link(const struct side *side)
{
	return &world->links[side->socket->host][side->far->socket->host];
}

/* In addition to the latency with which process 1 has woken up. */
static uint64_t side_latency(const struct side *side)
{
	if (world_random_below(OVERTAKEN_ONE_IN))
		return side_link(side)->delay;
	return side_link(side)->delay + world_latency(world->tuning.network_latency);
}

static void side_watch(struct side *side, int operation)
{
	struct epoll_event event = { EPOLLET | EPOLLIN | EPOLLRDHUP | (side->full ? EPOLLOUT : 0), { .ptr = side } };

	if (epoll_ctl(events, operation, side->fd, &event))
		world_fail("cannot watch a connection: %m");
}

static void side_send(struct side *side, int kind, const void *data, size_t size)
{
	struct segment *segment = memory_alloc(sizeof(*segment) + size);

	*segment = (struct segment){ .kind = kind, .due = world->now + side_latency(side), .size = size };
	memcpy(segment->data, data, size);
	STAILQ_INSERT_TAIL(&side->flight, segment, next);
	side->flight_size += size;
	if (kind != SEGMENT_DATA)
		side->closed = true;
}

static void side_drop_first(struct side *side)
{
	struct segment *segment = STAILQ_FIRST(&side->flight);

	STAILQ_REMOVE_HEAD(&side->flight, next);
	side->flight_size -= segment->size;
	free(segment);
}

static void side_read(struct side *side)
{
	static char buffer[SEGMENT_MAX];

	while (side->readable && !side->closed && side->flight_size < WINDOW) {
		const ssize_t size = read(side->fd, buffer, sizeof(buffer));

		if (size > 0) {
			side_send(side, SEGMENT_DATA, buffer, (size_t)size);
			side->readable = size == sizeof(buffer) || side->shut_down;
		} else if (!size) {
			side_send(side, SEGMENT_FIN, "", 0);
		} else if (errno == EAGAIN) {
			side->readable = false;
		} else {
			side_send(side, SEGMENT_RESET, "", 0);
		}
	}
}

/* Returns whether the segment is done with. */
static bool segment_write(struct side *side, struct segment *segment)
{
	struct side *far = side->far;
	const ssize_t size = send(far->fd, segment->data + segment->done, segment->size - segment->done, MSG_NOSIGNAL);

	if (size < 0 && errno != EAGAIN) {
		/* The receiver has closed its socket. Its last data precedes the reset. */
		far->readable = true;
		side_read(far);
		side_send(far, SEGMENT_RESET, "", 0);
		return true;
	}
	if (size > 0)
		segment->done += (size_t)size;
	if (segment->done == segment->size)
		return true;
	far->full = true;
	side_watch(far, EPOLL_CTL_MOD);
	return false;
}

static bool side_is_held(struct side *side)
{
	if (!side_link(side->far)->dropped)
		side->unacknowledged = 0;
	return side_link(side)->dropped || side->unacknowledged >= CONGESTION_WINDOW;
}

static void side_deliver(struct connection *connection, struct side *side)
{
	struct segment *segment;

	while ((segment = STAILQ_FIRST(&side->flight)) && segment->due <= world->now && !side->far->full) {
		if (side_is_held(side)) {
			side->held_since = side->held_since ? side->held_since : world->now;
			return;
		}
		if (side->held_since) {
			/* TCP has doubled its timeout meanwhile, so its next attempt can be as far away as the first. */
			segment->due = world->now + 1 +
				       world_random_below(time_min(world->now - side->held_since, RETRANSMIT_MAX));
			side->held_since = 0;
			return;
		}
		if (segment->kind == SEGMENT_RESET) {
			side->far->socket->error = side->finished ? EPIPE : ECONNRESET;
			connection->ended = true;
			return;
		}
		if (segment->kind == SEGMENT_FIN) {
			shutdown(side->far->fd, SHUT_WR);
			side->finished = true;
		} else if (!segment_write(side, segment)) {
			return;
		}
		side->unacknowledged += segment->size;
		side_drop_first(side);
	}
}

static uint64_t side_due(const struct side *side)
{
	const struct segment *segment = STAILQ_FIRST(&side->flight);

	if (!segment || side->held_since || side->far->full)
		return NEVER;
	return segment->due;
}

static void connection_refuse(struct connection *connection, int error)
{
	connection->client.socket->error = error;
	connection->client.socket->state = SOCKET_BOUND;
	connection->ended = true;
}

static void connection_establish(struct connection *connection)
{
	struct side *client = &connection->client, *server = &connection->server;
	const struct name name = name_of_client(NAME_RELAY, client->socket);
	const uint64_t waited = world->now - connection->began;
	char filler[HANDSHAKE_SIZE];

	if (side_link(client)->dropped || side_link(server)->dropped) {
		connection->handshake_due = world->now + waited + SECOND;
		if (waited >= CONNECT_LIMIT)
			connection_refuse(connection, ETIMEDOUT);
		return;
	}
	server->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
	if (server->fd < 0 || bind(server->fd, (const void *)&name, sizeof(name)))
		world_fail("cannot relay a connection: %m");
	if (name_connect(server->fd, server->socket)) {
		connection_refuse(connection, ECONNREFUSED);
		return;
	}
	if (read(client->fd, filler, sizeof(filler)) != sizeof(filler))
		world_fail("a connection lacks its handshake");
	side_watch(server, EPOLL_CTL_ADD);
	client->socket->state = SOCKET_CONNECTED;
	connection->established = true;
}

/* Returns the time of its next event. */
static uint64_t connection_run(struct connection *connection)
{
	struct side *client = &connection->client, *server = &connection->server;

	if (!connection->established) {
		if (client->hung_up)
			connection->ended = true;
		else if (connection->handshake_due <= world->now)
			connection_establish(connection);
		return connection->established ? NEVER : connection->handshake_due;
	}
	if (connection->began < side_link(client)->reset_at || connection->began < side_link(server)->reset_at) {
		client->socket->error = ECONNRESET;
		server->socket->error = ECONNRESET;
		connection->ended = true;
		return NEVER;
	}
	side_read(client);
	side_read(server);
	side_deliver(connection, client);
	side_deliver(connection, server);
	/* The window may have opened. */
	side_read(client);
	side_read(server);
	if (client->finished && server->finished)
		connection->ended = true;
	return time_min(side_due(client), side_due(server));
}

static void side_init(struct side *side, int fd, struct socket *socket, struct side *far)
{
	*side = (struct side){ .fd = fd, .socket = socket, .far = far };
	STAILQ_INIT(&side->flight);
}

static void side_exit(struct side *side)
{
	while (!STAILQ_EMPTY(&side->flight))
		side_drop_first(side);
	if (side->fd >= 0)
		close(side->fd);
}

static void connections_accept(void)
{
	struct name name = { 0 };
	int fd;

	while ((fd = accept4(listener, (void *)&name, &(socklen_t){ sizeof(name) }, SOCK_NONBLOCK)) >= 0) {
		struct connection *connection = memory_alloc(sizeof(*connection));
		struct socket *client = &world->sockets[name.client];

		*connection = (struct connection){ .began = world->now };
		side_init(&connection->client, fd, client, &connection->server);
		side_init(&connection->server, -1, client->far, &connection->client);
		connection->handshake_due = world->now + side_latency(&connection->client);
		connection->handshake_due += side_latency(&connection->server);
		side_watch(&connection->client, EPOLL_CTL_ADD);
		TAILQ_INSERT_TAIL(&connections, connection, next);
	}
	if (errno != EAGAIN)
		world_fail("cannot accept a connection: %m");
}

static void events_collect(void)
{
	static struct epoll_event ready[DESCRIPTORS_MAX];
	const int count = epoll_wait(events, ready, COUNT(ready), 0);

	for (int i = 0; i < count; i++) {
		struct side *side = ready[i].data.ptr;

		if (!side) {
			connections_accept();
			continue;
		}
		side->readable = true;
		side->shut_down = ready[i].events & (EPOLLRDHUP | EPOLLHUP);
		side->hung_up = ready[i].events & EPOLLHUP;
		if (side->full && ready[i].events & (EPOLLOUT | EPOLLHUP)) {
			side->full = false;
			side_watch(side, EPOLL_CTL_MOD);
		}
	}
}

uint64_t network_run(void)
{
	struct connection *connection, *next;
	uint64_t due = NEVER;

	events_collect();
	for (connection = TAILQ_FIRST(&connections); connection; connection = next) {
		const uint64_t own = connection_run(connection);

		next = TAILQ_NEXT(connection, next);
		if (!connection->ended) {
			due = time_min(due, own);
			continue;
		}
		TAILQ_REMOVE(&connections, connection, next);
		side_exit(&connection->client);
		side_exit(&connection->server);
		free(connection);
	}
	world->descriptors_changed = true;
	return due;
}

int network_init(void)
{
	const struct name name = name_of_service(NAME_NETWORK, 0, &(struct address){ 0 });

	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	events = epoll_create1(EPOLL_CLOEXEC);
	if (listener < 0 || bind(listener, (const void *)&name, sizeof(name)) || listen(listener, SOMAXCONN))
		world_fail("cannot create the network: %m");
	if (epoll_ctl(events, EPOLL_CTL_ADD, listener, &(struct epoll_event){ EPOLLIN }))
		world_fail("cannot watch the network: %m");
	return events;
}
