// SPDX-License-Identifier: GPL-2.0-or-later
/* An edit of the directory is exclusive only when every replica can apply such an edit. */
#include "porcupined/admin/rename/link.h"

#include <check.h>
#include <errno.h>
#include <stdlib.h>

#include "porcupined/admin/verb.h"
#include "porcupined/mail/feature.h"

static unsigned active_version;
static struct mail_edit submitted;

unsigned mail_version(struct mail *mail)
{
	return active_version;
}

enum mail_outcome mail_submit(struct mail *mail, struct mail_submit *request)
{
	ck_assert_uint_eq(request->n_edits, 1);
	submitted = request->edits[0];
	return MAIL_DONE;
}

int admin_account_find(struct mail *mail, const char *address, struct store_account *out)
{
	return -ENOENT;
}

int admin_list(struct mail *mail, struct mail_list *request)
{
	return 0;
}

START_TEST(exclusive_edits_wait_for_their_version)
{
	const struct store_account account = { .address = "anna@example.org" };

	active_version = CLUSTER_VERSION_EXCLUSIVE;
	ck_assert_int_eq(admin_link_put(NULL, &account, "ann@example.org", true), 0);
	ck_assert(submitted.is_exclusive);
	active_version--;
	ck_assert_int_eq(admin_link_put(NULL, &account, "ann@example.org", true), 0);
	ck_assert(!submitted.is_exclusive);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("admin_link");
	TCase *tc = tcase_create("link");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_add_test(tc, exclusive_edits_wait_for_their_version);
	suite_add_tcase(suite, tc);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
