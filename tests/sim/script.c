// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Fixed scenarios, one for each driver rule and some for the driver's other duties. They use one group and a network
 * without random faults. A violation that starts with "script:" means that a scenario no longer reaches its situation.
 */
#include "tests/sim/sim.h"

enum { A, B, C, D, E };

static struct sim_replica *on(struct sim *sim, unsigned node)
{
	return &sim->nodes[node].replicas[0];
}

static struct replica_status status_on(struct sim *sim, unsigned node)
{
	struct replica_status status;

	replica_status(on(sim, node)->replica, &status);
	return status;
}

static enum sim_verdict filter_votes_for_a(struct sim *sim, const struct replica_message *message)
{
	return message->type == REPLICA_VOTE && node_of(message->from) != A ? SIM_DROP : SIM_DELIVER;
}

/* Makes A the leader; no other replica's vote requests pass. */
static bool script_elect_a(struct sim *sim)
{
	sim->filter = filter_votes_for_a;
	sim_run(sim, 3000);
	sim->filter = NULL;
	return client_leader(sim, 0) == on(sim, A);
}

static bool script_begin(struct sim *sim, unsigned voters)
{
	client_found(sim, voters);
	return script_elect_a(sim);
}

/* Submits one command to A and lets it spread as far as it can. */
static bool script_submit(struct sim *sim)
{
	int err = client_submit(on(sim, A), 1, 16);

	sim_run(sim, 120);
	return !err;
}

static bool script_add(struct sim *sim, unsigned node)
{
	int err = client_add(on(sim, A), &sim->nodes[node]);

	sim_run(sim, 500);
	return !err && on(sim, node)->state.index == on(sim, A)->state.index;
}

static void script_restart(struct sim *sim, unsigned node)
{
	node_crash(&sim->nodes[node], false);
	node_boot(&sim->nodes[node]);
}

static enum sim_verdict filter_capture_snapshot(struct sim *sim, const struct replica_message *message)
{
	return message->type == REPLICA_SNAPSHOT ? SIM_CAPTURE : SIM_DELIVER;
}

/* A's snapshot message reaches C when A leads a later term. C's reply must not commit an entry that only A has. */
static void script_stale_reply(struct sim *sim)
{
	REQUIRE(sim, script_begin(sim, 3));
	network_isolate(sim, C);
	REQUIRE(sim, script_submit(sim));
	client_compact(on(sim, A), on(sim, A)->state.index, 0);
	sim->settings.fetch_failure = 1000;
	sim->filter = filter_capture_snapshot;
	network_heal(sim);
	sim_run(sim, 200);
	script_restart(sim, A);
	REQUIRE(sim, script_elect_a(sim) && status_on(sim, C).term == status_on(sim, A).term);

	network_isolate(sim, B);
	REQUIRE(sim, client_submit(on(sim, A), 1, 16) == 0);
	network_release(sim);
	sim_run(sim, 20);
	node_crash(&sim->nodes[A], false);
	sim->settings.fetch_failure = 0;
	network_heal(sim);
	client_expect_progress(sim);
}

/* A sole voter sends an entry, loses it in a crash and appends another at that index. */
static void script_sole_voter(struct sim *sim)
{
	REQUIRE(sim, script_begin(sim, 1) && script_add(sim, B));
	sim->nodes[A].disk_stalled = true;
	REQUIRE(sim, script_submit(sim) && status_on(sim, B).last_index == status_on(sim, A).last_index);
	script_restart(sim, A);
	REQUIRE(sim, script_submit(sim));
	client_expect_progress(sim);
}

/* C receives a command and a configuration in one message. */
static void script_split_batch(struct sim *sim)
{
	REQUIRE(sim, script_begin(sim, 3));
	network_isolate(sim, C);
	REQUIRE(sim, script_submit(sim) && script_add(sim, D));
	client_expect_recovery(sim);
}

/* Standby D receives two configurations in one message, and a new leader truncates the second. */
static void script_settle_configuration(struct sim *sim)
{
	REQUIRE(sim, script_begin(sim, 3) && script_add(sim, D));
	network_isolate(sim, D);
	REQUIRE(sim, script_add(sim, E));
	network_isolate(sim, A);
	REQUIRE(sim, client_change(on(sim, A), REPLICA_REMOVE, on(sim, E)->id) == 0);
	sim->cut[A][D] = sim->cut[D][A] = false;
	sim_run(sim, 200);
	REQUIRE(sim, status_on(sim, D).last_index == status_on(sim, A).last_index);
	node_crash(&sim->nodes[A], false);
	network_heal(sim);
	client_expect_progress(sim);
}

/* A and B commit C's promotion without C. After A's death B needs C's vote. */
static void script_standby_vote(struct sim *sim)
{
	REQUIRE(sim, script_begin(sim, 2) && script_add(sim, C));
	network_isolate(sim, C);
	REQUIRE(sim, client_change(on(sim, A), REPLICA_PROMOTE, on(sim, C)->id) == 0 && script_submit(sim));
	node_crash(&sim->nodes[A], false);
	network_heal(sim);
	client_expect_progress(sim);
}

/* C has the higher term and B the longer log, and both are in the pre-vote phase when A dies. */
static void script_higher_term(struct sim *sim)
{
	REQUIRE(sim, script_begin(sim, 3));
	sim->cut[C][A] = sim->cut[C][B] = true;
	REQUIRE(sim, client_transfer(on(sim, A), on(sim, C)->id) == 0);
	sim_run(sim, 3000);
	REQUIRE(sim, script_submit(sim) && status_on(sim, C).term > status_on(sim, B).term + 1);
	node_crash(&sim->nodes[A], false);
	script_restart(sim, C);
	sim_run(sim, 10);
	network_heal(sim);
	client_expect_progress(sim);
}

static enum sim_verdict filter_capture_rejection(struct sim *sim, const struct replica_message *message)
{
	if (message->type == REPLICA_APPEND && message->append.count && node_of(message->to) == C)
		return SIM_DROP;
	return message->type == REPLICA_APPEND_RESULT && message->append_result.rejected ? SIM_CAPTURE : SIM_DELIVER;
}

/* C's rejection arrives after C has caught up, while A probes it again. */
static void script_outdated_rejection(struct sim *sim)
{
	REQUIRE(sim, script_begin(sim, 3));
	sim->filter = filter_capture_rejection;
	REQUIRE(sim, script_submit(sim));
	sim->filter = NULL;
	sim_run(sim, 200);
	REQUIRE(sim, status_on(sim, A).match[C] == status_on(sim, A).last_index);
	sim->cut[C][A] = true;
	sim_run(sim, 500);
	network_release(sim);
	client_expect_recovery(sim);
}

/* C compacts entries whose acknowledgement was lost, so A keeps sending from below C's snapshot. */
static void script_clip_append(struct sim *sim)
{
	REQUIRE(sim, script_begin(sim, 3));
	sim->cut[C][A] = true;
	REQUIRE(sim, script_submit(sim) && on(sim, C)->state.index > status_on(sim, A).match[C]);
	client_compact(on(sim, C), on(sim, C)->state.index, 0);
	sim_run(sim, 500);
	client_expect_recovery(sim);
}

/* A short outage puts the followers' heartbeats out of step. Occasional commands must still commit at once. */
static void script_contact_window(struct sim *sim)
{
	REQUIRE(sim, script_begin(sim, 3));
	network_isolate(sim, C);
	sim_run(sim, 420);
	REQUIRE(sim, script_submit(sim));
	network_heal(sim);
	for (unsigned i = 0; i < 20; i++) {
		uint64_t committed;

		sim_run(sim, 500 + 7 * i);
		committed = group_committed(&sim->groups[0]);
		REQUIRE(sim, client_submit(on(sim, A), 1, 16) == 0);
		sim_run(sim, 10);
		if (group_committed(&sim->groups[0]) == committed)
			sim_violate(sim, "command %u waits for a heartbeat", i);
	}
}

/* All disks take a second, under a load that leaves no gap for a heartbeat. */
static void script_busy_follower(struct sim *sim)
{
	uint64_t committed;

	REQUIRE(sim, script_begin(sim, 3));
	committed = group_committed(&sim->groups[0]);
	for (unsigned node = A; node <= C; node++)
		sim->nodes[node].sync_ms = 1000;
	for (unsigned i = 0; i < 200 && sim_ok(sim); i++) {
		if (client_submit(on(sim, A), 1, 16))
			sim_violate(sim, "slow disks have deposed the leader");
		sim_run(sim, 20);
	}
	REQUIRE(sim, group_committed(&sim->groups[0]) > committed);
}

/* A leader whose journal is stalled, and too full for requests, hands over. The others go on without it. */
static void script_stalled_leader(struct sim *sim)
{
	uint64_t committed;

	REQUIRE(sim, script_begin(sim, 3));
	sim->nodes[A].disk_stalled = true;
	while (!client_submit(on(sim, A), REPLICA_BATCH_MAX, 0))
		sim_run(sim, 20);
	REQUIRE(sim, client_barrier(on(sim, A)) == -EAGAIN && client_transfer(on(sim, A), on(sim, B)->id) == 0);
	sim_run(sim, 200);
	committed = group_committed(&sim->groups[0]);
	REQUIRE(sim, client_leader(sim, 0) == on(sim, B) && client_submit(on(sim, B), 1, 16) == 0);
	sim_run(sim, 50);
	REQUIRE(sim, group_committed(&sim->groups[0]) > committed);
	sim->nodes[A].disk_stalled = false;
	client_expect_recovery(sim);
}

/* The majority needs C, whose vote takes longer than an election. B leads only once it waits for that. */
static void script_slow_voter(struct sim *sim)
{
	REQUIRE(sim, script_begin(sim, 3));
	sim->nodes[C].sync_ms = 2000;
	replica_pace(on(sim, C)->replica, 3000, 8000);
	node_crash(&sim->nodes[A], false);
	sim_run(sim, 10000);
	REQUIRE(sim, !client_leader(sim, 0));
	replica_pace(on(sim, B)->replica, 0, 8000);
	sim_run(sim, 8000);
	REQUIRE(sim, client_leader(sim, 0) == on(sim, B));
}

/* The machine of all replicas stops for a second. The followers run again before their leader does. */
static void script_common_pause(struct sim *sim)
{
	uint64_t term;

	REQUIRE(sim, script_begin(sim, 3));
	term = status_on(sim, A).term;
	for (unsigned node = A; node <= C; node++)
		sim->nodes[node].paused_until = SIM_NEVER - 1;
	sim_run(sim, 1000);
	for (unsigned node = C + 1; node-- > A;) {
		sim->nodes[node].paused_until = 0;
		replica_resume(on(sim, node)->replica, 1000, node_now(&sim->nodes[node]));
		node_poll(on(sim, node));
		sim_run(sim, 30);
	}
	sim_run(sim, 1000);
	REQUIRE(sim, client_leader(sim, 0) == on(sim, A) && status_on(sim, A).term == term);
}

/* A leader that hears no majority steps down within two election timeouts. */
static void script_isolated_leader(struct sim *sim)
{
	REQUIRE(sim, script_begin(sim, 3));
	network_isolate(sim, A);
	sim_run(sim, 200);
	REQUIRE(sim, status_on(sim, A).role == REPLICA_LEADER);
	sim_run(sim, 400);
	REQUIRE(sim, client_barrier(on(sim, A)) == -EPERM);
}

static enum sim_verdict filter_capture_entries(struct sim *sim, const struct replica_message *message)
{
	bool entries = message->type == REPLICA_APPEND && message->append.count;

	return entries && node_of(message->to) == C ? SIM_CAPTURE : SIM_DELIVER;
}

/* A dead follower is sent heartbeats only. */
static void script_silent_follower(struct sim *sim)
{
	REQUIRE(sim, script_begin(sim, 3));
	node_crash(&sim->nodes[C], false);
	sim_run(sim, 400);
	sim->filter = filter_capture_entries;
	REQUIRE(sim, script_submit(sim) && !sim->captured.len);
	client_expect_recovery(sim);
}

static enum sim_verdict filter_lose_first_timeout(struct sim *sim, const struct replica_message *message)
{
	return message->type == REPLICA_TIMEOUT_NOW && !sim->captured.len ? SIM_CAPTURE : SIM_DELIVER;
}

/* A transfer survives the loss of its message; one to a dead voter ends, and the leader serves again. */
static void script_transfer(struct sim *sim)
{
	REQUIRE(sim, script_begin(sim, 3) && client_submit(on(sim, A), 10, 16) == 0);
	sim->filter = filter_lose_first_timeout;
	REQUIRE(sim, client_transfer(on(sim, A), on(sim, B)->id) == 0 && client_barrier(on(sim, A)) == -EAGAIN);
	sim_run(sim, 600);
	REQUIRE(sim, sim->captured.len && client_leader(sim, 0) == on(sim, B));

	node_crash(&sim->nodes[C], false);
	REQUIRE(sim, client_transfer(on(sim, B), on(sim, C)->id) == 0);
	sim_run(sim, 1500);
	REQUIRE(sim, client_barrier(on(sim, B)) == 0);
	client_expect_progress(sim);
}

/* The map still names A as the leader, so its successor wants to hand back at once. */
static void script_silent_transferee(struct sim *sim)
{
	struct sim_replica *leader = NULL;

	REQUIRE(sim, script_begin(sim, 3));
	network_isolate(sim, A);
	for (unsigned ms = 0; ms < 3000 && (!leader || leader == on(sim, A)); ms++) {
		sim_run(sim, 1);
		leader = client_leader(sim, 0);
	}
	REQUIRE(sim, leader && leader != on(sim, A));
	REQUIRE(sim, client_transfer(leader, on(sim, A)->id) == -EAGAIN && client_submit(leader, 1, 16) == 0);

	network_heal(sim);
	sim_run(sim, 500);
	REQUIRE(sim, client_transfer(leader, on(sim, A)->id) == 0);
	sim_run(sim, 200);
	REQUIRE(sim, client_leader(sim, 0) == on(sim, A));
}

/* A paused leader resumes after another has committed. Its barrier must not complete. */
static void script_deposed_leader(struct sim *sim)
{
	REQUIRE(sim, script_begin(sim, 3));
	network_isolate(sim, A);
	sim->nodes[A].paused_until = SIM_NEVER - 1;
	sim_run(sim, 2000);
	REQUIRE(sim, client_leader(sim, 0) != on(sim, A) && group_committed(&sim->groups[0]) > on(sim, A)->state.index);
	sim->nodes[A].paused_until = 0;
	REQUIRE(sim, client_barrier(on(sim, A)) == 0);
	client_expect_recovery(sim);
	REQUIRE(sim, sim->counters.barriers == 0);
}

/* The first command after a suspension is sent at once. */
static void script_wake(struct sim *sim)
{
	uint64_t committed;

	REQUIRE(sim, script_begin(sim, 3) && script_submit(sim));
	for (unsigned node = A; node <= C; node++)
		replica_suspend(on(sim, node)->replica);
	sim_run(sim, 3000);
	for (unsigned node = A; node <= C; node++) {
		replica_wake(on(sim, node)->replica, 0, node_now(&sim->nodes[node]));
		node_poll(on(sim, node));
	}
	committed = group_committed(&sim->groups[0]);
	REQUIRE(sim, client_submit(on(sim, A), 1, 16) == 0);
	sim_run(sim, 20);
	REQUIRE(sim, group_committed(&sim->groups[0]) > committed);
}

/* The largest commands need one message each, also when a follower catches up from the disk. */
static void script_large_commands(struct sim *sim)
{
	REQUIRE(sim, script_begin(sim, 3));
	network_isolate(sim, C);
	REQUIRE(sim, client_submit(on(sim, A), 1, REPLICA_COMMAND_MAX + 1) == -EMSGSIZE);
	REQUIRE(sim, client_submit(on(sim, A), 3, REPLICA_COMMAND_MAX) == 0);
	REQUIRE(sim, client_submit(on(sim, A), REPLICA_BATCH_MAX, 5000) == 0);
	sim_run(sim, 1000);
	REQUIRE(sim, script_submit(sim) && script_submit(sim));
	client_expect_recovery(sim);
}

/* Each refusal of a membership change. */
static void script_membership(struct sim *sim)
{
	struct sim_replica *leader = on(sim, A);

	REQUIRE(sim, script_begin(sim, 3));
	REQUIRE(sim, client_change(on(sim, B), REPLICA_REMOVE, on(sim, C)->id) == -EPERM);
	REQUIRE(sim, client_change(leader, REPLICA_REMOVE, leader->id) == -EINVAL);
	REQUIRE(sim, client_change(leader, REPLICA_REMOVE, 1004) == -ENOENT);
	REQUIRE(sim, client_change(leader, REPLICA_ADD_STANDBY, on(sim, B)->id) == -EEXIST);
	REQUIRE(sim, client_change(leader, REPLICA_PROMOTE, on(sim, B)->id) == -EALREADY);
	for (uint64_t id = 1004; status_on(sim, A).configuration.count < REPLICA_MEMBERS_MAX; id += 10) {
		REQUIRE(sim, client_change(leader, REPLICA_ADD_STANDBY, id) == 0);
		REQUIRE(sim, client_change(leader, REPLICA_REMOVE, id) == -EAGAIN);
		sim_run(sim, 120);
	}
	REQUIRE(sim, client_change(leader, REPLICA_ADD_STANDBY, 2004) == -E2BIG);
	REQUIRE(sim, client_change(leader, REPLICA_PROMOTE, 1004) == -EAGAIN);
	REQUIRE(sim, client_transfer(leader, 1004) == -EINVAL);

	/* A new leader changes nothing before it has committed in its own term. */
	REQUIRE(sim, client_transfer(leader, on(sim, B)->id) == 0);
	for (unsigned ms = 0; ms < 1000 && client_leader(sim, 0) != on(sim, B); ms++)
		sim_run(sim, 1);
	REQUIRE(sim, client_change(on(sim, B), REPLICA_REMOVE, 1004) == -EAGAIN);
	sim_run(sim, 120);
	REQUIRE(sim, client_change(on(sim, B), REPLICA_REMOVE, 1004) == 0);
	client_expect_progress(sim);
}

const struct sim_script sim_scripts[] = {
	{ "stale-reply", script_stale_reply, "diverged" },
	{ "sole-voter", script_sole_voter, "diverged" },
	{ "split-batch", script_split_batch, "uses configuration" },
	{ "settle-configuration", script_settle_configuration, "uses configuration" },
	{ "standby-vote", script_standby_vote, "has no leader" },
	{ "higher-term", script_higher_term, "has no leader" },
	{ "outdated-rejection", script_outdated_rejection, "below the match index" },
	{ "clip-append", script_clip_append, "does not catch up" },
	{ "contact-window", script_contact_window, "waits for a heartbeat" },
	{ "busy-follower", script_busy_follower, "deposed the leader" },
	{ "read-confirmation", script_read_confirmation, "stale read" },
	{ "read-minority", script_read_minority, "stale read" },
	{ "read-own-term", script_read_own_term, "stale read" },
	{ "read-cost", script_read_cost },
	{ "read-silent-voter", script_read_silent_voter },
	{ "stalled-leader", script_stalled_leader },
	{ "slow-voter", script_slow_voter },
	{ "common-pause", script_common_pause },
	{ "isolated-leader", script_isolated_leader },
	{ "silent-follower", script_silent_follower },
	{ "transfer", script_transfer },
	{ "silent-transferee", script_silent_transferee },
	{ "deposed-leader", script_deposed_leader },
	{ "wake", script_wake },
	{ "large-commands", script_large_commands },
	{ "membership", script_membership },
	{ NULL },
};
