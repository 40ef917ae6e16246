/* SPDX-License-Identifier: GPL-2.0-only */
/* The automatic pool of a stateful instance without a pool4 or transit mode: the router's own IPv4 addresses, kept up to date. */
#ifndef OSNC_NAT64_UPLINK_H
#define OSNC_NAT64_UPLINK_H

#include "kmod/nat64/namespace.h"

/* Whether an instance with this configuration uses the automatic pool. */
bool nat64_uplink_wanted(u8 mode, const struct nat64_settings *settings, const struct nat64_pool4 *configured);

/*
 * One entry per address of the router, after the one that wide-pool adds; NULL without memory. Each entry's mark is its
 * address in host order, so quotas and port allocation treat every address as a pool of its own.
 */
struct nat64_pool4 *nat64_uplink_pool4(struct net *net, const struct nat64_settings *settings);

/* Whether pool4 contains an address of the router. */
bool nat64_uplink_in_pool4(struct net *net, const struct nat64_pool4 *pool4);

/* Starts and stops following address changes in all namespaces. */
int nat64_uplink_init(void);
void nat64_uplink_exit(void);

#endif
