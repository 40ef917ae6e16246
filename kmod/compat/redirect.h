/* SPDX-License-Identifier: GPL-2.0-only */
/* Where an XDP program that answers XDP_REDIRECT sends its frame: kept for each processor, since 6.11 in the context of the task that runs it. */
#ifndef OSNC_KMOD_COMPAT_REDIRECT_H
#define OSNC_KMOD_COMPAT_REDIRECT_H

#include <linux/filter.h>
#include <linux/version.h>

/* Only while an XDP program runs. */
static inline struct bpf_redirect_info *compat_redirect_info(void)
{
#if LINUX_VERSION_CODE >= KERNEL_VERSION(6, 11, 0)
	return bpf_net_ctx_get_ri();
#else
	return this_cpu_ptr(&bpf_redirect_info);
#endif
}

/* To the device of this index in the namespace of that where the frame came in. Only while an XDP program runs. */
static inline void compat_redirect(u32 index)
{
	struct bpf_redirect_info *info = compat_redirect_info();

	/* what bpf_redirect() leaves there */
	info->flags = 0;
	info->tgt_index = index;
	info->map_id = INT_MAX;
	info->map_type = BPF_MAP_TYPE_UNSPEC;
}

#endif
