// SPDX-License-Identifier: GPL-2.0-or-later
/* BODYSTRUCTURE, BODY[section] and chosen fields. */
#include "porcupined/protocol/imap/content/bodystructure.h"
#include "porcupined/protocol/imap/content/section.h"
#include "tools/lib/keel/cleanup.h"

#include <check.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define TEXT_PLAIN "(\"text\" \"plain\" (\"charset\" \"us-ascii\") NIL NIL \"7bit\" "
#define NO_ENVELOPE "(NIL NIL NIL NIL NIL NIL NIL NIL NIL NIL) "

static struct message_structure s;
static struct keel_buffer out;

static void fresh(void)
{
	keel_buffer_init(&out, 0);
}

static void release(void)
{
	keel_buffer_free(&out);
}

static void parse(const char *message)
{
	message_structure_init(&s);
	ck_assert_int_eq(message_structure_feed(&s, message, strlen(message)), 0);
	ck_assert_int_eq(message_structure_end(&s), 0);
}

START_TEST(structures)
{
	static const struct {
		const char *message, *body,
			*extension; /* of BODYSTRUCTURE: in place of $ in body, which BODY has not */
	} rows[] = {
		{ "", TEXT_PLAIN "0 0$)", " NIL NIL NIL NIL" },
		{ "\r\nx\r\n", TEXT_PLAIN "3 1$)", " NIL NIL NIL NIL" },
		{ "Content-Type: Text/HTML; charset=utf-8; x=\"a\\\"b\"\r\nContent-ID: <i>\r\nContent-Description: d\r\n e\r\n"
		  "Content-Transfer-Encoding: BASE64 (c)\r\nContent-MD5: m==\r\nContent-Disposition: inline; filename=\"f g\"\r\n"
		  "Content-Language: de, en (x)\r\nContent-Location: http://a/\r\n\r\nx",
		  "(\"Text\" \"HTML\" (\"charset\" \"utf-8\" \"x\" \"a\\\"b\") \"<i>\" \"d e\" \"BASE64\" 1 0$)",
		  " \"m==\" (\"inline\" (\"filename\" \"f g\")) (\"de\" \"en\") \"http://a/\"" },
		{ "Content-Type: image/png\r\nContent-Disposition: attachment\r\n\r\nx\r\n",
		  "(\"image\" \"png\" NIL NIL NIL \"7bit\" 3$)", " NIL (\"attachment\" NIL) NIL NIL" },
		{ "Content-Type: nonsense\r\n\r\n", TEXT_PLAIN "0 0$)", " NIL NIL NIL NIL" },
		/* what claims to hold parts, but does not */
		{ "Content-Type: multipart/mixed\r\n\r\nx", TEXT_PLAIN "1 0$)", " NIL NIL NIL NIL" },
		{ "Content-Type: message/rfc822; name=n\r\nContent-Transfer-Encoding: base64\r\n\r\nx",
		  "(\"application\" \"octet-stream\" (\"name\" \"n\") NIL NIL \"base64\" 1$)", " NIL NIL NIL NIL" },
		{ "Content-Type: message/rfc822\r\n\r\nSubject: s\r\n\r\nx\r\n",
		  "(\"message\" \"rfc822\" NIL NIL NIL \"7bit\" 17 (NIL \"s\" NIL NIL NIL NIL NIL NIL NIL NIL) " TEXT_PLAIN
		  "3 1$) 3$)",
		  " NIL NIL NIL NIL" },
		{ "Content-Type: multipart/digest; boundary=b\r\n\r\n--b\r\n\r\n\r\nx\r\n--b--",
		  "((\"message\" \"rfc822\" NIL NIL NIL \"7bit\" 3 " NO_ENVELOPE TEXT_PLAIN "1 0$) 1$) \"digest\"#)",
		  " NIL NIL NIL NIL" },
		{ "Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\r\n1\r\n--b\r\n\r\n23\r\n--b--",
		  "(" TEXT_PLAIN "1 0$)" TEXT_PLAIN "2 0$) \"mixed\"#)", " NIL NIL NIL NIL" },
	};

	for (unsigned i = 0; i < KEEL_COUNT(rows); i++) {
		parse(rows[i].message);
		for (unsigned extended = 0; extended < 2; extended++) {
			struct keel_buffer want;

			keel_buffer_init(&want, 0);
			for (const char *at = rows[i].body; *at; at++) {
				if (*at == '$')
					keel_buffer_puts(&want, extended ? rows[i].extension : "");
				else if (*at == '#') /* of a multipart */
					keel_buffer_puts(&want, extended ? " (\"boundary\" \"b\") NIL NIL NIL" : "");
				else
					keel_buffer_putc(&want, (uint8_t)*at);
			}
			keel_buffer_clear(&out);
			ck_assert_int_eq(imap_bodystructure_append(&out, &s, 0, extended), 0);
			ck_assert_str_eq(keel_buffer_text(&out), keel_buffer_text(&want));
			keel_buffer_free(&want);
		}
		message_structure_free(&s);
	}
}
END_TEST

START_TEST(structure_is_whole_or_not_there)
{
	int ret = -EMSGSIZE;

	parse("Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\nContent-Type: message/rfc822\r\n\r\nFrom: a@b\r\n--b--");
	for (size_t limit = 2; ret; limit++) {
		struct keel_buffer small;

		keel_buffer_init(&small, limit);
		keel_buffer_putc(&small, '!');
		ret = imap_bodystructure_append(&small, &s, 0, true);
		ck_assert_uint_eq(small.len, ret ? 1 : limit);
		keel_buffer_free(&small);
	}
	message_structure_free(&s);
}
END_TEST

/* The example of RFC 3501 6.4.5. */
static const char example[] = "Content-Type: multipart/mixed; boundary=a\r\n\r\n"
			      "--a\r\nContent-Type: text/plain\r\n\r\none\r\n"
			      "--a\r\nContent-Type: application/octet-stream\r\n\r\ntwo\r\n"
			      "--a\r\nContent-Type: message/rfc822\r\n\r\n"
			      "Content-Type: multipart/mixed; boundary=b\r\n\r\n"
			      "--b\r\nContent-Type: text/plain\r\n\r\nthree one\r\n"
			      "--b\r\n\r\nthree two\r\n--b--\r\n"
			      "--a\r\nContent-Type: multipart/mixed; boundary=c\r\n\r\n"
			      "--c\r\nContent-Type: image/gif\r\n\r\nfour one\r\n"
			      "--c\r\nContent-Type: message/rfc822\r\n\r\n"
			      "Content-Type: multipart/alternative; boundary=d\r\n\r\n"
			      "--d\r\nX: y\r\n\r\nfour two one\r\n--d--\r\n"
			      "--c\r\nContent-Type: message/rfc822\r\n\r\nA: b\r\n\r\nfour three\r\n"
			      "--c--\r\n--a--\r\n";

static const struct section {
	const char *name;
	const char *begin; /* of the octets, up to 'end'; NULL = there is no such section */
	const char *end;   /* what follows them */
} sections[] = {
	{ "", "Content-Type: multipart/mixed; boundary=a", "" },
	{ "HEADER", "Content-Type: multipart/mixed; boundary=a", "--a\r\nContent-Type: text" },
	{ "TEXT", "--a\r\nContent-Type: text", "" },
	{ "MIME", NULL, NULL },
	{ "1", "one", "\r\n--a\r\nContent-Type: application" },
	{ "1.MIME", "Content-Type: text/plain\r\n\r\none", "one\r\n" },
	{ "1.HEADER", NULL, NULL },
	{ "1.TEXT", NULL, NULL },
	{ "1.1", NULL, NULL },
	{ "0", NULL, NULL },
	{ "5", NULL, NULL },
	{ "4294967295", NULL, NULL },
	{ "2", "two", "\r\n--a\r\nContent-Type: message" },
	{ "3", "Content-Type: multipart/mixed; boundary=b", "\r\n--a\r\nContent-Type: multipart" },
	{ "3.MIME", "Content-Type: message/rfc822\r\n\r\nContent-Type: multipart/mixed; boundary=b",
	  "Content-Type: multipart/mixed; boundary=b" },
	{ "3.HEADER", "Content-Type: multipart/mixed; boundary=b", "--b\r\nContent-Type" },
	{ "3.TEXT", "--b\r\nContent-Type", "\r\n--a\r\nContent-Type: multipart" },
	{ "3.1", "three one", "\r\n--b\r\n\r\n" },
	{ "3.2", "three two", "\r\n--b--" },
	{ "3.2.MIME", "\r\nthree two", "three two" },
	{ "3.3", NULL, NULL },
	{ "4", "--c\r\nContent-Type: image", "\r\n--a--" },
	{ "4.HEADER", NULL, NULL },
	{ "4.1", "four one", "\r\n--c\r\nContent-Type: message" },
	{ "4.1.MIME", "Content-Type: image/gif", "four one" },
	{ "4.2", "Content-Type: multipart/alternative", "\r\n--c\r\nContent-Type: message/rfc822\r\n\r\nA" },
	{ "4.2.1", "four two one", "\r\n--d--" },
	{ "4.2.1.1", NULL, NULL },
	{ "4.2.2", NULL, NULL },
	{ "4.3.1", "four three", "\r\n--c--" },
	{ "4.3.1.MIME", "A: b", "four three" },
	{ "4.3.2", NULL, NULL },
	{ "4.3.HEADER", "A: b", "four three" },
	{ "4.3.TEXT", "four three", "\r\n--c--" },
};

/* One message that is no multipart, and one that is a message itself. */
static const char plain[] = "A: b\r\n\r\none";
static const struct section plain_sections[] = {
	{ "", "A: b", "" },    { "1", "one", "" },       { "1.MIME", "A: b", "one" }, { "TEXT", "one", "" },
	{ "1.1", NULL, NULL }, { "1.TEXT", NULL, NULL }, { "2", NULL, NULL },
};

static const char nested[] = "Content-Type: message/rfc822\r\n\r\nA: b\r\n\r\none";
static const struct section nested_sections[] = {
	{ "1", "A: b", "" },           { "1.1", "one", "" },    { "1.HEADER", "A: b", "one" }, { "1.TEXT", "one", "" },
	{ "1.1.MIME", "A: b", "one" }, { "1.1.1", NULL, NULL }, { "1.2", NULL, NULL },
};

static void check_sections(const char *message, const struct section *section, size_t n)
{
	static const char *const texts[] = { "", "HEADER", "TEXT", "MIME" };

	parse(message);
	for (; n--; section++) {
		uint32_t numbers[8], part = 77;
		uint64_t from = 77, to = 77;
		unsigned count = 0, text = 0;
		char *at = (char *)section->name;
		int ret;

		while (*at >= '0' && *at <= '9') {
			numbers[count++] = (uint32_t)strtoul(at, &at, 10);
			at += *at == '.';
		}
		while (strcmp(at, texts[text]))
			text++;
		ret = imap_section_find(&s, numbers, count, text, &from, &to, &part);
		ck_assert_msg(ret == (section->begin ? 0 : -ENOENT), "%s: %d", section->name, ret);
		if (ret) {
			ck_assert(from == 77 && to == 77 && part == 77);
			continue;
		}
		ck_assert_msg(!strncmp(message + from, section->begin, strlen(section->begin)), "%s begins: %s",
			      section->name, message + from);
		ck_assert_msg(!strncmp(message + to, section->end, strlen(section->end)) &&
				      (*section->end || !message[to]),
			      "%s, then: %s", section->name, message + to);
		ck_assert_uint_lt(part, message_structure_count(&s));
	}
	message_structure_free(&s);
}

START_TEST(sections_of_the_standard)
{
	check_sections(example, sections, KEEL_COUNT(sections));
	check_sections(plain, plain_sections, KEEL_COUNT(plain_sections));
	check_sections(nested, nested_sections, KEEL_COUNT(nested_sections));
}
END_TEST

START_TEST(chosen_fields)
{
	static const char header[] = "A: 1\r\nb : 2\r\n 3\r\nnone\r\na: 4\r\nC: 5\n\r\nA: body";
	static const struct imap_name names[] = { { (const uint8_t *)"a", 1 },
						  { (const uint8_t *)"B", 1 },
						  { (const uint8_t *)"x", 1 } };
	static const struct {
		size_t n;
		bool not ;
		const char *shown;
	} rows[] = {
		{ 3, false, "A: 1\r\nb : 2\r\n 3\r\na: 4\r\n\r\n" },
		{ 1, false, "A: 1\r\na: 4\r\n\r\n" },
		{ 0, false, "\r\n" },
		{ 3, true, "none\r\nC: 5\n\r\n" },
		{ 0, true, "A: 1\r\nb : 2\r\n 3\r\nnone\r\na: 4\r\nC: 5\n\r\n" },
	};

	for (unsigned i = 0; i < KEEL_COUNT(rows); i++) {
		keel_buffer_clear(&out);
		ck_assert_int_eq(imap_fields_append(&out, (const uint8_t *)header, strlen(header), names, rows[i].n,
						    rows[i].not ),
				 0);
		ck_assert_str_eq(keel_buffer_text(&out), rows[i].shown);
	}
	keel_buffer_clear(&out);
	ck_assert_int_eq(imap_fields_append(&out, (const uint8_t *)"A: cut", 6, names, 1, false), 0);
	ck_assert_str_eq(keel_buffer_text(&out), "A: cut\r\n\r\n");
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("imap_section");
	TCase *tc = tcase_create("section");
	SRunner *runner;
	int failed;

	tcase_add_checked_fixture(tc, fresh, release);
	tcase_add_test(tc, structures);
	tcase_add_test(tc, structure_is_whole_or_not_there);
	tcase_add_test(tc, sections_of_the_standard);
	tcase_add_test(tc, chosen_fields);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
