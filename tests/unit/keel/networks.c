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

/* Those with 192.0.2.33 are the examples of RFC 6052 2.4. */
static const struct {
	char *prefix;
	const char *address, *client;
} clients[] = {
	{ "2001:db8::/32", "2001:db8:c000:221::", "192.0.2.33" },
	{ "2001:db8:100::/40", "2001:db8:1c0:2:21::", "192.0.2.33" },
	{ "2001:db8:122::/48", "2001:db8:122:c000:2:2100::", "192.0.2.33" },
	{ "2001:db8:122:300::/56", "2001:db8:122:3c0:0:221::", "192.0.2.33" },
	{ "2001:db8:122:344::/64", "2001:db8:122:344:c0:2:2100::", "192.0.2.33" },
	{ "2001:db8:122:344::/96", "2001:db8:122:344::192.0.2.33", "192.0.2.33" },
	{ NULL, "64:ff9b::192.0.2.33", "192.0.2.33" },
	{ NULL, "192.0.2.1", "192.0.2.1" },
	{ "2001:db8::/96", "2001:db8::1:0:1", "2001:db8::" },
};

START_TEST(client)
{
	const struct in6_addr address = keel_networks_address_parse(clients[_i].address);
	const struct in6_addr wanted = keel_networks_address_parse(clients[_i].client);
	char *texts[] = { clients[_i].prefix, NULL };
	struct keel_networks prefixes;
	struct in6_addr found;

	ck_assert_int_eq(keel_networks_check_nat64(texts, "list", NULL), 0);
	ck_assert_int_eq(keel_networks_parse(texts, &prefixes, "list", NULL), 0);
	found = keel_networks_client(&address, &prefixes);
	ck_assert_mem_eq(&found, &wanted, sizeof(found));
	keel_networks_free(&prefixes);
}
END_TEST

START_TEST(refuse_nat64)
{
	static char *const texts[] = { "2001:db8::/72", "2001:db8::", "0.0.0.0/0", "prefix" };
	struct keel_buffer error = { 0 };

	ck_assert_int_eq(keel_networks_check_nat64((char *[]){ texts[_i], NULL }, "list", &error), -EINVAL);
	ck_assert_mem_eq(error.data, "list: \"", 7);
	keel_buffer_free(&error);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("networks");

	tcase_add_loop_test(tc, contain, 0, KEEL_COUNT(rows));
	tcase_add_loop_test(tc, refuse, 0, KEEL_COUNT(invalid));
	tcase_add_loop_test(tc, client, 0, KEEL_COUNT(clients));
	tcase_add_loop_test(tc, refuse_nat64, 0, 4);
	return suite_run("keel_networks", tc);
}
