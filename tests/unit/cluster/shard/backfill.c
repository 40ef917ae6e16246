// SPDX-License-Identifier: GPL-2.0-or-later
/* A follower takes the entries that its leader has dropped from a donor. */
#include <errno.h>

#include "porcupined/cluster/shard/backfill.h"
#include "tests/sim/disk.h"
#include "tests/unit/keel/suite.h"

/* The follower has the entries up to OWN, of term 2. The leader's log has another term after SHARED. */
enum { GROUP = 1, SELF = 1, LEADER = 2, DONOR = 3, TERM = 3 };
enum { BASE = REPLICA_BOOTSTRAP_INDEX, SHARED = BASE + 2, OWN = BASE + 4, END = 600, NOW = 200 };

static const struct replica_configuration voters = { .index = BASE,
						     .count = 3,
						     .members = { { SELF, true }, { LEADER, true }, { DONOR, true } } };

static struct sim_disk disk;
static struct journal *journal;
static struct shard *shard;
static struct outline donor;
static struct shard_backfill backfill;
static struct replica_message answer;

static void fetch_ignore(void *context, uint64_t leader)
{
}

static void answer_keep(void *context, const struct replica_message *message)
{
	answer = *message;
}

static void shard_settle(void)
{
	ck_assert_int_eq(journal_commit(journal), 0);
	ck_assert_int_eq(shard_poll(shard, 0), 0);
}

static void append_receive(uint64_t from, uint64_t term, struct replica_append append)
{
	const struct replica_message message = { REPLICA_APPEND, GROUP, from, SELF, term, .append = append };

	ck_assert_int_eq(shard_receive(shard, &message, 0), 0);
	shard_settle();
}

/* The donor has the entries first..last, which have the term 'later' after SHARED. */
static void donor_set(uint64_t first, uint64_t last, uint64_t later)
{
	outline_free(&donor);
	donor = (struct outline){ 0 };
	for (uint64_t index = first; index <= last; index++)
		outline_entry_add(&donor, &(struct replica_position){ index, index <= SHARED ? 2 : later },
				  index <= SHARED + 1 ? 2 : later);
}

static int entries_append(uint64_t last)
{
	struct keel_buffer entries = { 0 };
	int err;

	for (uint64_t index = backfill.last.index + 1; index <= last; index++) {
		keel_buffer_le64(&entries, index);
		keel_buffer_le64(&entries, TERM);
		keel_buffer_putc(&entries, REPLICA_ENTRY_BARRIER);
		keel_buffer_le32(&entries, 0);
	}
	err = shard_backfill_append(shard, &backfill, entries.data, entries.len, NOW);
	keel_buffer_free(&entries);
	return err;
}

static void setup(void)
{
	static const struct shard_ops ops = { .fetch = fetch_ignore, .send = answer_keep };
	const struct replica_message snapshot = {
		REPLICA_SNAPSHOT, GROUP, LEADER, SELF, TERM, .snapshot = { END, TERM, voters }
	};
	const struct journal_options journal_options = { .disk = &disk.disk, .create_id = 1 };
	struct shard_options options = { .group = GROUP, .ops = &ops, .heartbeat_ms = 50, .election_ms = 300 };
	struct replica_entry entries[OWN - BASE];
	char error[REPLICA_ERROR_SIZE];

	sim_disk_init(&disk, 1);
	ck_assert_int_eq(journal_open(&journal, &journal_options, error), 0);
	ck_assert(!replica_create(journal, GROUP, SELF, &voters) && !journal_commit(journal));
	options.journal = journal;
	ck_assert_int_eq(shard_start(&shard, &options, 0, error), 0);
	for (unsigned i = 0; i < OWN - BASE; i++)
		entries[i] = (struct replica_entry){ .term = 2, .type = REPLICA_ENTRY_BARRIER };
	append_receive(DONOR, 2, (struct replica_append){ BASE, 1, BASE, entries, OWN - BASE });
	append_receive(LEADER, TERM, (struct replica_append){ END, TERM, END });
	ck_assert_int_eq(shard_receive(shard, &snapshot, 0), 0);
	donor_set(SHARED + 1, END + 5, TERM);
	ck_assert(shard_backfill_plan(shard, &donor, SHARED, &backfill));
}

static void teardown(void)
{
	outline_free(&donor);
	shard_stop(shard);
	journal_close(journal);
	sim_disk_erase(&disk);
}

START_TEST(entries_replace_an_uncommitted_tail)
{
	const struct outline_span next = shard_backfill_next(&backfill, &donor);

	ck_assert(next.first == SHARED + 1 && next.last == END && next.term == TERM);
	ck_assert_int_eq(entries_append(END), 0);
	shard_settle();
	ck_assert(answer.to == LEADER && !answer.append_result.rejected && answer.append_result.last_index == END);
}
END_TEST

START_TEST(donor_needs_the_log_of_the_leader)
{
	donor_set(SHARED + 1, END + 5, 2);
	ck_assert(!shard_backfill_plan(shard, &donor, 0, &backfill));
	donor_set(SHARED + 2, END + 5, TERM);
	ck_assert(!shard_backfill_plan(shard, &donor, 0, &backfill));
	donor_set(SHARED + 1, END, TERM);
	ck_assert(shard_backfill_plan(shard, &donor, 0, &backfill));
	donor.rejoining = true;
	ck_assert(!shard_backfill_plan(shard, &donor, 0, &backfill));
}
END_TEST

START_TEST(applied_entries_are_not_replaced)
{
	ck_assert(!shard_backfill_plan(shard, &donor, SHARED + 1, &backfill));
}
END_TEST

START_TEST(entries_after_the_snapshot_are_refused)
{
	ck_assert_int_eq(entries_append(END + 1), -EBADMSG);
}
END_TEST

START_TEST(entries_do_not_delay_an_election)
{
	const uint64_t deadline = shard_deadline(shard);

	ck_assert_int_eq(entries_append(OWN), 0);
	ck_assert_uint_eq(shard_deadline(shard), deadline);
}
END_TEST

START_TEST(entries_do_not_end_an_election)
{
	struct replica_status status;

	ck_assert_int_eq(shard_poll(shard, shard_deadline(shard)), 0);
	ck_assert_int_eq(entries_append(OWN), -ESTALE);
	shard_status(shard, &status);
	ck_assert_int_eq(status.role, REPLICA_CANDIDATE);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("backfill");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, entries_replace_an_uncommitted_tail);
	tcase_add_test(tc, donor_needs_the_log_of_the_leader);
	tcase_add_test(tc, applied_entries_are_not_replaced);
	tcase_add_test(tc, entries_after_the_snapshot_are_refused);
	tcase_add_test(tc, entries_do_not_delay_an_election);
	tcase_add_test(tc, entries_do_not_end_an_election);
	return suite_run("shard_backfill", tc);
}
