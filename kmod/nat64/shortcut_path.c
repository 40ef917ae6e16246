// SPDX-License-Identifier: GPL-2.0-only
/* Translates and sends a packet by its shortcut. In any doubt, the packet takes the ordinary path unchanged. */
#include <net/ndisc.h>
#include <net/netfilter/nf_conntrack_acct.h>
#include <net/xfrm.h>

#include "kmod/nat64/bridge.h"
#include "kmod/nat64/drop.h"
#include "kmod/nat64/flowtable.h"
#include "kmod/nat64/route.h"
#include "kmod/nat64/shortcut.h"
#include "kmod/nat64/skb.h"
#include "kmod/nat64/stats.h"

#define NAT64_HEADER_GROWTH ((int)(sizeof(struct ipv6hdr) - sizeof(struct iphdr)))

/* The instance, unless its configuration has changed. */
static const struct nat64_entry *nat64_shortcut_entry(const struct nat64_net *nn, const struct nat64_shortcut *shortcut)
{
	const struct nat64_snapshot *snapshot = rcu_dereference(nn->snapshot);
	const struct nat64_entry *entry;

	if (!snapshot || shortcut->entry_index >= snapshot->count)
		return NULL;
	entry = &snapshot->entry[shortcut->entry_index];
	return entry->rules->serial == shortcut->rules_serial ? entry : NULL;
}

/* Large receive offload leaves no type. */
static bool nat64_shortcut_knows_gso(unsigned int type)
{
	return type && !(type & ~(NAT64_GSO_KEPT | SKB_GSO_FRAGLIST));
}

/* Why the translated packet cannot leave without an error or fragments. */
static enum nat64_miss nat64_shortcut_check_size(const struct nat64_pass *pass, const struct sk_buff *skb,
						 const struct dst_entry *dst, u8 family)
{
	unsigned int length, mtu;

	if (skb_is_gso(skb) && !nat64_shortcut_knows_gso(skb_shinfo(skb)->gso_type))
		return NAT64_MISS_MERGED;
	if (family == 6) {
		length = nat64_skb_wire_length(skb, &pass->flow, sizeof(struct iphdr));
		return length <= ip_dst_mtu_maybe_forward(dst, true) ? NAT64_MISS_NONE : NAT64_MISS_ERROR;
	}
	length = nat64_skb_wire_length(skb, &pass->flow, sizeof(struct ipv6hdr));
	mtu = ip6_dst_mtu_maybe_forward(dst, true);
	if (pass->flow.outer.flags & NAT64_F_DF)
		return length <= mtu ? NAT64_MISS_NONE : NAT64_MISS_ERROR;
	if (length > nat64_path46_fragment_size(pass->entry->rules, dst, mtu))
		return NAT64_MISS_FRAGMENTATION;
	return NAT64_MISS_NONE;
}

static bool nat64_shortcut_refresh_session(const struct nat64_pass *pass, const struct sk_buff *skb,
					   const struct nat64_shortcut *shortcut, u8 family)
{
	struct nat64_visit visit __uninitialized;

	nat64_stateful_visit(pass->entry, skb, &pass->flow, &visit);
	return nat64_table_refresh(pass->entry->instance->stateful->table, &visit, &shortcut->session, family == 6);
}

static bool nat64_shortcut_rewrite(struct nat64_pass *pass, struct sk_buff *skb, u8 family)
{
	const struct nat64_way way = { .hops = 1 };

	nat64_skb_packet(skb, &pass->packet);
	if (family == 6)
		return nat64_path64_rewrite(pass, skb);
	if (nat64_rewrite_46(&pass->entry->rules->core, &pass->flow, &pass->map, &way, &pass->packet) != NAT64_OK)
		return false;
	nat64_skb_apply(skb, &pass->packet, htons(ETH_P_IPV6));
	skb_set_transport_header(skb, sizeof(struct ipv6hdr));
	return true;
}

/* nf_ct_acct_add() would make this module depend on nf_conntrack. */
static void nat64_shortcut_account(const struct nat64_shortcut_conntrack *side, unsigned int length)
{
	struct nf_ct_ext *extensions = side->ct->ext;
	struct nf_conn_acct *acct;

	if (!nf_ct_ext_exist(side->ct, NF_CT_EXT_ACCT))
		return;
	acct = (void *)extensions + extensions->offset[NF_CT_EXT_ACCT];
	atomic64_inc(&acct->counter[side->direction].packets);
	atomic64_add(length, &acct->counter[side->direction].bytes);
}

static void nat64_shortcut_count(const struct nat64_instance *instance, unsigned int length, u8 family)
{
	if (family == 6) {
		nat64_count(instance, packets_64);
		nat64_count_by(instance, octets_64, length);
	} else {
		nat64_count(instance, packets_46);
		nat64_count_by(instance, octets_46, length);
	}
	nat64_count(instance, verdict[NAT64_OK]);
	nat64_count(instance, offloaded);
	nat64_count_by(instance, offloaded_bytes, length);
}

/* family is the one in which the packet arrived. */
static void nat64_shortcut_send(const struct nat64_pass *pass, struct sk_buff *skb, struct dst_entry *dst, u8 family)
{
	struct neighbour *neighbour;
	bool has_ipv6_gateway = false;

	memset(NAT64_CB(skb), 0, sizeof(struct nat64_cb));
	skb_clear_tstamp(skb);
	skb_dst_drop(skb);
	skb_dst_set_noref(skb, dst);
	skb->dev = dst->dev;
	if (family == 6)
		neighbour = ip_neigh_for_gw((struct rtable *)dst, skb, &has_ipv6_gateway);
	else
		neighbour = ip_neigh_gw6(skb->dev, rt6_nexthop((struct rt6_info *)dst, &ipv6_hdr(skb)->daddr));
	if (IS_ERR(neighbour)) {
		nat64_count(pass->entry->instance, verdict[NAT64_NO_MEMORY]);
		nat64_drop(skb, NAT64_NO_MEMORY);
		return;
	}
	neigh_output(neighbour, skb, has_ipv6_gateway);
}

static void nat64_shortcut_forget_ack(const struct nat64_shortcut_conntrack *side)
{
	spin_lock(&side->ct->lock);
	side->ct->proto.tcp.seen[!side->direction].flags &= ~IP_CT_TCP_FLAG_MAXACK_SET;
	spin_unlock(&side->ct->lock);
}

/* Conntrack would compare a RST with the last acknowledgement that it saw, and keep the connection as established. */
static void nat64_shortcut_announce_reset(const struct nat64_shortcut *shortcut, const struct sk_buff *skb,
					  const struct nat64_flow *flow)
{
	if (flow->outer.upper != NAT64_TCP || !(tcp_flag_word(skb->data + flow->outer.l4) & TCP_FLAG_RST))
		return;
	nat64_shortcut_forget_ack(&shortcut->received);
	nat64_shortcut_forget_ack(&shortcut->sent);
}

/* Why the packet cannot use its shortcut. If it can, its session is refreshed. */
static __always_inline enum nat64_miss nat64_shortcut_admit(const struct nat64_pass *pass, const struct sk_buff *skb,
							    const struct nat64_shortcut *shortcut, u8 family)
{
	enum nat64_miss miss;

	if (secpath_exists(skb))
		return NAT64_MISS_IPSEC;
	if (shortcut->in_ifindex != skb->dev->ifindex)
		return NAT64_MISS_DEVICE;
	if (unlikely(!nat64_shortcut_suits(skb, &pass->flow)))
		return NAT64_MISS_HEADER;
	/* An ingress chain can precede the flowtable, and only the ordinary path shows it the packet as IPv4. */
	if (family == 6 && nat64_ingress_has(skb->dev, NAT64_INGRESS_CHAIN))
		return NAT64_MISS_INGRESS;
	if (!dst_check(shortcut->dst, shortcut->dst_cookie))
		return NAT64_MISS_ROUTE;
	if (!nat64_route_forwards(pass->net, skb->dev) || pass->flow.outer.ttl <= 1)
		return NAT64_MISS_ERROR;
	miss = nat64_shortcut_check_size(pass, skb, shortcut->dst, family);
	if (miss != NAT64_MISS_NONE)
		return miss;
	return nat64_shortcut_refresh_session(pass, skb, shortcut, family) ? NAT64_MISS_NONE : NAT64_MISS_SESSION;
}

/* Counts the packet, and leaves it to the ordinary path. */
static noinline unsigned int nat64_shortcut_decline(const struct nat64_pass *pass, struct sk_buff *skb,
						    const struct nat64_shortcut *shortcut, enum nat64_miss miss)
{
	if (shortcut->in_ifindex == skb->dev->ifindex && !secpath_exists(skb))
		nat64_shortcut_announce_reset(shortcut, skb, &pass->flow);
	/* Only the ordinary path knows the instance after a change of the configuration, or a datagram's whole length. */
	if (!pass->entry || pass->flow.outer.flags & NAT64_F_FRAGMENTED)
		return NF_ACCEPT;
	nat64_count_by(pass->entry->instance, missed[miss], skb->len);
	if (pass->flow.family == 6)
		IP6CB(skb)->flags |= NAT64_CB_MISSED;
	else
		IPCB(skb)->flags |= NAT64_CB_MISSED;
	return NF_ACCEPT;
}

/* Translates and sends an admitted packet, which pass->flow describes. False leaves it unchanged. */
static __always_inline bool nat64_shortcut_carry(struct nat64_pass *pass, struct sk_buff *skb,
						 const struct nat64_shortcut *shortcut, u8 family)
{
	const unsigned int length = skb->len;

	if (!nat64_skb_writable(skb, &pass->flow, family == 4 ? NAT64_HEADER_GROWTH : 0,
				LL_RESERVED_SPACE(shortcut->dst->dev)))
		return false;
	if (!nat64_shortcut_rewrite(pass, skb, family))
		return false;
	nat64_shortcut_count(pass->entry->instance, length, family);
	nat64_shortcut_account(&shortcut->received, length);
	nat64_shortcut_account(&shortcut->sent, skb->len);
	nf_reset_ct(skb);
	nat64_shortcut_send(pass, skb, shortcut->dst, family);
	return true;
}

/*
 * Each segment of a GRO list has kept its own headers, so each is rewritten. GRO has compared all that the admission
 * depends on. A segment cannot return to the ordinary path, because the hook has only one verdict.
 * An ordinary GSO packet would be cheaper on a device that can send fragment lists, but dearer on the many that cannot.
 */
static noinline NAT64_FAST_PATH void nat64_shortcut_carry_segments(struct nat64_pass *pass, struct sk_buff *skb,
								   const struct nat64_shortcut *shortcut, u8 family)
{
	/* With these features nothing is copied or summed here. The output device's own are checked later. */
	struct sk_buff *segment = nat64_skb_segment(skb, NETIF_F_SG | NETIF_F_HW_CSUM), *next;

	nat64_count(pass->entry->instance, segmented);
	if (IS_ERR(segment)) {
		nat64_count(pass->entry->instance, verdict[NAT64_BIG_TCP]);
		return;
	}
	skb_list_walk_safe(segment, segment, next)
	{
		enum nat64_verdict verdict;

		skb_mark_not_on_list(segment);
		verdict = nat64_skb_parse(segment, family, &pass->packet, &pass->flow);
		if (verdict == NAT64_OK && !nat64_shortcut_carry(pass, segment, shortcut, family))
			verdict = NAT64_NO_MEMORY;
		if (unlikely(verdict != NAT64_OK)) {
			nat64_count(pass->entry->instance, verdict[verdict]);
			nat64_drop(segment, verdict);
		}
	}
}

static __always_inline unsigned int nat64_shortcut_forward(struct nat64_shortcuts *shortcuts, struct sk_buff *skb,
							   u8 family)
{
	struct nat64_packet received __uninitialized;
	struct nat64_pass pass __uninitialized;
	struct nat64_shortcut *shortcut;
	enum nat64_miss miss;

	if (skb->pkt_type != PACKET_HOST || nat64_bridge_has_seen(skb))
		return NF_ACCEPT;
	/* An earlier hook can queue the packet, which then continues in a process. */
	if (!in_softirq())
		return NF_ACCEPT;
	if (nat64_skb_parse(skb, family, &received, &pass.flow) != NAT64_OK)
		return NF_ACCEPT;
	shortcut = nat64_shortcut_find(shortcuts, &pass.flow);
	if (!shortcut)
		return NF_ACCEPT;
	pass.net = shortcuts->nn->net;
	pass.entry = nat64_shortcut_entry(shortcuts->nn, shortcut);
	miss = pass.entry ? nat64_shortcut_admit(&pass, skb, shortcut, family) : NAT64_MISS_UNLEARNED;
	if (unlikely(miss != NAT64_MISS_NONE))
		return nat64_shortcut_decline(&pass, skb, shortcut, miss);
	if (READ_ONCE(shortcut->used) != nfct_time_stamp)
		WRITE_ONCE(shortcut->used, nfct_time_stamp);
	pass.map.outer = shortcut->result;
	if (unlikely(nat64_skb_must_segment(skb, family == 4 ? NAT64_HEADER_GROWTH : 0)))
		nat64_shortcut_carry_segments(&pass, skb, shortcut, family);
	else if (!nat64_shortcut_carry(&pass, skb, shortcut, family))
		return nat64_shortcut_decline(&pass, skb, shortcut, NAT64_MISS_MEMORY);
	return NF_STOLEN;
}

/* These are apart from the hooks, so that a router without shortcuts pays for no stack frame. */
static noinline NAT64_FAST_PATH unsigned int nat64_shortcut_forward4(struct nat64_shortcuts *shortcuts,
								     struct sk_buff *skb)
{
	return nat64_shortcut_forward(shortcuts, skb, 4);
}

static noinline NAT64_FAST_PATH unsigned int nat64_shortcut_forward6(struct nat64_shortcuts *shortcuts,
								     struct sk_buff *skb)
{
	return nat64_shortcut_forward(shortcuts, skb, 6);
}

unsigned int nat64_shortcut_hook4(void *private, struct sk_buff *skb, const struct nf_hook_state *state)
{
	struct nat64_shortcuts *shortcuts = private;

	if (!atomic_read(&shortcuts->table.nelems) || IPCB(skb)->flags & NAT64_CB_TRANSLATED)
		return NF_ACCEPT;
	return nat64_shortcut_forward4(shortcuts, skb);
}

unsigned int nat64_shortcut_hook6(void *private, struct sk_buff *skb, const struct nf_hook_state *state)
{
	struct nat64_shortcuts *shortcuts = private;

	if (!atomic_read(&shortcuts->table.nelems) || IP6CB(skb)->flags & NAT64_CB_TRANSLATED)
		return NF_ACCEPT;
	return nat64_shortcut_forward6(shortcuts, skb);
}
