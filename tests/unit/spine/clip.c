// SPDX-License-Identifier: GPL-2.0-or-later
#include "kmod/spine/core/clip.h"

#include "tests/unit/keel/suite.h"

static const __u32 edges[] = { 0, 1, 7, 8, 9, 64, 4095, 4096, 4097, 1u << 31, ~0u - 1, ~0u };
#define EDGES (sizeof(edges) / sizeof(edges[0]))
#define SIZE 4096

START_TEST(a_window_fits_up_to_the_last_byte)
{
	ck_assert(spine_window_fits(&(struct osnc_spine_window){ 0, 0, SIZE, 1 }, SIZE));
	ck_assert(spine_window_fits(&(struct osnc_spine_window){ SIZE - 100, 64, 36, 2 }, SIZE));
	ck_assert(!spine_window_fits(&(struct osnc_spine_window){ SIZE - 100, 64, 37, 2 }, SIZE));
	ck_assert(!spine_window_fits(&(struct osnc_spine_window){ 0, 7, 8, 2 }, SIZE));
	ck_assert(!spine_window_fits(&(struct osnc_spine_window){ ~0ull, 0, 2, 1 }, SIZE));
	ck_assert_uint_eq(spine_window_clip(&(struct osnc_spine_window){ 0, 64, 8, 2 }, 1, 3, 100), 5);
}
END_TEST

START_TEST(no_access_leaves_the_region)
{
	unsigned int accesses = 0, outside = 0;

	for (size_t w = 0; w < EDGES * EDGES * EDGES * EDGES; w++) {
		const struct osnc_spine_window window = { edges[w % EDGES], edges[w / EDGES % EDGES],
							  edges[w / EDGES / EDGES % EDGES],
							  edges[w / EDGES / EDGES / EDGES] };

		for (size_t a = 0; a < EDGES * EDGES * EDGES && spine_window_fits(&window, SIZE); a++) {
			const __u32 row = edges[a % EDGES], column = edges[a / EDGES % EDGES];
			const __u32 length = spine_window_clip(&window, row, column, edges[a / EDGES / EDGES]);

			accesses += length != 0;
			outside += length && spine_window_offset(&window, row, column) + length > SIZE;
		}
	}
	ck_assert_uint_gt(accesses, 1000);
	ck_assert_uint_eq(outside, 0);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_test(tc, a_window_fits_up_to_the_last_byte);
	tcase_add_test(tc, no_access_leaves_the_region);
	return suite_run("spine_clip", tc);
}
