// SPDX-License-Identifier: GPL-2.0-or-later
/* Every extent of every stored form gives the original's bytes, and no damaged payload gives others. */
#include "porcupined/store/log/unpack.h"

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/frame/pack.h"
#include "porcupined/store/frame/zstd.h"
#include "tools/lib/keel/cleanup.h"

#define HEADER "Subject: a file\r\n\r\n"
#define WIDTH 76

static const uint8_t forms[] = { 0, RECORD_ZSTD, RECORD_FRAMES };
static struct keel_buffer text, payload, lent;
static struct unpacker model;
static size_t loaded;
static unsigned seed, loads, failing_load;

/* Lends a copy of the exact size, so that the sanitizer sees any use beyond it or after the next call. */
static int load(void *arg, uint32_t offset, size_t n, const uint8_t **data)
{
	ck_assert_uint_le(offset + n, payload.len);
	if (++loads == failing_load)
		return -EAGAIN;
	free(lent.data);
	lent.data = malloc(n + 1);
	*data = memcpy(lent.data, payload.data + offset, n);
	loaded += n;
	return 0;
}

static void body_make(uint8_t flags, unsigned lines)
{
	static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
	static const uint8_t digest[RECORD_DIGEST];

	keel_buffer_clear(&text);
	keel_buffer_clear(&payload);
	keel_buffer_puts(&text, HEADER);
	for (unsigned line = 0; line < lines; line++) {
		for (unsigned i = 0; i < WIDTH; i++)
			keel_buffer_putc(&text, letters[rand_r(&seed) % 64]);
		keel_buffer_puts(&text, line % 5000 == 4999 ? "\r\n--between\r\n" : "\r\n");
	}
	if (flags == RECORD_FRAMES) {
		ck_assert_int_eq(frame_pack_all(text.data, text.len, &payload), 0);
	} else if (flags == RECORD_ZSTD) {
		keel_buffer_reserve(&payload, text.len + 4096);
		payload.len = (size_t)frame_zstd_compress(payload.data, payload.cap, text.data, text.len);
	} else {
		keel_buffer_append(&payload, text.data, text.len);
	}
	keel_buffer_append(&payload, digest, sizeof(digest));
	model = (struct unpacker){ .flags = flags,
				   .length = (uint32_t)payload.len,
				   .raw = (uint32_t)text.len + RECORD_DIGEST,
				   .crc = crc32c(0, payload.data, payload.len),
				   .load = load };
}

static void teardown(void)
{
	keel_buffer_free(&text);
	keel_buffer_free(&payload);
	keel_buffer_free(&lent);
}

/* Repeats a call whose load would have blocked. */
static int extent_read(struct message_extent extent, struct keel_buffer *out)
{
	KEEL_CLEANUP(unpack_exit) struct unpacker unpacker = model;

	unpacker.extent = extent;
	keel_buffer_clear(out);
	loaded = loads = 0;
	for (;;) {
		const uint8_t *data;
		const ssize_t n = unpack_next(&unpacker, &data);

		if (n > 0)
			keel_buffer_append(out, data, (size_t)n);
		else if (n != -EAGAIN)
			return (int)n;
	}
}

static void bytes_check(const uint8_t *data, size_t n, size_t offset)
{
	ck_assert(!n || (offset + n <= text.len && !memcmp(data, text.data + offset, n)));
}

/* Returns the bytes that the outline omits. */
static size_t outline_check(const struct keel_buffer *outline)
{
	size_t offset = 0, omitted = 0;

	for (size_t at = 0; at < outline->len;) {
		struct message_run run;

		memcpy(&run, outline->data + at, sizeof(run));
		at += sizeof(run);
		if (run.lines) {
			ck_assert_uint_eq(run.size, (size_t)run.lines * (WIDTH + 2));
			ck_assert(!memchr(text.data + offset, '-', run.size));
			omitted += run.size;
		} else {
			bytes_check(outline->data + at, run.size, offset);
			at += run.size;
		}
		offset += run.size;
	}
	ck_assert_uint_eq(offset, text.len);
	return omitted;
}

/* _i: the form. */
START_TEST(extents_give_the_original)
{
	static const unsigned sizes[] = { 0, 100, 6000, 20000 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out = { 0 };

	for (size_t i = 0; i < sizeof(sizes) / sizeof(*sizes); i++) {
		body_make(forms[_i], sizes[i]);
		for (failing_load = 0; failing_load < 8; failing_load++) {
			const size_t from = failing_load ? (size_t)rand_r(&seed) % (text.len + 9) : 1;
			const size_t to = failing_load ? from + (size_t)rand_r(&seed) % text.len : SIZE_MAX;

			ck_assert_int_eq(extent_read((struct message_extent){ 0 }, &out), 0);
			ck_assert_uint_eq(out.len, text.len);
			bytes_check(out.data, out.len, 0);
			ck_assert_int_eq(extent_read((struct message_extent){ .kind = MESSAGE_EXTENT_HEADER }, &out),
					 0);
			ck_assert_str_eq(keel_buffer_text(&out), HEADER);
			ck_assert_int_eq(extent_read((struct message_extent){ .kind = MESSAGE_EXTENT_OUTLINE }, &out),
					 0);
			outline_check(&out);
			ck_assert_int_eq(extent_read((struct message_extent){ MESSAGE_EXTENT_RANGE, from, to }, &out),
					 0);
			ck_assert_uint_ge(from + out.len, MIN(to, text.len));
			bytes_check(out.data, out.len, from);
		}
	}
}
END_TEST

START_TEST(only_the_needed_frames_are_loaded)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out = { 0 };

	body_make(RECORD_FRAMES, 20000);
	ck_assert_int_eq(extent_read((struct message_extent){ .kind = MESSAGE_EXTENT_HEADER }, &out), 0);
	ck_assert_uint_lt(loaded, 1000);
	ck_assert_int_eq(extent_read((struct message_extent){ .kind = MESSAGE_EXTENT_OUTLINE }, &out), 0);
	ck_assert_uint_gt(outline_check(&out), text.len - 2000);
	ck_assert_uint_lt(loaded, 2000);
	ck_assert_int_eq(extent_read((struct message_extent){ MESSAGE_EXTENT_RANGE, 900000, 900001 }, &out), 0);
	ck_assert_uint_lt(loaded, FRAME_SIZE_MAX);
}
END_TEST

/* _i: the form. Flips every byte of the table and the digest, and some of the others. */
START_TEST(damage_gives_no_byte)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out = { 0 };

	body_make(forms[_i], 300);
	for (size_t at = 0; at < payload.len; at += at < 100 || at + 1000 > payload.len ? 1 : 499) {
		payload.data[at] ^= 0x10;
		ck_assert_int_eq(extent_read((struct message_extent){ 0 }, &out), -EBADMSG);
		ck_assert_uint_eq(out.len, 0);
		extent_read((struct message_extent){ MESSAGE_EXTENT_RANGE, 5, text.len }, &out);
		bytes_check(out.data, out.len, 5);
		payload.data[at] ^= 0x10;
	}
}
END_TEST

/* _i: the packed form. */
START_TEST(a_claimed_size_is_refused)
{
	KEEL_CLEANUP(unpack_exit) struct unpacker unpacker = { 0 };
	const uint8_t *data;

	body_make(forms[_i], 300);
	unpacker = model;
	unpacker.raw = UINT32_MAX;
	ck_assert_int_eq(unpack_next(&unpacker, &data), -EBADMSG);
	ck_assert_uint_eq(unpacker.out.cap, 0);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("unpack");
	TCase *tcase = tcase_create("unpack");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, NULL, teardown);
	tcase_add_loop_test(tcase, extents_give_the_original, 0, 3);
	tcase_add_test(tcase, only_the_needed_frames_are_loaded);
	tcase_add_loop_test(tcase, damage_gives_no_byte, 0, 3);
	tcase_add_loop_test(tcase, a_claimed_size_is_refused, 1, 3);
	suite_add_tcase(suite, tcase);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
