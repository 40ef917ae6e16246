// SPDX-License-Identifier: GPL-2.0-or-later
/* For random patterns, the automaton gives every short name the verdict of policyctl explain. */
#include <stdlib.h>
#include <string.h>

#include "daemons/policyd/access/access.h"
#include "tests/unit/keel/suite.h"

#define POLICIES 200
#define TYPES 4
#define NAME_LENGTH 4
#define ABSENT UINT32_MAX

static unsigned seed = 1;

static unsigned random_below(unsigned limit)
{
	return (unsigned)rand_r(&seed) % limit;
}

static void policy_put(struct keel_buffer *out)
{
	keel_buffer_puts(out, "policy dte; domain a = process;");
	for (unsigned i = 0; i < TYPES; i++) {
		keel_buffer_printf(out, "type t%u = device name%s=\"", i, random_below(6) ? "" : "!");
		for (unsigned n = 1 + random_below(NAME_LENGTH); n; n--)
			keel_buffer_putc(out, (uint8_t) "aabbx?*"[random_below(7)]);
		keel_buffer_puts(out, "\";");
		if (random_below(2))
			keel_buffer_printf(out, "allow a t%u : attach;", i);
	}
}

static uint32_t table_get(const struct access_module_table *table, unsigned kind, uint32_t state, uint32_t byte)
{
	for (const struct access_module_entry *entry = table->entries; entry < table->entries + table->count; entry++)
		if (entry->key.kind == kind && entry->key.step.state == state && entry->key.step.byte == byte)
			return entry->value;
	return ABSENT;
}

static uint32_t table_state(const struct access_module_table *table, const char *name)
{
	uint32_t state = 0;

	for (; *name; name++) {
		const uint32_t next = table_get(table, OSNC_DEVICE_KEY_STEP, state, (unsigned char)*name);

		state = next == ABSENT ? table_get(table, OSNC_DEVICE_KEY_STEP, state, 0) : next;
	}
	return state;
}

static uint32_t table_label(const struct access_module_table *table, const char *name)
{
	const uint32_t sid = table_get(table, OSNC_DEVICE_KEY_LABEL, table_state(table, name), 0);

	return sid == ABSENT ? OSNC_SID_DEVICE : sid;
}

static bool table_names_lower(const struct access_module_table *table, const char *name)
{
	return table_label(table, name) != OSNC_SID_DEVICE &&
	       table_get(table, OSNC_DEVICE_KEY_UNNAMED, table_state(table, name), 0) == ABSENT;
}

/* Returns the number of names that are allowed. */
static unsigned names_compare(const struct access_engine *engine, const struct access_module_table *table,
			      unsigned source, struct access_probe *probe, const char *text)
{
	unsigned allowed = 0;

	for (unsigned number = 1; number <= 4 + 16 + 64 + 256; number++) {
		char name[NAME_LENGTH + 1] = "";
		const struct access_request request = { { ACCESS_PROCESS },
							{ ACCESS_DEVICE, { name } },
							OSNC_OP_ATTACH };
		struct osnc_access_vector vector;
		struct access_answer answer;

		for (unsigned rest = number, i = 0; rest; rest = (rest - 1) / 4)
			name[i++] = "abxz"[(rest - 1) % 4];
		access_probe_explain(probe, &request, &answer);
		access_vector(engine, source, table_label(table, name), &vector);
		if ((vector.allow >> OSNC_OP_ATTACH & 1) != (answer.verdict == OSNC_ACCESS_ALLOWED))
			ck_abort_msg("%s under %s", name, text);
		if (table_names_lower(table, name) != access_lower_is_named(engine, name))
			ck_abort_msg("the lower device %s under %s", name, text);
		allowed += answer.verdict == OSNC_ACCESS_ALLOWED;
	}
	return allowed;
}

START_TEST(table_decides_as_the_policy)
{
	unsigned allowed = 0;

	for (unsigned i = 0; i < POLICIES; i++) {
		struct keel_buffer text = { 0 }, error = { 0 };
		struct keel_arena arena = { 0 };
		struct access_module_table table;
		struct access_labels labels;
		struct access_engine engine;
		struct access_probe probe;
		const struct policy *policy;
		unsigned source;

		policy_put(&text);
		ck_assert_int_eq(policy_parse(&access_vocabulary, "p", keel_buffer_text(&text), text.len, &arena,
					      &policy, &error),
				 0);
		ck_assert_int_eq(access_labels_init(&labels, &arena, OSNC_SID_FIRST_FREE + TYPES + 3), 0);
		ck_assert_int_eq(access_label(&labels, &(struct policy_object){ ACCESS_PROCESS }, &source), 0);
		ck_assert_int_eq(access_engine_init(&engine, policy, &labels, &arena), 0);
		if (i % 2)
			ck_assert_int_eq(access_revoke(&engine, "a", "device name=ab", "attach", &arena, &error), 0);
		ck_assert_int_eq(access_devices_compile(&engine, &arena, &table), 0);
		ck_assert_int_eq(access_probe_init(&probe, &engine, &arena), 0);
		allowed += names_compare(&engine, &table, source, &probe, keel_buffer_text(&text));
		keel_buffer_free(&text);
		keel_arena_free(&arena);
	}
	ck_assert_uint_gt(allowed, POLICIES * 20);
}
END_TEST

int main(void)
{
	TCase *cases = tcase_create("table");

	tcase_set_timeout(cases, 200);
	tcase_add_test(cases, table_decides_as_the_policy);
	return suite_run("access_devices", cases);
}
