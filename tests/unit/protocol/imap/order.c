// SPDX-License-Identifier: GPL-2.0-or-later
#include <check.h>
#include <stdlib.h>

#include "porcupined/protocol/imap/search/order.h"

/* Returns the number of steps. Few letters give long common prefixes and many ties. */
static unsigned order_check(size_t count, unsigned letters, unsigned max_len)
{
	struct imap_order order = { 0 };
	size_t *starts = calloc(count + 1, sizeof(*starts));
	unsigned seed = 1, steps = 1;
	uint64_t sum = 0;
	int ret = 0;

	for (size_t i = 0; i < count && !ret; i++) {
		starts[i] = order.keys.len;
		for (unsigned n = (unsigned)rand_r(&seed) % (max_len + 1); n; n--)
			keel_buffer_putc(&order.keys, (uint8_t)(255 - (unsigned)rand_r(&seed) % letters));
		keel_buffer_putc(&order.keys, 0);
		ret = imap_order_add(&order);
	}
	while (!ret && (ret = imap_order_step(&order)) > 0) {
		ret = 0;
		steps++;
	}
	ck_assert_int_eq(ret, 0);
	ck_assert_uint_eq(imap_order_count(&order), count);
	for (size_t i = 0; i < count; i++) {
		const uint32_t before = imap_order_at(&order, i ? i - 1 : 0), index = imap_order_at(&order, i);
		const char *keys = (const char *)order.keys.data;
		const int sign = strcmp(keys + starts[before], keys + starts[index]);

		if (i && (sign > 0 || (!sign && before >= index)))
			ck_abort_msg("position %zu of %zu is out of order", i, count);
		sum += index + 1;
	}
	ck_assert_uint_eq(sum, count * (count + 1) / 2);
	imap_order_free(&order);
	free(starts);
	return steps;
}

START_TEST(keys_sort_as_memcmp_does)
{
	for (size_t count = 0; count < 100; count++)
		order_check(count, 2, 20);
	order_check(5000, 255, 12);
	order_check(5000, 1, 600);
	ck_assert_uint_gt(order_check(250000, 2, 30), 1);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("imap_order");
	TCase *tc = tcase_create("imap_order");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_set_timeout(tc, 120);
	tcase_add_test(tc, keys_sort_as_memcmp_does);
	suite_add_tcase(suite, tc);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
