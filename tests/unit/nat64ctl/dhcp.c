// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/map/dhcp.h"

#include <check.h>
#include <errno.h>

#include "tools/lib/keel/cleanup.h"

/* clang-format off */
#define RELAY "005b0009" "4020010db8ffff0000"
/* 2001:db8::/40 192.0.2.0/24 */
#define RULE(flags, ea) "0059000d" flags ea "18c0000200" "2820010db800"
#define RULE_PORTS(ea, ports) "00590015" "00" ea "18c0000200" "2820010db800" "005d0004" ports
/* 2001:db8:12::/48 198.51.100.0/24 8, with bits beyond the IPv4 prefix */
#define NESTED(flags) "0059000e" flags "08" "18c63364ff" "3020010db80012"
#define ROUTE "route e 0.0.0.0/0\nroute e "

static const struct {
	const char *option, *delegated, *wanted;
} leases[] = {
	/* RFC 7599 appendix A, example 1 */
	{ RULE("00", "10") RELAY, "2001:db8:12:3400::/56",
	  "map e 2001:db8::/40 192.0.2.0/24 16 end-user-prefix=2001:db8:12:3400::/56\n"
	  ROUTE "2001:db8:12:3400:0:c000:212:34/128\n" },
	{ "0:5b:0:9:40:20:1:d:b8:ff:ff:0:0:0:1:0:0:0:59:0:d:1:8:18:C0:0:2:0:28:20:1:d:b8:0", "2001:db8:12::/48",
	  "map e 2001:db8::/40 192.0.2.0/24 8 end-user-prefix=2001:db8:12::/48 mesh=1\n"
	  ROUTE "2001:db8:12::c000:212:0/128\n" },
	{ RULE_PORTS("08", "04083400") RELAY, "2001:db8:12::/48",
	  "map e 2001:db8::/40 192.0.2.0/24 8 psid-offset=4 psid-length=8 psid=52 end-user-prefix=2001:db8:12::/48\n"
	  ROUTE "2001:db8:12::c000:212:34/128\n" },
	{ RULE_PORTS("04", "0000ffff") RELAY, "2001:db8:10::/44",
	  "map e 2001:db8::/40 192.0.2.0/24 4 psid-offset=0 end-user-prefix=2001:db8:10::/44\n"
	  ROUTE "2001:db8:10::c000:210:0/108\n" },
	{ RULE("01", "10") NESTED("00") RELAY, "2001:db8:12:3400::/56",
	  "map e 2001:db8:12::/48 198.51.100.0/24 8 end-user-prefix=2001:db8:12:3400::/56\n"
	  "map e 2001:db8::/40 192.0.2.0/24 16\n" ROUTE "2001:db8:12:3400:0:c633:6434:0/128\n" },
	{ NESTED("00") RULE("00", "10") RELAY, "2001:db8:13:3500::/56",
	  "map e 2001:db8::/40 192.0.2.0/24 16 end-user-prefix=2001:db8:13:3500::/56\n"
	  ROUTE "2001:db8:13:3500:0:c000:213:35/128\n" },
	{ RULE("00", "10") RELAY, "2001:db9::/56", "" },
};

static const struct {
	const char *option, *words;
} faults[] = {
	{ "", "no rule" },
	{ "005", "not hexadecimal" },
	{ "0:590", "not hexadecimal" },
	{ "0::59", "not hexadecimal" },
	{ RELAY, "no rule" },
	{ RULE("00", "10"), "exactly one" },
	{ RULE("00", "10") RELAY RELAY, "exactly one" },
	{ RULE("00", "31") RELAY, "(option 89) is malformed" },
	{ RULE_PORTS("08", "06110000") RELAY, "(option 89) is malformed" },
	{ RULE("00", "10") "005b000181", "(option 91) is malformed" },
};
/* clang-format on */

static struct map_domain domain;

START_TEST(lease_gives_rules_and_routes)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct prefix6 delegated[2];
	char relay[PREFIX_TEXT];

	ck_assert_int_eq(map_dhcp_parse(leases[_i].option, &domain, &text), 0);
	ck_assert_str_eq(prefix6_show(&domain.relay.address, domain.relay.length, relay), "2001:db8:ffff::/64");
	ck_assert_int_eq(prefix6_parse("fd00::/48", &delegated[0], &text), 0);
	ck_assert_int_eq(prefix6_parse(leases[_i].delegated, &delegated[1], &text), 0);
	if (map_domain_select(&domain, delegated, KEEL_COUNT(delegated))) {
		for (size_t i = 0; i < domain.count; i++)
			map_rule_state("e", &domain.rule[i], &text);
		map_edge_state_routes("e", &domain.rule[0], &text);
	}
	ck_assert_str_eq(keel_buffer_text(&text), leases[_i].wanted);
}
END_TEST

START_TEST(fault_is_named)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };

	ck_assert_int_eq(map_dhcp_parse(faults[_i].option, &domain, &error), -EINVAL);
	ck_assert_msg(strstr(keel_buffer_text(&error), faults[_i].words), "%s", keel_buffer_text(&error));
}
END_TEST

START_TEST(every_truncation_is_refused)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	char option[] = RELAY RULE_PORTS("08", "04083400");

	for (size_t length = strlen(option); length--;) {
		option[length] = '\0';
		ck_assert_int_eq(map_dhcp_parse(option, &domain, &error), -EINVAL);
	}
}
END_TEST

START_TEST(rules_are_limited)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer option = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };

	keel_buffer_puts(&option, RELAY);
	for (int i = 0; i < MAP_DHCP_RULES_MAX; i++)
		keel_buffer_puts(&option, RULE("01", "10"));
	ck_assert_int_eq(map_dhcp_parse(keel_buffer_text(&option), &domain, &error), 0);
	keel_buffer_puts(&option, RULE("01", "10"));
	ck_assert_int_eq(map_dhcp_parse(keel_buffer_text(&option), &domain, &error), -EINVAL);
	ck_assert_ptr_nonnull(strstr(keel_buffer_text(&error), "more than 512 rules"));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("nat64ctl_dhcp");
	TCase *tcase = tcase_create("dhcp");
	SRunner *runner;
	int failed;

	tcase_add_loop_test(tcase, lease_gives_rules_and_routes, 0, KEEL_COUNT(leases));
	tcase_add_loop_test(tcase, fault_is_named, 0, KEEL_COUNT(faults));
	tcase_add_test(tcase, every_truncation_is_refused);
	tcase_add_test(tcase, rules_are_limited);
	suite_add_tcase(suite, tcase);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? 1 : 0;
}
