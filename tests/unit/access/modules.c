// SPDX-License-Identifier: GPL-2.0-or-later
/* The module table, looked up as the kernel does, decides as the policy does on the module's own attributes. */
#include <check.h>
#include <stdio.h>
#include <string.h>

#include "daemons/policyd/access/access.h"

#define POLICIES 400
#define VALUES 5 /* names and digests; no policy lists the last of each */
#define TYPES 4

static uint32_t seed = 1;
static char names[VALUES][2], digests[VALUES][2 * OSNC_MODULE_DIGEST_SIZE + 1];

static unsigned random_below(unsigned n)
{
	seed = seed * 1664525 + 1013904223;
	return (seed >> 16) % n;
}

static void matcher_put(struct keel_buffer *out)
{
	keel_buffer_puts(out, "module");
	for (unsigned fact = ACCESS_MODULE_NAME; fact <= ACCESS_MODULE_DIGEST; fact++)
		for (unsigned i = 0, n = random_below(2) * (1 + random_below(3)); i < n; i++) {
			const unsigned value = random_below(VALUES - 1);

			if (!i)
				keel_buffer_printf(out, " %s%s", fact ? "digest" : "name", random_below(4) ? "" : "!");
			keel_buffer_printf(out, "%c%s", i ? '|' : '=', fact ? digests[value] : names[value]);
		}
	if (random_below(2))
		keel_buffer_puts(out, random_below(2) ? " signed=yes" : " signed=no");
}

static void policy_put(struct keel_buffer *out, bool dte)
{
	keel_buffer_puts(out, dte ? "policy dte; domain a = process;" : "policy manifest; manifest a = process {");
	for (unsigned i = 0; i < TYPES; i++) {
		const bool allowed = random_below(3);

		if (dte)
			keel_buffer_printf(out, "type t%u = ", i);
		else
			keel_buffer_printf(out, "%s load-module ", allowed ? "" : "deny");
		matcher_put(out);
		keel_buffer_puts(out, ";");
		if (dte && allowed)
			keel_buffer_printf(out, "allow a t%u : load-module;", i);
	}
	keel_buffer_puts(out, dte ? "" : "}");
}

/* 0 if the key is missing. */
static uint32_t table_get(const struct access_module_table *table, const struct osnc_module_key *key)
{
	for (unsigned i = 0; i < table->count; i++)
		if (table->entries[i].key.kind == key->kind &&
		    !memcmp(table->entries[i].key.name, key->name, sizeof(key->name)))
			return table->entries[i].value;
	return 0;
}

static uint32_t table_get_label(const struct access_module_table *table, struct osnc_module_classes classes)
{
	struct osnc_module_key key = { .kind = OSNC_MODULE_KEY_LABEL };

	key.classes = classes;
	return table_get(table, &key);
}

static uint32_t table_label(const struct access_module_table *table, unsigned name, unsigned digest, bool is_signed)
{
	struct osnc_module_key by_name = { .kind = OSNC_MODULE_KEY_NAME, .name = { *names[name] } };
	struct osnc_module_key by_digest = { .kind = OSNC_MODULE_KEY_DIGEST };
	struct osnc_module_classes classes = { table_get(table, &by_name), OSNC_MODULE_ANY_DIGEST, is_signed };
	const uint32_t unhashed = table_get_label(table, classes);

	memset(by_digest.digest, (int)(0x11 * digest), sizeof(by_digest.digest));
	classes.digest = table_get(table, &by_digest);
	return unhashed ? unhashed : table_get_label(table, classes);
}

/* Returns the number of modules that are allowed. */
static unsigned policy_compare(const char *text, const char *revoked)
{
	struct access_request request = { .subject = { ACCESS_PROCESS, { NULL, "0" } },
					  .operation = OSNC_OP_LOAD_MODULE };
	struct keel_buffer error = { 0 };
	struct keel_arena arena = { 0 };
	struct access_module_table table;
	struct access_labels labels;
	struct access_engine engine;
	struct access_probe probe;
	const struct policy *policy;
	unsigned loader, allowed = 0;

	if (policy_parse(&access_vocabulary, "p", text, strlen(text), &arena, &policy, &error) ||
	    access_labels_init(&labels, &arena, 256) || access_label(&labels, &request.subject, &loader) ||
	    access_engine_init(&engine, policy, &labels, &arena) ||
	    (revoked && access_revoke(&engine, "a", revoked, "load-module", &arena, &error)) ||
	    access_modules_compile(&engine, &arena, &table) || access_probe_init(&probe, &engine, &arena))
		ck_abort_msg("%s: %s", text, keel_buffer_text(&error));
	for (unsigned i = 0; i < 2 * VALUES * VALUES; i++) {
		const unsigned name = i / 2 / VALUES, digest = i / 2 % VALUES;
		struct osnc_access_vector vector;
		struct access_answer answer;

		request.object =
			(struct policy_object){ ACCESS_MODULE, { names[name], digests[digest], i % 2 ? "yes" : "no" } };
		access_vector(&engine, loader, table_label(&table, name, digest, i % 2), &vector);
		if (access_probe_explain(&probe, &request, &answer) ||
		    (answer.verdict == OSNC_ACCESS_ALLOWED) != (vector.allow >> OSNC_OP_LOAD_MODULE & 1))
			ck_abort_msg("name %u, digest %u, signed %u under %s", name, digest, i % 2, text);
		allowed += answer.verdict == OSNC_ACCESS_ALLOWED;
	}
	keel_arena_free(&arena);
	return allowed;
}

START_TEST(table_decides_as_the_policy)
{
	unsigned allowed = 0;

	for (unsigned i = 0; i < VALUES; i++) {
		*names[i] = (char)('a' + i);
		memset(digests[i], (int)('0' + i), sizeof(digests[i]) - 1);
	}
	for (unsigned i = 0; i < POLICIES; i++) {
		const unsigned value = random_below(VALUES);
		struct keel_buffer text = { 0 };
		char revoked[128];

		snprintf(revoked, sizeof(revoked), "module %s=%s", i % 3 == 1 ? "name" : "digest",
			 i % 3 == 1 ? names[value] : digests[value]);
		policy_put(&text, i % 2);
		allowed += policy_compare(keel_buffer_text(&text), i % 3 ? revoked : NULL);
		keel_buffer_free(&text);
	}
	/* both verdicts are common */
	ck_assert_uint_gt(allowed, POLICIES * VALUES * VALUES / 2);
	ck_assert_uint_lt(allowed, POLICIES * VALUES * VALUES * 3 / 2);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("access_modules");
	TCase *cases = tcase_create("table");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_set_timeout(cases, 200);
	tcase_add_test(cases, table_decides_as_the_policy);
	suite_add_tcase(suite, cases);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
