// SPDX-License-Identifier: GPL-2.0-or-later
/* The round of reads that a set of answers confirms. */
#include "porcupined/cluster/shard/quorum.h"

#include "tests/unit/keel/suite.h"

enum { LEADER = 1, TERM = 5, ROUND = 20 };

static const struct shard_claim claim = { { LEADER, ROUND, TERM }, 100, 5, { 1, 2, 3, 4, 5 } };

static const struct {
	struct shard_witness self, answers[2];
	uint64_t confirmed;
} cases[] = {
	{ { 2, ROUND, TERM }, { { 3, ROUND, TERM } }, ROUND },
	{ { 2, ROUND, TERM }, { { 3, ROUND, TERM - 1 } }, ROUND },
	{ { 2, ROUND, TERM }, { { 3, ROUND - 1, TERM } }, ROUND - 1 },
	{ { 2, ROUND + 1, TERM }, { { 3, ROUND + 1, TERM }, { 4, ROUND + 1, TERM } }, ROUND },
	{ { 2, ROUND, TERM }, { { 3, ROUND, TERM }, { 3, ROUND - 1, TERM } }, ROUND },
	{ { 2, ROUND, TERM }, { { 3, ROUND, TERM + 1 } }, 0 },
	{ { 2, ROUND, TERM + 1 }, { { 3, ROUND, TERM } }, 0 },
	{ { 2, ROUND, TERM }, { { LEADER, ROUND, TERM } }, 0 },
	/* Member 6 has been removed, or is a standby. */
	{ { 2, ROUND, TERM }, { { 6, ROUND, TERM } }, 0 },
	{ { 6, ROUND, TERM }, { { 3, ROUND, TERM } }, 0 },
	{ { 6, ROUND, TERM }, { { 3, ROUND, TERM }, { 4, ROUND, TERM } }, ROUND },
	{ { LEADER, ROUND, TERM }, { { 3, ROUND, TERM }, { 3, ROUND, TERM } }, 0 },
};

START_TEST(only_the_leaders_voters_count)
{
	struct shard_quorum quorum = { 0 };

	for (size_t i = 0; i < 2 && cases[_i].answers[i].id; i++)
		shard_quorum_witness(&quorum, &cases[_i].answers[i]);
	ck_assert_uint_eq(shard_quorum_round(&quorum, &cases[_i].self), 0);
	shard_quorum_claim(&quorum, &claim);
	ck_assert_uint_eq(shard_quorum_round(&quorum, &cases[_i].self), cases[_i].confirmed);
}
END_TEST

START_TEST(former_members_make_room)
{
	struct shard_quorum quorum = { 0 };

	for (uint64_t round = 1; round <= REPLICA_MEMBERS_MAX; round++)
		shard_quorum_witness(&quorum, &(struct shard_witness){ 100 + round, round, TERM });
	shard_quorum_claim(&quorum, &claim);
	for (uint64_t id = 2; id <= 3; id++)
		shard_quorum_witness(&quorum, &(struct shard_witness){ id, ROUND, TERM });
	ck_assert_uint_eq(shard_quorum_round(&quorum, &claim.leader), ROUND);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("quorum");

	tcase_add_loop_test(tc, only_the_leaders_voters_count, 0, sizeof(cases) / sizeof(cases[0]));
	tcase_add_test(tc, former_members_make_room);
	return suite_run("shard_quorum", tc);
}
