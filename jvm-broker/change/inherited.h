/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Matches guard patterns against the supertypes from which the class at a call site inherits the method. */
#ifndef JVM_BROKER_CHANGE_INHERITED_H
#define JVM_BROKER_CHANGE_INHERITED_H

#include "jvm-broker/rewrite/guard.h"
#include "jvm-broker/universe/resolve.h"

struct inherited_query {
	const char *patterns;            /* shell patterns of CLASS.METHOD, with commas between */
	const struct universe *universe; /* NULL: no class is known */
	struct universe_scratch *scratch;
};

/* For rewrite_guards.inherited; arg is a struct inherited_query. */
enum rewrite_match inherited_match(const void *arg, const struct classfile_reference_parts *callee);
/* Does the class have a call that can only be matched at run time? */
bool inherited_has_unknown(const struct inherited_query *query, const struct classfile *c);
/* Appends the patterns as one java.util.regex expression. */
void inherited_regex(const char *patterns, struct keel_buffer *out);

#endif
