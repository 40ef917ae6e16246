// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/keys/acme/turn.h"

#include <stdio.h>

#include "tests/unit/keel/suite.h"

static int64_t node_delay(const json_t *tried, int number)
{
	char name[16];

	snprintf(name, sizeof(name), "node%d", number);
	return acme_turn_delay(tried, name);
}

/* One failed order. Returns its node: the one with the least delay, and of those the first. */
static int order_fail(json_t **tried, int count)
{
	json_t *previous = *tried;
	char name[16];
	int first = 0;

	for (int number = 1; number < count; number++)
		if (node_delay(previous, number) < node_delay(previous, first))
			first = number;
	snprintf(name, sizeof(name), "node%d", first);
	*tried = acme_turn_record(previous, name);
	json_decref(previous);
	return first;
}

START_TEST(every_node_gets_its_turn_in_every_round)
{
	json_t *tried = NULL;

	for (int order = 0; order < 3 * _i; order++)
		ck_assert_int_eq(order_fail(&tried, _i), order % _i);
	json_decref(tried);
}
END_TEST

START_TEST(record_is_bounded)
{
	json_t *tried = NULL;

	for (int order = 0; order < 100; order++)
		order_fail(&tried, 64);
	ck_assert_uint_eq(json_array_size(tried), ACME_TURNS_MAX);
	json_decref(tried);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("turn");

	tcase_add_loop_test(tc, every_node_gets_its_turn_in_every_round, 1, ACME_TURNS_MAX + 2);
	tcase_add_test(tc, record_is_bounded);
	return suite_run("node_acme_turn", tc);
}
