// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/arguments.h"

#include <check.h>
#include <stdlib.h>

#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"

/* The result is the request, or the error message. */
static const struct {
	enum arguments_kind kind;
	const char *line, *result;
} rows[] = {
	{ ARGUMENTS_DEVICE, " -c 1\tspine0  eth0 --port=9\r",
	  "{\"cpu\":1,\"device\":\"spine0\",\"lower\":\"eth0\",\"port\":9}" },
	{ ARGUMENTS_EXTENSION, "s \"/a b's.o\" -m 'udp port 53' --on-failure drop map:x=y",
	  "{\"bindings\":{\"map:x\":\"y\"},\"device\":\"s\",\"file\":\"/a b's.o\",\"match\":\"udp port 53\","
	  "\"on_failure\":\"drop\",\"verb\":\"install\"}" },
	{ ARGUMENTS_EXTENSION, "s /x.o --set a=1 --set=b=text:c=d",
	  "{\"bindings\":{},\"device\":\"s\",\"file\":\"/x.o\",\"set\":{\"a\":\"1\",\"b\":\"text:c=d\"},"
	  "\"verb\":\"install\"}" },
	{ ARGUMENTS_EXTENSION, "s /x.o --set a", "a: expected --set NAME=VALUE" },
	{ ARGUMENTS_EXTENSION, "s /x.o --set a=1 -S a=2", "a: set twice" },
	{ ARGUMENTS_DEVICE, "", "expected NAME LOWER" },
	{ ARGUMENTS_DEVICE, "a b c=d", "c=d: unexpected argument" },
	{ ARGUMENTS_DEVICE, "a b --rate 1", "--rate: unknown option" },
	{ ARGUMENTS_DEVICE, "a b --cpu", "--cpu: the value is missing" },
	{ ARGUMENTS_DEVICE, "a b --cpu -1", "--cpu: expected a decimal number up to 4294967295" },
	{ ARGUMENTS_DEVICE, "a \xff", "lower: not UTF-8" },
	{ ARGUMENTS_EXTENSION, "s x.o", "x.o: the path must be absolute" },
	{ ARGUMENTS_EXTENSION, "s /x.o --match 'udp", "udp: the closing quote is missing" },
	{ ARGUMENTS_EXTENSION, "s /x.o --match udp port 53", "port: unexpected argument" },
	{ ARGUMENTS_EXTENSION, "s /x.o --match 'icmp port 1'", "match \"icmp port 1\": ICMP has no ports" },
};

START_TEST(a_line_becomes_a_request)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	json_auto_t *request = arguments_parse(rows[_i].kind, rows[_i].line, &error);
	char *text = json_dumps(request, JSON_COMPACT | JSON_SORT_KEYS);

	ck_assert_str_eq(text ? text : keel_buffer_text(&error), rows[_i].result);
	free(text);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_loop_test(tc, a_line_becomes_a_request, 0, KEEL_COUNT(rows));
	return suite_run("spined_arguments", tc);
}
