/* SPDX-License-Identifier: GPL-2.0-only */
/* A per-CPU workqueue is the default of older kernels; newer ones warn unless it is asked for. */
#ifndef OSNC_KMOD_COMPAT_WORKQUEUE_H
#define OSNC_KMOD_COMPAT_WORKQUEUE_H

#include <linux/version.h>
#include <linux/workqueue.h>

#if LINUX_VERSION_CODE >= KERNEL_VERSION(6, 17, 0)
#define COMPAT_WQ_PERCPU WQ_PERCPU
#else
#define COMPAT_WQ_PERCPU 0
#endif

#endif
