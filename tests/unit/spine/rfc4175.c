// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/spine-app/rfc4175.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/keel/suite.h"

#define RTP(flags, marker) flags marker "\0\0\0\0\0\0\0\0\0\0"
#define PACKET(text) text, sizeof(text) - 1

/* A screen of three rows of 16 bytes; the window is the middle 8 bytes of the last two. */
static const struct spine_window window = { .origin = 20, .stride = 16, .width = 8, .rows = 2 };

/* clang-format off */
static const struct {
	const char *packet;
	size_t length;
	int result;
	const char *rows;
} cases[] = {
	{ PACKET(RTP("\x80", "\x60") "\0\0" "\0\4\0\0\0\1" "abcd"), 0, "....abcd........" },
	{ PACKET(RTP("\x80", "\xe0") "\0\0" "\0\4\0\0\x80\0" "\0\4\x80\1\0\0" "abcdefgh"), 1, "abcd....efgh...." },
	{ PACKET(RTP("\x80", "\x60") "\0\0" "\0\x08\0\1\0\1" "abcdefgh"), 0, "............abcd" },
	{ PACKET(RTP("\x80", "\x60") "\0\0" "\0\4\0\2\x80\0" "\0\4\0\0\x7f\xff" "abcdefgh"), 0, "................" },
	{ PACKET(RTP("\xb1", "\x60") "csrc" "id\0\1word" "\0\0" "\0\4\0\0\0\0" "abcd" "\0\2"), 0, "abcd............" },
	{ PACKET(RTP("\xa0", "\x60") "\0\0" "\0\4\0\0\0\0" "abc\2"), -EINVAL, "................" },
	{ PACKET(RTP("\xa0", "\x60") "\0\0" "\0\4\0\0\0\0" "abc\xff"), -EINVAL, "................" },
	{ PACKET(RTP("\x40", "\x60") "\0\0" "\0\4\0\0\0\0" "abcd"), -EINVAL, "................" },
};
/* clang-format on */

/* On a copy of exactly that length, so that ASan sees an overrun. */
static int draw(const char *packet, size_t length, uint8_t screen[48])
{
	uint8_t *copy = malloc(length + !length);
	int result;

	memset(screen, '.', 48);
	result = rfc4175_draw(memcpy(copy, packet, length), length, &window, screen);
	free(copy);
	return result;
}

START_TEST(segments_are_clipped_to_the_window)
{
	uint8_t screen[48], wanted[48];

	memset(wanted, '.', sizeof(wanted));
	memcpy(wanted + 20, cases[_i].rows, 8);
	memcpy(wanted + 36, cases[_i].rows + 8, 8);
	ck_assert_int_eq(draw(cases[_i].packet, cases[_i].length, screen), cases[_i].result);
	ck_assert_mem_eq(screen, wanted, sizeof(wanted));
}
END_TEST

START_TEST(a_truncated_packet_is_malformed)
{
	uint8_t screen[48];

	for (size_t length = 0; length < cases[_i].length - 2; length++)
		ck_assert_int_eq(draw(cases[_i].packet, length, screen), -EINVAL);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_loop_test(tc, segments_are_clipped_to_the_window, 0, sizeof(cases) / sizeof(cases[0]));
	tcase_add_loop_test(tc, a_truncated_packet_is_malformed, 0, 5);
	return suite_run("spine_rfc4175", tc);
}
