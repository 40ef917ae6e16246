// SPDX-License-Identifier: GPL-2.0-or-later
/* One replica with scripted messages: ordering against the journal, limits and local errors. See also tests/sim/. */
#include <check.h>
#include <errno.h>
#include <stdlib.h>

#include "porcupined/cluster/raft/replica.h"
#include "tests/sim/disk.h"

#define GROUP 7
#define SELF 1
#define PEER 2
#define BASE REPLICA_BOOTSTRAP_INDEX

static const struct replica_configuration alone = { 0, 1, { { SELF, true } } };
static const struct replica_configuration three = { BASE, 3, { { SELF, true }, { PEER, true }, { 3, true } } };

static struct sim_disk disk;
static struct journal *journal;
static struct replica *replica;
static char error[REPLICA_ERROR_SIZE];
static struct {
	uint64_t applied;
	int result; /* of apply() and install() */
	unsigned fetches;
	unsigned sent;
	struct replica_message last_sent;
} host;

static int host_install(void *context, uint64_t index)
{
	if (!host.result)
		host.applied = index;
	return host.result;
}

static int host_apply(void *context, uint64_t index, const struct replica_entry *entry)
{
	ck_assert(index == host.applied + 1);
	return host_install(context, index);
}

static void host_fetch(void *context, uint64_t leader)
{
	host.fetches++;
}

static void host_send(void *context, const struct replica_message *message)
{
	host.sent++;
	host.last_sent = *message;
}

static const struct replica_ops host_ops = { host_apply, host_fetch, host_install, host_send };

static void fixture_setup(void)
{
	struct journal_options options = { .disk = &disk.disk, .create_id = 1 };

	sim_disk_init(&disk, 1);
	memset(&host, 0, sizeof(host));
	ck_assert_int_eq(journal_open(&journal, &options, error), 0);
}

static void fixture_teardown(void)
{
	replica_stop(replica);
	replica = NULL;
	journal_close(journal);
	sim_disk_erase(&disk);
}

static int host_start(void)
{
	struct replica_options options = { journal, GROUP, &host_ops, NULL, host.applied };

	replica_stop(replica);
	return replica_start(&replica, &options, 0, error);
}

static void host_found(const struct replica_configuration *founders)
{
	host.applied = BASE;
	ck_assert_int_eq(replica_create(journal, GROUP, SELF, founders), 0);
	ck_assert_int_eq(host_start(), -EAGAIN);
	ck_assert_int_eq(journal_commit(journal), 0);
	ck_assert_int_eq(host_start(), 0);
}

static int host_commit(void)
{
	ck_assert_int_eq(journal_commit(journal), 0);
	return replica_poll(replica, 0);
}

/* Receives 'count' commands of the message's term. */
static int append_receive(uint64_t term, uint64_t previous_index, uint64_t previous_term, unsigned count,
			  uint64_t commit)
{
	struct replica_entry entries[8];
	struct replica_message message = {
		REPLICA_APPEND, GROUP, PEER,
		SELF,           term,  .append = { previous_index, previous_term, commit, entries, count }
	};

	for (unsigned i = 0; i < count; i++)
		entries[i] = (struct replica_entry){ term, "mail", 4, REPLICA_ENTRY_COMMAND };
	return replica_receive(replica, &message, 0);
}

static void stop_expect(const char *text)
{
	ck_assert_int_eq(replica_poll(replica, 0), -ESHUTDOWN);
	ck_assert_uint_eq(replica_deadline(replica), UINT64_MAX);
	ck_assert_msg(strstr(replica_error(replica), text), "%s", replica_error(replica));
}

START_TEST(vote_is_durable_before_it_is_sent)
{
	struct replica_message request = { REPLICA_VOTE, GROUP, PEER, SELF, 2, .vote = { BASE, 1 } };

	host_found(&three);
	ck_assert_int_eq(replica_receive(replica, &request, 0), 0);
	ck_assert_uint_eq(host.sent, 0);
	ck_assert_int_eq(host_commit(), 0);
	ck_assert(host.sent == 1 && host.last_sent.vote_result.granted);

	ck_assert_int_eq(host_start(), 0);
	request.from = 3;
	ck_assert_int_eq(replica_receive(replica, &request, 0), 0);
	ck_assert(host.sent == 2 && !host.last_sent.vote_result.granted);
}
END_TEST

START_TEST(truncated_entries_are_not_reported_as_durable)
{
	host_found(&three);
	ck_assert_int_eq(append_receive(2, BASE, 1, 3, BASE), 0);
	ck_assert(journal_commit_begin(journal));
	ck_assert_int_eq(append_receive(3, BASE, 1, 3, BASE + 3), 0);
	journal_commit_end(journal, journal_commit_write(journal));
	ck_assert_int_eq(replica_poll(replica, 0), 0);
	ck_assert_uint_eq(host.applied, BASE);
	ck_assert_int_eq(host_commit(), 0);
	ck_assert_uint_eq(host.applied, BASE + 3);
}
END_TEST

START_TEST(commit_index_does_not_fall)
{
	struct replica_status status;

	host_found(&three);
	ck_assert_int_eq(append_receive(2, BASE, 1, 4, BASE + 3), 0);
	ck_assert_int_eq(append_receive(2, BASE + 1, 2, 0, BASE + 4), 0);
	ck_assert_int_eq(host_commit(), 0);
	replica_status(replica, &status);
	ck_assert(status.commit == BASE + 3 && host.applied == BASE + 3);

	/* The library has forgotten that this entry is committed, and would replace it. */
	ck_assert_int_eq(append_receive(3, BASE + 2, 2, 1, BASE), -ESHUTDOWN);
	stop_expect("entry 5 conflicts with a committed entry");
}
END_TEST

START_TEST(late_pre_vote_result_does_not_raise_the_term)
{
	struct replica_message result = { REPLICA_VOTE_RESULT, GROUP, PEER, SELF, 2, .vote_result = { true, true } };
	struct replica_status status;

	host_found(&three);
	ck_assert_int_eq(replica_receive(replica, &result, 0), 0);
	replica_status(replica, &status);
	ck_assert_uint_eq(status.term, 1);
}
END_TEST

START_TEST(bad_messages_change_nothing)
{
	const struct replica_entry truncated = { 9, "\x01\x09\0\0\0\0\0\0", 8, REPLICA_ENTRY_CONFIGURATION };
	const struct replica_message messages[] = {
		{ REPLICA_APPEND, GROUP + 1, PEER, SELF, 9, .append = { BASE, 1 } },
		{ REPLICA_APPEND, GROUP, PEER, 3, 9, .append = { BASE, 1 } },
		{ REPLICA_APPEND, GROUP, PEER, SELF, 9, .append = { BASE, 1, BASE, &truncated, 1 } },
		{ REPLICA_APPEND, GROUP, PEER, SELF, 2, .append = { BASE, 1 } }, /* a second leader of this term */
		{ REPLICA_SNAPSHOT, GROUP, PEER, SELF, 9, .snapshot = { 20, 9, { BASE } } },
		{ REPLICA_VOTE, GROUP, PEER, SELF, UINT64_MAX, .vote = { BASE, 1, false, true } },
	};
	struct replica_status status;

	host_found(&alone);
	ck_assert_int_eq(host_commit(), 0);
	for (size_t i = 0; i < sizeof(messages) / sizeof(messages[0]); i++)
		ck_assert_int_eq(replica_receive(replica, &messages[i], 0), -EBADMSG);
	replica_status(replica, &status);
	ck_assert(status.role == REPLICA_LEADER && status.term == 2 && !host.sent && !journal_backlog(journal));
}
END_TEST

START_TEST(snapshot_is_fetched_once_and_installed_after_the_journal)
{
	struct replica_message message = { REPLICA_SNAPSHOT, GROUP, PEER, SELF, 2, .snapshot = { 20, 2, three } };

	host_found(&three);
	ck_assert_int_eq(replica_receive(replica, &message, 0) || replica_receive(replica, &message, 0), 0);
	ck_assert_uint_eq(host.fetches, 1);
	ck_assert_int_eq(replica_fetch_end(replica, NULL, 0), -ESTALE);
	ck_assert_int_eq(replica_receive(replica, &message, 0), 0);
	message.snapshot.index = 25;
	ck_assert_int_eq(replica_fetch_end(replica, &message, 0), 0);
	message.snapshot.index = 30;
	ck_assert_int_eq(replica_receive(replica, &message, 0), 0);
	ck_assert(host.fetches == 2 && host.applied == BASE && !host.sent);
	ck_assert_int_eq(host_commit(), 0);
	ck_assert(host.applied == 25 && host.last_sent.append_result.last_index == 25);
}
END_TEST

START_TEST(snapshot_cancels_the_pending_syncs_of_the_old_log)
{
	struct replica_message message = { REPLICA_SNAPSHOT, GROUP, PEER, SELF, 3, .snapshot = { BASE + 2, 3, three } };

	host_found(&three);
	ck_assert_int_eq(append_receive(2, BASE, 1, 6, BASE), 0);
	ck_assert_int_eq(replica_receive(replica, &message, 0) || replica_fetch_end(replica, &message, 0), 0);
	ck_assert(journal_commit_begin(journal));
	ck_assert_int_eq(append_receive(3, BASE + 2, 3, 0, BASE + 2), 0);
	journal_commit_end(journal, journal_commit_write(journal));
	ck_assert_int_eq(append_receive(3, BASE + 2, 3, 0, BASE + 2), 0);
	ck_assert_uint_eq(host.applied, BASE + 2);

	/* Entries at the old log's indexes are acknowledged after their own commit, not before and not never. */
	ck_assert_int_eq(append_receive(3, BASE + 2, 3, 2, BASE + 4), 0);
	ck_assert_uint_eq(host.last_sent.append_result.last_index, BASE + 2);
	ck_assert_int_eq(host_commit(), 0);
	ck_assert_uint_eq(host.last_sent.append_result.last_index, BASE + 4);
}
END_TEST

START_TEST(sole_voter_raises_its_term_for_each_election)
{
	struct replica_message request = { REPLICA_VOTE, GROUP, PEER, SELF, 5, .vote = { BASE, 1, false, true } };
	struct replica_status status;

	host_found(&alone);
	ck_assert_int_eq(replica_receive(replica, &request, 0) || host_commit(), 0);
	ck_assert_int_eq(replica_poll(replica, replica_deadline(replica)), 0);
	replica_status(replica, &status);
	ck_assert(status.role == REPLICA_LEADER && status.term == 6);
}
END_TEST

START_TEST(rejection_with_an_outdated_hint_is_dropped)
{
	const struct replica_command commands[4] = { 0 };
	struct replica_message result = {
		REPLICA_APPEND_RESULT, GROUP, PEER, SELF, 2, .append_result = { 0, BASE + 2 }
	};
	struct replica_position position;
	unsigned sent;

	host_found(&alone);
	ck_assert_int_eq(host_commit() || replica_change(replica, REPLICA_ADD_STANDBY, PEER, 0, &position), 0);
	ck_assert_int_eq(replica_submit(replica, commands, 4, 0, &position) || replica_receive(replica, &result, 0), 0);
	sent = host.sent;
	result.append_result.rejected = BASE + 4;
	result.append_result.last_index = BASE + 1;
	ck_assert_int_eq(replica_receive(replica, &result, 0), 0);
	ck_assert_uint_eq(host.sent, sent);
	result.append_result.last_index = BASE + 2;
	ck_assert_int_eq(replica_receive(replica, &result, 0), 0);
	ck_assert_uint_eq(host.sent, sent + 1);
}
END_TEST

START_TEST(entries_in_flight_are_limited_by_their_bytes)
{
	static const uint8_t data[REPLICA_COMMAND_MAX];
	const struct replica_command command = { .data = data, .len = sizeof(data) };
	struct replica_message result = {
		.type = REPLICA_APPEND_RESULT, .group = GROUP, .from = PEER, .to = SELF, .term = 2
	};
	struct replica_position position;

	host_found(&alone);
	ck_assert_int_eq(host_commit(), 0);
	ck_assert_int_eq(replica_change(replica, REPLICA_ADD_STANDBY, PEER, 0, &position), 0);
	result.append_result.last_index = position.index;
	for (unsigned i = 0; i < 12; i++)
		ck_assert_int_eq(replica_submit(replica, &command, 1, 0, &position), 0);
	host.sent = 0;
	ck_assert_int_eq(replica_receive(replica, &result, 0), 0);
	ck_assert_uint_eq(host.sent, 8);
	result.append_result.last_index += 8;
	ck_assert_int_eq(replica_receive(replica, &result, 0), 0);
	ck_assert_uint_eq(host.sent, 12);
}
END_TEST

START_TEST(state_that_does_not_fit_the_journal_is_refused)
{
	host_found(&three);
	ck_assert_int_eq(append_receive(2, BASE, 1, 3, BASE + 3) || host_commit(), 0);
	ck_assert_int_eq(replica_compact(replica, BASE + 4, 0), -EINVAL);
	ck_assert_int_eq(replica_compact(replica, BASE + 3, 0) || host_commit(), 0);
	ck_assert_int_eq(replica_compact(replica, BASE + 3, 0), -EALREADY);

	host.applied = BASE + 4;
	ck_assert_int_eq(host_start(), -ESHUTDOWN);
	ck_assert_ptr_nonnull(strstr(error, "the state is at index 6 but the journal ends at 5"));
	host.applied = BASE;
	host.result = -ENOENT;
	ck_assert_int_eq(host_start(), -ESHUTDOWN);
	ck_assert_ptr_nonnull(strstr(error, "the state is at index 2 and cannot switch to snapshot 5"));
}
END_TEST

START_TEST(error_of_the_machine_stops_the_replica)
{
	host_found(&alone);
	host.result = -ENOSPC;
	ck_assert_int_eq(host_commit(), -ESHUTDOWN);
	stop_expect("cannot apply entry 3: No space left on device");
}
END_TEST

START_TEST(error_of_the_journal_stops_the_replica)
{
	struct replica_position position;

	host_found(&alone);
	disk.fail_countdown = 2;
	ck_assert_int_eq(journal_commit(journal), -EIO);
	ck_assert_int_eq(replica_barrier(replica, 0, &position), -ESHUTDOWN);
	stop_expect("cannot append entry 4 to the journal: Input/output error");
	ck_assert_uint_eq(host.applied, BASE);
}
END_TEST

START_TEST(backlog_is_bounded_and_applied_in_bursts)
{
	static const struct replica_command commands[REPLICA_BATCH_MAX];
	struct replica_position position;
	unsigned polls = 0;

	host_found(&alone);
	for (unsigned i = 0; i < REPLICA_UNAPPLIED_MAX / REPLICA_BATCH_MAX; i++)
		ck_assert_int_eq(replica_submit(replica, commands, REPLICA_BATCH_MAX, 0, &position), 0);
	ck_assert_int_eq(replica_submit(replica, commands, 1, 0, &position), -EAGAIN);
	ck_assert_int_eq(host_commit(), 0);
	for (; replica_deadline(replica) == 0; polls++)
		ck_assert_int_eq(replica_poll(replica, 0), 0);
	ck_assert(polls > 1 && host.applied == position.index + REPLICA_BATCH_MAX - 1);
	ck_assert_int_eq(replica_submit(replica, commands, 1, 0, &position), 0);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("replica");
	TCase *tc = tcase_create("replica");
	SRunner *runner;
	int failed;

	tcase_add_checked_fixture(tc, fixture_setup, fixture_teardown);
	tcase_add_test(tc, vote_is_durable_before_it_is_sent);
	tcase_add_test(tc, truncated_entries_are_not_reported_as_durable);
	tcase_add_test(tc, commit_index_does_not_fall);
	tcase_add_test(tc, late_pre_vote_result_does_not_raise_the_term);
	tcase_add_test(tc, bad_messages_change_nothing);
	tcase_add_test(tc, snapshot_is_fetched_once_and_installed_after_the_journal);
	tcase_add_test(tc, snapshot_cancels_the_pending_syncs_of_the_old_log);
	tcase_add_test(tc, sole_voter_raises_its_term_for_each_election);
	tcase_add_test(tc, rejection_with_an_outdated_hint_is_dropped);
	tcase_add_test(tc, entries_in_flight_are_limited_by_their_bytes);
	tcase_add_test(tc, state_that_does_not_fit_the_journal_is_refused);
	tcase_add_test(tc, error_of_the_machine_stops_the_replica);
	tcase_add_test(tc, error_of_the_journal_stops_the_replica);
	tcase_add_test(tc, backlog_is_bounded_and_applied_in_bursts);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
