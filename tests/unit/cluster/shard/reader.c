// SPDX-License-Identifier: GPL-2.0-or-later
/* The answers that a follower must not take for the confirmation of its read. */
#include <endian.h>

#include "porcupined/cluster/shard/shard.h"
#include "tests/sim/disk.h"
#include "tests/unit/keel/suite.h"

enum { GROUP = 1, SELF = 1, LEADER = 2, SUCCESSOR = 3, TERM = 5, FIRST = REPLICA_BOOTSTRAP_INDEX + 1 };

static struct sim_disk disk;
static struct journal *journal;
static struct shard *shard;
static struct shard_request request;
static struct shard_message question; /* the last one to the leader */
static unsigned confirmed;

static void request_end(void *context, struct shard_request *own, int error)
{
	confirmed += !error;
}

static void message_drop(void *context, const struct replica_message *message)
{
}

static void question_keep(void *context, const struct shard_message *message)
{
	if (message->type == SHARD_READ && message->to == LEADER)
		question = *message;
}

static void shard_settle(void)
{
	ck_assert_int_eq(journal_commit(journal), 0);
	ck_assert_int_eq(shard_poll(shard, 0), 0);
}

static void member_start(void)
{
	static const struct shard_ops ops = { .end = request_end, .send = message_drop, .forward = question_keep };
	const struct shard_options options = { journal, GROUP, &ops, .heartbeat_ms = 50, .election_ms = 300 };
	char error[REPLICA_ERROR_SIZE];

	shard_stop(shard);
	ck_assert_int_eq(shard_start(&shard, &options, 0, error), 0);
	question = (struct shard_message){ 0 };
}

/* The leader sends the first entry of its term, and no commit index. */
static void entry_receive(void)
{
	const struct journal_state *state = journal_group_state(journal_group_find(journal, GROUP));
	const struct replica_entry entry = { .term = TERM, .type = REPLICA_ENTRY_BARRIER };
	struct replica_message message = { REPLICA_APPEND, GROUP, LEADER, SELF, TERM };

	message.append = (struct replica_append){ state->snapshot_index, state->snapshot_term, 0, &entry, 1 };
	ck_assert_int_eq(shard_receive(shard, &message, 0), 0);
}

static void read_submit(void)
{
	request = (struct shard_request){ .deadline = 1000, .read = true };
	shard_submit(shard, &request);
	ck_assert_int_eq(shard_poll(shard, 0), 0);
}

/* A leader says that it has committed the first entry. With the follower itself, that is a majority. */
static void claim_receive(const struct shard_message *asked, uint64_t from, uint64_t term)
{
	const uint64_t fields[] = { htole64(FIRST), htole64(SELF), htole64(LEADER), htole64(SUCCESSOR) };
	const struct shard_message answer = { SHARD_READ_RESULT, GROUP,         from,   SELF,          term,
					      asked->session,    asked->offset, fields, sizeof(fields) };

	ck_assert_int_eq(shard_receive_forward(shard, &answer, 0), 0);
	shard_settle();
}

static void setup(void)
{
	const struct replica_configuration founders = {
		.count = 3, .members = { { SELF, true }, { LEADER, true }, { SUCCESSOR, true } }
	};
	const struct journal_options options = { .disk = &disk.disk, .create_id = 1, .segment_bytes = 4096 };
	char error[JOURNAL_ERROR_SIZE];

	sim_disk_init(&disk, 1);
	ck_assert_int_eq(journal_open(&journal, &options, error), 0);
	ck_assert(!replica_create(journal, GROUP, SELF, &founders) && !journal_commit(journal));
	member_start();
	entry_receive();
	shard_settle();
	read_submit();
	ck_assert_uint_eq(question.offset, 1);
}

static void teardown(void)
{
	shard_stop(shard);
	journal_close(journal);
	sim_disk_erase(&disk);
}

START_TEST(an_answer_from_before_a_restart_does_not_count)
{
	const struct shard_message before = question;

	member_start();
	entry_receive();
	shard_settle();
	read_submit();
	ck_assert_uint_eq(question.offset, before.offset);
	claim_receive(&before, LEADER, TERM);
	ck_assert_uint_eq(confirmed, 0);
	claim_receive(&question, LEADER, TERM);
	ck_assert_uint_eq(confirmed, 1);
}
END_TEST

START_TEST(no_round_starts_in_a_session_that_a_crash_could_repeat)
{
	member_start();
	entry_receive();
	read_submit();
	ck_assert_uint_eq(question.offset, 0);
	shard_settle();
	ck_assert_uint_eq(question.offset, 1);
}
END_TEST

START_TEST(an_answer_counts_for_no_later_round)
{
	const struct shard_message before = question;
	struct shard_message unasked = question;

	unasked.offset++;
	claim_receive(&unasked, LEADER, TERM);
	ck_assert_uint_eq(confirmed, 0);
	claim_receive(&before, LEADER, TERM);
	ck_assert_uint_eq(confirmed, 1);
	read_submit();
	claim_receive(&before, LEADER, TERM);
	ck_assert_uint_eq(confirmed, 1);
	claim_receive(&question, LEADER, TERM);
	ck_assert_uint_eq(confirmed, 2);
}
END_TEST

/* The successor has committed an entry of its own at that index. */
START_TEST(a_read_index_commits_no_entry_of_another_term)
{
	struct replica_status status;

	claim_receive(&question, SUCCESSOR, TERM + 1);
	shard_status(shard, &status);
	ck_assert_uint_lt(status.commit, FIRST);
	ck_assert_uint_eq(confirmed, 0);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("reader");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, an_answer_from_before_a_restart_does_not_count);
	tcase_add_test(tc, no_round_starts_in_a_session_that_a_crash_could_repeat);
	tcase_add_test(tc, an_answer_counts_for_no_later_round);
	tcase_add_test(tc, a_read_index_commits_no_entry_of_another_term);
	return suite_run("shard_reader", tc);
}
