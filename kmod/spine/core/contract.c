// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/core/contract.h"

#ifndef NULL
#define NULL ((void *)0)
#endif

#define WIDE (BPF_LD | BPF_IMM | BPF_DW)
#define JUMP_AWAY (BPF_JMP | BPF_JA)
#define JUMP_FAR (BPF_JMP32 | BPF_JA)
#define CALL (BPF_JMP | BPF_CALL)
#define EXIT (BPF_JMP | BPF_EXIT)
/* The kernel's own, in translated texts only. */
#define TAIL_CALL (BPF_JMP | 0xf0)
#define NO_SPECULATION (BPF_ST | 0xc0)
#define SIGN_EXTENDING 0x80 /* mode of a load, BPF_MEMSX of newer headers */
#define PER_CPU (-1)        /* offset of a move that makes an address one of this processor */

/* Of a move by its offset: sign extensions of 8, 16 and 32 bits, and the kernel's per-processor addresses. */
static int move_is_listed(const struct bpf_insn *insn)
{
	const int wide = BPF_CLASS(insn->code) == BPF_ALU64;

	return !insn->off || insn->off == 8 || insn->off == 16 || (wide && (insn->off == 32 || insn->off == PER_CPU));
}

static int arithmetic_is_listed(const struct bpf_insn *insn)
{
	switch (BPF_OP(insn->code)) {
	case BPF_MOV:
		return BPF_SRC(insn->code) == BPF_X ? move_is_listed(insn) : !insn->off;
	case BPF_DIV:
	case BPF_MOD:
		return insn->off == 0 || insn->off == 1; /* 1: signed */
	default:
		return BPF_OP(insn->code) <= BPF_END && !insn->off;
	}
}

static int condition_is_listed(__u8 code)
{
	switch (BPF_OP(code)) {
	case BPF_JEQ:
	case BPF_JGT:
	case BPF_JGE:
	case BPF_JSET:
	case BPF_JNE:
	case BPF_JSGT:
	case BPF_JSGE:
	case BPF_JLT:
	case BPF_JLE:
	case BPF_JSLT:
	case BPF_JSLE:
		return 1;
	default:
		return 0;
	}
}

static int atomic_is_listed(const struct bpf_insn *insn)
{
	if (BPF_SIZE(insn->code) != BPF_W && BPF_SIZE(insn->code) != BPF_DW)
		return 0;
	switch (insn->imm) {
	case BPF_ADD:
	case BPF_ADD | BPF_FETCH:
	case BPF_AND:
	case BPF_AND | BPF_FETCH:
	case BPF_OR:
	case BPF_OR | BPF_FETCH:
	case BPF_XOR:
	case BPF_XOR | BPF_FETCH:
	case BPF_XCHG:
	case BPF_CMPXCHG:
		return 1;
	default:
		return 0;
	}
}

static int is_jump(__u8 code)
{
	const __u8 class = BPF_CLASS(code);

	return (class == BPF_JMP || class == BPF_JMP32) && code != CALL && code != EXIT;
}

/* Of everything but jumps, whose class has its own rules. */
static int memory_is_listed(const struct bpf_insn *insn)
{
	switch (BPF_CLASS(insn->code)) {
	case BPF_LDX:
		return BPF_MODE(insn->code) == BPF_MEM ||
		       (BPF_MODE(insn->code) == SIGN_EXTENDING && BPF_SIZE(insn->code) != BPF_DW);
	case BPF_ST:
		return BPF_MODE(insn->code) == BPF_MEM || insn->code == NO_SPECULATION;
	case BPF_STX:
		return BPF_MODE(insn->code) == BPF_MEM ||
		       (BPF_MODE(insn->code) == BPF_ATOMIC && atomic_is_listed(insn));
	default:
		return 0;
	}
}

static enum spine_refusal judge_jump(const struct bpf_insn *insn)
{
	if (insn->code == TAIL_CALL)
		return SPINE_REFUSAL_TAIL_CALL;
	if (insn->code == JUMP_AWAY || insn->code == JUMP_FAR || condition_is_listed(insn->code))
		return SPINE_REFUSAL_NONE;
	return SPINE_REFUSAL_OPCODE;
}

static const struct spine_callee *find_callee(const struct spine_text *text, const struct bpf_insn *insn)
{
	const __u8 kfunc = insn->src_reg == BPF_PSEUDO_KFUNC_CALL;
	__u32 low = 0, high = text->callees;

	while (low < high) {
		const __u32 middle = low + (high - low) / 2;
		const struct spine_callee *callee = &text->callee[middle];

		if (callee->kfunc == kfunc && callee->target == insn->imm)
			return callee;
		if (callee->kfunc < kfunc || (callee->kfunc == kfunc && callee->target < insn->imm))
			low = middle + 1;
		else
			high = middle;
	}
	return NULL;
}

static enum spine_refusal judge_call(const struct spine_text *text, const struct bpf_insn *insn)
{
	const struct spine_callee *callee;

	switch (insn->src_reg) {
	case BPF_PSEUDO_CALL:
		return insn->imm < 0 || (__u32)insn->imm >= text->functions ? SPINE_REFUSAL_CALLEE : SPINE_REFUSAL_NONE;
	case 0:
	case BPF_PSEUDO_KFUNC_CALL:
		callee = find_callee(text, insn);
		if (callee)
			return callee->refusal;
		return insn->src_reg ? SPINE_REFUSAL_KFUNC : SPINE_REFUSAL_HELPER;
	default:
		return SPINE_REFUSAL_OPCODE;
	}
}

static enum spine_refusal judge(const struct spine_text *text, const struct bpf_insn *insn)
{
	switch (BPF_CLASS(insn->code)) {
	case BPF_ALU:
	case BPF_ALU64:
		return arithmetic_is_listed(insn) ? SPINE_REFUSAL_NONE : SPINE_REFUSAL_OPCODE;
	case BPF_JMP:
	case BPF_JMP32:
		if (insn->code == CALL)
			return judge_call(text, insn);
		return insn->code == EXIT ? SPINE_REFUSAL_NONE : judge_jump(insn);
	case BPF_LD: /* only the wide one: both its halves were looked at */
		return insn->src_reg == BPF_PSEUDO_FUNC ? SPINE_REFUSAL_CALLBACK
		       : insn->src_reg                  ? SPINE_REFUSAL_OPCODE
							: SPINE_REFUSAL_NONE;
	default:
		return memory_is_listed(insn) ? SPINE_REFUSAL_NONE : SPINE_REFUSAL_OPCODE;
	}
}

static int refuse(struct spine_finding *finding, enum spine_refusal refusal, __u32 at)
{
	finding->refusal = refusal;
	finding->at = at;
	return 0;
}

/* ---- the first walk, down: every instruction by itself, where it leads, and where wide ones have their second halves ------------ */

#define HALF 0xffffffffu /* no cost: not an instruction */
#define OPEN 0xfffffffeu /* no cost yet: on the way that is walked */
#define MOST 0xfffffffdu /* no sum gets beyond it */

static __u32 end_of(const struct spine_text *text, __u32 function)
{
	return function + 1 < text->functions ? text->start[function + 1] : text->count;
}

static __s64 target_of(const struct bpf_insn *insn, __u32 at)
{
	return (__s64)at + 1 + (insn->code == JUMP_FAR ? insn->imm : insn->off);
}

static int goes_on(const struct bpf_insn *insn)
{
	return insn->code != EXIT && insn->code != JUMP_AWAY && insn->code != JUMP_FAR;
}

/* Of an instruction in the function from @start up to @end: neither it nor its jump leaves that. */
static enum spine_refusal judge_place(const struct spine_text *text, __u32 at, __u32 start, __u32 end)
{
	const struct bpf_insn *insn = &text->insn[at];

	if (insn->code == WIDE && (at + 1 == end || insn[1].code))
		return SPINE_REFUSAL_SHAPE;
	if (is_jump(insn->code) && (target_of(insn, at) < start || target_of(insn, at) >= end))
		return SPINE_REFUSAL_JUMP;
	if (goes_on(insn) && at + 1 + (insn->code == WIDE) >= end)
		return SPINE_REFUSAL_FALLS_OFF;
	return SPINE_REFUSAL_NONE;
}

/*
 * Linux 7 inlines bpf_get_current_task() as the load of a pointer from a per-CPU address. Of the allowed helpers that
 * the kernel inlines, the CPU number is a 32-bit load, and a per-CPU map's lookup does not read its result.
 */
static int insn_reads_current_task(const struct bpf_insn *insn)
{
	return insn->code == (BPF_ALU64 | BPF_MOV | BPF_X) && insn->off == PER_CPU &&
	       insn[1].code == (BPF_LDX | BPF_MEM | BPF_DW) && insn[1].src_reg == insn->dst_reg;
}

static int walk_down(const struct spine_text *text, __u32 *cost, struct spine_finding *finding)
{
	__u32 function = 0, at;

	for (at = 0; at < text->count; at++) {
		const struct bpf_insn *insn = &text->insn[at];
		enum spine_refusal refusal;

		if (at == end_of(text, function))
			function++;
		cost[at] = 0;
		refusal = BPF_CLASS(insn->code) == BPF_LD && insn->code != WIDE ? SPINE_REFUSAL_OPCODE
										: judge(text, insn);
		if (!refusal)
			refusal = judge_place(text, at, text->start[function], end_of(text, function));
		if (!refusal && insn_reads_current_task(insn))
			refusal = SPINE_REFUSAL_HELPER;
		if (refusal)
			return refuse(finding, refusal, at);
		if (insn->code == WIDE)
			cost[++at] = HALF;
	}
	return 1;
}

/* ---- the second walk, along all ways: what a path from each instruction on costs at most ---------------------------------------- */

/*
 * The text as one graph: an instruction leads to the next one, a jump to its target, too, and a call also to its function's first one. Compilers lay out
 * blocks in any order, so a way back is not a loop by itself: a circle is. The way that is walked is kept in @trail: of each instruction on it the one
 * before. Every edge is looked at twice at most.
 */
struct walk {
	const struct spine_text *text;
	__u32 *cost;
	__u32 *trail;
	struct spine_finding *finding;
};

static __u32 add(__u32 a, __u32 b)
{
	return a >= MOST - b ? MOST : a + b;
}

/* The function's first instruction that a call leads to; HALF: it is no such call. */
static __u32 called(const struct spine_text *text, const struct bpf_insn *insn)
{
	return insn->code == CALL && insn->src_reg == BPF_PSEUDO_CALL ? text->start[insn->imm] : HALF;
}

/* What the instruction itself costs. */
static __u32 weight_of(const struct walk *walk, const struct bpf_insn *insn)
{
	const __u32 callee = called(walk->text, insn);

	if (callee != HALF)
		return add(1, walk->cost[callee]);
	if (insn->code == CALL)
		return add(1, find_callee(walk->text, insn)->weight);
	if (BPF_CLASS(insn->code) == BPF_STX && BPF_MODE(insn->code) == BPF_ATOMIC)
		return SPINE_WEIGHT_ATOMIC;
	return 1;
}

static __s64 stop(const struct walk *walk, enum spine_refusal refusal, __u32 at)
{
	refuse(walk->finding, refusal, at);
	return -1;
}

/* Where the way from @at goes next: to an instruction that has no cost yet. @at itself: all have. -1: refused. */
static __s64 find_way(const struct walk *walk, __u32 at)
{
	const struct bpf_insn *insn = &walk->text->insn[at];
	const __u32 callee = called(walk->text, insn);
	const __u32 after = goes_on(insn) ? at + 1 + (insn->code == WIDE) : HALF;
	const __u32 target = is_jump(insn->code) ? (__u32)target_of(insn, at) : HALF;

	if (target != HALF && walk->cost[target] == HALF)
		return stop(walk, SPINE_REFUSAL_JUMP, at);
	if (callee != HALF && walk->cost[callee] == OPEN)
		return stop(walk, SPINE_REFUSAL_RECURSION, at);
	if ((target != HALF && walk->cost[target] == OPEN) || (after != HALF && walk->cost[after] == OPEN))
		return stop(walk, SPINE_REFUSAL_LOOP, at);
	if (callee != HALF && !walk->cost[callee])
		return callee;
	if (after != HALF && !walk->cost[after])
		return after;
	return target != HALF && !walk->cost[target] ? target : at;
}

/* With all costs behind it known. */
static __u32 cost_of(const struct walk *walk, __u32 at)
{
	const struct bpf_insn *insn = &walk->text->insn[at];
	__u32 rest = 0;

	if (goes_on(insn))
		rest = walk->cost[at + 1 + (insn->code == WIDE)];
	if (is_jump(insn->code) && walk->cost[target_of(insn, at)] > rest)
		rest = walk->cost[target_of(insn, at)];
	return add(weight_of(walk, insn), rest);
}

static int walk_from(const struct walk *walk, __u32 root)
{
	__u32 at = root;

	walk->cost[root] = OPEN;
	for (;;) {
		const __s64 way = find_way(walk, at);

		if (way < 0)
			return 0;
		if (way != at) {
			walk->trail[way] = at;
			walk->cost[way] = OPEN;
			at = (__u32)way;
			continue;
		}
		walk->cost[at] = cost_of(walk, at);
		if (at == root)
			return 1;
		at = walk->trail[at];
	}
}

/* Also from where nobody gets: no part of a text stays unread. */
static int walk_ways(const struct spine_text *text, __u32 *scratch, struct spine_finding *finding)
{
	const struct walk walk = { text, scratch, scratch + text->count, finding };
	__u32 at;

	for (at = 0; at < text->count; at++)
		if (!walk.cost[at] && !walk_from(&walk, at))
			return 0;
	return 1;
}

static int check_functions(const struct spine_text *text, struct spine_finding *finding)
{
	__u32 function;

	if (!text->count || !text->functions)
		return refuse(finding, SPINE_REFUSAL_EMPTY, 0);
	if (text->count > SPINE_TEXT_MAX || text->functions > SPINE_FUNCTIONS_MAX)
		return refuse(finding, SPINE_REFUSAL_TOO_LONG, 0);
	if (text->start[0])
		return refuse(finding, SPINE_REFUSAL_SHAPE, 0);
	for (function = 0; function < text->functions; function++) {
		if (text->start[function] >= text->count)
			return refuse(finding, SPINE_REFUSAL_SHAPE, text->count);
		if (end_of(text, function) <= text->start[function])
			return refuse(finding, SPINE_REFUSAL_EMPTY, text->start[function]);
	}
	return 1;
}

int spine_contract_scan(const struct spine_text *text, __u32 *scratch, struct spine_finding *finding)
{
	finding->refusal = SPINE_REFUSAL_NONE;
	finding->at = 0;
	finding->cost = 0;
	if (!check_functions(text, finding) || !walk_down(text, scratch, finding) || !walk_ways(text, scratch, finding))
		return 0;
	finding->cost = scratch[0];
	return finding->cost <= text->most ? 1 : refuse(finding, SPINE_REFUSAL_COST, 0);
}

/* ---- maps and words ------------------------------------------------------------------------------------------------------------- */

enum spine_refusal spine_contract_map(__u32 type, __u32 flags)
{
	if (flags & BPF_F_ZERO_SEED)
		return SPINE_REFUSAL_MAP_SEED;
	switch (type) {
	case BPF_MAP_TYPE_HASH:
	case BPF_MAP_TYPE_ARRAY:
	case BPF_MAP_TYPE_PERCPU_HASH:
	case BPF_MAP_TYPE_PERCPU_ARRAY:
	case BPF_MAP_TYPE_LRU_HASH:
	case BPF_MAP_TYPE_LRU_PERCPU_HASH:
	case BPF_MAP_TYPE_LPM_TRIE:
	case BPF_MAP_TYPE_RINGBUF:
		return SPINE_REFUSAL_NONE;
	default:
		return SPINE_REFUSAL_MAP_TYPE;
	}
}

const char *spine_refusal_word(__u32 refusal)
{
	static const char *const words[] = {
#define X(name, word, text) [SPINE_REFUSAL_##name] = (word),
		SPINE_REFUSALS(X)
#undef X
	};

	return refusal < SPINE_REFUSAL_COUNT ? words[refusal] : NULL;
}

const char *spine_refusal_text(__u32 refusal)
{
	static const char *const texts[] = {
#define X(name, word, text) [SPINE_REFUSAL_##name] = (text),
		SPINE_REFUSALS(X)
#undef X
	};

	return refusal < SPINE_REFUSAL_COUNT ? texts[refusal] : NULL;
}
