// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/placement/health.h"

#include <limits.h>
#include <stdio.h>

#include "porcupined/cluster/placement/plan.h"
#include "tools/lib/keel/cursor.h"
#include "porcupined/cluster/placement/tiebreaker.h"

#define ROW_LATE (CLUSTER_ROW_EMPTY | CLUSTER_ROW_BEHIND | CLUSTER_ROW_DAMAGED)

#define FAULTS_NAMED_MAX 3
#define FOUNDING_TERM_MAX 3 /* that a new shard's first election may reach */

/* The flags of a node that the summary names, whatever else it reports. */
static const struct {
	unsigned flag;
	const char *text;
} problems[] = {
	{ CLUSTER_NODE_OUT, "is out of service because its requests fail" },
	{ CLUSTER_NODE_UNSENT, "cannot send mail that other nodes can" },
	{ CLUSTER_NODE_DAMAGED, "has damaged records" },
	{ CLUSTER_NODE_DIVERGED, "has found replicas that differ (see porcupinectl jobs there)" },
};

struct tally {
	unsigned shards_full;
	bool majority_lost;
};

const char *cluster_state_name(enum cluster_state state)
{
	static const char *const names[] = {
#define X(name, text) text,
		CLUSTER_STATES(X)
#undef X
	};

	return names[state];
}

static size_t node_index(const struct cluster_map *map, uint64_t id)
{
	return (size_t)(cluster_map_find(map, id) - map->nodes);
}

static bool sighting_is_up(const struct cluster_sighting *sighting)
{
	return sighting->up && !(sighting->report->flags & (CLUSTER_NODE_FAILED | CLUSTER_NODE_STALLED));
}

const struct cluster_sighting *cluster_view_sighting(const struct cluster_view *view, uint64_t node)
{
	return &view->sightings[node_index(view->map, node)];
}

const struct cluster_row *cluster_view_row(const struct cluster_view *view, const struct cluster_shard *shard,
					   const struct cluster_replica *replica)
{
	const struct cluster_row *row = cluster_report_find(
		cluster_view_sighting(view, cluster_replica_node(replica->id))->report, shard->group);

	return row && row->replica == replica->id ? row : NULL;
}

unsigned cluster_view_wanted(const struct cluster_view *view, uint64_t group)
{
	const unsigned most = group == CLUSTER_ROOT_GROUP ? CLUSTER_ROOT_VOTERS : view->replicas;
	unsigned usable = 0;

	for (unsigned i = 0; i < view->map->node_count && usable < most; i++)
		usable += cluster_node_is_usable(&view->map->nodes[i]);
	return usable;
}

bool cluster_view_votes(const struct cluster_view *view, const struct cluster_shard *shard,
			const struct cluster_replica *replica)
{
	const struct cluster_row *row = cluster_view_row(view, shard, replica);

	return replica->state == CLUSTER_REPLICA_READY || (row && (row->flags & CLUSTER_ROW_VOTER));
}

/* Whether the shard may be one that a split has just created, and that needs only time. */
static bool shard_is_founding(const struct cluster_view *view, const struct cluster_shard *shard)
{
	if (!view->splitting || shard->group <= CLUSTER_FIRST_GROUP)
		return false;
	for (unsigned i = 0; i < shard->count; i++) {
		const struct cluster_replica *replica = &shard->replicas[i];
		const struct cluster_row *row = cluster_view_row(view, shard, replica);

		if (replica->state != CLUSTER_REPLICA_READY ||
		    !sighting_is_up(cluster_view_sighting(view, cluster_replica_node(replica->id))))
			return false;
		if (row && (row->term > FOUNDING_TERM_MAX || (row->flags & CLUSTER_ROW_DAMAGED)))
			return false;
	}
	return true;
}

void cluster_shard_assess(struct cluster_shard_health *health, const struct cluster_view *view,
			  const struct cluster_shard *shard, unsigned wanted)
{
	unsigned current = 0, full = 0, stores = 0, majority;
	uint64_t term = 0;

	*health = (struct cluster_shard_health){ .state = CLUSTER_HEALTHY };
	for (unsigned i = 0; i < shard->count; i++) {
		const struct cluster_replica *replica = &shard->replicas[i];
		const struct cluster_sighting *node = cluster_view_sighting(view, cluster_replica_node(replica->id));
		const struct cluster_row *row = cluster_view_row(view, shard, replica);
		const bool votes = cluster_view_votes(view, shard, replica), up = sighting_is_up(node);
		const bool is_store = !cluster_replica_is_tiebreaker(view->map, replica->id);

		health->voters += votes;
		health->voters_up += votes && up;
		current += votes && up && row && !(row->flags & ROW_LATE);
		full += votes && (node->report->flags & CLUSTER_NODE_FULL);
		if (is_store && up && row)
			stores += (row->flags & CLUSTER_ROW_LEADER) || !(row->flags & CLUSTER_ROW_EMPTY);
		if (row && row->applied > health->applied)
			health->applied = row->applied;
		if (is_store && row && (!health->row || row->applied > health->row->applied))
			health->row = row;
		if (row && up && (row->flags & CLUSTER_ROW_LEADER) && row->term >= term) {
			health->leader = cluster_replica_node(replica->id);
			term = row->term;
		}
	}
	majority = health->voters / 2 + 1;
	health->room = !health->voters || health->voters - full >= majority;
	if (cluster_view_backlog(view) >= CLUSTER_BACKLOG_FULL)
		health->room = false;
	if (!health->leader || health->voters_up < majority || !stores)
		health->state = CLUSTER_UNAVAILABLE;
	else if (current < wanted)
		health->state = CLUSTER_DEGRADED;
	if (health->state != CLUSTER_UNAVAILABLE && current > majority)
		health->survives = current - majority;
	if (health->voters >= wanted && shard_is_founding(view, shard)) {
		health->state = CLUSTER_HEALTHY;
		health->survives = (health->voters - 1) / 2;
	}
}

static bool node_is_new(const struct cluster_view *view, const struct cluster_node *node)
{
	return view->newcomer && node->id >= view->newcomer;
}

static void nodes_credit(struct cluster_node_health *nodes, const struct cluster_view *view,
			 const struct cluster_shard *shard, const struct cluster_shard_health *health, unsigned wanted)
{
	const bool founding = shard_is_founding(view, shard);

	for (unsigned i = 0; i < shard->count; i++) {
		const struct cluster_replica *replica = &shard->replicas[i];
		struct cluster_node_health *node = &nodes[node_index(view->map, cluster_replica_node(replica->id))];
		const struct cluster_row *row = cluster_view_row(view, shard, replica);
		const bool votes = cluster_view_votes(view, shard, replica);

		node->joining |= !votes && replica->state == CLUSTER_REPLICA_JOINING && health->voters < wanted;
		if (shard->group == CLUSTER_ROOT_GROUP)
			continue;
		node->replicas++;
		node->voters += votes;
		node->leaders += health->leader == cluster_replica_node(replica->id);
		if (replica->state != CLUSTER_REPLICA_LEAVING && votes && !founding)
			node->behind |= !row || (row->flags & ROW_LATE);
		if (!row)
			continue;
		node->applied += row->applied;
		node->lag += votes ? health->applied - row->applied : 0;
		node->bytes += row->bytes;
		node->rate += row->rate;
	}
	/* The root leader has not given the group a replica on the new node yet. */
	for (unsigned i = 0; shard->count < wanted && i < view->map->node_count; i++)
		if (cluster_node_is_usable(&view->map->nodes[i]) &&
		    !cluster_shard_find_node(shard, view->map->nodes[i].id))
			nodes[i].joining |= view->map->shard_count == 1 || shard->group == CLUSTER_ROOT_GROUP;
}

enum cluster_disk_state cluster_sighting_disk(const struct cluster_sighting *sighting)
{
	if (!sighting->up)
		return CLUSTER_DISK_OK;
	if (sighting->report->flags & CLUSTER_NODE_STALLED)
		return CLUSTER_DISK_STALLED;
	return sighting->report->flags & CLUSTER_NODE_SLOW ? CLUSTER_DISK_SLOW : CLUSTER_DISK_OK;
}

const char *cluster_disk_state_name(enum cluster_disk_state state)
{
	static const char *const names[] = { "ok", "slow", "stalled" };

	return names[state];
}

const struct cluster_node *cluster_view_unreachable(const struct cluster_view *view, uint64_t node)
{
	const struct cluster_sighting *sighting = cluster_view_sighting(view, node);

	return sighting->up ? cluster_map_find(view->map, sighting->report->unreachable) : NULL;
}

/* Returns how many it has appended. */
static unsigned problems_describe(char *text, size_t size, const struct cluster_node *node,
				  const struct cluster_sighting *sighting)
{
	unsigned count = 0;

	for (size_t i = 0; sighting->up && i < sizeof(problems) / sizeof(*problems); i++) {
		const size_t len = strlen(text);

		if (!(sighting->report->flags & problems[i].flag))
			continue;
		snprintf(text + len, size - len, "; %s %s", node->name, problems[i].text);
		count++;
	}
	return count;
}

/* Appends the first few slow disks, problems and broken links. Returns whether there is any. */
static bool faults_describe(char *text, size_t size, const struct cluster_view *view)
{
	unsigned count = 0;

	for (unsigned i = 0; i < view->map->node_count && count < FAULTS_NAMED_MAX; i++) {
		const struct cluster_node *node = &view->map->nodes[i];
		const struct cluster_node *far = cluster_view_unreachable(view, node->id);
		const enum cluster_disk_state disk = cluster_sighting_disk(&view->sightings[i]);
		size_t len = strlen(text);

		if (disk != CLUSTER_DISK_OK) {
			snprintf(text + len, size - len, "; %s has a %s disk", node->name,
				 cluster_disk_state_name(disk));
			count++;
		}
		count += problems_describe(text, size, node, &view->sightings[i]);
		/* Both ends report a link. */
		if (!far || (far < node && cluster_view_unreachable(view, far->id) == node))
			continue;
		if (node_is_new(view, node) || node_is_new(view, far))
			continue;
		len = strlen(text);
		snprintf(text + len, size - len, "; the link between %.128s and %.128s is down", node->name, far->name);
		count++;
	}
	return count > 0;
}

static const char *node_trouble(const struct cluster_node *node, const struct cluster_node_health *health,
				const struct cluster_sighting *sighting, bool is_new)
{
	if (!node->leaving && !cluster_node_is_usable(node) && !health->replicas)
		return NULL;
	if (cluster_sighting_disk(sighting) != CLUSTER_DISK_OK)
		return NULL; /* see faults_describe() */
	if (is_new && !sighting->report->map_index && !node->leaving)
		return health->joining ? "is joining" : NULL; /* it is opening its stores */
	if (!sighting_is_up(sighting))
		return node->replaced ? "is down and is being replaced" : "is down";
	if (sighting->report->flags & CLUSTER_NODE_NO_SPLIT_SPACE)
		return "lacks the disk space to split a shard";
	if (sighting->report->flags & CLUSTER_NODE_FULL)
		return "is short of disk space";
	if (node->leaving)
		return "is leaving";
	if (health->joining)
		return "is joining";
	return health->behind ? "is catching up" : NULL;
}

static void cause_describe(char *cause, size_t size, const struct cluster_health *health,
			   const struct cluster_node_health *nodes, const struct cluster_view *view,
			   const struct tally *tally)
{
	const unsigned shards = view->map->shard_count;
	const char *lack = tally->majority_lost ? "no majority" : "no leader";

	*cause = '\0';
	if (health->shards_unavailable == shards) {
		snprintf(cause, size, "; %s", lack);
	} else if (health->shards_unavailable) {
		snprintf(cause, size, "; %s in %u of %u shards", lack, health->shards_unavailable, shards);
	} else if (tally->shards_full == shards) {
		snprintf(cause, size, "; no new mail is accepted for lack of disk space");
	} else {
		for (unsigned i = 0; !*cause && i < view->map->node_count; i++) {
			const struct cluster_node *node = &view->map->nodes[i];
			const char *trouble =
				node_trouble(node, &nodes[i], &view->sightings[i], node_is_new(view, node));

			if (trouble)
				snprintf(cause, size, "; %s %s", node->name, trouble);
		}
	}
	cluster_tiebreaker_describe(view, cause, size);
	if (faults_describe(cause, size, view))
		return;
	for (unsigned i = 0; !*cause && i < view->map->node_count; i++)
		if (sighting_is_up(&view->sightings[i]) && (view->sightings[i].report->flags & CLUSTER_NODE_STUCK))
			snprintf(cause, size, "; mail is stuck on %s", view->map->nodes[i].name);
	if (!*cause && health->shards_degraded)
		snprintf(cause, size, "; too few replicas in %u of %u shards", health->shards_degraded, shards);
}

void cluster_health_assess(struct cluster_health *health, struct cluster_node_health *nodes,
			   const struct cluster_view *view)
{
	const struct cluster_map *map = view->map;
	const unsigned wanted = cluster_view_wanted(view, CLUSTER_FIRST_GROUP);
	const unsigned root_wanted = cluster_view_wanted(view, CLUSTER_ROOT_GROUP);
	struct cluster_shard_health shard;
	char cause[CLUSTER_SUMMARY_SIZE - 96];
	struct tally tally = { 0 };

	*health = (struct cluster_health){ .survives = UINT_MAX };
	memset(nodes, 0, map->node_count * sizeof(*nodes));
	for (unsigned i = 0; i < map->node_count; i++)
		health->up += sighting_is_up(&view->sightings[i]);
	cluster_shard_assess(&shard, view, &map->root, root_wanted);
	nodes_credit(nodes, view, &map->root, &shard, root_wanted);
	for (unsigned i = 0; i < map->shard_count; i++) {
		cluster_shard_assess(&shard, view, &map->shards[i], wanted);
		nodes_credit(nodes, view, &map->shards[i], &shard, wanted);
		health->shards_degraded += shard.state == CLUSTER_DEGRADED;
		health->shards_unavailable += shard.state == CLUSTER_UNAVAILABLE;
		health->survives = shard.survives < health->survives ? shard.survives : health->survives;
		tally.shards_full += !shard.room;
		tally.majority_lost |= shard.voters_up <= shard.voters / 2;
		for (unsigned j = 0; j < map->shards[i].count; j++)
			health->repairs += map->shards[i].replicas[j].state == CLUSTER_REPLICA_JOINING;
	}
	cause_describe(cause, sizeof(cause), health, nodes, view, &tally);
	/* A load balancer must not drop every node for the sake of a few shards. */
	health->state = health->shards_unavailable > map->shard_count / 2 ? CLUSTER_UNAVAILABLE
			: *cause                                          ? CLUSTER_DEGRADED
									  : CLUSTER_HEALTHY;
	snprintf(health->summary, sizeof(health->summary), "%s: %u of %u node%s up; survives %u more failure%s%s",
		 cluster_state_name(health->state), health->up, map->node_count, map->node_count == 1 ? "" : "s",
		 health->survives, health->survives == 1 ? "" : "s", cause);
}

int cluster_health_encode(const struct cluster_health *health, struct keel_buffer *out)
{
	const size_t len = strlen(health->summary);

	keel_buffer_putc(out, health->state);
	keel_buffer_le16(out, (uint16_t)health->up);
	keel_buffer_putc(out, (uint8_t)health->survives);
	keel_buffer_le16(out, (uint16_t)health->shards_degraded);
	keel_buffer_le16(out, (uint16_t)health->shards_unavailable);
	keel_buffer_le16(out, (uint16_t)health->repairs);
	keel_buffer_le16(out, (uint16_t)len);
	return keel_buffer_append(out, health->summary, len);
}

bool cluster_health_decode(struct cluster_health *health, struct keel_cursor *in)
{
	const unsigned state = keel_cursor_u8(in);
	size_t len;

	if (state > CLUSTER_UNAVAILABLE)
		return false;
	*health = (struct cluster_health){ .state = state, .up = keel_cursor_le16(in) };
	health->survives = keel_cursor_u8(in);
	health->shards_degraded = keel_cursor_le16(in);
	health->shards_unavailable = keel_cursor_le16(in);
	health->repairs = keel_cursor_le16(in);
	len = keel_cursor_le16(in);
	return len < sizeof(health->summary) && keel_cursor_copy(in, health->summary, len);
}
