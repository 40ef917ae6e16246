// SPDX-License-Identifier: GPL-2.0-or-later
/* Two replicas of one log repair each other: every block of every segment, with every kind of damage. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "porcupined/store/upkeep/repair.h"
#include "porcupined/store/replica/command.h"
#include "porcupined/store/index/index_check.h"
#include "porcupined/store/backup/snapshot.h"
#include "porcupined/store/state.h"
#include "tests/unit/store/image.h"
#include "tests/unit/store/stale.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define MESSAGES 12
#define LARGE (1200u << 10)

enum kind { FLIP, ZERO, TRUNCATE, STALE, KINDS };

static struct fixture first, second;
static struct store_account anna;
static uint64_t command_index, fetched;
static bool peer_is_down;
static struct image images[16];
static size_t n_images;

static void command_apply(struct fixture *f, const struct keel_buffer *command, struct store_command_call call)
{
	call.index = command_index;
	ck_assert_int_eq(store_command_apply(f->store, &call, command->data, command->len), 0);
}

static void result_ignore(void *arg, int error)
{
}

static void propose(struct store_proposer *proposer, struct keel_buffer *command, unsigned flags,
		    const struct store_command_call *call)
{
	command_index++;
	command_apply(&second, command, (struct store_command_call){ .done = result_ignore });
	command_apply(&first, command, *call);
	keel_buffer_free(command);
}

static enum store_answer peer_ask(struct store_peers *peers, unsigned nth, const struct store_request *request,
				  struct keel_buffer *data)
{
	const size_t before = data->len;
	enum store_answer answer;

	if (nth)
		return STORE_ANSWER_END;
	answer = peer_is_down ? STORE_ANSWER_UNKNOWN : store_request_answer(second.store, request, data);
	fetched += data->len - before;
	return answer;
}

static struct store_proposer proposer = { propose };
static struct store_peers peers = { peer_ask };

static char *text_make(unsigned number, size_t size)
{
	char *text = malloc(size + 1);

	for (size_t i = 0; i < size; i++)
		text[i] = (char)('a' + rand_r(&(unsigned){ number * 7919 + (unsigned)i }) % 26);
	memcpy(text, &(char[]){ '<', (char)('A' + number), '>' }, 3);
	text[size] = '\0';
	return text;
}

static size_t size_of(unsigned number)
{
	return number == MESSAGES ? LARGE : number % 3 ? 300 : 9000;
}

static void deliver(unsigned number)
{
	KEEL_AUTO_FREE char *text = text_make(number, size_of(number));

	ck_assert_int_eq(fixture_deliver(&first, &anna, 1, text, size_of(number)), 0);
}

/* The second store seals its segments at other places, as replicas do. */
static void setup(void)
{
	fixture_make(&first);
	fixture_make(&second);
	first.config.proposer = second.config.proposer = &proposer;
	first.config.peers = &peers;
	first.config.segment_size = 32u << 10;
	second.config.segment_size = 20u << 10;
	first.config.compress = false;
	fixture_open(&first);
	fixture_open(&second);
	anna = fixture_account(&first, "anna@example.org");
	for (unsigned i = 0; i < MESSAGES; i++)
		deliver(i);
	fixture_close(&second);
	fixture_open(&second);
}

static void teardown(void)
{
	image_free(images, n_images);
	fixture_remove(&first);
	fixture_remove(&second);
}

/* Seals all segments of the first store, and loads them. */
static void images_take(void)
{
	image_free(images, n_images);
	fixture_close(&first);
	n_images = image_load(&first, images, KEEL_COUNT(images));
	fixture_open(&first);
}

static void damage(const struct image *image, enum kind kind, size_t offset)
{
	static const uint8_t zeros[SEGMENT_BLOCK];
	KEEL_AUTO_CLOSE int fd = open(image->path, O_WRONLY | O_CLOEXEC);
	const size_t start = segment_block_floor(offset);
	const size_t n = image->n - start < SEGMENT_BLOCK ? image->n - start : SEGMENT_BLOCK;
	const uint8_t *other = image->data + (start ? start - SEGMENT_BLOCK : image->n - SEGMENT_BLOCK);

	if (kind == FLIP)
		ck_assert(pwrite(fd, &(uint8_t){ image->data[offset] ^ 4 }, 1, (off_t)offset) == 1);
	else if (kind == TRUNCATE)
		ck_assert(!ftruncate(fd, (off_t)offset));
	else
		ck_assert(pwrite(fd, kind == ZERO ? zeros : other, n, (off_t)start) == (ssize_t)n);
}

static void message_damage(struct fixture *f, unsigned number, size_t offset)
{
	struct image found[16];
	const size_t n = image_load(f, found, KEEL_COUNT(found));
	const char mark[] = { '<', (char)('A' + number), '>' };

	for (size_t i = 0; i < n; i++) {
		const uint8_t *at = memmem(found[i].data, found[i].n, mark, sizeof(mark));

		if (at)
			damage(&found[i], FLIP, (size_t)(at - found[i].data) + offset);
	}
	image_free(found, n);
}

/* Returns the error of reading the message; without one, all its bytes are right. */
static int message_check(size_t place, unsigned number)
{
	KEEL_AUTO_FREE char *text = text_make(number, size_of(number));
	KEEL_AUTO_FREE struct store_message *list = NULL;
	struct store_reader *reader;
	const uint8_t *data;
	size_t n, at = 0;
	ssize_t got;

	ck_assert_int_eq(store_mailbox_list(first.store, &anna.id, &list, &n), 0);
	ck_assert_int_eq(store_reader_open(first.store, &list[place], &reader), 0);
	for (; (got = store_reader_next(reader, true, &data)) > 0; at += (size_t)got)
		ck_assert(at + (size_t)got <= size_of(number) && !memcmp(data, text + at, (size_t)got));
	store_reader_free(&reader);
	ck_assert(got || at == size_of(number));
	return (int)got;
}

static void messages_check(void)
{
	for (unsigned i = 0; i < MESSAGES; i++)
		ck_assert_int_eq(message_check(i, i), 0);
}

static struct store_scrub scrub(void)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer report = { 0 };
	struct store_scrub sum;

	ck_assert_int_eq(store_scrub(first.store, NULL, NULL, &report, &sum), 0);
	return sum;
}

static void scrub_in_steps(void)
{
	struct store_scrub_cursor cursor = { 0 };
	uint64_t done = 0;

	while (!store_scrub_step(first.store, &cursor, 5000, &done))
		;
}

static void replicas_check(const char *what, size_t image, size_t offset)
{
	uint8_t one[STORE_DIGEST_SIZE], other[STORE_DIGEST_SIZE];
	const struct store_scrub sum = scrub();

	ck_assert_msg(!sum.bad_records && !sum.index_errors && !sum.missing, "%s: segment %zu offset %zu", what, image,
		      offset);
	ck_assert_uint_eq(store_damage().unrepaired, 0);
	ck_assert(!store_digest(first.store, one) && !store_digest(second.store, other));
	ck_assert_mem_eq(one, other, sizeof(one));
}

/* _i: the kind. */
START_TEST(every_block_is_repaired_while_open)
{
	images_take();
	ck_assert_uint_ge(n_images, 2);
	for (size_t i = 0; i < n_images; i++) {
		for (size_t offset = 41; offset < images[i].n; offset += _i == FLIP ? 331 : 2003) {
			damage(&images[i], _i, offset);
			messages_check();
			scrub_in_steps();
			replicas_check("open", i, offset);
		}
	}
	fixture_close(&first);
	image_lose_index(&first);
	fixture_open(&first);
	replicas_check("rebuilt", 0, 0);
}
END_TEST

/* Opens the first store as a member does. Returns false if only a copy could replace it. */
static bool replica_start(void)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct store_config config = first.config;
	int ret;

	if (!store_open(first.path, &first.config, &error, &first.store))
		return true;
	config.proposer = NULL;
	if (store_open(first.path, &config, &error, &first.store))
		return false;
	ret = store_refill(first.store);
	fixture_close(&first);
	if (!ret)
		fixture_open(&first);
	return !ret;
}

/* _i: the kind. A truncation leaves the first transaction, since nothing else identifies a segment. */
START_TEST(every_block_is_repaired_at_a_start)
{
	images_take();
	for (size_t i = 0; i < n_images; i++) {
		const size_t from = _i == TRUNCATE ? SEGMENT_HEADER + 10000 : 41;

		for (size_t offset = from; offset < images[i].n; offset += SEGMENT_BLOCK - 97) {
			fixture_close(&first);
			damage(&images[i], _i, offset);
			image_lose_index(&first);
			ck_assert_msg(replica_start(), "segment %zu offset %zu", i, offset);
			messages_check();
			scrub_in_steps();
			replicas_check("start", i, offset);
			images_take();
		}
	}
}
END_TEST

/* _i: the damage is in a body, or in the records of small messages. */
START_TEST(the_active_segment_is_repaired)
{
	ck_assert_int_eq(store_sync(first.store), 0);
	n_images = image_load(&first, images, KEEL_COUNT(images));
	for (size_t i = 0; i < n_images; i++)
		if (!images[i].sealed && memmem(images[i].data, images[i].n, "<K>", 3))
			damage(&images[i], _i ? ZERO : FLIP, image_find(&images[i], "<K>"));
	ck_assert_uint_ge(scrub().repaired, 1);
	replicas_check("active", 0, 0);
	images_take();
	replicas_check("sealed", 0, 0);
}
END_TEST

START_TEST(a_large_body_is_verified_before_its_first_byte)
{
	deliver(MESSAGES);
	ck_assert_int_eq(store_barrier(second.store), 0);
	message_damage(&first, MESSAGES, 20);
	ck_assert_int_eq(message_check(MESSAGES, MESSAGES), 0);
	ck_assert(store_repair_is_due(first.store) && !store_repair(first.store));
	ck_assert_uint_le(fetched, 2 * (LARGE + RECORD_DIGEST));
	replicas_check("large", 0, 0);
}
END_TEST

START_TEST(an_unreachable_peer_is_no_loss)
{
	message_damage(&first, 3, 20);
	peer_is_down = true;
	ck_assert_int_eq(message_check(3, 3), -EAGAIN);
	ck_assert_uint_eq(scrub().unrepaired, 1);
	ck_assert_uint_eq(store_damage().lost, 0);
	images_take();
	ck_assert_uint_eq(store_damage().unrepaired, 1); /* a start remembers it */
	peer_is_down = false;
	ck_assert_int_eq(store_repair(first.store), 0);
	replicas_check("returned", 0, 0);
}
END_TEST

START_TEST(a_lost_body_counts_until_its_message_is_deleted)
{
	message_damage(&first, 3, 20);
	message_damage(&second, 3, 30);
	ck_assert_int_eq(message_check(3, 3), -EBADMSG);
	ck_assert_uint_eq(scrub().lost, 1);
	ck_assert_uint_eq(store_damage().lost, 1);
	fixture_expunge(&first, &anna, 3);
	ck_assert_uint_eq(scrub().repaired, 1);
	ck_assert_uint_eq(store_damage().lost, 0);
	fixture_close(&first);
	image_lose_index(&first);
	fixture_open(&first);
	ck_assert_uint_eq(scrub().bad_records, 0);
	ck_assert_int_eq(message_check(3, 4), 0);
}
END_TEST

START_TEST(a_body_that_the_index_hides_gets_no_filler)
{
	message_damage(&first, 3, 20);
	stale_row_hide(first.store, INDEX_BODY, 3);
	peer_is_down = true;
	scrub_in_steps();
	fixture_close(&first);
	peer_is_down = false;
	fixture_open(&first);
	messages_check();
}
END_TEST

static int row_hide_late(uint64_t done, uint64_t total, void *hidden)
{
	if (total && !*(bool *)hidden)
		stale_row_hide(first.store, INDEX_BODY, 0);
	*(bool *)hidden |= total > 0;
	return 0;
}

/* _i: the row of a body, or that of an entry. */
START_TEST(compaction_keeps_what_the_index_hides)
{
	uint64_t freed;

	images_take();
	stale_row_hide(first.store, _i ? INDEX_ENTRY : INDEX_BODY, 3);
	ck_assert_int_eq(store_compact(first.store, 0, NULL, NULL, &freed), -EAGAIN);
	fixture_close(&first);
	fixture_open(&first);
	messages_check();
}
END_TEST

/* The page is lost after the first of several runs. */
START_TEST(compaction_keeps_what_the_index_hides_later)
{
	bool hidden = false;
	uint64_t freed;

	first.config.segment_size = 8u << 10;
	images_take();
	ck_assert_int_eq(store_compact(first.store, 0, row_hide_late, &hidden, &freed), 0);
	ck_assert(hidden);
	fixture_close(&first);
	image_lose_index(&first);
	fixture_open(&first);
	messages_check();
}
END_TEST

START_TEST(a_split_keeps_what_the_index_hides)
{
	first.config.split_path = second.path;
	images_take();
	stale_row_hide(first.store, INDEX_BODY, 3);
	ck_assert_int_eq(store_split_prepare(first.store, 700, 2, NULL), -EIO);
	ck_assert(store_index_is_damaged(first.store));
}
END_TEST

/* _i: the damage is in a body, or in a footer. */
START_TEST(compaction_repairs_what_it_meets)
{
	uint64_t freed;

	images_take();
	damage(&images[0], FLIP, _i ? images[0].trailer.data_end + 50 : image_find(&images[0], "<A>"));
	ck_assert_int_eq(store_compact(first.store, 0, NULL, NULL, &freed), 0);
	ck_assert_int_eq(access(images[0].path, F_OK), -1);
	replicas_check("compacted", 0, 0);
}
END_TEST

/* Its records are sorted by account, so their neighbours do not identify them. */
START_TEST(a_gap_in_a_compacted_segment_needs_a_copy)
{
	uint64_t freed;

	images_take();
	ck_assert_int_eq(store_compact(first.store, 0, NULL, NULL, &freed), 0);
	images_take();
	damage(&images[0], TRUNCATE, images[0].n / 2);
	messages_check();
	ck_assert_int_eq(store_repair(first.store), -ENODATA);
	fixture_close(&first);
	ck_assert(!replica_start());
}
END_TEST

/* _i: a file is missing, or truncated. The manifest would have told. */
START_TEST(a_loss_is_found_without_the_manifest)
{
	char manifest[128];

	images_take();
	fixture_close(&first);
	snprintf(manifest, sizeof(manifest), "%s/MANIFEST", first.path);
	ck_assert_int_eq(truncate(manifest, 20), 0);
	fixture_open(&first);
	fixture_close(&first);
	ck_assert_int_eq(truncate(manifest, 20), 0);
	if (_i)
		damage(&images[0], TRUNCATE, image_find(&images[0], "<D>") - RECORD_HEADER);
	else
		ck_assert_int_eq(unlink(images[0].path), 0);
	ck_assert(!replica_start());
}
END_TEST

static struct keel_buffer wire;
static size_t wire_at;

static int wire_write(void *arg, void *data, size_t n)
{
	return keel_buffer_append(&wire, data, n);
}

static int wire_read(void *arg, void *data, size_t n)
{
	ck_assert_uint_le(n, wire.len - wire_at);
	memcpy(data, wire.data + wire_at, n);
	wire_at += n;
	return 0;
}

/* _i: the sender reaches the intact copy, or only the receiver does. */
START_TEST(a_copy_does_not_carry_damage)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct store_stream stream = { wire_write, wire_read, .peers = _i ? &peers : NULL };
	char directory[128];

	snprintf(directory, sizeof(directory), "%s/incoming", first.path);
	message_damage(&first, 3, 20);
	peer_is_down = _i;
	ck_assert(!store_snapshot_take(first.store, &snapshot) && !store_snapshot_send(&snapshot, &stream));
	store_snapshot_free(&snapshot);
	ck_assert_int_eq(store_snapshot_refuse(first.store, true), _i ? -EAGAIN : 0);
	stream.complete = true;
	if (_i)
		ck_assert_int_eq(store_snapshot_receive(directory, &stream, &error), -EAGAIN);
	peer_is_down = false;
	wire_at = 0;
	ck_assert_int_eq(store_snapshot_receive(directory, &stream, &error), 0);
	keel_buffer_free(&wire);
	fixture_close(&first);
	ck_assert_int_eq(store_snapshot_adopt(first.path, directory, &error), 0);
	fixture_open(&first);
	replicas_check("copied", 0, 0);
}
END_TEST

START_TEST(a_peer_without_descriptors_is_no_loss)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	const struct store_request request = { STORE_REQUEST_ROWS, 1, 1 };
	enum store_answer answer;
	struct rlimit limit;

	keel_close_at(&second.store->segments.rows[0]->fd);
	ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
	setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 0, limit.rlim_max });
	answer = store_request_answer(second.store, &request, &data);
	setrlimit(RLIMIT_NOFILE, &limit);
	ck_assert_int_eq(answer, STORE_ANSWER_UNKNOWN);
	ck_assert_int_eq(store_request_answer(second.store, &request, &data), STORE_ANSWER_FOUND);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("store repair");
	TCase *cases = tcase_create("repair");
	SRunner *runner;
	int failed;

	if (!getenv("OSNC_VERBOSE"))
		keel_log_to_fd(open("/dev/null", O_WRONLY | O_CLOEXEC));
	tcase_add_checked_fixture(cases, setup, teardown);
	tcase_set_timeout(cases, 240);
	tcase_add_loop_test(cases, every_block_is_repaired_while_open, 0, KINDS);
	tcase_add_loop_test(cases, every_block_is_repaired_at_a_start, 0, KINDS);
	tcase_add_loop_test(cases, the_active_segment_is_repaired, 0, 2);
	tcase_add_test(cases, a_large_body_is_verified_before_its_first_byte);
	tcase_add_test(cases, an_unreachable_peer_is_no_loss);
	tcase_add_test(cases, a_peer_without_descriptors_is_no_loss);
	tcase_add_test(cases, a_lost_body_counts_until_its_message_is_deleted);
	tcase_add_test(cases, a_body_that_the_index_hides_gets_no_filler);
	tcase_add_loop_test(cases, compaction_keeps_what_the_index_hides, 0, 2);
	tcase_add_test(cases, compaction_keeps_what_the_index_hides_later);
	tcase_add_loop_test(cases, compaction_repairs_what_it_meets, 0, 2);
	tcase_add_test(cases, a_split_keeps_what_the_index_hides);
	tcase_add_test(cases, a_gap_in_a_compacted_segment_needs_a_copy);
	tcase_add_loop_test(cases, a_loss_is_found_without_the_manifest, 0, 2);
	tcase_add_loop_test(cases, a_copy_does_not_carry_damage, 0, 2);
	suite_add_tcase(suite, cases);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
