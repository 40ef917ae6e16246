// SPDX-License-Identifier: GPL-2.0-only
/*
 * The router's own IPv4 packets to a transit instance's pool4. Their route usually names the uplink, so they pass OUTPUT
 * and POSTROUTING with the IPv6 host's device instead. The loopback device then brings them to PREROUTING, where they
 * are translated outside the locks of their socket.
 */
#include <linux/inetdevice.h>
#include <net/l3mdev.h>
#include <net/sock.h>

#include "kmod/nat64/chain.h"
#include "kmod/nat64/drop.h"
#include "kmod/nat64/skb.h"
#include "kmod/nat64/transit.h"
#include "kmod/nat64/transit_route.h"

/* The VRF that has the local @address. NULL if none has it or the main table does, and an error if several have it. */
static struct net_device *nat64_output_find_owner(struct net *net, __be32 address)
{
	struct net_device *dev, *owner = NULL;

	if (!l3mdev_master_dev_rcu(__ip_dev_find(net, address, false)) || inet_addr_type(net, address) == RTN_LOCAL)
		return NULL;
	for_each_netdev_rcu(net, dev)
	{
		if (!netif_is_l3_master(dev) || inet_addr_type_dev_table(net, dev, address) != RTN_LOCAL)
			continue;
		if (owner)
			return ERR_PTR(-ENOTUNIQ);
		owner = dev;
	}
	return owner;
}

/* The sender's VRF, NULL or an error. A packet stays in its VRF, even if its route leaves by a device outside. */
static struct net_device *nat64_output_find_vrf(const struct sk_buff *skb, const struct nf_hook_state *state)
{
	struct net_device *bound = NULL;

	if (state->sk && net_eq(sock_net(state->sk), state->net))
		bound = dev_get_by_index_rcu(state->net, READ_ONCE(state->sk->sk_bound_dev_if));
	if (bound)
		return l3mdev_master_dev_rcu(bound);
	/* The kernel's own answers and those of an unbound server name their VRF only to the route lookup. */
	return l3mdev_master_dev_rcu(skb_dst(skb)->dev) ?: nat64_output_find_owner(state->net, ip_hdr(skb)->saddr);
}

/*
 * The device of the IPv6 host, NULL, or an error if the packet's VRF is unknown. Sets pass->entry, which is NULL if the
 * packet is left to the stack.
 */
static struct net_device *nat64_output_find_host(const struct nat64_front *front, struct sk_buff *skb,
						 const struct nf_hook_state *state, struct nat64_pass *pass)
{
	const struct nat64_front_view *view = rcu_dereference(front->view);
	const struct dst_entry *dst;
	struct net_device *vrf;

	pass->entry = NULL;
	if (likely(!nat64_filter_quick4(&view->filter4, ip_hdr(skb)->daddr)))
		return NULL;
	/* A VRF shows the chains its own device first, and then sends the packet through them again. */
	if (netif_is_l3_master(state->out) && !(IPCB(skb)->flags & NAT64_CB_HOST_OUTPUT))
		return NULL;
	nat64_pass_begin(pass, state->net, state->net->loopback_dev);
	pass->entry = nat64_transit_find(view, skb, ip_hdr(skb)->daddr);
	if (!pass->entry)
		return NULL;
	vrf = nat64_output_find_vrf(skb, state);
	if (IS_ERR(vrf))
		return vrf;
	if (vrf)
		pass->in = vrf;
	dst = nat64_transit_host_route(pass, skb);
	return dst ? dst->dev : NULL;
}

unsigned int nat64_output_first_hook(void *private, struct sk_buff *skb, const struct nf_hook_state *state)
{
	struct nat64_pass pass __uninitialized;
	struct net_device *out;

	if (IPCB(skb)->flags & NAT64_CB_HOST_OUTPUT)
		return NF_ACCEPT;
	out = nat64_output_find_host(private, skb, state, &pass);
	if (IS_ERR_OR_NULL(out))
		return NF_ACCEPT;
	/* A hook cannot change the devices that the later hooks see, so the packet starts again. */
	IPCB(skb)->flags |= NAT64_CB_HOST_OUTPUT;
	NF_HOOK(NFPROTO_IPV4, NF_INET_LOCAL_OUT, state->net, state->sk, skb, NULL, out, state->okfn);
	return NF_STOLEN;
}

static int nat64_output_loop_back(struct net *net, struct sock *sk, struct sk_buff *skb)
{
	if (!nat64_transit_route_set_loop(net, skb)) {
		nat64_drop(skb, NAT64_NO_MEMORY);
		return -ENOMEM;
	}
	/* ip_output() then skips POSTROUTING, but still runs the egress programs of the socket's cgroup. */
	IPCB(skb)->flags |= IPSKB_REROUTED;
	return dst_output(net, skb->sk, skb);
}

unsigned int nat64_output_last_hook(void *private, struct sk_buff *skb, const struct nf_hook_state *state)
{
	struct nat64_pass pass __uninitialized;
	struct net_device *out;

	if (nat64_transit_check_source(private, skb, state) == NF_STOLEN)
		return NF_STOLEN;
	out = nat64_output_find_host(private, skb, state, &pass);
	if (!pass.entry)
		return NF_ACCEPT;
	if (IS_ERR(out)) {
		pass.fault.error = -EINVAL; /* as for a blackhole: an ICMP error would not know its VRF either */
		return nat64_path_refuse(&pass, skb, 4, NAT64_NO_ROUTE);
	}
	/* The destination may be the router's own address, which pool4 has by mistake. */
	if (!out && skb_dst(skb)->dev->flags & IFF_LOOPBACK)
		return NF_ACCEPT;
	/* Without a host, the packet must stay in its VRF, or a later lookup could find the host in another. */
	skb->dev = out ?: pass.in;
	if (!nat64_transit_route_set(skb, skb->dev))
		return nat64_path_refuse(&pass, skb, 4, NAT64_NO_MEMORY);
	nat64_chain_run(NFPROTO_IPV4, NF_INET_POST_ROUTING, state->net, skb, NULL, skb->dev, nat64_output_loop_back);
	return NF_STOLEN;
}
