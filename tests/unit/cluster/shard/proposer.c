// SPDX-License-Identifier: GPL-2.0-or-later
/* A shard's large requests: their deadlines, the work that they cause in one poll, and the memory that they leave. */
#include <errno.h>

#include "porcupined/cluster/raft/driver.h"
#include "porcupined/cluster/shard/state.h"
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

static size_t applied_bytes;

static int command_apply(void *context, uint64_t index, const void *command, size_t len, struct shard_request *own)
{
	for (size_t i = 0; i < len; i += 4099)
		ck_assert_uint_eq(((const uint8_t *)command)[i], i % 251);
	applied_bytes += len;
	return 0;
}

static void request_abandoned(void *context, struct shard_request *request, int error)
{
	ck_assert_int_eq(error, -ETIMEDOUT);
	ended++;
}

enum { TEXT_SIZE = 12 << 20 };

static uint8_t text[TEXT_SIZE];
static struct sim_disk leader_disk;

static struct shard *leader_start(void)
{
	static const struct shard_ops ops = { .apply = command_apply, .end = request_abandoned };
	struct shard_options options = { .group = GROUP, .ops = &ops, .heartbeat_ms = 50, .election_ms = 300 };
	const struct journal_options journal = { .disk = &leader_disk.disk, .create_id = 1, .segment_bytes = 1 << 20 };
	char error[JOURNAL_ERROR_SIZE + REPLICA_ERROR_SIZE];
	struct shard *shard;

	for (size_t i = 0; i < TEXT_SIZE; i++)
		text[i] = i % 251;
	sim_disk_init(&leader_disk, 1);
	ck_assert(!journal_open(&options.journal, &journal, error));
	ck_assert(!shard_create(options.journal, GROUP, MEMBER, true) && !journal_commit(options.journal));
	ck_assert(!shard_start(&shard, &options, 0, error));
	return shard;
}

static void leader_poll(struct shard *shard)
{
	static uint64_t now;

	ck_assert(!journal_commit(shard->options.journal) && !shard_poll(shard, now += 10));
}

static void leader_stop(struct shard *shard)
{
	struct journal *journal = shard->options.journal;

	shard_stop(shard);
	journal_close(journal);
	sim_disk_erase(&leader_disk);
}

/* With _i, its caller gives it up half-way, and the next command must still be applied. */
START_TEST(a_large_command_is_copied_in_slices)
{
	enum { SMALL = 10, SLICE_MAX = 3 << 20 };
	struct shard_request large = { text, TEXT_SIZE, 100000 }, small = { text, SMALL, 100000 };
	struct shard *shard = leader_start();

	shard_submit(shard, &large);
	while (!shard_collected(shard))
		leader_poll(shard);
	ck_assert_uint_le(shard_collected(shard), SLICE_MAX);
	ck_assert_uint_eq(shard_deadline(shard), 0);
	if (_i)
		shard_abandon(shard);
	shard_submit(shard, &small);
	while (applied_bytes < TEXT_SIZE + SMALL)
		leader_poll(shard);
	ck_assert_uint_eq(ended, _i);
	leader_stop(shard);
}
END_TEST

START_TEST(a_trim_frees_only_empty_buffers)
{
	struct shard_request request = { text, TEXT_SIZE, 100000 };
	struct shard *shard = leader_start();
	size_t kept;

	shard_submit(shard, &request);
	for (unsigned polls = 0; applied_bytes < request.len; polls++) {
		ck_assert_uint_lt(polls, 1000);
		leader_poll(shard);
		shard_trim(shard);
	}
	kept = shard->proposer.stream.buffer.cap + shard->replica->scratch.cap;
	for (size_t i = 0; i < REPLICA_MEMBERS_MAX; i++)
		kept += shard->intake.inboxes[i].stream.buffer.cap;
	ck_assert_uint_eq(kept, 0);
	leader_stop(shard);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("proposer");

	tcase_add_test(tc, a_large_command_gets_more_time);
	tcase_add_loop_test(tc, a_large_command_is_copied_in_slices, 0, 2);
	tcase_add_test(tc, a_trim_frees_only_empty_buffers);
	return suite_run("shard_proposer", tc);
}
