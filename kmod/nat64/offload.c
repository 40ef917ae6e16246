// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/offload.h"

#include <linux/netfilter_ipv4.h>
#include <net/ip6_fib.h>
#include <net/l3mdev.h>
#include <net/netfilter/nf_conntrack_extend.h>

#include "kmod/nat64/bridge.h"
#include "kmod/nat64/control.h"
#include "kmod/nat64/flowtable.h"
#include "kmod/nat64/route.h"
#include "kmod/nat64/shortcut.h"
#include "kmod/nat64/skb.h"
#include "kmod/nat64/stats.h"
#include "kmod/nat64/transit.h"

#define NAT64_OFFLOAD_HOOKS 8

struct nat64_offload {
	struct nat64_shortcuts shortcuts;
	struct dst_entry *route4, *route6; /* flowtable.h */
	struct nf_hook_ops ops[NAT64_OFFLOAD_HOOKS];
};

/* The packet that a CPU is taking through the chains of its second family, and the first half of its shortcut. */
struct nat64_observation {
	const struct sk_buff *skb; /* NULL: none. It may have been freed. */
	struct nat64_shortcut shortcut;
	struct dst_entry *route; /* without a reference: the one that the second offer has replaced */
	enum nat64_miss miss;
	unsigned int missed_bytes;
};

static DEFINE_PER_CPU(struct nat64_observation, nat64_observations);

/* ---- packets ---- */

/* Whether the packet's flow is of a kind that can be offloaded. */
static bool nat64_offload_is_candidate(const struct nat64_pass *pass, const struct sk_buff *skb)
{
	const struct nat64_half *outer = &pass->flow.outer;

	if (!skb_nfct(skb) || (outer->upper != NAT64_TCP && outer->upper != NAT64_UDP))
		return false;
	return !nat64_control_concerns(pass, pass->flow.family == 6 ? outer->destination_port : outer->source_port);
}

/* What keeps this packet of such a flow from being offered and from creating a shortcut. */
static enum nat64_miss nat64_offload_obstacle(const struct nat64_pass *pass, const struct sk_buff *skb)
{
	if (!nat64_shortcut_suits(skb, &pass->flow))
		return NAT64_MISS_HEADER;
	if (l3mdev_master_ifindex_rcu(pass->in))
		return NAT64_MISS_VRF;
	/* An IPv4 host's packets skip no rule on a device that the flowtable does not list. */
	return nat64_flowtable_covers(pass->in) ? NAT64_MISS_NONE : NAT64_MISS_UNLISTED;
}

/* The reason for a packet without an obstacle, if the shortcut's hook has not counted it. */
static enum nat64_miss nat64_offload_explain(const struct sk_buff *skb, u8 family)
{
	if (nat64_bridge_has_seen(skb))
		return NAT64_MISS_BRIDGE;
	if (family == 6 ? IP6CB(skb)->frag_max_size : IPCB(skb)->frag_max_size)
		return NAT64_MISS_HEADER;
	return NAT64_MISS_UNLEARNED;
}

void nat64_offload_offer(const struct nat64_pass *pass, struct sk_buff *skb)
{
	const struct nat64_offload *offload = rcu_dereference(nat64_net(pass->net)->offload);

	if (!offload || !nat64_offload_is_candidate(pass, skb))
		return;
	if (nat64_offload_obstacle(pass, skb) != NAT64_MISS_NONE || !nat64_conntrack_allow_offload(skb))
		return;
	skb_dst_drop(skb);
	skb_dst_set_noref(skb, pass->flow.family == 4 ? offload->route4 : offload->route6);
}

static struct nat64_shortcut_conntrack nat64_offload_read_conntrack(const struct sk_buff *skb)
{
	enum ip_conntrack_info info;
	struct nf_conn *ct = nf_ct_get(skb, &info);

	return (struct nat64_shortcut_conntrack){ .ct = ct, .direction = CTINFO2DIR(info) };
}

static struct nat64_tuple4 nat64_offload_read_session(const struct nat64_pass *pass)
{
	const struct nat64_half *received = &pass->flow.outer;
	const struct nat64_map_half *mapped = &pass->map.outer;
	const bool from6 = pass->flow.family == 6;

	return (struct nat64_tuple4){
		.pool = from6 ? mapped->source.v4 : received->destination.v4,
		.remote = from6 ? mapped->destination.v4 : received->source.v4,
		.pool_port = from6 ? mapped->source_port : received->destination_port,
		.remote_port = from6 ? mapped->destination_port : received->source_port,
		.l4 = received->upper == NAT64_TCP ? NAT64_L4_TCP : NAT64_L4_UDP,
	};
}

bool nat64_offload_observe_start(const struct nat64_snapshot *snapshot, const struct nat64_pass *pass,
				 const struct sk_buff *skb)
{
	const struct nat64_shortcut_conntrack received = nat64_offload_read_conntrack(skb);
	const struct nat64_tuple4 tuple = nat64_offload_read_session(pass);
	const u16 flags = pass->flow.family == 6 ? IP6CB(skb)->flags : IPCB(skb)->flags;
	const unsigned int missed_bytes = flags & NAT64_CB_MISSED ? 0 : skb->len;
	struct nat64_observation *observation;
	struct nat64_session_handle session;
	enum nat64_miss obstacle;
	bool was_offloaded;

	/* This ends the offer. */
	nat64_conntrack_forbid_offload(skb);
	if (!nat64_offload_is_candidate(pass, skb))
		return false;
	local_bh_disable();
	observation = this_cpu_ptr(&nat64_observations);
	was_offloaded = nat64_table_note_offload(pass->entry->instance->stateful->table, &tuple,
						 test_bit(IPS_OFFLOAD_BIT, &received.ct->status), &session);
	/* A hairpinned packet comes here a second time. */
	if (!was_offloaded || observation->skb) {
		local_bh_enable();
		return false;
	}
	obstacle = nat64_offload_obstacle(pass, skb);
	if (obstacle != NAT64_MISS_NONE) {
		nat64_count_by(pass->entry->instance, missed[obstacle], missed_bytes);
		local_bh_enable();
		return false;
	}
	nf_conntrack_get(&received.ct->ct_general);
	observation->skb = skb;
	observation->miss = nat64_offload_explain(skb, pass->flow.family);
	observation->missed_bytes = missed_bytes;
	observation->shortcut = (struct nat64_shortcut){
		.key.family = pass->flow.family,
		.received = received,
		.in_ifindex = pass->in->ifindex,
		.entry_index = pass->entry - snapshot->entry,
		.rules_serial = pass->entry->rules->serial,
		.session = session,
		.used = nfct_time_stamp,
	};
	return true;
}

bool nat64_offload_is_observing(const struct sk_buff *skb)
{
	return this_cpu_read(nat64_observations.skb) == skb;
}

void nat64_offload_observe_segment(const struct sk_buff *segment)
{
	this_cpu_write(nat64_observations.skb, segment);
}

void nat64_offload_observe_fragmentation(void)
{
	/* A datagram that arrived in fragments would miss the fast path with any MTU. */
	if (this_cpu_read(nat64_observations.miss) == NAT64_MISS_UNLEARNED)
		this_cpu_write(nat64_observations.miss, NAT64_MISS_FRAGMENTATION);
}

void nat64_offload_observe_stop(const struct nat64_pass *pass)
{
	struct nat64_observation *observation = this_cpu_ptr(&nat64_observations);

	nat64_count_by(pass->entry->instance, missed[observation->miss], observation->missed_bytes);
	observation->skb = NULL;
	nf_conntrack_put(&observation->shortcut.received.ct->ct_general);
	local_bh_enable();
}

/* Conntrack's tuples have the addresses on both wires: before the first family's NAT, and after the second's. */
static void nat64_offload_read_addresses(struct nat64_shortcut *shortcut)
{
	const struct nf_conntrack_tuple *first = &shortcut->received.ct->tuplehash[shortcut->received.direction].tuple;
	const struct nf_conntrack_tuple *answer = &shortcut->sent.ct->tuplehash[!shortcut->sent.direction].tuple;

	memcpy(&shortcut->key.source, &first->src.u3, sizeof(union nat64_addr));
	memcpy(&shortcut->key.destination, &first->dst.u3, sizeof(union nat64_addr));
	shortcut->key.source_port = first->src.u.all;
	shortcut->key.destination_port = first->dst.u.all;
	shortcut->key.protocol = first->dst.protonum;
	memcpy(&shortcut->result.source, &answer->dst.u3, sizeof(union nat64_addr));
	memcpy(&shortcut->result.destination, &answer->src.u3, sizeof(union nat64_addr));
	shortcut->result.source_port = answer->dst.u.all;
	shortcut->result.destination_port = answer->src.u.all;
}

/* Whether the stack is forwarding the translated packet to a neighbour. An answer can reuse a rejected packet's memory. */
static bool nat64_offload_is_leaving(const struct sk_buff *skb, u8 first_family, u8 pf)
{
	const struct dst_entry *dst = skb_dst(skb);

	if (dst_xfrm(dst) || dst->lwtstate || netif_is_l3_master(dst->dev))
		return false;
	if (first_family == 4)
		return pf == NFPROTO_IPV6 && IP6CB(skb)->flags & NAT64_CB_TRANSLATED;
	return pf == NFPROTO_IPV4 && IPCB(skb)->flags & NAT64_CB_TRANSLATED && rt_is_input_route(skb_rtable(skb));
}

static struct dst_entry *nat64_offload_inert_route(struct nat64_shortcuts *shortcuts, u8 pf)
{
	const struct nat64_offload *offload = container_of(shortcuts, struct nat64_offload, shortcuts);

	return pf == NFPROTO_IPV4 ? offload->route4 : offload->route6;
}

/* A one-way flow has no packet that arrives in its second family, so the translated packet makes that offer. */
static noinline void nat64_offload_offer_translated(struct nat64_shortcuts *shortcuts, struct sk_buff *skb, u8 pf)
{
	struct nat64_observation *observation = this_cpu_ptr(&nat64_observations);

	if (!nat64_offload_is_leaving(skb, observation->shortcut.key.family, pf))
		return;
	if (!nat64_flowtable_covers(skb_dst(skb)->dev)) {
		if (observation->miss == NAT64_MISS_UNLEARNED)
			observation->miss = NAT64_MISS_UNLISTED;
		return;
	}
	/* A route without a reference needs no release if the chain drops the packet. */
	if (!skb_dst_is_noref(skb) || !nat64_conntrack_allow_offload(skb))
		return;
	observation->route = skb_dst(skb);
	skb_dst_set_noref(skb, nat64_offload_inert_route(shortcuts, pf));
}

static unsigned int nat64_offload_offer_hook(void *private, struct sk_buff *skb, const struct nf_hook_state *state)
{
	if (unlikely(nat64_offload_is_observing(skb)))
		nat64_offload_offer_translated(private, skb, state->pf);
	return NF_ACCEPT;
}

/* Ends that offer, and gives the packet its real route back. */
static noinline unsigned int nat64_offload_withdraw(struct sk_buff *skb, const struct nf_hook_state *state)
{
	const u16 flags = state->pf == NFPROTO_IPV4 ? IPCB(skb)->flags : IP6CB(skb)->flags;

	/* The first offer ends where the module continues behind the chain. */
	if (!(flags & NAT64_CB_TRANSLATED))
		return NF_ACCEPT;
	nat64_conntrack_forbid_offload(skb);
	skb_dst_drop(skb);
	if (nat64_offload_is_observing(skb)) {
		skb_dst_set_noref(skb, this_cpu_read(nat64_observations.route));
		return NF_ACCEPT;
	}
	/* The packet was queued, and its route may be gone. The rules have accepted it only for their output device. */
	if (state->pf == NFPROTO_IPV6)
		nat64_route6_input(state->net, skb);
	else if (nat64_transit_route_input(skb))
		return NF_DROP;
	return skb_dst(skb)->dev == state->out ? NF_ACCEPT : NF_DROP;
}

static unsigned int nat64_offload_withdraw_hook(void *private, struct sk_buff *skb, const struct nf_hook_state *state)
{
	if (unlikely(skb_dst(skb) == nat64_offload_inert_route(private, state->pf)))
		return nat64_offload_withdraw(skb, state);
	return NF_ACCEPT;
}

static void nat64_offload_complete(struct nat64_shortcut *shortcut, const struct sk_buff *skb, u8 pf)
{
	shortcut->sent = nat64_offload_read_conntrack(skb);
	shortcut->dst = skb_dst(skb);
	shortcut->out_ifindex = shortcut->dst->dev->ifindex;
	if (pf == NFPROTO_IPV6)
		shortcut->dst_cookie = rt6_get_cookie((struct rt6_info *)shortcut->dst);
	nat64_offload_read_addresses(shortcut);
}

static noinline void nat64_offload_learn(struct nat64_shortcuts *shortcuts, struct sk_buff *skb, u8 pf)
{
	struct nat64_shortcut *shortcut = &this_cpu_ptr(&nat64_observations)->shortcut;
	const struct nf_conn *sent = nat64_offload_read_conntrack(skb).ct;

	if (!nat64_offload_is_leaving(skb, shortcut->key.family, pf))
		return;
	if (!sent || !nat64_conntrack_is_established(sent) || nf_ct_ext_exist(sent, NF_CT_EXT_HELPER))
		return;
	/* Of a packet's segments, the first one is enough. */
	if (!shortcut->dst) {
		nat64_offload_complete(shortcut, skb, pf);
		nat64_shortcut_add(shortcuts, shortcut);
	}
	/* A bulk transfer always has packets in a device's queue. Their references would prevent every offer. */
	nf_reset_ct(skb);
}

static unsigned int nat64_offload_learn_hook(void *private, struct sk_buff *skb, const struct nf_hook_state *state)
{
	if (unlikely(nat64_offload_is_observing(skb)))
		nat64_offload_learn(private, skb, state->pf);
	return NF_ACCEPT;
}

/* ---- configuration ---- */

static const struct nf_hook_ops nat64_offload_ops[NAT64_OFFLOAD_HOOKS] = {
	{ .hook = nat64_shortcut_hook4, .pf = NFPROTO_IPV4, .hooknum = NF_INET_PRE_ROUTING, .priority = INT_MIN },
	{ .hook = nat64_shortcut_hook6, .pf = NFPROTO_IPV6, .hooknum = NF_INET_PRE_ROUTING, .priority = INT_MIN },
	{ .hook = nat64_offload_withdraw_hook, .pf = NFPROTO_IPV4, .hooknum = NF_INET_FORWARD, .priority = INT_MAX },
	{ .hook = nat64_offload_withdraw_hook, .pf = NFPROTO_IPV6, .hooknum = NF_INET_FORWARD, .priority = INT_MAX },
	{ .hook = nat64_offload_offer_hook, .pf = NFPROTO_IPV4, .hooknum = NF_INET_FORWARD, .priority = INT_MIN },
	{ .hook = nat64_offload_offer_hook, .pf = NFPROTO_IPV6, .hooknum = NF_INET_FORWARD, .priority = INT_MIN },
	{ .hook = nat64_offload_learn_hook, .pf = NFPROTO_IPV4, .hooknum = NF_INET_POST_ROUTING, .priority = INT_MAX },
	{ .hook = nat64_offload_learn_hook, .pf = NFPROTO_IPV6, .hooknum = NF_INET_POST_ROUTING, .priority = INT_MAX },
};

static bool nat64_offload_is_wanted(const struct nat64_snapshot *snapshot)
{
	u32 i;

	for (i = 0; snapshot && i < snapshot->count; i++)
		if (snapshot->entry[i].rules->transit)
			return true;
	return false;
}

static void nat64_offload_free(struct nat64_offload *offload)
{
	synchronize_net();
	nat64_shortcuts_exit(&offload->shortcuts);
	dst_release(offload->route4);
	dst_release(offload->route6);
	kfree(offload);
}

int nat64_offload_prepare(struct nat64_net *nn, const struct nat64_snapshot *snapshot)
{
	struct nat64_offload *offload;
	int ret = -ENOMEM, i;

	if (rcu_access_pointer(nn->offload) || !nat64_offload_is_wanted(snapshot))
		return 0;
	offload = kzalloc(sizeof(*offload), GFP_KERNEL_ACCOUNT);
	if (!offload || nat64_shortcuts_init(&offload->shortcuts, nn)) {
		kfree(offload);
		return -ENOMEM;
	}
	for (i = 0; i < NAT64_OFFLOAD_HOOKS; i++) {
		offload->ops[i] = nat64_offload_ops[i];
		offload->ops[i].priv = &offload->shortcuts;
	}
	offload->route4 = nat64_flowtable_route_alloc(nn->net, 4);
	offload->route6 = nat64_flowtable_route_alloc(nn->net, 6);
	if (offload->route4 && offload->route6)
		ret = nf_register_net_hooks(nn->net, offload->ops, NAT64_OFFLOAD_HOOKS);
	if (ret)
		nat64_offload_free(offload);
	else
		rcu_assign_pointer(nn->offload, offload);
	return ret;
}

void nat64_offload_commit(struct nat64_net *nn)
{
	struct nat64_offload *offload = rcu_dereference_protected(nn->offload, lockdep_is_held(&nn->lock));

	if (!offload || nat64_offload_is_wanted(rcu_dereference_protected(nn->snapshot, lockdep_is_held(&nn->lock))))
		return;
	RCU_INIT_POINTER(nn->offload, NULL);
	nf_unregister_net_hooks(nn->net, offload->ops, NAT64_OFFLOAD_HOOKS);
	nat64_offload_free(offload);
}
