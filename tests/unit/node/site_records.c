// SPDX-License-Identifier: GPL-2.0-or-later
#include <stdio.h>

#include "porcupined/node/site/site.h"
#include "tests/unit/keel/suite.h"

static json_t *records_list(unsigned nodes, const char *shared)
{
	struct site site = { .exchangers = json_array(), .hosts = json_array(), .https = true, .https_port = 443 };
	json_t *answer;
	char host[32];

	for (unsigned i = 0; i < nodes; i++) {
		snprintf(host, sizeof(host), "mx%03u.example.org", i);
		site_host_add(site.exchangers, host);
	}
	if (shared)
		site_host_add(site.hosts, shared);
	else
		json_array_extend(site.hosts, site.exchangers);
	site.ports[SITE_imaps] = 993;
	answer = site_records(&site, "example.org");
	site_exit(&site);
	return answer;
}

static const char *value_get(const json_t *answer, size_t index)
{
	return json_string_value(json_object_get(json_array_get(json_object_get(answer, "records"), index), "value"));
}

START_TEST(a_shared_name_stands_for_many_nodes)
{
	json_auto_t *answer = records_list(30, "mail.example.org");

	ck_assert_str_eq(value_get(answer, 0), "10 mail.example.org.");
	ck_assert_str_eq(value_get(answer, 1), "\"v=spf1 a:mail.example.org ~all\"");
	ck_assert_uint_eq(json_array_size(json_object_get(answer, "records")), 6);
	ck_assert_uint_eq(json_array_size(json_object_get(answer, "notes")), 2);
}
END_TEST

START_TEST(spf_can_follow_the_mx_records)
{
	json_auto_t *ten = records_list(10, "mail.example.org"), *eleven = records_list(11, NULL);
	json_auto_t *many = records_list(300, NULL);

	ck_assert_str_eq(value_get(ten, 9), "10 mx009.example.org.");
	ck_assert_str_eq(value_get(ten, 10), "\"v=spf1 mx ~all\"");
	ck_assert_str_eq(value_get(eleven, 10), "\"v=spf1 mx a:mail.example.org ~all\"");
	ck_assert(json_equal(eleven, many));
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("records");

	tcase_add_test(tc, a_shared_name_stands_for_many_nodes);
	tcase_add_test(tc, spf_can_follow_the_mx_records);
	return suite_run("node_site_records", tc);
}
