// SPDX-License-Identifier: GPL-2.0-or-later
/* ENVELOPE (RFC 3501 7.4.2). */
#include "porcupined/protocol/imap/content/address.h"
#include "porcupined/protocol/imap/content/envelope.h"
#include "tools/lib/keel/cleanup.h"

#include <check.h>
#include <errno.h>
#include <stdlib.h>

#define A_B "((NIL NIL \"a\" \"b\"))"
#define UNDATED "(NIL NIL "
#define REST " NIL NIL NIL NIL NIL)"

static struct keel_buffer out;

static void fresh(void)
{
	keel_buffer_init(&out, 0);
}

static void release(void)
{
	keel_buffer_free(&out);
}

START_TEST(addresses)
{
	static const struct {
		const char *value, *shown;
	} rows[] = {
		{ "", "" },
		{ " , ,; (a)", "" },
		{ "a@b", "(NIL NIL \"a\" \"b\")" },
		{ "a@b, c@d.e,", "(NIL NIL \"a\" \"b\")(NIL NIL \"c\" \"d.e\")" },
		{ "John Q. Public <jqp@x.example>", "(\"John Q. Public\" NIL \"jqp\" \"x.example\")" },
		{ "\"Joe \\\"J\\\" Q\" <\"joe q\"@x>", "(\"Joe \\\"J\\\" Q\" NIL \"joe q\" \"x\")" },
		{ "=?utf-8?Q?J=C3=BC?= =?utf-8?Q?_x?= <a@b>",
		  "(\"=?utf-8?Q?J=C3=BC?= =?utf-8?Q?_x?=\" NIL \"a\" \"b\")" },
		{ "J\xc3\xbc <a@b>", "({3}\r\nJ\xc3\xbc NIL \"a\" \"b\")" },
		{ "a@b (The Name)", "(\"The Name\" NIL \"a\" \"b\")" },
		{ "<a@b> (x(y)\\))", "(\"x(y))\" NIL \"a\" \"b\")" },
		{ "N (c) <a@b>", "(\"N\" NIL \"a\" \"b\")" },
		{ "a@[192.0.2.1]", "(NIL NIL \"a\" \"[192.0.2.1]\")" },
		/* groups: RFC 5322 A.1.3 */
		{ "A Group:Ed <e@a>,j@b;",
		  "(NIL NIL \"A Group\" NIL)(\"Ed\" NIL \"e\" \"a\")(NIL NIL \"j\" \"b\")(NIL NIL NIL NIL)" },
		{ "undisclosed-recipients:;, a@b",
		  "(NIL NIL \"undisclosed-recipients\" NIL)(NIL NIL NIL NIL)(NIL NIL \"a\" \"b\")" },
		{ "g: a@b", "(NIL NIL \"g\" NIL)(NIL NIL \"a\" \"b\")(NIL NIL NIL NIL)" },
		{ ":;", "(NIL NIL \"\" NIL)(NIL NIL NIL NIL)" },
		/* obsolete: RFC 5322 A.6 */
		{ "N <@m.a,@j.b:a@b>", "(\"N\" \"@m.a,@j.b\" \"a\" \"b\")" },
		{ "j . doe @ x . (c) y", "(\"c\" NIL \"j.doe\" \"x.y\")" },
		{ "a@b\r\n\t,\r\n c@d", "(NIL NIL \"a\" \"b\")(NIL NIL \"c\" \"d\")" },
		/* no addresses, but seen in mail */
		{ "root", "(NIL NIL \"root\" \"\")" },
		{ "Mail Delivery", "(NIL NIL \"Mail Delivery\" \"\")" },
		{ "N <>", "(\"N\" NIL \"\" \"\")" },
		{ "<>", "" },
		{ "<root>", "(NIL NIL \"root\" \"\")" },
		{ "@b", "(NIL NIL \"\" \"b\")" },
		{ "@a:b", "(NIL NIL \"\" \"ab\")" },
		{ "a@b <c@d>", "(\"a@b\" NIL \"c\" \"d\")" },
		{ "a@b@c", "(NIL NIL \"a@b\" \"c\")" },
		{ "a@b; c@d", "(NIL NIL \"a\" \"b\")(NIL NIL \"c\" \"d\")" },
		{ "<a@b, c@d>", "(NIL NIL \"a\" \"b\")(NIL NIL \"c\" \"d\")" },
		{ "<a@b", "(NIL NIL \"a\" \"b\")" },
		{ "<a@b> x <c@d>, e@f", "(NIL NIL \"a\" \"b\")(NIL NIL \"e\" \"f\")" },
		{ "\"a\" <b@c", "(\"a\" NIL \"b\" \"c\")" },
		{ "\"a <b@c>, d@e", "(NIL NIL \"a <b@c>, d@e\" \"\")" },
		{ "a b: c: d;", "(NIL NIL \"a b\" NIL)(NIL NIL \"c d\" \"\")(NIL NIL NIL NIL)" },
	};

	for (unsigned i = 0; i < KEEL_COUNT(rows); i++) {
		const struct message_text value = { (const uint8_t *)rows[i].value, strlen(rows[i].value) };

		keel_buffer_clear(&out);
		ck_assert_int_eq(imap_addresses_append(&out, value), 0);
		ck_assert_str_eq(keel_buffer_text(&out), rows[i].shown);
	}
}
END_TEST

START_TEST(envelopes)
{
	static const struct {
		const char *header, *shown;
	} rows[] = {
		{ "", "(NIL NIL NIL NIL NIL NIL NIL NIL NIL NIL)" },
		{ "Date: d\r\nSubject: s\r\nFrom: f@a\r\nSender: s@a\r\nReply-To: r@a\r\nTo: t@a\r\nCc: c@a\r\nBcc: b@a\r\n"
		  "In-Reply-To: <i>\r\nMessage-ID: <m>\r\n\r\nSubject: body",
		  "(\"d\" \"s\" ((NIL NIL \"f\" \"a\")) ((NIL NIL \"s\" \"a\")) ((NIL NIL \"r\" \"a\")) ((NIL NIL \"t\" \"a\")) "
		  "((NIL NIL \"c\" \"a\")) ((NIL NIL \"b\" \"a\")) \"<i>\" \"<m>\")" },
		/* sender and reply-to default to from, also where they are empty */
		{ "from: a@b\r\n", UNDATED A_B " " A_B " " A_B REST },
		{ "from: a@b\r\nSender:\r\nReply-To: ,\r\n", UNDATED A_B " " A_B " " A_B REST },
		{ "Sender: a@b\r\n", UNDATED "NIL " A_B " NIL" REST },
		/* a field that is there but empty: "" for text, NIL for addresses */
		{ "Subject:\r\nDate: \r\nTo:\r\nMessage-Id:\r\n", "(\"\" \"\" NIL NIL NIL NIL NIL NIL NIL \"\")" },
		{ "Subject: one\r\n  two\r\nSubject: three\r\n", "(NIL \"one  two\" NIL NIL NIL NIL NIL NIL NIL NIL)" },
		{ "To: a@b\r\nTo: a@b\r\nFrom: a@b\r\nFrom: c@d\r\n",
		  UNDATED A_B " " A_B " " A_B " ((NIL NIL \"a\" \"b\")(NIL NIL \"a\" \"b\")) NIL NIL NIL NIL)" },
		{ "Subject: a\" \\)\r\n", "(NIL \"a\\\" \\\\)\" NIL NIL NIL NIL NIL NIL NIL NIL)" },
		{ "Subject: a\rb\xff\r\n", "(NIL {3}\r\nab\xff NIL NIL NIL NIL NIL NIL NIL NIL)" },
	};

	for (unsigned i = 0; i < KEEL_COUNT(rows); i++) {
		keel_buffer_clear(&out);
		ck_assert_int_eq(imap_envelope_append(&out, (const uint8_t *)rows[i].header, strlen(rows[i].header)),
				 0);
		ck_assert_str_eq(keel_buffer_text(&out), rows[i].shown);
	}
}
END_TEST

START_TEST(all_or_nothing)
{
	static const char header[] = "Subject: s\r\nFrom: f@a\r\n";
	const struct message_text list = { (const uint8_t *)"a@b, c@d", 8 };

	for (unsigned i = 0; i < 2; i++) {
		int ret = -EMSGSIZE;

		for (size_t limit = 2; ret; limit++) {
			struct keel_buffer small;

			keel_buffer_init(&small, limit);
			keel_buffer_putc(&small, '!');
			ret = i ? imap_addresses_append(&small, list)
				: imap_envelope_append(&small, (const uint8_t *)header, strlen(header));
			ck_assert_uint_eq(small.len, ret ? 1 : limit);
			keel_buffer_free(&small);
		}
	}
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("imap_envelope");
	TCase *tc = tcase_create("envelope");
	SRunner *runner;
	int failed;

	tcase_add_checked_fixture(tc, fresh, release);
	tcase_add_test(tc, addresses);
	tcase_add_test(tc, envelopes);
	tcase_add_test(tc, all_or_nothing);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
