// SPDX-License-Identifier: GPL-2.0-or-later
/* Messages and the tree they give, whatever the pieces they come in; limits; and that time does not grow with the depth. */
#include "porcupined/message/structure.h"
#include "tools/lib/keel/cleanup.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define MULTIPART(subtype, boundary) "Content-Type: multipart/" subtype "; boundary=" boundary "\r\n\r\n"
#define RFC822 "Content-Type: message/rfc822\r\n\r\n"
#define LINES (4 << 20)

/*
 * The tree: [header]content lines for a leaf, {...} for the children of a multipart, <...> for a nested message. CRLF is shown as /, LF
 * as |, and of a multipart or nested part the header is not shown.
 */
static const struct row {
	const char *name, *message, *tree;
} rows[] = {
	{ "nothing", "", "[] 0" },
	{ "a header alone", "A: b\r\n", "[A: b/] 0" },
	{ "a header without its line end", "A: b", "[A: b] 0" },
	{ "no header", "\r\nx\r\ny", "[/]x/y 1" },
	{ "LF", "A: b\n\nx\n", "[A: b||]x| 1" },
	{ "text that has no header and no empty line", "Hello, you\r\nA: b\r\n", "[]Hello, you/A: b/ 2" },
	{ "a mbox line", "From me now\r\nA: b\r\n\r\nx", "[From me now/A: b//]x 0" },
	{ "a line in the header that is no field", "A: b\r\nc\r\nD: e\r\n\r\nx", "[A: b/c/D: e//]x 0" },
	{ "multipart, with preamble and epilogue",
	  MULTIPART("mixed", "b") "pre\r\n--b\r\n\r\none\r\n--b\r\nA: b\r\n\r\ntwo\r\n\r\n--b--\r\nepi\r\n--b\r\n",
	  "{[/]one 0[A: b//]two/ 1}" },
	{ "multipart with LF", "Content-Type: multipart/mixed; boundary=b\n\n--b\n\none\n--b\nA: b\n\ntwo\n\n--b--\n",
	  "{[|]one 0[A: b||]two| 1}" },
	{ "parts without content, without an empty line, without anything",
	  MULTIPART("mixed", "b") "--b\r\n\r\n--b\r\nA: b\r\n--b\r\n--b\r\n\r\n\r\n--b--",
	  "{[/] 0[A: b/] 0[] 0[/] 0}" },
	{ "a part where the empty line was left out", MULTIPART("mixed", "b") "--b\r\none two\r\n--b--",
	  "{[]one two 0}" },
	{ "no boundary parameter", "Content-Type: multipart/mixed\r\n\r\n--b\r\n",
	  "[Content-Type: multipart/mixed//]--b/ 1" },
	{ "the boundary never comes", "Content-Type: multipart/x; boundary=b\r\n\r\n--c\r\n",
	  "[Content-Type: multipart/x; boundary=b//]--c/ 1" },
	{ "only the closing boundary", "Content-Type: multipart/x; boundary=b\r\n\r\n--b--\r\n",
	  "[Content-Type: multipart/x; boundary=b//]--b--/ 1" },
	{ "no closing boundary", MULTIPART("mixed", "b") "--b\r\n\r\none\r\n", "{[/]one/ 1}" },
	{ "lines that look like boundaries",
	  MULTIPART("mixed",
		    "b") "--b\r\n\r\n-\r\n--\r\n--b2\r\n --b\r\n--B\r\n-b\r\n--b-\r\n--b---\r\n--b \t\r\n\r\n--b-- \r\n",
	  "{[/]-/--/--b2/ --b/--B/-b/--b-/--b--- 7[/] 0}" },
	{ "an inner boundary that begins as the outer one",
	  MULTIPART("mixed", "b") "--b\r\n" MULTIPART("alternative",
						      "bb") "--bb\r\n\r\n1\r\n--bb--\r\n\r\n--b\r\n\r\n2\r\n--b--\r\n",
	  "{{[/]1 0}[/]2 0}" },
	{ "an outer boundary inside an inner part that is not closed",
	  MULTIPART("mixed", "o") "--o\r\n" MULTIPART("mixed", "i") "--i\r\n\r\n1\r\n--o\r\n\r\n2\r\n--i\r\n--o--\r\n",
	  "{{[/]1 0}[/]2/--i 1}" },
	{ "an outer boundary in an inner header",
	  MULTIPART("mixed", "o") "--o\r\n" MULTIPART("mixed", "i") "--i\r\nA: b\r\n--o--\r\n", "{{[A: b/] 0}}" },
	{ "the same boundary inside",
	  MULTIPART("mixed", "b") "--b\r\n" MULTIPART("mixed",
						      "b") "--b\r\n\r\n1\r\n--b--\r\n--b\r\n\r\n2\r\n--b--\r\n",
	  "{{[/]1 0}[/]2 0}" },
	{ "a boundary that ends in two hyphens", MULTIPART("mixed", "b--") "--b--\r\n\r\n1\r\n--b----\r\n--b--\r\n",
	  "{[/]1 0}" },
	{ "a quoted boundary, with space at its end",
	  MULTIPART("mixed", "\"b c:\\d  \"") "--b c:d\r\n\r\n1\r\n--b c:d--", "{[/]1 0}" },
	{ "a nested message", RFC822 "A: b\r\n\r\nx\r\n", "<[A: b//]x/ 1>" },
	{ "a nested multipart in a part",
	  MULTIPART("mixed", "o") "--o\r\n" RFC822 MULTIPART("mixed",
							     "i") "--i\r\n\r\n1\r\n--i--\r\n--o\r\n\r\n2\r\n--o--",
	  "{<{[/]1 0}>[/]2 0}" },
	{ "a nested message without content",
	  MULTIPART("mixed", "o") "--o\r\n" RFC822 "--o\r\n" RFC822 "A: b\r\n\r\n--o--", "{<[] 0><[A: b//] 0>}" },
	{ "message/global", "Content-Type: Message/Global\r\n\r\nA: b\r\n\r\nx", "<[A: b//]x 0>" },
	{ "a nested message in base64",
	  "Content-Type: message/rfc822\r\nContent-Transfer-Encoding: BASE64 (x)\r\n\r\nQTog\r\n",
	  "[Content-Type: message/rfc822/Content-Transfer-Encoding: BASE64 (x)//]QTog/ 1" },
	{ "a digest, and what is in it",
	  MULTIPART("digest", "b") "--b\r\n\r\nA: b\r\n\r\n1\r\n--b\r\nContent-Type: text/plain\r\n\r\n2\r\n--b\r\n\r\n" MULTIPART(
		  "mixed", "c") "--c\r\n\r\n3\r\n--b--",
	  "{<[A: b//]1 0>[Content-Type: text/plain//]2 0<{[/]3 0}>}" },
	{ "a digest with text instead of a message", MULTIPART("digest", "b") "--b\r\nno field\r\n--b--",
	  "{<[]no field 0>}" },
	{ "folded, with comments, and the first type of two",
	  "Content-Type:\r\n multipart (a) / (b;) mixed;\r\n\tboundary (c) = \"b\" (d)\r\nContent-Type: text/plain\r\n\r\n--b\r\n\r\n1",
	  "{[/]1 0}" },
};

static void put(struct keel_buffer *out, const char *message, uint64_t from, uint64_t to)
{
	for (; from < to; from++) {
		if (message[from] == '\n')
			keel_buffer_putc(out, from && message[from - 1] == '\r' ? '/' : '|');
		else if (message[from] != '\r')
			keel_buffer_putc(out, (uint8_t)message[from]);
	}
}

static void show(struct keel_buffer *out, const char *message, const struct message_structure *s, uint32_t i)
{
	const struct message_part *part = message_structure_part(s, i);
	const struct message_text header = message_structure_header(s, i);

	ck_assert_uint_eq(header.len, part->body - part->header);
	ck_assert_mem_eq(header.at, message + part->header, header.len);
	if (part->kind == MESSAGE_PART_LEAF) {
		keel_buffer_putc(out, '[');
		put(out, message, part->header, part->body);
		keel_buffer_putc(out, ']');
		put(out, message, part->body, part->end);
		keel_buffer_printf(out, " %u", (unsigned)part->lines);
		return;
	}
	keel_buffer_putc(out, part->kind == MESSAGE_PART_MULTIPART ? '{' : '<');
	for (uint32_t child = part->child; child; child = message_structure_part(s, child)->next) {
		ck_assert_uint_eq(message_structure_part(s, child)->parent, i);
		show(out, message, s, child);
	}
	keel_buffer_putc(out, part->kind == MESSAGE_PART_MULTIPART ? '}' : '>');
}

START_TEST(trees)
{
	const struct row *row = &rows[_i];
	const size_t n = strlen(row->message);
	struct keel_buffer out;

	keel_buffer_init(&out, 0);
	for (size_t piece = 1; piece <= n + 1; piece++) {
		struct message_structure s;

		message_structure_init(&s);
		for (size_t at = 0; at < n; at += piece) {
			const size_t len = piece < n - at ? piece : n - at;
			uint8_t *copy = malloc(len);

			memcpy(copy, row->message + at, len);
			ck_assert_int_eq(message_structure_feed(&s, copy, len), 0);
			free(copy);
		}
		ck_assert_int_eq(message_structure_end(&s), 0);
		keel_buffer_clear(&out);
		show(&out, row->message, &s, 0);
		ck_assert_msg(!strcmp(keel_buffer_text(&out), row->tree), "%s, in pieces of %zu: %s, not %s", row->name,
			      piece, keel_buffer_text(&out), row->tree);
		message_structure_free(&s);
	}
	keel_buffer_free(&out);
}
END_TEST

static void feed(struct message_structure *s, const char *text)
{
	ck_assert_int_eq(message_structure_feed(s, text, strlen(text)), 0);
}

/* The last part holds the rest, with the boundaries in it. */
START_TEST(many_parts)
{
	struct message_structure s;
	const struct message_part *last;

	message_structure_init(&s);
	feed(&s, MULTIPART("mixed", "b"));
	for (unsigned i = 0; i < 3000; i++)
		feed(&s, "--b\r\n\r\nx\r\n");
	feed(&s, "--b--\r\n");
	message_structure_end(&s);
	ck_assert_uint_eq(message_structure_count(&s), MESSAGE_PARTS_MAX);
	last = message_structure_part(&s, MESSAGE_PARTS_MAX - 1);
	ck_assert_uint_eq(last->end, s.size);
	ck_assert_uint_eq(last->parent, 0);
	ck_assert_uint_eq(last->lines, 1 + 3 * (3000 - MESSAGE_PARTS_MAX + 1) + 1);
	message_structure_free(&s);
}
END_TEST

START_TEST(deep_parts)
{
	struct message_structure s;

	message_structure_init(&s);
	for (unsigned i = 0; i < 300; i++) {
		char text[100];

		snprintf(text, sizeof(text), MULTIPART("mixed", "b%u") "--b%u\r\n", i, i);
		feed(&s, i % 2 ? RFC822 : text);
	}
	message_structure_end(&s);
	ck_assert_uint_eq(message_structure_count(&s), MESSAGE_DEPTH_MAX);
	ck_assert_int_eq(message_structure_part(&s, MESSAGE_DEPTH_MAX - 1)->kind, MESSAGE_PART_LEAF);
	ck_assert_uint_eq(message_structure_part(&s, MESSAGE_DEPTH_MAX - 1)->end, s.size);
	message_structure_free(&s);
}
END_TEST

/* A header that does not fit is cut at a line end; a later one may fit. */
START_TEST(long_headers)
{
	struct message_structure s;
	struct message_text header;
	const struct message_part *part;

	message_structure_init(&s);
	feed(&s, "Content-Type: multipart/mixed; boundary=b\r\n");
	for (unsigned i = 0; i < MESSAGE_HEADERS_MAX / 1000; i++) {
		char line[1001] = "A: ";

		memset(line + 3, 'a', 995);
		strcpy(line + 998, "\r\n");
		feed(&s, line);
	}
	feed(&s, "B: ");
	for (unsigned i = 0; i < 1000; i++)
		feed(&s, "bbb");
	feed(&s, "\r\nC: d\r\n\r\n--b\r\nE: f\r\n\r\n");
	message_structure_end(&s);
	header = message_structure_header(&s, 0);
	part = message_structure_part(&s, 0);
	ck_assert_uint_eq(header.len, 43 + MESSAGE_HEADERS_MAX / 1000 * 1000);
	ck_assert_mem_eq(header.at + header.len - 3, "a\r\n", 3);
	ck_assert_uint_eq(part->body, header.len + 3005 + 8);
	ck_assert_uint_eq(message_structure_count(&s), 2);
	ck_assert_uint_eq(message_structure_header(&s, 1).len, 8);
	message_structure_free(&s);
}
END_TEST

/* CPU seconds for lines that might be boundaries, inside of so many multiparts. */
static double cost(unsigned depth)
{
	struct message_structure s;
	static char lines[LINES];
	clock_t start;

	message_structure_init(&s);
	for (unsigned i = 1; i < depth; i++) {
		char text[200];

		snprintf(text, sizeof(text),
			 MULTIPART("mixed", "aaaaaaaaaaaaaaaaaaaa%u") "--aaaaaaaaaaaaaaaaaaaa%u\r\n", i, i);
		feed(&s, text);
	}
	feed(&s, "\r\n");
	for (size_t i = 0; i < sizeof(lines); i++)
		lines[i] = "--aaaaaaaaaaaaaaaaaaaa7x\n"[i % 25];
	start = clock();
	for (unsigned i = 0; i < 4; i++)
		ck_assert_int_eq(message_structure_feed(&s, lines, sizeof(lines)), 0);
	message_structure_end(&s);
	ck_assert_uint_eq(message_structure_count(&s), depth);
	message_structure_free(&s);
	return (double)(clock() - start) / CLOCKS_PER_SEC;
}

START_TEST(time_does_not_grow_with_the_depth)
{
	double flat = 0, deep = 0;

	for (unsigned i = 0; i < 3; i++) {
		flat += cost(2);
		deep += cost(MESSAGE_DEPTH_MAX);
	}
	ck_assert_msg(deep < 3 * flat, "%f s flat, %f s deep", flat, deep);
}
END_TEST

static const char *tree_format(struct keel_buffer *out, const char *message, size_t step)
{
	KEEL_CLEANUP(message_structure_free) struct message_structure s;
	const size_t n = strlen(message);

	message_structure_init(&s);
	for (size_t at = 0; at < n; at += step)
		message_structure_feed(&s, message + at, step < n - at ? step : n - at);
	ck_assert_int_eq(message_structure_end(&s), 0);
	show(out, message, &s, 0);
	return keel_buffer_text(out);
}

/* Content is skipped in blocks, which single bytes never fill. */
START_TEST(long_content_reads_like_single_bytes)
{
	static const char *const breaks[] = { "\r\n", "\r\n", "\n", "\n\n", "-", "\n-", "\r\n--b\r\n\r\n", "\n--b\n" };
	unsigned seed = 1;

	for (size_t round = 0; round < 300; round++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 }, tree = { 0 }, expected = { 0 };

		keel_buffer_puts(&text, MULTIPART("mixed", "b"));
		while (text.len < 2000) {
			keel_buffer_printf(&text, "%.*d", rand_r(&seed) % 80, 0);
			keel_buffer_puts(&text, breaks[(size_t)rand_r(&seed) % KEEL_COUNT(breaks)]);
		}
		ck_assert_str_eq(tree_format(&tree, keel_buffer_text(&text), 65 + 7 * round),
				 tree_format(&expected, keel_buffer_text(&text), 1));
	}
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("message_structure");
	TCase *tc = tcase_create("structure");
	SRunner *runner;
	int failed;

	tcase_add_loop_test(tc, trees, 0, KEEL_COUNT(rows));
	tcase_add_test(tc, long_content_reads_like_single_bytes);
	tcase_add_test(tc, many_parts);
	tcase_add_test(tc, deep_parts);
	tcase_add_test(tc, long_headers);
	tcase_add_test(tc, time_does_not_grow_with_the_depth);
	suite_add_tcase(suite, tc);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
