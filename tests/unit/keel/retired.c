// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/retired.h"

#include <check.h>
#include <errno.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"

struct values {
	bool tls;
	struct keel_retired_use retired;
};

static const struct keel_setting rows[] = {
	{ .name = "tls", .type = KEEL_SETTING_BOOL, .offset = offsetof(struct values, tls), .help = "TLS." },
};

static const struct keel_retired retired[] = {
	{ .name = "gone.check", .value = "true", .sentence = "It always checks." },
	{ .name = "edition", .value = "0.6", .sentence = "There is one." },
};

static const struct keel_settings table = {
	.rows = rows,
	.n = KEEL_COUNT(rows),
	.size = sizeof(struct values),
	.retired = retired,
	.n_retired = KEEL_COUNT(retired),
	.offset_retired = offsetof(struct values, retired),
};

static const struct {
	const char *file, *assignment;
	uint32_t named, overruled;
} cases[] = {
	{ .file = "" },
	{ .file = "gone: { check = true; };", .named = 1 },
	{ .file = "gone.check = false; edition = \"0.6\";", .named = 3, .overruled = 1 },
	{ .file = "edition = 0.6;", .named = 2, .overruled = 2 },
	{ .file = "edition = \"\";", .assignment = "edition=0.6", .named = 2 },
	{ .file = "", .assignment = "gone.check=false", .named = 1, .overruled = 1 },
};

static int values_load(const char *text, struct values *values)
{
	return keel_settings_load_text(&table, "f.conf", text, strlen(text), values, NULL);
}

START_TEST(retired_names_are_noted)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct values values, copy = { 0 };

	ck_assert_int_eq(values_load(cases[_i].file, &values), 0);
	if (cases[_i].assignment)
		ck_assert_int_eq(keel_settings_set(&table, &values, cases[_i].assignment, NULL), 0);
	ck_assert_int_eq(keel_settings_copy(&table, &copy, &values), 0);
	ck_assert_uint_eq(copy.retired.named, cases[_i].named);
	ck_assert_uint_eq(copy.retired.overruled, cases[_i].overruled);
	ck_assert(keel_retired_describe(&table, &copy, &text) == !!copy.retired.overruled);
	ck_assert(!!strstr(keel_buffer_text(&text), "It always checks.") == (copy.retired.overruled & 1));
}
END_TEST

START_TEST(other_names_stay_errors)
{
	struct values values;

	ck_assert_int_eq(values_load("gone: { other = 1; };", &values), -EINVAL);
	ck_assert_int_eq(values_load("", &values), 0);
	ck_assert_int_eq(keel_settings_set(&table, &values, "gone.other=1", NULL), -EINVAL);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("keel_retired");
	TCase *tc = tcase_create("retired");
	SRunner *runner = srunner_create(suite);
	int failed;

	suite_add_tcase(suite, tc);
	tcase_add_loop_test(tc, retired_names_are_noted, 0, KEEL_COUNT(cases));
	tcase_add_test(tc, other_names_stay_errors);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
