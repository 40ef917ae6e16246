// SPDX-License-Identifier: GPL-2.0-or-later
/* The table that maps the digest of a BPF program to a SID. Digests that the policy treats alike share one. */
#include <errno.h>
#include <string.h>

#include "daemons/policyd/access/access.h"

struct compiler {
	struct access_engine *engine;
	struct access_module_table table; /* only counted while entries is NULL */
	struct access_classes classes;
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

static int compiler_label(struct compiler *compiler, const char *digest, unsigned *sid)
{
	const struct policy_object object = { ACCESS_BYTECODE, { digest } };
	const bool may_share = !digest || !digest_is_revoked(compiler->engine, digest);
	const int ret = access_classes_label(&compiler->classes, &object, may_share, sid);

	return ret < 0 ? ret : 0;
}

/* digest NULL: those that are not listed. */
static int compiler_add(struct compiler *compiler, const char *digest)
{
	const unsigned index = compiler->table.count++;
	struct access_module_entry *entry;

	if (!compiler->table.entries)
		return 0;
	entry = &compiler->table.entries[index];
	entry->key.kind = digest ? OSNC_MODULE_KEY_DIGEST : OSNC_MODULE_KEY_POLICY;
	if (digest)
		access_digest_decode(digest, entry->key.digest);
	return compiler_label(compiler, digest, &entry->value);
}

static int compiler_add_matcher(struct compiler *compiler, const struct policy_matcher *matcher)
{
	int ret = 0;

	for (const struct policy_test *test = matcher->tests; test; test = test->next)
		for (const struct policy_value *value = test->values; value && !ret; value = value->next)
			ret = compiler_add(compiler, value->text);
	return ret;
}

static int compiler_run(struct compiler *compiler)
{
	const struct access_engine *engine = compiler->engine;
	int ret;

	compiler->table.count = 0;
	ret = compiler_add(compiler, NULL);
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

int access_bytecode_compile(struct access_engine *engine, struct keel_arena *arena, struct access_module_table *out)
{
	struct compiler compiler = { .engine = engine };
	int ret;

	if (!engine->mediates_bytecode) {
		*out = compiler.table;
		return 0;
	}
	compiler_run(&compiler);
	if (compiler.table.count > OSNC_BYTECODE_DIGESTS_MAX + 1)
		return -ENOSPC;
	compiler.table.entries = keel_arena_zeroed(arena, compiler.table.count, sizeof(*compiler.table.entries));
	if (!compiler.table.entries || access_classes_init(&compiler.classes, engine, compiler.table.count, arena))
		return -ENOMEM;
	ret = compiler_run(&compiler);
	if (!ret)
		*out = compiler.table;
	return ret;
}
