// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/mark.h"

#include "kmod/nat64/skb.h"

/* Reassembly overwrites the middle of skb->cb, and segmentation for NFQUEUE its end. No packet meets both. */
static u32 *nat64_mark_slot(struct sk_buff *skb, bool is_fragmented)
{
	if (is_fragmented)
		return (u32 *)(skb->cb + sizeof(skb->cb) - sizeof(u32));
	return &NAT64_CB(skb)->mark4;
}

void nat64_mark_save(const struct nat64_rules *rules, struct sk_buff *skb)
{
	*nat64_mark_slot(skb, false) = skb->mark;
	*nat64_mark_slot(skb, true) = skb->mark;
	IP6CB(skb)->flags |= NAT64_CB_MARK_SAVED;
	skb->mark = nat64_mark_translate(rules, skb->mark);
}

unsigned int nat64_mark_restore_hook(void *private, struct sk_buff *skb, const struct nf_hook_state *state)
{
	if (likely(!(IP6CB(skb)->flags & NAT64_CB_MARK_SAVED)))
		return NF_ACCEPT;
	IP6CB(skb)->flags &= ~NAT64_CB_MARK_SAVED;
	skb->mark = *nat64_mark_slot(skb, IP6CB(skb)->frag_max_size);
	return NF_ACCEPT;
}
