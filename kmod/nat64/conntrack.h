/* SPDX-License-Identifier: GPL-2.0-only */
/* Conntrack's work in IPv6 POSTROUTING, for packets that leave as IPv4 and never get there. */
#ifndef OSNC_NAT64_CONNTRACK_H
#define OSNC_NAT64_CONNTRACK_H

#include <linux/skbuff.h>

#include "kmod/nat64/path.h"

/*
 * Confirms the packet's conntrack entry, runs its helper and detaches it. The packet must still be as the IPv6 host
 * sent it; a helper may move its data. Returns false if the packet must be dropped. Requires rcu_read_lock().
 */
bool nat64_conntrack_finish(const struct nat64_pass *pass, struct sk_buff *skb);

#endif
