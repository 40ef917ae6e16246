// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/rewrite/allocation.h"

#include <errno.h>

#include "jvm-broker/classfile/opcode.h"

#define REFERENCE_BYTES 4 /* HotSpot's compressed pointers */

uint8_t rewrite_allocation_width(const uint8_t *instruction)
{
	/* atype 4 to 11 (JVMS table 6.5.newarray-A) */
	static const uint8_t widths[] = { 1, 2, 4, 8, 1, 2, 4, 8 };

	return instruction[0] == CLASSFILE_OP_NEWARRAY ? widths[(instruction[1] - 4) & 7] : REFERENCE_BYTES;
}

static void leader_mark(const struct classfile_code *code, bool *leaders, int64_t pc)
{
	if (pc >= 0 && pc < code->len)
		leaders[pc] = true;
}

/* Marks the targets of a control transfer. Returns whether the instruction ends its basic block. */
static bool instruction_mark_targets(const struct classfile_code *code, bool *leaders, uint32_t pc)
{
	const uint8_t *at = code->octets + pc;
	struct classfile_switch table;

	switch (classfile_opcode_operands[at[0]]) {
	case CLASSFILE_OPERANDS_BRANCH:
		leader_mark(code, leaders, (int64_t)pc + classfile_s16(at + 1));
		return true;
	case CLASSFILE_OPERANDS_BRANCH_WIDE:
		leader_mark(code, leaders, (int64_t)pc + classfile_s32(at + 1));
		return true;
	case CLASSFILE_OPERANDS_TABLESWITCH:
	case CLASSFILE_OPERANDS_LOOKUPSWITCH:
		classfile_switch_read(code->octets, pc, &table);
		leader_mark(code, leaders, (int64_t)pc + table.target);
		for (uint32_t i = 0; i < table.n; i++)
			leader_mark(code, leaders, (int64_t)pc + classfile_switch_target(&table, i));
		return true;
	default:
		return at[0] == CLASSFILE_OP_ATHROW || at[0] == CLASSFILE_OP_RET ||
		       (at[0] >= CLASSFILE_OP_IRETURN && at[0] <= CLASSFILE_OP_RETURN);
	}
}

static int leaders_find(const struct classfile_code *code, bool *leaders)
{
	uint32_t len;

	for (uint32_t pc = 0; pc < code->len; pc += len) {
		len = classfile_instruction_length(code->octets, pc, code->len);
		if (!len)
			return -EINVAL;
		if (instruction_mark_targets(code, leaders, pc))
			leader_mark(code, leaders, pc + len);
	}
	for (unsigned i = 0; i < code->handlers_n; i++)
		leader_mark(code, leaders, classfile_code_handler(code, i).handler);
	return 0;
}

/* The int that an instruction pushes; negative if it pushes no constant. */
static int instruction_constant(const uint8_t *at)
{
	if (at[0] >= CLASSFILE_OP_ICONST_0 && at[0] <= CLASSFILE_OP_ICONST_5)
		return at[0] - CLASSFILE_OP_ICONST_0;
	if (at[0] == CLASSFILE_OP_BIPUSH)
		return at[1] <= INT8_MAX ? at[1] : -1;
	return at[0] == CLASSFILE_OP_SIPUSH ? classfile_s16(at + 1) : -1;
}

/* Bytes that an instruction allocates, given the constant pushed just before it; negative if unknown or none. */
static int64_t instruction_bytes(const uint8_t *at, int length)
{
	if (at[0] == CLASSFILE_OP_NEW)
		return ALLOCATION_OBJECT_BYTES;
	if (at[0] == CLASSFILE_OP_NEWARRAY || at[0] == CLASSFILE_OP_ANEWARRAY)
		return (int64_t)length * rewrite_allocation_width(at);
	return -1;
}

int rewrite_allocation_plan(const struct classfile_code *code, struct keel_arena *arena, const int64_t **out)
{
	int64_t *charges = keel_arena_zeroed(arena, code->len + 1, sizeof(*charges)), *first = NULL;
	bool *leaders = keel_arena_zeroed(arena, code->len + 1, sizeof(*leaders));
	const int ret = charges && leaders ? leaders_find(code, leaders) : -ENOMEM;
	int length = -1;

	if (ret)
		return ret;
	for (uint32_t pc = 0; pc < code->len; pc += classfile_instruction_length(code->octets, pc, code->len)) {
		int64_t bytes;

		if (leaders[pc]) {
			first = NULL;
			length = -1;
		}
		bytes = instruction_bytes(code->octets + pc, length);
		length = instruction_constant(code->octets + pc);
		if (bytes < 0)
			continue;
		if (!first && bytes)
			first = &charges[pc];
		else
			charges[pc] = ALLOCATION_MERGED;
		if (first)
			*first += bytes;
	}
	*out = charges;
	return 0;
}
