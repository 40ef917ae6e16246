// SPDX-License-Identifier: GPL-2.0-or-later
/* The cluster's map, of which every node has an older or newer version, and the shards' plans that follow it. */
#include "tests/sim/shard.h"

#define PROGRESS_LIMIT_MS 30000
#define PROGRESS_STEP_MS 20

static void roster_add(struct sim_replica *member, bool founder)
{
	struct sim_group *group = member->group;
	struct sim *sim = member->node->sim;

	member->id = client_allocate_id(member->node);
	group->roster[group->listed++] = (struct sim_listing){ member->id, ++sim->map_version, SIM_NEVER };
	if (shard_create(member->node->journal, group->number, member->id, founder))
		sim_violate(sim, "cannot create member %" PRIu64, member->id);
}

void roster_found(struct sim *sim)
{
	for (unsigned n = 0; n < sim->settings.nodes; n++)
		node_boot(&sim->nodes[n]);
	for (unsigned g = 0; g < sim->settings.groups; g++) {
		struct sim_replica *founder = &sim->nodes[g < sim->settings.nodes ? g : 0].replicas[g];
		struct sim_group *group = &sim->groups[g];

		for (unsigned index = 0; index <= REPLICA_BOOTSTRAP_INDEX; index++)
			keel_buffer_append(&group->log, &(struct sim_committed){ .term = 1 },
					   sizeof(struct sim_committed));
		roster_add(founder, true);
		group->configuration =
			(struct replica_configuration){ .count = 1, .members = { { founder->id, true } } };
		if (journal_commit(founder->node->journal))
			sim_violate(sim, "cannot found group %u", g);
	}
	for (unsigned g = 0; g < sim->settings.groups; g++)
		node_poll(&sim->nodes[g < sim->settings.nodes ? g : 0].replicas[g]);
}

/* Whether a configuration that is or may become committed has this member. */
static bool member_is_configured(const struct sim_group *group, uint64_t id)
{
	const struct sim_proposal *proposals = (const struct sim_proposal *)group->proposals.data;

	for (size_t i = 0; i < group->proposals.len / sizeof(*proposals); i++)
		if (replica_configuration_find(&proposals[i].configuration, id))
			return true;
	return replica_configuration_find(&group->configuration, id);
}

static bool departure_is_pending(const struct sim *sim)
{
	for (const struct sim_group *group = sim->groups; group < sim->groups + sim->settings.groups; group++)
		for (unsigned i = 0; i < group->listed; i++)
			if (group->roster[i].left != SIM_NEVER && member_is_configured(group, group->roster[i].id))
				return true;
	return false;
}

bool roster_leave(struct sim_node *node)
{
	struct sim *sim = node->sim;

	if (sim->leaving || departure_is_pending(sim) || sim->groups[0].listed + SIM_NODES >= SIM_ROSTER_MAX)
		return false;
	sim_trace(sim, "node %u leaves", node->number);
	sim->leaving = node;
	sim->map_version++;
	for (struct sim_group *group = sim->groups; group < sim->groups + sim->settings.groups; group++)
		for (unsigned i = 0; i < group->listed; i++)
			if (group->roster[i].id == node->replicas[group->number].id)
				group->roster[i].left = sim->map_version;
	return true;
}

/* No journal is damaged here, so no evidence may say so. */
static void evidence_check(struct sim_replica *witness)
{
	struct sim *sim = witness->node->sim;

	for (struct sim_node *node = sim->nodes; node < sim->nodes + sim->settings.nodes; node++) {
		const struct sim_replica *other = &node->replicas[witness->group->number];
		struct shard_evidence evidence = { other->id };
		struct replica_status status;

		if (other == witness || !other->id || !node->journal)
			continue;
		if (other->shard) {
			shard_status(other->shard, &status);
			shard_sight(witness->shard, other->id, status.applied);
		}
		shard_evidence_fill(witness->shard, &evidence);
		if (shard_evidence_check(node->journal, witness->group->number, &evidence))
			sim_violate(sim, "member %" PRIu64 " takes the journal of %" PRIu64 " for outdated",
				    witness->id, other->id);
	}
}

static void member_reconcile(struct sim_replica *member)
{
	struct sim_group *group = member->group;
	struct shard_node nodes[SIM_ROSTER_MAX];
	struct sim_node *node = member->node;
	struct replica_status before, after;
	unsigned count = 0;

	shard_status(member->shard, &before);
	if (before.role != REPLICA_LEADER)
		return;
	for (; count < group->listed && group->roster[count].joined <= node->map_version; count++) {
		const struct sim_listing *listing = &group->roster[count];
		const struct sim_replica *listed = node_find_replica(node->sim, group->number, listing->id);

		nodes[count] =
			(struct shard_node){ listing->id, listing->left <= node->map_version, listed && listed->shard };
	}
	node_settle(member, shard_reconcile(member->shard, nodes, count, node_now(node)));
	shard_status(member->shard, &after);
	if (after.configuration.index > before.configuration.index) {
		sim_trace(node->sim, "group %u leader %" PRIu64 " changes to %u members, %u voters", group->number,
			  member->id, after.configuration.count, replica_configuration_voters(&after.configuration));
		keel_buffer_append(&group->proposals, &(struct sim_proposal){ after.term, after.configuration },
				   sizeof(struct sim_proposal));
	}
}

void roster_step(struct sim *sim)
{
	if (sim->leaving && !departure_is_pending(sim)) {
		node_wipe(sim->leaving);
		sim->counters.departures++;
	}
	for (struct sim_node *node = sim->nodes; node < sim->nodes + sim->settings.nodes; node++) {
		if (!node_responds(node))
			continue;
		if (random_permille(&sim->random, 200))
			node->map_version = sim->map_version;
		for (struct sim_replica *member = node->replicas; member < node->replicas + sim->settings.groups;
		     member++) {
			if (!member->id && node != sim->leaving) {
				roster_add(member, false);
				node_poll(member);
			} else if (member->shard) {
				evidence_check(member);
				member_reconcile(member);
			}
		}
	}
}

/* Every node votes in every group, no other member is left, and every request has ended. */
static bool roster_is_settled(const struct sim *sim)
{
	for (const struct sim_group *group = sim->groups; group < sim->groups + sim->settings.groups; group++) {
		if (group->configuration.count != sim->settings.nodes)
			return false;
		for (unsigned n = 0; n < sim->settings.nodes; n++) {
			const struct sim_replica *member = &sim->nodes[n].replicas[group->number];
			const struct replica_member *listed =
				replica_configuration_find(&group->configuration, member->id);

			if (!listed || !listed->voter || !member->shard || member->fetched.index ||
			    member->commands != ledger_length(group) || member->state.index != group_committed(group))
				return false;
		}
	}
	return !sim->leaving && !sim->open_requests;
}

static void roster_expect_settled(struct sim *sim)
{
	for (unsigned waited = 0; sim_ok(sim) && !roster_is_settled(sim); waited += PROGRESS_STEP_MS) {
		if (waited >= PROGRESS_LIMIT_MS)
			sim_violate(sim, "%s after %u ms without faults",
				    sim->open_requests ? "a request has not ended"
						       : "a member does not vote or catch up",
				    waited);
		roster_step(sim);
		sim_run(sim, PROGRESS_STEP_MS);
	}
}

void roster_expect_progress(struct sim *sim)
{
	uint64_t failed;

	roster_expect_settled(sim);
	sim->settings.request_ms = SIM_REQUEST_MS_MAX;
	failed = sim->counters.without_effect + sim->counters.unknown;
	for (unsigned n = 0; sim_ok(sim) && n < sim->settings.nodes; n++) {
		for (unsigned g = 0; g < sim->settings.groups; g++) {
			ledger_submit(&sim->nodes[n].replicas[g], 16);
			ledger_submit(&sim->nodes[n].replicas[g], 0);
			ledger_read(&sim->nodes[n].replicas[g]);
		}
	}
	roster_expect_settled(sim);
	if (sim->counters.without_effect + sim->counters.unknown != failed)
		sim_violate(sim, "a request fails without faults");
}
