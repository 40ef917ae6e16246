// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/health.h"

#include <stdio.h>

struct tally {
	unsigned voters, voters_up, voters_current, voters_full;
	bool leader;
	const struct cluster_node_view *troubled; /* the first node that is not in order */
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

const char *cluster_role_name(const struct cluster_node_view *node)
{
	if (node->node->leaving)
		return "leaving";
	if (node->promoting)
		return "joining";
	return node->leader ? "leader" : node->voter ? "voter" : "standby";
}

static const char *node_trouble(const struct cluster_node_view *node)
{
	if (!node->up)
		return "is down";
	if (node->full)
		return "is short of disk space";
	if (node->node->leaving)
		return "is leaving";
	if (node->promoting)
		return "is joining";
	return node->current ? NULL : "is catching up";
}

static struct tally tally_nodes(const struct cluster_view *view, unsigned *up)
{
	struct tally tally = { 0 };

	for (unsigned i = 0; i < view->count; i++) {
		const struct cluster_node_view *node = &view->nodes[i];

		*up += node->up;
		tally.voters += node->voter;
		tally.voters_up += node->voter && node->up;
		tally.voters_current += node->voter && node->up && node->current;
		tally.voters_full += node->voter && node->full;
		tally.leader |= node->leader && node->up;
		if (!tally.troubled && node_trouble(node))
			tally.troubled = node;
	}
	return tally;
}

static void health_describe(struct cluster_health *health, const struct cluster_view *view, const struct tally *tally)
{
	const int len = snprintf(health->summary, sizeof(health->summary),
				 "%s: %u of %u node%s up; survives %u more failure%s",
				 cluster_state_name(health->state), health->up, view->count,
				 view->count == 1 ? "" : "s", health->survives, health->survives == 1 ? "" : "s");
	char *rest = health->summary + len;
	const size_t size = sizeof(health->summary) - (size_t)len;

	if (health->state == CLUSTER_REMOVED)
		snprintf(health->summary, sizeof(health->summary),
			 "removed: this node is no longer a member; empty its store.path before it joins again");
	else if (health->state == CLUSTER_FAILED)
		snprintf(health->summary, sizeof(health->summary), "failed: this node's replica has stopped: %s",
			 view->error);
	else if (health->state == CLUSTER_JOINING)
		snprintf(health->summary, sizeof(health->summary),
			 "joining: this node is copying the cluster's mail%s%s",
			 *view->copy_error ? "; the last attempt failed: " : "", view->copy_error);
	else if (health->state == CLUSTER_UNAVAILABLE)
		snprintf(rest, size, "; %s", tally->voters_up > tally->voters / 2 ? "no leader" : "no majority");
	else if (!health->room)
		snprintf(rest, size, "; no new mail is accepted for lack of disk space");
	else if (tally->troubled)
		snprintf(rest, size, "; %s %s", tally->troubled->node->name, node_trouble(tally->troubled));
}

void cluster_health_assess(struct cluster_health *health, const struct cluster_view *view)
{
	struct tally tally;
	unsigned majority;

	*health = (struct cluster_health){ .state = CLUSTER_HEALTHY };
	tally = tally_nodes(view, &health->up);
	majority = tally.voters / 2 + 1;
	health->room = !tally.voters || tally.voters - tally.voters_full >= majority;
	if (view->removed)
		health->state = CLUSTER_REMOVED;
	else if (view->error)
		health->state = CLUSTER_FAILED;
	else if (view->joining)
		health->state = CLUSTER_JOINING;
	else if (!tally.leader || tally.voters_up < majority)
		health->state = CLUSTER_UNAVAILABLE;
	else if (tally.troubled)
		health->state = CLUSTER_DEGRADED;
	if (cluster_state_serves(health->state) && tally.voters_current > majority)
		health->survives = tally.voters_current - majority;
	health_describe(health, view, &tally);
}
