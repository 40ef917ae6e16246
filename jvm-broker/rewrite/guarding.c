// SPDX-License-Identifier: GPL-2.0-or-later
/* Guards: their code, and where none can stand. */
#include "jvm-broker/rewrite/guarding.h"

#include <errno.h>

#include "jvm-broker/classfile/name.h"
#include "jvm-broker/classfile/opcode.h"

#define SLOTS_MAX 255 /* of arguments, the receiver counted */
#define FIRST_KIND CLASSFILE_REF_INVOKE_VIRTUAL

/* Methods that look at who called their caller, which a guard would be. A stack trace begins below the constructors that call fillInStackTrace, but only if nothing
 * else stands between. */
static bool asks_for_caller(const struct classfile_reference_parts *callee)
{
	return CLASSFILE_TEXT_IS(callee->name, "getCallerClass") || CLASSFILE_TEXT_IS(callee->name, "fillInStackTrace");
}

/* Octets of a guard's code: the longest takes 255 arguments. */
struct body {
	uint8_t octets[6 + 4 + 2 * SLOTS_MAX + 5 + 1];
	uint32_t len;
	uint32_t slots; /* of arguments that are on the stack */
};

static void load(struct body *b, const struct classfile_type *type)
{
	const uint8_t opcode = type->dimensions || type->base == 'L' ? CLASSFILE_OP_ALOAD
			       : type->base == 'J'                   ? CLASSFILE_OP_LLOAD
			       : type->base == 'F'                   ? CLASSFILE_OP_FLOAD
			       : type->base == 'D'                   ? CLASSFILE_OP_DLOAD
								     : CLASSFILE_OP_ILOAD;

	b->octets[b->len++] = opcode;
	b->octets[b->len++] = (uint8_t)b->slots;
	b->slots += classfile_type_slots(type);
}

static uint8_t return_of(const struct classfile_type *type)
{
	return type->dimensions || type->base == 'L' ? CLASSFILE_OP_ARETURN
	       : type->base == 'V'                   ? CLASSFILE_OP_RETURN
	       : type->base == 'J'                   ? CLASSFILE_OP_LRETURN
	       : type->base == 'F'                   ? CLASSFILE_OP_FRETURN
	       : type->base == 'D'                   ? CLASSFILE_OP_DRETURN
						     : CLASSFILE_OP_IRETURN;
}

/* "(La/B;I)V": with the class of the receiver before the other parameters; of a constructor, as the result */
static const char *describe(struct keel_buffer *out, const struct classfile_reference_parts *callee,
			    struct classfile_text class, bool creates)
{
	const uint8_t *rest = callee->descriptor.data + 1;
	const size_t rest_len = callee->descriptor.len - 1;
	const bool array = class.len && class.data[0] == '[';

	keel_buffer_putc(out, '(');
	if (creates)
		keel_buffer_append(out, rest, rest_len - 1);
	if (class.len && !array)
		keel_buffer_putc(out, 'L');
	keel_buffer_append(out, class.data, class.len);
	if (class.len && !array)
		keel_buffer_putc(out, ';');
	if (!creates)
		keel_buffer_append(out, rest, rest_len);
	return keel_buffer_text(out);
}

static struct rewrite_call hook_call(struct guarding *g, uint16_t index, const struct classfile_reference_parts *callee)
{
	if (g->deferred[index])
		return guarding_deferred_call(g, index);
	return rewrite_call_make(g->r, g->hook, g->given->hook.told, callee->owner_name, callee->name,
				 callee->descriptor);
}

/* Calls the hook, does what was asked for, and returns what comes of it. */
static void write_body(struct guarding *g, unsigned kind, uint16_t index,
		       const struct classfile_reference_parts *callee, struct classfile_signature signature,
		       struct body *b)
{
	static const uint8_t opcodes[] = {
		[CLASSFILE_REF_INVOKE_VIRTUAL - FIRST_KIND] = CLASSFILE_OP_INVOKEVIRTUAL,
		[CLASSFILE_REF_INVOKE_STATIC - FIRST_KIND] = CLASSFILE_OP_INVOKESTATIC,
		[CLASSFILE_REF_INVOKE_SPECIAL - FIRST_KIND] = CLASSFILE_OP_INVOKESPECIAL,
		[CLASSFILE_REF_NEW_INVOKE_SPECIAL - FIRST_KIND] = CLASSFILE_OP_INVOKESPECIAL,
		[CLASSFILE_REF_INVOKE_INTERFACE - FIRST_KIND] = CLASSFILE_OP_INVOKEINTERFACE,
	};
	const struct rewrite_call hook = hook_call(g, index, callee);
	const struct classfile_type object = { .base = 'L' };
	struct classfile_type type;

	memcpy(b->octets, hook.octets, hook.len);
	b->len = hook.len;
	if (kind == CLASSFILE_REF_NEW_INVOKE_SPECIAL) {
		b->len += rewrite_put_indexed(b->octets + b->len, CLASSFILE_OP_NEW, callee->owner);
		b->octets[b->len++] = CLASSFILE_OP_DUP;
	} else if (kind != CLASSFILE_REF_INVOKE_STATIC) {
		load(b, &object);
	}
	while (classfile_signature_next(&signature, &type))
		load(b, &type);
	b->len += rewrite_put_indexed(b->octets + b->len, opcodes[kind - FIRST_KIND], index);
	if (opcodes[kind - FIRST_KIND] == CLASSFILE_OP_INVOKEINTERFACE) {
		b->octets[b->len++] = (uint8_t)b->slots;
		b->octets[b->len++] = 0;
	}
	b->octets[b->len++] = return_of(kind == CLASSFILE_REF_NEW_INVOKE_SPECIAL ? &object : &signature.result);
}

static bool signature_ends_with_array(struct classfile_signature signature)
{
	struct classfile_type type;
	bool is_array = false;

	while (classfile_signature_next(&signature, &type))
		is_array = type.dimensions;
	return is_array;
}

int guarding_make(struct guarding *g, unsigned kind, uint16_t index, struct classfile_text receiver, bool is_bootstrap,
		  uint16_t *guard, uint16_t *name)
{
	const struct classfile *c = g->r->from;
	const bool creates = kind == CLASSFILE_REF_NEW_INVOKE_SPECIAL;
	struct classfile_reference_parts callee;
	struct classfile_signature signature;
	struct rewrite_body body;
	struct keel_buffer text;
	struct body b = { 0 };
	uint16_t flags;
	int ret;

	if (classfile_reference(c, index, &callee) || classfile_signature_parse(callee.descriptor, &signature))
		return -EINVAL;
	if ((!receiver.len && !creates && kind != CLASSFILE_REF_INVOKE_STATIC) ||
	    signature.slots + (receiver.len != 0) > SLOTS_MAX || asks_for_caller(&callee) ||
	    (c->access & CLASSFILE_INTERFACE && c->major < STATIC_CODE_SINCE)) {
		*guard = GUARD_BEFORE;
		return 0;
	}
	write_body(g, kind, index, &callee, signature, &b);
	/* the hook's argument, the arguments behind a new object, or a result of two slots */
	body = (struct rewrite_body){ (uint16_t)(b.slots + 2), (uint16_t)b.slots, b.octets, b.len, NULL, 0 };
	flags = is_bootstrap && signature_ends_with_array(signature) ? CLASSFILE_VARARGS : 0;
	keel_buffer_init(&text, 0);
	ret = describe(&text, &callee, creates ? callee.owner_name : receiver, creates)
		      ? rewrite_add_guard(g->r, flags, (const char *)text.data, &body, name, guard)
		      : -ENOMEM;
	keel_buffer_free(&text);
	return ret;
}

int guarding_call_before(struct guarding *g, unsigned method, uint32_t pc, uint16_t index)
{
	struct classfile_reference_parts callee;
	struct rewrite_call call;

	if (classfile_reference(g->r->from, index, &callee))
		return -EINVAL;
	call = hook_call(g, index, &callee);
	return rewrite_insert(g->r, (uint16_t)method, (uint16_t)pc, REWRITE_BEFORE, call.stack, call.octets, call.len);
}
