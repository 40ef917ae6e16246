/* SPDX-License-Identifier: GPL-2.0-only */
/* MODULE_IMPORT_NS() takes a string literal since 6.13. */
#ifndef OSNC_KMOD_COMPAT_MODULE_H
#define OSNC_KMOD_COMPAT_MODULE_H

#include <linux/module.h>
#include <linux/version.h>

#if LINUX_VERSION_CODE >= KERNEL_VERSION(6, 13, 0)
#define COMPAT_MODULE_IMPORT_NS(name) MODULE_IMPORT_NS(#name)
#else
#define COMPAT_MODULE_IMPORT_NS(name) MODULE_IMPORT_NS(name)
#endif

#endif
