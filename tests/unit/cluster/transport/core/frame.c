// SPDX-License-Identifier: GPL-2.0-or-later
/* The wire format. The simulator and the fuzzer cover round trips of every message type. */
#include <check.h>
#include <errno.h>
#include <stdlib.h>

#include "porcupined/cluster/transport/core/frame.h"

/* Version 1, byte for byte: an append with one command. */
static const uint8_t append[] = "\xc9\x50\x01\x01\x49\0\0\0" /* magic, version, type, length */
				"\x07\0\0\0\0\0\0\0"         /*  8: group */
				"\x01\0\0\0\0\0\0\0"         /* 16: from */
				"\x02\0\0\0\0\0\0\0"         /* 24: to */
				"\x05\0\0\0\0\0\0\0"         /* 32: term */
				"\x09\0\0\0\0\0\0\0"         /* 40: previous index */
				"\x04\0\0\0\0\0\0\0"         /* 48: previous term */
				"\x08\0\0\0\0\0\0\0"         /* 56: commit */
				"\x01\0"                     /* 64: count */
				"\x05\0\0\0\0\0\0\0"         /* 66: term of the entry */
				"\x01\x02\0\0\0hi";          /* 74: type, length, data */
#define APPEND_SIZE (sizeof(append) - 1)

static struct peer_frame frame;

START_TEST(format_is_stable)
{
	const struct replica_message *message = &frame.message;
	struct keel_buffer out = { 0 };

	ck_assert_int_eq(peer_frame_decode(&frame, append, sizeof(append)), PEER_OK);
	ck_assert_uint_eq(frame.size, APPEND_SIZE);
	ck_assert(message->type == REPLICA_APPEND && message->group == 7 && message->from == 1 && message->to == 2);
	ck_assert(message->term == 5 && message->append.previous_index == 9 && message->append.previous_term == 4);
	ck_assert(message->append.commit == 8 && message->append.count == 1 && message->append.entries[0].len == 2);
	ck_assert_mem_eq(message->append.entries[0].data, "hi", 2);
	ck_assert_int_eq(peer_frame_encode(&out, message), 0);
	ck_assert_uint_eq(out.len, APPEND_SIZE);
	ck_assert_mem_eq(out.data, append, APPEND_SIZE);
	keel_buffer_free(&out);
}
END_TEST

START_TEST(prefix_asks_for_more)
{
	for (size_t len = 0; len < APPEND_SIZE; len++) {
		ck_assert_int_eq(peer_frame_decode(&frame, append, len), PEER_INCOMPLETE);
		ck_assert_uint_eq(frame.size, len < PEER_HEADER_SIZE ? PEER_HEADER_SIZE : APPEND_SIZE);
	}
}
END_TEST

static const struct {
	unsigned at;
	uint8_t value;
	enum peer_result result;
} changes[] = {
	{ 0, 'G', PEER_BAD_MAGIC },
	{ 2, 2, PEER_BAD_VERSION },
	{ 3, 0, PEER_BAD_TYPE },
	{ 3, 7, PEER_BAD_TYPE },
	{ 7, 0xff, PEER_TOO_LARGE },
	{ 3, REPLICA_VOTE, PEER_MALFORMED },
	{ 3, REPLICA_SNAPSHOT, PEER_MALFORMED },
	{ 4, 0x48, PEER_MALFORMED },
	{ 4, 0x4a, PEER_MALFORMED },
	{ 65, 1, PEER_MALFORMED },    /* 257 entries */
	{ 78, 0xff, PEER_MALFORMED }, /* an entry longer than the frame */
	{ 16, 0, PEER_INVALID },
	{ 16, 2, PEER_INVALID },
	{ 39, 0xff, PEER_INVALID },
	{ 40, 0, PEER_INVALID },
	{ 47, 0xff, PEER_INVALID },
	{ 48, 0, PEER_INVALID },
	{ 66, 3, PEER_INVALID },
	{ 66, 6, PEER_INVALID },
	{ 74, 0, PEER_INVALID },
	{ 74, REPLICA_ENTRY_BARRIER, PEER_INVALID },
	{ 74, REPLICA_ENTRY_CONFIGURATION, PEER_INVALID },
};

START_TEST(bad_frames_are_refused)
{
	bool by_header = changes[_i].result != PEER_MALFORMED && changes[_i].result != PEER_INVALID;
	uint8_t data[sizeof(append)];

	memcpy(data, append, sizeof(data));
	data[changes[_i].at] = changes[_i].value;
	ck_assert_str_eq(peer_result_text(peer_frame_decode(&frame, data, by_header ? PEER_HEADER_SIZE : sizeof(data))),
			 peer_result_text(changes[_i].result));
}
END_TEST

START_TEST(largest_message_is_the_limit)
{
	static const uint8_t data[REPLICA_COMMAND_MAX / REPLICA_BATCH_MAX + 1];
	static struct replica_entry entries[REPLICA_BATCH_MAX];
	struct replica_message message = {
		REPLICA_APPEND, 7, 1, 2, 5, .append = { 9, 4, 8, entries, REPLICA_BATCH_MAX }
	};
	struct keel_buffer out = { 0 };

	for (unsigned i = 0; i < REPLICA_BATCH_MAX; i++)
		entries[i] = (struct replica_entry){ 5, data, sizeof(data) - 1, REPLICA_ENTRY_COMMAND };
	ck_assert_int_eq(peer_frame_encode(&out, &message), 0);
	ck_assert_int_eq(peer_frame_decode(&frame, out.data, out.len), PEER_OK);
	entries[0].len++;
	ck_assert_int_eq(peer_frame_encode(&out, &message), -EINVAL);
	ck_assert_uint_eq(out.len, PEER_HEADER_SIZE + PEER_BODY_MAX);
	keel_buffer_free(&out);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("peer_frame");
	TCase *tc = tcase_create("frame");
	SRunner *runner;
	int failed;

	tcase_add_test(tc, format_is_stable);
	tcase_add_test(tc, prefix_asks_for_more);
	tcase_add_loop_test(tc, bad_frames_are_refused, 0, sizeof(changes) / sizeof(changes[0]));
	tcase_add_test(tc, largest_message_is_the_limit);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
