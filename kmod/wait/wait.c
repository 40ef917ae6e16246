// SPDX-License-Identifier: GPL-2.0-only
/*
 * osnc_wait.ko: lets LSM programs that may sleep do so for a moment. The kernel offers them nothing, and the policy daemon has to be given time to say who somebody is
 * (bpf/lsm/stranger.h). A module of its own, as it stays for as long as a pinned program calls it.
 */
#include <linux/delay.h>
#include <linux/module.h>
#include <linux/sched/signal.h>

#include "kmod/compat/kfunc.h"

#define LONGEST 20000 /* microseconds; who calls is a reader of RCU tasks, for which others may wait */

__bpf_kfunc_start_defs();

int osnc_wait(__u32 microseconds); /* only BPF programs call it; sparse wants it declared all the same */

/* Sleeps about as long. 1: the process is being killed, and there is nothing to wait for. */
__bpf_kfunc int osnc_wait(__u32 microseconds)
{
	microseconds = clamp(microseconds, 10u, (__u32)LONGEST);
	usleep_range(microseconds, microseconds + microseconds / 4);
	return fatal_signal_pending(current);
}

__bpf_kfunc_end_defs();

BTF_KFUNCS_START(wait_kfuncs)
BTF_ID_FLAGS(func, osnc_wait, KF_SLEEPABLE)
BTF_KFUNCS_END(wait_kfuncs)

static const struct btf_kfunc_id_set wait_set = {
	.owner = THIS_MODULE,
	.set = &wait_kfuncs,
};

static int __init begin(void)
{
	return register_btf_kfunc_id_set(BPF_PROG_TYPE_LSM, &wait_set);
}

/* The set goes with the module's BTF. */
static void __exit end(void)
{
}

module_init(begin);
module_exit(end);

MODULE_DESCRIPTION("Wait support for the access policy's LSM programs");
MODULE_LICENSE("GPL");
MODULE_VERSION(OSNC_VERSION);
