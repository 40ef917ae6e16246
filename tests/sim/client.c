// SPDX-License-Identifier: GPL-2.0-or-later
/* The actions of clients and of an administrator, and the liveness check. */
#include "porcupined/mail/value/crc32c.h"
#include "tests/sim/shard.h"

#define PROGRESS_LIMIT_MS 20000
#define PROGRESS_STEP_MS 20

uint64_t client_allocate_id(struct sim_node *node)
{
	return ++node->sim->generation * 10 + node->number;
}

static void group_found(struct sim *sim, struct sim_group *group, unsigned voters)
{
	struct replica_configuration *founders = &group->configuration;
	struct sim_committed initial = { .term = 1 };

	for (unsigned index = 0; index <= REPLICA_BOOTSTRAP_INDEX; index++)
		keel_buffer_append(&group->log, &initial, sizeof(initial));
	for (unsigned i = 0; i < voters && i < sim->settings.nodes; i++) {
		struct sim_node *node = &sim->nodes[(group->number + i) % sim->settings.nodes];

		founders->members[founders->count++] = (struct replica_member){ client_allocate_id(node), true };
	}
	for (unsigned i = 0; i < founders->count; i++) {
		struct sim_replica *replica = &sim->nodes[node_of(founders->members[i].id)].replicas[group->number];

		replica->id = founders->members[i].id;
		replica->state.index = replica->durable.index = REPLICA_BOOTSTRAP_INDEX;
		if (replica_create(replica->node->journal, group->number, replica->id, founders) ||
		    journal_commit(replica->node->journal))
			sim_violate(sim, "cannot create replica %" PRIu64, replica->id);
	}
}

void client_found(struct sim *sim, unsigned voters)
{
	for (unsigned n = 0; n < sim->settings.nodes; n++)
		node_boot(&sim->nodes[n]);
	for (unsigned g = 0; g < sim->settings.groups; g++)
		group_found(sim, &sim->groups[g], voters);
	for (unsigned n = 0; n < sim->settings.nodes; n++) {
		for (unsigned g = 0; g < sim->settings.groups; g++)
			node_poll(&sim->nodes[n].replicas[g]);
	}
}

struct sim_replica *client_leader(struct sim *sim, unsigned group)
{
	struct sim_replica *leader = NULL;
	uint64_t term = 0;

	for (unsigned n = 0; n < sim->settings.nodes; n++) {
		struct sim_replica *replica = &sim->nodes[n].replicas[group];
		struct replica_status status;

		if (!replica->replica)
			continue;
		replica_status(replica->replica, &status);
		if (status.role == REPLICA_LEADER && status.term > term) {
			leader = replica;
			term = status.term;
		}
	}
	return leader;
}

static void request_record(struct sim_replica *leader, struct replica_position position, uint32_t checksum)
{
	leader->requests[position.index % SIM_REQUESTS] =
		(struct sim_request){ position, checksum, group_committed(leader->group) };
}

int client_submit(struct sim_replica *leader, unsigned count, unsigned len)
{
	struct replica_command commands[REPLICA_BATCH_MAX];
	struct sim *sim = leader->node->sim;
	struct replica_position position;
	struct keel_buffer data = { 0 };
	int err;

	/* Each command starts one byte further into the same random data. */
	while (data.len < len + count)
		keel_buffer_le64(&data, random_next(&sim->random));
	for (unsigned i = 0; i < count; i++)
		commands[i] = (struct replica_command){ data.data + i, len };
	err = replica_submit(leader->replica, commands, count, node_now(leader->node), &position);
	for (unsigned i = 0; !err && i < count; i++, position.index++)
		request_record(leader, position, crc32c(0, commands[i].data, len));
	keel_buffer_free(&data);
	node_settle(leader, err);
	return err;
}

int client_barrier(struct sim_replica *leader)
{
	struct replica_position position;
	int err = replica_barrier(leader->replica, node_now(leader->node), &position);

	if (!err)
		request_record(leader, position, 0);
	node_settle(leader, err);
	return err;
}

int client_change(struct sim_replica *leader, enum replica_change change, uint64_t id)
{
	static const char *const verbs[] = { "adds", "promotes", "removes" };
	struct replica_position position;
	struct replica_status status;
	struct sim_proposal proposal;
	int err = replica_change(leader->replica, change, id, node_now(leader->node), &position);

	node_settle(leader, err);
	if (err)
		return err;
	sim_trace(leader->node->sim, "group %u leader %" PRIu64 " %s %" PRIu64 " at %" PRIu64 "/%" PRIu64,
		  leader->group->number, leader->id, verbs[change], id, position.index, position.term);
	replica_status(leader->replica, &status);
	proposal = (struct sim_proposal){ position.term, status.configuration };
	keel_buffer_append(&leader->group->proposals, &proposal, sizeof(proposal));
	return 0;
}

int client_add(struct sim_replica *leader, struct sim_node *node)
{
	struct sim_replica *replica = &node->replicas[leader->group->number];
	struct journal_group *log = journal_group_find(node->journal, leader->group->number);
	uint64_t id = client_allocate_id(node);
	int err = client_change(leader, REPLICA_ADD_STANDBY, id);

	if (err)
		return err;
	replica_stop(replica->replica);
	*replica = (struct sim_replica){ .node = node, .group = leader->group, .id = id };
	if ((log && journal_group_remove(log)) || replica_create(node->journal, leader->group->number, id, NULL))
		sim_violate(node->sim, "cannot create replica %" PRIu64, id);
	node_poll(replica);
	return 0;
}

int client_transfer(struct sim_replica *leader, uint64_t id)
{
	int err = replica_transfer(leader->replica, id, node_now(leader->node));

	leader->node->sim->counters.transfers += !err;
	node_settle(leader, err);
	return err;
}

void client_compact(struct sim_replica *replica, uint64_t index, unsigned trailing)
{
	int err;

	replica->durable = replica->state;
	err = replica_compact(replica->replica, index, trailing);
	if (!err) {
		sim_trace(replica->node->sim, "group %u replica %" PRIu64 " compacts at %" PRIu64 ", trailing %u",
			  replica->group->number, replica->id, index, trailing);
		replica->node->sim->counters.compactions++;
	}
	node_settle(replica, err);
}

static bool majority_survives(const struct sim_replica *lost, const struct replica_configuration *configuration)
{
	unsigned survivors = 0;

	for (unsigned i = 0; i < configuration->count; i++) {
		const struct replica_member *member = &configuration->members[i];

		survivors += member->voter && member->id != lost->id &&
			     node_find_replica(lost->node->sim, lost->group->number, member->id);
	}
	return survivors > replica_configuration_voters(configuration) / 2;
}

bool client_can_lose(const struct sim_replica *replica)
{
	const struct sim_proposal *proposals = (const struct sim_proposal *)replica->group->proposals.data;

	for (size_t i = 0; i < replica->group->proposals.len / sizeof(*proposals); i++) {
		if (!majority_survives(replica, &proposals[i].configuration))
			return false;
	}
	return majority_survives(replica, &replica->group->configuration);
}

/* Whether the leader's running members have applied entry 'index', and the leader knows that they have it. */
static bool group_caught_up(struct sim_replica *leader, uint64_t index)
{
	struct replica_status status;

	replica_status(leader->replica, &status);
	for (unsigned i = 0; i < status.configuration.count; i++) {
		const struct sim_replica *member =
			node_find_replica(leader->node->sim, leader->group->number, status.configuration.members[i].id);

		if (member && member->node->journal && (member->state.index < index || status.match[i] < index))
			return false;
	}
	return true;
}

static void group_expect_progress(struct sim *sim, unsigned group)
{
	uint64_t target = group_committed(&sim->groups[group]) + 1;
	struct sim_replica *leader = NULL;

	for (unsigned waited = 0; sim_ok(sim) && waited < PROGRESS_LIMIT_MS; waited += PROGRESS_STEP_MS) {
		rejoin_step(sim);
		leader = client_leader(sim, group);
		if (leader && group_caught_up(leader, target))
			return;
		if (leader && group_committed(leader->group) < target)
			client_submit(leader, 1, 16);
		sim_run(sim, PROGRESS_STEP_MS);
	}
	sim_violate(sim, "group %u %s after %u ms without faults", group,
		    leader ? "has a member that does not catch up" : "has no leader", PROGRESS_LIMIT_MS);
}

void client_expect_progress(struct sim *sim)
{
	for (unsigned g = 0; g < sim->settings.groups; g++)
		group_expect_progress(sim, g);
}

void client_expect_recovery(struct sim *sim)
{
	struct sim_settings *settings = &sim->settings;

	sim_trace(sim, "faults end");
	settings->loss = settings->long_delay = settings->slow_disk = settings->fetch_failure = 0;
	sim->filter = NULL;
	network_heal(sim);
	for (unsigned n = 0; n < settings->nodes; n++) {
		sim->nodes[n].disk.fail_countdown = 0;
		/* A slow commit that has failed already would otherwise end its node later. */
		if (sim->nodes[n].committing && sim->nodes[n].disk.failed)
			node_crash(&sim->nodes[n], false);
		node_boot(&sim->nodes[n]);
	}
	if (settings->shards)
		roster_expect_progress(sim);
	else
		client_expect_progress(sim);
}
