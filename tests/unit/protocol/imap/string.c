// SPDX-License-Identifier: GPL-2.0-or-later
/* Strings, literals and atoms (RFC 3501 4.3, 9). */
#include "porcupined/protocol/imap/string.h"
#include "tools/lib/keel/cleanup.h"

#include <check.h>
#include <errno.h>
#include <stdlib.h>

#define TEXT(text) text, sizeof(text) - 1

static const struct row {
	const char *text;
	size_t n;
	const char *string, *astring;
} rows[] = {
	{ TEXT(""), "\"\"", "\"\"" },
	{ TEXT("INBOX"), "\"INBOX\"", "INBOX" },
	{ TEXT("a b"), "\"a b\"", "\"a b\"" },
	{ TEXT("a]b"), "\"a]b\"", "a]b" },
	{ TEXT("nIl"), "\"nIl\"", "\"nIl\"" },
	{ TEXT("nile"), "\"nile\"", "nile" },
	{ TEXT("a%"), "\"a%\"", "\"a%\"" },
	{ TEXT("a*"), "\"a*\"", "\"a*\"" },
	{ TEXT("{3}"), "\"{3}\"", "\"{3}\"" },
	{ TEXT("\"a\\b\""), "\"\\\"a\\\\b\\\"\"", "\"\\\"a\\\\b\\\"\"" },
	{ TEXT("\x01\x7f"), "\"\x01\x7f\"", "\"\x01\x7f\"" },
	{ TEXT("a\r\nb"), "{4}\r\na\r\nb", "{4}\r\na\r\nb" },
	{ TEXT("\n"), "{1}\r\n\n", "{1}\r\n\n" },
	{ TEXT("\xc3\xbc"), "{2}\r\n\xc3\xbc", "{2}\r\n\xc3\xbc" },
	{ TEXT("a\0b\0"), "{4}\r\na?b?", "{4}\r\na?b?" },
};

START_TEST(strings)
{
	const struct row *row = &rows[_i];
	struct keel_buffer out;

	keel_buffer_init(&out, 0);
	imap_string_append(&out, row->text, row->n);
	ck_assert_str_eq(keel_buffer_text(&out), row->string);
	keel_buffer_clear(&out);
	imap_nstring_append(&out, row->text, row->n);
	ck_assert_str_eq(keel_buffer_text(&out), row->string);
	keel_buffer_clear(&out);
	imap_astring_append(&out, row->text, row->n);
	ck_assert_str_eq(keel_buffer_text(&out), row->astring);
	keel_buffer_free(&out);
}
END_TEST

START_TEST(nothing_and_no_room)
{
	struct keel_buffer out;

	keel_buffer_init(&out, 8);
	imap_nstring_append(&out, NULL, 0);
	ck_assert_str_eq(keel_buffer_text(&out), "NIL");
	imap_string_append(&out, "\0\0\0\0", 4);
	ck_assert_int_eq(out.failed, -EMSGSIZE);
	keel_buffer_free(&out);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("imap_string");
	TCase *tc = tcase_create("string");
	SRunner *runner;
	int failed;

	tcase_add_loop_test(tc, strings, 0, KEEL_COUNT(rows));
	tcase_add_test(tc, nothing_and_no_room);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
