// SPDX-License-Identifier: GPL-2.0-or-later
/* Collects the outcomes of this node's requests for placement/outcomes.h. */
#include "porcupined/cluster/member/state.h"
#include "porcupined/node/metrics.h"

/* A single failing link may be the peer's fault, and a relay bypasses it. */
#define FAILING_LINKS_MIN 2

static void peers_sample(const struct member *member, struct cluster_outcomes_sample *sample)
{
	unsigned sharing = 0, failing = 0;
	bool late = false;

	for (unsigned i = 0; i < member->peers.count; i++) {
		const struct member_peer *peer = member->peers.all[i];

		sample->peers_failing += member_peer_is_up(peer) && (peer->report.flags & CLUSTER_NODE_FAILING);
		late |= peer->link && !member_peer_is_linked(peer);
		if (!member_peer_shares_group(peer))
			continue;
		sharing++;
		failing += member_peer_keeps_failing(peer);
	}
	sample->links_fail = failing >= FAILING_LINKS_MIN && 2 * failing > sharing;
	/* With a link that is open but late, the outage may exist only in this node's view. */
	sample->outage = member->view.health.shards_unavailable && !late;
}

void member_outcomes_tick(struct member *member)
{
	struct cluster_outcomes *outcomes = &member->progress.outcomes;
	struct cluster_outcomes_sample sample = { .completed = atomic_exchange(&member->host.completed, 0),
						  .failed = atomic_exchange(&member->host.failed, 0),
						  .nodes = member->map.node_count };
	const bool was_out = outcomes->out;

	member_check_thread(member);
	peers_sample(member, &sample);
	cluster_outcomes_update(outcomes, &sample, member->now);
	keel_gauge_set(&node_metric.cluster_out, outcomes->out);
	if (outcomes->out && !was_out)
		keel_log(KEEL_LOG_WARNING, "cluster: this node's requests fail; other nodes take over", "why",
			 sample.links_fail ? "links go silent; check their MTU and load" : "requests time out", NULL);
	if (was_out && !outcomes->out)
		keel_log(KEEL_LOG_NOTICE, "cluster: this node is in service again", NULL);
}
