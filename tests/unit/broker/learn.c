// SPDX-License-Identifier: GPL-2.0-or-later
/* The policies that learn mode writes for one domain. */
#include <stdio.h>
#include <string.h>

#include "jvm-broker/security/security.h"
#include "tests/unit/keel/suite.h"

#define BASE "policy dte; domain app = code;\n"

static const struct security_host host = { "Box", 32768, 60999 };

static void learner_observe(struct security_learner *learner, const char *operation, const char *target)
{
	const char *reason = strcmp(operation, "learn") != 0 ? SECURITY_MISSING_RULE : target;

	security_learner_add(learner, &(struct security_record){ SECURITY_PERMITTED, "/app.jar", "", "app", operation,
								 target, "", reason });
}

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
	struct security_learner *learner = security_learner_alloc(&host);
	struct keel_buffer text = { 0 }, paths = { 0 }, table = { 0 }, error = { 0 };
	char target[100];

	for (const char *const *path = rows[_i].paths; *path; path++) {
		snprintf(target, sizeof(target), "file path=\"%s\"", *path);
		learner_observe(learner, rows[_i].operation, target);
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

#define UUID_A "12345678-9abc-4def-8123-456789abcdef"
#define UUID_B "fedcbafe-dcba-4abc-abcd-efabcdefabcd"
#define FILE_AT(path) "file path=\"" path "\""
#define ANY_PORT "socket host=0.0.0.0 port=0"

/* A run, and targets of its last operation that the learned policy must allow and refuse in a second run. */
static const struct {
	struct {
		const char *operation, *target;
	} run[3];
	const char *allowed, *refused;
} reruns[] = {
	{ { { "learn", SECURITY_VARIES "link /srv/blue" }, { "read", FILE_AT("/srv/blue/a") } },
	  FILE_AT("/srv/blue/a"),
	  FILE_AT("/srv/mail/a") },
	{ { { "write", FILE_AT("/t/log.1") } }, FILE_AT("/t/log.2f"), FILE_AT("/t/key") },
	{ { { "write", FILE_AT("/tmp/log.1") } }, FILE_AT("/tmp/log.1"), FILE_AT("/tmp/log.2") },
	{ { { "learn", SECURITY_VARIES "process 71" }, { "write", FILE_AT("/t/a71b171") } },
	  FILE_AT("/t/a900b171"),
	  FILE_AT("/t/a71b172") },
	{ { { "learn", SECURITY_VARIES "link /r/v1.9" }, { "read", FILE_AT("/r/v1.9/a") } },
	  FILE_AT("/r/v1.10/a"),
	  FILE_AT("/r/v1.10/b") },
	{ { { "learn", SECURITY_VARIES "link /r/41" }, { "read", FILE_AT("/r/41") } },
	  FILE_AT("/r/42"),
	  FILE_AT("/r/42/key") },
	{ { { "write", FILE_AT("/t/s-1.1.10-" UUID_A "-s.so") }, { "load", FILE_AT("/t/s-1.1.10-" UUID_A "-s.so") } },
	  FILE_AT("/t/s-1.1.10-" UUID_B "-s.so"),
	  FILE_AT("/t/s-1.1.10-x-s.so") },
	{ { { "write", FILE_AT("/t/" UUID_B) } }, FILE_AT("/t/" UUID_A), FILE_AT("/t/other") },
	{ { { "read", FILE_AT("/t/" UUID_B) } }, FILE_AT("/t/" UUID_B), FILE_AT("/t/" UUID_A) },
	{ { { "write", FILE_AT("/t/jffi-3fa9c2d17b.so") } }, FILE_AT("/t/jffi-e0a.so"), FILE_AT("/t/x.so") },
	{ { { "write", FILE_AT("/t/3fa9c2d17b") } }, FILE_AT("/t/0123abcdef"), FILE_AT("/t/keys/a") },
	{ { { "write", FILE_AT("/t/2026_01_31") } }, FILE_AT("/t/2026_2_1"), FILE_AT("/t/keys/a") },
	{ { { "write", FILE_AT("/t/w-k3x9q1zz7a2m") } }, FILE_AT("/t/w-abc"), FILE_AT("/t/x") },
	{ { { "write", FILE_AT("/t/log4j2config.xml") } }, FILE_AT("/t/log4j2config.xml"), FILE_AT("/t/x.xml") },
	{ { { "write", FILE_AT("/t/r-2026_01_31T10:20:30.123.log") } },
	  FILE_AT("/t/r-2027_02_01T11:00:00.7.log"),
	  FILE_AT("/t/r.log") },
	{ { { "read", FILE_AT("/v/..2026_01_01_10_20_30.123456789/token") } },
	  FILE_AT("/v/..2026_01_02_00_00_00.42/token"),
	  FILE_AT("/v/..2026_01_02_00_00_00.42/key") },
	{ { { "listen", "socket path=\"/t/s1234567\"" } }, "socket path=\"/t/s7654321\"", "socket path=\"/t/x\"" },
	{ { { "listen", ANY_PORT }, { "connect", "socket host=127.0.0.1 port=40000" } },
	  "socket host=127.0.0.1 port=50000",
	  "socket host=127.0.0.1 port=5432" },
	{ { { "listen", ANY_PORT }, { "connect", "socket host=box port=40000" } },
	  "socket host=box port=50000",
	  "socket host=db port=50000" },
	{ { { "listen", ANY_PORT }, { "listen", "socket host=0.0.0.0 port=40000" } },
	  "socket host=0.0.0.0 port=50000",
	  "socket host=0.0.0.0 port=80" },
	{ { { "execute", FILE_AT("/bin/daemon") }, { "connect", "socket host=localhost port=40000" } },
	  "socket host=localhost port=50000",
	  "socket host=localhost port=61000" },
	{ { { "listen", ANY_PORT }, { "connect", "socket host=db port=50000" } },
	  "socket host=db port=50000",
	  "socket host=db port=50001" },
	{ { { "connect", "socket host=localhost port=50000" } },
	  "socket host=localhost port=50000",
	  "socket host=localhost port=50001" },
};

START_TEST(second_run_is_admitted)
{
	const struct security_policy base = { .name = "base", .text = BASE, .len = strlen(BASE) };
	struct security_learner *learner = security_learner_alloc(&host);
	struct keel_buffer text = { 0 }, said = { 0 };
	struct security_access access = { "app" };
	struct keel_arena arena = { 0 };
	const struct policy *policy;

	for (size_t i = 0; reruns[_i].run[i].operation; i++) {
		access.operation = reruns[_i].run[i].operation;
		learner_observe(learner, access.operation, reruns[_i].run[i].target);
	}
	ck_assert_int_eq(security_learner_write(learner, &base, &text, &said), 0);
	ck_assert_int_eq(security_parse(&(struct security_policy){ "learned", keel_buffer_text(&text), text.len },
					&arena, &policy, &said),
			 0);
	access.target = reruns[_i].allowed;
	ck_assert_msg(security_explain(policy, &access, &said, &said) == 1, "%s", keel_buffer_text(&text));
	access.target = reruns[_i].refused;
	ck_assert_msg(security_explain(policy, &access, &said, &said) == 0, "%s", keel_buffer_text(&text));
	security_learner_free(&learner);
	keel_arena_free(&arena);
	keel_buffer_free(&text);
	keel_buffer_free(&said);
}
END_TEST

static const struct {
	const char *operation, *target;
	bool marked;
} grants[] = {
	{ "reflect", "class name=sun.misc.Unsafe", true },
	{ "reflect", "class name=javax.inject.Named jar=\"/a.jar\"", false },
	{ "execute", FILE_AT("/bin/sh"), true },
	{ "read", FILE_AT("/bin/sh"), false },
	{ "load", "library name=epoll", true },
	{ "native", "jvm", true },
	{ "exit", "jvm", false },
};

START_TEST(full_trust_is_marked)
{
	const struct security_policy base = { .name = "base", .text = BASE, .len = strlen(BASE) };
	struct security_learner *learner = security_learner_alloc(&host);
	struct keel_buffer text = { 0 };

	learner_observe(learner, grants[_i].operation, grants[_i].target);
	ck_assert_int_eq(security_learner_write(learner, &base, &text, &text), 0);
	ck_assert_int_eq(strstr(keel_buffer_text(&text), "; # FULL TRUST: ") != NULL, grants[_i].marked);
	security_learner_free(&learner);
	keel_buffer_free(&text);
}
END_TEST

/* Code in the JVM chooses the text of a record. */
START_TEST(only_single_grants_are_learned)
{
	static const char *const reasons[] = {
		SECURITY_MISSING_GRANT "grant codeBase \"file:/a\" { permission a.B \"y\"; };",
		SECURITY_MISSING_GRANT "grant codeBase \"file:/a\" { permission a.B \"x\"; };",
		SECURITY_MISSING_GRANT "grant codeBase \"file:/a\" { permission a.B \"x\"; };",
		SECURITY_MISSING_GRANT "grant codeBase \"file:/b\" { permission a.B; }; grant { permission a.C; };",
		SECURITY_MISSING_GRANT "grant codeBase \"file:/c\" { permission a.B \"cut",
	};
	const struct security_policy base = { .name = "base", .text = "grant {};", .len = strlen("grant {};") };
	struct security_learner *learner = security_learner_alloc(&host);
	struct keel_buffer text = { 0 };

	for (size_t i = 0; i < sizeof(reasons) / sizeof(reasons[0]); i++)
		security_learner_add(learner, &(struct security_record){ SECURITY_PERMITTED, .domain = "",
									 .reason = reasons[i] });
	ck_assert_int_eq(security_learner_write(learner, &base, &text, &text), 0);
	ck_assert_str_eq(strstr(keel_buffer_text(&text), "grant codeBase"),
			 "grant codeBase \"file:/a\" {\n\tpermission a.B \"x\";\n\tpermission a.B \"y\";\n"
			 "// Not learned: grant codeBase \"file:/b\" { permission a.B; }; grant { permission a.C; };\n"
			 "// Not learned: grant codeBase \"file:/c\" { permission a.B \"cut\n};\n");
	security_learner_free(&learner);
	keel_buffer_free(&text);
}
END_TEST

#define GRANT(head, permission) SECURITY_MISSING_GRANT "grant " head " { permission " permission "; };"
#define CODE "codeBase \"file:/a\""
#define READ(name) GRANT(CODE, "java.io.FilePermission \"" name "\", \"read\"")
#define WRITE(name) GRANT(CODE, "java.io.FilePermission \"" name "\", \"write\"")

static const struct {
	const char *reason, *learned, *earlier;
} permissions[] = {
	{ WRITE("/t/upload1234567"), SECURITY_WARNING "file names vary, so the policy grants all of \"/t/*\"" },
	{ WRITE("/t\\n/upload1234567"), "all of \"/t?/*\"" },
	{ WRITE("/t/index"), "them.\n" SECURITY_WARNING "the run wrote files" },
	{ READ("t/db-1.log"), "\"t/*\", \"read\"", WRITE("/srv/t/db-1.log") },
	{ READ("t/db-1.log"), "\"t/db-1.log\", \"read\"", WRITE("/srv/at/db-1.log") },
	{ WRITE("/t/upload1234567"), "\"/t/*\", \"write\"; // wider" },
	{ WRITE("t/db-1.log"), "\"t/*\", \"read\"; // wider" },
	{ WRITE("/upload1234567"), "\"/upload1234567\", \"write\";\n" },
	{ WRITE("/t/a\\\"b"), "\"/t/a\\\"b\", \"write\";\n" },
	{ GRANT(CODE, "java.net.SocketPermission \"10.0.0.1:40000\", \"accept,resolve\""),
	  "\"*\", \"accept,resolve\"" },
	{ GRANT(CODE, "java.net.SocketPermission \"127.0.0.1:40000\", \"connect,resolve\""), "\"127.0.0.1:40000\"" },
	{ GRANT(CODE, "javax.management.MBeanPermission \"a.B#-[c:d=1]\", \"registerMBean\""), "\"a.B#-[c:*]\"" },
	{ GRANT("principal a.User \"ada\"", "a.B \"x\""), "\ngrant principal a.User \"ada\" {\n" },
	{ GRANT("principal a.User \"*\"", "a.B \"x\""), "// Not learned" },
	{ GRANT("principal a.User \"a { b\"", "a.B \"x\""), "// Not learned" },
};

START_TEST(permissions_are_generalized)
{
	const struct security_policy base = { .name = "base", .text = "grant {};", .len = strlen("grant {};") };
	struct security_learner *learner = security_learner_alloc(&host);
	struct keel_buffer text = { 0 };

	if (permissions[_i].earlier)
		learner_observe(learner, "learn", permissions[_i].earlier);
	learner_observe(learner, "learn", permissions[_i].reason);
	ck_assert_int_eq(security_learner_write(learner, &base, &text, &text), 0);
	ck_assert_msg(strstr(keel_buffer_text(&text), permissions[_i].learned), "%s", keel_buffer_text(&text));
	security_learner_free(&learner);
	keel_buffer_free(&text);
}
END_TEST

int main(void)
{
	TCase *tc = tcase_create("all");

	tcase_add_loop_test(tc, paths_are_generalized, 0, sizeof(rows) / sizeof(rows[0]));
	tcase_add_loop_test(tc, second_run_is_admitted, 0, sizeof(reruns) / sizeof(reruns[0]));
	tcase_add_loop_test(tc, full_trust_is_marked, 0, sizeof(grants) / sizeof(grants[0]));
	tcase_add_test(tc, only_single_grants_are_learned);
	tcase_add_loop_test(tc, permissions_are_generalized, 0, sizeof(permissions) / sizeof(permissions[0]));
	return suite_run("learn", tc);
}
