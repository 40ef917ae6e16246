// SPDX-License-Identifier: GPL-2.0-or-later
/* The choice of the kept mail that is erased early. */
#include "porcupined/jobs/undelete_choice.h"

#include "tests/unit/keel/suite.h"

#define ITEMS 7

/* Returns the indexes of the chosen items, as digits. */
static const char *choose(uint64_t bytes, size_t protected)
{
	static char text[ITEMS + 1];
	struct undelete_item items[ITEMS] = {
		{ { { 'a' } }, 1, 10, 0 }, { { { 'a' } }, 2, 15, 1 }, { { { 'b' } }, 3, 0, 2 },
		{ { { 'b' } }, 5, 10, 3 }, { { { 'b' } }, 4, 10, 4 }, { { { 'b' } }, 6, 10, 5 },
		{ { { 'b' } }, 7, 10, 6 },
	};
	size_t n;

	if (protected < ITEMS)
		items[protected].is_protected = true;
	n = undelete_items_choose(items, ITEMS, bytes);
	for (size_t i = 0; i < n; i++)
		text[i] = (char)('0' + items[i].index);
	text[n] = '\0';
	return text;
}

START_TEST(largest_keeper_loses_its_oldest_mail_and_no_more_than_needed)
{
	ck_assert_str_eq(choose(1, ITEMS), "4");
	ck_assert_str_eq(choose(20, ITEMS), "43");
	ck_assert_str_eq(choose(65, ITEMS), "430516");
	ck_assert_str_eq(choose(66, ITEMS), "");
}
END_TEST

START_TEST(no_account_loses_mail_in_place_of_a_protected_one)
{
	ck_assert_str_eq(choose(10, 4), "");
	ck_assert_str_eq(choose(20, 0), "43");
	ck_assert_str_eq(choose(21, 0), "");
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("undelete_choice");

	tcase_add_test(tc, largest_keeper_loses_its_oldest_mail_and_no_more_than_needed);
	tcase_add_test(tc, no_account_loses_mail_in_place_of_a_protected_one);
	return suite_run("node_undelete_choice", tc);
}
