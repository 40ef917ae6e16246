// SPDX-License-Identifier: GPL-2.0-or-later
/* Charsets to UTF-8: whole, cut at every place, and octet by octet. */
#include "porcupined/message/charset.h"
#include "tools/lib/keel/cleanup.h"

#include <check.h>
#include <errno.h>
#include <stdlib.h>

#define BAD "\xef\xbf\xbd"

static const struct row {
	const char *charset, *input, *output;
	size_t n; /* of input; 0 = its length */
} rows[] = {
	{ NULL, "plain\r\n", "plain\r\n" },
	{ "US-ASCII", "caf\xc3\xa9 \xe9", "caf\xc3\xa9 " BAD },
	{ "utf-8", "\xf0\x9f\x90\x9f\xe2\x82\xac\xdf\xbf", "\xf0\x9f\x90\x9f\xe2\x82\xac\xdf\xbf" },
	/* Unicode 3.9, table 3-8 */
	{ "UTF-8",
	  "a\xf1\x80\x80\xe1\x80\xc2"
	  "b\x80"
	  "c\x80\xbf"
	  "d",
	  "a" BAD BAD BAD "b" BAD "c" BAD BAD "d" },
	{ "UTF-8", "\xc0\xaf\xe0\x80\xbf\xed\xa0\x80\xf4\x90\x80\x80\xf5",
	  BAD BAD BAD BAD BAD BAD BAD BAD BAD BAD BAD BAD BAD },
	{ "UTF-8", "\xe2\x82", BAD },
	{ "UTF-8", "\xf0\x90\x80\x80\xf4\x8f\xbf\xbf\xee\x80\x80", "\xf0\x90\x80\x80\xf4\x8f\xbf\xbf\xee\x80\x80" },
	{ "x-klingon", "a\xe9\x80z", "a" BAD BAD "z" },
	{ "", "a", "a" },
	{ "ISO-8859-1", "caf\xe9 \x80", "caf\xc3\xa9 \xe2\x82\xac" },
	{ "windows-1252", "\x93\x81", "\xe2\x80\x9c" BAD },
	{ "Iso-8859-15", "\xa4", "\xe2\x82\xac" },
	{ "koi8-r", "\xf0\xd2\xc9", "\xd0\x9f\xd1\x80\xd0\xb8" },
	{ "iso-2022-jp", "\x1b$B-!F|K\\\x1b(B!", "\xef\xbf\xbd日本!" }, /* after an unknown character */
	{ "euc-jp", "\xa9\xa1\xc6\xfc\xcb\xdc", "\xef\xbf\xbd日本" },
	{ "shift_jis", "\x85\x93\x93\xfa\x96\x7b", "\xef\xbf\xbd日本" },
	{ "iso-2022-jp", "\x1b$BF|K\\\x1b(B!", "\xe6\x97\xa5\xe6\x9c\xac!" },
	{ "shift_jis", "\x93\xfa\x96{\x93", "\xe6\x97\xa5\xe6\x9c\xac" BAD },
	{ "euc-jp", "\xc6\xfc\xcb\xdc", "\xe6\x97\xa5\xe6\x9c\xac" },
	{ "gb2312", "\xc4\xe3\xba\xc3", "\xe4\xbd\xa0\xe5\xa5\xbd" },
	{ "big5", "\xa7\x41\xa6\x6e", "\xe4\xbd\xa0\xe5\xa5\xbd" },
	{ "euc-kr", "\xc7\xd1", "\xed\x95\x9c" },
	{ "windows-1255", "\xf9\xd1", "\xef\xac\xaa" },
	{ "utf-7", "Hi +2D3cHw-!", "Hi \xf0\x9f\x90\x9f!" },
	{ "utf-16be",
	  "\x20\xac\xd8\x3d\xdc\x1f\xdc\x00\x00"
	  "a\x00",
	  "\xe2\x82\xac\xf0\x9f\x90\x9f" BAD "a" BAD, 11 },
	{ "utf-16", "\xfe\xff\x20\xac", "\xe2\x82\xac" },
};

static void feed(struct message_charset *c, const char *text, size_t n, struct keel_buffer *out)
{
	char *copy = malloc(n ? n : 1);

	memcpy(copy, text, n);
	ck_assert_int_eq(message_charset_feed(c, copy, n, out), 0);
	free(copy);
}

static void expect(struct message_charset *c, const struct row *row, struct keel_buffer *out)
{
	ck_assert_int_eq(message_charset_end(c, out), 0);
	ck_assert_str_eq(keel_buffer_text(out), row->output);
	keel_buffer_free(out);
}

START_TEST(converted)
{
	const struct row *row = &rows[_i];
	const size_t n = row->n ? row->n : strlen(row->input);
	struct message_charset c;
	struct keel_buffer out;

	keel_buffer_init(&out, 0);
	ck_assert_int_eq(message_charset_init(&c, row->charset), 0);
	ck_assert_int_eq(c.known, !row->charset || row->charset[0] != 'x');
	ck_assert_int_eq(c.known, message_charset_known(row->charset));
	/* one converter for all: the end makes it new */
	for (size_t cut = 0; cut <= n; cut++) {
		feed(&c, row->input, cut, &out);
		feed(&c, row->input + cut, n - cut, &out);
		expect(&c, row, &out);
	}
	for (size_t i = 0; i < n; i++)
		feed(&c, row->input + i, 1, &out);
	expect(&c, row, &out);
	message_charset_free(&c);
}
END_TEST

/* More than a block, whose borders fall into characters. */
START_TEST(long_texts)
{
	struct message_charset c;
	struct keel_buffer in, out;

	keel_buffer_init(&in, 0);
	keel_buffer_init(&out, 0);
	keel_buffer_putc(&in, 'a');
	for (unsigned i = 0; i < 3000; i++)
		keel_buffer_puts(&in, "\x93\xfa\x96{");
	ck_assert_int_eq(message_charset_init(&c, "cp932"), 0);
	ck_assert_int_eq(message_charset_feed(&c, in.data, in.len, &out), 0);
	ck_assert_int_eq(message_charset_end(&c, &out), 0);
	ck_assert_uint_eq(out.len, 1 + 3000 * 6);
	for (size_t i = 1; i < out.len; i += 6)
		ck_assert_mem_eq(out.data + i, "\xe6\x97\xa5\xe6\x9c\xac", 6);
	message_charset_free(&c);
	keel_buffer_free(&in);
	keel_buffer_free(&out);
}
END_TEST

START_TEST(a_full_buffer_is_told)
{
	static const char *const charsets[] = { "utf-8", "koi8-r", "x" };

	for (unsigned i = 0; i < KEEL_COUNT(charsets); i++) {
		struct message_charset c;
		struct keel_buffer out;

		keel_buffer_init(&out, 2);
		ck_assert_int_eq(message_charset_init(&c, charsets[i]), 0);
		ck_assert_int_eq(message_charset_feed(&c, "abcd", 4, &out), -EMSGSIZE);
		ck_assert_int_eq(message_charset_end(&c, &out), -EMSGSIZE);
		message_charset_free(&c);
		keel_buffer_free(&out);
	}
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("message_charset");
	TCase *tc = tcase_create("charset");
	SRunner *runner;
	int failed;

	tcase_add_loop_test(tc, converted, 0, KEEL_COUNT(rows));
	tcase_add_test(tc, long_texts);
	tcase_add_test(tc, a_full_buffer_is_told);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
