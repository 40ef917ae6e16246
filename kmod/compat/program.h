/* SPDX-License-Identifier: GPL-2.0-only */
/* Since Linux 6.3 a BPF program that runs on the host can be bound to one device. */
#ifndef OSNC_KMOD_COMPAT_PROGRAM_H
#define OSNC_KMOD_COMPAT_PROGRAM_H

#include <linux/bpf.h>
#include <linux/version.h>

static inline bool compat_prog_is_dev_bound(const struct bpf_prog *prog)
{
#if LINUX_VERSION_CODE >= KERNEL_VERSION(6, 3, 0)
	return prog->aux->dev_bound;
#else
	return false;
#endif
}

#endif
