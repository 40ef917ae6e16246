// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/path.h"

#include <linux/tcp.h>

#include "kmod/nat64/core/table.h"
#include "kmod/nat64/conntrack.h"
#include "kmod/nat64/drop.h"
#include "kmod/nat64/fragment.h"
#include "kmod/nat64/hostport.h"
#include "kmod/nat64/native.h"
#include "kmod/nat64/offload.h"
#include "kmod/nat64/probe.h"
#include "kmod/nat64/route.h"
#include "kmod/nat64/skb.h"
#include "kmod/nat64/stats.h"
#include "kmod/nat64/trace.h"

bool nat64_path_covers(const struct nat64_rules *rules, const struct sk_buff *skb, u8 family)
{
	struct nat64_in6 v6;

	if (family == 4 && rules->mode == OSNC_NAT64_STATEFUL)
		return nat64_pool4_has(rules->pool4, ip_hdr(skb)->daddr);
	if (family == 4)
		return nat64_covers_4(&rules->core, ip_hdr(skb)->daddr);
	memcpy(&v6, &ipv6_hdr(skb)->daddr, sizeof(v6));
	return nat64_covers_6(&rules->core, &v6);
}

const struct nat64_entry *nat64_path_entry(const struct nat64_snapshot *snapshot, u32 id)
{
	u32 i;

	for (i = 0; snapshot && i < snapshot->count; i++)
		if (snapshot->entry[i].instance->id == id)
			return &snapshot->entry[i];
	return NULL;
}

bool nat64_path_is_hosts(struct net *net, const struct net_device *in, const struct nat64_rules *rules,
			 const struct nat64_flow *flow, __be32 destination, enum nat64_verdict verdict)
{
	switch (verdict) {
	case NAT64_OK:
	case NAT64_FILTERED:
	case NAT64_SUBSCRIBER_SESSIONS:
	case NAT64_SESSION_LIMIT:
	case NAT64_NO_MEMORY:
	case NAT64_FRAGMENT_HELD: /* another CPU may have it */
		return false;
	case NAT64_SYN_HELD:
		if (rules->own_syn &&
		    !nat64_hostport_bound(net, NAT64_L4_TCP, destination, flow->outer.destination_port))
			return false;
		fallthrough;
	default:
		return nat64_route_local4(net, in, destination);
	}
}

/* An IPv4 destination that is an instance's only because pool6 takes any: it need not want it, and what is the router's own or native is the stack's. */
static bool is_passed_over(const struct nat64_pass *pass, struct sk_buff *skb)
{
	return !pass->entry->rules->embed_destinations ||
	       (!pass->device &&
		(nat64_route_local4(pass->net, pass->in, ip_hdr(skb)->daddr) || nat64_native_input4(pass, skb)));
}

static bool in_eamt(const struct nat64_eamt *eamt, __be32 destination)
{
	struct nat64_in6 v6;

	return eamt && nat64_eamt_46(eamt, destination, &v6);
}

/* Whether an instance may have a word to say about it: a few instructions, for each that has none. */
static __always_inline bool concerns(const struct nat64_rules *rules, const struct sk_buff *skb, u8 family)
{
	const struct nat64_eamt *eamt = rules->core.eamt;
	struct nat64_in6 v6;

	if (family == 4)
		return rules->mode != OSNC_NAT64_STATELESS || rules->embed_destinations ||
		       (eamt && !nat64_eamt_far4(eamt, ip_hdr(skb)->daddr));
	if (nat64_pool6_contains(rules, &ipv6_hdr(skb)->daddr))
		return true;
	memcpy(&v6, &ipv6_hdr(skb)->daddr, sizeof(v6));
	return eamt ? !nat64_eamt_far6(eamt, &v6) : rules->mode == NAT64_MODE_MAPT;
}

/* What one instance has to say. NAT64_NOT_OURS: nothing. */
static __always_inline enum nat64_verdict ask(const struct nat64_snapshot *snapshot, const struct nat64_span *span,
					      struct sk_buff *skb, u8 family, enum nat64_verdict parsed,
					      struct nat64_pass *pass)
{
	const struct nat64_rules *rules = pass->entry->rules;

	if (unlikely(parsed != NAT64_OK)) {
		if (!nat64_path_covers(rules, skb, family))
			return NAT64_NOT_OURS;
		pass->map.embedded = family == 4 && rules->mode == OSNC_NAT64_STATELESS &&
				     !in_eamt(rules->core.eamt, ip_hdr(skb)->daddr);
		return parsed;
	}
	if (unlikely(pass->flow.outer.flags & NAT64_F_FRAGMENTED))
		return nat64_fragment_map(snapshot, span, skb, pass);
	return family == 6 ? nat64_mapping_64(pass->entry, skb, &pass->flow, &pass->map, pass->peek)
			   : nat64_mapping_46(pass->entry, skb, &pass->flow, &pass->map);
}

static __always_inline enum nat64_verdict nat64_path_find(const struct nat64_snapshot *snapshot,
							  const struct nat64_span *span, struct sk_buff *skb, u8 family,
							  struct nat64_pass *pass)
{
	const enum nat64_verdict parsed = nat64_skb_parse(skb, family, &pass->packet, &pass->flow);
	const struct nat64_entry *entry = &snapshot->entry[span->first], *end = entry + span->count, *catch_all = NULL;
	enum nat64_verdict verdict, caught = NAT64_NOT_OURS;

	for (; entry < end; entry++) {
		if ((skb->mark ^ entry->rules->mark) & entry->rules->mark_mask)
			continue;
		if (!concerns(entry->rules, skb, family))
			continue;
		pass->entry = entry;
		verdict = ask(snapshot, span, skb, family, parsed, pass);
		if (verdict == NAT64_NOT_OURS)
			continue;
		if (family == 6)
			return verdict;
		if (entry->rules->mode == OSNC_NAT64_STATEFUL) {
			/* it may not have been parsed */
			if (verdict != NAT64_OK && !pass->device &&
			    nat64_path_is_hosts(pass->net, pass->in, entry->rules, &pass->flow, ip_hdr(skb)->daddr,
						verdict))
				continue;
			return verdict;
		}
		if (likely(!pass->map.embedded))
			return verdict;
		/* An EAMT entry or a pool4 of an instance behind this one goes before its prefix, that takes any destination. */
		if (!catch_all && !is_passed_over(pass, skb)) {
			catch_all = entry;
			caught = verdict;
		}
	}
	if (!catch_all || pass->entry == catch_all)
		return caught;
	pass->entry = catch_all;
	return ask(snapshot, span, skb, family, parsed, pass);
}

enum nat64_verdict nat64_path_find6(const struct nat64_snapshot *snapshot, const struct nat64_span *span,
				    struct sk_buff *skb, struct nat64_pass *pass)
{
	return nat64_path_find(snapshot, span, skb, 6, pass);
}

enum nat64_verdict nat64_path_find4(const struct nat64_snapshot *snapshot, const struct nat64_span *span,
				    struct sk_buff *skb, struct nat64_pass *pass)
{
	return nat64_path_find(snapshot, span, skb, 4, pass);
}

static bool nat64_path_is_silent(const struct nat64_pass *pass, enum nat64_verdict verdict)
{
	const struct nat64_rules *rules = pass->entry->rules;

	/* EINVAL is the result of a blackhole route or rule. */
	if (verdict == NAT64_NO_ROUTE)
		return rules->transit && pass->fault.error == -EINVAL;
	/* RFC 6146 3.4: a stateful instance discards UDP without a checksum silently. An error would fail the socket. */
	return rules->mode == OSNC_NAT64_STATEFUL && (verdict == NAT64_UDP_ZERO || verdict == NAT64_UDP_ZERO_FRAGMENT);
}

unsigned int nat64_path_refuse(struct nat64_pass *pass, struct sk_buff *skb, u8 family, enum nat64_verdict verdict)
{
	const struct nat64_instance *instance = pass->entry->instance;

	nat64_count(instance, verdict[verdict]);
	if (verdict == NAT64_FRAGMENT_HELD)
		return NF_STOLEN;
	trace_nat64_drop(pass->net, instance, skb, family, verdict);
	if (unlikely(pass->device))
		dev_core_stats_tx_dropped_inc(pass->in);
	/* In a fail-over pair, the session may yet arrive from the peer. */
	if (verdict == NAT64_NO_SESSION && family == 6 && !pass->entry->rules->policy.failover)
		nat64_reset_send(pass->net, skb);
	pass->fault.device = pass->device;
	if (family == 4 && pass->entry->rules->transit)
		nat64_conntrack_restore_source(skb);
	if (!nat64_path_is_silent(pass, verdict))
		nat64_error_send(skb, family, instance, verdict, &pass->fault);
	nat64_drop(skb, verdict);
	return NF_STOLEN;
}

nat64_path_fn *nat64_path_again(bool device, u8 family)
{
	if (device)
		return family == 6 ? nat64_path64_device : nat64_path46_device;
	return family == 6 ? nat64_path64 : nat64_path46;
}

unsigned int nat64_path_segments(const struct nat64_snapshot *snapshot, const struct nat64_span *span,
				 struct sk_buff *skb, u8 family, struct nat64_pass *pass)
{
	const struct nf_hook_state state = { .net = pass->net, .in = pass->in, .out = pass->in, .sk = pass->sk };
	nat64_path_fn *const path = pass->local ? nat64_path64_local : nat64_path_again(pass->device, family);
	const bool is_observed = nat64_offload_is_observing(skb);
	struct sk_buff *segment, *next;

	nat64_count(pass->entry->instance, segmented);
	segment = nat64_skb_segment(skb, 0);
	if (IS_ERR(segment)) {
		nat64_count(pass->entry->instance, verdict[NAT64_BIG_TCP]);
		return NF_STOLEN;
	}
	skb_list_walk_safe(segment, segment, next)
	{
		skb_mark_not_on_list(segment);
		if (is_observed)
			nat64_offload_observe_segment(segment);
		if (path(snapshot, span, segment, &state) != NF_STOLEN)
			nat64_drop(segment, NAT64_NOT_OURS);
	}
	return NF_STOLEN;
}

void nat64_path_clamp(struct nat64_pass *pass, unsigned int mtu6, unsigned int mtu4)
{
	const unsigned int headers6 = sizeof(struct ipv6hdr) + sizeof(struct tcphdr);
	const unsigned int headers4 = sizeof(struct iphdr) + sizeof(struct tcphdr);
	const unsigned int mss = min(mtu6 - headers6, mtu4 - headers4);

	if (nat64_clamp_mss(&pass->flow, &pass->packet, min(mss, 0xffffU)))
		nat64_count(pass->entry->instance, clamped);
}
