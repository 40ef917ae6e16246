/* SPDX-License-Identifier: GPL-2.0-only */
/* The source of an ICMP error whose sender has no address in the other family, if none is configured (RFC 6791). */
#ifndef OSNC_NAT64_ERROR_SOURCE_H
#define OSNC_NAT64_ERROR_SOURCE_H

#include <linux/netdevice.h>

#include "kmod/nat64/core/core.h"

/*
 * Maps an ICMP error again, with an address of the router as its source. refused is the verdict of the first attempt by
 * a stateless instance; in is the input device, or NULL. Returns NAT64_OK and fills map, or returns refused.
 */
enum nat64_verdict nat64_error_source_map(struct net *net, const struct net_device *in,
					  const struct nat64_config *config, const struct nat64_flow *flow,
					  struct nat64_map *map, enum nat64_verdict refused);

#endif
