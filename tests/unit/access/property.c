// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Random policies, written as text, against a model that is slow and obvious: it keeps what it wrote as lists of words, and looks through
 * them for every question. All policies of a run are swapped in over the same identifiers, which no swap may change.
 *
 * OSNC_SEED=N repeats a run.
 */
#include <check.h>
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "daemons/policyd/access/access.h"

#define GROUPS 8
#define RULES 24
#define QUERIES (getenv("OSNC_LONG") ? 1000000 : 200000) /* for each kind of policy */
#define SIDS 256
#define PAIRS 1000 /* questions between two swaps */

static uint64_t state;

static unsigned any(unsigned n)
{
	state ^= state << 13;
	state ^= state >> 7;
	state ^= state << 17;
	return (unsigned)(state >> 33) % n;
}

/* ---- what was written ------------------------------------------------------------------------------------ */

struct test {
	unsigned fact, n;
	bool differs;
	const char *values[2];
};

struct fitting { /* a matcher */
	unsigned class, n;
	struct test tests[2];
};

struct holder {
	char name[8];
	bool subject, capability;
	unsigned n;
	struct fitting fittings[2];
	bool uses[GROUPS];
};

struct wish { /* a rule */
	enum policy_effect effect;
	bool any_source, any_target, self, all;
	bool sources[GROUPS], targets[GROUPS];
	struct fitting object; /* manifests */
	const char *operation;
	int domain;
};

static struct {
	enum policy_kind kind;
	unsigned n, rules;
	struct holder holders[GROUPS];
	struct wish wishes[RULES];
} book;

static const char *const values[ACCESS_CLASSES][6] = {
	[ACCESS_PROCESS] = { "/bin/a", "/bin/*", "*b", "0", "5..20", "1?" },
	[ACCESS_COMMAND] = { "map_*", "prog_load", "*_fd_*", "link_?etach", "5", "*" },
	[ACCESS_PROGRAM] = { "xdp", "*", "sched_*", "lsm", "*t*", "40" },
	[ACCESS_MAP] = { "hash", "*hash", "array", "*_*", "?????", "lpm_trie" },
	[ACCESS_REGION] = { "memory", "pci", "*", "p*", "*y", "hash" },
	[ACCESS_DEVICE] = { "spine0", "spine?", "*1", "eth*", "*", "e" },
	[ACCESS_EXTENSION] = { "counter", "*er", "0", "5..20", "1000", "?0" },
	[ACCESS_FUNCTION] = { "bpf_loop", "bpf_*", "spine", "*_send", "*", "?" },
};

static bool says(const char *value, const char *fact)
{
	unsigned least, most;

	if (!fact)
		return false;
	if (sscanf(value, "%u..%u", &least, &most) == 2)
		return strspn(fact, "0123456789") == strlen(fact) && (unsigned)atoi(fact) >= least &&
		       (unsigned)atoi(fact) <= most;
	return !fnmatch(value, fact, 0);
}

static bool fits(const struct fitting *f, const struct policy_object *o)
{
	if (f->class != o->class)
		return false;
	for (unsigned i = 0; i < f->n; i++) {
		bool one = false;

		for (unsigned v = 0; v < f->tests[i].n; v++)
			one |= says(f->tests[i].values[v], o->facts[f->tests[i].fact]);
		if (one == f->tests[i].differs)
			return false;
	}
	return true;
}

static bool holds(unsigned group, const struct policy_object *o)
{
	const struct holder *h = &book.holders[group];

	if (o->class == ACCESS_DOMAIN)
		return h->subject && !strcmp(o->facts[0], h->name);
	for (unsigned i = 0; i < h->n; i++)
		if (fits(&h->fittings[i], o))
			return true;
	return false;
}

/* Domain and type enforcement knows only the first. */
static bool is_in(unsigned group, const struct policy_object *o)
{
	for (unsigned i = 0; book.kind == POLICY_DTE && i < group; i++)
		if (holds(i, o))
			return false;
	return holds(group, o);
}

static bool has_capability(unsigned from, unsigned group)
{
	if (from == group)
		return true;
	for (unsigned i = 0; i < book.n; i++)
		if (book.holders[from].uses[i] && has_capability(i, group))
			return true;
	return false;
}

static bool acts_by(unsigned group, const struct policy_object *o)
{
	for (unsigned i = 0; i < book.n; i++)
		if (is_in(i, o) && has_capability(i, group))
			return true;
	return false;
}

/* What the functions above say of each identifier, once for each policy. */
static struct {
	bool in[GROUPS], by[GROUPS], object[RULES], known;
} facts[SIDS];

static void look_at(const struct access_labels *labels)
{
	for (unsigned sid = 0; sid < labels->count; sid++) {
		const struct policy_object *o = &labels->objects[sid];

		facts[sid].known = false;
		for (unsigned i = 0; i < book.n; i++) {
			facts[sid].in[i] = is_in(i, o);
			facts[sid].by[i] = acts_by(i, o);
			facts[sid].known |= facts[sid].in[i];
		}
		for (unsigned i = 0; book.kind == POLICY_MANIFEST && i < book.rules; i++) {
			facts[sid].object[i] = !book.wishes[i].self && fits(&book.wishes[i].object, o);
			facts[sid].known |= facts[sid].object[i];
		}
	}
}

static bool wished(unsigned rule, unsigned s, unsigned t, const char *operation)
{
	const struct wish *w = &book.wishes[rule];
	bool source = w->any_source, target = w->any_target;

	if (!w->all && strcmp(w->operation, operation) != 0)
		return false;
	for (unsigned i = 0; i < book.n; i++) {
		source |= w->sources[i] && facts[s].by[i];
		target |= w->targets[i] && facts[t].in[i];
		target |= w->self && book.holders[i].subject && facts[s].in[i] && facts[t].in[i];
	}
	if (book.kind == POLICY_MANIFEST && !w->self)
		target = facts[t].object[rule];
	return source && target;
}

static enum osnc_access_verdict obvious(const struct policy_object *objects, unsigned s, unsigned t,
					const char *operation, bool *recorded)
{
	bool found[POLICY_EFFECT_COUNT] = { false };

	*recorded = s != OSNC_SID_INIT && s != OSNC_SID_MANAGER;
	if (!*recorded)
		return OSNC_ACCESS_ALLOWED;
	if ((objects[s].class != ACCESS_PROCESS && objects[s].class != ACCESS_EXTENSION &&
	     objects[s].class != ACCESS_DOMAIN) ||
	    !facts[s].known || !facts[t].known)
		return OSNC_ACCESS_REFUSED;
	for (unsigned i = 0; i < book.rules; i++)
		if (wished(i, s, t, operation)) {
			found[book.wishes[i].effect] = true;
			/* an audited entry of a manifest allows, too */
			if (book.kind == POLICY_MANIFEST && book.wishes[i].effect == POLICY_AUDIT)
				found[POLICY_ALLOW] = true;
		}
	if (found[POLICY_ALLOW] && !found[POLICY_DENY]) {
		*recorded = found[POLICY_AUDIT];
		return OSNC_ACCESS_ALLOWED;
	}
	return found[POLICY_PERMISSIVE] ? OSNC_ACCESS_PERMITTED : OSNC_ACCESS_REFUSED;
}

/* ---- writing --------------------------------------------------------------------------------------------- */

static void write_fitting(struct fitting *f, unsigned class, struct keel_buffer *out)
{
	const struct policy_class *c = &access_vocabulary.classes[class];

	*f = (struct fitting){ .class = class, .n = c->n_facts ? any(3) : 0 };
	keel_buffer_puts(out, c->name);
	for (unsigned i = 0; i < f->n; i++) {
		struct test *t = &f->tests[i];

		*t = (struct test){ .fact = any(c->n_facts), .n = 1 + any(2), .differs = !any(4) };
		keel_buffer_printf(out, " %s%s", c->facts[t->fact], t->differs ? "!=" : "=");
		for (unsigned v = 0; v < t->n; v++) {
			t->values[v] = values[class][any(6)];
			/* a range is no string */
			keel_buffer_printf(out, strstr(t->values[v], "..") ? "%s%s" : "%s\"%s\"", v ? " | " : "",
					   t->values[v]);
		}
	}
}

static void write_holder(unsigned i, const char *keyword, struct keel_buffer *out)
{
	struct holder *h = &book.holders[i];

	*h = (struct holder){ .subject = *keyword == 'd' || *keyword == 'm', .capability = *keyword == 'c' };
	snprintf(h->name, sizeof(h->name), "g%u", i);
	h->n = h->capability ? 0 : 1 + any(2);
	keel_buffer_printf(out, "%s %s %s", keyword, h->name, h->capability ? "" : "= ");
	for (unsigned m = 0; m < h->n; m++) {
		if (m)
			keel_buffer_puts(out, ", ");
		write_fitting(&h->fittings[m],
			      h->subject ? (m ? ACCESS_EXTENSION : ACCESS_PROCESS) : 1 + any(ACCESS_MODULE - 1), out);
	}
}

/* An operation that an object of the class has. */
static const char *operation_of(unsigned class)
{
	return access_vocabulary.classes[class].operations[any(access_vocabulary.classes[class].n_operations)];
}

static void write_list(const bool *chosen, struct keel_buffer *out)
{
	const char *between = "";

	for (unsigned i = 0; i < book.n; i++)
		if (chosen[i]) {
			keel_buffer_printf(out, "%s%s", between, book.holders[i].name);
			between = ", ";
		}
}

static void write_dte_rule(struct wish *w, struct keel_buffer *out)
{
	unsigned target = any(book.n);
	int sources = 0;

	*w = (struct wish){ .effect = any(POLICY_TRANSFER), .all = !any(3), .self = !any(5) };
	for (unsigned i = 0; i < book.n; i++)
		sources += w->sources[i] = book.holders[i].subject && !any(2);
	w->any_source = !sources;
	w->any_target = !w->self && !any(5);
	w->targets[target] = !w->any_target && !w->self;
	if (w->targets[target])
		for (unsigned i = 0; i < book.n; i++)
			w->targets[i] |= !any(4);
	w->operation = operation_of(w->self ? ACCESS_PROCESS : book.holders[target].fittings[0].class);
	keel_buffer_printf(out, "%s ", policy_effect_word(w->effect));
	if (w->any_source)
		keel_buffer_puts(out, "any");
	write_list(w->sources, out);
	keel_buffer_puts(out, w->self ? " self" : w->any_target ? " any" : " ");
	write_list(w->targets, out);
	keel_buffer_printf(out, " : %s;\n", w->all ? "*" : w->operation);
}

static void write_entry(unsigned holder, struct keel_buffer *out)
{
	struct wish *w = &book.wishes[book.rules++];
	const unsigned class = 1 + any(ACCESS_MODULE - 1);

	*w = (struct wish){ .effect = any(POLICY_TRANSFER), .all = !any(3), .self = !any(5) };
	w->sources[holder] = true;
	w->operation = operation_of(w->self ? ACCESS_PROCESS : class);
	keel_buffer_printf(out, "  %s %s ", w->effect ? policy_effect_word(w->effect) : "",
			   w->all ? "*" : w->operation);
	if (w->self)
		keel_buffer_puts(out, "self");
	else
		write_fitting(&w->object, class, out);
	keel_buffer_puts(out, ";\n");
}

static void write_policy(enum policy_kind kind, struct keel_buffer *out)
{
	book.kind = kind;
	book.rules = 0;
	book.n = 0;
	keel_buffer_printf(out, "policy %s;\n", kind == POLICY_DTE ? "dte" : "manifest");
	for (; book.n < GROUPS; book.n++) {
		if (kind == POLICY_DTE) {
			write_holder(book.n, any(2) ? "domain" : "type", out);
			keel_buffer_puts(out, ";\n");
			continue;
		}
		write_holder(book.n, any(2) ? "capability" : "manifest", out);
		keel_buffer_puts(out, " {\n");
		for (unsigned i = 0; i < book.n; i++)
			if (book.holders[i].capability && !any(3)) {
				book.holders[book.n].uses[i] = true;
				keel_buffer_printf(out, "  use %s;\n", book.holders[i].name);
			}
		for (unsigned i = any(RULES / GROUPS + 1); i; i--)
			write_entry(book.n, out);
		keel_buffer_puts(out, "}\n");
	}
	for (; kind == POLICY_DTE && book.rules < RULES; book.rules++)
		write_dte_rule(&book.wishes[book.rules], out);
}

/* ---- asking ---------------------------------------------------------------------------------------------- */

static uint64_t allowed;

static unsigned wrong(const struct access_engine *engine, unsigned source, unsigned target, uint64_t *asked)
{
	const struct policy_object *t = &engine->labels->objects[target];
	const struct policy_class *class = t->class < ACCESS_CLASSES ? &access_vocabulary.classes[t->class] : NULL;
	struct osnc_access_vector vector;
	struct access_answer answer;

	access_vector(engine, source, target, &vector);
	for (unsigned i = 0; class && i < class->n_operations; i++, ++*asked) {
		bool recorded;
		const enum osnc_access_verdict want =
			obvious(engine->labels->objects, source, target, class->operations[i], &recorded);
		allowed += want == OSNC_ACCESS_ALLOWED;
		const bool allow = vector.allow >> i & 1, audit = vector.audit >> i & 1;

		access_explain(engine, source, target, i, &answer);
		if (allow != (want == OSNC_ACCESS_ALLOWED) || (!allow && audit != (want == OSNC_ACCESS_PERMITTED)) ||
		    (allow && audit != recorded) || answer.verdict != want || answer.recorded != recorded)
			return i + 1;
	}
	return 0;
}

/* The matrix has what is said of each pair, also where it was extended, and when something was taken back. */
static void compare_matrix(const struct access_engine *engine)
{
	static struct osnc_access_vector matrix[SIDS * SIDS];
	const unsigned n = engine->known, first = OSNC_SID_FIRST_FREE + any(n - OSNC_SID_FIRST_FREE);

	access_matrix(engine, 0, 7, SIDS, matrix);
	for (unsigned source = 0; source < n; source++)
		for (unsigned target = source < first ? first : 0; target < n; target++)
			matrix[source * SIDS + target].allow = ~matrix[source * SIDS + target].allow;
	access_matrix(engine, engine->labels->slots[first].serial - 1, 7, SIDS, matrix);
	for (unsigned i = 0; i < PAIRS; i++) {
		const unsigned source = any(n), target = any(n);
		struct osnc_access_vector vector;

		access_vector(engine, source, target, &vector);
		vector.sequence = 7;
		ck_assert_mem_eq(&vector, &matrix[source * SIDS + target], sizeof(vector));
	}
}

static void swap_and_ask(enum policy_kind kind)
{
	const char *const exes[] = { "/bin/a", "/bin/b", "/opt/b", NULL }, *const uids[] = { "0", "5", "12", "20",
											     "1000" };
	struct keel_arena labels_arena, arena;
	struct access_labels labels;
	uint64_t asked = 0;
	unsigned sid, swaps = 0;

	keel_arena_init(&labels_arena, 0);
	keel_arena_init(&arena, 0);
	ck_assert_int_eq(access_labels_init(&labels, &labels_arena, SIDS), 0);
	for (unsigned i = 0; i < 20; i++)
		ck_assert_int_eq(access_label(&labels,
					      &(struct policy_object){ ACCESS_PROCESS, { exes[i % 4], uids[i / 4] } },
					      &sid),
				 0);
	for (unsigned i = 0; i < 4; i++) {
		const struct policy_object extension = { ACCESS_EXTENSION, { i & 1 ? "counter" : "x", uids[i] } };

		ck_assert_int_eq(access_label(&labels, &extension, &sid), 0);
	}
	ck_assert_int_eq(access_label(&labels, &(struct policy_object){ ACCESS_DEVICE, { "spine1" } }, &sid), 0);
	ck_assert_int_eq(access_label(&labels, &(struct policy_object){ ACCESS_DOMAIN, { "g1" } }, &sid), 0);
	for (unsigned i = 0; i < 2; i++) {
		const struct policy_object function = { ACCESS_FUNCTION,
							{ i ? "spine_send" : "bpf_loop", i ? "spine" : NULL } };

		ck_assert_int_eq(access_label(&labels, &function, &sid), 0);
	}
	for (; asked < QUERIES; swaps++) {
		struct keel_buffer text, error;
		const struct policy *policy;
		struct access_engine engine;

		keel_arena_reset(&arena);
		keel_buffer_init(&text, 0);
		keel_buffer_init(&error, 0);
		write_policy(kind, &text);
		if (policy_parse(&access_vocabulary, "random", (char *)text.data, text.len, &arena, &policy, &error))
			ck_abort_msg("%s in\n%s", keel_buffer_text(&error), keel_buffer_text(&text));
		ck_assert_int_eq(access_engine_init(&engine, policy, &labels, &arena), 0);
		look_at(&labels);
		for (unsigned i = 0; i < PAIRS; i++) {
			/* mostly of those that can act */
			const unsigned source = any(8) ? OSNC_SID_FIRST_FREE + any(labels.count - OSNC_SID_FIRST_FREE)
						       : any(labels.count);
			const unsigned target = any(labels.count), at = wrong(&engine, source, target, &asked);

			if (at)
				ck_abort_msg("SID %u to %u, operation %u, in\n%s", source, target, at - 1,
					     keel_buffer_text(&text));
		}
		compare_matrix(&engine);
		ck_assert_int_eq(access_revoke(&engine, "process uid=5", "map type=hash", "*", &arena, &error), 0);
		ck_assert_int_eq(access_revoke(&engine, "process", "device name=spine1", "install", &arena, &error), 0);
		compare_matrix(&engine);
		keel_buffer_free(&text);
		keel_buffer_free(&error);
	}
	ck_assert_uint_eq(labels.count, OSNC_SID_FIRST_FREE + 28);
	printf("%" PRIu64 " questions, %" PRIu64 " allowed, %u policies\n", asked, allowed, swaps);
	ck_assert_uint_gt(allowed, asked / 50);
	keel_arena_free(&arena);
	keel_arena_free(&labels_arena);
}

/* What the kernel is to tell apart stands in the policy: each name in each module. */
START_TEST(functions_are_named)
{
	static const struct {
		const char *text;
		unsigned labels;
		const char *error;
	} cases[] = {
		{ "policy dte; type f = function;", 0, NULL },
		{ "policy dte; type f = function name=a|b, map type=hash; type g = function name!=\"b\\*\";", 3, NULL },
		{ "policy dte; type f = function name=a|b module=x|y, function name=a;", 5, NULL },
		{ "policy manifest; manifest m = process { use-function function name=a; }", 1, NULL },
		{ "policy dte;\n type f = function name=\"a*\";", 0,
		  "p:2:7: a function needs its full name, without wildcards" },
		{ "policy dte; type f = function name=a module=\"?\";", 0,
		  "p:1:18: a function needs its full name, without wildcards" },
		{ "policy dte; type f = function name=1..2;", 0,
		  "p:1:18: a function needs its full name, without wildcards" },
	};

	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct keel_buffer error = { 0 };
		struct access_labels labels;
		const struct policy *policy;
		struct keel_arena arena;
		int ret;

		keel_arena_init(&arena, 0);
		ck_assert_int_eq(access_labels_init(&labels, &arena, SIDS), 0);
		if (policy_parse(&access_vocabulary, "p", cases[i].text, strlen(cases[i].text), &arena, &policy,
				 &error))
			ck_abort_msg("%s", keel_buffer_text(&error));
		ret = access_label_functions(&labels, policy, "p", &error);
		ck_assert_int_eq(ret, cases[i].error ? -EINVAL : 0);
		ck_assert_str_eq(error.len ? keel_buffer_text(&error) : "", cases[i].error ? cases[i].error : "");
		ck_assert_uint_eq(labels.count - OSNC_SID_FIRST_FREE, cases[i].labels);
		keel_buffer_free(&error);
		keel_arena_free(&arena);
	}
}
END_TEST

START_TEST(types_agree)
{
	swap_and_ask(POLICY_DTE);
}
END_TEST

START_TEST(manifests_agree)
{
	swap_and_ask(POLICY_MANIFEST);
}
END_TEST

int main(void)
{
	const char *seed = getenv("OSNC_SEED");
	TCase *all = tcase_create("property");
	Suite *suite = suite_create("access");
	SRunner *runner;
	int failed;

	state = seed ? strtoull(seed, NULL, 0) : (uint64_t)time(NULL) * 2654435761u;
	printf("OSNC_SEED=%" PRIu64 "\n", state);
	state |= 1;
	tcase_set_timeout(all, 300);
	tcase_add_test(all, functions_are_named);
	tcase_add_test(all, types_agree);
	tcase_add_test(all, manifests_agree);
	suite_add_tcase(suite, all);
	runner = srunner_create(suite);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
