// SPDX-License-Identifier: GPL-2.0-only
/* The kernel exports no way from a program to those that replace its functions, so their cost cannot be added. */
#include "kmod/spine/freplace.h"

#include <linux/filter.h>

#ifdef OSNC_HAVE_FREPLACE_LINK_CNT
static bool spine_prog_is_replaced(const struct bpf_prog *prog)
{
	return READ_ONCE(prog->aux->freplace_link_cnt);
}
#else
#ifdef CONFIG_X86_64
#include <asm/ibt.h>
#include <asm/text-patching.h>

/* The JIT starts each function with a NOP, which freplace patches into a jump. */
static bool spine_function_is_replaced(const struct bpf_prog *function)
{
	return READ_ONCE(((const u8 *)function->bpf_func)[ENDBR_INSN_SIZE]) == JMP32_INSN_OPCODE;
}
#else
static bool spine_function_is_replaced(const struct bpf_prog *function)
{
	return false;
}
#endif

static bool spine_prog_is_replaced(const struct bpf_prog *prog)
{
	u32 i;

#ifdef OSNC_HAVE_IS_EXTENDED
	/* The kernel clears this when any one of several replacements is detached. */
	if (READ_ONCE(prog->aux->is_extended))
		return true;
#endif
	for (i = 0; i < prog->aux->func_cnt; i++)
		if (spine_function_is_replaced(prog->aux->func[i]))
			return true;
	return spine_function_is_replaced(prog);
}
#endif

bool spine_freplace_detect(const struct bpf_prog *prog)
{
	/* libxdp's dispatcher exists to be patched, also while it has no member */
	return spine_prog_is_replaced(prog) || !strcmp(prog->aux->name, "xdp_dispatcher");
}

/* The kernel attaches no freplace program to a member of a program array, and uses the count for nothing else. */
static void spine_prog_add_membership(struct bpf_prog *prog, int change)
{
#ifdef OSNC_HAVE_PROG_ARRAY_MEMBER_CNT
	mutex_lock(&prog->aux->ext_mutex);
	prog->aux->prog_array_member_cnt += change;
	mutex_unlock(&prog->aux->ext_mutex);
#endif
}

void spine_freplace_forbid(struct bpf_prog *prog)
{
	spine_prog_add_membership(prog, 1);
}

void spine_freplace_allow(struct bpf_prog *prog)
{
	spine_prog_add_membership(prog, -1);
}

void spine_freplace_report_gaps(void)
{
#ifndef OSNC_HAVE_PROG_ARRAY_MEMBER_CNT
	pr_warn("spine: on this kernel an freplace program can take a handler out of the contract; update the kernel\n");
#elif !defined(OSNC_HAVE_FREPLACE_LINK_CNT) && !defined(CONFIG_X86_64)
	pr_warn("spine: on this kernel a handler's freplace program can go unnoticed; update the kernel\n");
#endif
}
