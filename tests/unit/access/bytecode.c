// SPDX-License-Identifier: GPL-2.0-or-later
/* The table of digests and keyrings, looked up as the kernel does, decides as the policy does. */
#include <check.h>
#include <string.h>

#include "daemons/policyd/access/access.h"
#include "tools/lib/keel/cleanup.h"

#define ONE "1111111111111111111111111111111111111111111111111111111111111111"
#define TWO "2222222222222222222222222222222222222222222222222222222222222222"
#define UNLISTED "3333333333333333333333333333333333333333333333333333333333333333"
#define SITE_SERIAL 77

static const char *const digests[] = { ONE, TWO, UNLISTED };
static const struct access_keyring signatures[] = {
	{ .name = NULL },
	{ .name = "builtin", .id = OSNC_KEYRING_BUILTIN },
	{ .name = "site", .id = SITE_SERIAL },
	{ .name = "session", .id = SITE_SERIAL + 1 },
};

static const struct example {
	const char *entries, *revoked;
	const char *allowed; /* for each digest, a digit for each signature */
} examples[] = {
	{ .entries = "load bytecode keyring=site;", .allowed = "0010 0010 0010" },
	{ .entries = "load bytecode signed=YES;", .allowed = "0100 0100 0100" },
	{ .entries = "load bytecode signed=no;", .allowed = "1011 1011 1011" },
	{ .entries = "load bytecode signed=yes keyring!=site;", .allowed = "0100 0100 0100" },
	{ .entries = "load bytecode digest=" ONE ";", .allowed = "1111 0000 0000" },
	{ .entries = "load bytecode keyring=site digest=" ONE ";", .allowed = "0010 0000 0000" },
	{ .entries = "load bytecode keyring=site; deny load bytecode digest=" TWO ";", .allowed = "0010 0000 0010" },
	{ .entries = "load bytecode keyring=site|builtin;",
	  .revoked = "bytecode keyring=site",
	  .allowed = "0100 0100 0100" },
	{ .entries = "load bytecode keyring=site;", .revoked = "bytecode digest=" ONE, .allowed = "0000 0010 0010" },
};

static uint32_t table_get(const struct access_module_table *table, const struct osnc_module_key *key, uint32_t fallback)
{
	for (unsigned i = 0; i < table->count; i++)
		if (table->entries[i].key.kind == key->kind &&
		    !memcmp(table->entries[i].key.name, key->name, sizeof(key->name)))
			return table->entries[i].value;
	return fallback;
}

static uint32_t table_label(const struct access_module_table *table, const char *digest, int32_t keyring)
{
	struct osnc_module_key by_digest = { .kind = OSNC_MODULE_KEY_DIGEST };
	struct osnc_module_key by_keyring = { .kind = OSNC_BYTECODE_KEY_SIGNED };
	uint32_t sid;

	access_digest_decode(digest, by_digest.digest);
	sid = table_get(table, &by_digest, table->entries[0].value);
	by_keyring.signature = (struct osnc_bytecode_signature){ .unsigned_sid = sid, .keyring = keyring };
	return keyring ? table_get(table, &by_keyring, sid) : sid;
}

START_TEST(table_decides_as_the_policy)
{
	const struct example *example = &examples[_i];
	struct access_request request = { .subject = { ACCESS_PROCESS }, .operation = OSNC_OP_LOAD_BYTECODE };
	struct keel_buffer text = { 0 }, error = { 0 };
	const char *expected = example->allowed;
	struct keel_arena arena = { 0 };
	struct access_module_table table;
	struct access_labels labels;
	struct access_engine engine;
	struct access_probe probe;
	const struct policy *policy;
	unsigned loader;

	keel_buffer_printf(&text, "policy manifest; manifest a = process { %s }", example->entries);
	ck_assert(!policy_parse(&access_vocabulary, "p", keel_buffer_text(&text), text.len, &arena, &policy, &error));
	ck_assert(!access_labels_init(&labels, &arena, 256));
	ck_assert(!access_label(&labels, &request.subject, &loader));
	ck_assert(!access_engine_init(&engine, policy, &labels, &arena));
	engine.keyrings.keyring[ACCESS_KEYRINGS_SYSTEM].id = SITE_SERIAL;
	if (example->revoked)
		ck_assert(!access_revoke(&engine, "a", example->revoked, "load", &arena, &error));
	ck_assert(access_revoke(&engine, "a", "bytecode keyring=session", "load", &arena, &error));
	ck_assert(!access_bytecode_compile(&engine, &arena, &table));
	ck_assert(!access_probe_init(&probe, &engine, &arena));
	for (unsigned i = 0; i < KEEL_COUNT(digests); i++, expected++)
		for (unsigned j = 0; j < KEEL_COUNT(signatures); j++, expected++) {
			struct osnc_access_vector vector;
			struct access_answer answer;

			access_vector(&engine, loader, table_label(&table, digests[i], signatures[j].id), &vector);
			ck_assert_int_eq(vector.allow >> OSNC_OP_LOAD_BYTECODE & 1, *expected == '1');
			request.object =
				(struct policy_object){ ACCESS_BYTECODE, { digests[i], NULL, signatures[j].name } };
			ck_assert(!access_probe_explain(&probe, &request, &answer));
			ck_assert_int_eq(answer.verdict == OSNC_ACCESS_ALLOWED, *expected == '1');
		}
	keel_buffer_free(&text);
	keel_buffer_free(&error);
	keel_arena_free(&arena);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("access_bytecode");
	TCase *cases = tcase_create("table");
	SRunner *runner = srunner_create(suite);
	int failed;

	tcase_set_timeout(cases, 60);
	tcase_add_loop_test(cases, table_decides_as_the_policy, 0, KEEL_COUNT(examples));
	suite_add_tcase(suite, cases);
	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
