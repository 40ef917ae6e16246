// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * manager-sites IMAGE: prints "module/class#method" for each method of a JDK 17 that asks for the SecurityManager or
 * checks a permission, and that no row of the hook tables covers on JDK 25. A private method counts as its callers in
 * the class, if it has any.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "jvm-broker/archive/archive.h"
#include "jvm-broker/change/source.h"
#include "jvm-broker/classfile/attribute.h"
#include "jvm-broker/classfile/opcode.h"
#include "jvm-broker/jdk/hooks.h"
#include "tools/lib/keel/cleanup.h"

static bool call_is_check(const struct classfile_reference_parts *call)
{
	if (CLASSFILE_TEXT_IS(call->owner_name, "java/lang/System"))
		return CLASSFILE_TEXT_IS(call->name, "getSecurityManager");
	if (CLASSFILE_TEXT_IS(call->owner_name, "java/lang/SecurityManager"))
		return call->name.len > strlen("check") && !memcmp(call->name.data, "check", strlen("check"));
	if (CLASSFILE_TEXT_IS(call->owner_name, "java/security/AccessController") ||
	    CLASSFILE_TEXT_IS(call->owner_name, "java/security/AccessControlContext"))
		return CLASSFILE_TEXT_IS(call->name, "checkPermission");
	return false;
}

static bool instruction_call(const struct classfile *class, const uint8_t *instruction,
			     struct classfile_reference_parts *call)
{
	if (*instruction < CLASSFILE_OP_INVOKEVIRTUAL || *instruction > CLASSFILE_OP_INVOKEINTERFACE)
		return false;
	return !classfile_reference(class, classfile_u16(instruction + 1), call);
}

static bool call_names(const struct classfile *class, const struct classfile_reference_parts *call,
		       const struct classfile_member *method)
{
	return method->name == call->name_at &&
	       classfile_text_equal(call->owner_name, classfile_name_of(class, class->this_class));
}

static bool call_is_helper(const struct classfile *class, const struct classfile_reference_parts *call,
			   const bool *checks)
{
	for (unsigned i = 0; i < class->methods_n; i++)
		if (checks[i] && class->methods[i].access & CLASSFILE_PRIVATE &&
		    call_names(class, call, &class->methods[i]))
			return true;
	return false;
}

static bool method_checks(const struct classfile *class, const struct classfile_member *method, const bool *checks)
{
	struct classfile_code code;

	if (!method->code || classfile_code_read(class, method, &code))
		return false;
	for (uint32_t pc = 0; pc < code.len; pc += classfile_instruction_length(code.octets, pc, code.len)) {
		struct classfile_reference_parts call;

		if (!instruction_call(class, code.octets + pc, &call))
			continue;
		if (call_is_check(&call) || call_is_helper(class, &call, checks))
			return true;
	}
	return false;
}

static bool row_matches(const struct jdk_hook *row, struct classfile_text name, struct classfile_text descriptor)
{
	const size_t len = strlen(row->parameters);

	if (!row->hook || !classfile_text_is(name, row->member, strlen(row->member)))
		return false;
	return descriptor.len >= len && !memcmp(descriptor.data, row->parameters, len);
}

static bool method_has_row(const char *class, struct classfile_text name, struct classfile_text descriptor)
{
	for (size_t i = 0; jdk_tables[i]; i++) {
		const struct jdk_table *table = jdk_tables[i];
		bool inside = false;

		if (!(table->releases & JDK_25))
			continue;
		for (const struct jdk_hook *row = table->rows; row < table->rows + table->n; row++) {
			if (row->kind == JDK_HOOK_CLASS)
				inside = !strcmp(row->member, class);
			else if (inside && row_matches(row, name, descriptor))
				return true;
		}
	}
	return false;
}

static bool method_calls(const struct classfile *class, const struct classfile_member *method,
			 const struct classfile_member *callee)
{
	struct classfile_code code;

	if (!method->code || classfile_code_read(class, method, &code))
		return false;
	for (uint32_t pc = 0; pc < code.len; pc += classfile_instruction_length(code.octets, pc, code.len)) {
		struct classfile_reference_parts call;

		if (instruction_call(class, code.octets + pc, &call) && call_names(class, &call, callee))
			return true;
	}
	return false;
}

/* Serialization, a lambda's object and nested classes call private methods from outside the class. */
static bool method_is_entry(const struct classfile *class, const struct classfile_member *method)
{
	if (!(method->access & CLASSFILE_PRIVATE))
		return true;
	for (const struct classfile_member *other = class->methods; other < class->methods + class->methods_n; other++)
		if (other->name != method->name && method_calls(class, other, method))
			return false;
	return true;
}

static void class_print(const char *name, const struct classfile *class, struct keel_arena *arena)
{
	bool *checks = keel_arena_zeroed(arena, class->methods_n + 1u, sizeof(*checks));
	bool changed = true;

	if (!checks)
		abort();
	while (changed) {
		changed = false;
		for (unsigned i = 0; i < class->methods_n; i++)
			if (!checks[i] && method_checks(class, &class->methods[i], checks))
				changed = checks[i] = true;
	}
	for (unsigned i = 0; i < class->methods_n; i++) {
		const struct classfile_text method = classfile_utf8(class, class->methods[i].name);

		if (!checks[i] || !method_is_entry(class, &class->methods[i]))
			continue;
		if (!method_has_row(name, method, classfile_utf8(class, class->methods[i].descriptor)))
			printf("%s#%.*s\n", name, (int)method.len, method.data);
	}
}

int main(int argc, char **argv)
{
	KEEL_CLEANUP(archive_inflater_free) struct archive_inflater *inflater = archive_inflater_new();
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena = { 0 };
	struct archive image;
	const uint8_t *data;
	size_t size;

	if (argc != 2 || source_map(argv[1], &data, &size) || archive_open(data, size, NULL, &arena, &image)) {
		fputs("usage: manager-sites JDK/lib/modules\n", stderr);
		return 2;
	}
	for (const struct archive_entry *entry = image.entries; entry < image.entries + image.n; entry++) {
		const uint8_t *content;
		struct classfile class;
		char name[512], *suffix;

		snprintf(name, sizeof(name), "%.*s", (int)entry->name_len, entry->name);
		suffix = strrchr(name, '.');
		if (!suffix || strcmp(suffix, ".class") != 0)
			continue;
		*suffix = '\0';
		if (archive_read(&image, entry, inflater, &arena, &content) ||
		    classfile_parse(content, entry->size, &arena, &class, NULL)) {
			fprintf(stderr, "manager-sites: cannot read %s\n", name);
			return 1;
		}
		class_print(name + 1, &class, &arena);
	}
	return 0;
}
