// SPDX-License-Identifier: GPL-2.0-or-later
/* Fixed scenarios of reads without a log entry, on a shard of three voters. The ledger reports a stale read. */
#include "tests/sim/shard.h"

#define READ_LIMIT_MS 20 /* less than a heartbeat */

static struct replica_status status_of(struct sim_replica *member)
{
	struct replica_status status;

	shard_status(member->shard, &status);
	return status;
}

/* Returns the leader. */
static struct sim_replica *shard_begin(struct sim *sim, unsigned voters)
{
	sim->settings.shards = true;
	sim->settings.nodes = voters;
	sim->settings.request_ms = SIM_REQUEST_MS_MAX;
	roster_found(sim);
	roster_expect_progress(sim);
	return client_leader(sim, 0);
}

static struct sim_replica *member_after(const struct sim_replica *member, unsigned places)
{
	struct sim *sim = member->node->sim;

	return &sim->nodes[(member->node->number + places) % sim->settings.nodes].replicas[0];
}

static bool requests_end(struct sim *sim, unsigned limit_ms)
{
	for (unsigned ms = 0; ms < limit_ms && sim->open_requests; ms++)
		sim_run(sim, 1);
	return !sim->open_requests;
}

/* A paused leader resumes, still cut off, after another has committed. With five voters it keeps one follower. */
static void deposed_leader_reads(struct sim *sim, unsigned voters)
{
	struct sim_replica *old = shard_begin(sim, voters), *follower;

	REQUIRE(sim, old);
	follower = member_after(old, voters == 5);
	ledger_read(follower);
	REQUIRE(sim, requests_end(sim, READ_LIMIT_MS));
	network_isolate(sim, old->node->number);
	network_isolate(sim, follower->node->number);
	sim->cut[old->node->number][follower->node->number] = false;
	sim->cut[follower->node->number][old->node->number] = false;
	old->node->paused_until = follower->node->paused_until = sim->now + 3000;
	ledger_submit(member_after(old, 2), 16);
	REQUIRE(sim, requests_end(sim, 2900));
	/* The pause has stopped their clocks too, as that of a virtual machine does. */
	old->node->boot_time += 3000;
	if (follower != old)
		follower->node->boot_time += 3000;
	sim_run(sim, (unsigned)(old->node->paused_until - sim->now));
	REQUIRE(sim, status_of(old).role == REPLICA_LEADER && status_of(follower).leader == old->id);
	ledger_read(follower);
	REQUIRE(sim, !requests_end(sim, 1000));
	client_expect_recovery(sim);
}

void script_read_confirmation(struct sim *sim)
{
	deposed_leader_reads(sim, 3);
}

void script_read_minority(struct sim *sim)
{
	deposed_leader_reads(sim, 5);
}

static enum sim_verdict filter_results(struct sim *sim, const struct replica_message *message)
{
	return message->type == REPLICA_APPEND_RESULT ? SIM_DROP : SIM_DELIVER;
}

/* The leader dies before its followers learn of its last commit. Its successor has not committed anything yet. */
void script_read_own_term(struct sim *sim)
{
	struct sim_replica *old = shard_begin(sim, 3), *next;

	REQUIRE(sim, old);
	ledger_submit(old, 16);
	REQUIRE(sim, requests_end(sim, READ_LIMIT_MS));
	node_crash(old->node, false);
	sim->filter = filter_results;
	for (unsigned ms = 0; ms < 3000 && !client_leader(sim, 0); ms++)
		sim_run(sim, 1);
	next = client_leader(sim, 0);
	REQUIRE(sim, next && next->commands < ledger_length(next->group));
	ledger_read(next);
	REQUIRE(sim, !requests_end(sim, 100));
	sim->filter = NULL;
	REQUIRE(sim, requests_end(sim, 3000));
}

/* Reads need neither a disk nor a heartbeat, also just after a commit, and only one question each. */
void script_read_cost(struct sim *sim)
{
	struct sim_replica *leader = shard_begin(sim, 3);
	uint64_t last_index, forwards;

	REQUIRE(sim, leader);
	/* A heartbeat or an announcement may tell the follower of a commit. */
	for (unsigned i = 0; i < 5 && member_after(leader, 1)->commands == leader->commands; i++) {
		ledger_submit(leader, 16);
		REQUIRE(sim, requests_end(sim, READ_LIMIT_MS));
		sim_run(sim, 3);
	}
	REQUIRE(sim, member_after(leader, 1)->commands < leader->commands);
	last_index = status_of(leader).last_index;
	for (unsigned n = 0; n < 3; n++) {
		sim->nodes[n].disk_stalled = true;
		ledger_read(member_after(leader, n));
	}
	REQUIRE(sim, requests_end(sim, 5));
	forwards = sim->counters.forwards;
	for (unsigned n = 0; n < 3; n++) {
		sim_run(sim, 5);
		ledger_read(member_after(leader, n));
		REQUIRE(sim, requests_end(sim, 5));
	}
	REQUIRE(sim, sim->counters.forwards - forwards <= 2 * 3 + 2);
	REQUIRE(sim, status_of(leader).last_index == last_index);
}

/* A silent voter delays one read of the leader, and not the next. */
void script_read_silent_voter(struct sim *sim)
{
	struct sim_replica *leader = shard_begin(sim, 3);

	REQUIRE(sim, leader);
	for (unsigned n = 1; n < 3; n++) {
		network_heal(sim);
		sim_run(sim, 500);
		ledger_read(leader);
		REQUIRE(sim, requests_end(sim, READ_LIMIT_MS));
		network_isolate(sim, member_after(leader, n)->node->number);
		ledger_read(leader);
		REQUIRE(sim, requests_end(sim, 50 + READ_LIMIT_MS));
		ledger_read(leader);
		REQUIRE(sim, requests_end(sim, READ_LIMIT_MS));
	}
}
