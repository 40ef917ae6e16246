/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The nftables table that masquerades the implicit pool4 of every instance. */
#ifndef NAT64CTL_POOL_NAT_H
#define NAT64CTL_POOL_NAT_H

#include "tools/nat64ctl/entries.h"

/*
 * Replaces or removes the table, given the pool4 entries before and after a change. A failure is only a warning, because
 * the router may masquerade the pool itself, or the next command may replace it.
 */
void pool_nat_update(const struct entries *old, const struct entries *active);

#endif
