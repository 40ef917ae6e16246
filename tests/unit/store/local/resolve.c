// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/local/resolve.h"

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/mail/value/account_ref.h"

/* The account is being renamed back to FORMER. That address's shard was read before it got its link. */
#define FORMER "former@example.org"
#define PRESENT "present@example.org"

static const char *account_address;

static int account_find(struct resolve_source *source, const char *name, struct store_account *out)
{
	*out = (struct store_account){ 0 };
	if (!strcmp(name, PRESENT))
		out->flags = STORE_ACCOUNT_LINK;
	else if (*name == ACCOUNT_REF_PREFIX)
		strcpy(out->address, account_address);
	else
		return -ENOENT;
	return 0;
}

static int alias_find(struct resolve_source *source, const char *name, struct keel_buffer *targets)
{
	return strcmp(name, FORMER) ? -ENOENT : keel_buffer_append(targets, PRESENT, sizeof(PRESENT));
}

static int domain_find(struct resolve_source *source, const char *name)
{
	return 0;
}

START_TEST(link_back_to_the_alias_is_reported)
{
	struct resolve_source source = { account_find, alias_find, domain_find };
	struct mail_resolve request = { .address = FORMER };

	account_address = PRESENT;
	ck_assert_int_eq(resolve_run(&source, &request), 0);
	ck_assert_uint_eq(request.n, 1);
	ck_assert(!source.revisited);

	account_address = FORMER;
	ck_assert_int_eq(resolve_run(&source, &request), 0);
	ck_assert_uint_eq(request.n, 0);
	ck_assert(source.revisited);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("mail_resolve");
	TCase *cases = tcase_create("all");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_add_test(cases, link_back_to_the_alias_is_reported);
	suite_add_tcase(suite, cases);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
