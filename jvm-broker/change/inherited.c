// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/change/inherited.h"

#include <ctype.h>
#include <fnmatch.h>
#include <string.h>

#include "jvm-broker/change/named.h"

#define PATTERN_MAX 1024   /* named_matches ignores longer ones */
#define SUPERTYPES_MAX 256 /* visited for one call; a larger hierarchy is left to run time */

struct search {
	const struct inherited_query *query;
	const struct classfile_reference_parts *callee;
	uint32_t name, descriptor; /* of the callee, in the universe */
};

static bool class_matches(const struct search *s, const struct universe_class *c, const char *patterns)
{
	struct classfile_reference_parts callee = *s->callee;

	callee.owner_name = universe_text(s->query->universe, c->name);
	return named_call((void *)patterns, &callee);
}

/* The class that declares the method for a call that names c. NULL: the known classes do not tell. */
static const struct universe_class *declarer_find(const struct search *s, const struct universe_class *c)
{
	const struct universe *u = s->query->universe;
	const bool is_interface = c->access & CLASSFILE_INTERFACE;
	struct universe_found found = { 0 };

	if (c->state == UNIVERSE_WHOLE) {
		universe_resolve_method(u, s->query->scratch, c, is_interface, s->name, s->descriptor, &found);
		return found.owner;
	}
	/* Superclasses are searched first (JVMS 5.4.3.3), so a missing supertype cannot precede a known one. */
	for (uint32_t left = is_interface ? 0 : c->depth; c; c = left-- ? universe_super(u, c) : NULL)
		if (universe_method(u, c, s->name, s->descriptor))
			return c;
	return NULL;
}

struct supertypes {
	const struct universe_class *list[SUPERTYPES_MAX];
	unsigned n;
};

/* Adds a class (may be NULL) once, however many paths lead to it. False: the list is full. */
static bool supertypes_add(struct supertypes *types, const struct universe_class *c)
{
	if (!c)
		return true;
	for (unsigned i = 0; i < types->n; i++)
		if (types->list[i] == c)
			return true;
	if (types->n == SUPERTYPES_MAX)
		return false;
	types->list[types->n++] = c;
	return true;
}

/* Matches the named class and its supertypes, up to the declaring class. */
static enum rewrite_match supertypes_match(const struct search *s, const struct universe_class *named,
					   const struct universe_class *declarer)
{
	const struct universe *u = s->query->universe;
	struct supertypes types = { { named }, 1 };

	for (unsigned at = 0; at < types.n; at++) {
		const struct universe_class *c = types.list[at];

		if (class_matches(s, c, s->query->patterns) && universe_is_subtype(u, s->query->scratch, c, declarer))
			return REWRITE_MATCH_YES;
		if (c == declarer)
			continue;
		if (!supertypes_add(&types, universe_super(u, c)))
			return REWRITE_MATCH_UNKNOWN;
		for (unsigned i = 0; i < c->interfaces_n; i++)
			if (!supertypes_add(&types, universe_class_named(u, u->numbers[c->interfaces + i])))
				return REWRITE_MATCH_UNKNOWN;
	}
	return REWRITE_MATCH_NO;
}

/* The class that a pattern spells out before its last dot, if it is known with all its supertypes. */
static const struct universe_class *pattern_class(const struct universe *u, const char *pattern)
{
	const char *dot = strrchr(pattern, '.');
	const struct universe_class *c;
	char name[PATTERN_MAX];
	size_t len;

	if (!u || !dot || strcspn(pattern, "*?[\\") < (size_t)(dot - pattern))
		return NULL;
	for (len = 0; pattern + len < dot; len++)
		name[len] = pattern[len] == '.' ? '/' : pattern[len];
	c = universe_find(u, name, len);
	return c && c->state == UNIVERSE_WHOLE ? c : NULL;
}

/* Could any class inherit the callee from a class that matches? */
static bool pattern_may_match(const struct search *s, const char *pattern)
{
	const struct universe_class *c = pattern_class(s->query->universe, pattern);
	const struct classfile_text name = s->callee->name;
	const char *end = pattern + strlen(pattern), *tail = end;
	size_t len;

	if (c)
		return !(c->access & CLASSFILE_FINAL) && class_matches(s, c, pattern) && declarer_find(s, c);
	/* A wildcard also matches dots, so only the literal end of the pattern says anything about the method. */
	while (tail > pattern && !strchr(".*?]\\", tail[-1]))
		tail--;
	len = (size_t)(end - tail);
	if (len > name.len || memcmp(name.data + name.len - len, tail, len) != 0)
		return false;
	return len == name.len || (tail > pattern && tail[-1] != '.');
}

/* Copies the first pattern of a list and moves past it. False: there is none. */
static bool pattern_next(const char **list, char pattern[PATTERN_MAX])
{
	const size_t len = strcspn(*list, ","), kept = len < PATTERN_MAX ? len : 0;

	if (!**list)
		return false;
	memcpy(pattern, *list, kept);
	pattern[kept] = '\0';
	*list += len + ((*list)[len] == ',');
	return true;
}

static bool patterns_may_match(const struct search *s)
{
	char pattern[PATTERN_MAX];

	for (const char *list = s->query->patterns; pattern_next(&list, pattern);)
		if (pattern_may_match(s, pattern))
			return true;
	return false;
}

enum rewrite_match inherited_match(const void *arg, const struct classfile_reference_parts *callee)
{
	const struct inherited_query *query = arg;
	const struct universe *u = query->universe;
	const struct universe_class *named = NULL, *declarer = NULL;
	struct search s = { .query = query, .callee = callee };

	if (u) {
		s.name = universe_string(u, callee->name.data, callee->name.len);
		s.descriptor = universe_string(u, callee->descriptor.data, callee->descriptor.len);
		named = universe_find(u, callee->owner_name.data, callee->owner_name.len);
	}
	if (!patterns_may_match(&s))
		return REWRITE_MATCH_NO;
	if (named)
		declarer = declarer_find(&s, named);
	return declarer ? supertypes_match(&s, named, declarer) : REWRITE_MATCH_UNKNOWN;
}

bool inherited_has_unknown(const struct inherited_query *query, const struct classfile *c)
{
	struct classfile_reference_parts callee;

	for (uint32_t i = 1; i < c->constants_n; i++) {
		const unsigned tag = c->constants[i].tag;

		if (tag != CLASSFILE_METHODREF && tag != CLASSFILE_INTERFACE_METHODREF)
			continue;
		if (classfile_reference(c, i, &callee) || CLASSFILE_TEXT_IS(callee.name, "<init>"))
			continue;
		if (!named_call((void *)query->patterns, &callee) &&
		    inherited_match(query, &callee) == REWRITE_MATCH_UNKNOWN)
			return true;
	}
	return false;
}

/* The length of the bracket expression that text begins with; 0 if there is none. */
static size_t bracket_length(const char *text)
{
	const char *at = text + 1;

	if (*text != '[')
		return 0;
	at += *at == '!' || *at == '^';
	for (at += *at == ']'; *at && *at != ']'; at++) {
		const char *class_end = strncmp(at, "[:", 2) ? NULL : strstr(at + 2, ":]");

		if (class_end)
			at = class_end + 1;
		else if (*at == '\\' && at[1])
			at++;
	}
	return *at ? (size_t)(at + 1 - text) : 0;
}

/* The two syntaxes differ, so fnmatch lists the ASCII members. Any other character matches, which errs on guarding. */
static void bracket_put(const char *text, size_t len, struct keel_buffer *out)
{
	char bracket[PATTERN_MAX];

	memcpy(bracket, text, len);
	bracket[len] = '\0';
	keel_buffer_puts(out, "[\\P{ASCII}");
	for (int c = 1; c < 0x80; c++)
		if (!fnmatch(bracket, (const char[]){ (char)c, '\0' }, 0))
			keel_buffer_printf(out, "\\x%02x", c);
	keel_buffer_putc(out, ']');
}

static void pattern_put(const char *at, struct keel_buffer *out)
{
	for (; *at; at++) {
		const size_t bracket = bracket_length(at);

		if (bracket) {
			bracket_put(at, bracket, out);
			at += bracket - 1;
		} else if (*at == '*' || *at == '?') {
			keel_buffer_puts(out, *at == '*' ? ".*" : ".");
		} else {
			at += *at == '\\' && at[1];
			if (ispunct((uint8_t)*at))
				keel_buffer_putc(out, '\\');
			keel_buffer_putc(out, (uint8_t)*at);
		}
	}
}

void inherited_regex(const char *patterns, struct keel_buffer *out)
{
	char pattern[PATTERN_MAX];

	keel_buffer_puts(out, "(?s)");
	while (pattern_next(&patterns, pattern)) {
		pattern_put(pattern, out);
		if (*patterns)
			keel_buffer_putc(out, '|');
	}
}
