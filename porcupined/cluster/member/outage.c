// SPDX-License-Identifier: GPL-2.0-or-later
/* Tells commands that need a majority which groups have none, so that they need not wait for their timeouts. */
#include <unistd.h>

#include "porcupined/cluster/member/state.h"

#define RETURN_WAIT_MS 1000 /* for the link of a node that has just started */
#define POLL_US 100000
#define NAMES_MAX 5

struct outage_call {
	const char *name;
	struct member_outage *outage;
};

static bool node_is_silent(const struct cluster_view *view, uint64_t node)
{
	const struct cluster_sighting *sighting = cluster_view_sighting(view, node);

	return !sighting->up && sighting->silent_ms >= PEER_SILENT_MS;
}

static bool group_lacks_majority(const struct cluster_view *view, const struct cluster_shard *shard)
{
	unsigned voters = 0, silent = 0;

	for (unsigned i = 0; i < shard->count; i++) {
		if (!cluster_view_votes(view, shard, &shard->replicas[i]))
			continue;
		voters++;
		silent += node_is_silent(view, cluster_replica_node(shard->replicas[i].id));
	}
	return silent && voters - silent <= voters / 2;
}

static void cause_write(struct member_outage *outage, const struct cluster_view *view)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	unsigned down = 0;

	if (outage->shards)
		keel_buffer_printf(&text, "no majority in %u of %u shards", outage->shards, view->map->shard_count);
	else
		keel_buffer_puts(&text, "no majority in the root group");
	for (unsigned i = 0; i < view->map->node_count; i++)
		if (node_is_silent(view, view->map->nodes[i].id) && down++ < NAMES_MAX)
			keel_buffer_printf(&text, "%s%s", down == 1 ? " (down: " : ", ", view->map->nodes[i].name);
	if (down > NAMES_MAX)
		keel_buffer_printf(&text, " and %u more", down - NAMES_MAX);
	keel_buffer_puts(&text, "); start those nodes, or run porcupinectl cluster recover if they are lost for good");
	snprintf(outage->cause, sizeof(outage->cause), "%s", keel_buffer_text(&text));
}

static void outage_assess(struct member *member, void *arg)
{
	const struct outage_call *call = arg;
	const struct cluster_node *node = call->name ? cluster_map_find_name(&member->map, call->name) : NULL;
	const struct cluster_view view = member_view(member);
	struct member_outage *outage = call->outage;
	bool concerns_node;

	*outage = (struct member_outage){ 0 };
	if (member->removed)
		return;
	concerns_node = group_lacks_majority(&view, &member->map.root);
	/* Without that verdict, a replica that this node cannot reach may still be part of a majority. */
	for (unsigned i = 0; member->view.health.shards_unavailable && i < member->map.shard_count; i++) {
		const struct cluster_shard *shard = &member->map.shards[i];

		if (!group_lacks_majority(&view, shard))
			continue;
		outage->shards++;
		memset(outage->buckets + shard->first, true, shard->last - shard->first + 1u);
		concerns_node |= node && cluster_shard_find_node(shard, node->id);
	}
	if (call->name ? concerns_node : outage->shards > 0)
		cause_write(outage, &view);
}

bool member_outage_find(struct member *member, const char *node, struct member_outage *outage)
{
	const uint64_t deadline = member_clock() + RETURN_WAIT_MS;

	while (member_call(member, outage_assess, &(struct outage_call){ node, outage }) && *outage->cause) {
		if (member_clock() >= deadline)
			return true;
		usleep(POLL_US);
	}
	*outage = (struct member_outage){ 0 };
	return false;
}
