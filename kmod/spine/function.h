/* SPDX-License-Identifier: GPL-2.0-only */
/* The functions of the kernel that an extension calls, as objects of the access policy. The LSM programs ask in the name of who loads, and that may be spined. */
#ifndef OSNC_SPINE_FUNCTION_H
#define OSNC_SPINE_FUNCTION_H

#include <linux/netlink.h>

#include "kmod/spine/extension.h"

/* Whether @extension, which has kept the contract and has its label, may use them all. 0, also before the first policy, or -EACCES with its words. Sleeps; without spine_lock. */
int spine_function_check(const struct spine_extension *extension, struct netlink_ext_ack *extack);

#endif
