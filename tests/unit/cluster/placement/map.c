// SPDX-License-Identifier: GPL-2.0-or-later
/* The cluster map's two encodings, the guards of its steps, and the verdict on a cluster with several shards. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/cluster/placement/health.h"
#include "porcupined/mail/value/crc32c.h"

#define NODES 5
#define VERSION 4 /* of the nodes */
#define VERSION_TOKENS 5

static struct cluster_map map;

static enum cluster_result apply(struct cluster_command command)
{
	return cluster_map_apply(&map, map.index + 1, &command);
}

static enum cluster_result step(enum cluster_step_type type, uint64_t group, unsigned node, uint16_t bucket)
{
	return apply((struct cluster_command){ .type = CLUSTER_STEPS,
					       .planned = map.index,
					       .step_count = 1,
					       .steps = { { type, bucket, group, map.nodes[node].id } } });
}

static struct cluster_node node_make(unsigned version)
{
	struct cluster_node node = { .id = CLUSTER_FOUNDER_ID, .version = (uint16_t)version, .host = "h" };

	snprintf(node.name, sizeof(node.name), "n%u", map.node_count);
	snprintf(node.address, sizeof(node.address), "h:%u", map.node_count + 1);
	return node;
}

static enum cluster_result node_join(unsigned version)
{
	ck_assert_int_eq(apply((struct cluster_command){ .type = CLUSTER_TOKEN, .token.expires = 1 }), CLUSTER_OK);
	return apply((struct cluster_command){ .type = CLUSTER_JOIN, .node = node_make(version) });
}

static void map_found(unsigned version)
{
	const struct cluster_node founder = node_make(version);

	ck_assert_int_eq(cluster_map_found(&map, 2, &founder), 0);
}

/* Returns the version of the encoding. */
static unsigned map_round_trip(void)
{
	struct keel_buffer first = { 0 }, second = { 0 };
	struct cluster_map decoded;
	unsigned version;

	ck_assert_int_eq(cluster_map_encode(&map, &first), 0);
	ck_assert(cluster_map_decode(&decoded, first.data, first.len));
	ck_assert_uint_eq(decoded.shard_count, map.shard_count);
	ck_assert_uint_eq(decoded.root.count, map.root.count);
	ck_assert_int_eq(cluster_map_encode(&decoded, &second), 0);
	ck_assert_mem_eq(first.data, second.data, first.len);
	cluster_map_free(&decoded);
	for (size_t i = 0; i < first.len; i++) {
		first.data[i] ^= 1;
		ck_assert(!cluster_map_decode(&decoded, first.data, first.len));
		first.data[i] ^= 1;
	}
	version = first.data[8];
	keel_buffer_free(&first);
	keel_buffer_free(&second);
	return version;
}

static void map_drop(void)
{
	cluster_map_free(&map);
}

START_TEST(version_1_implies_its_placement)
{
	static const char head[] = "PORCCMAP\1\0\7\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0\1\0" /* index 7, base 3, one node */
				   "\5\0\0\0\0\0\0\0\0\2\0"                           /* id 5, version 2 */
				   "0123456789abcdef0123456789abcdef\1\0n\1\0h\3\0h:1";
	struct keel_buffer data = { 0 };

	keel_buffer_append(&data, head, sizeof(head) - 1);
	keel_buffer_le32(&data, crc32c(0, data.data, data.len));
	ck_assert(cluster_map_decode(&map, data.data, data.len));
	keel_buffer_free(&data);
	ck_assert_uint_eq(map.store_base, 3);
	ck_assert_uint_eq(map.root.replicas[0].id, 5);
	ck_assert_uint_eq(cluster_map_find_bucket(&map, CLUSTER_BUCKETS - 1)->replicas[0].id, 5);
	ck_assert_uint_eq(map_round_trip(), 1);
}
END_TEST

START_TEST(new_map_is_placed)
{
	map_found(VERSION);
	ck_assert_uint_eq(map_round_trip(), 2);
	ck_assert_int_eq(map.root.replicas[0].state, CLUSTER_REPLICA_READY);
	ck_assert_int_eq(map.shards[0].replicas[0].state, CLUSTER_REPLICA_READY);
	ck_assert_int_eq(node_join(VERSION), CLUSTER_OK);
	ck_assert_uint_eq(map.shards[0].count, 1);
	ck_assert_int_eq(node_join(VERSION - 1), CLUSTER_OLD_VERSION);
}
END_TEST

/* A journal of release 0.2.0 must give the same map again. */
START_TEST(version_1_lists_joiners_until_the_first_step)
{
	map_found(VERSION);
	map.placed = false;
	for (unsigned count = 2; count <= CLUSTER_REPLICAS_MAX; count++) {
		ck_assert_int_eq(node_join(VERSION), CLUSTER_OK);
		ck_assert_uint_eq(map.root.count, count);
		ck_assert_uint_eq(map.shards[0].replicas[count - 1].id, map.index);
	}
	ck_assert_int_eq(node_join(VERSION), CLUSTER_UPGRADING);
	ck_assert_uint_eq(map_round_trip(), 1);
	ck_assert_int_eq(step(CLUSTER_STEP_READY, CLUSTER_FIRST_GROUP, 0, 0), CLUSTER_OK);
	ck_assert_uint_eq(map_round_trip(), 2);
	ck_assert_int_eq(node_join(VERSION), CLUSTER_OK);
	ck_assert_uint_eq(map.root.count, CLUSTER_REPLICAS_MAX);
}
END_TEST

static enum cluster_result version_command(enum cluster_command_type type, unsigned node, unsigned version)
{
	struct cluster_command command = { .type = type, .node = map.nodes[node] };

	command.node.version = (uint16_t)version;
	return apply(command);
}

START_TEST(oldest_version_is_active_and_gets_recorded)
{
	struct cluster_command finish;

	map_found(VERSION);
	ck_assert_int_eq(node_join(CLUSTER_VERSION_LATEST), CLUSTER_OK);
	ck_assert_uint_eq(cluster_map_active_version(&map), CLUSTER_VERSION_OLDEST);
	ck_assert(!cluster_map_finish_oldest(&map, &finish));

	ck_assert_int_eq(version_command(CLUSTER_UPDATE, 0, CLUSTER_VERSION_OLDEST), CLUSTER_OK);
	ck_assert_uint_eq(map_round_trip(), 2);
	ck_assert(cluster_map_finish_oldest(&map, &finish));
	ck_assert_int_eq(apply(finish), CLUSTER_OK);
	ck_assert_uint_eq(map.finished, CLUSTER_VERSION_OLDEST);
	ck_assert_uint_eq(map_round_trip(), 5);
	ck_assert(!cluster_map_finish_oldest(&map, &finish));
	ck_assert_int_eq(version_command(CLUSTER_UPDATE, 1, CLUSTER_VERSION_OLDEST), CLUSTER_OK);
	ck_assert_int_eq(version_command(CLUSTER_UPDATE, 1, CLUSTER_VERSION_OLDEST - 1), CLUSTER_OLD_VERSION);
}
END_TEST

START_TEST(earlier_finish_lasts_until_the_next)
{
	const struct cluster_command finish = { .type = CLUSTER_FINISH, .node.version = CLUSTER_VERSION_LATEST };
	const unsigned previous = CLUSTER_VERSION_LATEST - 1;

	map_found(previous);
	ck_assert_int_eq(version_command(CLUSTER_FINISH, 0, previous), CLUSTER_OK);
	ck_assert_int_eq(node_join(CLUSTER_VERSION_LATEST), CLUSTER_OK);
	ck_assert_int_eq(apply(finish), CLUSTER_UPGRADING);

	ck_assert_int_eq(version_command(CLUSTER_UPDATE, 0, CLUSTER_VERSION_LATEST), CLUSTER_OK);
	ck_assert_uint_eq(cluster_map_active_version(&map), previous);
	ck_assert_int_eq(version_command(CLUSTER_UPDATE, 0, previous - 1), CLUSTER_OLD_VERSION);
	ck_assert_int_eq(version_command(CLUSTER_UPDATE, 0, previous), CLUSTER_OK);
	ck_assert_int_eq(version_command(CLUSTER_UPDATE, 0, CLUSTER_VERSION_LATEST), CLUSTER_OK);

	ck_assert_int_eq(apply(finish), CLUSTER_OK);
	ck_assert_uint_eq(cluster_map_active_version(&map), CLUSTER_VERSION_LATEST);
	ck_assert_int_eq(version_command(CLUSTER_UPDATE, 0, previous), CLUSTER_OLD_VERSION);
}
END_TEST

START_TEST(finish_of_a_later_release_is_unreadable)
{
	struct cluster_command command = { .type = CLUSTER_FINISH, .node.version = CLUSTER_VERSION_LATEST + _i };
	struct keel_buffer data = { 0 };
	struct cluster_map decoded;

	map_found(command.node.version);
	map.finished = command.node.version;
	ck_assert_int_eq(cluster_command_encode(&command, &data), 0);
	ck_assert_int_eq(cluster_command_decode(&command, data.data, data.len), !_i);
	keel_buffer_clear(&data);
	ck_assert_int_eq(cluster_map_encode(&map, &data), 0);
	ck_assert_int_eq(cluster_map_decode(&decoded, data.data, data.len), !_i);
	cluster_map_free(&decoded);
	keel_buffer_free(&data);
}
END_TEST

START_TEST(reserved_command_is_refused)
{
	struct cluster_command command = { .type = CLUSTER_LEAVE };
	struct keel_buffer data = { 0 };

	ck_assert_int_eq(cluster_command_encode(&command, &data), 0);
	ck_assert(cluster_command_decode(&command, data.data, data.len));
	data.data[2] = 5;
	ck_assert(!cluster_command_decode(&command, data.data, data.len));
	keel_buffer_free(&data);
}
END_TEST

/* Five nodes; shard 2 has buckets 0 to 99 on nodes 0, 1 and 2, shard 3 the rest on nodes 0, 1 and 3. */
static void shards_make(void)
{
	map_found(VERSION);
	for (unsigned i = 1; i < NODES; i++) {
		ck_assert(!node_join(VERSION) && !step(CLUSTER_STEP_ADD, 1, i, 0));
		ck_assert(!step(CLUSTER_STEP_READY, 1, i, 0));
		ck_assert(i > 2 || !step(CLUSTER_STEP_ADD, 2, i, 0));
		ck_assert(i > 2 || !step(CLUSTER_STEP_READY, 2, i, 0));
	}
	ck_assert_int_eq(step(CLUSTER_STEP_SPLIT, 2, 0, 0), CLUSTER_BAD_STEP);
	ck_assert_int_eq(step(CLUSTER_STEP_SPLIT, 2, 0, 100), CLUSTER_OK);
	ck_assert_int_eq(step(CLUSTER_STEP_ADD, 2, 3, 0), CLUSTER_BAD_STEP);
	map_round_trip();
	ck_assert(!step(CLUSTER_STEP_SPLIT_END, 2, 0, 0) && !step(CLUSTER_STEP_ADD, 3, 3, 0));
	ck_assert_int_eq(step(CLUSTER_STEP_SPLIT, 3, 0, 200), CLUSTER_BAD_STEP);
	ck_assert_int_eq(step(CLUSTER_STEP_DROP, 3, 2, 0), CLUSTER_BAD_STEP);
	ck_assert(!step(CLUSTER_STEP_READY, 3, 3, 0) && !step(CLUSTER_STEP_RETIRE, 3, 2, 0));
	ck_assert(!step(CLUSTER_STEP_DROP, 3, 2, 0));
}

START_TEST(steps_keep_the_map_sound)
{
	struct cluster_command both = { .type = CLUSTER_STEPS, .step_count = 2 };
	uint64_t old;

	shards_make();
	ck_assert_uint_eq(cluster_map_find_bucket(&map, 99)->group, 2);
	ck_assert_uint_eq(cluster_map_find_bucket(&map, 100)->group, 3);
	old = cluster_shard_find_node(&map.shards[0], map.nodes[2].id)->id;
	ck_assert(!step(CLUSTER_STEP_ADD, 3, 2, 0));
	ck_assert_uint_ne(cluster_shard_find_node(&map.shards[1], map.nodes[2].id)->id, old);

	ck_assert(!step(CLUSTER_STEP_RETIRE, 2, 0, 0));
	both.steps[0] = (struct cluster_step){ CLUSTER_STEP_RETIRE, 0, 2, map.nodes[1].id };
	both.steps[1] = (struct cluster_step){ CLUSTER_STEP_RETIRE, 0, 2, map.nodes[2].id };
	ck_assert_int_eq(apply(both), CLUSTER_OUTDATED);
	both.planned = map.index;
	ck_assert_int_eq(apply(both), CLUSTER_BAD_STEP);
	ck_assert_int_eq(map.shards[0].replicas[1].state, CLUSTER_REPLICA_READY);

	ck_assert(!apply((struct cluster_command){ .type = CLUSTER_LEAVE, .node.id = map.nodes[4].id }));
	ck_assert_int_eq(step(CLUSTER_STEP_FORGET, 0, 4, 0), CLUSTER_BAD_STEP);
	ck_assert(!step(CLUSTER_STEP_RETIRE, 1, 4, 0) && !step(CLUSTER_STEP_DROP, 1, 4, 0));
	ck_assert_int_eq(step(CLUSTER_STEP_FORGET, 0, 4, 0), CLUSTER_OK);
	ck_assert_uint_eq(map_round_trip(), 2);
}
END_TEST

static const struct {
	unsigned down; /* bit i: node i */
	const char *summary;
} verdicts[] = {
	{ 0x00, "healthy: 5 of 5 nodes up; survives 1 more failure" },
	{ 0x04, "degraded: 4 of 5 nodes up; survives 0 more failures; n2 is down" },
	{ 0x10, "degraded: 4 of 5 nodes up; survives 1 more failure; n4 is down" },
	{ 0x06, "degraded: 3 of 5 nodes up; survives 0 more failures; no majority in 1 of 2 shards" },
	{ 0x01, "unavailable: 4 of 5 nodes up; survives 0 more failures; no leader" },
};

START_TEST(verdict_names_the_worst_trouble)
{
	struct cluster_sighting sightings[NODES];
	struct cluster_node_health nodes[NODES];
	struct cluster_report reports[NODES];
	struct cluster_row rows[NODES][2];
	struct cluster_health health;

	shards_make();
	for (unsigned i = 0; i < NODES; i++) {
		reports[i] = (struct cluster_report){ .rows = rows[i] };
		sightings[i] = (struct cluster_sighting){ .up = !(verdicts[_i].down >> i & 1), .report = &reports[i] };
		for (unsigned j = 0; j < map.shard_count; j++) {
			const struct cluster_replica *replica =
				cluster_shard_find_node(&map.shards[j], map.nodes[i].id);

			if (replica)
				rows[i][reports[i].count++] =
					(struct cluster_row){ map.shards[j].group, replica->id,
							      CLUSTER_ROW_VOTER | (i ? 0 : CLUSTER_ROW_LEADER) };
		}
	}
	cluster_health_assess(&health, nodes, &(struct cluster_view){ &map, sightings, 3 });
	ck_assert_str_eq(health.summary, verdicts[_i].summary);
	ck_assert_uint_eq(nodes[1].replicas, 2);
}
END_TEST

static enum cluster_result token_issue(unsigned node, uint8_t digest)
{
	return apply((struct cluster_command){
		.type = CLUSTER_TOKEN, .token = { { digest }, .expires = 1 }, .node.id = map.nodes[node].id });
}

/* In an old journal, the map stays as its oldest node has made it. */
START_TEST(tokens_have_issuers_once_all_nodes_know_them)
{
	map_found(_i ? VERSION_TOKENS : VERSION);
	ck_assert_int_eq(node_join(VERSION_TOKENS), CLUSTER_OK);
	ck_assert_int_eq(token_issue(0, 1), CLUSTER_OK);
	ck_assert_int_eq(token_issue(1, 2), CLUSTER_OK);
	ck_assert_uint_eq(map_round_trip(), _i ? 3 : 2);
	ck_assert_int_eq(apply((struct cluster_command){ .type = CLUSTER_LEAVE, .node.id = map.nodes[1].id }),
			 CLUSTER_OK);
	ck_assert_uint_eq(map.token_count, _i ? 1 : 2);
	ck_assert_uint_eq(map.tokens[0].digest[0], 1);
	ck_assert_int_eq(token_issue(1, 3), _i ? CLUSTER_NO_NODE : CLUSTER_OK);
}
END_TEST

START_TEST(revoked_token_is_gone)
{
	const struct cluster_command revoke = { .type = CLUSTER_REVOKE, .token.digest = { 1 } };
	struct keel_buffer data = { 0 };
	struct cluster_command decoded;

	map_found(VERSION_TOKENS);
	ck_assert_int_eq(token_issue(0, 1), CLUSTER_OK);
	ck_assert_int_eq(cluster_command_encode(&revoke, &data), 0);
	ck_assert(cluster_command_decode(&decoded, data.data, data.len));
	ck_assert_int_eq(apply(decoded), CLUSTER_OK);
	ck_assert_int_eq(apply(decoded), CLUSTER_BAD_TOKEN);
	ck_assert_uint_eq(map_round_trip(), 2);
	data.data[0] = 2;
	ck_assert(!cluster_command_decode(&decoded, data.data, data.len));
	keel_buffer_free(&data);
}
END_TEST

/* Applies the command as a peer would receive it. A NULL value deletes. */
static enum cluster_result record_set(const char *key, const char *value, size_t len, uint64_t planned)
{
	struct cluster_command command = { .type = value ? CLUSTER_PUT : CLUSTER_DELETE, .planned = planned };
	struct keel_buffer data = { 0 };
	struct cluster_command decoded;

	snprintf(command.key, sizeof(command.key), "%s", key);
	command.value_len = len;
	if (value)
		memcpy(command.value, value, len);
	ck_assert_int_eq(cluster_command_encode(&command, &data), 0);
	ck_assert(!cluster_command_decode(&decoded, data.data, data.len - 1));
	ck_assert(cluster_command_decode(&decoded, data.data, data.len));
	keel_buffer_free(&data);
	return apply(decoded);
}

START_TEST(records_are_kept_by_key)
{
	map_found(CLUSTER_VERSION_LATEST);
	ck_assert_int_eq(record_set("b", "x\0y", 3, 0), CLUSTER_OK);
	ck_assert_int_eq(record_set("a", "", 0, 0), CLUSTER_OK);
	ck_assert_int_eq(record_set("a", "late", 4, map.index - 1), CLUSTER_OUTDATED);
	ck_assert_int_eq(record_set("a", "new", 3, map.index), CLUSTER_OK);
	ck_assert_int_eq(record_set("a b", "", 0, 0), CLUSTER_BAD_RECORD);
	ck_assert_int_eq(token_issue(0, 1), CLUSTER_OK);
	ck_assert_int_eq(step(CLUSTER_STEP_LEAD, CLUSTER_FIRST_GROUP, 0, 0), CLUSTER_OK);
	ck_assert_uint_eq(map_round_trip(), 4);
	ck_assert_str_eq(cluster_records_find(&map.records, "a")->value, "new");
	ck_assert_mem_eq(cluster_records_find(&map.records, "b")->value, "x\0y", 3);
	ck_assert_int_eq(record_set("a", NULL, 0, 0), CLUSTER_OK);
	ck_assert_int_eq(record_set("a", NULL, 0, 0), CLUSTER_OK);
	ck_assert_ptr_nonnull(cluster_records_find(&map.records, "b"));
	ck_assert_int_eq(record_set("b", NULL, 0, 0), CLUSTER_OK);
	ck_assert_uint_eq(map_round_trip(), 3);
}
END_TEST

START_TEST(records_are_bounded)
{
	static const char value[CLUSTER_VALUE_MAX];
	char key[] = "a";

	map_found(CLUSTER_VERSION_LATEST);
	for (; *key < 'a' + CLUSTER_RECORDS_BYTES_MAX / (CLUSTER_KEY_SIZE + CLUSTER_VALUE_MAX); ++*key)
		ck_assert_int_eq(record_set(key, value, sizeof(value), 0), CLUSTER_OK);
	ck_assert_int_eq(record_set(key, value, sizeof(value), 0), CLUSTER_RECORDS);
	ck_assert_int_eq(record_set("a", value, sizeof(value), 0), CLUSTER_OK);
}
END_TEST

START_TEST(new_ca_drops_tokens_and_waits_for_leaving_nodes)
{
	const struct cluster_command rotate = { .type = CLUSTER_AUTHORITY, .value = "pem", .value_len = 3 };

	map_found(CLUSTER_VERSION_LATEST);
	ck_assert_int_eq(node_join(CLUSTER_VERSION_LATEST), CLUSTER_OK);
	ck_assert_int_eq(token_issue(0, 1), CLUSTER_OK);
	ck_assert_int_eq(apply((struct cluster_command){ .type = CLUSTER_LEAVE, .node.id = map.nodes[1].id }),
			 CLUSTER_OK);
	ck_assert_int_eq(apply(rotate), CLUSTER_LEAVING);
	ck_assert_uint_eq(map.token_count, 1);
	ck_assert_uint_eq(map.records.count, 0);
	ck_assert_int_eq(step(CLUSTER_STEP_FORGET, 0, 1, 0), CLUSTER_OK);
	ck_assert_int_eq(apply(rotate), CLUSTER_OK);
	ck_assert_uint_eq(map.token_count, 0);
	ck_assert_str_eq(cluster_records_find(&map.records, CLUSTER_KEY_AUTHORITY)->value, "pem");
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("cluster_map");
	TCase *tc = tcase_create("map");
	SRunner *runner;
	int failed;

	tcase_add_checked_fixture(tc, NULL, map_drop);
	tcase_add_test(tc, version_1_implies_its_placement);
	tcase_add_test(tc, new_map_is_placed);
	tcase_add_test(tc, version_1_lists_joiners_until_the_first_step);
	tcase_add_test(tc, oldest_version_is_active_and_gets_recorded);
	tcase_add_test(tc, earlier_finish_lasts_until_the_next);
	tcase_add_loop_test(tc, finish_of_a_later_release_is_unreadable, 0, 2);
	tcase_add_test(tc, reserved_command_is_refused);
	tcase_add_test(tc, steps_keep_the_map_sound);
	tcase_add_loop_test(tc, verdict_names_the_worst_trouble, 0, sizeof(verdicts) / sizeof(verdicts[0]));
	tcase_add_loop_test(tc, tokens_have_issuers_once_all_nodes_know_them, 0, 2);
	tcase_add_test(tc, revoked_token_is_gone);
	tcase_add_test(tc, records_are_kept_by_key);
	tcase_add_test(tc, records_are_bounded);
	tcase_add_test(tc, new_ca_drops_tokens_and_waits_for_leaving_nodes);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
