/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef NAT64CTL_CHECK_OFFLOAD_H
#define NAT64CTL_CHECK_OFFLOAD_H

#include "tools/nat64ctl/command.h"

/* For an instance with offload: prints a note for each thing that keeps its flows off the fast path. */
void check_offload(struct keel_netlink *kernel, const struct own *instance);

#endif
