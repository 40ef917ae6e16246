// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/inspect.h"

#include <linux/filter.h>
#include <linux/kallsyms.h>
#include <linux/mm.h>
#include <linux/netlink.h>
#include <linux/slab.h>
#include <net/xdp.h>

#include "kmod/spine/callable.h"
#include "kmod/spine/core/contract.h"
#include "kmod/spine/core/weight.h"
#include "kmod/spine/freplace.h"
#include "kmod/spine/operation.h"

#define CALLEES_MAX 256 /* different helpers of one program */
#define X(name, weight) +1
enum { KFUNCS = SPINE_KFUNCS(X) };
#undef X

struct inspection {
	struct spine_text text;
	u32 start[SPINE_FUNCTIONS_MAX];
	struct spine_callee callee[CALLEES_MAX + KFUNCS];
	u32 scratch[]; /* two for each instruction, then a copy of the instructions */
};

static const struct {
	const char *symbol;
	u32 weight;
	u8 refusal;
	u8 work;
} helpers[] = {
#define X(symbol, refusal, weight, work) { #symbol, weight, SPINE_REFUSAL_##refusal, SPINE_WORK_##work },
	SPINE_HELPERS(X)
#undef X
};

/* The function that a call's immediate leads to, by the symbol at its very beginning. A module's symbol is none of the kernel's. */
static void name_helper(struct spine_callee *callee)
{
	const unsigned long address = (unsigned long)__bpf_call_base + (long)callee->target;
	char said[KSYM_SYMBOL_LEN];
	char *plus;
	u32 i;

	callee->refusal = SPINE_REFUSAL_HELPER;
	sprint_symbol(said, address);
	plus = strchr(said, '+');
	if (!plus || strncmp(plus, "+0x0/", 5) || strchr(plus, '['))
		return;
	*plus = 0;
	for (i = 0; i < ARRAY_SIZE(helpers); i++) {
		if (strcmp(said, helpers[i].symbol))
			continue;
		callee->refusal = helpers[i].refusal;
		callee->weight = helpers[i].weight;
		callee->work = helpers[i].work;
	}
}

/* Kernel functions behind the helpers, as the table has to be in order. This module is near enough for the immediate of a call. */
static void list_kfunc(struct spine_text *text, struct spine_callee *table, unsigned long address, u32 weight)
{
	const s32 target = (s32)(address - (unsigned long)__bpf_call_base);
	u32 at = text->callees++;

	for (; at && table[at - 1].kfunc && table[at - 1].target > target; at--)
		table[at] = table[at - 1];
	table[at] = (struct spine_callee){ .target = target, .kfunc = 1, .weight = weight };
}

/* Where in the table a helper's call belongs. */
static u32 place(const struct spine_text *text, s32 target)
{
	u32 low = 0, high = text->callees;

	while (low < high) {
		const u32 middle = low + (high - low) / 2;

		if (text->callee[middle].target < target)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* What is over the limit is not in the table, and refused. */
static void collect_callees(struct inspection *inspection)
{
	struct spine_text *text = &inspection->text;
	u32 at, slot;

	for (at = 0; at < text->count; at++) {
		const struct bpf_insn *insn = &text->insn[at];

		if (insn->code != (BPF_JMP | BPF_CALL) || insn->src_reg)
			continue;
		slot = place(text, insn->imm);
		if ((slot < text->callees && inspection->callee[slot].target == insn->imm) ||
		    text->callees == CALLEES_MAX)
			continue;
		memmove(&inspection->callee[slot + 1], &inspection->callee[slot],
			(text->callees - slot) * sizeof(inspection->callee[0]));
		memset(&inspection->callee[slot], 0, sizeof(inspection->callee[slot]));
		inspection->callee[slot].target = insn->imm;
		name_helper(&inspection->callee[slot]);
		text->callees++;
	}
#define X(name, weight) list_kfunc(text, inspection->callee, (unsigned long)name, weight);
	SPINE_KFUNCS(X)
#undef X
}

/* With net.core.bpf_jit_harden, aux->func holds blinded copies, which are longer than the functions in the text. */
static bool functions_find_by_btf(const struct bpf_prog *prog, struct inspection *inspection)
{
	const struct bpf_prog_aux *aux = prog->aux;
	u32 i;

	if (aux->func_info_cnt != aux->func_cnt || aux->func_info[0].insn_off)
		return false;
	for (i = 1; i < aux->func_cnt; i++) {
		inspection->start[i] = aux->func_info[i].insn_off;
		if (inspection->start[i] <= inspection->start[i - 1] || inspection->start[i] >= prog->len)
			return false;
	}
	return true;
}

/* Functions lie in the text one behind the other, in the order of aux->func. false: they do not cover it. */
static bool find_functions(const struct bpf_prog *prog, struct inspection *inspection)
{
	u32 at = 0, i;

	inspection->text.functions = 1;
	if (!prog->aux->func_cnt)
		return true;
	for (i = 0; i < prog->aux->func_cnt; i++) {
		if (i < SPINE_FUNCTIONS_MAX)
			inspection->start[i] = at;
		at += prog->aux->func[i]->len;
	}
	inspection->text.functions = prog->aux->func_cnt;
	return at == prog->len || functions_find_by_btf(prog, inspection);
}

/* Returns the number of the function that the call at @at leads to; -1 if that is not certain. */
static s32 call_decode(const struct spine_text *text, const struct bpf_insn *insn, u32 at)
{
	/* One field has the number and the other the distance. Linux 7 swapped them, in a fix that may be backported. */
	const bool in_imm = (u32)insn->imm < text->functions && (s16)(text->start[insn->imm] - at - 1) == insn->off;
	const bool in_off = (u32)insn->off < text->functions && (s32)(text->start[insn->off] - at - 1) == insn->imm;

	if (in_imm && in_off && insn->imm != insn->off)
		return -1;
	return in_imm ? insn->imm : in_off ? insn->off : -1;
}

/* Points @text at @copy, in which each call of a function has that function's number as its immediate. */
static void text_normalize_calls(struct spine_text *text, struct bpf_insn *copy)
{
	u32 at;

	for (at = 0; at < text->count; at++) {
		copy[at] = text->insn[at];
		if (copy[at].code == (BPF_JMP | BPF_CALL) && copy[at].src_reg == BPF_PSEUDO_CALL)
			copy[at].imm = call_decode(text, &copy[at], at);
	}
	text->insn = copy;
}

static void add_surcharges(struct bpf_prog *prog, struct inspection *inspection)
{
	struct spine_surcharge surcharge = { .processors = num_possible_cpus() };
	u32 i;

	for (i = 0; i < inspection->text.callees; i++)
		surcharge.reserves |= inspection->callee[i].work == SPINE_WORK_RESERVE;
	mutex_lock(&prog->aux->used_maps_mutex);
	for (i = 0; i < prog->aux->used_map_cnt; i++) {
		const struct bpf_map *map = prog->aux->used_maps[i];
		const struct spine_map_shape shape = { map->map_type, map->key_size, map->value_size,
						       map->max_entries };

		spine_surcharge_add(&surcharge, &shape);
	}
	mutex_unlock(&prog->aux->used_maps_mutex);
	for (i = 0; i < inspection->text.callees; i++)
		inspection->callee[i].weight += surcharge.of[inspection->callee[i].work];
}

static enum spine_refusal inspect_maps(struct bpf_prog *prog)
{
	enum spine_refusal refusal = SPINE_REFUSAL_NONE;
	u32 i;

	mutex_lock(&prog->aux->used_maps_mutex);
	for (i = 0; i < prog->aux->used_map_cnt && !refusal; i++)
		refusal = spine_contract_map(prog->aux->used_maps[i]->map_type, prog->aux->used_maps[i]->map_flags);
	mutex_unlock(&prog->aux->used_maps_mutex);
	return refusal;
}

bool spine_inspect_reaches(const struct bpf_prog *prog)
{
	u32 i;

	for (i = 0; i < prog->len; i++)
		if (prog->insnsi[i].code == (BPF_JMP | BPF_CALL) && prog->insnsi[i].src_reg == BPF_PSEUDO_KFUNC_CALL)
			return true;
	return false;
}

bool spine_inspect_calls(const struct bpf_prog *prog, const char *helper)
{
	char symbol[KSYM_SYMBOL_LEN];
	u32 i;

	for (i = 0; i < prog->len; i++) {
		if (prog->insnsi[i].code != (BPF_JMP | BPF_CALL) || prog->insnsi[i].src_reg)
			continue;
		sprint_symbol_no_offset(symbol, (unsigned long)__bpf_call_base + (long)prog->insnsi[i].imm);
		if (!strcmp(symbol, helper))
			return true;
	}
	return false;
}

static bool instruction_is_load(const struct bpf_insn *insn, u8 size, s16 offset)
{
	return insn->code == (BPF_LDX | BPF_MEM | size) && insn->off == offset;
}

/* The verifier has rewritten the access as three loads: packet->rxq->dev->ifindex. */
static bool instructions_load_index(const struct bpf_insn *insn)
{
	return instruction_is_load(&insn[0], BPF_SIZEOF(void *), offsetof(struct xdp_buff, rxq)) &&
	       instruction_is_load(&insn[1], BPF_SIZEOF(void *), offsetof(struct xdp_rxq_info, dev)) &&
	       instruction_is_load(&insn[2], BPF_W, offsetof(struct net_device, ifindex));
}

bool spine_inspect_reads_index(const struct bpf_prog *prog)
{
	u32 i;

	for (i = 0; i < prog->len; i++) {
		if (prog->insnsi[i].code == (BPF_JMP | BPF_TAIL_CALL))
			return true;
		if (i + 2 < prog->len && instructions_load_index(&prog->insnsi[i]))
			return true;
	}
	return false;
}

void spine_inspect_explain(u32 refusal, struct netlink_ext_ack *extack)
{
	/* Linux 6.1 cannot format such a message */
	static const char *const messages[] = {
#define X(name, word, text) "contract violation: " word ": " text,
		SPINE_REFUSALS(X)
#undef X
	};

	if (extack)
		extack->_msg = messages[refusal];
}

int spine_inspect_program(struct bpf_prog *prog, u32 most, struct spine_finding *finding)
{
	struct inspection *inspection;

	memset(finding, 0, sizeof(*finding));
	if (prog->len > SPINE_TEXT_MAX || prog->aux->func_cnt > SPINE_FUNCTIONS_MAX) {
		finding->refusal = SPINE_REFUSAL_TOO_LONG;
		return 0;
	}
	inspection = kvzalloc(struct_size(inspection, scratch, 4 * prog->len), GFP_KERNEL);
	if (!inspection)
		return -ENOMEM;
	inspection->text.insn = prog->insnsi;
	inspection->text.count = prog->len;
	inspection->text.start = inspection->start;
	inspection->text.callee = inspection->callee;
	inspection->text.most = most;
	/* an interpreter's text is another one: its calls of functions are not what they seem */
	if (!prog->jited || !find_functions(prog, inspection)) {
		finding->refusal = SPINE_REFUSAL_SHAPE;
	} else if (spine_freplace_detect(prog)) {
		finding->refusal = SPINE_REFUSAL_FREPLACE;
	} else {
		text_normalize_calls(&inspection->text, (struct bpf_insn *)&inspection->scratch[2 * prog->len]);
		collect_callees(inspection);
		add_surcharges(prog, inspection);
		if (spine_contract_scan(&inspection->text, inspection->scratch, finding))
			finding->refusal = inspect_maps(prog);
	}
	kvfree(inspection);
	return 0;
}
