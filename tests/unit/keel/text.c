// SPDX-License-Identifier: GPL-2.0-or-later
#include <check.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/text.h"
#include "tools/lib/keel/utf8.h"

#define BYTES(text) .bytes = (text), .n = sizeof(text) - 1

static const struct {
	const char *bytes;
	size_t n;
	const char *encoding;
	int ret;
	const char *result; /* the text, or the start of the error */
} files[] = {
	{ BYTES(""), .result = "" },
	{ BYTES(""), .encoding = "windows-1250", .result = "" },
	{ BYTES("\xef\xbb\xbfŁ\r\n\r\r\nř\n\x1a"), .result = "Ł\n\n\nř\n" },
	{ BYTES("\xff\xfe\x41\x01\r\0\n\0\x3e\xd8\x94\xdd"), .result = "Ł\n🦔" },
	{ BYTES("\xfe\xff\x01\x41\0\r"), .encoding = "windows-1250", .result = "Ł\n" },
	{ BYTES("\xef\xbb\xbfŁ"), .encoding = "windows-1250", .result = "Ł" },
	{ BYTES("\xa3\r\n\xf8\x80"), .encoding = "windows-1250", .result = "Ł\nř€" },
	{ BYTES("Ł"), .encoding = "", .result = "Ł" },
	{ BYTES("Minh"), .encoding = "windows-1258", .result = "Minh" },
	{ BYTES("x\0y\0"), .encoding = "utf-16le", .result = "xy" },
	{ BYTES("x\r\ny\r\xa3"), .ret = -EILSEQ, .result = "line 3 is not UTF-8" },
	{ BYTES("\xef\xbb\xbf\xa3"), .encoding = "windows-1250", .ret = -EILSEQ, .result = "line 1 is not UTF-8" },
	{ BYTES("x\r\n\x81"), .encoding = "windows-1250", .ret = -EILSEQ,
	  .result = "line 2 is not valid windows-1250" },
	{ BYTES("\xff\xfe\n\0x"), .ret = -EILSEQ, .result = "line 2 is not valid UTF-16" },
	{ BYTES("\xa3\nx\0y\0"), .ret = -EBADMSG, .result = "not a text file: line 2 contains a NUL byte" },
	{ BYTES("\x80\x80\x80\x80\x80\x80"), .encoding = "windows-1250", .ret = -EMSGSIZE,
	  .result = "the text has more" },
	{ BYTES("x"), .encoding = "polish", .ret = -EINVAL, .result = "cannot convert from polish" },
};

START_TEST(file_is_converted_or_refused)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = 16 }, error = { 0 };
	int ret;

	ck_assert_int_eq(keel_buffer_append(&text, files[_i].bytes, files[_i].n), 0);
	ret = keel_text_normalize(&text, files[_i].encoding, &error);
	if (!ret)
		ret = keel_utf8_check(&text, "", &error);
	ck_assert_int_eq(ret, files[_i].ret);
	if (ret)
		ck_assert_msg(!strncmp(keel_buffer_text(&error), files[_i].result, strlen(files[_i].result)), "%s",
			      keel_buffer_text(&error));
	else
		ck_assert_str_eq((const char *)text.data, files[_i].result);
}

/* The comment of a settings file may have any bytes. */
START_TEST(unnamed_bytes_stay)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	keel_buffer_puts(&text, "# \xe4\r\n");
	ck_assert_int_eq(keel_text_normalize(&text, NULL, NULL), 0);
	ck_assert_str_eq((const char *)text.data, "# \xe4\n");
}

int main(void)
{
	Suite *suite = suite_create("keel_text");
	TCase *tc = tcase_create("text");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_add_loop_test(tc, file_is_converted_or_refused, 0, KEEL_COUNT(files));
	tcase_add_test(tc, unnamed_bytes_stay);
	suite_add_tcase(suite, tc);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
