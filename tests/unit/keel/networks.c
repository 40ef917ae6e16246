// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/networks.h"

#include <errno.h>

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"

static const struct {
	char *network;
	const char *address;
	bool contained;
} rows[] = {
	{ "192.0.2.0/25", "192.0.2.127", true },
	{ "192.0.2.0/25", "192.0.2.128", false },
	{ "192.0.2.1", "::ffff:192.0.2.1", true },
	{ "::ffff:192.0.2.0/120", "192.0.2.9", true },
	{ "[2001:db8::]/32", "2001:db8:1::1", true },
	{ "fe80::/10", "fe80::1%eth0", true },
	{ "::/0", "192.0.2.1", false },
	{ "0.0.0.0/0", "::1", false },
	{ "::/0", "", false },
};

static char *const invalid[] = { "", "example.org", "192.0.2.1/24", "192.0.2.0/", "192.0.2.0/33", "::/129", "::/-1" };

START_TEST(contain)
{
	const struct in6_addr address = keel_networks_address_parse(rows[_i].address);
	struct keel_networks networks;

	ck_assert_int_eq(keel_networks_parse((char *[]){ rows[_i].network, NULL }, &networks, "list", NULL), 0);
	ck_assert(keel_networks_contain(&networks, &address) == rows[_i].contained);
	keel_networks_free(&networks);
}
END_TEST

START_TEST(refuse)
{
	struct keel_buffer error = { 0 };

	ck_assert_int_eq(keel_networks_check((char *[]){ "::1", invalid[_i], NULL }, "list", &error), -EINVAL);
	ck_assert_mem_eq(error.data, "list: \"", 7);
	keel_buffer_free(&error);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("networks");

	tcase_add_loop_test(tc, contain, 0, KEEL_COUNT(rows));
	tcase_add_loop_test(tc, refuse, 0, KEEL_COUNT(invalid));
	return suite_run("keel_networks", tc);
}
