// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/jdk/redirect.h"

#include <errno.h>
#include <string.h>

#include "jvm-broker/classfile/opcode.h"

#define SYSTEM "java/lang/System"
#define MANAGER "Ljava/lang/SecurityManager;"
#define ORIGINAL "getSecurityManager"
#define INSTALLED "dvm$manager"

bool jdk_may_ask_for_manager(const uint8_t *content, size_t size)
{
	return memmem(content, size, ORIGINAL, strlen(ORIGINAL)) != NULL;
}

static int system_add_method(struct rewrite *rewrite)
{
	struct classfile_pool *pool = &rewrite->pool;
	const uint16_t field = classfile_pool_member(pool, CLASSFILE_FIELDREF, SYSTEM, "security", MANAGER);
	const uint8_t code[] = { CLASSFILE_OP_GETSTATIC, (uint8_t)(field >> 8), (uint8_t)field, CLASSFILE_OP_ARETURN };

	return rewrite_add_method(rewrite, CLASSFILE_PUBLIC | CLASSFILE_STATIC | CLASSFILE_SYNTHETIC,
				  classfile_pool_utf8(pool, INSTALLED, strlen(INSTALLED)),
				  classfile_pool_utf8(pool, "()" MANAGER, strlen("()" MANAGER)),
				  &(struct rewrite_body){ .max_stack = 1, .octets = code, .len = sizeof(code) });
}

static bool instruction_asks(const struct classfile *class, const uint8_t *instruction)
{
	struct classfile_reference_parts parts;

	if (*instruction != CLASSFILE_OP_INVOKESTATIC ||
	    classfile_reference(class, classfile_u16(instruction + 1), &parts))
		return false;
	return CLASSFILE_TEXT_IS(parts.owner_name, SYSTEM) && CLASSFILE_TEXT_IS(parts.name, ORIGINAL);
}

static int method_redirect(struct rewrite *rewrite, const struct classfile_member *method, uint16_t target)
{
	const struct classfile *class = rewrite->from;
	const uint8_t operand[] = { (uint8_t)(target >> 8), (uint8_t)target };
	struct classfile_code code;
	int ret = classfile_code_read(class, method, &code);

	for (uint32_t pc = 0, len; !ret && pc < code.len; pc += len) {
		len = classfile_instruction_length(code.octets, pc, code.len);
		if (!len)
			return -EINVAL;
		if (instruction_asks(class, code.octets + pc))
			ret = rewrite_patch(rewrite, (uint32_t)(code.octets + pc + 1 - class->data), operand,
					    sizeof(operand));
	}
	return ret;
}

int jdk_redirect_manager(struct rewrite *rewrite)
{
	const struct classfile *class = rewrite->from;
	const uint16_t target =
		classfile_pool_member(&rewrite->pool, CLASSFILE_METHODREF, SYSTEM, INSTALLED, "()" MANAGER);
	int ret = 0;

	for (unsigned i = 0; i < class->methods_n && !ret; i++)
		if (class->methods[i].code)
			ret = method_redirect(rewrite, &class->methods[i], target);
	if (!ret && CLASSFILE_TEXT_IS(classfile_name_of(class, class->this_class), SYSTEM))
		ret = system_add_method(rewrite);
	return ret;
}
