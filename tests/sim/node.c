// SPDX-License-Identifier: GPL-2.0-or-later
/* A node: one process with a journal, its commit thread and its replicas. */
#include "tests/sim/shard.h"

#define SLOW_DISK_MS 800
#define REBOOT_MS 200

/* A replica's id is a generation, then its node as the last decimal digit. */
unsigned node_of(uint64_t id)
{
	return id % 10;
}

struct sim_replica *node_find_replica(struct sim *sim, unsigned group, uint64_t id)
{
	struct sim_replica *replica = &sim->nodes[node_of(id)].replicas[group];

	return replica->id == id ? replica : NULL;
}

uint64_t node_now(const struct sim_node *node)
{
	return node->sim->now - node->boot_time;
}

bool node_responds(const struct sim_node *node)
{
	return node->journal && node->paused_until <= node->sim->now;
}

void node_stop_replica(struct sim_replica *replica)
{
	if (replica->shard)
		shard_stop(replica->shard);
	else
		replica_stop(replica->replica);
	replica->replica = NULL;
	replica->shard = NULL;
}

void node_crash(struct sim_node *node, bool power)
{
	struct sim *sim = node->sim;

	sim_trace(sim, "node %u %s", node->number, power ? "loses power" : "is killed");
	for (unsigned g = 0; g < SIM_GROUPS; g++) {
		struct sim_replica *replica = &node->replicas[g];

		node_stop_replica(replica);
		memset(replica->requests, 0, sizeof(replica->requests));
		if (sim->settings.shards)
			member_crash(replica);
		else if (power)
			replica->state = replica->durable;
	}
	journal_close(node->journal);
	node->journal = NULL;
	node->boot++;
	node->committing = node->disk_stalled = node->disk.failed = false;
	node->paused_until = 0;
	sim->counters.kills += !power;
	sim->counters.power_cuts += power;
	if (power)
		sim->counters.torn_writes += sim_disk_cut_power(&node->disk);
}

void node_restart(struct sim_node *node, bool power)
{
	static const unsigned downtimes[] = { 10, 300, 2000 };
	struct sim *sim = node->sim;
	unsigned longest = downtimes[random_range(&sim->random, 0, 2)];

	node_crash(node, power);
	sim_schedule(sim, random_range(&sim->random, 1, longest), (struct sim_event){ .type = SIM_BOOT, .node = node });
}

void node_wipe(struct sim_node *node)
{
	struct sim *sim = node->sim;

	node_restart(node, true);
	sim_trace(sim, "node %u is wiped", node->number);
	sim_disk_erase(&node->disk);
	node->formatted = false;
	for (unsigned g = 0; g < SIM_GROUPS; g++)
		node->replicas[g] = (struct sim_replica){ .node = node, .group = &sim->groups[g] };
	sim->leaving = NULL;
}

/* A disk error ends the process, or is the moment of a power cut. */
static void node_fail(struct sim_node *node)
{
	struct sim *sim = node->sim;

	sim->counters.disk_errors++;
	node_crash(node, random_permille(&sim->random, 500));
	sim_schedule(sim, random_range(&sim->random, 1, REBOOT_MS),
		     (struct sim_event){ .type = SIM_BOOT, .node = node });
}

static unsigned disk_delay(struct sim *sim)
{
	bool slow = random_permille(&sim->random, sim->settings.slow_disk);

	return random_range(&sim->random, 0, slow ? SLOW_DISK_MS : sim->settings.disk_ms);
}

static void node_commit(struct sim_node *node)
{
	if (node->committing || node->disk_stalled || !journal_commit_begin(node->journal))
		return;
	node->committing = true;
	sim_schedule(node->sim, node->sync_ms + disk_delay(node->sim),
		     (struct sim_event){ .type = SIM_COMMIT_WRITE, .node = node });
}

void node_settle(struct sim_replica *replica, int result)
{
	struct sim_node *node = replica->node;

	if (replica->replica && replica_error(replica->replica))
		sim_violate(node->sim, "replica %" PRIu64 " stopped: %s", replica->id, replica_error(replica->replica));
	else if (result == -EBADMSG)
		sim_violate(node->sim, "replica %" PRIu64 " refused a message from a peer", replica->id);
	else if (replica->shard && shard_error(replica->shard))
		sim_violate(node->sim, "member %" PRIu64 " stopped: %s", replica->id, shard_error(replica->shard));
	else if (replica->shard && replica->deadline > node->sim->now) /* one poll may follow several events */
		replica->deadline = node->sim->now + random_range(&node->sim->random, 0, 1);
	else if (replica->replica && !replica->shard)
		replica->deadline = node->boot_time + replica_deadline(replica->replica);
	node_commit(node);
}

static void node_start_replica(struct sim_replica *replica)
{
	struct sim_node *node = replica->node;
	struct replica_options options = {
		.journal = node->journal,
		.group = replica->group->number,
		.ops = &machine_ops,
		.context = replica,
		.applied = replica->state.index,
		.seed = (uint32_t)random_next(&node->sim->random),
	};
	char error[REPLICA_ERROR_SIZE];
	int err = node->sim->settings.shards ? member_start(replica, error)
					     : replica_start(&replica->replica, &options, node_now(node), error);

	if (err && err != -EAGAIN)
		sim_violate(node->sim, "replica %" PRIu64 " does not start: %s", replica->id, error);
	if (!err)
		invariant_check_configuration(replica);
	node_settle(replica, 0);
}

void node_poll(struct sim_replica *replica)
{
	if (replica->shard) {
		node_settle(replica, shard_poll(replica->shard, node_now(replica->node)));
		replica->deadline = replica->node->boot_time + shard_deadline(replica->shard);
	} else if (replica->replica) {
		node_settle(replica, replica_poll(replica->replica, node_now(replica->node)));
	} else if (replica->id && !replica->rejoining) {
		node_start_replica(replica);
	}
}

/* Repeats the creation or removal of a replica that a crash interrupted, as the cluster map would. */
static void node_reconcile(struct sim_replica *replica)
{
	struct sim_node *node = replica->node;
	struct journal_group *log = journal_group_find(node->journal, replica->group->number);

	if (log && journal_group_state(log)->replica != replica->id) {
		journal_group_remove(log);
		log = NULL;
	}
	if (log || !replica->id || replica->rejoining)
		return;
	if (replica->sent_term || replica->state.index)
		sim_violate(node->sim, "the journal lost replica %" PRIu64, replica->id);
	replica_create(node->journal, replica->group->number, replica->id, NULL);
}

void node_boot(struct sim_node *node)
{
	struct sim *sim = node->sim;
	struct journal_options options = {
		.disk = &node->disk.disk,
		.create_id = node->formatted ? 0 : random_next(&sim->random) | 1,
		.segment_bytes = sim->settings.segment_bytes,
	};
	char error[JOURNAL_ERROR_SIZE];

	if (node->journal)
		return;
	sim_trace(sim, "node %u starts", node->number);
	node->boot_time = sim->now;
	if (journal_open(&node->journal, &options, error)) {
		if (node->disk.failed)
			node_fail(node);
		else
			sim_violate(sim, "node %u cannot open its journal: %s", node->number, error);
		return;
	}
	node->formatted = true;
	for (unsigned g = 0; g < sim->settings.groups; g++) {
		node_reconcile(&node->replicas[g]);
		node_poll(&node->replicas[g]);
	}
}

static void node_end_commit(struct sim_node *node, int result)
{
	if (result && !node->disk.failed)
		sim_violate(node->sim, "node %u cannot commit: %s", node->number, strerror(-result));
	journal_commit_end(node->journal, result);
	if (result) {
		node_fail(node);
		return;
	}
	node->committing = false;
	for (unsigned g = 0; g < node->sim->settings.groups; g++)
		node_poll(&node->replicas[g]);
	node_commit(node);
}

void node_handle(struct sim_event *event)
{
	struct sim_node *node = event->node;
	struct sim_event end = { .type = SIM_COMMIT_END, .node = node };

	switch (event->type) {
	case SIM_COMMIT_WRITE:
		end.value = -journal_commit_write(node->journal);
		sim_schedule(node->sim, disk_delay(node->sim), end);
		break;
	case SIM_COMMIT_END:
		node_end_commit(node, -(int)event->value);
		break;
	case SIM_WAKE:
		node_poll(&node->replicas[event->group]);
		break;
	case SIM_BOOT:
		node_boot(node);
		break;
	default:
		machine_handle(event);
	}
}
