// SPDX-License-Identifier: GPL-2.0-or-later
/* The member as the mail router sees it. */
#include <strings.h>

#include "porcupined/cluster/placement/spread.h"
#include "porcupined/cluster/member/state.h"

#define MAIL_BACKLOG_MAX (8u << 20)

static struct member *member_of(struct mail_host *host)
{
	return KEEL_CONTAINER_OF(host, struct member, host);
}

struct mail_host *member_host(struct member *member)
{
	return &member->host;
}

bool member_is_tiebreaker(const struct member *member)
{
	return member && member->tiebreaker;
}

struct mail_replica *member_replica_get(struct member *member, uint16_t bucket)
{
	struct member_store *found = NULL;
	uint16_t first = 0;

	pthread_mutex_lock(&member->lock);
	for (unsigned i = 0; i < member->replicas.count; i++) {
		struct member_store *store = member->replicas.groups[i]->store;
		struct store_range range;

		if (!store || !store->serving)
			continue;
		/* A replica that has still to apply a split overlaps the shard that came of it. */
		range = store_range(store->replica.store);
		if (range.first <= bucket && bucket <= range.last && range.first >= first) {
			found = store;
			first = range.first;
		}
	}
	if (found)
		found->refs++;
	pthread_mutex_unlock(&member->lock);
	return found ? &found->replica : NULL;
}

void member_replica_put(struct member *member, struct mail_replica *replica)
{
	unsigned refs;

	if (!replica)
		return;
	refs = KEEL_CONTAINER_OF(replica, struct member_store, replica)->refs--;
	keel_assert(refs);
}

/* Best first. A route has the ranks from RANK_SLOW on only if it needs them. */
enum rank { RANK_LEADER, RANK_FOLLOWER, RANK_FULL_LEADER, RANK_FULL, RANK_SLOW, RANK_UNANSWERED, RANK_NONE };

static enum rank replica_rank(const struct member *member, const struct cluster_shard *shard,
			      const struct cluster_replica *replica)
{
	const struct cluster_node *node = cluster_map_find(&member->map, cluster_replica_node(replica->id));
	const struct cluster_sighting *sighting = &member->view.loads.sightings[node - member->map.nodes];
	const unsigned flags = sighting->report->flags;

	if (replica->state != CLUSTER_REPLICA_READY || !sighting->up || sighting->relayed)
		return RANK_NONE;
	if (flags & CLUSTER_NODE_FAILED)
		return RANK_NONE;
	if (sighting->unanswered)
		return RANK_UNANSWERED;
	if (flags & CLUSTER_NODE_AVOIDED)
		return RANK_SLOW;
	if (flags & CLUSTER_NODE_FULL)
		return node->id == shard->leader ? RANK_FULL_LEADER : RANK_FULL;
	return node->id == shard->leader ? RANK_LEADER : RANK_FOLLOWER;
}

void member_route(struct member *member, uint16_t bucket, struct mail_route *route)
{
	enum rank ranks[CLUSTER_REPLICAS_MAX];
	const struct cluster_shard *shard;
	unsigned ready = 0, working = 0;

	pthread_mutex_lock(&member->lock);
	shard = cluster_map_find_bucket(&member->map, bucket);
	*route = (struct mail_route){ .group = shard->group, .first = shard->first, .last = shard->last };
	for (unsigned i = 0; i < shard->count; i++) {
		ranks[i] = replica_rank(member, shard, &shard->replicas[i]);
		ready += shard->replicas[i].state == CLUSTER_REPLICA_READY;
		working += ranks[i] < RANK_SLOW;
		if (cluster_replica_is_tiebreaker(&member->map, shard->replicas[i].id))
			ranks[i] = RANK_NONE;
	}
	for (enum rank rank = 0; rank < RANK_NONE; rank++) {
		/* A slow replica goes on serving if the majority needs it. */
		if (route->count && (rank == RANK_UNANSWERED || (rank == RANK_SLOW && working > ready / 2)))
			break;
		for (unsigned i = 0; i < shard->count; i++)
			if (ranks[i] == rank && cluster_replica_node(shard->replicas[i].id) != member->id)
				route->nodes[route->count++] = cluster_replica_node(shard->replicas[i].id);
	}
	pthread_mutex_unlock(&member->lock);
}

static bool host_post(struct mail_host *host, struct keel_post *post)
{
	return member_post(member_of(host), post);
}

static struct mail_replica *host_replica_get(struct mail_host *host, uint16_t bucket)
{
	return member_replica_get(member_of(host), bucket);
}

static void host_replica_put(struct mail_host *host, struct mail_replica *replica)
{
	member_replica_put(member_of(host), replica);
}

static void host_route(struct mail_host *host, uint16_t bucket, struct mail_route *route)
{
	member_route(member_of(host), bucket, route);
}

static size_t host_led(struct mail_host *host, uint16_t *firsts, size_t n)
{
	struct member *member = member_of(host);
	size_t count = 0;

	pthread_mutex_lock(&member->lock);
	for (unsigned i = 0; i < member->replicas.count; i++) {
		const struct member_store *store = member->replicas.groups[i]->store;

		if (store && store->leads && count++ < n)
			firsts[count - 1] = store_range(store->replica.store).first;
	}
	pthread_mutex_unlock(&member->lock);
	return count;
}

static int holder_choose(struct member *member, uint16_t home, unsigned spread, uint64_t size)
{
	int bucket;

	pthread_mutex_lock(&member->lock);
	member->random = member->random * 1664525 + 1013904223;
	bucket = cluster_holder_choose(&member->map, member->view.loads.sightings, home, spread, size,
				       member->random ^ member->random >> 16);
	pthread_mutex_unlock(&member->lock);
	return bucket;
}

static int host_holder(struct mail_host *host, uint16_t home, uint64_t size)
{
	return holder_choose(member_of(host), home, member_of(host)->options.spread, size);
}

static bool host_has_room(struct mail_host *host, uint16_t bucket, uint64_t size)
{
	return holder_choose(member_of(host), bucket, 1, size) >= 0;
}

static int host_writable(struct mail_host *host)
{
	return member_of(host)->view.writable;
}

static unsigned host_version(struct mail_host *host)
{
	return member_of(host)->version;
}

static bool host_has_node(struct mail_host *host, const char *name)
{
	struct member *member = member_of(host);
	bool found = false;

	pthread_mutex_lock(&member->lock);
	for (unsigned i = 0; i < member->map.node_count; i++)
		found |= member->map.nodes[i].id != member->id && !strcasecmp(member->map.nodes[i].host, name);
	pthread_mutex_unlock(&member->lock);
	return found;
}

static int host_send(struct mail_host *host, uint64_t node, const void *data, size_t len)
{
	struct member_peer *peer = member_peer_find(member_of(host), node);

	member_check_thread(member_of(host));
	if (!peer || !peer->link)
		return -ENOTCONN;
	if (peer_link_backlog(peer->link) > MAIL_BACKLOG_MAX)
		return -EAGAIN;
	member_peer_send_through(peer, NULL, PEER_MAIL, data, len);
	member_peer_expect(peer);
	return 0;
}

static enum mail_peer host_await(struct mail_host *host, uint64_t node)
{
	struct member_peer *peer = member_peer_find(member_of(host), node);

	if (!peer || !member_peer_await(peer))
		return MAIL_PEER_SILENT;
	return peer->report.flags & CLUSTER_NODE_AVOIDED ? MAIL_PEER_SLOW : MAIL_PEER_WORKING;
}

void member_host_init(struct member *member)
{
	member->host = (struct mail_host){ .box = member->box,
					   .base = member->base,
					   .timeout_ms = member->options.timeout_ms,
					   .election_ms = member->options.election_ms,
					   .post = host_post,
					   .replica_get = host_replica_get,
					   .replica_put = host_replica_put,
					   .route = host_route,
					   .led = host_led,
					   .holder = host_holder,
					   .has_room = host_has_room,
					   .writable = host_writable,
					   .version = host_version,
					   .has_node = host_has_node,
					   .send = host_send,
					   .await = host_await };
}
