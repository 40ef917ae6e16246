// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/placement/tiebreaker.h"

#include <stdio.h>
#include <string.h>

static const struct {
	const char *name, *summary;
} backlogs[] = {
	[CLUSTER_BACKLOG_OK] = { "ok", "" },
	[CLUSTER_BACKLOG_HALF] = { "half", "; the tiebreaker is more than half full" },
	[CLUSTER_BACKLOG_FULL] = { "full", "; the tiebreaker is full" },
	[CLUSTER_BACKLOG_EXHAUSTED] = { "exhausted", "; the tiebreaker has used its reserve, so mail is read-only" },
};

const char *cluster_backlog_name(enum cluster_backlog backlog)
{
	return backlogs[backlog].name;
}

enum cluster_backlog cluster_backlog_assess(const struct cluster_backlog_usage *usage)
{
	if (usage->entries >= CLUSTER_BACKLOG_ENTRIES_MAX || usage->available < usage->reserve / 4)
		return CLUSTER_BACKLOG_EXHAUSTED;
	if (usage->entries >= CLUSTER_BACKLOG_ENTRIES_FULL || usage->available < usage->reserve)
		return CLUSTER_BACKLOG_FULL;
	if (usage->entries >= CLUSTER_BACKLOG_ENTRIES_FULL / 2 || usage->bytes >= usage->available - usage->reserve)
		return CLUSTER_BACKLOG_HALF;
	return CLUSTER_BACKLOG_OK;
}

bool cluster_view_store_is_current(const struct cluster_view *view, const struct cluster_replica *replica)
{
	const struct cluster_sighting *node = cluster_view_sighting(view, cluster_replica_node(replica->id));
	const struct cluster_row *row = cluster_view_row(view, view->map->shards, replica);

	if (cluster_replica_is_tiebreaker(view->map, replica->id) ||
	    !cluster_view_votes(view, view->map->shards, replica))
		return false;
	if (!node->up || (node->report->flags & (CLUSTER_NODE_FAILED | CLUSTER_NODE_STALLED)))
		return false;
	return row && !(row->flags & (CLUSTER_ROW_EMPTY | CLUSTER_ROW_BEHIND | CLUSTER_ROW_DAMAGED));
}

unsigned cluster_view_current_stores(const struct cluster_view *view)
{
	const struct cluster_shard *shard = view->map->shards;
	unsigned count = 0;

	for (unsigned i = 0; i < shard->count; i++)
		count += cluster_view_store_is_current(view, &shard->replicas[i]);
	return count;
}

enum cluster_backlog cluster_view_backlog(const struct cluster_view *view)
{
	const struct cluster_node *node = cluster_map_find_tiebreaker(view->map);
	const struct cluster_report *report;
	const struct cluster_row *row;

	if (!node || cluster_view_current_stores(view) >= CLUSTER_PAIR)
		return CLUSTER_BACKLOG_OK;
	report = cluster_view_sighting(view, node->id)->report;
	row = cluster_report_find(report, CLUSTER_FIRST_GROUP);
	if (!row)
		return CLUSTER_BACKLOG_OK;
	if (row->flags & CLUSTER_ROW_EXHAUSTED)
		return CLUSTER_BACKLOG_EXHAUSTED;
	if (report->flags & CLUSTER_NODE_FULL)
		return CLUSTER_BACKLOG_FULL;
	return row->flags & CLUSTER_ROW_HALF_FULL ? CLUSTER_BACKLOG_HALF : CLUSTER_BACKLOG_OK;
}

bool cluster_tiebreaker_dismiss(const struct cluster_view *view, struct cluster_command *command)
{
	const struct cluster_node *tiebreaker = cluster_map_find_tiebreaker(view->map);
	const struct cluster_shard *shard = view->map->shards;
	unsigned staying = 0;

	if (!tiebreaker || tiebreaker->leaving)
		return false;
	for (unsigned i = 0; i < shard->count; i++) {
		const struct cluster_replica *replica = &shard->replicas[i];
		const struct cluster_node *node = cluster_map_find(view->map, cluster_replica_node(replica->id));

		staying += replica->state == CLUSTER_REPLICA_READY && cluster_node_is_usable(node) &&
			   cluster_view_store_is_current(view, replica);
	}
	if (staying <= CLUSTER_PAIR)
		return false;
	*command = (struct cluster_command){ .type = CLUSTER_LEAVE, .node.id = tiebreaker->id };
	return true;
}

void cluster_tiebreaker_describe(const struct cluster_view *view, char *text, size_t size)
{
	const size_t len = strlen(text);

	if (!cluster_map_find_tiebreaker(view->map))
		return;
	snprintf(text + len, size - len, "%s%s", backlogs[cluster_view_backlog(view)].summary,
		 cluster_view_current_stores(view) == 1 ? "; only one server has all the mail" : "");
}
