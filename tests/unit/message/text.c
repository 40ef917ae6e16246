// SPDX-License-Identifier: GPL-2.0-or-later
/* Texts found in the bodies of parts as they are stored. */
#include "porcupined/message/text.h"
#include "tools/lib/keel/cleanup.h"

#include <check.h>
#include <errno.h>
#include <stdlib.h>

#define CAFE "caf\xc3\xa9 noir"

static const struct row {
	const char *encoding, *charset, *body, *needle;
	bool found;
} rows[] = {
	{ NULL, NULL, "Un CAFE\xcc\x81\r\nnoir.", CAFE, true },
	{ "8bit", "utf-8", "Un caf\xc3\xa9 noir.", CAFE, true },
	{ "8bit", "iso-8859-1", "Un caf\xe9 noir.", CAFE, true },
	{ "8bit", "utf-8", "Un caf\xe9 noir.", CAFE, false },
	{ "quoted-printable", "iso-8859-1", "Un caf=\r\n=E9 no=\r\nir.", CAFE, true },
	{ "quoted-printable", "utf-8", "Un caf=C3=\r\n=89 \r\n noir", CAFE, true },
	{ "7bit", "utf-8", "Un caf=C3=A9 noir.", CAFE, false },
	{ "base64", "utf-8", "VW4gY2Fm\r\nw6kgbm9pci4=", CAFE, true },
	{ "base64", "utf-16be", "AGMAYQBmAOkAIABuAG8AaQBy", CAFE, true },
	{ "base64", "utf-16be", "AGMAYQBmAOkAIABuAG8AaQ==", CAFE, false },
	{ "7bit", "iso-2022-jp", "\x1b$BF|K\\\x1b(B!", "\xe6\x97\xa5\xe6\x9c\xac!", true },
	{ "x", "x", "Un cafe noir", "Cafe Noir", true },
	{ "quoted-printable", "windows-1255", "=F9", "\xd7\xa9", true }, /* iconv gives the letter at the end only */
	{ "quoted-printable", "utf-8", "a=4", "=4", true },
};

static void feed(struct message_text_finder *f, const char *text, size_t n)
{
	char *copy = malloc(n ? n : 1);

	memcpy(copy, text, n);
	ck_assert_int_eq(message_text_finder_feed(f, copy, n), 0);
	free(copy);
}

START_TEST(found_however_it_is_cut)
{
	const struct row *row = &rows[_i];
	const size_t n = strlen(row->body);

	for (size_t cut = 0; cut <= n; cut++) {
		struct message_text_finder f;

		ck_assert_int_eq(message_text_finder_init(&f, row->encoding, row->charset, row->needle,
							  strlen(row->needle), false),
				 0);
		feed(&f, row->body, cut);
		feed(&f, row->body + cut, n - cut);
		ck_assert_int_eq(message_text_finder_end(&f), 0);
		ck_assert_int_eq(message_text_finder_found(&f), row->found);
		message_text_finder_free(&f);
	}
}
END_TEST

START_TEST(part_after_part)
{
	struct message_text_finder f;

	ck_assert_int_eq(message_text_finder_init(&f, "base64", "koi8-r", "abc", 3, false), 0);
	feed(&f, "YWI=", 4);
	ck_assert_int_eq(message_text_finder_end(&f), 0);
	ck_assert_int_eq(message_text_finder_next(&f, "quoted-printable", NULL), 0);
	feed(&f, "c=61", 4);
	ck_assert(!message_text_finder_found(&f));
	/* without an end, too */
	ck_assert_int_eq(message_text_finder_next(&f, NULL, "utf-8"), 0);
	feed(&f, "bc", 2);
	ck_assert(!message_text_finder_found(&f));
	feed(&f, "abc", 3);
	ck_assert(message_text_finder_found(&f));
	ck_assert_int_eq(message_text_finder_next(&f, NULL, "koi8-r"), 0);
	ck_assert(message_text_finder_found(&f));
	message_text_finder_free(&f);
}
END_TEST

START_TEST(a_needle_too_long)
{
	static char needle[UINT16_MAX + 1];
	struct message_text_finder f;

	memset(needle, 'a', sizeof(needle));
	ck_assert_int_eq(message_text_finder_init(&f, NULL, "koi8-r", needle, sizeof(needle), false), -EMSGSIZE);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("message_text");
	TCase *tc = tcase_create("text");
	SRunner *runner;
	int failed;

	tcase_add_loop_test(tc, found_however_it_is_cut, 0, KEEL_COUNT(rows));
	tcase_add_test(tc, part_after_part);
	tcase_add_test(tc, a_needle_too_long);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
