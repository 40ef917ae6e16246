// SPDX-License-Identifier: GPL-2.0-or-later
/* The pure parts of the search index. */
#include <check.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/mail/value/lsn_list.h"
#include "porcupined/search/catalog.h"
#include "tools/lib/keel/cleanup.h"

#define MESSAGES 70 /* more columns than one word of a row has */
#define SCHEME 7
#define PROBES_MAX 32

static struct store_message messages[MESSAGES];

static void text_feed(struct message_grams *grams, const char *text)
{
	message_grams_feed(grams, (const uint8_t *)text, strlen(text));
	message_grams_end(grams);
}

/* Message i has the words "<i/0>" to "<i/3i>", so the signatures differ in size. */
static void segment_fill(struct segment *segment)
{
	KEEL_CLEANUP(message_grams_free) struct message_grams grams = { 0 };

	for (unsigned i = 0; i < MESSAGES; i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer signature = { 0 };
		char word[32];

		messages[i] = (struct store_message){ .lsn = 10 + 3 * i, .size = i };
		ck_assert_int_eq(message_grams_begin(&grams), 0);
		for (unsigned k = 0; k <= 3 * i; k++) {
			snprintf(word, sizeof(word), "<%u/%u>", i, k);
			text_feed(&grams, word);
		}
		ck_assert_int_eq(message_grams_sign(&grams, &signature), 0);
		ck_assert_int_eq(search_segment_add(segment, &messages[i], signature.data,
						    signature.len / MESSAGE_COLUMN_BYTES),
				 0);
	}
}

static int buffer_read(void *arg, void *out, size_t len, uint64_t offset)
{
	const struct keel_buffer *bytes = arg;

	if (offset + len > bytes->len)
		return -ENODATA;
	memcpy(out, bytes->data + offset, len);
	return 0;
}

/* Returns the LSN of the only candidate, 0 for none or several, or -errno. */
static int64_t word_find(struct keel_buffer *bytes, uint32_t scheme, const char *word)
{
	KEEL_CLEANUP(search_segment_close)
	struct segment_file file = { .scheme = scheme, .read = buffer_read, .arg = bytes };
	KEEL_CLEANUP(message_grams_free) struct message_grams grams = { 0 };
	uint32_t probes[PROBES_MAX], candidates[MESSAGES];
	size_t n = 0;
	int ret = search_segment_open(&file);

	text_feed(&grams, word);
	if (!ret)
		ret = search_segment_probe(&file, probes, message_grams_probe(&grams, probes, PROBES_MAX), candidates,
					   &n);
	if (ret)
		return ret;
	return n == 1 ? (int64_t)file.entries[*candidates].lsn : 0;
}

static int file_load(struct keel_buffer *bytes, struct segment *segment)
{
	KEEL_CLEANUP(search_segment_close)
	struct segment_file file = { .scheme = SCHEME, .read = buffer_read, .arg = bytes };
	const int ret = search_segment_open(&file);

	return ret ? ret : search_segment_load(&file, segment);
}

START_TEST(a_file_keeps_the_signatures)
{
	KEEL_CLEANUP(search_segment_free) struct segment segment = { 0 }, loaded = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer bytes = { 0 };

	segment_fill(&segment);
	ck_assert_int_eq(search_segment_encode(&segment, &(struct store_id){ 0 }, SCHEME, &bytes), 0);
	ck_assert_int_eq(word_find(&bytes, SCHEME, "<69/200>"), messages[69].lsn);
	ck_assert_int_eq(word_find(&bytes, SCHEME, "<40/111>"), messages[40].lsn);
	ck_assert_int_eq(word_find(&bytes, SCHEME + 1, "<40/111>"), -ESTALE);
	ck_assert_int_eq(file_load(&bytes, &loaded), 0);
	ck_assert_uint_eq(loaded.signatures.len, segment.signatures.len);
	ck_assert_mem_eq(loaded.signatures.data, segment.signatures.data, segment.signatures.len);
	ck_assert_int_eq(file_load(&bytes, &loaded), -EBADMSG);

	search_segment_reduce(&segment, messages + 41, MESSAGES - 41);
	keel_buffer_clear(&bytes);
	ck_assert_int_eq(search_segment_encode(&segment, &(struct store_id){ 0 }, SCHEME, &bytes), 0);
	ck_assert_int_eq(word_find(&bytes, SCHEME, "<69/200>"), messages[69].lsn);
	ck_assert_int_eq(word_find(&bytes, SCHEME, "<40/111>"), 0);
}
END_TEST

START_TEST(damage_never_changes_an_answer)
{
	KEEL_CLEANUP(search_segment_free) struct segment segment = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer bytes = { 0 };

	segment_fill(&segment);
	ck_assert_int_eq(search_segment_encode(&segment, &(struct store_id){ 0 }, SCHEME, &bytes), 0);
	for (size_t at = 0; at < bytes.len; at += at < 100 ? 1 : 7) {
		const uint8_t intact = bytes.data[at];
		int64_t found;

		bytes.data[at] = intact ? 0 : 1;
		found = word_find(&bytes, SCHEME, "<40/111>");
		if (found != -EBADMSG && found != (int64_t)messages[40].lsn)
			ck_abort_msg("damage at %zu gives %d", at, (int)found);
		bytes.data[at] = intact;
	}
	bytes.len--;
	search_segment_free(&segment);
	ck_assert_int_eq(file_load(&bytes, &segment), -EBADMSG);
}
END_TEST

START_TEST(another_message_at_an_lsn_is_not_covered)
{
	KEEL_CLEANUP(search_segment_free) struct segment segment = { 0 };
	const struct segment_entry *entries;
	size_t n;

	segment_fill(&segment);
	entries = search_segment_entries(&segment, &n);
	ck_assert(search_segment_covers(entries, n, messages + 5, 20));
	messages[9].id.octet[3]++;
	ck_assert(!search_segment_covers(entries, n, messages + 5, 20));
	messages[30].lsn++;
	ck_assert(!search_segment_covers(entries, n, messages + 25, 20));
}
END_TEST

/* Signatures outlast the program that has made them. */
START_TEST(other_grams_need_another_version)
{
	KEEL_CLEANUP(search_segment_free) struct segment segment = { 0 };

	segment_fill(&segment);
	ck_assert_uint_eq(MESSAGE_GRAMS_VERSION, 3);
	ck_assert_uint_eq(crc32c(0, segment.signatures.data, segment.signatures.len), 2667503408u);
}
END_TEST

START_TEST(too_many_grams_pass_every_probe)
{
	KEEL_CLEANUP(message_grams_free) struct message_grams grams = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer signature = { 0 };
	uint32_t dice = 1;

	ck_assert_int_eq(message_grams_begin(&grams), 0);
	for (unsigned i = 0; i < 2000000; i++) {
		dice = dice * 1664525 + 1013904223;
		message_grams_feed(&grams, &(uint8_t){ (uint8_t)('!' + (dice >> 16) % 90) }, 1);
	}
	ck_assert_int_eq(message_grams_sign(&grams, &signature), 0);
	ck_assert_uint_eq(signature.len, MESSAGE_COLUMN_BYTES);
	for (size_t i = 0; i < signature.len; i++)
		ck_assert_uint_eq(signature.data[i], UINT8_MAX);
}
END_TEST

START_TEST(lsns_only_rise)
{
	static const uint64_t given[] = { 1, 128, 128, 5, 1ull << 40, UINT64_MAX };
	static const uint64_t kept[] = { 1, 128, 1ull << 40, UINT64_MAX };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 }, lsns = { 0 };
	uint64_t last = 0;

	for (size_t i = 0; i < KEEL_COUNT(given); i++)
		lsn_list_append(&list, &last, given[i]);
	ck_assert_int_eq(lsn_list_expand(&list, &lsns), 0);
	ck_assert_uint_eq(lsns.len, sizeof(kept));
	ck_assert_mem_eq(lsns.data, kept, sizeof(kept));
}
END_TEST

START_TEST(accounts_take_turns_and_give_way)
{
	KEEL_CLEANUP(catalog_free) struct catalog catalog = { 0 };
	struct catalog_row *rows;
	size_t n;

	for (uint8_t id = 6; id; id--)
		ck_assert_ptr_nonnull(catalog_get(&catalog, &(struct search_account){ { { id % 3 } } }));
	rows = catalog_rows(&catalog, &n);
	ck_assert_uint_eq(n, 3);
	ck_assert_ptr_null(catalog_next(&catalog));
	for (size_t i = 0; i < n; i++) {
		catalog_set_turn(&catalog, &rows[i], i == 1 ? CATALOG_DUE : CATALOG_URGENT);
		catalog_set_bytes(&catalog, &rows[i], 100);
		rows[i].searched = 10 * i;
	}
	for (const char *row = "02102012"; *row; row++)
		ck_assert_ptr_eq(catalog_next(&catalog), &rows[*row - '0']);

	ck_assert_ptr_null(catalog_victim(&catalog, &rows[0], 30));
	ck_assert_ptr_eq(catalog_victim(&catalog, &rows[2], 30), &rows[0]);
	catalog_remove(&catalog, rows);
	ck_assert_uint_eq(catalog.bytes, 200);
	ck_assert_ptr_null(catalog_victim(&catalog, &rows[1], 30));
	ck_assert_ptr_eq(catalog_victim(&catalog, &rows[1], 30 + CATALOG_KEEP_MS), &rows[0]);
	ck_assert_ptr_null(catalog_victim(&catalog, &rows[0], 30 + CATALOG_KEEP_MS));
	ck_assert_ptr_eq(catalog_victim(&catalog, NULL, 30), &rows[0]);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("search_segment");
	TCase *tc = tcase_create("search_segment");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_set_timeout(tc, 120);
	tcase_add_test(tc, a_file_keeps_the_signatures);
	tcase_add_test(tc, damage_never_changes_an_answer);
	tcase_add_test(tc, another_message_at_an_lsn_is_not_covered);
	tcase_add_test(tc, other_grams_need_another_version);
	tcase_add_test(tc, too_many_grams_pass_every_probe);
	tcase_add_test(tc, lsns_only_rise);
	tcase_add_test(tc, accounts_take_turns_and_give_way);
	suite_add_tcase(suite, tc);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
