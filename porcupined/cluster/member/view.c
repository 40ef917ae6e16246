// SPDX-License-Identifier: GPL-2.0-or-later
/* What this node knows of the cluster's state: for the planner, the router, metrics and the health check. */
#include "porcupined/cluster/member/state.h"
#include "porcupined/node/metrics.h"

#define SPLIT_GRACE_MS 3000
#define JOIN_GRACE_MS 5000

static const struct cluster_report no_report;

static bool grace_lasts(const struct member *member, uint64_t began, unsigned ms)
{
	return began && member->now < began + ms;
}

static void growth_note(struct member *member, const struct cluster_map *old)
{
	if (!old->node_count)
		return;
	if (member->map.shard_count > old->shard_count)
		member->view.split_time = member_clock();
	if (member->map.node_count <= old->node_count)
		return;
	if (!grace_lasts(member, member->view.join_time, JOIN_GRACE_MS))
		member->view.newcomer = old->index + 1;
	member->view.join_time = member_clock();
}

struct cluster_view member_view(struct member *member)
{
	member_check_thread(member);
	for (unsigned i = 0; i < member->map.node_count; i++) {
		const uint64_t id = member->map.nodes[i].id;
		const struct member_peer *peer = member_peer_find(member, id);

		member->view.sightings[i] = (struct cluster_sighting){ .up = id == member->id, .report = &no_report };
		if (id == member->id)
			member->view.sightings[i].report = &member->report;
		else if (peer)
			member->view.sightings[i] = (struct cluster_sighting){
				.up = member_peer_is_up(peer),
				.unanswered = peer->contact.unanswered,
				.relayed = peer->contact.relayed,
				.silent_ms = member->now > peer->heard_time ? member->now - peer->heard_time : 0,
				.report = &peer->report,
			};
	}
	return (struct cluster_view){ &member->map, member->view.sightings, member->options.policy.replicas,
				      grace_lasts(member, member->view.split_time, SPLIT_GRACE_MS),
				      grace_lasts(member, member->view.join_time, JOIN_GRACE_MS) ? member->view.newcomer
												 : 0 };
}

bool member_sees_all(const struct member *member)
{
	const struct cluster_replica *listed = cluster_shard_find_node(&member->map.root, member->id);

	member_check_thread(member);
	return listed && listed->state == CLUSTER_REPLICA_READY;
}

/* Under the member's lock. */
static void loads_fill(struct member *member)
{
	member_view(member);
	for (unsigned i = 0; i < member->map.node_count; i++) {
		struct cluster_report *report = &member->view.loads.reports[i];

		*report = *member->view.sightings[i].report;
		report->rows = NULL;
		report->count = 0;
		member->view.loads.sightings[i] = member->view.sightings[i];
		member->view.loads.sightings[i].report = report;
	}
}

static int listed_collect(const struct member *member, const struct cluster_map *map, struct keel_buffer *out)
{
	for (unsigned i = 0; i < map->shard_count; i++)
		if (cluster_shard_find_node(&map->shards[i], member->id))
			keel_buffer_append(out, &i, sizeof(i));
	return out->failed ? -ENOMEM : 0;
}

const struct cluster_shard *member_listed_shard(const struct member *member, unsigned n)
{
	const unsigned *positions = (const void *)member->view.listed.data;

	return n < member->view.listed.len / sizeof(*positions) ? &member->map.shards[positions[n]] : NULL;
}

int member_view_switch(struct member *member, struct cluster_map *map)
{
	const struct cluster_map old = member->map;
	struct cluster_sighting *sightings = calloc(map->node_count, sizeof(*sightings));
	struct cluster_node_health *health = calloc(map->node_count, sizeof(*health));
	struct cluster_sighting *shared = calloc(map->node_count, sizeof(*shared));
	struct cluster_report *reports = calloc(map->node_count, sizeof(*reports));
	struct keel_buffer listed = { 0 };

	member_check_thread(member);
	keel_assert(map->index >= old.index); /* the map never goes back */
	if (!sightings || !health || !shared || !reports || listed_collect(member, map, &listed)) {
		keel_buffer_free(&listed);
		free(sightings);
		free(health);
		free(shared);
		free(reports);
		return -ENOMEM;
	}
	pthread_mutex_lock(&member->lock);
	member_view_free(member);
	member->view.sightings = sightings;
	member->view.node_health = health;
	member->view.listed = listed;
	member->view.loads = (struct member_loads){ shared, reports };
	member->map = *map;
	loads_fill(member);
	pthread_mutex_unlock(&member->lock);
	*map = old;
	growth_note(member, &old);
	member->version = cluster_map_active_version(&member->map);
	return 0;
}

void member_view_free(struct member *member)
{
	free(member->view.sightings);
	free(member->view.node_health);
	keel_buffer_free(&member->view.listed);
	free(member->view.loads.sightings);
	free(member->view.loads.reports);
}

void member_loads_publish(struct member *member)
{
	member_check_thread(member);
	pthread_mutex_lock(&member->lock);
	loads_fill(member);
	pthread_mutex_unlock(&member->lock);
}

/* A node outside the root group gets no reports from most nodes, so it takes the verdict of a member. */
static const struct cluster_health *verdict_borrow(struct member *member)
{
	const struct cluster_health *best = NULL;

	for (unsigned i = 0; i < member->map.root.count; i++) {
		const struct member_peer *peer =
			member_peer_find(member, cluster_replica_node(member->map.root.replicas[i].id));

		if (peer && member_peer_is_up(peer) && peer->has_verdict && (!best || peer->verdict.up > best->up))
			best = &peer->verdict;
	}
	return best;
}

void member_health_localize(struct member *member, struct cluster_health *health)
{
	const size_t len = strlen(health->summary);

	member_check_thread(member);
	if (member->removed) {
		health->state = CLUSTER_REMOVED;
		member_departure_describe(member, health->summary, sizeof(health->summary));
	} else if (member->error[0]) {
		health->state = CLUSTER_FAILED;
		snprintf(health->summary, sizeof(health->summary), "failed: this node's replica has stopped: %s",
			 member->error);
	}
	if (health->state > CLUSTER_UNAVAILABLE) {
		health->survives = 0;
		return;
	}
	for (unsigned i = 0; i < member->replicas.count; i++) {
		if (*member->replicas.groups[i]->fetch_error && member->replicas.groups[i]->id != CLUSTER_ROOT_GROUP) {
			snprintf(health->summary + len, sizeof(health->summary) - len,
				 "; this node copies a shard, and the last attempt failed: %s",
				 member->replicas.groups[i]->fetch_error);
			return;
		}
	}
	member_rejoin_describe(member, health->summary + len, sizeof(health->summary) - len);
}

static void room_publish(struct member *member, const struct cluster_view *view)
{
	struct cluster_shard_health health;
	bool any = false;

	for (unsigned i = 0; i < member->replicas.count; i++) {
		const struct member_group *group = member->replicas.groups[i];
		const struct cluster_shard *shard = member_group_placement(group);

		if (!shard || !group->store)
			continue;
		cluster_shard_assess(&health, view, shard, 1);
		any |= health.room;
		group->store->frozen = cluster_view_backlog(view) == CLUSTER_BACKLOG_EXHAUSTED;
		group->store->writable = member->full || !health.room ? -ENOSPC : 0;
	}
	for (unsigned i = 0; !any && i < member->map.shard_count; i++) {
		cluster_shard_assess(&health, view, &member->map.shards[i], 1);
		any = health.room;
	}
	member->view.writable = member->full || !any ? -ENOSPC : 0;
}

/* Calls take no relay, so a shard is out of reach if this node has a link to none of the replicas that are up. */
static bool shard_is_cut_off(const struct cluster_view *view, const struct cluster_shard *shard)
{
	bool relayed = false;

	for (unsigned i = 0; i < shard->count; i++) {
		const struct cluster_sighting *node =
			cluster_view_sighting(view, cluster_replica_node(shard->replicas[i].id));

		if (cluster_replica_is_tiebreaker(view->map, shard->replicas[i].id))
			continue;
		if (node->up && !node->relayed && shard->replicas[i].state == CLUSTER_REPLICA_READY)
			return false;
		relayed |= node->relayed;
	}
	return relayed;
}

static void readiness_publish(struct member *member, const struct cluster_view *view)
{
	bool ready = cluster_state_serves(member->view.health.state) && !member->progress.outcomes.out;

	for (unsigned i = 0; i < member->replicas.count; i++)
		ready &= !member->replicas.groups[i]->back_time;
	for (unsigned i = 0; member->report.unreachable && i < member->map.shard_count; i++)
		ready &= !shard_is_cut_off(view, &member->map.shards[i]);
	pthread_mutex_lock(&member->lock);
	member->progress.ready = ready;
	memcpy(member->progress.summary, member->view.health.summary, sizeof(member->progress.summary));
	pthread_mutex_unlock(&member->lock);
}

bool member_is_ready(struct member *member, struct keel_buffer *summary)
{
	const uint64_t tick_time = member->progress.tick_time;
	bool ready;

	/* By now the peers count this node as down. */
	if (member_clock() > tick_time + PEER_SILENT_MS + (uint64_t)2 * member->options.election_ms) {
		keel_buffer_puts(summary, "stalled: the cluster thread is blocked");
		return false;
	}
	if (member->tiebreaker)
		keel_buffer_puts(summary, "a tiebreaker serves no clients; ");
	pthread_mutex_lock(&member->lock);
	ready = member->progress.ready && !member->closed && !member->tiebreaker;
	keel_buffer_puts(summary, member->progress.summary);
	pthread_mutex_unlock(&member->lock);
	return ready;
}

static void faults_publish(const struct cluster_view *view)
{
	unsigned disks = 0, relayed = 0;

	for (unsigned i = 0; i < view->map->node_count; i++) {
		disks += cluster_sighting_disk(&view->sightings[i]) != CLUSTER_DISK_OK;
		relayed += view->sightings[i].relayed;
	}
	keel_gauge_set(&node_metric.cluster_disks_slow, disks);
	keel_gauge_set(&node_metric.cluster_peers_relayed, relayed);
}

static void metrics_publish(const struct member *member)
{
	const struct cluster_health *health = &member->view.health;
	const struct cluster_row *first = cluster_report_find(
		&member->report, member->map.shard_count == 1 ? CLUSTER_FIRST_GROUP : CLUSTER_ROOT_GROUP);

	keel_gauge_set(&node_metric.cluster_healthy, health->state == CLUSTER_HEALTHY);
	keel_gauge_set(&node_metric.cluster_available, cluster_state_serves(health->state));
	keel_gauge_set(&node_metric.cluster_nodes, member->map.node_count);
	keel_gauge_set(&node_metric.cluster_nodes_up, health->up);
	keel_gauge_set(&node_metric.cluster_survivable, health->survives);
	keel_gauge_set(&node_metric.cluster_leader, first && (first->flags & CLUSTER_ROW_LEADER));
	keel_gauge_set(&node_metric.cluster_shards, member->map.shard_count);
	keel_gauge_set(&node_metric.cluster_shards_degraded, health->shards_degraded);
	keel_gauge_set(&node_metric.cluster_shards_unavailable, health->shards_unavailable);
	keel_gauge_set(&node_metric.cluster_repairs, health->repairs);
	keel_gauge_set(&node_metric.cluster_replicas,
		       member->replicas.count - (member_group_find(member, CLUSTER_ROOT_GROUP) != NULL));
}

void member_health_publish(struct member *member)
{
	const struct cluster_view view = member_view(member);
	const enum cluster_state before = member->view.health.state;
	const struct cluster_health *verdict = member_sees_all(member) ? NULL : verdict_borrow(member);
	struct cluster_health *health = &member->view.health;

	member_check_thread(member);
	/* The assessment visits every shard, which only the root group has to afford. */
	if (verdict)
		*health = *verdict;
	else
		cluster_health_assess(health, member->view.node_health, &view);
	member_health_localize(member, health);
	room_publish(member, &view);
	readiness_publish(member, &view);
	faults_publish(&view);
	metrics_publish(member);
	if (health->state != before)
		keel_log(health->state == CLUSTER_FAILED    ? KEEL_LOG_ERROR
			 : health->state == CLUSTER_HEALTHY ? KEEL_LOG_NOTICE
							    : KEEL_LOG_WARNING,
			 "cluster: state changed", "state", health->summary, NULL);
}

struct health_call {
	struct cluster_health *health;
	json_t *hosts;
};

static void health_report(struct member *member, void *arg)
{
	const struct health_call *call = arg;

	member->now = member_clock();
	member_health_publish(member);
	*call->health = member->view.health;
	for (unsigned i = 0; call->hosts && i < member->map.node_count; i++)
		if (!member->map.nodes[i].tiebreaker)
			json_array_append_new(call->hosts, json_string(member->map.nodes[i].host));
}

bool member_health(struct member *member, struct cluster_health *health, json_t *hosts)
{
	return member_call(member, health_report, &(struct health_call){ health, hosts });
}
