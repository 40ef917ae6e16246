// SPDX-License-Identifier: GPL-2.0-or-later
/* Which features the router asks spine.ko to look for at each packet. */
#include "daemons/spined/yield.h"

#include <check.h>

#include "kmod/include/uapi/linux/osnc_spine.h"

START_TEST(an_override_removes_only_its_features)
{
	const struct yield_devices devices = { .yieldable = OSNC_SPINE_YIELD_FEATURES };
	const struct spined_settings settings = { .router_bypass[ROUTER_BYPASS_IPSEC] = true };

	ck_assert_uint_eq(yield_decide(&devices, &settings, NULL).watched,
			  OSNC_SPINE_YIELD_FEATURES & ~OSNC_SPINE_STACK_XFRM);
}
END_TEST

/* The module of 0.3.0 would take the flags for an invalid handle, and quarantine the router. */
START_TEST(an_older_module_is_only_polled)
{
	const struct yield_devices devices = { .ingress.stack = OSNC_SPINE_STACK_NETFILTER_IPV6 };
	const struct spined_settings settings = { 0 };
	const struct route_yield yield = yield_decide(&devices, &settings, NULL);

	ck_assert_uint_eq(yield.watched, 0);
	ck_assert_uint_eq(yield.families, 1u << ROUTER_IPV6);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("spined_yield");
	TCase *tests = tcase_create("yield");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_add_test(tests, an_override_removes_only_its_features);
	tcase_add_test(tests, an_older_module_is_only_polled);
	suite_add_tcase(suite, tests);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
