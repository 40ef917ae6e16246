/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Port blocks and BIB entries, as the module reports them. */
#ifndef NAT64CTL_LOG_HOLDING_H
#define NAT64CTL_LOG_HOLDING_H

#include "tools/nat64ctl/command.h"
#include "tools/nat64ctl/log/record.h"

/* Reads a message's binding. Returns false if it has none, or an incomplete one. */
bool holding_read(struct nlattr **attrs, struct record_holding *out);

/* record is of the kind RECORD_HELD, without a time. Returns 0, or -errno to stop. */
typedef int holding_visit_fn(struct record *record, void *arg);

/* Visits the blocks and static BIB entries of all instances. Returns 0, or -errno with error. */
int holding_list(struct keel_netlink *kernel, holding_visit_fn *visit, void *arg, struct keel_buffer *error);

#endif
