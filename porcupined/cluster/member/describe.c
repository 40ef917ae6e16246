// SPDX-License-Identifier: GPL-2.0-or-later
/* The cluster's nodes, shards and repairs as JSON, for operators. */
#include "porcupined/cluster/member/membership/safety.h"
#include "porcupined/cluster/member/state.h"
#include "porcupined/cluster/placement/zone.h"

#define SHARDS_LISTED_MAX 512 /* an answer holds a MiB */

static const char *node_name(const struct cluster_map *map, uint64_t id)
{
	const struct cluster_node *node = cluster_map_find(map, id);

	return node ? node->name : NULL;
}

static json_t *node_describe(const struct cluster_node *node, const struct cluster_node_health *health,
			     const struct cluster_sighting *sighting, uint64_t leader)
{
	const struct cluster_report *report = sighting->report;
	const char *state = node->leaving    ? "leaving"
			    : node->replaced ? "replaced"
			    : node->draining ? "draining"
					     : "active";
	const char *role = node->id == leader ? "leader" : health->voters ? "voter" : "standby";

	return json_pack(
		"{s:s, s:s, s:I, s:s, s:b, s:s, s:I, s:I, s:b, s:s, s:s, s:i, s:i, s:i, s:I, s:I, s:f, s:f, s:I}",
		"host", node->host, "name", node->name, "id", (json_int_t)node->id, "address", node->address, "up",
		sighting->up && !(report->flags & CLUSTER_NODE_FAILED), "role",
		node->leaving     ? "leaving"
		: health->joining ? "joining"
				  : role,
		"applied", (json_int_t)health->applied, "lag", (json_int_t)health->lag, "full",
		(report->flags & CLUSTER_NODE_FULL) != 0, "zone", node->zone, "state", state, "version", node->version,
		"replicas", health->replicas, "leaders", health->leaders, "bytes", (json_int_t)health->bytes,
		"free_bytes", (json_int_t)report->free_bytes, "busy", report->busy / 1e3, "delay_seconds",
		report->delay_us / 1e6, "rate", (json_int_t)health->rate);
}

static json_t *faults_describe(const struct cluster_view *view, uint64_t node)
{
	const struct cluster_sighting *sighting = cluster_view_sighting(view, node);
	const struct cluster_node *far = cluster_view_unreachable(view, node);

	return json_pack("{s:s, s:f, s:s?}", "disk", cluster_disk_state_name(cluster_sighting_disk(sighting)),
			 "disk_delay_seconds", sighting->report->disk_ms / 1e3, "unreachable", far ? far->name : NULL);
}

static json_t *shard_describe(const struct cluster_view *view, const struct cluster_shard *shard,
			      const struct cluster_shard_health *health)
{
	static const char *const states[] = { "joining", "ready", "leaving" };
	json_t *replicas = json_array();

	for (unsigned i = 0; i < shard->count; i++) {
		const uint64_t node = cluster_replica_node(shard->replicas[i].id);
		const struct cluster_row *row = cluster_view_row(view, shard, &shard->replicas[i]);

		json_array_append_new(replicas, json_pack("{s:s, s:s, s:b, s:I}", "node", node_name(view->map, node),
							  "state", states[shard->replicas[i].state], "up",
							  cluster_view_sighting(view, node)->up, "applied",
							  (json_int_t)(row ? row->applied : 0)));
	}
	return json_pack("{s:I, s:i, s:i, s:s?, s:s, s:I, s:I, s:o}", "id", (json_int_t)shard->group, "first",
			 shard->first, "last", shard->last, "leader", node_name(view->map, health->leader), "state",
			 cluster_state_name(health->state), "bytes", (json_int_t)(health->row ? health->row->bytes : 0),
			 "rate", (json_int_t)(health->row ? health->row->rate : 0), "replicas", replicas);
}

static void repairs_describe(json_t *repairs, const struct cluster_view *view, const struct cluster_shard *shard,
			     const struct cluster_shard_health *health)
{
	const uint64_t total = health->row ? health->row->bytes : 0;

	for (unsigned i = 0; i < shard->count && json_array_size(repairs) < SHARDS_LISTED_MAX; i++) {
		const struct cluster_replica *replica = &shard->replicas[i];
		const struct cluster_row *row = cluster_view_row(view, shard, replica);
		const uint64_t node = cluster_replica_node(replica->id);
		const bool copying = row && (row->flags & CLUSTER_ROW_EMPTY) && cluster_view_sighting(view, node)->up;

		if (cluster_replica_is_tiebreaker(view->map, replica->id))
			continue;
		if (copying || replica->state == CLUSTER_REPLICA_JOINING)
			json_array_append_new(repairs,
					      json_pack("{s:I, s:s, s:I, s:I}", "shard", (json_int_t)shard->group,
							"node", node_name(view->map, node), "copied_bytes",
							(json_int_t)(!row                            ? 0
								     : copying && row->bytes < total ? row->bytes
												     : total),
							"total_bytes", (json_int_t)total));
	}
}

/* If there are too many shards to list, those in trouble come first. */
static void shards_describe(json_t *shards, json_t *repairs, const struct cluster_view *view)
{
	const unsigned wanted = cluster_view_wanted(view, CLUSTER_FIRST_GROUP);
	const bool all = view->map->shard_count <= SHARDS_LISTED_MAX;
	struct cluster_shard_health health;

	for (int state = CLUSTER_UNAVAILABLE; state >= (all ? CLUSTER_UNAVAILABLE : CLUSTER_HEALTHY); state--) {
		for (unsigned i = 0; i < view->map->shard_count; i++) {
			const struct cluster_shard *shard = &view->map->shards[i];

			cluster_shard_assess(&health, view, shard, wanted);
			if (state == CLUSTER_UNAVAILABLE)
				repairs_describe(repairs, view, shard, &health);
			if ((all || (int)health.state == state) && json_array_size(shards) < SHARDS_LISTED_MAX)
				json_array_append_new(shards, shard_describe(view, shard, &health));
		}
	}
}

static json_t *zones_describe(const struct cluster_view *view)
{
	json_auto_t *counts = json_object();
	json_t *zones = json_array(), *count;
	const char *name;

	for (unsigned i = 0; i < view->map->node_count; i++)
		if (*view->map->nodes[i].zone)
			json_object_set_new(counts, view->map->nodes[i].zone, json_integer(0));
	for (unsigned i = 0; i < view->map->shard_count; i++) {
		const char *vital[CLUSTER_REPLICAS_MAX];

		for (unsigned j = cluster_shard_vital_zones(view, &view->map->shards[i], vital); j-- > 0;) {
			count = json_object_get(counts, vital[j]);
			json_integer_set(count, json_integer_value(count) + 1);
		}
	}
	json_object_foreach(counts, name, count)
		json_array_append_new(zones, json_pack("{s:s, s:O}", "name", name, "dependent_shards", count));
	return zones;
}

static void health_describe(json_t *status, const struct cluster_health *health)
{
	json_object_update_new(status, json_pack("{s:s, s:b, s:i, s:s}", "state", cluster_state_name(health->state),
						 "healthy", health->state == CLUSTER_HEALTHY, "survives",
						 (int)health->survives, "summary", health->summary));
}

/* The leader is that of the only shard, or else that of the root group. */
static void cluster_describe(struct member *member, void *result)
{
	const struct cluster_map *map = &member->map;
	struct cluster_node_health *nodes = member->view.node_health;
	json_t *rows = json_array(), *shards = json_array(), *repairs = json_array();
	struct cluster_shard_health first;
	struct cluster_health health;
	struct cluster_view view;

	member->now = member_clock();
	member_health_publish(member); /* so that /health agrees */
	view = member_view(member);
	cluster_shard_assess(&first, &view, map->shard_count == 1 ? map->shards : &map->root, 1);
	cluster_health_assess(&health, nodes, &view);
	for (unsigned i = 0; i < map->node_count; i++) {
		json_t *row = node_describe(&map->nodes[i], &nodes[i], &view.sightings[i], first.leader);

		json_object_update_new(row, faults_describe(&view, map->nodes[i].id));
		json_object_set_new(row, "out_of_service",
				    json_boolean(view.sightings[i].report->flags & CLUSTER_NODE_OUT));
		json_object_set_new(row, "stuck", json_boolean(view.sightings[i].report->flags & CLUSTER_NODE_STUCK));
		json_object_set_new(row, "scrub", member_scrub_describe_node(member, map->nodes[i].id));
		json_object_set_new(row, "tiebreaker", json_boolean(map->nodes[i].tiebreaker));
		if (map->nodes[i].tiebreaker)
			json_object_set_new(row, "backlog",
					    json_string(cluster_backlog_name(cluster_view_backlog(&view))));
		json_array_append_new(rows, row);
	}
	shards_describe(shards, repairs, &view);
	*(json_t **)result = json_pack("{s:s?, s:b, s:o, s:i, s:o, s:o}", "leader", node_name(map, first.leader),
				       "balanced",
				       cluster_plan_is_balanced(map, view.sightings, &member->options.policy), "nodes",
				       rows, "shard_count", map->shard_count, "shards", shards, "repairs", repairs);
	json_object_set_new(*(json_t **)result, "zones", zones_describe(&view));
	json_object_set_new(*(json_t **)result, "absence", member_absence_describe(member) ?: json_null());
	health_describe(*(json_t **)result, &health);
}

void member_describe_answer(struct member *member, struct keel_buffer *answer)
{
	json_t *status = NULL;
	KEEL_AUTO_FREE char *text = NULL;

	if (member_call(member, cluster_describe, (void *)&status))
		text = json_dumps(status, JSON_COMPACT);
	if (text)
		keel_buffer_puts(answer, text);
	json_decref(status);
}

static json_t *root_ask(struct member *member)
{
	uint64_t nodes[CLUSTER_REPLICAS_MAX];
	const unsigned count = member_root_nodes(member, nodes);
	json_t *status = NULL;

	for (unsigned i = 0; i < count && !json_is_object(status); i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer answer = { 0 };

		json_decref(keel_take(status));
		if (!member_ask(member, nodes[i], PEER_VIEW, "", 0, &answer) && answer.len)
			status = json_loadb((const char *)answer.data, answer.len, 0, NULL);
	}
	return status;
}

static void status_localize(struct member *member, void *status)
{
	struct cluster_health health = { .survives =
						 (unsigned)json_integer_value(json_object_get(status, "survives")) };
	const char *summary = json_string_value(json_object_get(status, "summary"));
	const char *state = json_string_value(json_object_get(status, "state"));
	json_t *node;
	size_t i;

	while (health.state < CLUSTER_UNAVAILABLE && (!state || strcmp(state, cluster_state_name(health.state)) != 0))
		health.state++;
	snprintf(health.summary, sizeof(health.summary), "%s", summary ? summary : "");
	member_health_localize(member, &health);
	health_describe(status, &health);
	/* A removed node's map is outdated. */
	if (health.state != CLUSTER_REMOVED)
		json_object_set_new(status, "redundancy", member_safety_describe(member));
	json_array_foreach(json_object_get(status, "nodes"), i, node)
		json_object_set_new(node, "self",
				    json_boolean((uint64_t)json_integer_value(json_object_get(node, "id")) ==
						 member->id));
}

json_t *member_describe(struct member *member)
{
	json_t *status = member_is_root(member) ? NULL : root_ask(member);

	if (!status)
		member_call(member, cluster_describe, (void *)&status);
	if (status && !member_call(member, status_localize, status))
		json_decref(keel_take(status));
	return status;
}
