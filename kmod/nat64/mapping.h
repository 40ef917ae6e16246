/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What becomes of a flow's addresses: the one thing in which a stateless and a stateful instance differ. NAT64_OK fills map; NAT64_NOT_OURS leaves the
 * packet to the next instance, and at last to the stack; any other verdict refuses it, and nothing of it may have been changed. Called under
 * rcu_read_lock(), from softirq or with bottom halves on; the packet's octets are the stack's still.
 */
#ifndef OSNC_NAT64_MAPPING_H
#define OSNC_NAT64_MAPPING_H

#include <linux/skbuff.h>

#include "kmod/nat64/core/mapt.h"
#include "kmod/nat64/error_source.h"
#include "kmod/nat64/mapcache.h"
#include "kmod/nat64/namespace.h"
#include "kmod/nat64/stateful.h"

/* Completes the verdict of a stateless instance: an ICMP error is not lost for its source address. */
static inline enum nat64_verdict nat64_mapping_finish(const struct nat64_entry *entry, const struct sk_buff *skb,
						      const struct nat64_flow *flow, struct nat64_map *map,
						      enum nat64_verdict verdict)
{
	if (likely(verdict == NAT64_OK) || flow->outer.upper != NAT64_ERROR)
		return verdict;
	return nat64_error_source_map(dev_net(skb->dev), skb->dev, &entry->rules->core, flow, map, verdict);
}

/* MAP-T, the mode above OSNC_NAT64_STATEFUL, depends on ports and so bypasses the cache, which keeps no errors anyway. */
static inline enum nat64_verdict nat64_mapping_64(const struct nat64_entry *entry, struct sk_buff *skb,
						  const struct nat64_flow *flow, struct nat64_map *map, bool peek)
{
	if (entry->rules->mode == OSNC_NAT64_STATEFUL) {
		if (peek)
			return nat64_stateful_peek_64(entry, skb, flow, map);
		return nat64_stateful_64(entry, skb, flow, map);
	}
	if (entry->rules->mode > OSNC_NAT64_STATEFUL && flow->outer.upper != NAT64_ERROR)
		return nat64_mapt_64(&entry->rules->core, flow, 0, map);
	return nat64_mapping_finish(entry, skb, flow, map, nat64_mapcache_64(entry, flow, map));
}

static inline enum nat64_verdict nat64_mapping_46(const struct nat64_entry *entry, struct sk_buff *skb,
						  const struct nat64_flow *flow, struct nat64_map *map)
{
	if (entry->rules->mode == OSNC_NAT64_STATEFUL)
		return nat64_stateful_46(entry, skb, flow, map);
	if (entry->rules->mode > OSNC_NAT64_STATEFUL && flow->outer.upper != NAT64_ERROR)
		return nat64_mapt_46(&entry->rules->core, flow, map);
	return nat64_mapping_finish(entry, skb, flow, map, nat64_mapcache_46(entry, flow, map));
}

#endif
