// SPDX-License-Identifier: GPL-2.0-or-later
/* Receiving hand-overs on a replica: marks, references and shared bodies, after each kind of start. */
#include "porcupined/store/txn/handover.h"

#include <errno.h>
#include <fcntl.h>
#include <semaphore.h>

#include "porcupined/store/replica/command.h"
#include "porcupined/store/state.h"
#include "tests/unit/keel/suite.h"
#include "tests/unit/store/image.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define SOURCE 7
#define TEXTS "firstsecond"

static struct fixture f;
static struct store_account anna, bert;
static uint64_t command_index;
static unsigned version; /* of the last command */
static sem_t ended;

static void propose(struct store_proposer *self, struct keel_buffer *command, unsigned flags,
		    const struct store_command_call *call)
{
	struct store_command_call numbered = *call;

	numbered.index = ++command_index;
	version = store_command_version(command->data, command->len);
	ck_assert_int_eq(store_command_apply(f.store, &numbered, command->data, command->len), 0);
	keel_buffer_free(command);
}

static void setup(void)
{
	static struct store_proposer proposer = { propose };

	sem_init(&ended, 0, 0);
	fixture_make(&f);
	f.config.proposer = &proposer;
	f.config.segment_size = 64u << 10;
	fixture_open(&f);
	anna = fixture_account(&f, "anna@example.org");
	bert = fixture_account(&f, "bert-b@example.org");
	ck_assert_uint_ne(anna.bucket, bert.bucket);
}

static void teardown(void)
{
	fixture_remove(&f);
}

/* "first" starts at 0 and "second" at 5. */
static struct store_delivery copy(const struct store_account *to, uint64_t lsn, uint64_t start)
{
	return (struct store_delivery){ to->id,
					to->bucket,
					.size = 9,
					.return_path = "from@example.org",
					.delivered_to = to->address,
					.origin = { lsn, start, start ? 6 : 5 } };
}

static struct store_delivery reference(const struct store_account *to, uint64_t lsn)
{
	struct store_delivery delivery = copy(to, lsn, 0);

	delivery.origin = (struct store_origin){ lsn, .reference = store_reference_id(
							      (struct store_reference){ 4000, lsn - 1 }) };
	return delivery;
}

static int build(uint16_t source, const struct store_delivery *deliveries, size_t n, struct store_txn **txn)
{
	struct store_body *body;

	ck_assert(!store_txn_new(f.store, txn) && !store_body_new(f.store, &body));
	ck_assert_int_eq(store_body_append(body, TEXTS, strlen(TEXTS)), 0);
	return store_txn_handover(*txn, &body, source, deliveries, n);
}

static int hand_over(uint16_t source, const struct store_delivery *deliveries, size_t n)
{
	KEEL_CLEANUP(store_txn_free) struct store_txn *txn = NULL;
	const int ret = build(source, deliveries, n, &txn);

	return ret ? ret : store_commit_wait(f.store, &txn);
}

static struct store_message message(const struct store_account *account, size_t i)
{
	KEEL_AUTO_FREE struct store_message *list = NULL;
	size_t n;

	ck_assert(!store_mailbox_list(f.store, &account->id, &list, &n) && i < n);
	return list[i];
}

static void assert_text(const struct store_account *account, size_t i, const char *text)
{
	size_t len, total;
	KEEL_AUTO_FREE char *got = fixture_read(&f, account, i, &len, &total);

	ck_assert_uint_eq(len, strlen(text));
	ck_assert_mem_eq(got, text, len);
}

static size_t sharers(struct store_id body)
{
	size_t n;

	ck_assert_int_eq(store_body_sharers(f.store, &body, &n), 0);
	return n;
}

static size_t body_count(void)
{
	MDB_txn *txn = index_read(&f.store->index);
	MDB_stat stat;

	ck_assert_int_eq(mdb_stat(txn, f.store->index.dbi[INDEX_BODY], &stat), 0);
	index_read_end(&f.store->index, &txn);
	return stat.ms_entries;
}

/* Bit 0 of how compacts, bit 1 loses the index. The logical state must stay. */
static void restart(int how)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer report = { 0 };
	uint8_t before[STORE_DIGEST_SIZE], after[STORE_DIGEST_SIZE];
	struct store_scrub found;
	uint64_t freed;

	ck_assert_int_eq(store_digest(f.store, before), 0);
	fixture_close(&f);
	fixture_open(&f);
	ck_assert(!(how & 1) || !store_compact(f.store, 0, NULL, NULL, &freed));
	fixture_close(&f);
	if (how & 2)
		image_lose_index(&f);
	fixture_open(&f);
	ck_assert_int_eq(store_digest(f.store, after), 0);
	ck_assert_mem_eq(before, after, sizeof(after));
	ck_assert_int_eq(store_scrub(f.store, NULL, NULL, &report, &found), 0);
	ck_assert_str_eq(keel_buffer_text(&report), "");
}

START_TEST(repeats_are_left_out)
{
	const struct store_delivery batch[] = { copy(&anna, 10, 0), copy(&bert, 11, 0), copy(&anna, 20, 5) };

	ck_assert_uint_lt(version, 3);
	ck_assert_int_eq(hand_over(SOURCE, batch, 2), 0);
	ck_assert_uint_eq(version, 3);
	ck_assert_uint_eq(sharers(message(&anna, 0).body), 2);
	fixture_expunge(&f, &bert, 0);
	restart(_i);
	ck_assert(!hand_over(SOURCE, batch, 3) && !hand_over(SOURCE, batch, 3));
	ck_assert(fixture_count(&f, &anna) == 2 && fixture_count(&f, &bert) == 0);
	assert_text(&anna, 0, "first");
	assert_text(&anna, 1, "second");
	ck_assert_int_eq(hand_over(SOURCE + 1, batch, 3), 0);
	ck_assert(fixture_count(&f, &anna) == 4 && fixture_count(&f, &bert) == 1);
}
END_TEST

static int defer(const struct store_delivery *deliveries, size_t n)
{
	KEEL_CLEANUP(store_txn_free) struct store_txn *txn = NULL;
	int ret;

	ck_assert(!store_txn_new(f.store, &txn));
	ret = store_txn_handover_defer(txn, SOURCE, deliveries, n);
	return ret ? ret : store_commit_wait(f.store, &txn);
}

START_TEST(deferred_ones_arrive_once_in_any_order)
{
	const struct store_delivery all[] = { copy(&anna, 10, 0), copy(&anna, 11, 0), copy(&anna, 12, 5),
					      copy(&anna, 13, 0), copy(&anna, 14, 5) };
	struct store_txn *late;

	ck_assert_int_eq(build(SOURCE, all, 1, &late), 0);
	ck_assert_int_eq(defer(all, 2), 0);
	ck_assert_uint_eq(version, 6);
	ck_assert_int_eq(store_commit_wait(f.store, &late), -EEXIST);
	ck_assert_int_eq(hand_over(SOURCE, &all[2], 1), 0);
	ck_assert_int_eq(defer(all, 3), 0);
	ck_assert_uint_eq(fixture_count(&f, &anna), 1);
	restart(_i);
	ck_assert_int_eq(build(SOURCE, all, 1, &late), 0);
	ck_assert_int_eq(hand_over(SOURCE, all, 1), 0);
	ck_assert_int_eq(store_commit_wait(f.store, &late), -EEXIST);
	ck_assert_int_eq(defer(&all[3], 1), 0); /* in the slot of the first */
	ck_assert_uint_eq(fixture_count(&f, &anna), 2);
	for (int repeat = 0; repeat < 2; repeat++) {
		restart(_i);
		ck_assert_int_eq(hand_over(SOURCE, all, 5), 0);
		ck_assert_uint_eq(fixture_count(&f, &anna), 5);
	}
}
END_TEST

START_TEST(the_deferred_are_limited)
{
	KEEL_AUTO_FREE struct store_delivery *many = calloc(STORE_DEFERRED_MAX + 1, sizeof(*many));

	for (size_t i = 0; i <= STORE_DEFERRED_MAX; i++)
		many[i] = copy(&anna, 10 + i, 0);
	ck_assert_int_eq(defer(many, STORE_DEFERRED_MAX), 0);
	ck_assert_int_eq(defer(&many[STORE_DEFERRED_MAX], 1), -EMLINK);
	ck_assert_int_eq(hand_over(SOURCE, &many[STORE_DEFERRED_MAX - 1], 1), 0);
	ck_assert_int_eq(defer(&many[STORE_DEFERRED_MAX], 1), 0);
	ck_assert_uint_eq(fixture_count(&f, &anna), 1);
}
END_TEST

static void committed(void *result, int error)
{
	*(int *)result = error;
	sem_post(&ended);
}

/* Two leaders build their batches before either is applied. */
START_TEST(a_racing_batch_is_refused_whole)
{
	const struct store_delivery batch[] = { copy(&anna, 10, 0), copy(&bert, 20, 5) };
	struct store_txn *txns[8];
	int results[8];

	for (size_t i = 0; i < KEEL_COUNT(txns); i++)
		ck_assert_int_eq(build(SOURCE, batch, i ? 2 : 1, &txns[i]), 0);
	for (size_t i = 0; i < KEEL_COUNT(txns); i++)
		store_commit(f.store, &txns[i], committed, &results[i]);
	for (size_t i = 0; i < KEEL_COUNT(txns); i++)
		sem_wait(&ended);
	for (size_t i = 0; i < KEEL_COUNT(txns); i++)
		ck_assert_int_eq(results[i], i ? -EEXIST : 0);
	ck_assert_int_eq(store_barrier(f.store), 0); /* a refusal within the winner's batch cannot wait for it */
	ck_assert_int_eq(hand_over(SOURCE, batch, 2), 0);
	ck_assert(fixture_count(&f, &anna) == 1 && fixture_count(&f, &bert) == 1);
}
END_TEST

START_TEST(a_reference_outlives_its_messages)
{
	const struct store_delivery batch[] = { reference(&anna, 10), copy(&bert, 11, 0) };
	const struct store_id id = batch->origin.reference;
	KEEL_CLEANUP(store_reader_free) struct store_reader *reader = NULL;
	struct store_message entry;
	struct store_status status;
	struct store_usage usage;
	struct store_txn *txn;
	const uint8_t *data;

	ck_assert_int_eq(hand_over(SOURCE, batch, 2), 0);
	entry = message(&anna, 0);
	ck_assert(entry.size == 9 && store_reference_of(&entry.body).lsn == 9);
	ck_assert_int_eq(store_reader_open(f.store, &entry, &reader), 0);
	ck_assert_mem_eq(store_reader_body(reader), &id, sizeof(id));
	ck_assert_int_eq(store_reader_next(reader, true, &data), -ENOLINK);
	store_reader_free(&reader);
	ck_assert(!store_txn_new(f.store, &txn) && !store_txn_copy(txn, &anna, &entry, &anna.id, 0));
	ck_assert_int_eq(store_commit_wait(f.store, &txn), 0);
	restart(_i);
	ck_assert_uint_eq(sharers(id), 3);
	fixture_expunge(&f, &anna, 0);
	fixture_expunge(&f, &anna, 0);
	restart(_i);
	ck_assert_uint_eq(sharers(id), 1);
	ck_assert(!store_hidden_usage(f.store, STORE_REFERENCES, &usage) && usage.messages == 1);
	ck_assert(!store_get_status(f.store, &status) && status.messages == 1);
	assert_text(&bert, 0, "first");
}
END_TEST

START_TEST(mail_for_a_removed_account_leaves_no_body)
{
	const struct store_delivery batch[] = { copy(&anna, 10, 0), copy(&anna, 11, 5), reference(&anna, 13) };
	struct store_txn *txn;

	ck_assert(!store_txn_new(f.store, &txn) && !store_txn_account_remove(txn, &anna));
	ck_assert(!store_commit_wait(f.store, &txn) && !hand_over(SOURCE, batch, 3));
	ck_assert_uint_eq(body_count(), 1);
	restart(_i);
	ck_assert_uint_eq(sharers(batch[2].origin.reference), 1);
}
END_TEST

START_TEST(a_full_store_takes_only_hand_overs)
{
	const struct store_delivery delivery = reference(&anna, 10);

	fixture_close(&f);
	f.config.reserve = UINT64_MAX / 4;
	fixture_open(&f);
	atomic_store(&f.store->writable, -ENOSPC);
	ck_assert_int_eq(fixture_deliver(&f, &anna, 1, "text", 4), -ENOSPC);
	ck_assert_int_eq(hand_over(SOURCE, &delivery, 1), 0);
	ck_assert_uint_eq(fixture_count(&f, &anna), 1);
}
END_TEST

START_TEST(an_empty_message_follows_one_that_fills_the_body)
{
	struct store_delivery batch[] = { copy(&anna, 10, 0), copy(&anna, 11, strlen(TEXTS)) };

	batch[0].origin.length = strlen(TEXTS);
	batch[1].origin.length = 0;
	ck_assert_int_eq(hand_over(SOURCE, batch, 2), 0);
	ck_assert_uint_eq(fixture_count(&f, &anna), 2);
	assert_text(&anna, 0, TEXTS);
}
END_TEST

START_TEST(malformed_batches_are_refused)
{
	const struct store_delivery falling[] = { copy(&anna, 10, 0), copy(&anna, 10, 5) };
	const struct store_delivery outside = copy(&anna, 10, 6);

	ck_assert_int_eq(hand_over(SOURCE, falling, 2), -EINVAL);
	ck_assert_int_eq(hand_over(SOURCE, &outside, 1), -EINVAL);
	ck_assert_int_eq(hand_over(STORE_BUCKETS, falling, 1), -EINVAL);
	ck_assert_uint_eq(fixture_count(&f, &anna), 0);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("handover");

	if (!getenv("OSNC_VERBOSE"))
		keel_log_to_fd(open("/dev/null", O_WRONLY | O_CLOEXEC));
	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_loop_test(tc, repeats_are_left_out, 0, 4);
	tcase_add_loop_test(tc, deferred_ones_arrive_once_in_any_order, 0, 4);
	tcase_add_test(tc, the_deferred_are_limited);
	tcase_add_test(tc, a_racing_batch_is_refused_whole);
	tcase_add_loop_test(tc, a_reference_outlives_its_messages, 0, 4);
	tcase_add_loop_test(tc, mail_for_a_removed_account_leaves_no_body, 0, 4);
	tcase_add_test(tc, a_full_store_takes_only_hand_overs);
	tcase_add_test(tc, an_empty_message_follows_one_that_fills_the_body);
	tcase_add_test(tc, malformed_batches_are_refused);
	return suite_run("store_handover", tc);
}
