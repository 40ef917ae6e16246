// SPDX-License-Identifier: GPL-2.0-or-later
/* The random scenarios: load, administration and faults for some simulated seconds, then recovery. */
#include "tests/sim/shard.h"

#define CHAOS_MS 12000
#define SEGMENTS_WANTED 4

struct chaos_action {
	void (*run)(struct sim *sim);
	unsigned permille; /* per step, in a run that enables the action fully */
};

static unsigned chaos_pick(struct sim *sim, unsigned a, unsigned b, unsigned c)
{
	const unsigned choices[] = { a, b, c };

	return choices[random_range(&sim->random, 0, 2)];
}

static struct sim_node *node_pick(struct sim *sim)
{
	return &sim->nodes[random_range(&sim->random, 0, sim->settings.nodes - 1)];
}

/* A replica of a random group that believes it leads, so deposed leaders get requests too. */
static struct sim_replica *leader_pick(struct sim *sim, struct replica_status *status)
{
	unsigned group = random_range(&sim->random, 0, sim->settings.groups - 1);
	unsigned start = node_pick(sim)->number;

	for (unsigned i = 0; i < sim->settings.nodes; i++) {
		struct sim_replica *replica = &sim->nodes[(start + i) % sim->settings.nodes].replicas[group];

		if (!replica->replica || !node_responds(replica->node))
			continue;
		replica_status(replica->replica, status);
		if (status->role == REPLICA_LEADER)
			return replica;
	}
	return NULL;
}

/* Half of the faults hit a leader. */
static struct sim_node *victim_pick(struct sim *sim)
{
	struct replica_status status;
	struct sim_replica *leader = random_permille(&sim->random, 500) ? leader_pick(sim, &status) : NULL;

	return leader ? leader->node : node_pick(sim);
}

static void chaos_request(struct sim *sim)
{
	struct replica_status status;
	struct sim_replica *leader = leader_pick(sim, &status);
	unsigned count = random_range(&sim->random, 1, random_permille(&sim->random, 3) ? REPLICA_BATCH_MAX : 3);

	if (leader && random_permille(&sim->random, 200))
		client_barrier(leader);
	else if (leader)
		client_submit(leader, count, random_range(&sim->random, 0, 100));
}

/* Any member takes requests. Large commands come in bursts, which fill the windows. */
static void chaos_request_shard(struct sim *sim)
{
	struct sim_node *node = node_pick(sim);
	struct sim_replica *member = &node->replicas[random_range(&sim->random, 0, sim->settings.groups - 1)];
	bool large = sim->settings.large_bytes && random_permille(&sim->random, 6);
	unsigned count = random_range(&sim->random, 1, !large && random_permille(&sim->random, 2) ? 300 : 3);

	for (unsigned i = 0; member->shard && node_responds(node) && i < count; i++) {
		if (random_permille(&sim->random, 300))
			ledger_read(member);
		else if (random_permille(&sim->random, 150))
			ledger_submit(member, 0);
		else
			ledger_submit(member, random_range(&sim->random, 8, large ? sim->settings.large_bytes : 100));
	}
}

static void chaos_compact(struct sim *sim)
{
	struct sim_node *node = node_pick(sim);
	struct sim_replica *replica = &node->replicas[random_range(&sim->random, 0, sim->settings.groups - 1)];
	unsigned behind = random_range(&sim->random, 0, 2);

	if (node_responds(node) && replica->shard)
		member_checkpoint(replica);
	else if (node_responds(node) && replica->replica && replica->state.index > behind)
		client_compact(replica, replica->state.index - behind, chaos_pick(sim, 0, 3, 40));
}

/* As a node will: compact the group that keeps the journal long. */
static void chaos_trim(struct sim *sim)
{
	struct sim_node *node = node_pick(sim);
	struct journal_group *oldest = node_responds(node) ? journal_group_oldest(node->journal) : NULL;
	/* A shard's record has the number of its group and a high bit. */
	struct sim_replica *replica = oldest ? &node->replicas[(uint32_t)journal_group_id(oldest)] : NULL;

	if (!replica || !replica->replica || journal_segment_count(node->journal) <= SEGMENTS_WANTED)
		return;
	if (replica->shard)
		member_checkpoint(replica);
	else
		client_compact(replica, replica->state.index, 0);
}

/* Whether a majority of the voters would still exist after removing a member. */
static bool removal_safe(struct sim_replica *leader, const struct replica_configuration *configuration, uint64_t id)
{
	unsigned voters = 0, existing = 0;

	for (unsigned i = 0; i < configuration->count; i++) {
		const struct replica_member *member = &configuration->members[i];

		if (member->voter && member->id != id) {
			voters++;
			existing += node_find_replica(leader->node->sim, leader->group->number, member->id) != NULL;
		}
	}
	return existing > voters / 2;
}

static void chaos_change(struct sim *sim)
{
	struct replica_status status;
	struct sim_replica *leader = leader_pick(sim, &status);
	struct sim_node *node = node_pick(sim);
	const struct replica_member *member;
	struct sim_replica *resident;

	if (sim->settings.shards && random_permille(&sim->random, 50))
		roster_leave(victim_pick(sim));
	if (!leader || sim->settings.shards || sim->settings.damage)
		return;
	resident = &node->replicas[leader->group->number];
	member = &status.configuration.members[random_range(&sim->random, 0, status.configuration.count - 1)];
	if (!replica_configuration_find(&status.configuration, resident->id) && node_responds(node) &&
	    client_can_lose(resident))
		client_add(leader, node);
	else if (!member->voter && node_find_replica(sim, leader->group->number, member->id) &&
		 random_permille(&sim->random, 900))
		client_change(leader, REPLICA_PROMOTE, member->id);
	else if (removal_safe(leader, &status.configuration, member->id))
		client_change(leader, REPLICA_REMOVE, member->id);
}

static void chaos_transfer(struct sim *sim)
{
	struct replica_status status;
	struct sim_replica *leader = leader_pick(sim, &status);

	if (leader)
		client_transfer(
			leader,
			status.configuration.members[random_range(&sim->random, 0, status.configuration.count - 1)].id);
}

/* Delayed elections must never be unsafe. They last until the replica starts again. */
static void chaos_pace(struct sim *sim)
{
	struct sim_node *node = victim_pick(sim);
	struct sim_replica *replica = &node->replicas[random_range(&sim->random, 0, sim->settings.groups - 1)];

	if (!replica->replica || !node_responds(node))
		return;
	replica_pace(replica->replica, chaos_pick(sim, 0, 0, 1000), chaos_pick(sim, 0, 400, 1000));
	replica_resume(replica->replica, chaos_pick(sim, 0, 100, 1000), node_now(node));
	node_settle(replica, 0);
}

static void chaos_crash(struct sim *sim)
{
	struct sim_node *node = victim_pick(sim);

	node_restart(node, random_permille(&sim->random, 500));
}

static void chaos_blackout(struct sim *sim)
{
	for (unsigned n = 0; n < sim->settings.nodes; n++)
		node_restart(&sim->nodes[n], true);
}

/* On a node that is down, the error hits the journal's recovery. */
static void chaos_disk_error(struct sim *sim)
{
	struct sim_node *node = victim_pick(sim);

	node->disk.fail_countdown = random_range(&sim->random, 1, 8);
}

static void chaos_pause(struct sim *sim)
{
	struct sim_node *node = victim_pick(sim);

	node->paused_until = sim->now + random_range(&sim->random, 1, 1500);
	sim->counters.pauses++;
	sim_trace(sim, "node %u pauses until %" PRIu64, node->number, node->paused_until);
}

static void chaos_partition(struct sim *sim)
{
	unsigned kind = random_range(&sim->random, 0, 3);
	unsigned victim = victim_pick(sim)->number;
	unsigned side = random_range(&sim->random, 0, (1u << SIM_NODES) - 1);

	for (unsigned from = 0; from < SIM_NODES; from++) {
		for (unsigned to = 0; to < SIM_NODES; to++) {
			const bool cut[] = { (side >> from ^ side >> to) & 1, from == victim, to == victim,
					     random_permille(&sim->random, 300) };

			sim->cut[from][to] = cut[kind];
		}
	}
	sim->counters.partitions++;
	sim_trace(sim, "partition of kind %u, node %u, side %#x", kind, victim, side);
}

/* Any damage to a minority leaves each committed entry on some node. */
static void chaos_damage(struct sim *sim)
{
	struct sim_node *node = victim_pick(sim);
	unsigned damaged = 1;

	for (unsigned n = 0; n < sim->settings.nodes; n++)
		damaged += rejoin_is_active(&sim->nodes[n]);
	if (damaged <= sim->settings.nodes / 2 && node->formatted && !rejoin_is_active(node))
		rejoin_damage(node, random_permille(&sim->random, 300));
}

static void chaos_wipe(struct sim *sim)
{
	struct sim_node *node = victim_pick(sim);

	if (sim->settings.damage)
		return;
	for (unsigned g = 0; g < sim->settings.groups; g++) {
		if (!client_can_lose(&node->replicas[g]))
			return;
	}
	if (sim->settings.shards && !roster_leave(node))
		return;
	node_wipe(node);
	sim->counters.wipes++;
}

static const struct chaos_action chaos_actions[] = {
	{ chaos_compact, 60 }, { chaos_change, 80 },     { chaos_transfer, 8 }, { chaos_crash, 15 },
	{ chaos_blackout, 1 }, { chaos_disk_error, 10 }, { chaos_pause, 5 },    { chaos_partition, 10 },
	{ chaos_wipe, 2 },     { chaos_pace, 10 },
};

#define ACTION_COUNT (sizeof(chaos_actions) / sizeof(chaos_actions[0]))

static void settings_pick(struct sim *sim)
{
	struct sim_settings *settings = &sim->settings;

	settings->nodes = random_range(&sim->random, 2, SIM_NODES);
	settings->groups = random_range(&sim->random, 1, SIM_GROUPS);
	settings->segment_bytes = chaos_pick(sim, 700, 4096, 65536);
	settings->network_ms = chaos_pick(sim, 1, 5, 30);
	settings->disk_ms = chaos_pick(sim, 1, 5, 30);
	settings->fetch_ms = chaos_pick(sim, 10, 100, 1000);
	settings->loss = chaos_pick(sim, 0, 10, 150);
	settings->duplication = chaos_pick(sim, 0, 10, 100);
	settings->long_delay = chaos_pick(sim, 0, 10, 80);
	settings->slow_disk = chaos_pick(sim, 0, 2, 20);
	settings->fetch_failure = chaos_pick(sim, 0, 100, 500);
	settings->machine_busy = chaos_pick(sim, 0, 10, 200);
}

void chaos_run(struct sim *sim)
{
	unsigned rates[ACTION_COUNT];
	unsigned load = chaos_pick(sim, 50, 400, 900);

	/* Each run leaves some actions out, so that the others reach states that a mix of all would prevent. */
	for (size_t i = 0; i < ACTION_COUNT; i++)
		rates[i] = chaos_pick(sim, 0, (chaos_actions[i].permille + 2) / 3, chaos_actions[i].permille);
	settings_pick(sim);
	if (sim->settings.shards)
		roster_found(sim);
	else if (sim->settings.damage)
		client_found(sim, sim->settings.nodes);
	else
		client_found(sim, random_range(&sim->random, 1, sim->settings.nodes));
	while (sim_ok(sim) && sim->now < CHAOS_MS) {
		sim_run(sim, random_range(&sim->random, 0, 20));
		if (random_permille(&sim->random, load))
			(sim->settings.shards ? chaos_request_shard : chaos_request)(sim);
		if (sim->settings.shards && random_permille(&sim->random, 300))
			roster_step(sim);
		for (size_t i = 0; sim_ok(sim) && i < ACTION_COUNT; i++) {
			if (random_permille(&sim->random, rates[i]))
				chaos_actions[i].run(sim);
		}
		if (random_permille(&sim->random, 10))
			network_heal(sim);
		chaos_trim(sim);
		if (sim->settings.damage && random_permille(&sim->random, 15))
			chaos_damage(sim);
		if (sim->settings.damage && random_permille(&sim->random, 200))
			rejoin_step(sim);
	}
	if (sim_ok(sim))
		client_expect_recovery(sim);
}

/* In the end, every node is damaged at once. The machines have all entries then. */
void chaos_run_damage(struct sim *sim)
{
	sim->settings.damage = true;
	chaos_run(sim);
	sim_run(sim, 1000);
	for (unsigned n = 0; sim_ok(sim) && n < sim->settings.nodes; n++)
		rejoin_damage(&sim->nodes[n], false);
	if (sim_ok(sim))
		client_expect_recovery(sim);
}

void chaos_run_shards(struct sim *sim)
{
	const unsigned size = random_range(&sim->random, 0, 99);

	sim->settings.shards = true;
	sim->settings.request_ms = chaos_pick(sim, 300, 3000, SIM_REQUEST_MS_MAX);
	/* Few runs have large commands, because these take most of the time. */
	sim->settings.large_bytes = size < 1 ? 24 * SHARD_DATA_MAX : size < 10 ? 3 * SHARD_DATA_MAX : 0;
	chaos_run(sim);
}
