// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/rewrite/recursion.h"

#include "jvm-broker/classfile/attribute.h"
#include "jvm-broker/classfile/opcode.h"

#define CALLS_MAX 64     /* that one method may cause without a tick */
#define DEPTH_MAX 16     /* of the search */
#define METHODS_MAX 1024 /* in larger classes every method gets a tick; the search is quadratic */
#define UNBOUNDED (CALLS_MAX + 1)

struct plan {
	const struct classfile *class;
	bool *ticks;
	uint8_t *calls; /* of each method, itself included; 0 = not visited, UNBOUNDED = being visited */
};

static bool text_starts_with(struct classfile_text text, size_t at, const char *prefix)
{
	return text.len - at >= strlen(prefix) && !memcmp(text.data + at, prefix, strlen(prefix));
}

/* Only primitives and Strings, through which the callee cannot reach the application's code */
static bool parameters_are_inert(struct classfile_text descriptor)
{
	static const char string[] = "Ljava/lang/String;";

	for (size_t i = 0; i < descriptor.len && descriptor.data[i] != ')'; i++) {
		if (text_starts_with(descriptor, i, string))
			i += sizeof(string) - 2;
		else if (descriptor.data[i] == 'L')
			return false;
	}
	return true;
}

/* A method of the JDK that never calls back */
static bool callee_is_inert(const struct classfile_reference_parts *callee)
{
	static const char *const final_classes[] = {
		"java/lang/Math",   "java/lang/StrictMath", "java/lang/Integer",       "java/lang/Long",
		"java/lang/Short",  "java/lang/Byte",       "java/lang/Character",     "java/lang/Boolean",
		"java/lang/Double", "java/lang/Float",      "java/lang/StringBuilder", "java/lang/String",
	};

	if (CLASSFILE_TEXT_IS(callee->owner_name, "java/lang/Object"))
		return CLASSFILE_TEXT_IS(callee->name, "<init>") || CLASSFILE_TEXT_IS(callee->name, "getClass");
	if (CLASSFILE_TEXT_IS(callee->owner_name, "java/lang/System"))
		return CLASSFILE_TEXT_IS(callee->name, "arraycopy");
	for (size_t i = 0; i < sizeof(final_classes) / sizeof(*final_classes); i++)
		if (classfile_text_is(callee->owner_name, final_classes[i], strlen(final_classes[i])))
			return parameters_are_inert(callee->descriptor);
	return false;
}

/* The index of the method of this class that the call always runs (JVMS 5.4.6), or -1 */
static int callee_find(const struct classfile *class, uint8_t opcode, const struct classfile_reference_parts *callee)
{
	if (!classfile_text_equal(callee->owner_name, classfile_name_of(class, class->this_class)))
		return -1;
	for (unsigned i = 0; i < class->methods_n; i++) {
		const struct classfile_member *method = &class->methods[i];
		const bool exact = opcode == CLASSFILE_OP_INVOKESTATIC || opcode == CLASSFILE_OP_INVOKESPECIAL ||
				   method->access & (CLASSFILE_PRIVATE | CLASSFILE_FINAL) ||
				   class->access & CLASSFILE_FINAL;

		if (method->name == callee->name_at && method->descriptor == callee->descriptor_at)
			return exact && method->code ? (int)i : -1;
	}
	return -1;
}

static unsigned method_visit(struct plan *plan, unsigned method, unsigned depth);

/* How many calls an instruction may cause before a tick is passed */
static unsigned instruction_calls(struct plan *plan, const uint8_t *instruction, unsigned depth)
{
	struct classfile_reference_parts callee;
	int method;

	if (*instruction < CLASSFILE_OP_INVOKEVIRTUAL || *instruction > CLASSFILE_OP_INVOKEDYNAMIC)
		return 0;
	if (*instruction == CLASSFILE_OP_INVOKEDYNAMIC ||
	    classfile_reference(plan->class, classfile_u16(instruction + 1), &callee))
		return UNBOUNDED;
	if (callee_is_inert(&callee))
		return 0;
	method = callee_find(plan->class, *instruction, &callee);
	return method < 0 || depth == DEPTH_MAX ? UNBOUNDED : method_visit(plan, (unsigned)method, depth + 1);
}

static unsigned method_visit(struct plan *plan, unsigned method, unsigned depth)
{
	const struct classfile_member *member = &plan->class->methods[method];
	struct classfile_code code = { 0 };
	unsigned calls = 1;

	if (plan->calls[method])
		return plan->calls[method];
	plan->calls[method] = UNBOUNDED;
	/* a lambda may be the body of an endless loop in the JDK, such as a stream's */
	if (plan->class->methods_n > METHODS_MAX || classfile_code_read(plan->class, member, &code) ||
	    text_starts_with(classfile_utf8(plan->class, member->name), 0, "lambda$"))
		calls = UNBOUNDED;
	for (uint32_t pc = 0, len; calls <= CALLS_MAX && pc < code.len; pc += len) {
		len = classfile_instruction_length(code.octets, pc, code.len);
		calls += len ? instruction_calls(plan, code.octets + pc, depth) : UNBOUNDED;
	}
	plan->ticks[method] = calls > CALLS_MAX;
	plan->calls[method] = (uint8_t)(plan->ticks[method] ? 1 : calls);
	return plan->calls[method];
}

const bool *rewrite_recursion_plan(const struct classfile *class, struct keel_arena *arena)
{
	struct plan plan = { class, keel_arena_zeroed(arena, class->methods_n + 1u, sizeof(bool)),
			     keel_arena_zeroed(arena, class->methods_n + 1u, 1) };

	if (!plan.ticks || !plan.calls)
		return NULL;
	for (unsigned i = 0; i < class->methods_n; i++)
		if (class->methods[i].code)
			method_visit(&plan, i, 0);
	return plan.ticks;
}
