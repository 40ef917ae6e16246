// SPDX-License-Identifier: GPL-2.0-or-later
/* Applies the hook tables. Anything that would leave a hook out or ineffective is an error. */
#include <errno.h>
#include <stdio.h>

#include "jvm-broker/classfile/name.h"
#include "jvm-broker/classfile/opcode.h"
#include "jvm-broker/jdk/hooks.h"
#include "jvm-broker/jdk/jdk.h"
#include "jvm-broker/jdk/redirect.h"
#include "jvm-broker/jdk/wrap.h"
#include "tools/lib/keel/cleanup.h"

#define NAME_SIZE 256
#define CALL_SIZE 32

const char jdk_releases[] = "17, 21 and 25";

struct patch {
	const struct archive *image;
	struct archive_inflater *inflater;
	struct keel_buffer *resources, *error;
	struct keel_arena *arena;
	unsigned release;                       /* a JDK_* bit */
	const char *name;                       /* of the class, as "module/binary name" */
	const struct jdk_hook *class_row, *end; /* the section that is being applied */
	const struct jdk_table *table;          /* of that section */
	char entry_name[NAME_SIZE];             /* holds the name of a class from the image */
	bool guarded;
	struct classfile class;
	struct rewrite rewrite;
};

/* A resolved hook method */
struct callee {
	struct classfile_signature signature;
	uint16_t constant;
	uint16_t string; /* the row's constant */
};

struct call {
	uint8_t code[CALL_SIZE];
	unsigned len, stack;
};

static unsigned release_bit(unsigned release)
{
	return release == 17 ? JDK_17 : release == 21 ? JDK_21 : release == 25 ? JDK_25 : 0;
}

bool jdk_release_is_supported(unsigned release)
{
	return release_bit(release) != 0;
}

static int patch_fail(struct patch *patch, const char *member, const char *why)
{
	if (patch->error->len)
		keel_buffer_putc(patch->error, '\n');
	keel_buffer_printf(patch->error, "cannot patch %s%s%s: %s", patch->name, *member ? "." : "", member, why);
	return -EINVAL;
}

static bool text_is(struct classfile_text text, const char *string)
{
	return classfile_text_is(text, string, strlen(string));
}

static bool row_matches(const struct jdk_hook *row, const struct classfile *class,
			const struct classfile_member *member)
{
	const struct classfile_text descriptor = classfile_utf8(class, member->descriptor);
	const size_t len = strlen(row->parameters);

	return text_is(classfile_utf8(class, member->name), row->member) && descriptor.data && descriptor.len >= len &&
	       !memcmp(descriptor.data, row->parameters, len);
}

static int callee_resolve(struct patch *patch, const struct jdk_hook *row, struct callee *out)
{
	const struct jdk_resource *resources = (const struct jdk_resource *)patch->resources->data;
	const char *method = strchr(row->hook, '.') + 1;
	char owner[NAME_SIZE], name[2 * NAME_SIZE], descriptor[NAME_SIZE];
	struct classfile class;

	if (row->constant)
		out->string = classfile_pool_named(&patch->rewrite.pool, CLASSFILE_STRING, row->constant);
	snprintf(owner, sizeof(owner), JDK_GATE_PACKAGE "%.*s", (int)(method - 1 - row->hook), row->hook);
	snprintf(name, sizeof(name), "/java.base/%s.class", owner);
	for (size_t i = 0; i < patch->resources->len / sizeof(*resources); i++) {
		if (strcmp(resources[i].name, name) != 0 ||
		    classfile_parse(resources[i].data, resources[i].size, patch->arena, &class, NULL))
			continue;
		for (const struct classfile_member *m = class.methods; m < class.methods + class.methods_n; m++) {
			const struct classfile_text text = classfile_utf8(&class, m->descriptor);

			if (!(m->access & CLASSFILE_PUBLIC) || !text_is(classfile_utf8(&class, m->name), method) ||
			    classfile_signature_parse(text, &out->signature))
				continue;
			snprintf(descriptor, sizeof(descriptor), "%.*s", (int)text.len, text.data);
			out->constant = classfile_pool_member(&patch->rewrite.pool, CLASSFILE_METHODREF, owner, method,
							      descriptor);
			return 0;
		}
	}
	return patch_fail(patch, row->member, "the gate has no such hook");
}

static bool type_is_reference(const struct classfile_type *type)
{
	return type->dimensions || type->base == 'L';
}

/* Finds the type and the local variable of a character of jdk_hook.arguments. */
static bool argument_find(const struct classfile *class, const struct classfile_member *method, char which,
			  struct classfile_type *type, unsigned *local)
{
	struct classfile_signature signature;

	*local = 0;
	if (classfile_signature_parse(classfile_utf8(class, method->descriptor), &signature))
		return false;
	if (which == 't') {
		*type = (struct classfile_type){ .base = 'L' };
		return !(method->access & CLASSFILE_STATIC);
	}
	if (which == 'r') {
		*type = signature.result;
		return type_is_reference(type) || type->base == 'I' || type->base == 'Z';
	}
	*local = !(method->access & CLASSFILE_STATIC);
	for (char position = '0'; classfile_signature_next(&signature, type); position++) {
		if (position == which)
			return *local <= UINT8_MAX && classfile_type_slots(type) == 1 && type->base != 'F';
		*local += classfile_type_slots(type);
	}
	return false;
}

static void call_put(struct call *call, uint8_t opcode, uint16_t constant)
{
	call->code[call->len++] = opcode;
	call->code[call->len++] = (uint8_t)(constant >> 8);
	call->code[call->len++] = (uint8_t)constant;
}

static bool call_return(const struct classfile *class, const struct classfile_member *method,
			const struct classfile_type *result, struct call *call)
{
	struct classfile_signature signature;
	uint8_t opcode = CLASSFILE_OP_IRETURN;

	if (classfile_signature_parse(classfile_utf8(class, method->descriptor), &signature))
		return false;
	if (result->base == 'V')
		opcode = CLASSFILE_OP_RETURN;
	else if (type_is_reference(result))
		opcode = CLASSFILE_OP_ARETURN;
	call->code[call->len++] = opcode;
	call->stack++;
	return classfile_text_equal(signature.result.text, result->text);
}

/* A hook returns Object where java.base cannot name the type of the value that it replaces. */
static bool call_cast(struct call *call, struct classfile_pool *pool, const struct classfile_type *result,
		      const struct classfile_type *replaced)
{
	char name[NAME_SIZE];

	if (!replaced->text.len || replaced->text.len >= sizeof(name))
		return false;
	if (classfile_text_equal(result->text, replaced->text))
		return true;
	if (!type_is_reference(result) || !type_is_reference(replaced))
		return false;
	if (replaced->dimensions)
		snprintf(name, sizeof(name), "%.*s", (int)replaced->text.len, replaced->text.data);
	else
		snprintf(name, sizeof(name), "%.*s", (int)(replaced->text.len - strlen("L;")), replaced->text.data + 1);
	call_put(call, CLASSFILE_OP_CHECKCAST, classfile_pool_named(pool, CLASSFILE_CLASS, name));
	return true;
}

/* By default HotSpot does not verify these classes, so the types are checked here. */
static bool call_build(struct patch *patch, const struct classfile_member *method, const struct jdk_hook *row,
		       struct callee callee, struct call *call)
{
	const struct classfile *class = &patch->class;
	struct classfile_type given, wanted, replaced = { .base = 'V' };
	unsigned local, first = 0;

	*call = (struct call){ .stack = (unsigned)strlen(row->arguments) };
	if (callee.signature.parameters != call->stack)
		return false;
	for (const char *which = row->arguments; classfile_signature_next(&callee.signature, &wanted); which++) {
		if (*which == 'c') {
			call_put(call, CLASSFILE_OP_LDC_W, callee.string);
			if (!CLASSFILE_TEXT_IS(wanted.text, "Ljava/lang/String;"))
				return false;
			continue;
		}
		if (!argument_find(class, method, *which, &given, &local))
			return false;
		if (!classfile_text_equal(given.text, wanted.text) &&
		    !(type_is_reference(&given) && CLASSFILE_TEXT_IS(wanted.text, "Ljava/lang/Object;")))
			return false;
		if (which == row->arguments) {
			first = local;
			replaced = given;
		}
		if (*which == 'r') {
			if (callee.signature.result.base == 'V')
				call->code[call->len++] = CLASSFILE_OP_DUP;
			continue;
		}
		call->code[call->len++] = type_is_reference(&given) ? CLASSFILE_OP_ALOAD : CLASSFILE_OP_ILOAD;
		call->code[call->len++] = (uint8_t)local;
	}
	call_put(call, CLASSFILE_OP_INVOKESTATIC, callee.constant);
	if (row->kind == JDK_HOOK_BODY)
		return call_return(class, method, &callee.signature.result, call);
	if (callee.signature.result.base == 'V')
		return true;
	if (!call_cast(call, &patch->rewrite.pool, &callee.signature.result, &replaced))
		return false;
	if (*row->arguments != 'r') {
		call->code[call->len++] = type_is_reference(&callee.signature.result) ? CLASSFILE_OP_ASTORE
										      : CLASSFILE_OP_ISTORE;
		call->code[call->len++] = (uint8_t)first;
	}
	return true;
}

/* The JIT would replace such a method, and its hook with it. */
static bool method_is_intrinsic(const struct classfile *class, const struct classfile_member *method)
{
	struct classfile_attributes list = classfile_member_attributes(class, method);
	struct classfile_attribute attribute;

	while (classfile_attributes_next(class, &list, &attribute) > 0)
		for (uint32_t at = 2; attribute.kind == CLASSFILE_ATTR_ANNOTATIONS && at + 2 <= attribute.len; at++)
			if (CLASSFILE_TEXT_IS(classfile_utf8(class, classfile_u16(class->data + attribute.at + at)),
					      "Ljdk/internal/vm/annotation/IntrinsicCandidate;"))
				return true;
	return false;
}

static bool instruction_calls(const struct classfile *class, const uint8_t *instruction, const char *callee)
{
	const size_t name_len = strcspn(callee, "(");
	struct classfile_reference_parts parts;

	if (*instruction < CLASSFILE_OP_INVOKEVIRTUAL || *instruction > CLASSFILE_OP_INVOKEINTERFACE)
		return false;
	if (classfile_reference(class, classfile_u16(instruction + 1), &parts))
		return false;
	return classfile_text_is(parts.name, callee, name_len) && text_is(parts.descriptor, callee + name_len);
}

/* Hooks each return or each call of the row's callee. Returns how many there are, or -errno. */
static int method_hook_sites(struct patch *patch, uint16_t index, const struct jdk_hook *row, const struct call *call)
{
	struct classfile_code code;
	int sites = 0, ret = classfile_code_read(&patch->class, &patch->class.methods[index], &code);

	for (uint32_t pc = 0, len; !ret && pc < code.len; pc += len) {
		const uint8_t *instruction = code.octets + pc;

		len = classfile_instruction_length(code.octets, pc, code.len);
		if (!len)
			return -EINVAL;
		if (row->kind == JDK_HOOK_EXIT && *instruction >= CLASSFILE_OP_IRETURN &&
		    *instruction <= CLASSFILE_OP_RETURN)
			ret = rewrite_insert(&patch->rewrite, index, (uint16_t)pc, REWRITE_BEFORE, call->stack,
					     call->code, call->len);
		else if (row->kind == JDK_HOOK_CALL && instruction_calls(&patch->class, instruction, row->constant))
			/* the zeros after the call are nop */
			ret = rewrite_patch(&patch->rewrite, (uint32_t)(instruction - patch->class.data), call->code,
					    len);
		else
			continue;
		sites++;
	}
	return ret ? ret : sites;
}

static int method_replace(struct patch *patch, uint16_t index, const struct call *call)
{
	struct classfile_code code;
	const int ret = classfile_code_read(&patch->class, &patch->class.methods[index], &code);

	if (ret)
		return ret;
	return rewrite_replace(&patch->rewrite, index,
			       &(struct rewrite_body){ (uint16_t)call->stack, code.max_locals, call->code, call->len });
}

static int method_hook(struct patch *patch, uint16_t index, const struct jdk_hook *row)
{
	const struct classfile_member *method = &patch->class.methods[index];
	struct call call = { .len = 0 };
	struct callee callee = { .constant = 0 };
	int ret;

	if (!method->code)
		return patch_fail(patch, row->member, "the method has no bytecode");
	if (method_is_intrinsic(&patch->class, method))
		return patch_fail(patch, row->member, "the method is an intrinsic");
	ret = callee_resolve(patch, row, &callee);
	if (ret)
		return ret;
	if (row->kind == JDK_HOOK_CALL)
		call_put(&call, CLASSFILE_OP_INVOKESTATIC, callee.constant);
	else if (row->kind != JDK_HOOK_AROUND && !call_build(patch, method, row, callee, &call))
		return patch_fail(patch, row->member, "the method's parameters do not match the hook");
	if (row->kind == JDK_HOOK_ENTRY)
		ret = rewrite_insert(&patch->rewrite, index, 0, REWRITE_ENTRY, call.stack, call.code, call.len);
	else if (row->kind == JDK_HOOK_BODY)
		ret = method_replace(patch, index, &call);
	else if (row->kind == JDK_HOOK_AROUND)
		ret = jdk_wrap_method(&patch->rewrite, method, callee.constant);
	else
		ret = method_hook_sites(patch, index, row, &call) > 0 ? 0 : -EINVAL;
	return ret ? patch_fail(patch, row->member, "cannot insert the hook into the method") : 0;
}

static int class_check_complete(struct patch *patch, const char *type)
{
	const struct classfile *class = &patch->class;

	for (const struct classfile_member *m = class->methods; m < class->methods + class->methods_n; m++) {
		const struct classfile_text name = classfile_utf8(class, m->name);
		const struct classfile_text descriptor = classfile_utf8(class, m->descriptor);
		const struct jdk_hook *row = patch->class_row + 1;
		char member[NAME_SIZE];

		if (m->access & CLASSFILE_PRIVATE || !descriptor.data ||
		    !memmem(descriptor.data, descriptor.len, type, strlen(type)))
			continue;
		while (row < patch->end && !row_matches(row, class, m))
			row++;
		snprintf(member, sizeof(member), "%.*s", (int)name.len, name.data);
		if (row == patch->end)
			return patch_fail(patch, member, "the method is not in the hook table");
	}
	return 0;
}

static int class_add_field(struct patch *patch, const char *name)
{
	static const char descriptor[] = "Ljava/lang/Object;";
	struct classfile_pool *pool = &patch->rewrite.pool;

	return rewrite_add_field(&patch->rewrite, CLASSFILE_PRIVATE | CLASSFILE_TRANSIENT | CLASSFILE_SYNTHETIC,
				 classfile_pool_utf8(pool, name, strlen(name)),
				 classfile_pool_utf8(pool, descriptor, strlen(descriptor)), 0)
		       ? patch_fail(patch, name, "cannot add the field")
		       : 0;
}

/* Applications cannot link to the gate's package. */
static int class_export_hook(struct patch *patch, const struct jdk_hook *row)
{
	struct classfile_pool *pool = &patch->rewrite.pool;
	struct call call = { .code = { CLASSFILE_OP_ILOAD, 0 }, .len = 2 };
	struct callee callee = { .constant = 0 };
	int ret = callee_resolve(patch, row, &callee);

	if (ret)
		return ret;
	call_put(&call, CLASSFILE_OP_INVOKESTATIC, callee.constant);
	call.code[call.len++] = CLASSFILE_OP_RETURN;
	ret = rewrite_add_method(&patch->rewrite, CLASSFILE_PUBLIC | CLASSFILE_STATIC | CLASSFILE_SYNTHETIC,
				 classfile_pool_utf8(pool, row->member, strlen(row->member)),
				 classfile_pool_utf8(pool, row->parameters, strlen(row->parameters)),
				 &(struct rewrite_body){ 1, 1, call.code, call.len });
	return ret ? patch_fail(patch, row->member, "cannot add the method") : 0;
}

static int row_apply(struct patch *patch, const struct jdk_hook *row)
{
	const struct classfile *class = &patch->class;
	/* Such a check looks at the direct caller, which behind a bridge method is always the JDK. */
	const bool takes_bridges = patch->table->has_checks && row->kind == JDK_HOOK_ENTRY;
	bool found = false;
	int ret = 0;

	patch->guarded |= row->kind == JDK_HOOK_GUARDED;
	if (row->kind == JDK_HOOK_EXEMPT || row->kind == JDK_HOOK_GUARDED)
		return 0;
	if (row->kind == JDK_HOOK_COMPLETE)
		return class_check_complete(patch, row->parameters);
	if (row->kind == JDK_HOOK_ADD_FIELD)
		return class_add_field(patch, row->member);
	if (row->kind == JDK_HOOK_EXPORT)
		return class_export_hook(patch, row);
	for (unsigned i = 0; row->kind == JDK_HOOK_FIELD && i < class->fields_n; i++)
		found |= row_matches(row, class, &class->fields[i]);
	for (uint16_t i = 0; row->kind != JDK_HOOK_FIELD && i < class->methods_n && !ret; i++) {
		if ((class->methods[i].access & CLASSFILE_BRIDGE && !takes_bridges) ||
		    !row_matches(row, class, &class->methods[i]))
			continue;
		found = true;
		ret = method_hook(patch, i, row);
	}
	if (!found && row->required & patch->release)
		return patch_fail(patch, row->member, "this JDK has no such member");
	return ret;
}

static int class_emit(struct patch *patch, const char *name)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out;
	struct jdk_resource resource;
	uint8_t *copy;

	keel_buffer_init(&out, 0);
	if (rewrite_emit(&patch->rewrite, &out, NULL))
		return patch_fail(patch, "", "the rewriter rejects the class");
	copy = keel_arena_take(patch->arena, out.len + strlen(name) + 1);
	if (!copy)
		return patch_fail(patch, "", "out of memory");
	memcpy(copy, out.data, out.len);
	memcpy(copy + out.len, name, strlen(name) + 1);
	resource = (struct jdk_resource){ (const char *)copy + out.len, copy, out.len };
	return keel_buffer_append(patch->resources, &resource, sizeof(resource))
		       ? patch_fail(patch, "", "out of memory")
		       : 0;
}

/* Advances to the table's next section. Begin with patch->end at its first row. */
static bool section_next(struct patch *patch, const struct jdk_table *table)
{
	const struct jdk_hook *const last = table->rows + table->n;

	if (patch->end == last || !(table->releases & patch->release))
		return false;
	patch->table = table;
	patch->class_row = patch->end++;
	while (patch->end < last && patch->end->kind != JDK_HOOK_CLASS)
		patch->end++;
	return true;
}

/* A run-time image may lack a whole module, and a release a class for which it needs no row. */
static bool section_may_be_absent(const struct patch *patch)
{
	char name[NAME_SIZE];
	unsigned required = 0;

	for (const struct jdk_hook *row = patch->class_row; row < patch->end; row++)
		required |= row->required;
	snprintf(name, sizeof(name), "/%.*s/module-info.class", (int)strcspn(patch->name, "/"), patch->name);
	return !(required & patch->release) || !archive_find(patch->image, name, strlen(name));
}

/* Sets the flag of each entry of the image that a table names. */
static int sections_find(struct patch *patch, bool *hooked)
{
	for (size_t i = 0; jdk_tables[i]; i++) {
		for (patch->end = jdk_tables[i]->rows; section_next(patch, jdk_tables[i]);) {
			const struct archive_entry *entry;
			char name[NAME_SIZE];

			patch->name = patch->class_row->member;
			snprintf(name, sizeof(name), "/%s.class", patch->name);
			entry = archive_find(patch->image, name, strlen(name));
			if (entry)
				hooked[entry - patch->image->entries] = true;
			else if (!section_may_be_absent(patch))
				return patch_fail(patch, "", "this JDK has no such class");
		}
	}
	return 0;
}

/* Goes on after a failure, so that a new release's differences are all reported. */
static int sections_apply(struct patch *patch)
{
	int ret = 0;

	for (size_t i = 0; jdk_tables[i]; i++) {
		for (patch->end = jdk_tables[i]->rows; section_next(patch, jdk_tables[i]);) {
			if (strcmp(patch->class_row->member, patch->name) != 0)
				continue;
			for (const struct jdk_hook *row = patch->class_row + 1; row < patch->end; row++)
				ret = row_apply(patch, row) ?: ret;
		}
	}
	return ret;
}

static int class_patch(struct patch *patch, const struct archive_entry *entry, bool hooked)
{
	const bool has_manager = patch->release & jdk_observing_hooks.releases;
	const uint8_t *content;
	char name[NAME_SIZE];
	int ret;

	if (!hooked && !has_manager)
		return 0;
	snprintf(name, sizeof(name), "%.*s", (int)entry->name_len, entry->name);
	if (strlen(name) <= strlen(".class") || strcmp(name + strlen(name) - strlen(".class"), ".class") != 0)
		return 0;
	snprintf(patch->entry_name, sizeof(patch->entry_name), "%.*s", (int)(strlen(name) - strlen("/.class")),
		 name + 1);
	patch->name = patch->entry_name;
	if (archive_read(patch->image, entry, patch->inflater, patch->arena, &content))
		return patch_fail(patch, "", "the class cannot be read");
	if (!hooked && !jdk_may_ask_for_manager(content, entry->size))
		return 0;
	if (classfile_parse(content, entry->size, patch->arena, &patch->class, NULL))
		return patch_fail(patch, "", "the class cannot be read");
	if (rewrite_init(&patch->rewrite, patch->arena, &patch->class))
		return patch_fail(patch, "", "out of memory");
	patch->guarded = false;
	ret = sections_apply(patch);
	if (!ret && has_manager && !patch->guarded && jdk_redirect_manager(&patch->rewrite))
		ret = patch_fail(patch, "", "cannot redirect its calls of getSecurityManager()");
	if (!ret)
		ret = class_emit(patch, name);
	rewrite_free(&patch->rewrite);
	return ret;
}

int jdk_patch(const struct archive *image, unsigned release, struct keel_buffer *resources, struct keel_arena *arena,
	      struct keel_buffer *error)
{
	struct patch patch = { .image = image,
			       .inflater = archive_inflater_new(),
			       .resources = resources,
			       .error = error,
			       .arena = arena,
			       .release = release_bit(release),
			       .name = "the image" };
	bool *hooked = keel_arena_zeroed(arena, image->n, sizeof(*hooked));
	int ret = hooked && patch.inflater ? sections_find(&patch, hooked) : patch_fail(&patch, "", "out of memory");
	const bool found = !ret;

	for (size_t i = 0; found && i < image->n; i++)
		ret = class_patch(&patch, &image->entries[i], hooked[i]) ?: ret;
	archive_inflater_free(&patch.inflater);
	return ret;
}
