// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/spinectl/element.h"

#include <check.h>

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"

/* The result is the element on a little-endian machine, or the end of the error message. */
static const struct {
	const char *text;
	size_t size;
	const char *result;
} rows[] = {
	{ "258", 2, "hex:0201" },
	{ "010", 1, "hex:0a" },
	{ "0xFFffffffffffffff", 8, "hex:ffffffffffffffff" },
	{ "192.0.2.1,be16:53,u8:17,1", 8, "hex:c000020100351101" },
	{ "192.0.2.0/24", 8, "hex:18000000c0000200" },
	{ "2001:db8::1", 16, "hex:20010db8000000000000000000000001" },
	{ "02:00:00:aB:00:01,zero", 8, "hex:020000ab00010000" },
	{ "hex:01,text:a,hex:02,text:bc", 7, "hex:01610262630000" },
	{ "text:abc", 2, "has 3 bytes, but the map needs 2" },
	{ "hex:01", 2, "has 1 bytes, but the map needs 2" },
	{ "256", 1, "too large for the field" },
	{ "18446744073709551616", 8, "too large for the field" },
	{ "u8:-1", 1, "expected an unsigned number" },
	{ "1", 3, "u32:N or u64:N" },
	{ "1,2", 8, "u32:N or u64:N" },
	{ "hex:123", 2, "pairs of hexadecimal digits" },
	{ "192.0.2.0/33", 8, "invalid prefix length" },
	{ "zero,u8:1", 4, "must be the last field" },
	{ "example.org", 64, "be64:N or zero" },
	{ "", 4, "be64:N or zero" },
};

START_TEST(a_text_becomes_an_element)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out = { 0 };
	const size_t length = strlen(rows[_i].result);
	uint8_t element[64];

	if (!element_parse(rows[_i].text, element, rows[_i].size, &out))
		element_format(element, rows[_i].size, false, &out);
	ck_assert_uint_ge(out.len, length);
	ck_assert_str_eq(keel_buffer_text(&out) + out.len - length, rows[_i].result);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_loop_test(tc, a_text_becomes_an_element, 0, KEEL_COUNT(rows));
	return suite_run("spinectl_element", tc);
}
