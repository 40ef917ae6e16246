// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Java gives code the union of all grants that match; here an object has only its first domain or type. So narrow scopes
 * come first, and repeat the rights of the scopes around them.
 */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "jvm-broker/security/java_policy.h"
#include "jvm-broker/security/pattern.h"
#include "tools/lib/keel/cleanup.h"

#define HINT_LEN_MAX 32

struct group {
	struct java_scope scope;
	char name[HINT_LEN_MAX + sizeof("_4294967295")];
	bool all;            /* a domain with AllPermission */
	uint32_t operations; /* of a domain on the current type */
};

struct writer {
	const struct java_right *rights;
	size_t n_rights;
	struct group *domains;
	size_t n_domains;
	unsigned n_groups;
	struct keel_buffer *out;
};

static bool scope_covers(const struct java_scope *wide, const struct java_scope *narrow)
{
	const size_t len = strlen(wide->text), narrow_len = strlen(narrow->text);
	const char *rest = narrow->text + (len < narrow_len ? len : narrow_len);

	if (wide->class != narrow->class || wide->extent < narrow->extent)
		return wide->class == narrow->class && narrow->extent == JAVA_CLASS_DIRECTORY &&
		       !strcmp(wide->text, narrow->text);
	if (wide->extent == JAVA_ALL)
		return true;
	if (wide->extent == JAVA_DOMAIN)
		return narrow_len >= len && !strcmp(narrow->text + narrow_len - len, wide->text);
	if (strncmp(wide->text, narrow->text, len) != 0)
		return false;
	if (security_class_is_setting(wide->class))
		return wide->extent == JAVA_PREFIX || !*rest;
	/* A code base includes the classes in its own directory; a FilePermission excludes the directory. */
	if (!*rest)
		return wide->extent == narrow->extent || narrow->extent != JAVA_EXACT ||
		       wide->class == SECURITY_CLASS_CODE;
	if (*rest != '/' || !rest[1])
		return false;
	if (wide->extent == JAVA_CHILDREN)
		return narrow->extent == JAVA_EXACT && !strchr(rest + 1, '/');
	return wide->extent == JAVA_DESCENDANTS;
}

/* Orders a scope before those that cover it. */
static int group_compare(const void *left, const void *right)
{
	const struct java_scope *a = &((const struct group *)left)->scope, *b = &((const struct group *)right)->scope;
	int order = (int)a->class - (int)b->class;

	if (!order)
		order = (a->extent >= JAVA_CHILDREN) - (b->extent >= JAVA_CHILDREN);
	if (!order && a->extent >= JAVA_CHILDREN)
		order = (int)strlen(b->text) - (int)strlen(a->text);
	if (!order)
		order = strcmp(a->text, b->text);
	if (!order && a->extent >= JAVA_CHILDREN)
		order = (int)a->extent - (int)b->extent;
	return order;
}

/* Lists the distinct scopes of the code or of the targets, in the order of the policy. */
static struct group *groups_collect(const struct writer *writer, bool code, struct keel_arena *arena, size_t *n)
{
	struct group *groups = keel_arena_zeroed(arena, writer->n_rights + SECURITY_CLASS_COUNT, sizeof(*groups));
	size_t count = writer->n_rights;

	if (!groups)
		return NULL;
	for (size_t i = 0; i < writer->n_rights; i++)
		groups[i].scope = code ? writer->rights[i].code : writer->rights[i].target;
	/* Java refuses the settings that no grant names; here that takes a type. */
	for (unsigned class = 0; class < SECURITY_CLASS_COUNT && !code; class ++)
		if (security_class_is_setting(class))
			groups[count++].scope = (struct java_scope){ class, JAVA_ALL, "" };
	qsort(groups, count, sizeof(*groups), group_compare);
	*n = 0;
	for (size_t i = 0; i < count; i++) {
		/* With and without the final slash, a directory is one domain. */
		if (*n && !group_compare(&groups[*n - 1], &groups[i])) {
			if (groups[i].scope.extent > groups[*n - 1].scope.extent)
				groups[*n - 1] = groups[i];
		} else {
			groups[(*n)++] = groups[i];
		}
	}
	return groups;
}

/* The last component of the scope, and a number that makes it unique. */
static void group_name(struct writer *writer, struct group *group)
{
	const char *slash = strrchr(group->scope.text, '/'), *hint = slash ? slash + 1 : group->scope.text;
	size_t len = 0;

	while (*hint && !isalpha((unsigned char)*hint))
		hint++;
	if (!*hint)
		hint = security_vocabulary.classes[group->scope.class].name;
	for (; hint[len] && len < HINT_LEN_MAX && strcmp(hint + len, ".jar") != 0; len++)
		group->name[len] = isalnum((unsigned char)hint[len]) ? hint[len] : '_';
	snprintf(group->name + len, sizeof(group->name) - len, "_%u", ++writer->n_groups);
}

/* Appends the form, with each @ replaced by the scope's text. */
static void form_write(const char *form, const struct java_scope *scope, struct keel_buffer *out)
{
	for (; *form; form++) {
		if (*form == '@')
			pattern_escape(scope->text, out);
		else
			keel_buffer_putc(out, (uint8_t)*form);
	}
}

static const char *scope_form(const struct java_scope *scope)
{
	static const char *const forms[][JAVA_ALL] = {
		[SECURITY_CLASS_CODE] = { [JAVA_EXACT] = " jar=\"@\"|\"@!/*\"",
					  [JAVA_CLASS_DIRECTORY] = " jar=\"@\"",
					  [JAVA_CHILDREN] = " jar=\"@/*.jar\" jar!=\"@/*/*\"",
					  [JAVA_DESCENDANTS] = " jar=\"@/*\"" },
		[SECURITY_CLASS_FILE] = { [JAVA_EXACT] = " path=\"@\"",
					  [JAVA_CHILDREN] = " path=\"@/?*\" path!=\"@/*/*\"",
					  [JAVA_DESCENDANTS] = " path=\"@/?*\"" },
		[SECURITY_CLASS_SOCKET] = { [JAVA_EXACT] = " host=\"@\"", [JAVA_DOMAIN] = " host=\"*@\"" },
		[SECURITY_CLASS_LIBRARY] = { [JAVA_EXACT] = " name=\"@\"" },
		[SECURITY_CLASS_PROPERTY] = { [JAVA_EXACT] = " name=\"@\"", [JAVA_PREFIX] = " name=\"@*\"" },
		[SECURITY_CLASS_ENVIRONMENT] = { [JAVA_EXACT] = " name=\"@\"", [JAVA_PREFIX] = " name=\"@*\"" },
		[SECURITY_CLASS_TLS] = { [JAVA_EXACT] = " name=\"@\"", [JAVA_PREFIX] = " name=\"@*\"" },
	};

	if (scope->extent == JAVA_ALL)
		return "";
	if (scope->class == SECURITY_CLASS_SOCKET && !strcmp(scope->text, "localhost"))
		return " host=localhost|127.0.0.1|\"::1\"";
	return forms[scope->class][scope->extent];
}

static void group_write(struct writer *writer, struct group *group)
{
	const bool is_domain = group->scope.class == SECURITY_CLASS_CODE;

	group_name(writer, group);
	keel_buffer_printf(writer->out, "%s %s = %s", is_domain ? "domain" : "\ntype", group->name,
			   security_vocabulary.classes[group->scope.class].name);
	form_write(scope_form(&group->scope), &group->scope, writer->out);
}

/* A code base with a wildcard includes the classes in its own directory. The first domain of a directory takes them. */
static bool domain_takes_directory(const struct writer *writer, const struct group *domain)
{
	if (domain->scope.extent < JAVA_CHILDREN || !*domain->scope.text)
		return false;
	for (const struct group *earlier = writer->domains; earlier < domain; earlier++)
		if (!strcmp(earlier->scope.text, domain->scope.text))
			return false;
	return true;
}

static void domains_write(struct writer *writer)
{
	for (struct group *domain = writer->domains; domain < writer->domains + writer->n_domains; domain++) {
		group_write(writer, domain);
		if (domain_takes_directory(writer, domain))
			form_write(", code jar=\"@\"", &domain->scope, writer->out);
		keel_buffer_puts(writer->out, ";\n");
		for (size_t i = 0; i < writer->n_rights && !domain->all; i++)
			domain->all = writer->rights[i].all && scope_covers(&writer->rights[i].code, &domain->scope);
	}
}

/* Sets the operations of each domain, from the rights that include the ports. Returns the operations of all. */
static uint32_t domains_grant(struct writer *writer, const struct java_scope *target, unsigned least, unsigned most)
{
	uint32_t granted = 0;

	for (size_t i = 0; i < writer->n_domains; i++)
		writer->domains[i].operations = 0;
	for (size_t at = 0; at < writer->n_rights; at++) {
		const struct java_right *right = &writer->rights[at];

		if (right->all || least < right->least || most > right->most || !scope_covers(&right->target, target))
			continue;
		for (struct group *domain = writer->domains; domain < writer->domains + writer->n_domains; domain++) {
			if (domain->all || !scope_covers(&right->code, &domain->scope))
				continue;
			domain->operations |= right->operations;
			granted |= right->operations;
		}
	}
	return granted;
}

/* Writes one rule for each distinct set of operations, of those in the mask. */
static void rules_write(struct writer *writer, const struct group *type, uint32_t mask)
{
	const unsigned class = type->scope.class;
	const struct policy_object target = { class, { type->scope.extent == JAVA_ALL ? NULL : type->scope.text } };
	const uint32_t trusted = security_trust_operations(&target);

	keel_buffer_puts(writer->out, ";\n");
	for (uint32_t operations = 1; operations < 1u << security_vocabulary.classes[class].n_operations;
	     operations++) {
		unsigned n = 0;

		for (size_t i = 0; i < writer->n_domains; i++)
			if ((writer->domains[i].operations & mask) == operations)
				keel_buffer_printf(writer->out, "%s%s", n++ ? ", " : "allow ", writer->domains[i].name);
		if (!n)
			continue;
		keel_buffer_printf(writer->out, " %s : ", type->name);
		security_operations_write(class, operations, writer->out);
		keel_buffer_puts(writer->out, operations & trusted ? "; # FULL TRUST\n" : ";\n");
	}
}

/* The last port, from least on, before a right on the host begins or after which one ends. */
static unsigned ports_end(const struct writer *writer, const struct java_scope *host, unsigned least)
{
	unsigned most = SECURITY_PORT_MAX;

	for (size_t at = 0; at < writer->n_rights; at++) {
		const struct java_right *right = &writer->rights[at];

		if (right->all || !scope_covers(&right->target, host))
			continue;
		if (right->least > least && right->least <= most)
			most = right->least - 1;
		if (right->most >= least && right->most < most)
			most = right->most;
	}
	return most;
}

/* A lookup has no port, so it falls to the last type of its host, as do the ports without a right. */
static void host_write(struct writer *writer, struct group *type)
{
	const uint32_t resolve = security_operation(SECURITY_CLASS_SOCKET, "resolve");

	for (unsigned least = 0, most; least <= SECURITY_PORT_MAX && writer->n_groups <= JAVA_GROUPS_MAX;
	     least = most + 1) {
		most = ports_end(writer, &type->scope, least);
		if (!(domains_grant(writer, &type->scope, least, most) & ~resolve))
			continue;
		group_write(writer, type);
		keel_buffer_printf(writer->out, " port=%u", least);
		if (most > least)
			keel_buffer_printf(writer->out, "..%u", most);
		rules_write(writer, type, ~resolve);
	}
	domains_grant(writer, &type->scope, 0, SECURITY_PORT_MAX);
	group_write(writer, type);
	rules_write(writer, type, resolve);
}

int java_rights_write(const struct java_right *rights, size_t n, struct keel_arena *arena, struct keel_buffer *out)
{
	struct writer writer = { rights, n, .out = out };
	size_t n_types = 0;
	struct group *types = groups_collect(&writer, false, arena, &n_types);

	writer.domains = groups_collect(&writer, true, arena, &writer.n_domains);
	if (!types || !writer.domains)
		return -ENOMEM;
	if (n_types + writer.n_domains > JAVA_GROUPS_MAX)
		return -E2BIG;
	keel_buffer_puts(
		out, "policy dte;\n\n# Imported from a java.policy file. The first matching domain or type counts.\n");
	domains_write(&writer);
	for (struct group *type = types; type < types + n_types; type++) {
		if (type->scope.class == SECURITY_CLASS_SOCKET) {
			host_write(&writer, type);
			continue;
		}
		domains_grant(&writer, &type->scope, 0, 0);
		group_write(&writer, type);
		rules_write(&writer, type, UINT32_MAX);
	}
	keel_buffer_putc(out, '\n');
	for (size_t i = 0; i < writer.n_domains; i++)
		if (writer.domains[i].all)
			keel_buffer_printf(out, "allow %s any : *; # FULL TRUST\n", writer.domains[i].name);
	return writer.n_groups > JAVA_GROUPS_MAX ? -E2BIG : 0;
}
