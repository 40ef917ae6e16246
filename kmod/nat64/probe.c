// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/probe.h"

#include <linux/tcp.h>
#include <net/ip6_checksum.h>
#include <net/ip6_route.h>
#include <net/ipv6.h>
#include <net/l3mdev.h>

#include "kmod/nat64/stats.h"

static void fill(struct sk_buff *skb, const struct flowi6 *flow, const struct tcphdr *segment, u8 hop_limit)
{
	struct ipv6hdr *header = skb_put(skb, sizeof(*header));
	struct tcphdr *tcp = skb_put_data(skb, segment, sizeof(*tcp));

	skb_reset_network_header(skb);
	skb_set_transport_header(skb, sizeof(*header));
	skb->protocol = htons(ETH_P_IPV6);
	ip6_flow_hdr(header, 0, 0);
	header->payload_len = htons(sizeof(*tcp));
	header->nexthdr = IPPROTO_TCP;
	header->hop_limit = hop_limit;
	header->saddr = flow->saddr;
	header->daddr = flow->daddr;
	tcp->source = flow->fl6_sport;
	tcp->dest = flow->fl6_dport;
	tcp->doff = sizeof(*tcp) / 4;
	tcp->check = csum_ipv6_magic(&flow->saddr, &flow->daddr, sizeof(*tcp), IPPROTO_TCP,
				     csum_partial(tcp, sizeof(*tcp), 0));
}

/* The segment gives the sequence number and the flags. Returns false without a route or memory. */
static bool segment_send(struct net *net, struct flowi6 *flow, const struct tcphdr *segment)
{
	struct dst_entry *route = ip6_route_output(net, NULL, flow);
	struct sk_buff *skb = NULL;

	if (!route->error)
		skb = alloc_skb(LL_RESERVED_SPACE(route->dev) + sizeof(struct ipv6hdr) + sizeof(*segment),
				GFP_ATOMIC | __GFP_NOWARN);
	if (!skb) {
		dst_release(route);
		return false;
	}
	skb_reserve(skb, LL_RESERVED_SPACE(route->dev));
	fill(skb, flow, segment, ip6_dst_hoplimit(route));
	skb_dst_set(skb, route);
	ip6_local_out(net, NULL, skb);
	return true;
}

/*
 * No sequence number that the ends would take is known here. One that they do not expect serves better: RFC 9293 section 3.10.7.4 has a connection answer
 * it with an ACK, and a host without the connection with a RST.
 */
void nat64_probe_send(const struct nat64_stateful *stateful, const struct nat64_event *session)
{
	const struct nat64_config *config = &stateful->rules->core;
	struct net *net = stateful->nn->net;
	struct flowi6 flow = {
		.flowi6_proto = IPPROTO_TCP,
		.fl6_sport = session->remote_port,
		.fl6_dport = session->host_port,
	};
	struct nat64_in6 peer;

	if (!config->pool6.length || !session->remote_port)
		return;
	nat64_embed(&config->pool6, session->remote, &peer);
	memcpy(&flow.saddr, &peer, sizeof(peer));
	memcpy(&flow.daddr, &session->host, sizeof(flow.daddr));
	if (segment_send(net, &flow, &(struct tcphdr){ .ack = 1 }))
		nat64_count(stateful->instance, probes_sent);
}

void nat64_reset_send(struct net *net, const struct sk_buff *skb)
{
	const struct ipv6hdr *header = ipv6_hdr(skb);
	struct flowi6 flow = {
		.flowi6_proto = IPPROTO_TCP,
		.flowi6_l3mdev = l3mdev_master_ifindex_rcu(skb->dev),
		.saddr = header->daddr,
		.daddr = header->saddr,
	};
	u8 protocol = header->nexthdr;
	struct tcphdr tcp;
	__be16 fragment;
	const int at = ipv6_skip_exthdr(skb, skb_network_offset(skb) + sizeof(*header), &protocol, &fragment);

	if (at < 0 || protocol != IPPROTO_TCP || fragment)
		return;
	if (skb_copy_bits(skb, at, &tcp, sizeof(tcp)))
		return;
	/* RFC 9293 section 3.10.7.1. A segment without ACK is of no established connection. */
	if (tcp.rst || !tcp.ack)
		return;
	flow.fl6_sport = tcp.dest;
	flow.fl6_dport = tcp.source;
	segment_send(net, &flow, &(struct tcphdr){ .seq = tcp.ack_seq, .rst = 1 });
}
