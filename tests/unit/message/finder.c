// SPDX-License-Identifier: GPL-2.0-or-later
/* Texts found in texts: the rule of folding, matches over cuts, hostile texts. */
#include "porcupined/message/finder.h"
#include "tools/lib/keel/cleanup.h"

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <time.h>
#include <unicase.h>
#include <unictype.h>
#include <uninorm.h>
#include <unistr.h>

static const struct row {
	const char *needle, *text;
	bool found;
} rows[] = {
	{ "", "", true },
	{ "\xc2\xad", "x", true }, /* a soft hyphen is nothing */
	{ "a", "", false },
	{ "Porcupine", "a pORCUPINE!", true },
	{ "porcupine", "porcupin", false },
	{ "aab", "aaaab", true },
	{ "abab ac", "abab ab abab abab ac", true },
	{ "abcabd", "abcabcabd", true },
	/* accents, composed or not */
	{ "caf\xc3\xa9", "CAFE\xcc\x81", true },
	{ "cafe\xcc\x81", "Caf\xc3\x89 noir", true },
	{ "cafe", "caf\xc3\xa9", true },
	{ "caf\xc3\xa9", "cafe", false },
	{ "a\xcc\xa3\xcc\x82", "\xe1\xba\xad", true },       /* dot below, circumflex */
	{ "a\xcc\x82\xcc\xa3", "a\xcc\xa3\xcc\x82", true },  /* in either order */
	{ "a\xcc\x82\xcc\x81", "a\xcc\x81\xcc\x82", false }, /* but of one class */
	/* case */
	{ "stra\xc3\x9f"
	  "e",
	  "STRASSE", true },
	{ "STRA\xe1\xba\x9e"
	  "E",
	  "strasse", true },
	{ "\xd0\x9f\xd1\x80\xd0\xb8\xd0\xb2\xd0\xb5\xd1\x82", "\xd0\xbf\xd0\xa0\xd0\x98\xd0\x92\xd0\x95\xd0\xa2",
	  true },
	{ "\xce\xa3\xce\xaf\xcf\x83\xcf\x85\xcf\x86\xce\xbf\xcf\x82",
	  "\xce\xa3\xce\x8a\xce\xa3\xce\xa5\xce\xa6\xce\x9f\xce\xa3", true },
	{ "\xc4\xb1rmak", "IRMAK", true },
	/* compatibility: ligature, wide letters, half-wide kana with its mark, Hangul */
	{ "office",
	  "o\xef\xac\x83"
	  "ce",
	  true },
	{ "abc", "\xef\xbc\xa1\xef\xbc\xa2\xef\xbc\xa3", true },
	{ "\xe3\x82\xac", "\xef\xbd\xb6\xef\xbe\x9e", true },
	{ "\xed\x95\x9c", "\xe1\x84\x92\xe1\x85\xa1\xe1\x86\xab", true },
	/* white space */
	{ "two words", "two\r\n \t words", true },
	{ "two  \n words", "two words", true },
	{ "two words", "twowords", false },
	{ "two words", "two\xc2\xa0\xe3\x80\x80\xe2\x80\xa8words", true },
	{ " a", "\r\na", true },
	{ "hyphen", "hy\xc2\xadphen", true },
	/* what is no UTF-8 is no letter */
	{ "a",
	  "\xe2\x82"
	  "a",
	  true },
	{ "a b",
	  "a\xff"
	  "b",
	  false },
	{ "\xff", "x\xef\xbf\xbdx", true },
	{ "\xff", "x\xe2\x82", true }, /* known at the end only */
};

static void feed(struct message_finder *f, const char *text, size_t n)
{
	char *copy = malloc(n ? n : 1);

	memcpy(copy, text, n);
	message_finder_feed(f, copy, n);
	free(copy);
}

START_TEST(found_however_it_is_cut)
{
	const struct row *row = &rows[_i];
	const size_t n = strlen(row->text);

	for (size_t cut = 0; cut <= n + 1; cut++) {
		struct message_finder f;

		ck_assert_int_eq(message_finder_init(&f, row->needle, strlen(row->needle), false), 0);
		if (cut <= n) {
			feed(&f, row->text, cut);
			feed(&f, row->text + cut, n - cut);
		} else {
			for (size_t i = 0; i < n; i++)
				feed(&f, row->text + i, 1);
		}
		message_finder_end(&f);
		ck_assert_int_eq(message_finder_found(&f), row->found);
		message_finder_free(&f);
	}
}
END_TEST

START_TEST(no_match_over_an_end)
{
	struct message_finder f;

	ck_assert_int_eq(message_finder_init(&f, "ab", 2, false), 0);
	feed(&f, "a", 1);
	message_finder_end(&f);
	feed(&f, "b", 1);
	ck_assert(!message_finder_found(&f));
	feed(&f, "ab", 2);
	ck_assert(message_finder_found(&f));
	message_finder_end(&f);
	ck_assert(message_finder_found(&f));
	message_finder_free(&f);
}
END_TEST

static size_t fold(const uint8_t *text, size_t n, uint8_t out[2 * MESSAGE_FOLD_ROOM])
{
	struct message_fold f = { 0 };
	const uint8_t *at = text;
	const size_t len = message_fold_feed(&f, &at, text + n, out, 2 * MESSAGE_FOLD_ROOM);

	ck_assert_ptr_eq(at, text + n);
	return len + message_fold_end(&f, out + len);
}

/* Where characters are that have a case or are made of others, and nearly all accents; of the rest some do. */
static ucs4_t next_character(ucs4_t c)
{
	const bool dense = c < 0x3400 || (c >= 0xa000 && c < 0xac00) || (c >= 0xf900 && c < 0x12000) ||
			   (c >= 0x1d000 && c < 0x1f300) || (c >= 0x2f800 && c < 0x2fa20);

	return c + (dense ? 1 : 32);
}

/* Characters against libunistring's own folding: c and NFKD(fold(NFKD(c))) give the same. */
START_TEST(characters)
{
	for (ucs4_t c = 1; c < 0x110000; c = next_character(c)) {
		uint8_t text[8], one[2 * MESSAGE_FOLD_ROOM], two[2 * MESSAGE_FOLD_ROOM], apart[256], folded[256];
		const int n = u8_uctomb(text, c, sizeof(text));
		size_t apart_n = sizeof(apart), folded_n = sizeof(folded), one_n;

		if (n < 0)
			continue;
		ck_assert_ptr_eq(u8_normalize(UNINORM_NFKD, text, (size_t)n, apart, &apart_n), apart);
		ck_assert_ptr_eq(u8_casefold(apart, apart_n, NULL, UNINORM_NFKD, folded, &folded_n), folded);
		one_n = fold(text, (size_t)n, one);
		if (one_n != fold(folded, folded_n, two) || memcmp(one, two, one_n) != 0)
			ck_abort_msg("U+%04X", (unsigned)c);
		/* and what came out is folded already */
		if (one_n != fold(one, one_n, two) || memcmp(one, two, one_n) != 0)
			ck_abort_msg("U+%04X is not folded once for all", (unsigned)c);
	}
}
END_TEST

/* The plain way to say it, on few letters: strstr. */
START_TEST(against_strstr)
{
	uint64_t state = 1;
	unsigned found = 0;

	for (unsigned round = 0; round < 20000; round++) {
		char needle[9], text[41];
		struct message_finder f;
		size_t n;

		for (size_t i = 0; i < sizeof(needle) + sizeof(text); i++) {
			state = state * 6364136223846793005 + 1442695040888963407;
			*(i < sizeof(needle) ? needle + i : text + i - sizeof(needle)) =
				(char)('a' + (state >> 60) / 8);
		}
		n = 1 + (state >> 40) % (sizeof(needle) - 1);
		needle[n] = text[sizeof(text) - 1] = '\0';
		ck_assert_int_eq(message_finder_init(&f, needle, n, false), 0);
		feed(&f, text, sizeof(text) - 1);
		ck_assert_int_eq(message_finder_found(&f), strstr(text, needle) != NULL);
		found += message_finder_found(&f);
		message_finder_free(&f);
	}
	ck_assert_uint_gt(found, 5000);
	ck_assert_uint_lt(found, 19000);
}
END_TEST

/* Texts that cost a naive finder the product of both lengths, and runs of accents. */
START_TEST(hostile_texts)
{
	static const struct {
		const char *needle, *text;
		size_t size; /* of the needle */
	} some[] = {
		{ "a", "a", 30000 },
		{ "ab", "ab", 30000 },
		{ "\xcc\x81", "\xcc\x81", 30000 },
		{ "\xcc\x81", "\xcc\x81\xcc\xa3", 30000 },
		{ "\xef\xb7\xba", "\xef\xb7\xba", 5000 }, /* 18 characters each */
	};
	enum { SIZE = 1000000 };

	for (unsigned i = 0; i < KEEL_COUNT(some); i++) {
		const clock_t start = clock();
		struct keel_buffer needle, text;
		struct message_finder f;

		keel_buffer_init(&needle, 0);
		keel_buffer_init(&text, 0);
		while (needle.len < some[i].size)
			keel_buffer_puts(&needle, some[i].needle);
		keel_buffer_putc(&needle, '!');
		while (text.len < SIZE)
			keel_buffer_puts(&text, some[i].text);
		ck_assert_int_eq(message_finder_init(&f, needle.data, needle.len, false), 0);
		message_finder_feed(&f, text.data, text.len);
		ck_assert(!message_finder_found(&f));
		message_finder_feed(&f, needle.data, needle.len);
		message_finder_end(&f);
		ck_assert(message_finder_found(&f));
		ck_assert_int_lt((clock() - start) / CLOCKS_PER_SEC, 10);
		message_finder_free(&f);
		keel_buffer_free(&needle);
		keel_buffer_free(&text);
	}
}
END_TEST

START_TEST(a_needle_too_long)
{
	static char needle[UINT16_MAX + 1];
	struct message_finder f;

	memset(needle, 'a', sizeof(needle));
	ck_assert_int_eq(message_finder_init(&f, needle, sizeof(needle), false), -EMSGSIZE);
	ck_assert_int_eq(message_finder_init(&f, needle, sizeof(needle) - 1, false), 0);
	message_finder_free(&f);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("message_finder");
	TCase *tc = tcase_create("finder");
	SRunner *runner;
	int failed;

	tcase_set_timeout(tc, 60);
	tcase_add_loop_test(tc, found_however_it_is_cut, 0, KEEL_COUNT(rows));
	tcase_add_test(tc, no_match_over_an_end);
	tcase_add_test(tc, characters);
	tcase_add_test(tc, against_strstr);
	tcase_add_test(tc, hostile_texts);
	tcase_add_test(tc, a_needle_too_long);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
