// SPDX-License-Identifier: GPL-2.0-or-later
/* The decisions about slow disks, silent peers and broken links. */
#include <check.h>
#include <stdlib.h>

#include "porcupined/cluster/placement/backoff.h"
#include "porcupined/cluster/placement/contact.h"
#include "porcupined/cluster/placement/disk.h"
#include "porcupined/cluster/placement/successor.h"

#define NODES 3
#define UNIT_MS 300
#define TICK_MS 100
#define FAST_MS 2
#define NEVER UINT32_MAX

/* ---- disks: three nodes that hear each other's reports one tick late ---- */

static struct machine {
	struct cluster_disk disk;
	struct cluster_report report;
	uint32_t sync_ms, age_ms;
	bool loaded, syncing, starved;
} machines[NODES];

static void machines_init(void)
{
	for (unsigned i = 0; i < NODES; i++)
		machines[i] = (struct machine){ .disk.unit_ms = UNIT_MS, .sync_ms = FAST_MS };
	machines[0].loaded = true;
}

static void machine_tick(struct machine *machine)
{
	struct cluster_disk_sample sample = { .elapsed_ms = TICK_MS };
	struct cluster_disk_peers peers = { 0 };

	machine->age_ms += TICK_MS;
	if (machine->syncing && machine->age_ms >= machine->sync_ms) {
		sample.completed = true;
		sample.completed_ms = machine->age_ms > TICK_MS ? machine->age_ms : machine->sync_ms;
		machine->syncing = false;
	}
	sample.pending = machine->syncing;
	sample.pending_ms = machine->age_ms;
	for (const struct machine *peer = machines; peer < machines + NODES; peer++)
		if (peer != machine)
			cluster_disk_compare(&machine->disk, &peers, &peer->report, peer->starved ? 1000 : TICK_MS);
	cluster_disk_update(&machine->disk, &sample, &peers);
	if (!machine->syncing) {
		machine->syncing = machine->loaded || cluster_disk_needs_probe(&machine->disk);
		machine->age_ms = 0;
	}
}

/* Returns the time until any node's verdict changes, or NEVER. */
static uint32_t machines_run(uint32_t limit_ms)
{
	for (uint32_t ms = TICK_MS; ms <= limit_ms; ms += TICK_MS) {
		bool changed = false;

		for (unsigned i = 0; i < NODES; i++)
			machine_tick(&machines[i]);
		for (unsigned i = 0; i < NODES; i++) {
			const unsigned flags = cluster_disk_flags(&machines[i].disk);

			changed |= (flags ^ machines[i].report.flags) & CLUSTER_NODE_SLOW;
			machines[i].report =
				(struct cluster_report){ .flags = flags, .disk_ms = machines[i].disk.delay_ms };
		}
		if (changed)
			return ms;
	}
	return NEVER;
}

static const uint32_t slow_syncs[] = { 100, 200, 2000, NEVER };

START_TEST(slow_disk_steps_back_and_stays_back)
{
	machines[0].sync_ms = slow_syncs[_i];
	ck_assert_uint_le(machines_run(60000), 1500);
	ck_assert(machines[0].disk.slow);
	machines[0].loaded = false;
	ck_assert_uint_eq(machines_run(600000), NEVER);
	ck_assert_int_eq(!!(machines[0].report.flags & CLUSTER_NODE_STALLED), slow_syncs[_i] == NEVER);
	ck_assert(!cluster_disk_needs_probe(&machines[1].disk));
	machines[0].sync_ms = FAST_MS;
	ck_assert_uint_le(machines_run(60000), 7000);
	ck_assert_uint_eq(machines_run(10000), NEVER);
	ck_assert_uint_eq(machines[0].report.flags, 0);
}

/* The idle peers have not noticed yet. */
START_TEST(shared_slow_disk_changes_nothing)
{
	for (unsigned i = 0; i < NODES; i++)
		machines[i].sync_ms = slow_syncs[_i];
	ck_assert_uint_eq(machines_run(600000), NEVER);
	for (unsigned i = 0; i < NODES; i++)
		machines[i].sync_ms = FAST_MS;
	ck_assert_uint_eq(machines_run(60000), NEVER);
}

START_TEST(slow_majority_stays)
{
	machines[0].sync_ms = machines[1].sync_ms = 2000;
	ck_assert_uint_eq(machines_run(60000), NEVER);
}

START_TEST(starved_peers_prove_nothing)
{
	machines[0].sync_ms = 2000;
	machines[1].starved = machines[2].starved = true;
	ck_assert_uint_eq(machines_run(60000), NEVER);
}

START_TEST(single_slow_syncs_are_tolerated)
{
	for (unsigned i = 0; i < 100; i++) {
		machines[0].sync_ms = 1000;
		ck_assert_uint_eq(machines_run(1000), NEVER);
		machines[0].sync_ms = FAST_MS;
		ck_assert_uint_eq(machines_run(2000), NEVER);
	}
}

START_TEST(one_slow_sync_moves_writes_off_the_thread)
{
	const struct cluster_disk_sample quick = { .completed = true, .completed_ms = FAST_MS };
	const struct cluster_disk_sample slow = { .completed = true, .completed_ms = 1000 };

	ck_assert(!cluster_disk_may_block(&machines[0].disk, &quick));
	ck_assert(cluster_disk_may_block(&machines[0].disk, &slow));
	machines[0].sync_ms = NEVER;
	machines_run(2 * TICK_MS);
	ck_assert(cluster_disk_may_block(&machines[0].disk, &quick));
}

START_TEST(relapses_delay_the_return)
{
	static const uint32_t holds[] = { 5000, 10000, 20000, 40000, 60000, 60000, 5000 };

	for (size_t i = 0; i < sizeof(holds) / sizeof(*holds); i++) {
		uint32_t ms;

		if (i && holds[i] == holds[0])
			ck_assert_uint_eq(machines_run(30000), NEVER);
		machines[0].sync_ms = 200;
		ck_assert_uint_le(machines_run(60000), 1500);
		machines[0].sync_ms = FAST_MS;
		ms = machines_run(120000);
		ck_assert(ms >= holds[i] && ms <= holds[i] + 2000);
		ck_assert_uint_eq(machines_run(1000), NEVER);
	}
}

/* ---- contacts ---- */

static struct cluster_contact contact;
static uint64_t now;

static void contact_init(void)
{
	contact = (struct cluster_contact){ .unit_ms = UNIT_MS };
	now = 1000;
}

/* Returns all actions. With a relay, the peer is heard through it all the time. */
static unsigned contact_run(unsigned ms, uint64_t relay, bool peer_deaf)
{
	unsigned actions = 0;

	for (const uint64_t end = now + ms; now < end;) {
		now += TICK_MS;
		if (relay)
			cluster_contact_hear_relayed(&contact, relay, peer_deaf, now);
		actions |= cluster_contact_update(&contact, true, now);
	}
	return actions;
}

START_TEST(silent_peer_is_pinged_and_then_avoided)
{
	ck_assert_uint_eq(contact_run(5000, 0, false), 0);
	cluster_contact_await(&contact, now);
	ck_assert_uint_eq(contact_run(200, 0, false), 0);
	ck_assert_uint_eq(contact_run(500, 0, false), CLUSTER_CONTACT_PING);
	ck_assert(!contact.unanswered && !cluster_contact_is_overdue(&contact, now));
	ck_assert(contact_run(100, 0, false) & CLUSTER_CONTACT_SEARCH);
	ck_assert(contact.unanswered && cluster_contact_is_overdue(&contact, now));
	cluster_contact_hear(&contact);
	ck_assert_uint_eq(contact_run(5000, 0, false), 0);
	ck_assert(!contact.unanswered && !cluster_contact_is_doubtful(&contact, now));
}

START_TEST(own_pause_blames_no_peer)
{
	cluster_contact_await(&contact, now);
	now += 5000;
	for (unsigned i = 0; i < 10; i++)
		cluster_contact_hear_relayed(&contact, 7, true, now);
	cluster_contact_resume(&contact, now);
	for (unsigned i = 0; i < 30; i++) {
		ck_assert(!(contact_run(100, 0, false) & CLUSTER_CONTACT_LOST));
		ck_assert(!contact.unanswered);
		cluster_contact_hear(&contact);
	}
}

/* 0: this node does not hear the peer. 1: only the peer is deaf. */
START_TEST(broken_link_is_relayed_until_it_works)
{
	if (!_i)
		cluster_contact_await(&contact, now);
	ck_assert(contact_run(1000, 7, _i) & CLUSTER_CONTACT_LOST);
	ck_assert(contact.unanswered && cluster_contact_relays(&contact, now) && !contact.relayed);
	ck_assert_uint_eq(contact_run(1000, 7, _i) & ~CLUSTER_CONTACT_PING, CLUSTER_CONTACT_RELAY);
	ck_assert(contact.relayed && cluster_contact_is_overdue(&contact, now));
	cluster_contact_hear(&contact);
	contact_run(100, 7, false);
	ck_assert(!contact.unanswered && !contact.relayed && !cluster_contact_relays(&contact, now));
	contact_run(9000, 0, false);
	ck_assert(cluster_contact_is_doubtful(&contact, now));
	contact_run(1000, 0, false);
	ck_assert(!cluster_contact_is_doubtful(&contact, now));
}

START_TEST(link_that_keeps_failing_stays_out_for_longer)
{
	static const unsigned holds_ms[] = { TICK_MS, 2000, 4000, 8000 };

	for (size_t i = 0; i < sizeof(holds_ms) / sizeof(*holds_ms); i++) {
		unsigned ms = 0;

		cluster_contact_await(&contact, now);
		contact_run(2000, 7, false);
		for (; contact.relayed; ms += TICK_MS) {
			cluster_contact_hear(&contact);
			contact_run(TICK_MS, 7, false);
		}
		ck_assert_uint_eq(ms, holds_ms[i]);
	}
	/* Without a relay, the link is used as soon as it works. */
	cluster_contact_await(&contact, now);
	contact_run(2000, 7, false);
	cluster_contact_hear(&contact);
	contact_run(1300, 0, false);
	ck_assert(!contact.unanswered);
}

START_TEST(dead_relay_is_replaced)
{
	cluster_contact_await(&contact, now);
	contact_run(2000, 7, true);
	contact_run(500, 9, true);
	ck_assert_uint_eq(contact.relay, 7);
	ck_assert(contact_run(1300, 0, false) & CLUSTER_CONTACT_SEARCH);
	contact_run(100, 9, true);
	ck_assert(contact.relay == 9 && contact.relayed);
	contact_run(2000, 0, false);
	ck_assert(!contact.relayed);
}

/* ---- successors: nodes 1 to 3, of which 1 leads ---- */

enum { WELL, SLOW, DOWN, CUT, BEHIND };

static const struct {
	int states[NODES];
	uint64_t preferred, successor;
	bool spared;
	uint32_t disk_ms;
} successions[] = {
	{ { WELL, WELL, WELL }, 1, 1, true, 1 },    { { WELL, WELL, WELL }, 3, 3, true, 1 },
	{ { SLOW, WELL, WELL }, 1, 2, true, 1 },    { { SLOW, WELL, WELL }, 3, 3, true, 1 },
	{ { WELL, SLOW, WELL }, 2, 1, false, 1 },   { { SLOW, DOWN, WELL }, 1, 3, false, 900 },
	{ { SLOW, BEHIND, WELL }, 2, 3, false, 1 }, { { SLOW, SLOW, DOWN }, 2, 1, false, 900 },
	{ { CUT, CUT, WELL }, 1, 3, false, 1 },     { { CUT, CUT, CUT }, 2, 1, false, 1 },
	{ { WELL, CUT, CUT }, 2, 1, true, 1 },      { { SLOW, CUT, CUT }, 1, 2, true, 1 },
};

START_TEST(leader_hands_over_to_a_working_replica)
{
	const int *states = successions[_i].states;
	struct cluster_shard shard = { .group = 3, .count = NODES, .leader = successions[_i].preferred };
	struct cluster_node nodes[NODES] = { { .id = 1 }, { .id = 2 }, { .id = 3 } };
	struct cluster_sighting sightings[NODES];
	struct cluster_report reports[NODES];
	struct cluster_row rows[NODES];
	const struct cluster_map map = { .nodes = nodes, .node_count = NODES };
	const struct cluster_view view = { &map, sightings, NODES };

	for (unsigned i = 0; i < NODES; i++) {
		shard.replicas[i] = (struct cluster_replica){ .id = i + 1, .state = CLUSTER_REPLICA_READY };
		rows[i] = (struct cluster_row){ .group = shard.group, .replica = i + 1 };
		reports[i] = (struct cluster_report){ .count = 1, .rows = &rows[i], .disk_ms = 1 };
		sightings[i] = (struct cluster_sighting){ .up = states[i] != DOWN, .report = &reports[i] };
		sightings[i].unanswered = i && states[i] == CUT && states[0] == CUT;
		if (states[i] == SLOW) {
			reports[i].flags = CLUSTER_NODE_SLOW;
			reports[i].disk_ms = 900;
		}
		if (states[i] == CUT)
			rows[i].flags = CLUSTER_ROW_RELAYED;
		if (states[i] == BEHIND)
			rows[i].flags = CLUSTER_ROW_BEHIND;
	}
	ck_assert_uint_eq(cluster_shard_successor(&view, &shard, 1), successions[_i].successor);
	ck_assert_int_eq(cluster_shard_spares(&view, &shard, 1), successions[_i].spared);
	ck_assert_uint_eq(cluster_shard_disk_ms(&view, &shard), successions[_i].disk_ms);
}

/* Alarms that are 5 s apart. Returns the time of the last one. */
static uint64_t alarms_raise(struct cluster_backoff *backoff, unsigned count, uint64_t silent_ms, uint64_t at)
{
	for (unsigned i = 0; i < count; i++)
		cluster_backoff_note(backoff, silent_ms, at += 5000);
	return at;
}

START_TEST(backoff_rises_from_the_third_alarm_and_falls_with_time)
{
	static const unsigned expected[] = { 0, 0, 300, 600, 1200, 1200 };
	struct cluster_backoff backoff = { .unit_ms = 300 };
	uint64_t at = 0;

	for (unsigned i = 0; i < sizeof(expected) / sizeof(*expected); i++) {
		at = alarms_raise(&backoff, 1, 1600, at);
		ck_assert_uint_eq(cluster_backoff_ms(&backoff, at), expected[i]);
	}
	ck_assert_uint_eq(cluster_backoff_ms(&backoff, at + 30000), 600);
	ck_assert_uint_eq(cluster_backoff_ms(&backoff, at + 90000), 0);
}
END_TEST

START_TEST(backoff_is_no_longer_than_the_silences_need)
{
	struct cluster_backoff backoff = { .unit_ms = 300 };
	const uint64_t at = alarms_raise(&backoff, 20, 500, 0);

	ck_assert_uint_eq(cluster_backoff_ms(&backoff, at), 300);
}
END_TEST

START_TEST(backoff_ignores_short_silences_outages_and_echoes)
{
	struct cluster_backoff backoff = { .unit_ms = 300 };
	uint64_t at = alarms_raise(&backoff, 9, 299, 0);

	at = alarms_raise(&backoff, 9, 2000, at);
	for (unsigned peer = 0; peer < 9; peer++)
		cluster_backoff_note(&backoff, 1000, at + peer);
	ck_assert_uint_eq(backoff.alarms, 1);
}
END_TEST

int main(void)
{
	const int speeds = sizeof(slow_syncs) / sizeof(*slow_syncs);
	Suite *suite = suite_create("cluster progress");
	TCase *tc = tcase_create("progress");
	SRunner *runner;
	int failed;

	tcase_add_checked_fixture(tc, machines_init, NULL);
	tcase_add_checked_fixture(tc, contact_init, NULL);
	tcase_set_timeout(tc, 60);
	tcase_add_loop_test(tc, slow_disk_steps_back_and_stays_back, 0, speeds);
	tcase_add_loop_test(tc, shared_slow_disk_changes_nothing, 0, speeds);
	tcase_add_test(tc, backoff_rises_from_the_third_alarm_and_falls_with_time);
	tcase_add_test(tc, backoff_is_no_longer_than_the_silences_need);
	tcase_add_test(tc, backoff_ignores_short_silences_outages_and_echoes);
	tcase_add_test(tc, slow_majority_stays);
	tcase_add_test(tc, starved_peers_prove_nothing);
	tcase_add_test(tc, single_slow_syncs_are_tolerated);
	tcase_add_test(tc, one_slow_sync_moves_writes_off_the_thread);
	tcase_add_test(tc, relapses_delay_the_return);
	tcase_add_test(tc, silent_peer_is_pinged_and_then_avoided);
	tcase_add_test(tc, own_pause_blames_no_peer);
	tcase_add_loop_test(tc, broken_link_is_relayed_until_it_works, 0, 2);
	tcase_add_test(tc, link_that_keeps_failing_stays_out_for_longer);
	tcase_add_test(tc, dead_relay_is_replaced);
	tcase_add_loop_test(tc, leader_hands_over_to_a_working_replica, 0, sizeof(successions) / sizeof(*successions));
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
