// SPDX-License-Identifier: GPL-2.0-or-later
/* The map that a name selects when spined could not open all maps of an extension. */
#include "daemons/spined/maps.h"

#include <check.h>
#include <errno.h>

static const int errors[] = { -EPERM, -EMFILE, -E2BIG };

/* Only the allow list is open. The deny list has the same first 15 bytes. */
START_TEST(cut_name_is_not_guessed)
{
	const struct object_map cut = { .name = "firewall_rules_", .is_cut = true };
	const struct object_map whole = { .name = "firewall_rules_allow" };

	ck_assert_int_eq(maps_select(&cut, 1, errors[_i], "firewall_rules_deny"), errors[_i]);
	ck_assert_int_eq(maps_select(&whole, 1, errors[_i], "firewall_rules_"), errors[_i]);
	ck_assert_int_eq(maps_select(&whole, 1, errors[_i], "firewall_rules_deny"), errors[_i]);
	ck_assert_int_eq(maps_select(&whole, 1, errors[_i], "firewall_rules_allow"), 0);
}
END_TEST

START_TEST(cut_name_selects_among_all_maps)
{
	const struct object_map cut = { .name = "firewall_rules_", .is_cut = true };

	ck_assert_int_eq(maps_select(&cut, 1, 0, "firewall_rules_deny"), 0);
	ck_assert_int_eq(maps_select(&cut, 1, 0, "counters"), -ENOENT);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("spined_maps");
	TCase *tcase = tcase_create("maps");
	SRunner *runner;
	int failed;

	tcase_add_loop_test(tcase, cut_name_is_not_guessed, 0, sizeof(errors) / sizeof(*errors));
	tcase_add_test(tcase, cut_name_selects_among_all_maps);
	suite_add_tcase(suite, tcase);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? 1 : 0;
}
