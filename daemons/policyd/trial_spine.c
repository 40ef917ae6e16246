// SPDX-License-Identifier: GPL-2.0-or-later
/* The self-test of spine.ko, which needs no device and changes none. */
#include <bpf/bpf.h>
#include <errno.h>

#include "daemons/policyd/trial.h"
#include "tools/lib/keel/cleanup.h"

static const struct kind {
	const char *word;
	struct spine_trial allowed, forbidden;
} kinds[] = {
	{ "extension", { .sid = OSNC_SID_MANAGER }, { .sid = OSNC_SID_UNLABELLED } },
	{ "extension-symbol", { .name = "bpf_ktime_get_ns" }, { .name = "bpf_user_rnd_u32" } },
	{ "extension-helper", { .name = "bpf_ktime_get_ns" }, { .name = "bpf_jiffies64" } },
};

/* The verifier renames the first call and inlines the second. */
static int program_load(void)
{
	static const struct bpf_insn text[] = {
		{ .code = BPF_JMP | BPF_CALL, .imm = BPF_FUNC_get_prandom_u32 },
		{ .code = BPF_JMP | BPF_CALL, .imm = BPF_FUNC_jiffies64 },
		{ .code = BPF_ALU64 | BPF_MOV | BPF_K, .dst_reg = BPF_REG_0 },
		{ .code = BPF_JMP | BPF_EXIT },
	};

	return bpf_prog_load(BPF_PROG_TYPE_XDP, "selftest", "GPL", text, KEEL_COUNT(text), NULL);
}

static int attempt(const struct spine *spine, struct spine_trial trial, int program)
{
	int ret;

	trial.program = program;
	ret = spine_try(spine, &trial);
	return ret == -EACCES ? -EPERM : ret;
}

void trial_spine_run(const struct spine *spine, json_t *results)
{
	KEEL_AUTO_CLOSE int program = -1;

	for (unsigned i = 0; i < KEEL_COUNT(kinds); i++)
		json_object_del(results, kinds[i].word);
	if (!spine_instance(spine))
		return;
	program = program_load();
	for (unsigned i = 0; i < KEEL_COUNT(kinds); i++) {
		struct trial_outcome outcome = { .setup = program < 0 ? program : 0 };

		outcome.allowed = attempt(spine, kinds[i].allowed, program);
		/* The module has just been unloaded. */
		if (outcome.allowed == -ENOENT)
			return;
		outcome.forbidden = attempt(spine, kinds[i].forbidden, program);
		json_object_set_new(results, kinds[i].word, trial_outcome_describe(&outcome));
	}
}
