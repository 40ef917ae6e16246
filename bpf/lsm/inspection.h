/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What a program that was just loaded has: functions of the kernel that it calls, callbacks, maps, and what it runs at. All of it is the loader's to ask for.
 */
#ifndef OSNC_LSM_INSPECTION_H
#define OSNC_LSM_INSPECTION_H

#include "bpf/lsm/function.h"

#define CALL 0x85
#define TAIL_CALL 0xf5 /* in translated texts only */
#define WIDE 0x18
#define OF_PROGRAM 1  /* source register of a call: BPF_PSEUDO_CALL */
#define TO_FUNCTION 4 /* of a wide load: BPF_PSEUDO_FUNC */

/*
 * The text as the verifier left it, and the processor will run it: what its author said of it does not count.
 */
struct inspection {
	__u64 text;    /* the next instruction */
	__u64 maps;    /* the next one's address */
	__u32 left;    /* instructions */
	__u32 type;    /* the SID of the program's */
	__u32 verdict; /* OSNC_ACCESS_ALLOWED, or why the program is refused */
	__s32 judged;  /* the last function that was called: mostly it is called again */
};

static void judge(struct inspection *i, const struct osnc_access_state *s, __u32 target, __u32 operation,
		  const char *function)
{
	const __u32 verdict = decide_function(s, subject_get(), target, operation, function);

	if (verdict == OSNC_ACCESS_REFUSED || verdict == OSNC_ACCESS_PENDING)
		i->verdict = verdict;
}

static void judge_function(struct inspection *i, const struct osnc_access_state *s, const char *name, __u32 operation)
{
	judge(i, s, function_sid(subject_get(), name), operation, name);
}

/* The name that a policy has for what is called: that of its symbol. false: it has none. */
static bool name_callee(__s32 offset, char name[OSNC_ACCESS_FUNCTION])
{
	static const char format[] = "%ps";
	__u64 address = call_base + (__s64)offset;
	const long size = bpf_snprintf(name, OSNC_ACCESS_FUNCTION, format, &address, sizeof(address));

	/* one that is cut off could be another's */
	if (size > OSNC_ACCESS_FUNCTION)
		name[0] = '?';
	return size > 1;
}

/*
 * The verdict on one instruction that needs something, by its code, source register and immediate; type: the SID of the program's. Not static: so the verifier looks at it once, and not for
 * each of the instructions that are read together.
 */
__noinline __u32 judge_need(__u32 code, __u32 source, __s32 immediate, __u32 type)
{
	struct inspection i = { .verdict = OSNC_ACCESS_ALLOWED };
	const struct osnc_access_state *s = get_state();
	char name[OSNC_ACCESS_FUNCTION] = ""; /* nothing may be left behind a shorter one */

	if (!s)
		return OSNC_ACCESS_ALLOWED;
	if (code == TAIL_CALL)
		__builtin_memcpy(name, "bpf_tail_call", sizeof("bpf_tail_call"));
	if (code == CALL && !name_callee(immediate, name))
		return OSNC_ACCESS_REFUSED;
	if (code == WIDE)
		judge(&i, s, type, OSNC_OP_CALLBACK, NULL);
	else if (source == BPF_PSEUDO_KFUNC_CALL)
		judge_function(&i, s, name, OSNC_OP_USE_FUNCTION);
	else
		return helper_symbol_decide(s, name);
	return i.verdict;
}

static bool is_need(const struct bpf_insn *insn)
{
	return (insn->code == CALL && insn->src_reg != OF_PROGRAM) || insn->code == TAIL_CALL ||
	       (insn->code == WIDE && insn->src_reg == TO_FUNCTION);
}

static long read_text(__u32 round, struct inspection *i)
{
	struct bpf_insn insn[AT_ONCE] = { 0 };
	__u32 n = i->left < AT_ONCE ? i->left : AT_ONCE, verdict;

	if (!n)
		return 1;
	/* what cannot be read is not known to be good */
	if (bpf_probe_read_kernel(insn, n * sizeof(insn[0]), (const void *)i->text)) {
		i->verdict = OSNC_ACCESS_REFUSED;
		return 1;
	}
#pragma unroll
	for (__u32 at = 0; at < AT_ONCE; at++) {
		if (!is_need(&insn[at]) || (insn[at].code == CALL && insn[at].imm == i->judged))
			continue;
		if (insn[at].code == CALL)
			i->judged = insn[at].imm;
		verdict = judge_need(insn[at].code, insn[at].src_reg, insn[at].imm, i->type);
		if (verdict_refuses(verdict) || verdict == VERDICT_UNLISTED) {
			i->verdict = verdict;
			return 1;
		}
	}
	i->text += n * sizeof(insn[0]);
	i->left -= n;
	return 0;
}

static long helper_visit(__u32 index, struct inspection *i)
{
	const __u32 verdict = helper_decide(index, false);

	if (!verdict_refuses(verdict))
		return 0;
	i->verdict = verdict;
	return 1;
}

static long helper_visit_unlisted(__u32 index, const struct inspection *unused)
{
	helper_decide(index, true);
	return 0;
}

static long read_map(__u32 round, struct inspection *i)
{
	const struct osnc_access_state *s = get_state();
	const struct osnc_access_subject *subject = subject_get();
	const struct bpf_map *map = NULL;
	__u32 maker;

	if (!s || bpf_probe_read_kernel(&map, sizeof(map), (const void *)i->maps)) {
		i->verdict = OSNC_ACCESS_REFUSED;
		return 1;
	}
	judge(i, s, numbered(OSNC_SID_MAP, MAP_KINDS, BPF_CORE_READ(map, map_type)), OSNC_OP_USE_MAP, NULL);
	/* its descriptor may have been inherited: nobody was asked then */
	maker = maker_of(subject, (__u64)map);
	if (subject && maker != subject->sid)
		judge(i, s, maker, OSNC_OP_WRITE_MAP, NULL);
	if (maker == OSNC_SID_MANAGER)
		judge(i, s, maker, OSNC_OP_CONTROL, NULL);
	i->maps += sizeof(map);
	return i->verdict != OSNC_ACCESS_ALLOWED;
}

/* Functions of the kernel, or another program, that it runs at or replaces. */
static void read_target(struct inspection *i, const struct osnc_access_state *s, const struct bpf_prog_aux *aux)
{
	const struct osnc_access_subject *subject = subject_get();
	const struct bpf_prog *other = BPF_CORE_READ(aux, dst_prog);
	char name[OSNC_ACCESS_FUNCTION] = "";

	if (other) {
		const __u32 maker = maker_of(subject, (__u64)BPF_CORE_READ(other, aux));

		if (subject && maker != subject->sid)
			judge(i, s, maker, OSNC_OP_USE_PROGRAM, NULL);
	} else if (BPF_CORE_READ(aux, attach_btf_id)) {
		if (bpf_probe_read_kernel_str(name, sizeof(name), BPF_CORE_READ(aux, attach_func_name)) == sizeof(name))
			name[0] = '?';
		judge_function(i, s, name, OSNC_OP_HOOK);
	}
}

static __u32 inspect(const struct osnc_access_state *s, const struct bpf_prog *program)
{
	const struct bpf_prog_aux *aux = BPF_CORE_READ(program, aux);
	struct helper_calls *calls = helper_calls_get(0);
	struct inspection i = {
		.text = program_text(program),
		.maps = (__u64)BPF_CORE_READ(aux, used_maps),
		.left = BPF_CORE_READ(program, len),
		.type = numbered(OSNC_SID_PROGRAM, KINDS, BPF_CORE_READ(program, type)),
		.verdict = OSNC_ACCESS_ALLOWED,
	};

	/* The load began before these programs were attached, or the kernel skipped the scan; libbpf tries again. */
	if (!calls || calls->program != (__u64)aux) {
		count(OSNC_ACCESS_COUNT_PENDING);
		return s->permissive ? OSNC_ACCESS_PERMITTED : OSNC_ACCESS_PENDING;
	}
	loop_with_state(calls->count, helper_visit, &i);
	if (i.verdict == OSNC_ACCESS_ALLOWED)
		loop_with_state(TEXT_MOST, read_text, &i);
	/* The symbol may belong to an allowed helper, so the records name the helpers that lack a permission. */
	if (i.verdict == VERDICT_UNLISTED) {
		loop_with_context(calls->count, helper_visit_unlisted, &i);
		return OSNC_ACCESS_REFUSED;
	}
	if (i.left && i.verdict == OSNC_ACCESS_ALLOWED)
		return OSNC_ACCESS_REFUSED;
	if (i.verdict == OSNC_ACCESS_ALLOWED)
		loop_with_state(BPF_CORE_READ(aux, used_map_cnt), read_map, &i);
	if (i.verdict == OSNC_ACCESS_ALLOWED)
		read_target(&i, s, aux);
	return i.verdict;
}

#endif
