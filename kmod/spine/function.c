// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/function.h"

#include <linux/filter.h>
#include <linux/kallsyms.h>
#include <linux/string.h>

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

/* ---- the helpers that the LSM programs have listed ------------------------------------------------------------- */

static const char *const helper_names[OSNC_HELPER_COUNT] = { OSNC_HELPER_NAMES() };

static DEFINE_MUTEX(helpers_lock);
static struct bpf_map *helpers_map;

int spine_function_set_helpers(struct bpf_map *map)
{
	if (map && (map->map_type != BPF_MAP_TYPE_HASH || map->key_size != sizeof(u64) ||
		    map->value_size != sizeof(struct osnc_access_helpers)))
		return -EINVAL;
	if (map)
		bpf_map_inc(map);
	mutex_lock(&helpers_lock);
	swap(map, helpers_map);
	mutex_unlock(&helpers_lock);
	if (map)
		bpf_map_put(map);
	return 0;
}

/* Sets no bit for a program that was loaded before the first policy. */
static void helpers_read(const struct bpf_prog *prog, unsigned long *called)
{
	const struct osnc_access_helpers *helpers = NULL;
	u64 key = (unsigned long)prog->aux;
	u32 number;

	mutex_lock(&helpers_lock);
	rcu_read_lock();
	if (helpers_map)
		helpers = helpers_map->ops->map_lookup_elem(helpers_map, &key);
	for (number = 0; helpers && number < OSNC_HELPER_COUNT; number++)
		if (helpers->is_called[number])
			__set_bit(number, called);
	rcu_read_unlock();
	mutex_unlock(&helpers_lock);
}

/* ---- decisions ------------------------------------------------------------------------------------------------- */

struct check {
	u32 source;
	const char *forbidden; /* in the self-test, the one name that is refused; else NULL */
	struct asked asked;
	DECLARE_BITMAP(called, OSNC_HELPER_COUNT);
	DECLARE_BITMAP(decided, OSNC_HELPER_COUNT); /* together with a symbol */
	struct netlink_ext_ack *extack;
};

static int check_refuse(const struct check *check)
{
	spine_policy_refused++;
	NL_SET_ERR_MSG(check->extack, "the access policy forbids a function that the extension calls");
	return -EACCES;
}

static bool helper_is_unlisted(u32 source, u32 sid)
{
	const u32 marks = spine_access_function_marks(source, sid);

	return marks & OSNC_FUNCTION_UNLISTED && !(marks & 1u << OSNC_OP_USE_FUNCTION);
}

/* Decides a call by both of its names, as the LSM programs do; see OSNC_FUNCTION_ORDINARY. */
static bool helper_is_allowed(u32 source, u32 helper_sid, const char *helper, u32 symbol_sid, const char *symbol)
{
	if (spine_access_function_marks(source, symbol_sid) & OSNC_FUNCTION_ORDINARY)
		return spine_access_function(source, helper_sid, helper);
	if (!helper_is_unlisted(source, helper_sid) && !spine_access_function(source, helper_sid, helper))
		return false;
	return spine_access_function(source, symbol_sid, symbol);
}

static int check_symbol(struct check *check, const char *symbol)
{
	const char *helper = symbol_to_helper(symbol);
	const int number = match_string(helper_names, OSNC_HELPER_COUNT, helper ?: symbol);
	u32 sid, helper_sid;
	bool allowed;
	int ret;

	if (check->forbidden)
		return strcmp(symbol, check->forbidden) ? 0 : -EACCES;
	if (number >= 0)
		__set_bit(number, check->decided);
	ret = spine_label_function(symbol, &sid, check->extack);
	if (!ret && helper)
		ret = spine_label_function(helper, &helper_sid, check->extack);
	if (ret)
		return ret;
	if (helper)
		allowed = helper_is_allowed(check->source, helper_sid, helper, sid, symbol);
	else
		allowed = spine_access_function(check->source, sid, symbol);
	return allowed ? 0 : check_refuse(check);
}

static int check_call(struct check *check, s32 target)
{
	char symbol[KSYM_SYMBOL_LEN];

	sprint_symbol_no_offset(symbol, (unsigned long)__bpf_call_base + (long)target);
	return check_symbol(check, symbol);
}

static int check_program(struct check *check, const struct bpf_prog *prog)
{
	int ret = 0;
	u32 at;

	helpers_read(prog, check->called);
	for (at = 0; at < prog->len && !ret; at++) {
		const struct bpf_insn *insn = &prog->insnsi[at];

		if (insn->code == (BPF_JMP | BPF_CALL) && insn->src_reg != BPF_PSEUDO_CALL &&
		    is_new(&check->asked, insn->imm))
			ret = check_call(check, insn->imm);
		else if (insn->code == (BPF_JMP | BPF_TAIL_CALL))
			ret = check_symbol(check, "bpf_tail_call");
	}
	return ret;
}

static int check_helper(const struct check *check, u32 number)
{
	const bool needs_listing = number == BPF_FUNC_get_current_task || number == BPF_FUNC_get_current_task_btf;
	const char *helper = helper_names[number];
	u32 sid;
	int ret;

	if (check->forbidden)
		return strcmp(helper, check->forbidden) ? 0 : -EACCES;
	ret = spine_label_function(helper, &sid, check->extack);
	if (ret)
		return ret;
	if (!needs_listing && helper_is_unlisted(check->source, sid))
		return 0;
	return spine_access_function(check->source, sid, helper) ? 0 : check_refuse(check);
}

/* The helpers that no symbol stood for: the verifier has inlined, removed or renamed their calls. */
static int check_remaining_helpers(const struct check *check)
{
	int ret = 0;
	u32 number;

	for (number = 0; number < OSNC_HELPER_COUNT && !ret; number++)
		if (test_bit(number, check->called) && !test_bit(number, check->decided))
			ret = check_helper(check, number);
	return ret;
}

int spine_function_check(const struct spine_extension *extension, struct netlink_ext_ack *extack)
{
	struct check check = { .source = extension->sid, .extack = extack };
	int ret = 0;
	u32 i;

	if (!READ_ONCE(spine_matrix.copy))
		return 0;
	for (i = 0; i < extension->handlers && !ret; i++)
		ret = check_program(&check, extension->handler[i].prog);
	return ret ?: check_remaining_helpers(&check);
}

int spine_function_try(const struct bpf_prog *prog, const char *forbidden)
{
	struct check check = { .forbidden = forbidden };
	const int ret = check_program(&check, prog);

	return ret ?: check_remaining_helpers(&check);
}
