/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Sharing an address with IPv4 source NAT. Conntrack does not know translated flows, so masquerading could assign the
 * 5-tuple of a session. A POSTROUTING hook moves each new masqueraded flow that got a pool4 port to another port,
 * and each new flow of the router's own whose port has a mapping.
 */
#ifndef OSNC_NAT64_MASQUERADE_H
#define OSNC_NAT64_MASQUERADE_H

#include "kmod/nat64/namespace.h"

/* Registers the hook while an active pool4 has an address of the router, else removes it. Requires nn->lock. */
void nat64_masquerade_update(struct nat64_net *nn);

/* Whether conntrack has a flow whose replies come from remote to local. An ICMP identifier is local_port. */
bool nat64_masquerade_tuple_used(struct net *net, enum nat64_l4 l4, __be32 local, __be16 local_port, __be32 remote,
				 __be16 remote_port);

#endif
