// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Learn mode. The needs become a matrix of subjects and targets; equal columns share a domain and equal rows a type.
 * An object has only its first matching type, so a target inside a wider pattern comes first and repeats its rights.
 */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "jvm-broker/security/learner.h"
#include "jvm-broker/security/pattern.h"
#include "tools/lib/keel/cleanup.h"

#define NEEDS_MAX 1000000
#define NAME_LEN_MAX 32

struct security_learner {
	struct learner_run run;
	struct keel_arena arena;
	struct keel_buffer needs;  /* of struct learner_need */
	struct keel_buffer grants; /* of const char *, under a java.policy */
};

struct subject {
	const char *key; /* learner_need.subject */
	bool has_domain;
	const char *name; /* NULL if it shares the domain of an earlier subject */
};

struct row {
	const struct learner_need *need; /* the first with this target */
	uint8_t *rights;                 /* an operation mask for each subject */
	uint8_t *inherited;              /* the same, from wider patterns */
	unsigned depth;                  /* how many patterns are wider */
	uint32_t trusted;                /* the operations that amount to full trust */
	bool written;
};

struct matrix {
	struct keel_arena *arena;
	const struct policy *base;
	struct subject *subjects;
	struct row *rows;
	const char **names; /* given so far */
	size_t n_subjects, n_rows, n_names;
};

struct security_learner *security_learner_alloc(const struct security_host *host)
{
	struct security_learner *learner = malloc(sizeof(*learner));

	if (learner) {
		learner->run = (struct learner_run){ .host = *host };
		keel_arena_init(&learner->arena, 0);
		keel_buffer_init(&learner->needs, NEEDS_MAX * sizeof(struct learner_need));
		keel_buffer_init(&learner->grants, NEEDS_MAX * sizeof(const char *));
	}
	return learner;
}

void security_learner_free(struct security_learner **learner)
{
	if (!*learner)
		return;
	keel_arena_free(&(*learner)->arena);
	keel_buffer_free(&(*learner)->needs);
	keel_buffer_free(&(*learner)->grants);
	keel_buffer_free(&(*learner)->run.processes);
	keel_buffer_free(&(*learner)->run.links);
	free(keel_take(*learner));
}

/* Returns the pattern for a text. '?' stays a wildcard: in a record it also stands for a control character. */
static const char *learner_escape(struct security_learner *learner, const char *text)
{
	char *pattern = keel_arena_take(&learner->arena, 2 * strlen(text) + 1), *to = pattern;

	if (!pattern) {
		learner->needs.failed = -ENOMEM;
		return NULL;
	}
	for (; *text; text++) {
		if (strchr("*\"\\", *text))
			*to++ = '\\';
		*to++ = *text;
	}
	*to = '\0';
	return pattern;
}

static void learner_add_grant(struct security_learner *learner, const char *text)
{
	char *copy = keel_arena_take(&learner->arena, strlen(text) + 1);

	if (!copy) {
		learner->grants.failed = -ENOMEM;
		return;
	}
	memcpy(copy, text, strlen(text) + 1);
	keel_buffer_append(&learner->grants, &copy, sizeof(copy));
}

static void learner_add_hint(struct security_learner *learner, const char *hint)
{
	const char *space = strchr(hint, ' ');
	const char *value = space && space[1] ? learner_escape(learner, space + 1) : NULL;
	int ret = 0;

	if (!strcmp(hint, "port"))
		learner->run.has_free_port = true;
	else if (value && security_reason_starts(hint, "process "))
		ret = keel_buffer_append(&learner->run.processes, &value, sizeof(value));
	else if (value && security_reason_starts(hint, "link "))
		ret = keel_buffer_append(&learner->run.links, &value, sizeof(value));
	if (ret)
		learner->needs.failed = ret;
}

void security_learner_add(struct security_learner *learner, const struct security_record *record)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ignored;
	struct learner_need need = { .has_domain = *record->domain };
	int ret;

	keel_buffer_init(&ignored, 0);
	if (record->verdict != SECURITY_PERMITTED || learner->needs.failed)
		return;
	if (security_reason_starts(record->reason, SECURITY_VARIES))
		learner_add_hint(learner, record->reason + strlen(SECURITY_VARIES));
	if (security_reason_starts(record->reason, SECURITY_MISSING_GRANT))
		learner_add_grant(learner, record->reason + strlen(SECURITY_MISSING_GRANT));
	if (!security_reason_starts(record->reason, SECURITY_MISSING_RULE))
		return;
	ret = policy_object_parse(&security_vocabulary, record->target, &learner->arena, &need.target, &ignored);
	if (ret == -ENOMEM)
		learner->needs.failed = ret;
	if (!ret)
		ret = policy_operation_find(&security_vocabulary.classes[need.target.class], record->operation,
					    strlen(record->operation));
	if (ret < 0)
		return;
	need.operation = (unsigned)ret;
	need.subject = learner_escape(learner, need.has_domain ? record->domain : record->jar);
	need.type = *record->type ? learner_escape(learner, record->type) : NULL;
	for (unsigned i = 0; i < POLICY_FACTS; i++)
		if (need.target.facts[i])
			need.target.facts[i] = learner_escape(learner, need.target.facts[i]);
	/* System.getProperties() and System.getenv() need the right on every name. */
	if (security_class_is_setting(need.target.class) && !strcmp(need.target.facts[0] ?: "", "\\*"))
		need.target.facts[0] = "*";
	learner_need_append(&learner->needs, &need);
}

static int optional_compare(const char *a, const char *b)
{
	return a && b ? strcmp(a, b) : !b - !a;
}

static int need_compare_target(const void *left, const void *right)
{
	const struct learner_need *a = left, *b = right;
	int order = (int)a->target.class - (int)b->target.class;

	if (!order)
		order = optional_compare(a->type, b->type);
	for (unsigned i = 0; i < POLICY_FACTS && !order && !a->type; i++)
		order = optional_compare(a->target.facts[i], b->target.facts[i]);
	return order;
}

static int subject_compare(const void *a, const void *b)
{
	return strcmp(((const struct subject *)a)->key, ((const struct subject *)b)->key);
}

static size_t subject_find(const struct matrix *matrix, const struct learner_need *need)
{
	size_t i = 0;

	while (i < matrix->n_subjects && (matrix->subjects[i].has_domain != need->has_domain ||
					  strcmp(matrix->subjects[i].key, need->subject) != 0))
		i++;
	return i;
}

static int matrix_fill(struct matrix *matrix, struct learner_need *needs, size_t n)
{
	struct row *row = NULL;

	matrix->subjects = keel_arena_zeroed(matrix->arena, n, sizeof(*matrix->subjects));
	matrix->rows = keel_arena_zeroed(matrix->arena, n, sizeof(*matrix->rows));
	matrix->names = keel_arena_zeroed(matrix->arena, 2 * n, sizeof(*matrix->names));
	if (!matrix->subjects || !matrix->rows || !matrix->names)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		if (subject_find(matrix, &needs[i]) == matrix->n_subjects)
			matrix->subjects[matrix->n_subjects++] =
				(struct subject){ needs[i].subject, needs[i].has_domain, NULL };
	qsort(matrix->subjects, matrix->n_subjects, sizeof(*matrix->subjects), subject_compare);
	qsort(needs, n, sizeof(*needs), need_compare_target);
	for (size_t i = 0; i < n; i++) {
		if (!row || need_compare_target(row->need, &needs[i])) {
			row = &matrix->rows[matrix->n_rows++];
			row->need = &needs[i];
			row->rights = keel_arena_zeroed(matrix->arena, 2, matrix->n_subjects);
			if (!row->rights)
				return -ENOMEM;
			row->inherited = row->rights + matrix->n_subjects;
		}
		row->trusted |= security_trust_operations(&needs[i].target);
		row->rights[subject_find(matrix, &needs[i])] |= (uint8_t)(1u << needs[i].operation);
	}
	return 0;
}

/* Whether every object of the narrow row is also in the wide one. */
static bool row_covers(const struct row *wide, const struct row *narrow)
{
	const struct policy_object *a = &wide->need->target, *b = &narrow->need->target;

	if (wide == narrow || wide->need->type || narrow->need->type || a->class != b->class)
		return false;
	for (unsigned i = 0; i < POLICY_FACTS; i++)
		if (a->facts[i] && (!b->facts[i] || !pattern_covers(a->facts[i], b->facts[i])))
			return false;
	return true;
}

/* A row for name lookups has no port, and so covers the connections to its host. */
static bool row_is_lookup(const struct row *row)
{
	const struct policy_object *target = &row->need->target;

	return target->class == SECURITY_CLASS_SOCKET && target->facts[0] && !target->facts[1];
}

static bool row_is_wide(const struct row *row)
{
	for (unsigned i = 0; i < POLICY_FACTS; i++)
		if (row->need->target.facts[i] && pattern_has_wildcard(row->need->target.facts[i]))
			return true;
	return row_is_lookup(row);
}

static void matrix_inherit(struct matrix *matrix)
{
	const uint8_t connect = 1u << policy_operation_find(&security_vocabulary.classes[SECURITY_CLASS_SOCKET],
							    "connect", strlen("connect"));
	struct row *const end = matrix->rows + matrix->n_rows;

	for (struct row *wide = matrix->rows; wide < end; wide++) {
		for (struct row *narrow = matrix->rows; row_is_wide(wide) && narrow < end; narrow++) {
			if (!row_covers(wide, narrow))
				continue;
			narrow->depth++;
			for (size_t i = 0; i < matrix->n_subjects; i++) {
				if (!row_is_lookup(wide))
					narrow->inherited[i] |= wide->rights[i];
				else if (narrow->rights[i] & connect) /* which implies resolve */
					wide->inherited[i] = wide->rights[i] = 0;
			}
		}
	}
	for (struct row *row = matrix->rows; row < end; row++) {
		for (size_t i = 0; i < matrix->n_subjects; i++)
			row->rights[i] |= row->inherited[i];
		row->written = !memcmp(row->rights, row->inherited, matrix->n_subjects);
	}
}

static bool name_is_taken(const struct matrix *matrix, const char *name)
{
	for (const struct policy_group *group = matrix->base->groups; group; group = group->next)
		if (!strcmp(group->name, name))
			return true;
	for (size_t i = 0; i < matrix->n_names; i++)
		if (!strcmp(matrix->names[i], name))
			return true;
	return !strcmp(name, "any") || !strcmp(name, "self");
}

/* Derives an unused name from the last path component with a letter, without a version or the suffix ".jar". */
static const char *name_choose(struct matrix *matrix, const char *hint, const char *fallback)
{
	char *name = keel_arena_take(matrix->arena, NAME_LEN_MAX + sizeof("_4294967295"));
	const char *from = fallback;
	size_t len = 0;

	if (!name)
		return NULL;
	for (const char *at = hint, *seen = NULL; at && *at; at++) {
		if (*at == '/')
			seen = NULL;
		else if (!seen && isalpha((unsigned char)*at))
			from = seen = at;
	}
	for (; *from && *from != '/' && len < NAME_LEN_MAX && strcmp(from, ".jar") != 0; from++) {
		if (*from == '-' && isdigit((unsigned char)from[1]))
			break;
		if (isalnum((unsigned char)*from))
			name[len++] = *from;
		else if (len && name[len - 1] != '_')
			name[len++] = '_';
	}
	len -= len && name[len - 1] == '_';
	name[len] = '\0';
	for (unsigned i = 2; name_is_taken(matrix, name); i++)
		snprintf(name + len, sizeof("_4294967295"), "_%u", i);
	matrix->names[matrix->n_names++] = name;
	return name;
}

static bool subjects_are_alike(const struct matrix *matrix, size_t a, size_t b)
{
	for (size_t i = 0; i < matrix->n_rows; i++)
		if (matrix->rows[i].rights[a] != matrix->rows[i].rights[b])
			return false;
	return !matrix->subjects[a].has_domain && !matrix->subjects[b].has_domain;
}

static int domains_write(struct matrix *matrix, struct keel_buffer *out)
{
	for (size_t i = 0; i < matrix->n_subjects; i++) {
		struct subject *subject = &matrix->subjects[i];
		size_t first = 0;

		while (first < i && !subjects_are_alike(matrix, first, i))
			first++;
		if (subject->has_domain)
			subject->name = subject->key;
		if (subject->has_domain || first < i)
			continue;
		subject->name = name_choose(matrix, subject->key, "code");
		if (!subject->name)
			return -ENOMEM;
		keel_buffer_printf(out, "domain %s = code jar=\"%s\"", subject->name, subject->key);
		for (size_t other = i + 1; other < matrix->n_subjects; other++)
			if (subjects_are_alike(matrix, i, other))
				keel_buffer_printf(out, ",\n\tcode jar=\"%s\"", matrix->subjects[other].key);
		keel_buffer_puts(out, ";\n");
	}
	return 0;
}

static void target_write(const struct policy_object *target, struct keel_buffer *out)
{
	const struct policy_class *class = &security_vocabulary.classes[target->class];

	keel_buffer_puts(out, class->name);
	for (unsigned i = 0; i < class->n_facts; i++) {
		const char *fact = target->facts[i];
		const bool is_range = fact && !strcmp(class->facts[i], "port") && strstr(fact, "..");

		if (fact)
			keel_buffer_printf(out, is_range ? " %s=%s" : " %s=\"%s\"", class->facts[i], fact);
	}
}

/* Writes one rule for each distinct set of operations in the row. */
static void rules_write(const struct matrix *matrix, const struct row *row, const char *type, struct keel_buffer *out)
{
	const struct policy_class *class = &security_vocabulary.classes[row->need->target.class];

	for (unsigned mask = 1; mask < 1u << class->n_operations; mask++) {
		unsigned n = 0;

		for (size_t i = 0; i < matrix->n_subjects; i++)
			if (matrix->subjects[i].name && row->rights[i] == mask)
				keel_buffer_printf(out, "%s%s", n++ ? ", " : "allow ", matrix->subjects[i].name);
		if (!n)
			continue;
		keel_buffer_printf(out, " %s : ", type);
		security_operations_write(row->need->target.class, mask, out);
		keel_buffer_putc(out, ';');
		if (mask & row->trusted) {
			keel_buffer_puts(out, " # FULL TRUST: ");
			security_operations_write(row->need->target.class, mask & row->trusted, out);
			keel_buffer_puts(out, " can escape the policy");
		}
		keel_buffer_putc(out, '\n');
	}
}

static int type_write(struct matrix *matrix, struct row *row, struct keel_buffer *out)
{
	const struct policy_object *target = &row->need->target;
	const char *name = row->need->type;

	keel_buffer_putc(out, '\n');
	if (!name) {
		name = name_choose(matrix, target->facts[0], security_vocabulary.classes[target->class].name);
		if (!name)
			return -ENOMEM;
		keel_buffer_printf(out, "type %s = ", name);
		target_write(target, out);
		for (struct row *other = row + 1; other < matrix->rows + matrix->n_rows; other++) {
			if (other->written || other->need->type || other->need->target.class != target->class ||
			    other->depth != row->depth || memcmp(other->rights, row->rights, matrix->n_subjects) != 0)
				continue;
			keel_buffer_puts(out, ",\n\t");
			target_write(&other->need->target, out);
			other->written = true;
			row->trusted |= other->trusted;
		}
		keel_buffer_puts(out, ";\n");
	}
	rules_write(matrix, row, name, out);
	return 0;
}

static int matrix_write(struct matrix *matrix, struct keel_buffer *out)
{
	unsigned depth = 0;
	int ret;

	keel_buffer_puts(out, "\n# Learned by dvm-run. Review these statements before enforcing them.\n");
	ret = domains_write(matrix, out);
	for (size_t i = 0; i < matrix->n_rows; i++)
		if (matrix->rows[i].depth > depth)
			depth = matrix->rows[i].depth;
	do {
		for (size_t i = 0; i < matrix->n_rows && !ret; i++)
			if (!matrix->rows[i].written && matrix->rows[i].depth == depth)
				ret = type_write(matrix, &matrix->rows[i], out);
	} while (depth--);
	return ret;
}

static int learner_write_grants(struct security_learner *learner, const struct security_policy *base,
				struct keel_buffer *out, struct keel_buffer *error)
{
	int ret = learner->grants.failed ?: learner->needs.failed;

	keel_buffer_append(out, base->text, base->len);
	if (!ret)
		ret = java_learned_write((const char **)learner->grants.data,
					 learner->grants.len / sizeof(const char *), &learner->run, &learner->arena,
					 out);
	if (ret == -EMSGSIZE)
		keel_buffer_printf(error, "cannot learn more than %d operations; start from wider grants", NEEDS_MAX);
	else if (ret)
		keel_buffer_puts(error, "cannot write the learned policy: out of memory");
	return ret;
}

int security_learner_write(struct security_learner *learner, const struct security_policy *base,
			   struct keel_buffer *out, struct keel_buffer *error)
{
	struct learner_need *needs = (struct learner_need *)learner->needs.data;
	const size_t n = learner->needs.len / sizeof(*needs);
	struct matrix matrix = { .arena = &learner->arena };
	int ret;

	if (security_is_java_policy(base->text, base->len))
		return learner_write_grants(learner, base, out, error);
	ret = security_parse(base, &learner->arena, &matrix.base, error);
	if (ret)
		return ret;
	keel_buffer_append(out, base->text, base->len);
	ret = learner->needs.failed;
	if (!ret && n)
		ret = learner_mask(needs, n, &learner->run, &learner->arena);
	if (!ret && n)
		ret = learner_generalize(needs, n, &learner->arena);
	if (!ret && n)
		ret = matrix_fill(&matrix, needs, n);
	if (!ret && n) {
		matrix_inherit(&matrix);
		ret = matrix_write(&matrix, out);
	}
	if (ret == -EMSGSIZE)
		keel_buffer_printf(error, "cannot learn more than %d operations; start from a policy with wider types",
				   NEEDS_MAX);
	else if (ret || out->failed)
		keel_buffer_puts(error, "cannot write the learned policy: out of memory");
	return ret ? ret : out->failed;
}
