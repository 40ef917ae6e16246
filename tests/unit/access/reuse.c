// SPDX-License-Identifier: GPL-2.0-or-later
/* 100,000 executables come and go, and the matrix decides each by its own path. */
#include <check.h>
#include <stdio.h>
#include <string.h>

#include "daemons/policyd/access/access.h"

#define SIDS 208
#define EXECUTABLES 100000
#define HASH_MAP (OSNC_SID_MAP + 1)

START_TEST(executables_come_and_go)
{
	static const char text[] = "policy dte; domain barred = process exe=\"/barred/*\"; domain system = process;"
				   "type maps = map; allow system maps : create; allow system self : *;";
	static struct osnc_access_vector matrix[SIDS * SIDS];
	const struct policy_object daemon = { ACCESS_PROCESS, { "/daemon", "0" } };
	struct keel_buffer error = { 0 };
	struct keel_arena arena = { 0 };
	struct access_labels labels;
	struct access_engine engine;
	const struct policy *policy;
	unsigned kept, sid, wrong = 0;
	uint64_t computed = 0;
	size_t memory = 0;

	ck_assert_int_eq(policy_parse(&access_vocabulary, "p", text, strlen(text), &arena, &policy, &error), 0);
	ck_assert_int_eq(access_labels_init(&labels, &arena, SIDS), 0);
	ck_assert_int_eq(access_engine_init(&engine, policy, &labels, &arena), 0);
	ck_assert_int_eq(access_label(&labels, &daemon, &kept), 0);
	for (unsigned i = 0; i < EXECUTABLES; i++) {
		const bool barred = i % 7 == 0;
		char path[32];

		if (access_label_next(&labels) == SIDS) {
			access_labels_retire(&labels);
			access_label_keep(&labels, kept);
			wrong += access_labels_release(&labels) != SIDS - OSNC_SID_FIRST_FREE - 1;
		}
		snprintf(path, sizeof(path), "/%s/%u", barred ? "barred" : "bin", i);
		if (access_label(&labels, &(struct policy_object){ ACCESS_PROCESS, { path, "0" } }, &sid))
			ck_abort_msg("no SID for %s", path);
		access_engine_update(&engine);
		access_matrix(&engine, computed, 1, SIDS, matrix);
		computed = labels.serial;
		wrong += (matrix[sid * SIDS + HASH_MAP].allow >> OSNC_OP_CREATE & 1) == barred;
		wrong += (matrix[kept * SIDS + sid].allow >> OSNC_OP_READ_MAP & 1) == barred;
		if (i == EXECUTABLES / 10)
			memory = keel_arena_used(&arena);
	}
	ck_assert_uint_eq(wrong, 0);
	ck_assert_uint_eq(access_label_find(&labels, &daemon), kept);
	ck_assert_uint_eq(keel_arena_used(&arena), memory);
	keel_arena_free(&arena);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("access_reuse");
	TCase *cases = tcase_create("reuse");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_set_timeout(cases, 200);
	tcase_add_test(cases, executables_come_and_go);
	suite_add_tcase(suite, cases);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
