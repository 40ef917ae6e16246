/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The functions that a program calls. Helpers are listed by number before the verifier renames or inlines them, and
 * symbols are read afterwards. OSNC_FUNCTION_ORDINARY explains how the two names of one call relate.
 */
#ifndef OSNC_LSM_FUNCTION_H
#define OSNC_LSM_FUNCTION_H

#include "bpf/lsm/decision.h"
#include "bpf/lsm/loop.h"
#include "bpf/lsm/trial.h"

#define AT_ONCE 8          /* instructions that are read together */
#define TEXT_MOST 524288   /* times that: the verifier takes no longer texts by far */
#define HELPER_POISON 1024 /* libbpf writes numbers above it into calls that must turn out to be dead code */
#define DECIDED_SLOTS 32

/* Beside the verdicts: the helper or symbol lacks a permission, and its other name has the last word. */
#define VERDICT_UNLISTED (OSNC_ACCESS_PENDING + 1)

static const char helper_names[OSNC_HELPER_COUNT][OSNC_ACCESS_FUNCTION] = { OSNC_HELPER_NAMES() };

/* The address of __bpf_call_base(), to which the immediate of a verified call is relative. */
__u64 call_base;

/* A task's current load. */
struct helper_calls {
	__u64 program; /* the address of the bpf_prog_aux that the rest describes; 0: none */
	__u32 count;
	__u32 has_unlisted;
	__u16 decided[DECIDED_SLOTS]; /* recent SIDs of helpers, so that a symbol of the same name is not recorded too */
	struct osnc_access_helpers set;
	__u8 number[OSNC_HELPER_SLOTS];
};

struct {
	__uint(type, BPF_MAP_TYPE_TASK_STORAGE);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__type(key, int);
	__type(value, struct helper_calls);
} helper_calls SEC(".maps");

/* For spine.ko; an entry ends with its program. */
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, SLOTS);
	__type(key, __u64);
	__type(value, struct osnc_access_helpers);
} helpers SEC(".maps");

static __always_inline struct helper_calls *helper_calls_get(__u64 flags)
{
	return bpf_task_storage_get(&helper_calls, bpf_get_current_task_btf(), NULL, flags);
}

static __always_inline __u64 program_text(const struct bpf_prog *program)
{
	return (__u64)BPF_CORE_READ(program, aux, prog) + bpf_core_field_offset(struct bpf_prog, insnsi);
}

/* Global, so that it is verified only once. A helper that is newer than the list gets number 0. */
__noinline int helper_calls_add(__u32 immediate)
{
	struct helper_calls *calls = helper_calls_get(0);
	__u64 number = immediate < OSNC_HELPER_COUNT ? immediate : 0;

	barrier_var(number);
	number %= OSNC_HELPER_SLOTS;
	if (!calls || immediate > HELPER_POISON || calls->set.is_called[number])
		return 0;
	calls->set.is_called[number] = true;
	calls->number[calls->count++ % OSNC_HELPER_SLOTS] = number;
	return 0;
}

struct helper_scan {
	__u64 text;
	__u32 left; /* instructions */
};

static long helper_scan_step(__u32 round, struct helper_scan *scan)
{
	struct bpf_insn insn[AT_ONCE] = { 0 };
	const __u32 n = scan->left < AT_ONCE ? scan->left : AT_ONCE;

	if (!n || bpf_probe_read_kernel(insn, n * sizeof(insn[0]), (const void *)scan->text))
		return 1;
#pragma unroll
	for (__u32 at = 0; at < AT_ONCE; at++)
		if (insn[at].code == (BPF_JMP | BPF_CALL) && !insn[at].src_reg)
			helper_calls_add(insn[at].imm);
	scan->text += n * sizeof(insn[0]);
	scan->left -= n;
	return 0;
}

/* Lists the helpers of a program that the verifier has not changed yet. */
static __always_inline void helper_calls_scan(const struct bpf_prog *program)
{
	struct helper_calls *calls = helper_calls_get(BPF_LOCAL_STORAGE_GET_F_CREATE);
	struct helper_scan scan = { program_text(program), BPF_CORE_READ(program, len) };
	const __u64 aux = (__u64)BPF_CORE_READ(program, aux);

	if (!calls)
		return;
	__builtin_memset(calls, 0, offsetof(struct helper_calls, number));
	loop_with_state(TEXT_MOST, helper_scan_step, &scan);
	if (scan.left)
		return;
	if (BPF_CORE_READ(program, type) == BPF_PROG_TYPE_XDP &&
	    bpf_map_update_elem(&helpers, &aux, &calls->set, BPF_ANY))
		return;
	calls->program = aux;
}

static __always_inline __u32 function_sid(const struct osnc_access_subject *subject, const char *name)
{
	const __u32 *sid;

	if (subject_is_on_trial(subject))
		return trial_target(name, OSNC_ACCESS_FUNCTION);
	sid = bpf_map_lookup_elem(&functions, name);
	return sid ? *sid : OSNC_SID_FUNCTION;
}

/* The audit word of the current task's vector, with the bit of use-function set if that would not be refused. */
__noinline __u32 function_marks(__u32 target)
{
	const struct osnc_access_subject *subject = subject_get();
	const struct osnc_access_state *s = get_state();
	const struct osnc_access_vector *vector;
	__u32 index, marks = 0;

	if (!s || !subject || subject->sid >= s->sids || target >= s->sids)
		return 0;
	index = (s->copy * s->sids + subject->sid) * s->sids + target;
	vector = bpf_map_lookup_elem(&vectors, &index);
	if (vector)
		marks = vector->audit | (vector->allow & 1u << OSNC_OP_USE_FUNCTION);
	if (s->permissive)
		marks |= 1u << OSNC_OP_USE_FUNCTION;
	if (target == OSNC_SID_FUNCTION)
		marks |= OSNC_FUNCTION_ORDINARY | OSNC_FUNCTION_UNLISTED;
	return marks;
}

static __always_inline bool helper_is_unlisted(__u32 number, __u32 sid)
{
	const __u32 marks = function_marks(sid);

	/* These have no other symbol. Newer kernels inline them, and an allow list must not lose its effect by that. */
	if (number == BPF_FUNC_get_current_task || number == BPF_FUNC_get_current_task_btf)
		return false;
	return marks & OSNC_FUNCTION_UNLISTED && !(marks & 1u << OSNC_OP_USE_FUNCTION);
}

/* Decides the load's helper at @index: in the first pass unless it is unlisted, in the second only if it is. */
__noinline __u32 helper_decide(__u32 index, __u32 is_second_pass)
{
	const struct osnc_access_subject *subject = subject_get();
	const struct osnc_access_state *s = get_state();
	struct helper_calls *calls = helper_calls_get(0);
	bool is_unlisted;
	__u64 number;
	__u32 sid;

	if (!s || !calls)
		return OSNC_ACCESS_REFUSED;
	number = calls->number[index % OSNC_HELPER_SLOTS];
	barrier_var(number);
	if (number >= OSNC_HELPER_COUNT)
		return OSNC_ACCESS_REFUSED;
	sid = function_sid(subject, helper_names[number]);
	is_unlisted = helper_is_unlisted(number, sid);
	calls->has_unlisted |= is_unlisted;
	if (is_unlisted != (bool)is_second_pass)
		return OSNC_ACCESS_ALLOWED;
	calls->decided[sid % DECIDED_SLOTS] = sid;
	return decide_function(s, subject, sid, OSNC_OP_USE_FUNCTION, helper_names[number]);
}

/* Decides the symbol that one of the load's helpers was resolved to. May return VERDICT_UNLISTED. */
static __always_inline __u32 helper_symbol_decide(const struct osnc_access_state *s, const char *symbol)
{
	const struct osnc_access_subject *subject = subject_get();
	const struct helper_calls *calls = helper_calls_get(0);
	const __u32 sid = function_sid(subject, symbol);
	const __u32 marks = function_marks(sid);

	if (!calls)
		return OSNC_ACCESS_REFUSED;
	if (marks & OSNC_FUNCTION_ORDINARY && !calls->has_unlisted)
		return OSNC_ACCESS_ALLOWED;
	if (marks & OSNC_FUNCTION_ORDINARY && !(marks & 1u << OSNC_OP_USE_FUNCTION))
		return VERDICT_UNLISTED;
	if (calls->decided[sid % DECIDED_SLOTS] == sid)
		return OSNC_ACCESS_ALLOWED;
	return decide_function(s, subject, sid, OSNC_OP_USE_FUNCTION, symbol);
}

#endif
