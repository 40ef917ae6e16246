/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Transit mode: the IPv4 side of a stateful instance behaves like a host behind the router. Translated packets enter
 * their input device's ingress chains and IPv4 PREROUTING. Packets to pool4 pass FORWARD and POSTROUTING before they
 * are translated. All functions require rcu_read_lock().
 */
#ifndef OSNC_NAT64_TRANSIT_H
#define OSNC_NAT64_TRANSIT_H

#include <linux/netfilter_ipv4.h>

#include "kmod/nat64/path.h"

/* Of the IPv4 hooks, in place of priority4: after destination NAT. No value of that setting equals it. */
#define NAT64_TRANSIT_PRIORITY NF_IP_PRI_LAST

/* The hook for IPv4 PREROUTING and OUTPUT. Its private data is a struct nat64_front of transit instances. */
nf_hookfn nat64_transit_hook;

/* The first hook of IPv4 OUTPUT, with the same data. It shows the chains the IPv6 host's device as the output device. */
nf_hookfn nat64_transit_output_hook;

/* As nat64_skb_apply() for a packet that has become IPv4, but rules can still match its Ethernet header. */
void nat64_transit_apply(struct sk_buff *skb, const struct nat64_packet *packet);

/* Hands a packet that has become IPv4 to the stack, as received on pass->in. Takes the packet over. */
void nat64_transit_receive(const struct nat64_pass *pass, struct sk_buff *skb);

#endif
