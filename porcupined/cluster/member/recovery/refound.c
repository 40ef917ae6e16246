// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Makes the replicas that a forced recovery has put on this node. The map is durable and the journal changes last, so a
 * start repeats what a crash has interrupted.
 */
#include <inttypes.h>

#include "porcupined/cluster/member/recovery/discard.h"
#include "porcupined/cluster/member/state.h"
#include "porcupined/cluster/shard/salvage.h"

struct refound_task {
	struct member_task task;
	struct member_salvage salvage;
	uint64_t replica;
	int error;
};

static const struct cluster_replica *replica_listed(const struct member *member, uint64_t group)
{
	const struct cluster_shard *placement = member_placement(member, group);

	return placement && placement->group == group ? cluster_shard_find_node(placement, member->id) : NULL;
}

bool member_refound_is_due(const struct member *member, uint64_t group, struct cluster_origin *origin)
{
	const struct cluster_replica *listed = replica_listed(member, group);
	const struct member_group *local = member_group_find(member, group);

	if (!listed || (local && local->replica == listed->id))
		return false;
	return cluster_origin_find(&member->map, group, listed->id, origin);
}

bool member_refound_provide(struct member *member, uint64_t group)
{
	struct cluster_origin origin;

	member_check_thread(member);
	if (!member_refound_is_due(member, group, &origin))
		return false;
	/*
	 * The map does not list this id, so the replica never starts, and member_refound_start() replaces it. A salvaged
	 * shard without a replica here comes from the store of its parent, by a split.
	 */
	if (origin.empty || group == CLUSTER_ROOT_GROUP)
		member_group_create(member, group, member->id, NULL);
	return true;
}

/* A peer must end its sessions before it uses the new replica, and the frames of a link keep their order. */
static void map_announce(struct member *member)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer map = { 0 };

	if (member->recovery.announced_index == member->map.index || cluster_map_encode(&member->map, &map))
		return;
	member->recovery.announced_index = member->map.index;
	for (unsigned i = 0; i < member->peers.count; i++)
		member_peer_send(member->peers.all[i], PEER_MAP, map.data, map.len);
}

static void refound_run(struct member_task *task)
{
	struct refound_task *work = KEEL_CONTAINER_OF(task, struct refound_task, task);

	if (work->salvage.group->id == CLUSTER_ROOT_GROUP)
		work->salvage.index = work->salvage.map.index;
	else
		work->error = member_salvage_run(&work->salvage);
}

static void refound_done(struct member_task *task)
{
	KEEL_AUTO_FREE struct refound_task *work = KEEL_CONTAINER_OF(task, struct refound_task, task);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = work->salvage.error;
	struct member_group *group = work->salvage.group;
	struct member *member = task->member;

	cluster_map_free(&work->salvage.map);
	group->phase = GROUP_CLOSED;
	if (member->stopping)
		return;
	if (!work->error)
		work->error = shard_refound(member->journal.journal, group->id, work->replica, work->salvage.index);
	if (work->error) {
		member_fail(member, "cannot recover group %" PRIu64 ": %s", group->id,
			    why.len ? keel_buffer_text(&why) : strerror(-work->error));
		return;
	}
	keel_log(KEEL_LOG_WARNING,
		 work->salvage.origin.empty ? "cluster: group continues empty"
					    : "cluster: group continues from this node's replica",
		 "group", KEEL_N(group->id), NULL);
	group->replica = work->replica;
	group->stuck_index = UINT64_MAX;
	group->damaged = false;
	*group->fetch_error = '\0';
	memset(group->newest, 0, sizeof(group->newest));
	member->tick_time = 0;
}

/* If the task cannot start, the next tick tries again. */
bool member_refound_start(struct member_group *group)
{
	struct member *member = group->member;
	struct cluster_origin origin;
	struct refound_task *work;

	member_check_thread(member);
	keel_assert(group->phase == GROUP_CLOSED && !group->store && !group->tasks);
	if (!member_refound_is_due(member, group->id, &origin))
		return false;
	map_announce(member);
	work = malloc(sizeof(*work));
	if (!work)
		return true;
	*work = (struct refound_task){ .task = { .run = refound_run, .done = refound_done },
				       .salvage = { .group = group,
						    .origin = origin,
						    .index = shard_snapshot_index(member->journal.journal, group->id) },
				       .replica = replica_listed(member, group->id)->id };
	if (!cluster_map_copy(&work->salvage.map, &member->map) &&
	    member_task_start(member, &work->task, "shard-recover")) {
		group->phase = GROUP_BUSY;
		return true;
	}
	cluster_map_free(&work->salvage.map);
	free(work);
	return true;
}

static bool origin_has_index(const struct cluster_origin *origin, void *index)
{
	return origin->index == *(const uint64_t *)index;
}

/* Only the recovery's own map tells: a later one may have taken an abandoned node back. */
void member_refound_note(struct member *member)
{
	const struct cluster_node *self = cluster_map_find(&member->map, member->id);
	uint64_t index = member->map.index;

	member_check_thread(member);
	if (self && !self->replaced && cluster_origins_each(&member->map, origin_has_index, &index))
		member->recovery.survived_index = index;
}

static bool origin_revoke(const struct cluster_origin *origin, void *arg)
{
	struct member *member = arg;

	if (origin->group != CLUSTER_ROOT_GROUP && origin->index > member->recovery.revoked_index)
		mail_router_revoke(member->router, origin->first, origin->last);
	return false;
}

/* A session that went on would meet, under its old UIDVALIDITY, UIDs that it knows as other messages. */
void member_refound_tick(struct member *member)
{
	member_check_thread(member);
	if (member->recovery.revoked_index == member->map.index)
		return;
	cluster_origins_each(&member->map, origin_revoke, member);
	member->recovery.revoked_index = member->map.index;
}

static bool origin_exists(const struct cluster_origin *origin, void *arg)
{
	return true;
}

bool member_has_recovery(struct member *member)
{
	bool has_recovery;

	pthread_mutex_lock(&member->lock);
	has_recovery = cluster_origins_each(&member->map, origin_exists, NULL);
	pthread_mutex_unlock(&member->lock);
	return has_recovery;
}

static bool origin_discards(const struct cluster_origin *origin, void *arg)
{
	const uint16_t *bucket = arg;

	return origin->empty && origin->first <= *bucket && *bucket <= origin->last;
}

bool member_bucket_was_discarded(struct member *member, uint16_t bucket)
{
	bool was_discarded;

	pthread_mutex_lock(&member->lock);
	was_discarded = cluster_origins_each(&member->map, origin_discards, &bucket);
	pthread_mutex_unlock(&member->lock);
	return was_discarded;
}
