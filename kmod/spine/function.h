/* SPDX-License-Identifier: GPL-2.0-only */
/* The functions of the kernel that an extension calls, as objects of the access policy. The LSM programs ask in the name of who loads, and that may be spined. */
#ifndef OSNC_SPINE_FUNCTION_H
#define OSNC_SPINE_FUNCTION_H

#include <linux/netlink.h>

#include "kmod/spine/extension.h"

/* Whether @extension, which has kept the contract and has its label, may use them all. 0, also before the first policy, or -EACCES with its words. Sleeps; without spine_lock. */
int spine_function_check(const struct spine_extension *extension, struct netlink_ext_ack *extack);

/* The self-test: checks @prog as if a policy refused only the name @forbidden. Returns 0 or -EACCES. Sleeps. */
int spine_function_try(const struct bpf_prog *prog, const char *forbidden);

/* Takes a reference to the map of struct osnc_access_helpers, or to none, in place of the last. 0 or -EINVAL. */
int spine_function_set_helpers(struct bpf_map *map);

#endif
