// SPDX-License-Identifier: GPL-2.0-or-later
/* The self-test's program with a callback, which the verifier accepts only with BTF for each function. */
#include <bpf/bpf.h>
#include <bpf/btf.h>
#include <errno.h>

#include "daemons/policyd/trial.h"
#include "tools/lib/keel/cleanup.h"

#define ADDRESS_AT 1  /* the instruction that takes the callback's address */
#define CALLBACK_AT 8 /* the callback's first instruction */

static int text_load(int btf, int function_type)
{
	static const struct bpf_insn text[] = {
		{ .code = BPF_ALU64 | BPF_MOV | BPF_K, .dst_reg = BPF_REG_1, .imm = 1 },
		[ADDRESS_AT] = { .code = BPF_LD | BPF_IMM | BPF_DW,
				 .dst_reg = BPF_REG_2,
				 .src_reg = BPF_PSEUDO_FUNC,
				 .imm = CALLBACK_AT - ADDRESS_AT - 1 },
		{ 0 },
		{ .code = BPF_ALU64 | BPF_MOV | BPF_K, .dst_reg = BPF_REG_3 },
		{ .code = BPF_ALU64 | BPF_MOV | BPF_K, .dst_reg = BPF_REG_4 },
		{ .code = BPF_JMP | BPF_CALL, .imm = BPF_FUNC_loop },
		{ .code = BPF_ALU64 | BPF_MOV | BPF_K, .dst_reg = BPF_REG_0 },
		{ .code = BPF_JMP | BPF_EXIT },
		[CALLBACK_AT] = { .code = BPF_ALU64 | BPF_MOV | BPF_K, .dst_reg = BPF_REG_0 },
		{ .code = BPF_JMP | BPF_EXIT },
	};
	const struct bpf_func_info functions[] = { { 0, (uint32_t)function_type },
						   { CALLBACK_AT, (uint32_t)function_type } };
	LIBBPF_OPTS(bpf_prog_load_opts, options, .prog_btf_fd = (uint32_t)btf, .func_info = functions,
		    .func_info_cnt = KEEL_COUNT(functions), .func_info_rec_size = sizeof(*functions));

	return bpf_prog_load(BPF_PROG_TYPE_XDP, "selftest", "GPL", text, KEEL_COUNT(text), &options);
}

int trial_callback_load(void)
{
	struct btf *btf = btf__new_empty();
	int type, ret;

	if (!btf)
		return -errno;
	type = btf__add_int(btf, "int", sizeof(int), BTF_INT_SIGNED);
	if (type > 0)
		type = btf__add_func_proto(btf, type);
	if (type > 0)
		type = btf__add_func(btf, "selftest", BTF_FUNC_STATIC, type);
	ret = type < 0 ? type : btf__load_into_kernel(btf);
	if (!ret)
		ret = text_load(btf__fd(btf), type);
	btf__free(btf);
	return ret;
}
