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

/* Of the PREROUTING hooks, in place of priority6 and priority4: after all chains. No value of those settings equals it. */
#define NAT64_TRANSIT_PRIORITY NF_IP_PRI_LAST

/* The hook for IPv4 PREROUTING. Its private data is a struct nat64_front of transit instances. */
nf_hookfn nat64_transit_hook;

/* The first and the last hook of IPv4 OUTPUT, with the same data. */
nf_hookfn nat64_output_first_hook, nat64_output_last_hook;

/* Drops an IPv4 packet whose source is in pool4 if it is forged or its flow is stale. Returns the verdict. */
unsigned int nat64_transit_check_source(const struct nat64_front *front, struct sk_buff *skb,
					const struct nf_hook_state *state);

/* The instance whose pool4 has the address, or NULL. One with the packet's mark takes precedence. */
const struct nat64_entry *nat64_transit_find(const struct nat64_front_view *view, const struct sk_buff *skb,
					     __be32 address);

/* The IPv6 route to the host that has the IPv4 packet's destination port, without a reference; or NULL. */
const struct dst_entry *nat64_transit_host_route(struct nat64_pass *pass, struct sk_buff *skb);

/* As nat64_skb_apply() for a packet that has become IPv4, but rules can still match its Ethernet header. */
void nat64_transit_apply(struct sk_buff *skb, const struct nat64_packet *packet);

/* Sets the input route of a packet that has become IPv4. Returns 0 or -errno. */
int nat64_transit_route_input(struct sk_buff *skb);

/* Hands a packet that has become IPv4 to the stack, as received on pass->in. Takes the packet over. */
void nat64_transit_receive(const struct nat64_pass *pass, struct sk_buff *skb);

#endif
