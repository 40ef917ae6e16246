// SPDX-License-Identifier: GPL-2.0-or-later
/* Sieve scripts in the export of an account. */
#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "porcupined/admin/transfer/transfer.h"
#include "tests/unit/store/box.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

static void file_expect(const char *name, const char *want)
{
	char path[512], got[32] = "";
	KEEL_AUTO_CLOSE int fd = -1;

	snprintf(path, sizeof(path), "%s/%s", f.path, name);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	ck_assert_msg(read(fd, got, sizeof(got) - 1) >= 0, "%s", name);
	ck_assert_str_eq(got, want);
}

START_TEST(scripts_are_exported_and_an_import_points_at_them)
{
	char long_key[300] = "sieve/script/";
	const struct store_property_edit edits[] = { { { "sieve/script/one", "keep;", 5 } },
						     { { "sieve/script/../two", "stop;", 5 } },
						     { { "sieve/active", "one\0keep;", 9 } },
						     { { long_key } } };
	struct store_import_report report = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	char path[512];
	const struct store_transfer how = { .format = STORE_MAILDIR, .path = path, .report = &report };
	struct store_txn *txn = begin();
	uint64_t n;

	snprintf(path, sizeof(path), "%s/out", f.path);
	memset(long_key + strlen(long_key), 'x', 250);
	for (size_t i = 0; i < KEEL_COUNT(edits); i++)
		ck_assert(!store_txn_property(txn, &a, &edits[i], 0));
	ck_assert(!store_commit_wait(f.store, &txn));
	ck_assert_int_eq(store_export(f.store, &a, &how, &error, &n), -ENAMETOOLONG);
	ck_assert(strstr(keel_buffer_text(&error), "the Sieve script name xxx"));
	ck_assert(!store_import(f.store, &a, &how, &report.notes, &n));
	ck_assert(strstr(keel_buffer_text(&report.notes), "porcupinectl sieve import a@example.org"));
	keel_buffer_free(&report.notes);
	file_expect("out/sieve/one.sieve", "keep;");
	file_expect("out/sieve/..\u2215two.sieve", "stop;");
	file_expect("out/.dovecot.sieve", "keep;");
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("store scripts");
	TCase *cases = tcase_create("export");
	SRunner *runner = srunner_create(suite);
	int failed;

	keel_log_set_level(KEEL_LOG_ERROR);
	tcase_add_checked_fixture(cases, setup, teardown);
	tcase_set_timeout(cases, 60);
	tcase_add_test(cases, scripts_are_exported_and_an_import_points_at_them);
	suite_add_tcase(suite, cases);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
