/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Offers translated flows to the router's flowtable, and creates a shortcut from a packet that has
 * passed all chains of a flow that both families offload. The functions for packets require rcu_read_lock().
 */
#ifndef OSNC_NAT64_OFFLOAD_H
#define OSNC_NAT64_OFFLOAD_H

#include "kmod/nat64/conntrack.h"

/* With the namespace's lock held: starts what the snapshot needs, before it is active. Returns 0 or -errno. */
int nat64_offload_prepare(struct nat64_net *nn, const struct nat64_snapshot *snapshot);
/* With that lock held: stops what the active snapshot does not need. */
void nat64_offload_commit(struct nat64_net *nn);

static inline bool nat64_offload_is_active(const struct nat64_pass *pass)
{
	return unlikely(pass->entry->rules->transit) && nat64_conntrack_may_offload();
}

/* Before the forward chain of the packet's first family: may allow "flow add", and then replaces the packet's route. */
void nat64_offload_offer(const struct nat64_pass *pass, struct sk_buff *skb);

/*
 * After the chains of the first family: observes the mapped packet in those of the second, where it makes the same
 * offer. After true, bottom halves are off, and the caller must send the packet and then call
 * nat64_offload_observe_stop().
 */
bool nat64_offload_observe_start(const struct nat64_snapshot *snapshot, const struct nat64_pass *pass,
				 const struct sk_buff *skb);
void nat64_offload_observe_stop(const struct nat64_pass *pass);
bool nat64_offload_is_observing(const struct sk_buff *skb);
/* The observed packet has been segmented, and this segment is sent next. */
void nat64_offload_observe_segment(const struct sk_buff *segment);
/* If a packet is being observed: it has to be fragmented. */
void nat64_offload_observe_fragmentation(void);

#endif
