/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Access policies: text -> model. What can be named in a policy (classes of objects, their facts and operations) is a table of the
 * program's, so that programs with nothing in common share one language: osnc-policy(5).
 *
 * Two kinds of policy end in one model. In both, groups hold objects, and rules say what members of one group may do to members of
 * another; they differ in how an object comes to its groups.
 */
#ifndef POLICY_POLICY_H
#define POLICY_POLICY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tools/lib/keel/arena.h"
#include "tools/lib/keel/buffer.h"

#define POLICY_FACTS 8       /* of a class */
#define POLICY_OPERATIONS 32 /* of a class: bits of a word */

struct policy_class {
	const char *name;
	const char *const *operations; /* the index is the bit */
	const char *const *facts;
	unsigned n_operations, n_facts;
	bool subject;      /* its objects act */
	unsigned caseless; /* a bit for each fact whose values are read as lower case */
};

struct policy_vocabulary {
	const struct policy_class *classes;
	unsigned n;
	unsigned domain; /* the class of the policy's own groups: its one fact is the name, and a domain or manifest holds the object so called */
	const char *const *options; /* the words of the statement "option", which has no effect */
	unsigned n_options;
};

/* What a policy is asked about. */
struct policy_object {
	unsigned class;
	const char *facts[POLICY_FACTS]; /* NULL: not known */
};

struct policy_place {
	unsigned line, column; /* from 1; columns are octets */
};

struct policy_value {
	const char *text; /* a pattern: '*' any octets, '?' one, '\' takes the next as it is */
	size_t len;
	bool range; /* least..most: a decimal number in between */
	uint64_t least, most;
	const struct policy_value *next;
};

/* One of the values fits the fact; with `differs`, none does. A fact that is not known fits nothing. */
struct policy_test {
	unsigned fact;
	bool differs;
	const struct policy_value *values;
	const struct policy_test *next;
};

/* An object of the class that passes every test. */
struct policy_matcher {
	unsigned class;
	const struct policy_test *tests;
	const struct policy_matcher *next;
};

struct policy_list;

struct policy_group {
	const char *name; /* NULL: the objects of one entry of a manifest */
	unsigned index;   /* in the order of the text */
	bool subject;     /* a domain or a manifest */
	bool capability;  /* holds no object by itself; who uses it has its entries */
	struct policy_place place;
	const struct policy_matcher *matchers; /* any of them */
	const struct policy_list *uses;        /* capabilities; they stand before it */
	const struct policy_group *next;
};

struct policy_list {
	const struct policy_group *group;
	const struct policy_list *next;
};

/* clang-format off */
#define POLICY_EFFECTS(X) \
	X(ALLOW,      "allow",      "allow the operations") \
	X(DENY,       "deny",       "refuse the operations even if a rule allows them") \
	X(AUDIT,      "audit",      "record the operations even when they are allowed") \
	X(PERMISSIVE, "permissive", "let the operations through even if they are not allowed, and record them") \
	X(TRANSFER,   "transfer",   "run the called object in another domain")
/* clang-format on */

enum policy_effect {
#define X(name, word, text) POLICY_##name,
	POLICY_EFFECTS(X)
#undef X
		POLICY_EFFECT_COUNT
};

struct policy_rule {
	enum policy_effect effect;
	const uint32_t *operations;                  /* a mask for each class of the vocabulary */
	const struct policy_list *sources, *targets; /* NULL: any group */
	bool self;                         /* the target is in a domain or manifest of the source's; targets is NULL */
	bool wildcard;                     /* the operations were written as '*' */
	const struct policy_group *domain; /* of a TRANSFER */
	struct policy_place place;
	const struct policy_rule *next;
};

enum policy_kind {
	POLICY_DTE,      /* an object is in the first group that fits it */
	POLICY_MANIFEST, /* an object is in every group that fits it */
};

struct policy {
	const struct policy_vocabulary *vocabulary;
	enum policy_kind kind;
	const struct policy_group *groups;
	unsigned n_groups;
	const struct policy_rule *rules;
	unsigned n_rules;
};

/*
 * Reads a policy. The model lives in the arena and does not point into the text; the vocabulary is borrowed as long. 0; -EINVAL with
 * "name:line:column: why" appended to error; or -ENOMEM, also when the arena's limit is reached, with words in error, too.
 */
int policy_parse(const struct policy_vocabulary *vocabulary, const char *name, const char *text, size_t len,
		 struct keel_arena *arena, const struct policy **out, struct keel_buffer *error);

/* Whether the pattern or range matches a known attribute. */
bool policy_value_matches(const struct policy_value *value, const char *fact);

/* Whether an attribute passes the test; fact is NULL if the attribute is unknown. */
bool policy_test_passes(const struct policy_test *test, const char *fact);
bool policy_matcher_fits(const struct policy_matcher *matcher, const struct policy_object *object);

/* Whether the group itself holds the object, other groups apart. */
bool policy_group_fits(const struct policy *policy, const struct policy_group *group,
		       const struct policy_object *object);

/*
 * An object as text, 'process exe="/bin/x" uid="1"', and back; a value's control characters do not come back. The parsed one lives in the
 * arena. 0, -EINVAL with error, or -ENOMEM.
 */
int policy_object_parse(const struct policy_vocabulary *vocabulary, const char *text, struct keel_arena *arena,
			struct policy_object *out, struct keel_buffer *error);
int policy_object_write(const struct policy_vocabulary *vocabulary, const struct policy_object *object,
			struct keel_buffer *out);

/* Converts a value to lower case if the fact is caseless. */
void policy_fact_fold(const struct policy_class *class, unsigned fact, char *value);

/* The index of a class, fact or operation by name (len octets), or -1. */
int policy_class_find(const struct policy_vocabulary *vocabulary, const char *name, size_t len);
int policy_fact_find(const struct policy_class *class, const char *name, size_t len);
int policy_operation_find(const struct policy_class *class, const char *name, size_t len);

const char *policy_effect_word(enum policy_effect effect);

#endif
