// SPDX-License-Identifier: GPL-2.0-or-later
/* Any octets as a class, behind edits: an empty list is the identity; of a sound class what is inserted is there, all else means what it meant, and it
 * is sound with the same obligations.
 *
 * Input: a number of edits, then for each: flags (1 entry; the upper half is a length), method, pc (two octets); then the class. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "jvm-broker/change/inherited.h"
#include "jvm-broker/change/named.h"
#include "jvm-broker/rewrite/certify.h"
#include "jvm-broker/rewrite/guard.h"
#include "jvm-broker/rewrite/meter.h"
#include "jvm-broker/verify/verify.h"
#include "tests/unit/rewrite/paired.h"

#define EDITS_MAX 15
#define PATTERNS_MAX 16

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const uint8_t nops[16];

static void require(bool holds, const char *what)
{
	if (!holds) {
		fprintf(stderr, "fuzz rewrite: %s\n", what);
		abort();
	}
}

/* Writes a list's class; false: it is refused. */
static bool emit(struct rewrite *r, struct keel_arena *arena, struct keel_buffer *out, struct classfile *after)
{
	enum rewrite_reason reason;

	keel_buffer_clear(out);
	reason = rewrite_emit(r, out, NULL);
	rewrite_free(r);
	require(!reason == !!out->len, "octets of a class that is refused");
	require(reason != REWRITE_REASON_MEMORY, "much memory for few octets");
	if (reason)
		return false;
	require(!classfile_parse(out->data, out->len, arena, after, NULL), "it cannot be read");
	return true;
}

static void begin(struct rewrite *r, struct keel_arena *arena, const struct classfile *c)
{
	require(!rewrite_init(r, arena, c), "no memory");
}

static bool is_sound(const struct classfile *c, struct keel_arena *arena)
{
	struct verify_verdict v;

	return !verify_class(c, NULL, arena, &v) && !v.errors_n;
}

static void check_sound(const struct classfile *before, const struct classfile *after, struct keel_arena *arena)
{
	struct keel_buffer was, is;
	struct verify_verdict v, w;

	if (verify_class(before, NULL, arena, &v) || v.errors_n || verify_class(after, NULL, arena, &w))
		return;
	keel_buffer_init(&was, 0);
	keel_buffer_init(&is, 0);
	require(!w.errors_n, "a sound class has become unsound");
	require(!verify_canonical(&v, arena, &was) && !verify_canonical(&w, arena, &is), "no octets");
	require(was.len == is.len && (!was.len || !memcmp(was.data, is.data, was.len)), "other obligations");
	keel_buffer_free(&was);
	keel_buffer_free(&is);
}

/* Edits as they run: by method and place, callers' first; of one place as they came */
static int compare(const struct paired_edit *a, const struct paired_edit *b)
{
	if (a->method != b->method)
		return a->method < b->method ? -1 : 1;
	if (a->pc != b->pc)
		return a->pc < b->pc ? -1 : 1;
	return (int)b->entry - (int)a->entry;
}

static size_t insert(struct paired_edit *edits, size_t n, struct paired_edit edit)
{
	size_t i = n;

	for (; i && compare(&edits[i - 1], &edit) > 0; i--)
		edits[i] = edits[i - 1];
	edits[i] = edit;
	return n + 1;
}

static void edit(const struct classfile *c, const uint8_t *data, unsigned n, struct keel_arena *arena,
		 struct keel_buffer *out)
{
	struct paired_edit edits[EDITS_MAX];
	struct classfile after;
	struct rewrite r;
	size_t edits_n = 0;
	const char *wrong;

	begin(&r, arena, c);
	for (unsigned i = 0; i < n; i++, data += 4) {
		const struct paired_edit e = { data[1], classfile_u16(data + 2), data[0] & 1, nops, data[0] >> 4 };

		if (!rewrite_insert(&r, (uint16_t)e.method, (uint16_t)e.pc, e.entry ? REWRITE_ENTRY : REWRITE_BEFORE, 0,
				    e.octets, e.len))
			edits_n = insert(edits, edits_n, e);
	}
	if (!emit(&r, arena, out, &after))
		return;
	/* a branch that leads nowhere may lead anywhere */
	wrong = is_sound(c, arena) ? paired_check(c, &after, edits, edits_n) : NULL;
	require(!wrong, wrong);
	check_sound(c, &after, arena);
}

static void hook(const struct classfile *c, bool told, struct keel_arena *arena, struct keel_buffer *out)
{
	const struct rewrite_hooks hooks = { { "a/Hook", "enter", told }, { "a/Hook", "leave", told } };
	struct classfile after;
	struct rewrite r;

	begin(&r, arena, c);
	if (rewrite_hook_methods(&r, &hooks, NULL))
		rewrite_free(&r);
	else if (emit(&r, arena, out, &after))
		check_sound(c, &after, arena);
}

static bool all(void *arg, const struct classfile_reference_parts *callee)
{
	(void)arg;
	(void)callee;
	return true;
}

/* A sound class whose calls are all guarded, that is metered or that certifies itself is sound. */
static void pass(const struct classfile *c, unsigned which, struct keel_arena *arena, struct keel_buffer *out)
{
	const struct rewrite_guards guards = { { "a/Hook", "check", which & 1 }, all, NULL };
	struct verify_verdict v, w;
	struct classfile after;
	struct rewrite r;

	if (verify_class(c, NULL, arena, &v) || v.errors_n)
		return;
	begin(&r, arena, c);
	if (which < 2   ? rewrite_guard_calls(&r, &v, &guards, NULL)
	    : which < 3 ? rewrite_meter(&r, "a/", NULL)
			: rewrite_certify(&r, &v, NULL, "a/", NULL))
		rewrite_free(&r);
	else if (emit(&r, arena, out, &after) && !verify_class(&after, NULL, arena, &w))
		require(!w.errors_n, "a sound class has become unsound by a pass");
}

/* Each of the first texts of the class serves as a list of patterns, and is tried on the class's calls. */
static void patterns_try(const struct classfile *c, struct inherited_query query)
{
	struct keel_buffer regex = { 0 };

	for (uint16_t i = 1; i < c->constants_n && i < PATTERNS_MAX; i++) {
		const struct classfile_text text = classfile_utf8(c, i);
		char *patterns = strndup(text.len ? (const char *)text.data : "", text.len);

		require(patterns, "no memory");
		query.patterns = patterns;
		inherited_has_unknown(&query, c);
		inherited_regex(patterns, &regex);
		free(patterns);
	}
	keel_buffer_free(&regex);
}

/* Only the class itself is known, so it may be its own supertype, and most of its calls get a run-time check. */
static void guard_inherited(const struct classfile *c, bool told, struct keel_arena *arena, struct keel_buffer *out)
{
	static const struct universe_artefact artefact = { "one", UNIVERSE_CLASS_PATH };
	struct universe_builder builder;
	struct keel_buffer octets = { 0 };
	struct universe_scratch scratch;
	struct universe u;
	const struct inherited_query query = { "java.net.*", &u, &scratch };
	const struct rewrite_guards guards = {
		{ "a/Hook", "check", told }, named_call, (void *)query.patterns, inherited_match, &query, ".*"
	};
	struct verify_verdict v, w;
	struct classfile after;
	struct rewrite r;

	if (verify_class(c, NULL, arena, &v) || v.errors_n)
		return;
	universe_builder_init(&builder, &artefact, 1);
	universe_add_class(&builder, 0, classfile_name_of(c, c->this_class), (struct classfile_text){ 0 }, c);
	require(!universe_builder_finish(&builder, &octets) && !universe_open(octets.data, octets.len, &u),
		"no universe");
	require(!universe_scratch_init(&scratch, &u, arena), "no memory");
	patterns_try(c, query);
	begin(&r, arena, c);
	if (rewrite_guard_calls(&r, &v, &guards, NULL))
		rewrite_free(&r);
	else if (emit(&r, arena, out, &after) && !verify_class(&after, NULL, arena, &w))
		require(!w.errors_n, "a sound class has become unsound by a run-time check");
	universe_builder_free(&builder);
	keel_buffer_free(&octets);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const unsigned n = size ? data[0] % (EDITS_MAX + 1) : 0;
	struct classfile c, after;
	struct keel_arena arena;
	struct keel_buffer out;
	struct rewrite r;

	if (size < 1 + 4 * n + 1)
		return 0;
	keel_arena_init(&arena, (size_t)256 << 20);
	keel_buffer_init(&out, 0);
	if (!classfile_parse(data + 1 + 4 * n, size - 1 - 4 * n, &arena, &c, NULL)) {
		begin(&r, &arena, &c);
		require(emit(&r, &arena, &out, &after) && out.len == c.size && !memcmp(out.data, c.data, c.size),
			"an empty list is not the identity");
		edit(&c, data + 1, n, &arena, &out);
		hook(&c, n & 1, &arena, &out);
		for (unsigned i = 0; i < 4; i++)
			pass(&c, i, &arena, &out);
		guard_inherited(&c, n & 1, &arena, &out);
	}
	keel_buffer_free(&out);
	keel_arena_free(&arena);
	return 0;
}
