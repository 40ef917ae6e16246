/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Runs netfilter's chains with a continuation in this module. NFQUEUE keeps that function's address without a reference
 * to the module, and a flush of the queues misses a packet whose verdict is in progress. NFQUEUE does hold the hook
 * state's socket until the continuation has returned, so the references to one unused socket count those packets.
 */
#ifndef OSNC_NAT64_CHAIN_H
#define OSNC_NAT64_CHAIN_H

#include <linux/netfilter.h>

#include "kmod/nat64/namespace.h"

/* Before the namespace's first hook, with its lock held. Returns 0 or -errno. */
int nat64_chain_init(struct nat64_net *nn);
/* A grace period after its last hook: drops queued packets until none can continue in this module. */
void nat64_chain_exit(struct nat64_net *nn);

/* As NF_HOOK(). @next must ignore its socket. */
static __always_inline int nat64_chain_run(u8 family, unsigned int hook, struct net *net, struct sk_buff *skb,
					   struct net_device *in, struct net_device *out,
					   int (*next)(struct net *, struct sock *, struct sk_buff *))
{
	return NF_HOOK(family, hook, net, nat64_net(net)->chain_socket, skb, in, out, next);
}

#endif
