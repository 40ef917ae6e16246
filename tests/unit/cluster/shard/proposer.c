// SPDX-License-Identifier: GPL-2.0-or-later
/* The deadlines of a shard's requests, on a member that never finds a leader. */
#include <errno.h>

#include "porcupined/cluster/shard/shard.h"
#include "tests/sim/disk.h"
#include "tests/unit/keel/suite.h"

enum { GROUP = 1, MEMBER = 1 };

static unsigned ended;

static void request_end(void *context, struct shard_request *request, int error)
{
	ck_assert_int_eq(error, -EAGAIN);
	ended++;
}

static unsigned ended_at(struct shard *shard, uint64_t now)
{
	ck_assert_int_eq(shard_poll(shard, now), 0);
	return ended;
}

START_TEST(a_large_command_gets_more_time)
{
	static const struct shard_ops ops = { .end = request_end };
	struct shard_options options = { .group = GROUP, .ops = &ops, .heartbeat_ms = 50, .election_ms = 300 };
	/* Without a leader, the commands are never read. */
	struct shard_request before = { "", 1, 100 }, large = { "", 16u << 20, 100 }, behind = { "", 1, 200 };
	struct shard_request later = { "", 1, 10200 }, huge = { "", 1u << 30, 10200 };
	char error[JOURNAL_ERROR_SIZE + REPLICA_ERROR_SIZE];
	struct sim_disk disk;
	const struct journal_options journal = { .disk = &disk.disk, .create_id = 1, .segment_bytes = 4096 };
	struct shard *shard;

	sim_disk_init(&disk, 1);
	ck_assert(!journal_open(&options.journal, &journal, error));
	ck_assert(!shard_create(options.journal, GROUP, MEMBER, false) && !journal_commit(options.journal));
	ck_assert(!shard_start(&shard, &options, 0, error));
	shard_submit(shard, &before);
	shard_submit(shard, &large);
	shard_submit(shard, &behind);
	ck_assert_uint_eq(ended_at(shard, 100), 1);
	ck_assert_uint_eq(ended_at(shard, 10099), 1);
	ck_assert_uint_eq(ended_at(shard, 10100), 3);
	shard_submit(shard, &later);
	shard_submit(shard, &huge);
	ck_assert_uint_eq(ended_at(shard, 10200), 4);
	ck_assert_uint_eq(ended_at(shard, 40200), 5);
	shard_stop(shard);
	journal_close(options.journal);
	sim_disk_erase(&disk);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("proposer");

	tcase_add_test(tc, a_large_command_gets_more_time);
	return suite_run("shard_proposer", tc);
}
