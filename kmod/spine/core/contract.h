/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The contract of an extension, read off the translated text of its program: what the kernel's verifier has accepted and rewritten, and the processor
 * will run. The verifier knows what is safe; this knows what is bounded and stays within the extension. verified_insns bounds nothing: a function that is
 * verified once may be called a hundred times.
 *
 * Pure: the text, the calls it may make and the maps it uses come in as data. Work is linear in the text's length.
 */
#ifndef OSNC_SPINE_CORE_CONTRACT_H
#define OSNC_SPINE_CORE_CONTRACT_H

#include <linux/bpf.h>
#include <linux/types.h>

#include "kmod/spine/core/finding.h"
#include "kmod/spine/core/refusal.h"

#define SPINE_TEXT_MAX 65536   /* instructions of one program, functions included */
#define SPINE_FUNCTIONS_MAX 64 /* of one program */

/* What a call instruction may lead to. A table of these is sorted by kfunc, then by target, without doubles. */
struct spine_callee {
	__s32 target; /* the immediate of the translated call */
	__u8 kfunc;   /* 0: a helper, 1: a kernel function */
	__u8 refusal; /* enum spine_refusal; SPINE_REFUSAL_NONE: it may be called */
	__u32 weight; /* in instructions */
	__u8 work;    /* enum spine_work, for who makes the table; the scan goes by the weight */
};

struct spine_text {
	const struct bpf_insn *insn;
	__u32 count;
	const __u32 *start; /* first instruction of each function, rising from 0; a function ends where the next begins */
	__u32 functions;    /* at least 1; the first one is the program */
	const struct spine_callee *callee;
	__u32 callees;
	__u32 most; /* the cost that the longest path may have, in weighted instructions */
};

/*
 * Reads @text. @scratch is the caller's memory for twice @text->count numbers. Returns 1 if the contract holds, else 0; @finding says why
 * and where, and has the cost of the longest path.
 */
int spine_contract_scan(const struct spine_text *text, __u32 *scratch, struct spine_finding *finding);

/* The cost of an atomic operation, which other processors may hold up. */
#define SPINE_WEIGHT_ATOMIC 8

/* SPINE_REFUSAL_NONE if an extension may use maps of @type (enum bpf_map_type) that were made with @flags (BPF_F_*), else why not. */
enum spine_refusal spine_contract_map(__u32 type, __u32 flags);

/* The word and the sentence of a refusal; NULL beyond the list. */
const char *spine_refusal_word(__u32 refusal);
const char *spine_refusal_text(__u32 refusal);

#endif
