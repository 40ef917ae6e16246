// SPDX-License-Identifier: GPL-2.0-or-later
#include <check.h>
#include <stdlib.h>

#include "porcupined/message/preview.h"
#include "porcupined/message/subject.h"

static struct message_text text_of(const char *text)
{
	return (struct message_text){ (const uint8_t *)text, strlen(text) };
}

static void subject_check(const char *subject, const char *expected, bool is_reply)
{
	struct keel_buffer mapped = { 0 };
	struct message_text base;
	bool reply;

	ck_assert_int_eq(message_casemap_append(&mapped, text_of(subject)), 0);
	base = message_subject_base(text_of(keel_buffer_text(&mapped)), &reply);
	ck_assert_msg(base.len == strlen(expected) && !memcmp(base.at, expected, base.len) && reply == is_reply,
		      "\"%.100s\" gives \"%.*s\", reply %d", subject, (int)base.len, base.at, reply);
	keel_buffer_free(&mapped);
}

START_TEST(base_subjects)
{
	subject_check("", "", false);
	subject_check(" a \t\r\n b ", "A B", false);
	subject_check("Re: re:FW: Fwd [2] : a", "A", true);
	subject_check("Re [2]: [list] [x] Fw: a (fwd) (FWD)", "A", true);
	subject_check("[list] a [b]", "A [B]", false);
	subject_check("[list] [only]", "[ONLY]", false);
	subject_check("[a[b] c", "[A[B] C", false);
	subject_check("Re: [Fwd: [l] Re: a (fwd)]", "A", true);
	subject_check("[fwd: a] b", "B", false);
	subject_check("Reason: a", "REASON: A", false);
	subject_check("Re:", "", true);
	subject_check("=?iso-8859-1?q?Re=3A_caf=E9=00?=", "CAFE\xcc\x81", true);
	subject_check("\xd0\xb4\xd0\x90 \xc3\x9f \xff", "\xd0\x94\xd0\x90 \xc3\x9f \xef\xbf\xbd", false);
}
END_TEST

static void preview_check(const char *text, bool html, const char *expected)
{
	struct keel_buffer out = { 0 };

	ck_assert_int_eq(message_preview_append(&out, text_of(text), html), 0);
	ck_assert_str_eq(keel_buffer_text(&out), expected);
	keel_buffer_free(&out);
}

START_TEST(previews)
{
	preview_check("\r\n Hello,\r\n\r\n> quoted\r\n\ta <b> &amp; \x1b\r\n", false, "Hello, a <b> &amp;");
	preview_check("> only\r\n> quotes", false, "> only > quotes");
	preview_check("<!DOCTYPE html><title>t</title><STYLE>p>a{}</b></style ><!-- <p>no -->he<B>ll</b>o<br>you", true,
		      "hello you");
	preview_check("<img alt=\"a > b\">1 < 2 &lt;&#51;&#x34;&auml;&euro;&yuml;&rarr; &x; &", true,
		      "1 < 2 <34\xc3\xa4\xe2\x82\xac\xc3\xbf\xe2\x86\x92 &x; &");
	preview_check("a&nbsp;&zwnj;&nbsp;&#847; b<blockquote>c<blockquote>d</blockquote>e</blockquote>f", true,
		      "a b f");
	preview_check("&#xd800;&#99999999;&#10;a<script>b", true, "\xef\xbf\xbd\xef\xbf\xbd a");
	preview_check("a<", true, "a<");
}
END_TEST

START_TEST(a_preview_ends_after_200_characters)
{
	struct keel_buffer text = { 0 }, out = { 0 };

	for (int i = 0; i < 300; i++)
		keel_buffer_puts(&text, "\xc3\xa4");
	message_preview_append(&out, (struct message_text){ text.data, text.len }, false);
	ck_assert_uint_eq(out.len, 400);
	keel_buffer_free(&text);
	keel_buffer_free(&out);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("message_subject");
	TCase *tc = tcase_create("message_subject");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_set_timeout(tc, 120);
	tcase_add_test(tc, base_subjects);
	tcase_add_test(tc, previews);
	tcase_add_test(tc, a_preview_ends_after_200_characters);
	suite_add_tcase(suite, tc);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
