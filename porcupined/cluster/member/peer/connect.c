// SPDX-License-Identifier: GPL-2.0-or-later
/* Making and accepting connections. Each is authenticated by a task, so that a stranger never reaches the member's thread. */
#include <inttypes.h>
#include <unistd.h>

#include "porcupined/cluster/member/state.h"
#include "tools/lib/keel/endpoint.h"
#include "tools/lib/keel/networks.h"

#define ACCEPTED_MAX 128
#define ACCEPTED_PER_SOURCE_MAX 16
#define DISPLACED_MAX 32 /* whose tasks have not ended yet */
#define REDIAL_MS 400
#define REDIAL_REFUSED_MS 2000

struct connection_task {
	struct member_task task;
	struct peer_stream stream;
	/* Of an accepted connection. */
	int fd;
	struct keel_share share;
	atomic_bool authorized;

	uint64_t id;
	char address[PEER_ADDRESS_SIZE];     /* to dial, or as announced by the peer that has dialed */
	char own_address[PEER_ADDRESS_SIZE]; /* to announce */
	int error;
};

static SSL_CTX *context_get(struct member *member)
{
	SSL_CTX *context;

	pthread_mutex_lock(&member->lock);
	context = member->authority.tls;
	SSL_CTX_up_ref(context);
	pthread_mutex_unlock(&member->lock);
	return context;
}

/* Requires that the peer is a node of the map. -EIDRM: it has been removed; -ENOENT: it is too new; -EALREADY: it is this node. */
static int stream_authorize(struct member *member, struct peer_stream *stream, uint64_t *id)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };
	const struct cluster_node *node;
	uint8_t key[PEER_DIGEST_SIZE];
	int err = member_peer_identify(member, stream, id, key);

	if (!err)
		err = member_map_copy(member, &map);
	if (err)
		return err;
	node = cluster_map_find(&map, *id);
	if (cluster_map_has_removed(&map, *id))
		return peer_stream_fail(stream, -EIDRM, "node %" PRIu64 " was removed from the cluster", *id);
	if (!node)
		return peer_stream_fail(stream, -ENOENT, "node %" PRIu64 " is not in the cluster map yet", *id);
	if (memcmp(node->key, key, sizeof(key)) != 0)
		return peer_stream_fail(stream, -EACCES, "the certificate does not belong to node %s", node->name);
	if (*id == member->id)
		return peer_stream_fail(stream, -EALREADY, "the certificate is this node's own");
	return 0;
}

/* ---- outgoing ---- */

/* An *id of 0 accepts any other node of the map, and receives its id. */
static int stream_open(struct member *member, struct peer_stream *stream, uint64_t *id, const char *address,
		       enum peer_service service)
{
	SSL_CTX *context = context_get(member);
	int err = peer_stream_connect(stream, context, address, service);
	uint64_t found;

	SSL_CTX_free(context);
	if (err)
		return err;
	/* Only an authorized peer may report this node's removal, so its own is another error. */
	err = stream_authorize(member, stream, &found);
	if (err == -EALREADY && !*id) {
		*id = found;
		return err;
	}
	if (err)
		return -EACCES;
	if (*id && found != *id)
		return peer_stream_fail(stream, -EACCES, "another node of the cluster has this address");
	*id = found;
	return 0;
}

int member_connect(struct member *member, struct peer_stream *stream, uint64_t id, const char *address,
		   enum peer_service service)
{
	keel_assert(id);
	return stream_open(member, stream, &id, address, service);
}

const char *member_peer_address(const struct member_peer *peer)
{
	const struct cluster_node *node = cluster_map_find(&peer->member->map, peer->id);

	member_check_thread(peer->member);
	return *peer->address || !node ? peer->address : node->address;
}

static void dial_run(struct member_task *task)
{
	struct connection_task *work = KEEL_CONTAINER_OF(task, struct connection_task, task);

	work->error = stream_open(task->member, &work->stream, &work->id, work->address, PEER_SERVICE_LINK);
	if (!work->error)
		work->error = member_hello_send(&work->stream, work->own_address);
}

static void dial_done(struct member_task *task)
{
	static struct keel_log_limit limit = { .burst = 3, .interval = 60 };
	KEEL_AUTO_FREE struct connection_task *work = KEEL_CONTAINER_OF(task, struct connection_task, task);
	struct member *member = task->member;
	struct member_peer *peer = member->stopping ? NULL : member_peer_find(member, work->id);
	const bool is_refused = work->error == -EACCES || work->error == -ENOPROTOOPT;

	if (work->error == -EIDRM)
		member_fence_removed(member);
	if (peer) {
		peer->dialing = false;
		peer->dial_time = member->now + (is_refused ? REDIAL_REFUSED_MS : REDIAL_MS);
	}
	if (peer && !work->error) {
		member_address_confirm(peer, work->address);
		member_peer_attach(peer, &work->stream, true);
	} else if (peer && work->error == -ENOPROTOOPT) {
		member_log_refusal(work->address, work->stream.error);
	} else if (peer && !peer->link) {
		peer->search.dial_failed = true;
		member_address_rotate(peer);
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cluster: cannot connect to a peer", "address",
				 work->address, "why", work->stream.error, "hint",
				 "if its address has changed, run porcupinectl cluster reconnect NEW-ADDRESS", NULL);
	}
	peer_stream_close(&work->stream);
}

void member_dial(struct member_peer *peer)
{
	struct connection_task *work = malloc(sizeof(*work));

	member_check_thread(peer->member);
	if (!work)
		return;
	*work = (struct connection_task){ { .run = dial_run, .done = dial_done }, .id = peer->id };
	snprintf(work->address, sizeof(work->address), "%s", member_peer_address(peer));
	snprintf(work->own_address, sizeof(work->own_address), "%s", peer->member->options.address);
	peer_stream_init(&work->stream, peer->member->cancel, HANDSHAKE_MS / 2);
	peer->dialing = member_task_start(peer->member, &work->task, "peer-dial");
	if (!peer->dialing)
		free(work);
}

/* ---- the operator's address ---- */

struct reconnection {
	struct connection_task work;
	char name[CLUSTER_NAME_SIZE];
};

static void reconnection_prepare(struct member *member, void *arg)
{
	struct connection_task *work = arg;

	snprintf(work->own_address, sizeof(work->own_address), "%s", member->options.address);
}

static void reconnection_end(struct member *member, void *arg)
{
	struct reconnection *reconnection = arg;
	struct connection_task *work = &reconnection->work;
	const struct cluster_node *node = cluster_map_find(&member->map, work->id);
	struct member_peer *peer = member_peer_find(member, work->id);

	if (work->error == -EIDRM)
		member_fence_removed(member);
	if (work->error || !node)
		return;
	memcpy(reconnection->name, node->name, sizeof(node->name));
	if (!peer)
		return;
	member_address_confirm(peer, work->address);
	member_peer_attach(peer, &work->stream, true);
}

/* Without a port, the peer is expected at that of this node. */
static bool address_complete(char address[PEER_ADDRESS_SIZE], const char *given, const char *own)
{
	const char *own_port = strrchr(own, ':');
	const bool bare_ipv6 = *given != '[' && strchr(given, ':') != strrchr(given, ':');
	const bool has_port = !bare_ipv6 && strchr(given, ':') && given[strlen(given) - 1] != ']';
	char host[PEER_ADDRESS_SIZE];
	unsigned port;
	int len;

	if (strpbrk(given, " \t\r\n"))
		return false;
	if (bare_ipv6)
		len = snprintf(address, PEER_ADDRESS_SIZE, "[%s]%s", given, own_port ? own_port : "");
	else
		len = snprintf(address, PEER_ADDRESS_SIZE, "%s%s", given, own_port && !has_port ? own_port : "");
	return len < PEER_ADDRESS_SIZE && peer_address_split(address, host, &port);
}

int member_reconnect(struct member *member, const char *address, char name[CLUSTER_NAME_SIZE],
		     struct keel_buffer *error)
{
	struct reconnection reconnection = { .work.task.member = member };
	struct connection_task *work = &reconnection.work;

	peer_stream_init(&work->stream, member->cancel, HANDSHAKE_MS / 2);
	if (!member_call(member, reconnection_prepare, work))
		work->error = peer_stream_fail(&work->stream, -ECANCELED, "the node is stopping");
	else if (!address_complete(work->address, address, work->own_address))
		work->error = peer_stream_fail(&work->stream, -EINVAL, "the address is not HOST or HOST:PORT");
	else
		dial_run(&work->task);
	/* The same list of addresses may be given to every node, so a node's own is no error. */
	if (work->error == -EALREADY)
		work->error = 0;
	member_call(member, reconnection_end, &reconnection);
	memcpy(name, reconnection.name, sizeof(reconnection.name));
	if (work->error)
		keel_buffer_puts(error, *work->stream.error ? work->stream.error : strerror(-work->error));
	peer_stream_close(&work->stream);
	return work->error;
}

/* ---- incoming ---- */

static int accept_serve(struct connection_task *work)
{
	struct member *member = work->task.member;
	struct peer_stream *stream = &work->stream;
	SSL_CTX *context = context_get(member);
	int err = peer_stream_accept(stream, context, work->fd);

	SSL_CTX_free(context);
	if (err)
		return err;
	if (stream->service == PEER_SERVICE_JOIN)
		return member_join_serve(member, stream);
	err = stream_authorize(member, stream, &work->id);
	/* Any client can claim a removed node's id with a certificate of another CA. */
	if (err == -EIDRM && stream->service == PEER_SERVICE_DEPARTURE && !peer_stream_is_foreign(stream))
		return member_departure_serve(member, stream, work->id);
	if (err)
		return err;
	if (stream->service == PEER_SERVICE_DEPARTURE)
		return peer_stream_fail(stream, -EAGAIN, "it has not heard of the removal");
	work->authorized = true;
	if (stream->service == PEER_SERVICE_COPY)
		return member_copy_serve(member, stream, work->id);
	return member_hello_answer(stream, work->address);
}

/*
 * Nodes of this cluster cause other failures in ordinary operation: one has joined a moment ago, stops in the middle of a
 * handshake or a copy, or asks for a copy during an election.
 */
static bool failure_is_refusal(const struct connection_task *work)
{
	switch (-work->error) {
	case ENOENT:
	case EAGAIN:
	case ECONNRESET:
	case EPIPE:
	case EALREADY: /* porcupinectl cluster reconnect with this node's address */
		return false;
	default:
		return !work->authorized || work->error == -EPROTO || work->error == -ENOPROTOOPT;
	}
}

static void accept_run(struct member_task *task)
{
	struct connection_task *work = KEEL_CONTAINER_OF(task, struct connection_task, task);

	work->error = accept_serve(work);
	if (!work->error || work->error == -ECANCELED)
		return;
	if (failure_is_refusal(work))
		member_log_refusal(work->stream.address, work->stream.error);
	else
		keel_log(KEEL_LOG_INFO, "cluster: connection not served", "address", work->stream.address, "why",
			 work->stream.error, NULL);
	peer_stream_refuse(&work->stream, work->error == -EIDRM);
}

static void accept_done(struct member_task *task)
{
	KEEL_AUTO_FREE struct connection_task *work = KEEL_CONTAINER_OF(task, struct connection_task, task);
	struct member *member = task->member;
	const bool linked = !work->error && !member->stopping && work->stream.service == PEER_SERVICE_LINK;
	struct member_peer *peer = linked ? member_peer_find(member, work->id) : NULL;

	keel_share_put(&member->listener.accepted, &work->share);
	keel_assert(member->listener.tasks);
	member->listener.tasks--;
	if (peer) {
		member_address_confirm(peer, work->address);
		member_peer_attach(peer, &work->stream, false);
	}
	peer_stream_close(&work->stream);
}

/* Closes an old connection that has not shown a node's certificate, if there is one. */
static void stranger_displace(struct member *member, const struct in6_addr *source)
{
	for (;;) {
		struct keel_share *share = keel_share_find_victim(&member->listener.accepted, source);
		struct connection_task *work;

		if (!share)
			share = keel_share_find_oldest(&member->listener.accepted, 0);
		if (!share)
			return;
		work = KEEL_CONTAINER_OF(share, struct connection_task, share);
		keel_share_set_preemptible(share, false);
		if (work->authorized)
			continue;
		/* Its task sees the end of the stream; the descriptor stays open until accept_done(). */
		shutdown(work->fd, SHUT_RDWR);
		keel_share_put(&member->listener.accepted, share);
		return;
	}
}

static bool connection_admit(struct member *member, struct connection_task *work, const struct in6_addr *source)
{
	struct keel_share_pool *pool = &member->listener.accepted;
	enum keel_share_verdict verdict;

	if (member->listener.tasks >= ACCEPTED_MAX + DISPLACED_MAX)
		return false;
	verdict = keel_share_get(pool, &work->share, source, false);
	if (verdict == KEEL_SHARE_FULL) {
		stranger_displace(member, source);
		verdict = keel_share_get(pool, &work->share, source, false);
	}
	keel_share_set_preemptible(&work->share, true);
	return verdict == KEEL_SHARE_GRANTED;
}

static void listener_accept(evutil_socket_t listener, short what, void *arg)
{
	struct member *member = arg;
	struct keel_endpoint peer = { .len = sizeof(peer.address) };
	const int fd = accept4(listener, &peer.address.any, &peer.len, SOCK_NONBLOCK | SOCK_CLOEXEC);
	char address[KEEL_ENDPOINT_TEXT];
	struct in6_addr source;
	uint64_t key;
	struct connection_task *work;

	member_check_thread(member);
	if (fd < 0) {
		if (errno != EAGAIN && errno != ECONNABORTED && errno != EINTR)
			event_del(member->listener.event);
		return;
	}
	keel_endpoint_peer(&peer.address.any, address, &key);
	source = keel_networks_address(&peer.address.any);
	work = malloc(sizeof(*work));
	if (work) {
		*work = (struct connection_task){ { .run = accept_run, .done = accept_done }, .fd = fd };
		peer_stream_init(&work->stream, member->cancel, HANDSHAKE_MS);
		if (connection_admit(member, work, &source) && member_task_start(member, &work->task, "peer-accept")) {
			member->listener.tasks++;
			return;
		}
		keel_share_put(&member->listener.accepted, &work->share);
	}
	member_log_refusal(address, "too many connections are being set up");
	free(work);
	close(fd);
}

int member_listen(struct member *member, struct keel_buffer *error)
{
	const int err = *member->options.listen
				? keel_endpoint_listen(member->options.listen, &member->listener.fd, error)
				: member_listen_check(&member->options, error);

	member_check_thread(member);
	if (err)
		return err;
	member->listener.accepted.total_max = ACCEPTED_MAX;
	member->listener.accepted.client_max = ACCEPTED_PER_SOURCE_MAX;
	member->listener.event =
		event_new(member->base, member->listener.fd, EV_READ | EV_PERSIST, listener_accept, member);
	if (!member->listener.event || event_add(member->listener.event, NULL))
		return -ENOMEM;
	keel_log(KEEL_LOG_NOTICE, "listening", "protocol", "cluster", "port",
		 KEEL_N(keel_endpoint_port(member->listener.fd)), NULL);
	return 0;
}
