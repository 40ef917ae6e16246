// SPDX-License-Identifier: GPL-2.0-or-later
/* The write side of frames: which form a body gets, and that a replica stores the proposer's bytes. */
#include <check.h>
#include <errno.h>
#include <stdlib.h>

#include "porcupined/store/replica/command.h"
#include "porcupined/store/state.h"
#include "tests/unit/store/fixture.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/thread.h"

#define BUFFER KEEL_CLEANUP(keel_buffer_free) struct keel_buffer
#define SMALL 3000u
#define LARGE (1500u << 10) /* spills */
#define PIECE 10000u

static struct fixture fixture;
static struct store_account anna;
static unsigned yields;

static bool yield_count(void)
{
	yields++;
	return true;
}

static void setup(void)
{
	fixture_make(&fixture);
	fixture.config.compress = true;
	fixture.config.yield = yield_count;
}

static void teardown(void)
{
	fixture_remove(&fixture);
}

static void store_start(void)
{
	fixture_open(&fixture);
	anna = fixture_account(&fixture, "anna@example.org");
}

/* Text and base64 in turns, so that frames of both kinds end within the packer's window. */
static void message_make(struct keel_buffer *message, size_t size)
{
	unsigned seed = (unsigned)size;

	keel_buffer_puts(message, "Subject: packed\r\n\r\n");
	for (unsigned line = 0; message->len < size; line++) {
		uint8_t bytes[57];

		for (size_t i = 0; i < sizeof(bytes); i++)
			bytes[i] = (uint8_t)rand_r(&seed);
		if (line % 5000 < 30)
			keel_buffer_printf(message, "This is line %u of the text.", line);
		else
			keel_base64_write(bytes, sizeof(bytes), message);
		keel_buffer_puts(message, "\r\n");
	}
	message->len = size;
}

/* A transaction that delivers the message so many times. */
static struct store_txn *txn_make(const struct keel_buffer *message, size_t copies)
{
	const struct store_delivery delivery = { .account = anna.id,
						 .bucket = anna.bucket,
						 .size = message->len,
						 .return_path = "from@example.org",
						 .delivered_to = anna.address };
	const struct store_delivery deliveries[] = { delivery, delivery };
	struct store_body *body;
	struct store_txn *txn;

	ck_assert(!store_body_new(fixture.store, &body) && !store_txn_new(fixture.store, &txn));
	for (size_t i = 0; i < copies; i++)
		for (size_t at = 0; at < message->len; at += PIECE)
			ck_assert(!store_body_append(body, message->data + at,
						     message->len - at < PIECE ? message->len - at : PIECE));
	if (copies == 1)
		ck_assert_int_eq(store_txn_deliver(txn, &body, deliveries, 1), 0);
	else
		ck_assert_int_eq(store_txn_deliver_each(txn, &body, deliveries, copies), 0);
	return txn;
}

static void last_message_check(const struct keel_buffer *message)
{
	BUFFER report = { 0 };
	struct store_scrub scrub;
	size_t len, total;
	char *text = fixture_read(&fixture, &anna, fixture_count(&fixture, &anna) - 1, &len, &total);

	ck_assert(len == message->len && !memcmp(text, message->data, len));
	free(text);
	ck_assert_int_eq(store_scrub(fixture.store, NULL, NULL, &report, &scrub), 0);
	ck_assert_uint_eq(scrub.bad_records, 0);
}

/* Delivers a message, reads it back, and returns the flags of its form. */
static int form_of(size_t size, size_t copies)
{
	BUFFER message = { 0 };
	struct store_txn *txn;
	struct record record;
	size_t n;

	message_make(&message, size);
	txn = txn_make(&message, copies);
	record = txn_records(txn, &n)[2 * (copies - 1)].record;
	ck_assert_uint_eq(record.raw, size + RECORD_DIGEST);
	if (record.flags & RECORD_PACKED)
		ck_assert_uint_lt(record.length, size * 3 / 4);
	ck_assert_int_eq(store_commit_wait(fixture.store, &txn), 0);
	last_message_check(&message);
	return record.flags & RECORD_PACKED;
}

START_TEST(all_but_short_bodies_are_frames)
{
	store_start();
	ck_assert_int_eq(form_of(200, 1), 0);
	ck_assert_int_eq(form_of(SMALL, 1), RECORD_FRAMES);
	ck_assert_int_eq(form_of(LARGE, 1), RECORD_FRAMES);
	ck_assert_uint_gt(yields, 5);
	ck_assert_int_eq(form_of(LARGE, 2), RECORD_FRAMES);
}
END_TEST

START_TEST(setting_applies_at_once)
{
	static _Atomic bool compress;

	fixture.config.live_compress = &compress;
	store_start();
	ck_assert_int_eq(form_of(SMALL, 1), 0);
	compress = true;
	ck_assert_int_eq(form_of(SMALL, 1), RECORD_FRAMES);
}
END_TEST

START_TEST(frames_need_their_version)
{
	struct keel_completion applied;
	const struct store_command_call call = { .index = 1, .done = keel_completion_end, .arg = &applied };
	BUFFER message = { 0 };
	BUFFER command = { 0 };
	struct store_txn *txn;

	store_start();
	message_make(&message, LARGE);
	txn = txn_make(&message, 1);
	ck_assert_int_eq(store_command_encode_txn(txn, &command), 0);
	store_txn_free(&txn);
	ck_assert_uint_lt(command.len, LARGE * 3 / 4);
	ck_assert_uint_eq(command.data[0], COMMAND_VERSION_FRAMES);

	command.data[0]--;
	ck_assert_int_eq(store_command_apply(fixture.store, &call, command.data, command.len), -EPROTO);
	command.data[0]++;
	keel_completion_init(&applied);
	ck_assert_int_eq(store_command_apply(fixture.store, &call, command.data, command.len), 0);
	ck_assert_int_eq(keel_completion_wait(&applied), 0);
	ck_assert_uint_eq(FEATURES_FINISHED(COMMAND_VERSION_FRAMES) & ~fixture.store->incompat, 0);
	last_message_check(&message);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("store pack");
	TCase *tests = tcase_create("pack");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_set_timeout(tests, 120);
	tcase_add_checked_fixture(tests, setup, teardown);
	tcase_add_test(tests, all_but_short_bodies_are_frames);
	tcase_add_test(tests, setting_applies_at_once);
	tcase_add_test(tests, frames_need_their_version);
	suite_add_tcase(suite, tests);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
