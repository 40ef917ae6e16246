// SPDX-License-Identifier: GPL-2.0-or-later
#include <check.h>
#include <errno.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/sync/address.h"

static const struct {
	const char *text;
	int result;
	unsigned scope; /* the loopback device has index 1 */
} rows[] = {
	{ "10.64.0.1:6464", 0, 0 },
	{ "[2001:db8::1]:6464", 0, 0 },
	{ "[fe80::1%lo]:6464", 0, 1 },
	{ "[fe80::1%no-such-device]:6464", -ENODEV, 0 },
	{ "[fe80::1%]:6464", -ENODEV, 0 },
	{ "[fe80::1]:6464", -EINVAL, 0 },
	{ "[2001:db8::1%lo]:6464", -EINVAL, 0 },
	{ "[fe80::1%lo:6464", -EINVAL, 0 },
	{ "*:6464", -EINVAL, 0 },
	{ "unix:/run/socket", -EINVAL, 0 },
};

START_TEST(address_is_parsed)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct keel_endpoint endpoint;

	ck_assert_int_eq(sync_address_parse(rows[_i].text, &endpoint, &error), rows[_i].result);
	ck_assert_int_eq(error.len > 0, rows[_i].result != 0);
	if (!rows[_i].result)
		ck_assert_uint_eq(endpoint.address.in6.sin6_scope_id, rows[_i].scope);
}
END_TEST

int main(void)
{
	TCase *tcase = tcase_create("all");
	Suite *suite = suite_create("nat64ctl_sync_address");
	SRunner *runner = srunner_create(suite);

	tcase_add_loop_test(tcase, address_is_parsed, 0, KEEL_COUNT(rows));
	suite_add_tcase(suite, tcase);
	srunner_run_all(runner, CK_ENV);
	const int failed = srunner_ntests_failed(runner);

	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
