// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The table that maps the digest and the keyring of a BPF program to a SID. Digests that the policy treats alike, without
 * a signature and with that of each keyring, form a class and share these SIDs.
 */
#include <errno.h>
#include <string.h>

#include "daemons/policyd/access/access.h"

#define ENTRIES_MAX (OSNC_BYTECODE_DIGESTS_MAX + 1)

/* ---- keyrings ------------------------------------------------------------------------------------------- */

const struct access_keyring *access_keyring_find(const struct access_keyrings *keyrings, const char *name)
{
	for (unsigned i = 0; i < keyrings->count; i++)
		if (!strcmp(keyrings->keyring[i].name, name))
			return &keyrings->keyring[i];
	return NULL;
}

static int keyrings_add(struct access_keyrings *keyrings, const struct policy_test *test, unsigned line)
{
	const struct access_keyring system[ACCESS_KEYRINGS_SYSTEM] = {
		{ .name = "builtin", .id = OSNC_KEYRING_BUILTIN, .line = line },
		{ .name = "secondary", .id = OSNC_KEYRING_SECONDARY, .line = line },
		{ .name = "platform", .id = OSNC_KEYRING_PLATFORM, .line = line },
	};

	if (test->fact == ACCESS_BYTECODE_DIGEST)
		return 0;
	if (!keyrings->count) {
		memcpy(keyrings->keyring, system, sizeof(system));
		keyrings->count = ACCESS_KEYRINGS_SYSTEM;
	}
	if (test->fact != ACCESS_BYTECODE_KEYRING)
		return 0;
	for (const struct policy_value *value = test->values; value; value = value->next) {
		if (access_keyring_find(keyrings, value->text))
			continue;
		if (keyrings->count == ACCESS_KEYRINGS_MAX)
			return -ENOSPC;
		keyrings->keyring[keyrings->count++] = (struct access_keyring){ .name = value->text, .line = line };
	}
	return 0;
}

int access_keyrings_list(const struct policy *policy, struct access_keyrings *out)
{
	out->count = 0;
	for (const struct policy_group *group = policy->groups; group; group = group->next)
		for (const struct policy_matcher *matcher = group->matchers; matcher; matcher = matcher->next) {
			if (matcher->class != ACCESS_BYTECODE)
				continue;
			for (const struct policy_test *test = matcher->tests; test; test = test->next)
				if (keyrings_add(out, test, group->place.line))
					return -ENOSPC;
		}
	return 0;
}

void access_bytecode_normalize(const struct access_keyrings *keyrings, struct policy_object *bytecode)
{
	const char **is_signed = &bytecode->facts[ACCESS_BYTECODE_SIGNED];
	const char **keyring = &bytecode->facts[ACCESS_BYTECODE_KEYRING];

	if (*keyring && !access_keyring_find(keyrings, *keyring))
		*is_signed = "no";
	if (!*is_signed)
		*is_signed = *keyring ? "yes" : "no";
	if (strcmp(*is_signed, "yes") != 0)
		*keyring = NULL;
}

/* ---- the table ------------------------------------------------------------------------------------------ */

struct digest_class {
	struct digest_class *next;
	unsigned unsigned_sid;
	uint64_t groups[]; /* a set for each variant */
};

struct compiler {
	struct access_engine *engine;
	struct keel_arena *scratch;
	struct access_module_table table;
	struct digest_class *classes;
	uint64_t *groups; /* of the current digest */
	size_t groups_size;
};

static bool digest_is_revoked(const struct access_engine *engine, const char *digest)
{
	for (const struct access_revocation *r = engine->revocations; r; r = access_revocation_next(r)) {
		const struct policy_object *object = access_revocation_object(r);

		if (object && object->class == ACCESS_BYTECODE && object->facts[0] && !strcmp(object->facts[0], digest))
			return true;
	}
	return false;
}

/* Variant 0 is unsigned, and the others are signed for one keyring each. */
static struct policy_object variant_get(const struct access_keyrings *keyrings, const char *digest, unsigned variant)
{
	struct policy_object object = { .class = ACCESS_BYTECODE, .facts = { [ACCESS_BYTECODE_DIGEST] = digest } };

	if (keyrings->count)
		object.facts[ACCESS_BYTECODE_SIGNED] = variant ? "yes" : "no";
	if (variant)
		object.facts[ACCESS_BYTECODE_KEYRING] = keyrings->keyring[variant - 1].name;
	return object;
}

/* Returns NULL if the table is full. */
static struct access_module_entry *table_append(struct access_module_table *table, uint32_t kind)
{
	if (table->count == ENTRIES_MAX)
		return NULL;
	table->entries[table->count].key.kind = kind;
	return &table->entries[table->count++];
}

static int compiler_label_variants(struct compiler *compiler, const char *digest, unsigned *unsigned_sid)
{
	const struct access_keyrings *keyrings = &compiler->engine->keyrings;
	struct policy_object object = variant_get(keyrings, digest, 0);
	int ret = access_label(compiler->engine->labels, &object, unsigned_sid);

	for (unsigned i = 0; i < keyrings->count && !ret; i++) {
		struct access_module_entry *entry = table_append(&compiler->table, OSNC_BYTECODE_KEY_SIGNED);

		if (!entry)
			return -ENOSPC;
		entry->key.signature.unsigned_sid = *unsigned_sid;
		/* A missing keyring has the ID 0, which the kernel never looks up. */
		entry->key.signature.keyring = keyrings->keyring[i].id;
		object = variant_get(keyrings, digest, i + 1);
		ret = access_label(compiler->engine->labels, &object, &entry->value);
	}
	return ret;
}

static int compiler_label(struct compiler *compiler, const char *digest, unsigned *sid)
{
	const struct access_engine *engine = compiler->engine;
	struct digest_class *class;
	int ret;

	if (digest && digest_is_revoked(engine, digest))
		return compiler_label_variants(compiler, digest, sid);
	for (unsigned variant = 0; variant <= engine->keyrings.count; variant++) {
		const struct policy_object object = variant_get(&engine->keyrings, digest, variant);

		access_groups_find(engine, &object, compiler->groups + (size_t)variant * engine->words);
	}
	for (class = compiler->classes; class; class = class->next) {
		*sid = class->unsigned_sid;
		if (!memcmp(class->groups, compiler->groups, compiler->groups_size))
			return 0;
	}
	ret = compiler_label_variants(compiler, digest, sid);
	if (ret)
		return ret;
	class = keel_arena_take(compiler->scratch, sizeof(*class) + compiler->groups_size);
	if (!class)
		return -ENOMEM;
	class->next = compiler->classes;
	class->unsigned_sid = *sid;
	memcpy(class->groups, compiler->groups, compiler->groups_size);
	compiler->classes = class;
	return 0;
}

/* digest NULL: those that are not listed. */
static int compiler_add(struct compiler *compiler, const char *digest)
{
	struct access_module_entry *entry =
		table_append(&compiler->table, digest ? OSNC_MODULE_KEY_DIGEST : OSNC_MODULE_KEY_POLICY);

	if (!entry)
		return -ENOSPC;
	if (digest)
		access_digest_decode(digest, entry->key.digest);
	return compiler_label(compiler, digest, &entry->value);
}

static int compiler_add_matcher(struct compiler *compiler, const struct policy_matcher *matcher)
{
	int ret = 0;

	for (const struct policy_test *test = matcher->tests; test; test = test->next)
		for (const struct policy_value *value = test->values; value && !ret; value = value->next)
			if (test->fact == ACCESS_BYTECODE_DIGEST)
				ret = compiler_add(compiler, value->text);
	return ret;
}

static int compiler_run(struct compiler *compiler)
{
	const struct access_engine *engine = compiler->engine;
	int ret = compiler_add(compiler, NULL);

	for (const struct policy_group *group = engine->policy->groups; group; group = group->next)
		for (const struct policy_matcher *matcher = group->matchers; matcher && !ret; matcher = matcher->next)
			if (matcher->class == ACCESS_BYTECODE)
				ret = compiler_add_matcher(compiler, matcher);
	for (const struct access_revocation *r = engine->revocations; r && !ret; r = access_revocation_next(r)) {
		const struct policy_object *object = access_revocation_object(r);

		if (object && object->class == ACCESS_BYTECODE && object->facts[0])
			ret = compiler_add(compiler, object->facts[0]);
	}
	return ret;
}

static int table_copy(const struct access_module_table *table, struct keel_arena *arena,
		      struct access_module_table *out)
{
	const size_t size = table->count * sizeof(*table->entries);
	struct access_module_entry *entries = keel_arena_take(arena, size);

	if (!entries)
		return -ENOMEM;
	memcpy(entries, table->entries, size);
	*out = (struct access_module_table){ .entries = entries, .count = table->count };
	return 0;
}

int access_bytecode_compile(struct access_engine *engine, struct keel_arena *arena, struct access_module_table *out)
{
	struct keel_arena scratch;
	struct compiler compiler = { .engine = engine, .scratch = &scratch };
	int ret = -ENOMEM;

	if (!engine->mediates_bytecode) {
		*out = compiler.table;
		return 0;
	}
	keel_arena_init(&scratch, 0);
	compiler.groups_size = sizeof(uint64_t) * engine->words * (engine->keyrings.count + 1);
	compiler.groups = keel_arena_take(&scratch, compiler.groups_size);
	compiler.table.entries = keel_arena_zeroed(&scratch, ENTRIES_MAX, sizeof(*compiler.table.entries));
	if (compiler.groups && compiler.table.entries)
		ret = compiler_run(&compiler);
	access_engine_update(engine);
	if (!ret)
		ret = table_copy(&compiler.table, arena, out);
	keel_arena_free(&scratch);
	return ret;
}
