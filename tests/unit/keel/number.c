// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/number.h"

#include <string.h>

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/size.h"

#define UNTOUCHED 77

static const struct {
	const char *text;
	enum keel_number_base base;
	int error;
	uint64_t max, value;
} rows[] = {
	{ "0", KEEL_DECIMAL, 0, 0, 0 },
	{ "1", KEEL_DECIMAL, -ERANGE, 0, UNTOUCHED },
	{ "65535", KEEL_DECIMAL, 0, UINT16_MAX, 65535 },
	{ "65536", KEEL_DECIMAL, -ERANGE, UINT16_MAX, UNTOUCHED },
	{ "18446744073709551615", KEEL_DECIMAL, 0, UINT64_MAX, UINT64_MAX },
	{ "18446744073709551616", KEEL_DECIMAL, -ERANGE, UINT64_MAX, UNTOUCHED },
	{ "184467440737095516150", KEEL_DECIMAL, -ERANGE, UINT64_MAX, UNTOUCHED },
	{ "000000000000000000000010", KEEL_DECIMAL, 0, 10, 10 },
	{ "", KEEL_DECIMAL, -EINVAL, 99, UNTOUCHED },
	{ "-1", KEEL_DECIMAL, -EINVAL, UINT64_MAX, UNTOUCHED },
	{ "+1", KEEL_DECIMAL, -EINVAL, 99, UNTOUCHED },
	{ " 1", KEEL_DECIMAL, -EINVAL, 99, UNTOUCHED },
	{ "1\n", KEEL_DECIMAL, -EINVAL, 99, UNTOUCHED },
	{ "1a", KEEL_DECIMAL, -EINVAL, 99, UNTOUCHED },
	{ "0x1", KEEL_DECIMAL, -EINVAL, 99, UNTOUCHED },
	{ "fF", KEEL_HEX, 0, 255, 255 },
	{ "0x1", KEEL_HEX, -EINVAL, 99, UNTOUCHED },
	{ "10000000000000000", KEEL_HEX, -ERANGE, UINT64_MAX, UNTOUCHED },
	{ "010", KEEL_DECIMAL_OR_HEX, 0, 99, 10 },
	{ "0x1f", KEEL_DECIMAL_OR_HEX, 0, 99, 31 },
	{ "0X1F", KEEL_DECIMAL_OR_HEX, 0, 99, 31 },
	{ "0x", KEEL_DECIMAL_OR_HEX, -EINVAL, 99, UNTOUCHED },
	{ "1f", KEEL_DECIMAL_OR_HEX, -EINVAL, 99, UNTOUCHED },
};

START_TEST(parse_is_strict)
{
	uint64_t value = UNTOUCHED;

	ck_assert_int_eq(keel_number_parse(rows[_i].text, rows[_i].base, rows[_i].max, &value), rows[_i].error);
	ck_assert_uint_eq(value, rows[_i].value);
}
END_TEST

START_TEST(read_advances_only_on_success)
{
	const char *text = "192/24";
	uint64_t value = UNTOUCHED;

	ck_assert_int_eq(keel_number_read(&text, KEEL_DECIMAL, 191, &value), -ERANGE);
	ck_assert_str_eq(text, "192/24");
	ck_assert_int_eq(keel_number_read(&text, KEEL_DECIMAL, 192, &value), 0);
	ck_assert_str_eq(text, "/24");
	ck_assert_int_eq(keel_number_read(&text, KEEL_DECIMAL, 192, &value), -EINVAL);
	ck_assert_uint_eq(value, 192);
}
END_TEST

START_TEST(only_22_characters_are_digits)
{
	static const char digits[] = "0123456789abcdefABCDEF";

	for (int c = -128; c < 256; c++) {
		const char *found = c > 0 ? strchr(digits, c) : NULL;
		const int index = found ? (int)(found - digits) : -1;

		ck_assert_int_eq(keel_hex_digit(c), index < 16 ? index : index - 6);
	}
}
END_TEST

START_TEST(hex_round_trip)
{
	uint8_t bytes[3] = { 0 };
	char text[7];

	ck_assert_ptr_eq(keel_hex_encode("\x00\x9f\xf0", 3, text), text + 6);
	ck_assert_str_eq(text, "009ff0");
	ck_assert_int_eq(keel_hex_decode("009Ff0 rest", 3, bytes), 0);
	ck_assert_mem_eq(bytes, "\x00\x9f\xf0", 3);
	ck_assert_int_eq(keel_hex_decode("111", 3, bytes), -EINVAL);
	ck_assert_int_eq(keel_hex_decode("11111g", 3, bytes), -EINVAL);
	ck_assert_mem_eq(bytes, "\x00\x9f\xf0", 3);
}
END_TEST

static const struct {
	const char *text;
	char unit;
	int result;
	uint64_t bytes;
} sizes[] = {
	{ "0", 'B', 0, 0 },
	{ "5120", 'B', 0, 5120 },
	{ "5120", 'M', 0, UINT64_C(5) << 30 },
	{ "5120", KEEL_SIZE_NO_UNIT, -EINVAL },
	{ "5120.00", 'B', 0, 5120 },
	{ "7B", 'M', 0, 7 },
	{ "64k", 'B', 0, 65536 },
	{ "64K", KEEL_SIZE_NO_UNIT, 0, 65536 },
	{ " 5 GB ", 'B', 0, UINT64_C(5) << 30 },
	{ "1,5\xc2\xa0gib", 'B', 0, 1536 << 20 },
	{ "0.1k", 'B', 0, 102 },
	{ "0.99999999999999999999999T", 'B', 0, (UINT64_C(1) << 40) - 1 },
	{ "9223372036854775807", 'B', 0, INT64_MAX },
	{ "9223372036854775808", 'B', -ERANGE },
	{ "8388608T", 'B', -ERANGE },
	{ "1.5", 'B', -EINVAL },
	{ "0.0001k", 'B', -EINVAL },
	{ "1,500 MB", 'B', -EINVAL },
	{ "1.500M", 'B', -EINVAL },
	{ "1 000M", 'B', -EINVAL },
	{ "-1G", 'B', -EINVAL },
	{ "1Gx", 'B', -EINVAL },
	{ "1 Gbit", 'B', -EINVAL },
	{ "1P", 'B', -EINVAL },
	{ "G", 'B', -EINVAL },
	{ "", 'B', -EINVAL },
};

START_TEST(sizes_read_as_people_write_them)
{
	uint64_t bytes = 0;

	ck_assert_int_eq(keel_size_parse(sizes[_i].text, sizes[_i].unit, &bytes), sizes[_i].result);
	ck_assert_uint_eq(bytes, sizes[_i].bytes);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("number");

	tcase_add_loop_test(tc, parse_is_strict, 0, sizeof(rows) / sizeof(rows[0]));
	tcase_add_test(tc, read_advances_only_on_success);
	tcase_add_test(tc, only_22_characters_are_digits);
	tcase_add_test(tc, hex_round_trip);
	tcase_add_loop_test(tc, sizes_read_as_people_write_them, 0, sizeof(sizes) / sizeof(sizes[0]));
	return suite_run("keel_number", tc);
}
