// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Damage to journals, and the restoring of their replicas. The plan and the journal's remains are the daemon's code; a
 * survey takes no time here, and a node always learns of its damage.
 */
#include "tests/sim/sim.h"

static void file_damage(struct sim *sim, struct sim_file *file)
{
	const size_t at = random_range(&sim->random, 0, file->cache.len - 1);
	const size_t left = file->cache.len - at;

	switch (random_range(&sim->random, 0, 3)) {
	case 0:
		file->cache.data[at] ^= 1u << random_range(&sim->random, 0, 7);
		break;
	case 1:
		memset(file->cache.data + at, 0, left < 512 ? left : 512);
		break;
	case 2:
		file->cache.len = at;
		break;
	default:
		file->linked = false;
	}
}

/* The machine goes back too, as with a snapshot of the whole node. */
static void machine_roll_back(struct sim_replica *replica)
{
	const struct sim_committed *log = (const struct sim_committed *)replica->group->log.data;
	const uint64_t index = random_range(&replica->node->sim->random, REPLICA_BOOTSTRAP_INDEX, replica->state.index);

	replica->state = (struct sim_state){ index, log[index].checksum };
}

bool rejoin_is_active(const struct sim_node *node)
{
	for (unsigned g = 0; g < SIM_GROUPS; g++)
		if (node->replicas[g].rejoining)
			return true;
	return false;
}

void rejoin_damage(struct sim_node *node, bool rolls_back)
{
	struct sim *sim = node->sim;
	uint32_t first, last;

	node_restart(node, rolls_back);
	sim_trace(sim, "the journal of node %u is damaged", node->number);
	node->disk.disk.list(&node->disk.disk, &first, &last);
	for (unsigned count = random_range(&sim->random, 1, 2); count; count--) {
		struct sim_file *file = sim_disk_file(&node->disk, random_range(&sim->random, first, last));

		if (file && file->cache.len)
			file_damage(sim, file);
	}
	remains_free(&node->remains);
	sim_disk_erase(&node->old_disk);
	node->old_disk.files = node->disk.files;
	node->disk.files = NULL;
	node->formatted = false;
	if (remains_add(&node->remains, &node->old_disk.disk))
		sim_violate(sim, "cannot read the remains of node %u", node->number);
	for (struct sim_replica *replica = node->replicas; replica < node->replicas + sim->settings.groups; replica++) {
		replica->rejoining = true;
		replica->fetched.index = 0;
		if (rolls_back)
			machine_roll_back(replica);
		replica->durable = replica->state;
	}
	sim->counters.damages++;
}

static struct shard_source source_of(const struct sim_replica *replica)
{
	const struct sim_node *node = replica->node;

	return (struct shard_source){ node->journal, replica->rejoining ? &node->remains : NULL,
				      replica->group->number };
}

/* Every outline but the first travels. */
static void outline_take(struct outline *outline, const struct sim_replica *replica)
{
	const struct shard_source source = source_of(replica);
	struct outline own = { .has_machine = true, .progress = replica->state.index, .applied = replica->state.index };
	struct keel_buffer frame = { 0 };

	shard_outline_fill(&own, &source);
	own.snapshot_progress = own.snapshot.index;
	if (outline_encode(&own, &frame) || !outline_decode(outline, frame.data, frame.len))
		sim_violate(replica->node->sim, "the outline of replica %" PRIu64 " does not decode", replica->id);
	outline_free(&own);
	keel_buffer_free(&frame);
}

static int entries_copy(struct sim_replica *const *replicas, const struct outline_survey *survey,
			const struct outline_plan *plan, uint64_t index)
{
	const struct replica_position first = { index, outline_term_find(survey, &plan->last, index) };
	struct keel_buffer entries = { 0 };
	int err = -ENOENT;

	for (unsigned i = 0; err && i < survey->count; i++) {
		const struct outline_span *span = outline_span_find(&survey->outlines[i], &first);
		const struct shard_source source = source_of(replicas[i]);

		if (span)
			err = shard_entries_encode(&source, &first, outline_term_end(survey, &plan->last, span),
						   &entries);
	}
	if (!err)
		err = shard_restore_append(replicas[0]->node->journal, replicas[0]->group->number, entries.data,
					   entries.len);
	keel_buffer_free(&entries);
	return err;
}

static void log_restore(struct sim_replica *const *replicas, const struct outline_survey *survey,
			const struct outline_plan *plan)
{
	struct sim_replica *own = replicas[0];
	struct journal *journal = own->node->journal;
	const uint64_t group = own->group->number;
	int err = shard_restore_begin(journal, group, own->id, plan);
	uint64_t last;

	own->node->disk.fail_countdown = 0;
	while (!err && (last = journal_group_state(journal_group_find(journal, group))->last) < plan->last.index)
		err = entries_copy(replicas, survey, plan, last + 1);
	if (err || shard_restore_end(journal, group, plan) || journal_commit(journal)) {
		sim_violate(own->node->sim, "cannot restore replica %" PRIu64 ": %s", own->id, strerror(-err));
		return;
	}
	sim_trace(own->node->sim, "group %" PRIu64 " replica %" PRIu64 " is restored with %" PRIu64 " to %" PRIu64,
		  group, own->id, plan->base.index + 1, plan->last.index);
	if (own->vote != own->id && own->vote_term >= plan->term)
		sim_violate(own->node->sim, "replica %" PRIu64 " returns to a term in which it has voted", own->id);
	/* A term that the replica has taken by itself, and that no other has adopted, binds nobody. */
	if (own->vote == own->id && own->vote_term >= own->sent_term)
		own->sent_term = 0;
	own->vote = own->id;
	own->vote_term = plan->term;
	own->rejoining = false;
	own->node->sim->counters.restores++;
	node_poll(own);
}

static void replica_rejoin(struct sim_replica *own)
{
	struct sim *sim = own->node->sim;
	const unsigned count = sim->settings.nodes;
	struct outline outlines[SIM_NODES] = { 0 };
	const struct outline_survey survey = { outlines, count, count / 2 + 1, &own->group->configuration,
					       sim->now / 100 };
	struct sim_replica *replicas[SIM_NODES] = { own };
	struct outline_plan plan;

	for (unsigned i = 0; i < count; i++) {
		struct sim_node *node = &sim->nodes[(own->node->number + i) % count];

		if (!node_responds(node) || (i && sim->cut[node->number][own->node->number]))
			return;
		replicas[i] = &node->replicas[own->group->number];
	}
	for (unsigned i = 0; i < count; i++)
		outline_take(&outlines[i], replicas[i]);
	outline_plan_make(&plan, &survey);
	if (plan.verdict == OUTLINE_REPAIR) {
		own->state = own->durable = replicas[plan.source]->state;
		sim->counters.restores_by_copy++;
	}
	if (plan.verdict != OUTLINE_LACKS)
		log_restore(replicas, &survey, &plan);
	for (unsigned i = 0; i < count; i++)
		outline_free(&outlines[i]);
}

void rejoin_step(struct sim *sim)
{
	for (struct sim_node *node = sim->nodes; node < sim->nodes + sim->settings.nodes; node++)
		for (unsigned g = 0; g < sim->settings.groups; g++)
			if (node->replicas[g].rejoining && !node->committing)
				replica_rejoin(&node->replicas[g]);
}
