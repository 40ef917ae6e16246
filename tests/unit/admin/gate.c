// SPDX-License-Identifier: GPL-2.0-or-later
/* The table of features, and the refusal of a verb below its version. */
#include "porcupined/admin/gate.h"

#include <check.h>
#include <errno.h>
#include <stdlib.h>

#include "porcupined/admin/verb.h"
#include "porcupined/mail/feature.h"
#include "tools/lib/keel/cleanup.h"

#define RELEASE_0_2_0 4

/* access.c needs it only for principals; the real one would link every verb. */
int admin_say(struct keel_buffer *error, int ret, const char *format, ...)
{
	abort();
}

static const struct admin_verb old_verb = { .name = "old", .access = ACCESS_DOMAIN };
static const struct admin_verb new_verb = {
	.name = "new", .parameters = "dry_run:flag", .access = ACCESS_DOMAIN, .version = CLUSTER_VERSION_LATEST
};

static const struct {
	const struct admin_verb *verb;
	const char *request;
	unsigned version;
	bool refused;
} cases[] = {
	{ &new_verb, "{}", CLUSTER_VERSION_OLDEST, true },
	{ &new_verb, "{\"dry_run\": true}", CLUSTER_VERSION_OLDEST, false },
	{ &new_verb, "{}", CLUSTER_VERSION_LATEST, false },
	{ &old_verb, "{}", CLUSTER_VERSION_OLDEST, false },
};

START_TEST(changes_wait_for_their_version)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	json_auto_t *request = json_loads(cases[_i].request, 0, NULL);
	const int err = admin_gate_check(cases[_i].verb, request, cases[_i].version, &error);

	ck_assert_int_eq(err, cases[_i].refused ? -EOPNOTSUPP : 0);
	if (err)
		ck_assert_str_eq(keel_buffer_text(&error), "this command needs release " OSNC_VERSION
							   " on every node, and then porcupinectl upgrade finish");
}
END_TEST

START_TEST(every_feature_belongs_to_a_release)
{
	for (size_t i = 0; i < features_n; i++) {
		ck_assert_uint_gt(features[i].version, CLUSTER_VERSION_OLDEST);
		ck_assert_uint_le(features[i].version, CLUSTER_VERSION_LATEST);
	}
	ck_assert_str_eq(version_release(RELEASE_0_2_0), "0.2.0");
	ck_assert_str_eq(version_release(RELEASE_0_2_0 + 1), "0.3.0");
	ck_assert_str_eq(version_release(CLUSTER_VERSION_LATEST), OSNC_VERSION);
	ck_assert_str_eq(version_release(CLUSTER_VERSION_LATEST + 1), "unknown");
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("admin_gate");
	TCase *tc = tcase_create("gate");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_add_loop_test(tc, changes_wait_for_their_version, 0, KEEL_COUNT(cases));
	tcase_add_test(tc, every_feature_belongs_to_a_release);
	suite_add_tcase(suite, tc);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
