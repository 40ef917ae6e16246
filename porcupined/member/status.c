// SPDX-License-Identifier: GPL-2.0-or-later
/* What this node knows of the cluster's state: for peers, the mail backend, metrics and operators. */
#include <sys/statvfs.h>

#include "porcupined/member/state.h"
#include "porcupined/node/metrics.h"

static void group_status(struct member *member, unsigned which, struct replica_status *status)
{
	*status = (struct replica_status){ 0 };
	if (member->groups[which].shard)
		shard_status(member->groups[which].shard, status);
}

/* Without a leader there is nothing to copy, and the node is unavailable like any other. */
static bool group_is_stuck(const struct member_group *group, const struct replica_status *status)
{
	return status->leader && group->stuck_index == shard_boundary(group->shard);
}

unsigned member_status_flags(struct member *member, uint64_t *applied)
{
	struct replica_status status;

	group_status(member, MAIL, &status);
	*applied = status.applied;
	return (member->full ? STATUS_FULL : 0) | (member->error[0] ? STATUS_FAILED : 0) |
	       (!status.applied || status.applied < status.snapshot_index ||
				group_is_stuck(&member->groups[MAIL], &status)
			? STATUS_JOINING
			: 0);
}

static bool group_is_promoting(const struct replica_status *status, uint64_t id)
{
	const struct replica_member *listed = replica_configuration_find(&status->configuration, id);

	return !listed || (!listed->voter && replica_configuration_voters(&status->configuration) < SHARD_VOTERS_MAX);
}

void member_view(struct member *member, struct cluster_view *view)
{
	struct replica_status root, mail;
	uint64_t own_applied;
	const unsigned own_flags = member_status_flags(member, &own_applied);

	group_status(member, ROOT, &root);
	group_status(member, MAIL, &mail);
	*view = (struct cluster_view){ .count = member->map.node_count,
				       .removed = member->removed,
				       .joining = (own_flags & STATUS_JOINING) != 0,
				       .copy_error = member->groups[MAIL].fetch_error,
				       .error = member->error[0] ? member->error : NULL };
	for (unsigned i = 0; i < view->count; i++) {
		const uint64_t id = member->map.nodes[i].id;
		const struct member_peer *peer = member_peer_find(member, id);
		const struct replica_member *listed = replica_configuration_find(&mail.configuration, id);
		const unsigned flags = peer ? peer->status : own_flags;
		struct cluster_node_view *node = &view->nodes[i];

		node->node = &member->map.nodes[i];
		node->up = (peer ? member_peer_is_up(peer) : id == member->id) && !(flags & STATUS_FAILED);
		node->full = (flags & STATUS_FULL) != 0;
		node->applied = peer ? peer->applied : own_applied;
		node->current = !(flags & STATUS_JOINING) && node->applied && node->applied >= member->commits[0];
		node->voter = listed && listed->voter;
		node->promoting = mail.id && (group_is_promoting(&mail, id) || group_is_promoting(&root, id));
		node->leader = id == mail.leader;
	}
}

/* The journal needs room between two checkpoints, and a replica cannot refuse a committed command. */
static bool disk_is_full(const struct member *member)
{
	struct statvfs fs;

	return !statvfs(member->options.path, &fs) &&
	       (uint64_t)fs.f_bavail * fs.f_frsize < member->options.reserve + JOURNAL_SEGMENT_DEFAULT / 4;
}

static void health_publish(struct member *member, const struct cluster_health *health)
{
	keel_gauge_set(&node_metric.cluster_healthy, health->state == CLUSTER_HEALTHY);
	keel_gauge_set(&node_metric.cluster_available, cluster_state_serves(health->state));
	keel_gauge_set(&node_metric.cluster_nodes, member->map.node_count);
	keel_gauge_set(&node_metric.cluster_nodes_up, health->up);
	keel_gauge_set(&node_metric.cluster_survivable, health->survives);
	keel_gauge_set(&node_metric.cluster_leader, member->leads);
	if (health->state != member->logged_state)
		keel_log(health->state == CLUSTER_FAILED    ? KEEL_LOG_ERROR
			 : health->state == CLUSTER_HEALTHY ? KEEL_LOG_NOTICE
							    : KEEL_LOG_WARNING,
			 "cluster: state changed", "state", health->summary, NULL);
	member->logged_state = health->state;
}

void member_status_tick(struct member *member)
{
	const uint64_t version = member->applier.directory_version;
	struct cluster_health health;
	struct replica_status mail;
	struct cluster_view view;
	uint64_t newest;

	group_status(member, MAIL, &mail);
	newest = mail.commit;
	for (unsigned i = 0; i < CLUSTER_NODES_MAX; i++)
		if (member->peers[i].applied > newest)
			newest = member->peers[i].applied;
	memmove(member->commits, member->commits + 1, sizeof(member->commits) - sizeof(*member->commits));
	member->commits[COMMIT_HISTORY - 1] = newest;
	member->full = disk_is_full(member);
	member_view(member, &view);
	cluster_health_assess(&health, &view);
	member->writable = member->full || !health.room ? -ENOSPC : 0;
	member->leads = mail.role == REPLICA_LEADER;
	if (mail.leader)
		member->serving_time = member->now;
	health_publish(member, &health);
	if (version != member->applier.reported_version)
		member->options.directory_changed(member->options.arg);
	member->applier.reported_version = version;
}

struct health_call {
	struct cluster_health *health;
	json_t *nodes;
};

static void health_report(struct member *member, void *arg)
{
	const struct health_call *call = arg;
	struct cluster_view view;
	uint64_t newest = 0;

	member->now = member_clock();
	member_view(member, &view);
	cluster_health_assess(call->health, &view);
	health_publish(member, call->health);
	for (unsigned i = 0; i < view.count; i++)
		if (view.nodes[i].applied > newest)
			newest = view.nodes[i].applied;
	for (unsigned i = 0; call->nodes && i < view.count; i++) {
		const struct cluster_node_view *node = &view.nodes[i];

		json_array_append_new(call->nodes,
				      json_pack("{s:s, s:s, s:I, s:s, s:b, s:b, s:s, s:I, s:I, s:b}", "host",
						node->node->host, "name", node->node->name, "id",
						(json_int_t)node->node->id, "address", node->node->address, "self",
						node->node->id == member->id, "up", node->up, "role",
						cluster_role_name(node), "applied", (json_int_t)node->applied, "lag",
						(json_int_t)(newest - node->applied), "full", node->full));
	}
}

bool member_health(struct member *member, struct cluster_health *health, json_t *nodes)
{
	return member_call(member, health_report, &(struct health_call){ health, nodes });
}
