// SPDX-License-Identifier: GPL-2.0-or-later
/* The sessions of node/confined_session.h, on their way to their front. */
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/daemon/fronts/front.h"
#include "porcupined/node/confined_session.h"
#include "tools/lib/keel/cleanup.h"

struct descriptors {
	int server, session;
	enum confined_protocol protocol;
	uint64_t number;
	struct sockaddr_in6 client; /* of CONFINED_DAV */
};

struct server_post {
	struct keel_post post;
	struct fronts *fronts;
	struct descriptors descriptors;
};

/* The session on which "outbound" works. The end of its socket may be seen before or after the front is released. */
static struct {
	pthread_mutex_t lock;
	const struct link_shared *shared; /* NULL between two fronts */
	uint64_t last;                    /* at the death of the previous front */
} served = { PTHREAD_MUTEX_INITIALIZER };

void front_served_open(const struct front *front)
{
	if (front->fronts->kind != LINK_OUTBOUND)
		return;
	pthread_mutex_lock(&served.lock);
	served.shared = front->shared;
	pthread_mutex_unlock(&served.lock);
}

void front_served_close(const struct front *front)
{
	if (front->fronts->kind != LINK_OUTBOUND)
		return;
	pthread_mutex_lock(&served.lock);
	served.last = front->shared->session;
	served.shared = NULL;
	pthread_mutex_unlock(&served.lock);
}

bool confined_session_has_crashed(uint64_t number)
{
	bool has_crashed;

	pthread_mutex_lock(&served.lock);
	has_crashed = served.last == number || (served.shared && served.shared->session == number);
	pthread_mutex_unlock(&served.lock);
	return has_crashed;
}

static void (*search_failed)(bool has_died);

void confined_search_watch(void (*failed)(bool has_died))
{
	search_failed = failed;
}

void front_search_distrust(const struct front *front, bool has_died)
{
	if (front->fronts->kind == LINK_SEARCH && search_failed)
		search_failed(has_died);
}

static void descriptors_close(struct descriptors descriptors)
{
	keel_close_at(&descriptors.server);
	close(descriptors.session);
}

static bool waiting_take(struct fronts *fronts, struct descriptors *out)
{
	if (!fronts->servers.len) {
		keel_buffer_free(&fronts->servers);
		return false;
	}
	memcpy(out, fronts->servers.data, sizeof(*out));
	keel_buffer_drop(&fronts->servers, sizeof(*out));
	return true;
}

static void ticket_append(struct keel_buffer *payload, const struct front *front, const struct sockaddr_in6 *client)
{
	struct connection_ticket ticket = { .peer.in6 = *client };

	ticket.code = front_ticket_code(front, &ticket);
	keel_buffer_append(payload, &ticket, sizeof(ticket));
}

void front_servers_pass(struct fronts *fronts)
{
	static const enum link_order orders[] = {
		[CONFINED_SMTP] = LINK_SESSION,
		[CONFINED_DOWNLOAD] = LINK_DOWNLOAD,
		[CONFINED_SEARCH] = LINK_EXTRACT,
		[CONFINED_DAV] = LINK_DAV_CLIENT,
	};
	struct descriptors next;

	while (fronts->pid && waiting_take(fronts, &next)) {
		const struct link_header header = { .kind = orders[next.protocol],
						    .lane = front_lane_choose(fronts->front) };
		struct keel_buffer payload = { 0 };

		keel_buffer_le64(&payload, next.number);
		if (next.protocol == CONFINED_DAV)
			ticket_append(&payload, fronts->front, &next.client);
		if (next.server >= 0)
			front_send(fronts->front, LINK_SERVER, &(struct keel_buffer){ 0 }, next.server);
		front_frame_send(fronts->front, header, &payload, next.session);
	}
}

void front_servers_close(struct fronts *fronts)
{
	struct descriptors next;

	while (waiting_take(fronts, &next))
		descriptors_close(next);
}

static void server_arrive(struct keel_post *post)
{
	KEEL_AUTO_FREE struct server_post *arrival = KEEL_CONTAINER_OF(post, struct server_post, post);
	struct fronts *fronts = arrival->fronts;

	if (fronts->is_draining ||
	    keel_buffer_append(&fronts->servers, &arrival->descriptors, sizeof(arrival->descriptors))) {
		descriptors_close(arrival->descriptors);
		return;
	}
	fronts_run(fronts);
	front_servers_pass(fronts);
}

static void descriptors_post(struct fronts *fronts, struct descriptors descriptors)
{
	struct server_post *arrival = malloc(sizeof(*arrival));

	if (!arrival) {
		descriptors_close(descriptors);
		return;
	}
	*arrival = (struct server_post){ { .run = server_arrive }, fronts, descriptors };
	keel_post_send(fronts->box, &arrival->post);
}

uint64_t confined_session_start(const struct node *node, enum confined_protocol protocol, int server, int session)
{
	static _Atomic uint64_t last_number;
	const struct descriptors descriptors = { server, session, protocol, ++last_number };

	descriptors_post(&node->fronts[protocol == CONFINED_SEARCH ? LINK_SEARCH : LINK_OUTBOUND], descriptors);
	return descriptors.number;
}

int front_dav_connect(const struct node *node, const struct sockaddr_in6 *client, uint64_t grant)
{
	struct descriptors descriptors = { .server = -1, .protocol = CONFINED_DAV, .number = grant };
	struct fronts *fronts = fronts_find(node, LINK_DAV);
	int pair[2];

	if (!fronts)
		return -EAGAIN;
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair))
		return -errno;
	descriptors.session = pair[1];
	if (client)
		descriptors.client = *client;
	descriptors_post(fronts, descriptors);
	return pair[0];
}
