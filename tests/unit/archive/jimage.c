// SPDX-License-Identifier: GPL-2.0-or-later
#include <check.h>
#include <stdlib.h>

#include "jvm-broker/archive/archive.h"
#include "jvm-broker/archive/jar.h"
#include "tests/unit/archive/image.h"

static struct keel_arena arena;
static struct keel_buffer b;
static struct archive_inflater *inflater;
static struct archive a;

/* RFC 1951: one block of fixed codes that says "aaaaaaaaaa" */
static const char deflated[] = "\x4b\x84\x03\x00";

static const struct image_entry entries[] = {
	{ "java.base", "java/lang", "Object", "class", "one", 3, 0 },
	{ "java.base", "", "module-info", "class", "second", 6, 0 },
	{ "", "", "plain", "", "", 0, 0 },
	{ "other", "java/lang", "Object", "class", "third", 5, 0 },
};

static void setup(void)
{
	keel_arena_init(&arena, 0);
	keel_buffer_init(&b, 0);
	inflater = archive_inflater_new();
}

static void teardown(void)
{
	keel_arena_free(&arena);
	keel_buffer_free(&b);
	archive_inflater_free(&inflater);
}

static enum archive_reason open_octets(size_t n)
{
	static uint8_t *copy;

	free(copy);
	copy = malloc(n);
	memcpy(copy, b.data, n);
	return archive_open(copy, n, NULL, &arena, &a);
}

static void assert_content(const char *name, const char *wanted)
{
	const struct archive_entry *e = archive_find(&a, name, strlen(name));
	const uint8_t *content;

	ck_assert_msg(e != NULL, "no %s", name);
	ck_assert_int_eq(archive_read(&a, e, inflater, &arena, &content), ARCHIVE_REASON_NONE);
	ck_assert_uint_eq(e->size, strlen(wanted));
	ck_assert_mem_eq(content, wanted, strlen(wanted));
}

START_TEST(reads_both_byte_orders)
{
	struct archive_part part;
	uint32_t *seen, n;

	for (int big = 0; big < 2; big++) {
		keel_buffer_clear(&b);
		image_make(&b, entries, 4, big);
		ck_assert_int_eq(open_octets(b.len), ARCHIVE_REASON_NONE);
		ck_assert_uint_eq(a.kind, ARCHIVE_JIMAGE);
		ck_assert_uint_eq(a.n, 4);
		ck_assert_uint_eq(a.refused, 0);
		assert_content("/java.base/java/lang/Object.class", "one");
		assert_content("/java.base/module-info.class", "second");
		assert_content("/other/java/lang/Object.class", "third");
		assert_content("plain", "");
		archive_part(&a, &a.entries[0], &part);
		ck_assert_uint_eq(part.role, ARCHIVE_ROLE_CLASS);
		ck_assert_uint_eq(part.name_len, 22);
		ck_assert_mem_eq(part.name, "java/lang/Object.class", 22);
		ck_assert_int_eq(archive_select(&a, false, 0, &arena, &seen, &n), 0);
		ck_assert_uint_eq(n, 4); /* of both modules */
	}
}
END_TEST

START_TEST(every_prefix_is_refused)
{
	image_make(&b, entries, 4, false);
	for (size_t n = 4; n < b.len; n++) {
		const enum archive_reason reason = open_octets(n);

		/* the tables are there, the last content is not */
		ck_assert_msg(reason == ARCHIVE_REASON_IMAGE || (!reason && a.refused), "%zu of %zu octets", n, b.len);
		keel_arena_reset(&arena);
	}
}
END_TEST

START_TEST(any_octet_may_change)
{
	const uint8_t *content;
	unsigned opened = 0;

	image_make(&b, entries, 4, false);
	for (size_t i = 0; i < b.len; i++)
		for (int k = 0; k < 3; k++) {
			const uint8_t was = b.data[i];

			b.data[i] = (uint8_t)(k == 0 ? was + 1 : k == 1 ? 0xff : was ^ 0x80);
			if (!open_octets(b.len)) {
				opened++;
				for (uint32_t e = 0; e < a.n; e++)
					archive_read(&a, &a.entries[e], inflater, &arena, &content);
			}
			b.data[i] = was;
			keel_arena_reset(&arena);
		}
	ck_assert_uint_ge(opened, 100);
}
END_TEST

/* An image of one compressed resource */
static void packed(uint32_t size, uint32_t decompressor, bool big)
{
	struct image_entry e = { "m", "", "packed", "", NULL, 0, size };
	struct keel_buffer resource;

	keel_buffer_init(&resource, 0);
	image_pack(&resource, deflated, sizeof(deflated) - 1, size, decompressor, big);
	e.content = (const char *)resource.data;
	e.size = (uint32_t)resource.len;
	keel_buffer_clear(&b);
	image_make(&b, &e, 1, big);
	keel_buffer_free(&resource);
}

START_TEST(compressed_resources)
{
	const uint8_t *content;

	for (int big = 0; big < 2; big++) {
		packed(10, 1, big);
		ck_assert_int_eq(open_octets(b.len), ARCHIVE_REASON_NONE);
		assert_content("/m/packed", "aaaaaaaaaa");
	}
	packed(11, 1, false);
	ck_assert_int_eq(open_octets(b.len), ARCHIVE_REASON_NONE);
	ck_assert_int_eq(archive_read(&a, &a.entries[0], inflater, &arena, &content), ARCHIVE_REASON_LYING);
	packed(9, 1, false);
	ck_assert_int_eq(open_octets(b.len), ARCHIVE_REASON_NONE);
	ck_assert_int_eq(archive_read(&a, &a.entries[0], inflater, &arena, &content), ARCHIVE_REASON_LYING);
	packed(10, 2, false); /* "ip" */
	ck_assert_int_eq(open_octets(b.len), ARCHIVE_REASON_NONE);
	ck_assert_uint_eq(a.entries[0].reason, ARCHIVE_REASON_METHOD);
	packed(100000, 1, false);
	ck_assert_int_eq(open_octets(b.len), ARCHIVE_REASON_NONE);
	ck_assert_uint_eq(a.entries[0].reason, ARCHIVE_REASON_RATIO);
}
END_TEST

/* An image whose entries all have one location, which says so many times that the name is one of so many letters */
static enum archive_reason open_alike(uint32_t n, uint32_t times, uint32_t letters)
{
	const uint32_t header[] = { 0xcafedada, 0x10000, 0, n, n, 2 * times + 1, letters + 2 };

	keel_buffer_clear(&b);
	keel_buffer_append(&b, header, sizeof(header));
	while (n--)
		keel_buffer_append(&b, (uint32_t[2]){ 0 }, 8);
	while (times--)
		keel_buffer_puts(&b, "\x18\x01");
	keel_buffer_append(&b, "\0", 2);
	while (letters--)
		keel_buffer_putc(&b, 'a');
	keel_buffer_putc(&b, 0);
	return open_octets(b.len);
}

START_TEST(names_are_bounded)
{
	ck_assert_int_eq(open_alike(1, 1, 65535), ARCHIVE_REASON_NONE);
	ck_assert_int_eq(open_alike(1, 1, 65536), ARCHIVE_REASON_IMAGE);
	ck_assert_int_eq(open_alike(1000, 1, 65535), ARCHIVE_REASON_TOO_LARGE);
	ck_assert_int_eq(open_alike(1, 1000, 1), ARCHIVE_REASON_IMAGE);
	ck_assert_int_eq(open_alike(1, 1, 0), ARCHIVE_REASON_NONE);
	ck_assert_uint_eq(a.entries[0].reason, ARCHIVE_REASON_NAME);
}
END_TEST

/* An image of one entry "ab", whose location ends with an attribute of that kind */
static enum archive_reason open_version(uint32_t version, uint8_t kind)
{
	const uint8_t location[] = { 3 << 3, 1, (uint8_t)(kind << 3), 1, 0 };
	const uint32_t tables[] = { 0xcafedada, version, 0, 1, 1, sizeof(location), 4, 0, 0 };

	keel_buffer_clear(&b);
	keel_buffer_append(&b, tables, sizeof(tables));
	keel_buffer_append(&b, location, sizeof(location));
	keel_buffer_append(&b, "\0ab", 4);
	return open_octets(b.len);
}

START_TEST(versions)
{
	const uint8_t preview_flags = 8;

	ck_assert_int_eq(open_version(0x10001, preview_flags), ARCHIVE_REASON_NONE);
	assert_content("ab", "");
	ck_assert_int_eq(open_version(0x10001, preview_flags + 1), ARCHIVE_REASON_IMAGE);
	ck_assert_int_eq(open_version(0x10002, preview_flags), ARCHIVE_REASON_IMAGE_VERSION);
	ck_assert_int_eq(open_version(0x20000, preview_flags), ARCHIVE_REASON_IMAGE_VERSION);
}
END_TEST

START_TEST(neither_of_the_kinds)
{
	keel_buffer_puts(&b, "this is no archive of any kind, but long enough");
	ck_assert_int_eq(open_octets(b.len), ARCHIVE_REASON_NO_END);
	ck_assert_int_eq(open_octets(3), ARCHIVE_REASON_NO_END);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("archive_jimage");
	TCase *tc = tcase_create("jimage");
	SRunner *runner = srunner_create(suite);
	int failed;

	suite_add_tcase(suite, tc);
	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, reads_both_byte_orders);
	tcase_add_test(tc, every_prefix_is_refused);
	tcase_add_test(tc, any_octet_may_change);
	tcase_add_test(tc, compressed_resources);
	tcase_add_test(tc, names_are_bounded);
	tcase_add_test(tc, versions);
	tcase_add_test(tc, neither_of_the_kinds);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
