// SPDX-License-Identifier: GPL-2.0-or-later
/* The state of the machine at an instruction, as text for whoever asked for it. */
#include <string.h>

#include "jvm-broker/verify/checker.h"

static const char *const words[] = {
	[TYPE_TOP] = "nothing",
	[TYPE_INT] = "int",
	[TYPE_FLOAT] = "float",
	[TYPE_LONG] = "long",
	[TYPE_DOUBLE] = "double",
	[TYPE_NULL] = "null",
	[TYPE_UNINITIALIZED_THIS] = "uninitializedThis",
};

static void put_type(const struct judge *judge, uint32_t type, struct keel_buffer *out)
{
	const unsigned kind = type_kind(type);
	struct classfile_text name;

	if (kind < TYPE_UNINITIALIZED) {
		keel_buffer_puts(out, words[kind]);
	} else if (kind == TYPE_UNINITIALIZED || kind == TYPE_RETURN_ADDRESS) {
		keel_buffer_printf(out, kind == TYPE_UNINITIALIZED ? "uninitialized(%u)" : "returnAddress(%u)",
				   type_name(type));
	} else {
		/* of a set, which only the inference verifier has, the first */
		name = judge->names.texts[kind == TYPE_SET ? judge->sets[type_name(type)].names[0] : type_name(type)];
		for (unsigned i = type_dimensions(type); i; i--)
			keel_buffer_putc(out, '[');
		keel_buffer_append(out, name.data, name.len);
	}
}

static void put_types(const struct judge *judge, const uint32_t *types, uint32_t n, struct keel_buffer *out)
{
	keel_buffer_clear(out);
	for (uint32_t i = 0; i < n; i++) {
		if (type_in(types[i], TYPES_SECOND))
			continue;
		keel_buffer_puts(out, i ? "; " : "");
		put_type(judge, types[i], out);
	}
}

static void put_state(const struct judge *judge, int32_t bci, const uint32_t *locals, uint32_t locals_n,
		      const uint32_t *stack, uint32_t depth, struct verify_state *out)
{
	while (locals_n && locals[locals_n - 1] == TYPE_TOP)
		locals_n--;
	out->bci = bci;
	put_types(judge, locals, locals_n, &out->locals);
	put_types(judge, stack, depth, &out->stack);
}

int checker_keep(struct checker *k)
{
	memcpy(k->before, k->locals, k->locals_n * sizeof(*k->before));
	memcpy(k->before + k->locals_n, k->stack, k->depth * sizeof(*k->before));
	k->before_locals = k->locals_n;
	k->before_depth = k->depth;
	k->before_pc = (int32_t)k->pc;
	return judge_work(k->judge, 1 + (k->locals_n + k->depth) / 8);
}

void checker_describe(const struct checker *k, enum verify_axiom axiom, int32_t bci)
{
	struct verify_watch *watch = k->watch;

	if (watch->seen || watch->axiom != axiom || watch->bci != bci)
		return;
	watch->seen = true;
	/* a frame that does not fit what comes from above: no instruction has changed that since */
	if (k->held && k->held->pc == k->pc && k->before_pc != (int32_t)k->pc)
		put_state(k->judge, (int32_t)k->pc, k->locals, k->locals_n, k->stack, k->depth, &watch->before);
	else if (k->before_pc >= 0)
		put_state(k->judge, k->before_pc, k->before, k->before_locals, k->before + k->before_locals,
			  k->before_depth, &watch->before);
	if (k->held)
		put_state(k->judge, k->held->pc, k->held->types, k->held->locals_n, k->held->stack, k->held->stack_n,
			  &watch->frame);
}
