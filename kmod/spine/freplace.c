// SPDX-License-Identifier: GPL-2.0-only
/* The kernel exports no way from a program to those that replace its functions, so their cost cannot be added. */
#include "kmod/spine/freplace.h"

#include <linux/filter.h>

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

bool spine_freplace_detect(const struct bpf_prog *prog)
{
	u32 i;

	for (i = 0; i < prog->aux->func_cnt; i++)
		if (spine_function_is_replaced(prog->aux->func[i]))
			return true;
	/* libxdp's dispatcher exists to be patched, and is recognised on every architecture */
	return spine_function_is_replaced(prog) || !strcmp(prog->aux->name, "xdp_dispatcher");
}
