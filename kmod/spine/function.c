// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/function.h"

#include <linux/filter.h>
#include <linux/kallsyms.h>

#include "kmod/spine/access.h"
#include "kmod/spine/label.h"
#include "kmod/spine/policy.h"

/* Immediates of calls that were asked about; the contract lets in fewer different ones. */
struct asked {
	s32 target[64];
	u32 count;
};

static bool is_new(struct asked *asked, s32 target)
{
	u32 i;

	for (i = 0; i < asked->count; i++)
		if (asked->target[i] == target)
			return false;
	if (asked->count < ARRAY_SIZE(asked->target))
		asked->target[asked->count++] = target;
	return true;
}

static const char *symbol_to_helper(const char *symbol)
{
	static const struct {
		const char *symbol, *helper;
	} aliases[] = {
#define X(symbol, helper) { #symbol, #helper },
		OSNC_HELPER_SYMBOLS(X)
#undef X
	};
	u32 i;

	for (i = 0; i < ARRAY_SIZE(aliases); i++)
		if (!strcmp(aliases[i].symbol, symbol))
			return aliases[i].helper;
	return NULL;
}

/* Decides a call by both of its names, as the LSM programs do; see OSNC_FUNCTION_ORDINARY. */
static bool helper_is_allowed(u32 source, u32 helper_sid, const char *helper, u32 symbol_sid, const char *symbol)
{
	const u32 helper_marks = spine_access_function_marks(source, helper_sid);
	const bool is_unlisted = helper_marks & OSNC_FUNCTION_UNLISTED && !(helper_marks & 1u << OSNC_OP_USE_FUNCTION);

	if (spine_access_function_marks(source, symbol_sid) & OSNC_FUNCTION_ORDINARY)
		return spine_access_function(source, helper_sid, helper);
	if (!is_unlisted && !spine_access_function(source, helper_sid, helper))
		return false;
	return spine_access_function(source, symbol_sid, symbol);
}

static int check_symbol(const struct spine_extension *extension, const char *symbol, struct netlink_ext_ack *extack)
{
	const char *helper = symbol_to_helper(symbol);
	u32 sid, helper_sid;
	bool allowed;
	int ret;

	ret = spine_label_function(symbol, &sid, extack);
	if (!ret && helper)
		ret = spine_label_function(helper, &helper_sid, extack);
	if (ret)
		return ret;
	if (helper)
		allowed = helper_is_allowed(extension->sid, helper_sid, helper, sid, symbol);
	else
		allowed = spine_access_function(extension->sid, sid, symbol);
	if (allowed)
		return 0;
	spine_policy_refused++;
	NL_SET_ERR_MSG(extack, "the access policy forbids a function that the extension calls");
	return -EACCES;
}

static int check_call(const struct spine_extension *extension, s32 target, struct netlink_ext_ack *extack)
{
	char symbol[KSYM_SYMBOL_LEN];

	sprint_symbol_no_offset(symbol, (unsigned long)__bpf_call_base + (long)target);
	return check_symbol(extension, symbol, extack);
}

int spine_function_check(const struct spine_extension *extension, struct netlink_ext_ack *extack)
{
	struct asked asked = { .count = 0 };
	int ret = 0;
	u32 i, at;

	if (!READ_ONCE(spine_matrix.copy))
		return 0;
	for (i = 0; i < extension->handlers && !ret; i++) {
		const struct bpf_prog *prog = extension->handler[i].prog;

		for (at = 0; at < prog->len && !ret; at++) {
			const struct bpf_insn *insn = &prog->insnsi[at];

			if (insn->code == (BPF_JMP | BPF_CALL) && insn->src_reg != BPF_PSEUDO_CALL &&
			    is_new(&asked, insn->imm))
				ret = check_call(extension, insn->imm, extack);
			else if (insn->code == (BPF_JMP | BPF_TAIL_CALL))
				ret = check_symbol(extension, "bpf_tail_call", extack);
		}
	}
	return ret;
}
