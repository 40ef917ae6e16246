// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/change/change.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "jvm-broker/change/inherited.h"
#include "jvm-broker/discharge/discharge.h"
#include "jvm-broker/rewrite/failing.h"
#include "tools/lib/keel/cleanup.h"

#define VERSION_AT 4 /* offset of minor_version and major_version in a class file */

static const struct {
	const char *counter, *text;
} outcomes[] = {
#define X(name, counter, text) { counter, text },
	CHANGE_OUTCOMES(X)
#undef X
};

const char *change_counter(enum change_outcome outcome)
{
	return outcomes[outcome].counter;
}

const char *change_text(enum change_outcome outcome)
{
	return outcomes[outcome].text;
}

const char *change_count_name(enum change_count count)
{
	static const char *const names[] = {
#define X(name, counter, text) counter,
		CHANGE_COUNTS(X)
#undef X
	};

	return names[count];
}

/* A pass adds its edits to a list, and says of how many methods. */
struct pass {
	const char *name;
	bool (*wanted)(const struct passes *passes);
	enum rewrite_reason (*run)(struct rewrite *r, const struct verify_verdict *verdict, const struct passes *passes,
				   struct change *change);
	bool alone; /* it needs the verdict on what the others have made */
};

static bool wants_hooks(const struct passes *passes)
{
	return passes->hooks.entry.owner || passes->hooks.exit.owner;
}

static enum rewrite_reason run_hooks(struct rewrite *r, const struct verify_verdict *verdict,
				     const struct passes *passes, struct change *change)
{
	(void)verdict;
	return rewrite_hook_methods(r, &passes->hooks, &change->counts[CHANGE_HOOKED]);
}

static bool wants_guards(const struct passes *passes)
{
	return passes->guards.hook.owner;
}

static struct inherited_query passes_query(const struct passes *passes, const char *patterns)
{
	return (struct inherited_query){ patterns, passes->universe ?: passes->hierarchy, passes->scratch };
}

static enum rewrite_reason run_guards(struct rewrite *r, const struct verify_verdict *verdict,
				      const struct passes *passes, struct change *change)
{
	const struct inherited_query query = passes_query(passes, passes->guards.arg);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer regex = { 0 };
	struct rewrite_guards guards = passes->guards;

	if (query.patterns) {
		inherited_regex(query.patterns, &regex);
		guards.inherited = inherited_match;
		guards.hierarchy = &query;
		guards.regex = keel_buffer_text(&regex);
		if (!guards.regex)
			return REWRITE_REASON_MEMORY;
	}
	return rewrite_guard_calls(r, verdict, &guards, &change->counts[CHANGE_GUARDED]);
}

static bool wants_meter(const struct passes *passes)
{
	return passes->meter;
}

static enum rewrite_reason run_meter(struct rewrite *r, const struct verify_verdict *verdict,
				     const struct passes *passes, struct change *change)
{
	const struct inherited_query query = passes_query(passes, REWRITE_METER_ACCEPT);
	const struct rewrite_meter_options options = { .domain = passes->domain,
						       .allocations = !passes->skip_allocations,
						       .inherited = inherited_match,
						       .hierarchy = &query };

	(void)verdict;
	return rewrite_meter_selected(r, passes->runtime, &options, &change->counts[CHANGE_TICKS]);
}

/* "a/b/DVM$" for the class a/b/C. False: the package name is too long. */
static bool certifier_prefix(struct classfile_text name, char prefix[REWRITE_PACKAGE_MAX + 1])
{
	uint32_t len = name.len;

	while (len && name.data[len - 1] != '/')
		len--;
	if (len + strlen(CHANGE_CERTIFIER_PREFIX) > REWRITE_PACKAGE_MAX)
		return false;
	if (len)
		memcpy(prefix, name.data, len);
	memcpy(prefix + len, CHANGE_CERTIFIER_PREFIX, sizeof(CHANGE_CERTIFIER_PREFIX));
	return true;
}

int change_certifier_emit(struct classfile_text name, struct keel_arena *arena, struct keel_buffer *out)
{
	static const struct rewrite_limits unused;
	char prefix[REWRITE_PACKAGE_MAX + 1];

	if (!certifier_prefix(name, prefix))
		return -ENAMETOOLONG;
	return rewrite_runtime_emit(REWRITE_RUNTIME_CERTIFIER, prefix, &unused, arena, out) ? -ENOMEM : 0;
}

static bool wants_certificates(const struct passes *passes)
{
	return passes->certify;
}

static enum rewrite_reason run_certify(struct rewrite *r, const struct verify_verdict *verdict,
				       const struct passes *passes, struct change *change)
{
	char prefix[REWRITE_PACKAGE_MAX + 1];
	const bool *held = NULL;

	/* without a certifier the checks are left to the JVM's own verifier */
	if (passes->embed_certifier && !certifier_prefix(verdict->name, prefix))
		return REWRITE_REASON_NONE;
	if (passes->universe && discharge_held(verdict, passes->universe, passes->scratch, r->pool.arena, &held))
		return REWRITE_REASON_MEMORY;
	return rewrite_certify(r, verdict, held, passes->embed_certifier ? prefix : passes->runtime,
			       &change->counts[CHANGE_CERTIFIED]);
}

static const struct pass all_passes[] = {
	{ "hook", wants_hooks, run_hooks },
	/* after what is asked for each method: guards are none of the class's own */
	{ "guard", wants_guards, run_guards },
	{ "meter", wants_meter, run_meter },
	{ "certify", wants_certificates, run_certify, .alone = true },
};

/* Whether preview classes may run is decided when the JVM is launched. */
static struct verify_options passes_options(const struct passes *passes, const struct classfile *c)
{
	struct verify_options options = { .release = passes->release, .preview = true };

	if (c->minor == UINT16_MAX && c->major > VERIFY_MAJOR_OFFSET &&
	    c->major < VERIFY_MAJOR_OFFSET + passes->release)
		options.release = c->major - VERIFY_MAJOR_OFFSET;
	return options;
}

/* What is wrong with the class by itself? */
static enum verify_reason judge(const struct passes *passes, const struct classfile *c, struct keel_arena *arena,
				struct discharge_result *result)
{
	const struct verify_options options = passes_options(passes, c);

	return discharge_class(c, &options, NULL, NULL, arena, result);
}

/* Passes from 'first' until the list must be written; returns where to go on. Fails with 'change' filled. */
static size_t run_passes(const struct passes *passes, size_t first, struct rewrite *r,
			 const struct verify_verdict *verdict, struct change *change)
{
	size_t i = first;
	bool any = false;

	for (; i < KEEL_COUNT(all_passes); i++) {
		if (!all_passes[i].wanted(passes))
			continue;
		if (any && all_passes[i].alone)
			return i;
		any = true;
		change->pass = all_passes[i].name;
		change->reason = all_passes[i].run(r, verdict, passes, change);
		if (change->reason || passes->verify_each)
			return i + 1;
	}
	return i;
}

/* The class that comes of one list, in 'out', parsed and judged */
static bool settle(const struct passes *passes, struct rewrite *r, struct keel_arena *arena, struct keel_buffer *out,
		   struct classfile *c, struct discharge_result *result, struct change *change)
{
	uint8_t *copy;

	keel_buffer_clear(out);
	change->reason = rewrite_emit(r, out, &change->method);
	if (change->reason) {
		change->outcome = CHANGE_REFUSED;
		return false;
	}
	/* the next pass reads what this one wrote while it writes */
	copy = keel_arena_take(arena, out->len);
	if (!copy) {
		change->outcome = CHANGE_REFUSED;
		change->reason = REWRITE_REASON_MEMORY;
		return false;
	}
	memcpy(copy, out->data, out->len);
	change->outcome = CHANGE_BROKEN;
	if (classfile_parse(copy, out->len, arena, c, NULL) || judge(passes, c, arena, result))
		return false;
	if (result->n)
		change->axiom = verify_axiom_name(result->failures[0].axiom);
	return !result->n;
}

/*
 * An interface can hold a run-time check only from Java 8 on, and without one its initializer is guarded in case of
 * doubt. So it gets that version if it is sound under the newer rules; code that lacks stack map frames is not.
 */
static void interface_upgrade(const struct passes *passes, struct classfile *c, struct discharge_result *result,
			      struct keel_arena *arena)
{
	static const uint8_t version[] = { 0, 0, 0, STATIC_CODE_SINCE };
	const struct inherited_query query = passes_query(passes, passes->guards.arg);
	const bool is_old = c->access & CLASSFILE_INTERFACE && c->major < STATIC_CODE_SINCE;
	struct discharge_result verified;
	struct classfile upgraded;
	uint8_t *copy;

	if (!is_old || !wants_guards(passes) || !query.patterns || !inherited_has_unknown(&query, c))
		return;
	copy = keel_arena_take(arena, c->size);
	if (!copy)
		return;
	memcpy(copy, c->data, c->size);
	memcpy(copy + VERSION_AT, version, sizeof(version));
	if (classfile_parse(copy, c->size, arena, &upgraded, NULL) || judge(passes, &upgraded, arena, &verified) ||
	    verified.n)
		return;
	*c = upgraded;
	*result = verified;
}

static void change_parsed(const struct passes *passes, struct classfile *c, struct discharge_result *result,
			  struct keel_arena *arena, struct keel_buffer *out, struct change *change)
{
	const uint8_t *octets = c->data;
	const size_t len = c->size;

	interface_upgrade(passes, c, result, arena);
	for (size_t i = 0; i < KEEL_COUNT(all_passes);) {
		KEEL_CLEANUP(rewrite_free) struct rewrite r;

		if (rewrite_init(&r, arena, c)) {
			r = (struct rewrite){ 0 };
			*change = (struct change){ .outcome = CHANGE_REFUSED,
						   .reason = REWRITE_REASON_MEMORY,
						   .method = -1 };
			return;
		}
		i = run_passes(passes, i, &r, &result->verdict, change);
		if (change->reason) {
			change->outcome = CHANGE_REFUSED;
			return;
		}
		if (!settle(passes, &r, arena, out, c, result, change))
			return;
	}
	change->pass = NULL;
	change->outcome = out->len == len && !memcmp(out->data, octets, len) ? CHANGE_NOTHING : CHANGE_DONE;
}

/* "f:(I)I at 1: what is returned has the method's type (RETURN_TYPE, JVMS 4.10.1.9) does not hold", in modified UTF-8 as names are */
static void explain(struct keel_buffer *out, const struct classfile *c, const struct discharge_failure *e)
{
	if (e->method != VERIFY_NOWHERE) {
		const struct classfile_text name = classfile_utf8(c, c->methods[e->method].name),
					    descriptor = classfile_utf8(c, c->methods[e->method].descriptor);

		keel_buffer_append(out, name.data, name.len);
		keel_buffer_putc(out, ':');
		keel_buffer_append(out, descriptor.data, descriptor.len);
		if (e->bci >= 0)
			keel_buffer_printf(out, " at %" PRId32, e->bci);
		keel_buffer_puts(out, ": ");
	}
	keel_buffer_printf(out, "%s (%s, JVMS %s)", verify_axiom_text(e->axiom), verify_axiom_name(e->axiom),
			   verify_axiom_clause(e->axiom));
	if (e->culprit.len) {
		keel_buffer_puts(out, ", for class ");
		keel_buffer_append(out, e->culprit.data, e->culprit.len);
	}
}

static struct change unsound(const struct discharge_failure *e)
{
	return (struct change){
		.outcome = CHANGE_UNSOUND, .fault = verify_axiom_name(e->axiom), .error = e->error, .method = -1
	};
}

/* A class that throws what the first failure is, if that shows only when the class is linked */
static void change_failing(const struct passes *passes, struct classfile *c, struct discharge_result *result,
			   struct keel_arena *arena, struct keel_buffer *out, struct change *change)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer message;
	struct rewrite r;

	keel_buffer_init(&message, 0);
	*change = unsound(&result->failures[0]);
	if (result->failures[0].phase == VERIFY_DEFINE)
		return;
	change->pass = "failing";
	explain(&message, c, &result->failures[0]);
	if (!keel_buffer_text(&message) || rewrite_init(&r, arena, c)) {
		change->outcome = CHANGE_REFUSED;
		change->reason = REWRITE_REASON_MEMORY;
		return;
	}
	change->reason = rewrite_to_failing(&r, result->failures[0].error, keel_buffer_text(&message));
	if (change->reason)
		change->outcome = CHANGE_REFUSED;
	else if (settle(passes, &r, arena, out, c, result, change))
		change->outcome = CHANGE_FAILING;
	rewrite_free(&r);
}

/* Could another class path, or --add-exports at launch (JEP 261), make the failure go away? */
static bool failure_depends_on_launch(const struct universe *u, const struct discharge_failure *failure)
{
	const struct universe_class *super;

	if (strcmp(failure->error, "java/lang/IllegalAccessError"))
		return !strcmp(failure->error, "java/lang/NoClassDefFoundError");
	super = universe_find(u, failure->culprit.data, failure->culprit.len);
	return super && super->access & CLASSFILE_PUBLIC;
}

/* Is it unsound where it will run? What depends on a class that is not in the universe is not known, and left to certificates. */
static bool fails_there(const struct passes *passes, const struct classfile *c, struct keel_arena *arena,
			struct discharge_result *result)
{
	const struct verify_options options = passes_options(passes, c);
	const struct discharge_failure *failures;
	struct discharge_result there;

	if (!passes->there || !passes->universe ||
	    discharge(&result->verdict, passes->universe, passes->scratch, arena, &failures) <= 0 ||
	    discharge_class(c, &options, passes->universe, passes->scratch, arena, &there))
		return false;
	while (there.n && failure_depends_on_launch(passes->universe, there.failures)) {
		there.failures++;
		there.n--;
	}
	if (there.n)
		*result = there;
	return there.n;
}

/* A module-info has no code, but may know other modules by hashes that do not hold once they are changed: jlink would refuse them. */
static void change_module(const struct classfile *c, struct keel_arena *arena, struct keel_buffer *out,
			  struct change *change)
{
	KEEL_CLEANUP(rewrite_free) struct rewrite r = { 0 };

	change->outcome = CHANGE_REFUSED;
	change->reason = REWRITE_REASON_MEMORY;
	if (rewrite_init(&r, arena, c))
		return;
	change->counts[CHANGE_HASHES] = rewrite_drop(&r, CLASSFILE_ATTR_MODULE_HASHES);
	change->reason = rewrite_emit(&r, out, NULL);
	if (!change->reason)
		change->outcome = change->counts[CHANGE_HASHES] ? CHANGE_DONE : CHANGE_NOTHING;
}

struct change change_class(const struct passes *passes, const uint8_t *octets, size_t len, struct keel_arena *arena,
			   struct keel_buffer *out)
{
	struct change change = { .outcome = CHANGE_NOTHING, .method = -1 };
	struct discharge_result result;
	struct classfile c;

	keel_buffer_clear(out);
	if (classfile_parse(octets, len, arena, &c, NULL))
		change.outcome = CHANGE_UNREAD;
	else if (classfile_is_module_info(&c))
		change_module(&c, arena, out, &change);
	else if (passes->reserves && rewrite_runtime_has(passes->runtime, classfile_name_of(&c, c.this_class)))
		change = (struct change){ CHANGE_REFUSED, REWRITE_REASON_RESERVED, .pass = "runtime", .method = -1 };
	else if (judge(passes, &c, arena, &result))
		change.outcome = CHANGE_UNJUDGED;
	else if (passes->failing && (result.n || fails_there(passes, &c, arena, &result)))
		change_failing(passes, &c, &result, arena, out, &change);
	else if (result.n)
		change = unsound(&result.failures[0]);
	else
		change_parsed(passes, &c, &result, arena, out, &change);
	if (change.outcome != CHANGE_DONE && change.outcome != CHANGE_FAILING)
		keel_buffer_clear(out);
	return change;
}

struct change change_verify(const struct passes *passes, const uint8_t *octets, size_t len, struct keel_arena *arena)
{
	struct change change = { .outcome = CHANGE_NOTHING, .method = -1 };
	struct discharge_result result;
	const bool *held = NULL;
	struct classfile c;

	if (classfile_parse(octets, len, arena, &c, NULL))
		return (struct change){ .outcome = CHANGE_UNREAD, .method = -1 };
	if (classfile_is_module_info(&c))
		return change;
	if (judge(passes, &c, arena, &result))
		return (struct change){ .outcome = CHANGE_UNJUDGED, .method = -1 };
	if (result.n || fails_there(passes, &c, arena, &result))
		return unsound(&result.failures[0]);
	if (passes->universe && discharge_held(&result.verdict, passes->universe, passes->scratch, arena, &held))
		return (struct change){ .outcome = CHANGE_UNJUDGED, .method = -1 };
	for (uint32_t i = 0; i < result.verdict.obligations_n; i++)
		change.counts[CHANGE_CERTIFIED] += !held || !held[i];
	return change;
}
