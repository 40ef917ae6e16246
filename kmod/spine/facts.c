// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/facts.h"

#include <linux/module.h>
#include <net/netns/bpf.h>

#include "kmod/compat/kfunc.h"
#include "kmod/include/uapi/linux/osnc_spine.h"
#include "kmod/spine/inspect.h"

/*
 * The verifier compares the type of spine_facts()'s argument with the kernel's struct bpf_prog by BTF id. For Linux 7,
 * Debian 13's pahole fails to deduplicate that struct and gives the module copies of it. So this file sees only its
 * forward declaration (no <linux/bpf.h>), and names a small kernel struct that points to it: matching that one resolves
 * the declaration to the kernel's type. Kbuild links this file first, ahead of any copy that would match instead.
 */
static struct netns_bpf *const spine_facts_btf_anchor __used;

__bpf_kfunc_start_defs();

int spine_facts(struct bpf_prog *prog,
		struct spine_finding *finding); /* only BPF programs call it; sparse wants it declared all the same */

/*
 * What the contract of extensions says of a program of any type that has just been loaded: refusal, place and cost. 0 or -ENOMEM. The caller is an access
 * policy at the hook bpf_prog.
 */
__bpf_kfunc int spine_facts(struct bpf_prog *prog, struct spine_finding *finding)
{
	return spine_inspect_program(prog, OSNC_SPINE_COST_MAX, finding);
}

__bpf_kfunc_end_defs();

BTF_KFUNCS_START(lsm_kfuncs)
BTF_ID_FLAGS(func, spine_facts, KF_SLEEPABLE)
BTF_KFUNCS_END(lsm_kfuncs)

static const struct btf_kfunc_id_set lsm_set = {
	.owner = THIS_MODULE,
	.set = &lsm_kfuncs,
};

int spine_facts_register(void)
{
	return register_btf_kfunc_id_set(BPF_PROG_TYPE_LSM, &lsm_set);
}
