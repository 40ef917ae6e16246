// SPDX-License-Identifier: GPL-2.0-or-later
/* The policies that learn mode writes for one domain's file operations. */
#include <stdio.h>
#include <string.h>

#include "jvm-broker/security/security.h"
#include "tests/unit/keel/suite.h"

#define BASE "policy dte; domain app = code;\n"

static const struct {
	const char *operation, *paths[7], *learned;
} rows[] = {
	{ "read", { "/srv/a/1", "/srv/a/2", "/srv/a/3" }, "/srv/a/1 /srv/a/2 /srv/a/3 " },
	{ "read", { "/srv/a/1", "/srv/a/2", "/srv/a/3", "/srv/a/4" }, "/srv/a/* " },
	{ "read", { "/etc/1", "/etc/2", "/etc/3", "/etc/4" }, "/etc/1 /etc/2 /etc/3 /etc/4 " },
	{ "execute", { "/a/1", "/a/2", "/a/3", "/a/4" }, "/a/1 /a/2 /a/3 /a/4 " },
	{ "write", { "/a/log.2026-01-31", "/a/log.7" }, "/a/log.* " },
	/* subdirectories count as entries of a directory that was itself read */
	{ "read", { "/a", "/a/1/x", "/a/2/x/y", "/a/3", "/a/4/x", "/a.b" }, "/a /a.b /a/* " },
	{ "read", { "/a/1/x", "/a/2/x", "/a/3/x", "/a/4/x" }, "/a/1/x /a/2/x /a/3/x /a/4/x " },
	{ "read", { "/a", "/a/1", "/a/1.b", "/a/1/x", "/a/2/x" }, "/a /a/1 /a/1.b /a/1/x /a/2/x " },
	{ "write", { "/a", "/a/1/x", "/a/2/x", "/a/3/x", "/a/4/x" }, "/a /a/1/x /a/2/x /a/3/x /a/4/x " },
	{ "read",
	  { "/var/lib", "/var/lib/1/x", "/var/lib/2/x", "/var/lib/3/x", "/var/lib/4/x" },
	  "/var/lib /var/lib/1/x /var/lib/2/x /var/lib/3/x /var/lib/4/x " },
};

START_TEST(paths_are_generalized)
{
	const struct security_policy base = { .name = "base", .text = BASE, .len = strlen(BASE) };
	struct security_learner *learner = security_learner_alloc();
	struct keel_buffer text = { 0 }, paths = { 0 }, table = { 0 }, error = { 0 };
	char target[100];

	for (const char *const *path = rows[_i].paths; *path; path++) {
		snprintf(target, sizeof(target), "file path=\"%s\"", *path);
		security_learner_add(learner,
				     &(struct security_record){ SECURITY_PERMITTED, "/app.jar", "", "app",
								rows[_i].operation, target, "", "missing rule" });
	}
	ck_assert_int_eq(security_learner_write(learner, &base, &text, &error), 0);
	for (const char *at = keel_buffer_text(&text); (at = strstr(at, "path=\""));) {
		at += strlen("path=\"");
		keel_buffer_printf(&paths, "%.*s ", (int)strcspn(at, "\""), at);
	}
	ck_assert_str_eq(keel_buffer_text(&paths), rows[_i].learned);
	ck_assert_int_eq(security_compile(&(struct security_policy){ "learned", keel_buffer_text(&text), text.len },
					  &table, &error),
			 0);
	security_learner_free(&learner);
	keel_buffer_free(&text);
	keel_buffer_free(&paths);
	keel_buffer_free(&table);
	keel_buffer_free(&error);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_loop_test(tc, paths_are_generalized, 0, sizeof(rows) / sizeof(rows[0]));
	return suite_run("learn", tc);
}
