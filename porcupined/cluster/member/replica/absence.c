// SPDX-License-Identifier: GPL-2.0-or-later
/* Every current member writes every entry, so this node's journal grows as fast as that of any other. */
#include "porcupined/cluster/member/replica/absence.h"

#include "porcupined/cluster/member/state.h"
#include "porcupined/node/metrics.h"

uint64_t member_replica_progress(struct member_group *group, uint64_t replica)
{
	const struct member_peer *peer = member_peer_find(group->member, cluster_replica_node(replica));
	const struct cluster_row *row = peer ? cluster_report_find(&peer->report, group->id) : NULL;
	struct shard_evidence evidence = { .id = replica };

	if (row && row->replica == replica)
		return row->applied;
	/* It has not reported since this node's start. */
	shard_evidence_fill(group->shard, &evidence);
	return evidence.applied;
}

static struct member_group *only_group(const struct member *member)
{
	return member->map.shard_count == 1 ? member_group_running(member, member->map.shards->group) : NULL;
}

static bool absence_find(struct member *member, struct cluster_absence *absence)
{
	struct member_group *group = only_group(member);
	const struct cluster_view view = member_view(member);
	struct cluster_absence_facts facts = { .missed_bytes = member->absence.missed_bytes,
					       .growth = member->absence.growth,
					       .journal_changes = SHARD_TRAILING_MAX,
					       .journal_size = member->options.journal_size,
					       .reserve = member_reserve(member) };

	if (!group)
		return false;
	for (unsigned i = 0; i < member->map.shards->count; i++)
		facts.applied[i] = member_replica_progress(group, member->map.shards->replicas[i].id);
	return cluster_absence_assess(absence, &view, &facts);
}

/* A replica that catches up writes the entries of days within minutes, which says nothing about the rate. */
static void growth_measure(struct member_group *group, uint64_t elapsed_ms)
{
	struct member_absence *meter = &group->member->absence;
	const struct cluster_row *row = cluster_report_find(&group->member->report, group->id);
	const bool is_current = group->caught_up && row && !(row->flags & (CLUSTER_ROW_EMPTY | CLUSTER_ROW_BEHIND));
	struct replica_status status;

	shard_status(group->shard, &status);
	if (is_current && meter->last_index && status.last_index >= meter->last_index)
		cluster_growth_add(&meter->growth,
				   &(struct cluster_growth){ .seconds = (double)elapsed_ms / 1000,
							     .changes = (double)(status.last_index - meter->last_index),
							     .bytes = (double)meter->written_bytes });
	meter->last_index = is_current ? status.last_index : 0;
}

static void missed_measure(struct member *member)
{
	struct member_absence *meter = &member->absence;
	const struct cluster_view view = member_view(member);

	/* If a server is absent at this node's start, the journal is what it has missed. */
	if (!meter->has_measured)
		meter->missed_bytes = member_journal_bytes(member);
	meter->has_measured = true;
	meter->missed_bytes += meter->written_bytes;
	if (cluster_view_current_stores(&view) == member->map.shards->count)
		meter->missed_bytes = 0;
}

void member_absence_measure(struct member *member, uint64_t elapsed_ms)
{
	struct member_group *group = only_group(member);
	struct cluster_absence absence;
	int64_t seconds = -1;

	member_check_thread(member);
	if (group) {
		growth_measure(group, elapsed_ms);
		missed_measure(member);
	}
	member->absence.written_bytes = 0;
	if (group && absence_find(member, &absence) && absence.has_time)
		seconds = (int64_t)absence.remaining_seconds;
	keel_gauge_set(&node_metric.cluster_absence, seconds);
}

json_t *member_absence_describe(struct member *member)
{
	char summary[CLUSTER_SUMMARY_SIZE];
	struct cluster_absence absence;

	member_check_thread(member);
	if (!absence_find(member, &absence))
		return NULL;
	cluster_absence_describe(&absence, summary);
	return json_pack("{s:s, s:s, s:s, s:s, s:I, s:o?, s:s, s:s}", "node", absence.node->name, "holder",
			 absence.holder->name, "limit", cluster_absence_limit_name(absence.limit), "effect",
			 absence.holder->tiebreaker ? "defer" : "copy", "missed_changes",
			 (json_int_t)absence.missed_changes, "remaining_seconds",
			 absence.has_time ? json_integer((json_int_t)absence.remaining_seconds) : NULL, "summary",
			 summary, "remedy", cluster_absence_remedy(&absence));
}
