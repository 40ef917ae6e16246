/* SPDX-License-Identifier: GPL-2.0-only */
/* TCP segments to an IPv6 host in its peer's name: probes of idle connections (RFC 6146 section 3.5.2.2), and resets. */
#ifndef OSNC_NAT64_PROBE_H
#define OSNC_NAT64_PROBE_H

#include "kmod/nat64/stateful.h"

/*
 * Sends the IPv6 host of this session a segment as its peer would: what lives answers it, and the answer keeps the session. Called under rcu_read_lock(), with
 * the instance's rules in force; holds no lock of the table.
 */
void nat64_probe_send(const struct nat64_stateful *stateful, const struct nat64_event *session);
/* Answers an IPv6 packet with a reset, if it is a segment of an established connection. Under rcu_read_lock(). */
void nat64_reset_send(struct net *net, const struct sk_buff *skb);

#endif
