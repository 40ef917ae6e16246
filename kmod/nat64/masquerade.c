// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/masquerade.h"

#include <linux/icmp.h>
#include <linux/netfilter_ipv4.h>
#include <linux/tcp.h>
#include <linux/udp.h>
#include <net/checksum.h>
#include <net/ip.h>
#include <net/netfilter/nf_conntrack.h>
#include <net/netfilter/nf_conntrack_extend.h>

#include "kmod/nat64/stateful.h"
#include "kmod/nat64/uplink.h"

#if IS_ENABLED(CONFIG_NF_CONNTRACK)

#define NAT64_MASQUERADE_FIRST_PORT 1024
#define NAT64_MASQUERADE_TRIES 128

static const struct {
	u8 protocol;
	u8 port_offset, checksum_offset; /* of the source port or identifier, and of the checksum */
} nat64_masquerade_headers[NAT64_L4_COUNT] = {
	[NAT64_L4_TCP] = { IPPROTO_TCP, offsetof(struct tcphdr, source), offsetof(struct tcphdr, check) },
	[NAT64_L4_UDP] = { IPPROTO_UDP, offsetof(struct udphdr, source), offsetof(struct udphdr, check) },
	[NAT64_L4_ICMP] = { IPPROTO_ICMP, offsetof(struct icmphdr, un.echo.id), offsetof(struct icmphdr, checksum) },
};

/* Conntrack's only lookup that needs no module dependency takes a packet, so this builds the headers of a reply. */
bool nat64_masquerade_tuple_used(struct net *net, enum nat64_l4 l4, __be32 local, __be16 local_port, __be32 remote,
				 __be16 remote_port)
{
	struct nf_conntrack_tuple opposite;
	struct sk_buff *skb;
	struct iphdr *header;
	__be16 *words;
	bool used;

	if (!rcu_access_pointer(nf_ct_hook))
		return false;
	skb = alloc_skb(sizeof(*header) + sizeof(struct udphdr), GFP_ATOMIC | __GFP_NOWARN);
	if (!skb)
		return false;
	skb->dev = net->loopback_dev;
	skb_reset_network_header(skb);
	header = skb_put_zero(skb, sizeof(*header));
	header->version = 4;
	header->ihl = sizeof(*header) / 4;
	header->protocol = nat64_masquerade_headers[l4].protocol;
	header->saddr = remote;
	header->daddr = local;
	words = skb_put_zero(skb, sizeof(struct udphdr));
	if (l4 == NAT64_L4_ICMP) {
		words[2] = local_port; /* after type 0, Echo Reply */
	} else {
		words[0] = remote_port;
		words[1] = local_port;
	}
	used = nf_ct_get_tuple_skb(&opposite, skb);
	consume_skb(skb);
	return used;
}

static bool nat64_masquerade_in_pool(const struct nat64_snapshot *snapshot, __be32 address, __be16 port)
{
	u32 i;

	for (i = 0; snapshot && i < snapshot->count; i++)
		if (nat64_pool4_covers(snapshot->entry[i].rules->pool4, address, port))
			return true;
	return false;
}

static bool nat64_masquerade_is_mapped(const struct nat64_snapshot *snapshot, enum nat64_l4 l4, __be32 address,
				       __be16 port)
{
	u32 i;

	for (i = 0; i < snapshot->count; i++) {
		const struct nat64_stateful *stateful = READ_ONCE(snapshot->entry[i].instance->stateful);

		if (stateful && nat64_table_maps(stateful->table, l4, address, port))
			return true;
	}
	return false;
}

/* A wide pool never assigns a reserved port, so other flows may keep it. */
static bool nat64_masquerade_is_spared(struct net *net, const struct nat64_snapshot *snapshot, __be32 address,
				       __be16 port)
{
	u32 i;

	if (!inet_is_local_reserved_port(net, ntohs(port)))
		return false;
	for (i = 0; i < snapshot->count; i++) {
		const struct nat64_rules *rules = snapshot->entry[i].rules;

		if (!rules->policy.wide_last_port && nat64_pool4_covers(rules->pool4, address, port))
			return false;
	}
	return true;
}

/* The protocol of a flow whose port can be moved, or -1. */
static int nat64_masquerade_l4(const struct nf_conntrack_tuple *reply)
{
	switch (reply->dst.protonum) {
	case IPPROTO_TCP:
		return NAT64_L4_TCP;
	case IPPROTO_UDP:
		return NAT64_L4_UDP;
	case IPPROTO_ICMP:
		return reply->dst.u.icmp.type == ICMP_ECHOREPLY ? NAT64_L4_ICMP : -1;
	default:
		return -1;
	}
}

/* A random port outside every pool4 that makes the flow unique, or 0. */
static __be16 nat64_masquerade_pick(struct net *net, const struct nat64_snapshot *snapshot, enum nat64_l4 l4,
				    const struct nf_conntrack_tuple *reply)
{
	int tries;

	for (tries = 0; tries < NAT64_MASQUERADE_TRIES; tries++) {
		const __be16 port = htons(NAT64_MASQUERADE_FIRST_PORT +
					  reciprocal_scale(get_random_u32(), 65536 - NAT64_MASQUERADE_FIRST_PORT));

		if (!nat64_masquerade_in_pool(snapshot, reply->dst.u3.ip, port) &&
		    !nat64_masquerade_tuple_used(net, l4, reply->dst.u3.ip, port, reply->src.u3.ip, reply->src.u.all))
			return port;
	}
	return 0;
}

static bool nat64_masquerade_rewrite(struct sk_buff *skb, enum nat64_l4 l4, __be16 port)
{
	const unsigned int port_offset = ip_hdrlen(skb) + nat64_masquerade_headers[l4].port_offset;
	const unsigned int checksum_offset = ip_hdrlen(skb) + nat64_masquerade_headers[l4].checksum_offset;
	__sum16 *checksum;
	__be16 *field;

	if (skb_ensure_writable(skb, max(port_offset, checksum_offset) + sizeof(port)))
		return false;
	field = (__be16 *)(skb->data + port_offset);
	checksum = (__sum16 *)(skb->data + checksum_offset);
	if (l4 != NAT64_L4_UDP || *checksum || skb->ip_summed == CHECKSUM_PARTIAL) {
		inet_proto_csum_replace2(checksum, skb, *field, port, false);
		if (l4 == NAT64_L4_UDP && !*checksum)
			*checksum = CSUM_MANGLED_0;
	}
	*field = port;
	return true;
}

/* The entry is unconfirmed, so its reply tuple is in no hash table yet. NAT rewrites later packets to match it. */
static noinline void nat64_masquerade_move(struct net *net, struct sk_buff *skb, struct nf_conn *ct)
{
	const struct nat64_snapshot *snapshot = rcu_dereference(nat64_net(net)->snapshot);
	struct nf_conntrack_tuple *reply = &ct->tuplehash[IP_CT_DIR_REPLY].tuple;
	const int l4 = nat64_masquerade_l4(reply);
	__be16 *assigned = l4 == NAT64_L4_ICMP ? &reply->src.u.all : &reply->dst.u.all;
	__be16 port;

	if (l4 < 0 || ip_hdr(skb)->protocol != reply->dst.protonum ||
	    !nat64_masquerade_in_pool(snapshot, reply->dst.u3.ip, *assigned))
		return;
	if (!(ct->status & IPS_SRC_NAT)) {
		/* A flow of the router's own. Under NAT, a helper would need state that can no longer be added. */
		if (nf_ct_ext_exist(ct, NF_CT_EXT_HELPER) ||
		    !nat64_masquerade_is_mapped(snapshot, l4, reply->dst.u3.ip, *assigned))
			return;
	} else if (nat64_masquerade_is_spared(net, snapshot, reply->dst.u3.ip, *assigned)) {
		/* A mapping can be older than the reservation. */
		if (!nat64_masquerade_is_mapped(snapshot, l4, reply->dst.u3.ip, *assigned))
			return;
	}
	port = nat64_masquerade_pick(net, snapshot, l4, reply);
	if (!port || !nat64_masquerade_rewrite(skb, l4, port))
		return;
	*assigned = port;
	ct->status |= IPS_SRC_NAT;
}

static unsigned int nat64_masquerade_hook(void *private, struct sk_buff *skb, const struct nf_hook_state *state)
{
	enum ip_conntrack_info info;
	struct nf_conn *ct = nf_ct_get(skb, &info);

	if (ct && info == IP_CT_NEW && (ct->status & (IPS_SRC_NAT_DONE | IPS_CONFIRMED)) == IPS_SRC_NAT_DONE &&
	    nf_ct_l3num(ct) == NFPROTO_IPV4)
		nat64_masquerade_move(state->net, skb, ct);
	return NF_ACCEPT;
}

static const struct nf_hook_ops nat64_masquerade_ops = {
	.hook = nat64_masquerade_hook,
	.pf = NFPROTO_IPV4,
	.hooknum = NF_INET_POST_ROUTING,
	.priority = NF_IP_PRI_NAT_SRC + 1,
};

void nat64_masquerade_update(struct nat64_net *nn)
{
	const struct nat64_snapshot *snapshot = rcu_dereference_protected(nn->snapshot, lockdep_is_held(&nn->lock));
	bool shared = false;
	u32 i;

	for (i = 0; snapshot && i < snapshot->count && !shared; i++)
		shared = nat64_uplink_in_pool4(nn->net, snapshot->entry[i].rules->pool4);
	if (shared == nn->address_shared)
		return;
	if (!shared) {
		nf_unregister_net_hook(nn->net, &nat64_masquerade_ops);
	} else if (nf_register_net_hook(nn->net, &nat64_masquerade_ops)) {
		net_warn_ratelimited("nat64: cannot register the POSTROUTING hook: masquerading may use pool4 ports\n");
		return;
	}
	WRITE_ONCE(nn->address_shared, shared);
}

#else

bool nat64_masquerade_tuple_used(struct net *net, enum nat64_l4 l4, __be32 local, __be16 local_port, __be32 remote,
				 __be16 remote_port)
{
	return false;
}

void nat64_masquerade_update(struct nat64_net *nn)
{
}

#endif
