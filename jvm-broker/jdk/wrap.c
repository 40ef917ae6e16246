// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/jdk/wrap.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "jvm-broker/classfile/name.h"
#include "jvm-broker/classfile/opcode.h"

#define NAME_SIZE 256
#define PARAMETERS_MAX 8
#define STACK_SLOTS 5 /* the handle, the array twice, an index and an element */

struct wrapper {
	uint8_t code[24 + 9 * (PARAMETERS_MAX + 1)];
	uint32_t len;
};

static void wrapper_put(struct wrapper *wrapper, uint8_t opcode, unsigned operand_size, unsigned operand)
{
	wrapper->code[wrapper->len++] = opcode;
	while (operand_size--)
		wrapper->code[wrapper->len++] = (uint8_t)(operand >> 8 * operand_size);
}

static bool signature_fits(struct classfile_signature signature)
{
	struct classfile_type type;

	if (signature.parameters > PARAMETERS_MAX)
		return false;
	while (classfile_signature_next(&signature, &type))
		if (!type.dimensions && type.base != 'L' && type.base != 'I')
			return false;
	if (signature.result.dimensions || signature.result.text.len >= NAME_SIZE)
		return false;
	return strchr("LVZ", signature.result.base) != NULL;
}

/* Stores a local variable in the array on the stack. */
static void wrapper_store(struct wrapper *wrapper, struct classfile_pool *pool, unsigned local, bool is_int)
{
	wrapper_put(wrapper, CLASSFILE_OP_DUP, 0, 0);
	wrapper_put(wrapper, CLASSFILE_OP_BIPUSH, 1, local);
	wrapper_put(wrapper, is_int ? CLASSFILE_OP_ILOAD : CLASSFILE_OP_ALOAD, 1, local);
	if (is_int)
		wrapper_put(wrapper, CLASSFILE_OP_INVOKESTATIC, 2,
			    classfile_pool_member(pool, CLASSFILE_METHODREF, "java/lang/Integer", "valueOf",
						  "(I)Ljava/lang/Integer;"));
	wrapper_put(wrapper, CLASSFILE_OP_AASTORE, 0, 0);
}

/* Returns the Object on the stack as the method's result. */
static void wrapper_return(struct wrapper *wrapper, struct classfile_pool *pool, const struct classfile_type *result)
{
	char class[NAME_SIZE] = "java/lang/Boolean";

	if (result->base == 'V') {
		wrapper_put(wrapper, CLASSFILE_OP_RETURN, 0, 0);
		return;
	}
	if (result->base == 'L')
		snprintf(class, sizeof(class), "%.*s", (int)(result->text.len - strlen("L;")), result->text.data + 1);
	wrapper_put(wrapper, CLASSFILE_OP_CHECKCAST, 2, classfile_pool_named(pool, CLASSFILE_CLASS, class));
	if (result->base == 'Z')
		wrapper_put(wrapper, CLASSFILE_OP_INVOKEVIRTUAL, 2,
			    classfile_pool_member(pool, CLASSFILE_METHODREF, class, "booleanValue", "()Z"));
	wrapper_put(wrapper, result->base == 'Z' ? CLASSFILE_OP_IRETURN : CLASSFILE_OP_ARETURN, 0, 0);
}

/* Sets *handle to the constant of a method handle for it. */
static int method_hide(struct rewrite *rewrite, const struct classfile_member *method, uint16_t *handle)
{
	const struct classfile_text old = classfile_utf8(rewrite->from, method->name);
	const uint16_t access = CLASSFILE_PRIVATE | CLASSFILE_SYNTHETIC | (method->access & CLASSFILE_SYNCHRONIZED);
	struct classfile_pool *pool = &rewrite->pool;
	char text[NAME_SIZE];
	const int len = snprintf(text, sizeof(text), "dvm$%.*s", (int)old.len, old.data);
	const uint16_t name = classfile_pool_utf8(pool, text, (size_t)len);
	const uint16_t typed = classfile_pool_entry(pool, CLASSFILE_NAME_AND_TYPE, name, method->descriptor);
	const uint16_t member = classfile_pool_entry(pool, CLASSFILE_METHODREF, rewrite->from->this_class, typed);
	const uint8_t head[] = { (uint8_t)(access >> 8), (uint8_t)access, (uint8_t)(name >> 8), (uint8_t)name };

	*handle = classfile_pool_method_handle(pool, CLASSFILE_REF_INVOKE_VIRTUAL, member);
	return rewrite_patch(rewrite, method->at, head, sizeof(head));
}

int jdk_wrap_method(struct rewrite *rewrite, const struct classfile_member *method, uint16_t hook)
{
	struct classfile_signature signature;
	struct wrapper wrapper = { .len = 0 };
	struct classfile_type type;
	uint16_t handle, locals;
	int ret;

	if (classfile_signature_parse(classfile_utf8(rewrite->from, method->descriptor), &signature))
		return -EINVAL;
	if (method->access & CLASSFILE_STATIC || !signature_fits(signature))
		return -EINVAL;
	ret = method_hide(rewrite, method, &handle);
	if (ret)
		return ret;
	locals = (uint16_t)(signature.parameters + 1);
	wrapper_put(&wrapper, CLASSFILE_OP_LDC_W, 2, handle);
	wrapper_put(&wrapper, CLASSFILE_OP_BIPUSH, 1, locals);
	wrapper_put(&wrapper, CLASSFILE_OP_ANEWARRAY, 2,
		    classfile_pool_named(&rewrite->pool, CLASSFILE_CLASS, "java/lang/Object"));
	wrapper_store(&wrapper, &rewrite->pool, 0, false);
	for (unsigned local = 1; classfile_signature_next(&signature, &type); local++)
		wrapper_store(&wrapper, &rewrite->pool, local, type.base == 'I' && !type.dimensions);
	wrapper_put(&wrapper, CLASSFILE_OP_INVOKESTATIC, 2, hook);
	wrapper_return(&wrapper, &rewrite->pool, &signature.result);
	return rewrite_add_method(rewrite, method->access, method->name, method->descriptor,
				  &(struct rewrite_body){ STACK_SLOTS, locals, wrapper.code, wrapper.len });
}
