// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/conntrack.h"

#include <net/ip.h>
#include <net/netfilter/nf_conntrack.h>
#include <net/netfilter/nf_conntrack_helper.h>
#include <net/netfilter/nf_conntrack_l4proto.h>

#if IS_ENABLED(CONFIG_NF_CONNTRACK)

/* On Linux 6.1, nfct_help() would make this module depend on nf_conntrack, for a check of unconfirmed entries. */
static const struct nf_conntrack_helper *nat64_conntrack_helper(const struct nf_conn *ct)
{
	const struct nf_ct_ext *extensions = ct->ext;
	const struct nf_conn_help *help;

	if (!nf_ct_ext_exist(ct, NF_CT_EXT_HELPER) || !nf_ct_is_confirmed(ct))
		return NULL;
	help = (const void *)extensions + extensions->offset[NF_CT_EXT_HELPER];
	return rcu_dereference(help->helper);
}

static bool nat64_conntrack_run_helper(const struct nat64_half *outer, struct sk_buff *skb)
{
	const struct nf_conntrack_helper *helper;
	enum ip_conntrack_info info;
	struct nf_conn *ct = nf_ct_get(skb, &info);

	if (!ct || (outer->upper != NAT64_TCP && outer->upper != NAT64_UDP) || outer->flags & NAT64_F_FRAGMENTED)
		return true;
	helper = nat64_conntrack_helper(ct);
	/* Under IPv6 NAT, a helper would resize the payload, which has been parsed already. */
	if (!helper || info == IP_CT_RELATED_REPLY || ct->status & IPS_NAT_MASK)
		return true;
	/* A helper in user space asks for a queue, which the packet bypasses. */
	return (helper->help(skb, outer->l4, ct, info) & NF_VERDICT_MASK) != NF_DROP;
}

bool nat64_conntrack_finish(const struct nat64_pass *pass, struct sk_buff *skb)
{
	const struct nf_ct_hook *hook = rcu_dereference(nf_ct_hook);
	enum ip_conntrack_info info;
	const struct nf_conn *ct = nf_ct_get(skb, &info);

	if (ct && hook && !nf_ct_is_template(ct)) {
		/* Confirmation can replace the entry with that of a concurrent packet. */
		if (!nf_ct_is_confirmed(ct) && hook->confirm(skb) != NF_ACCEPT)
			return false;
		/* A packet that was routed into a device has been through POSTROUTING. */
		if (!pass->device && !nat64_conntrack_run_helper(&pass->flow.outer, skb))
			return false;
	}
	nf_reset_ct(skb);
	return true;
}

/* The next lookup removes an expired entry. A packet on another CPU must not refresh it until then. */
static void nat64_conntrack_expire(struct nf_conn *ct)
{
	set_bit(IPS_FIXED_TIMEOUT_BIT, &ct->status);
	WRITE_ONCE(ct->timeout, nfct_time_stamp);
}

/* from is the entry's tuple whose source is in pool4. False for a protocol that has no sessions. */
static bool nat64_conntrack_read_tuple(const struct nf_conntrack_tuple *from, struct nat64_tuple4 *tuple)
{
	*tuple = (struct nat64_tuple4){
		.pool = from->src.u3.ip,
		.remote = from->dst.u3.ip,
		.pool_port = from->src.u.all,
		.remote_port = from->dst.u.all,
	};
	switch (from->dst.protonum) {
	case IPPROTO_TCP:
		tuple->l4 = NAT64_L4_TCP;
		return true;
	case IPPROTO_UDP:
		tuple->l4 = NAT64_L4_UDP;
		return true;
	case IPPROTO_ICMP:
		tuple->l4 = NAT64_L4_ICMP;
		tuple->remote_port = 0;
		return true;
	default:
		return false;
	}
}

static bool nat64_conntrack_is_own_reset(const struct sk_buff *skb)
{
	const struct tcphdr *header;
	struct tcphdr copy;

	if (skb->skb_iif || ip_hdr(skb)->protocol != IPPROTO_TCP)
		return false;
	header = skb_header_pointer(skb, ip_hdrlen(skb), sizeof(copy), &copy);
	return header && header->rst;
}

bool nat64_conntrack_claim(const struct nat64_entry *entry, const struct sk_buff *skb, u8 family)
{
	const struct nat64_stateful *stateful = entry->instance->stateful;
	enum ip_conntrack_info info;
	struct nf_conn *ct = nf_ct_get(skb, &info);
	enum ip_conntrack_dir direction;
	struct nat64_tuple4 tuple;
	bool is_new;

	if (!stateful || !ct || nf_ct_is_template(ct))
		return true;
	direction = CTINFO2DIR(info);
	is_new = !nf_ct_is_confirmed(ct);
	if (family == 4) {
		/* POSTROUTING has confirmed a new entry, but the rules have seen it as new. */
		is_new = info == IP_CT_NEW || info == IP_CT_RELATED;
		direction = !direction;
	}
	/* An ICMP error has the entry of the packet that it quotes, and the table has found that packet's session. */
	if (ip_hdr(skb)->protocol == IPPROTO_ICMP && (info == IP_CT_RELATED || info == IP_CT_RELATED_REPLY))
		return true;
	if (!nat64_conntrack_read_tuple(&ct->tuplehash[direction].tuple, &tuple))
		return true;
	if (nat64_table_claim(stateful->table, &tuple, is_new))
		return true;
	/* A SYN that the IPv6 firewall rejects has created no session. */
	if (family == 6 && nat64_conntrack_is_own_reset(skb))
		return true;
	/* The router's own flows have no sessions, even if pool4 has its address by mistake. */
	if (inet_addr_type(nf_ct_net(ct), tuple.pool) == RTN_LOCAL)
		return true;
	nat64_conntrack_expire(ct);
	return false;
}

bool nat64_conntrack_is_reply(const struct sk_buff *skb)
{
	enum ip_conntrack_info info;

	return nf_ct_get(skb, &info) && CTINFO2DIR(info) == IP_CT_DIR_REPLY;
}

void nat64_conntrack_forget_source_nat(const struct sk_buff *skb)
{
	enum ip_conntrack_info info;
	struct nf_conn *ct = nf_ct_get(skb, &info);

	if (ct && ct->status & IPS_SRC_NAT && nf_ct_is_confirmed(ct))
		nat64_conntrack_expire(ct);
}

void nat64_conntrack_restore_source(struct sk_buff *skb)
{
	enum ip_conntrack_info info;
	const struct nf_conn *ct = nf_ct_get(skb, &info);

	if (!ct || !(ct->status & IPS_NAT_MASK) || skb_ensure_writable(skb, ip_hdrlen(skb)))
		return;
	ip_hdr(skb)->saddr = ct->tuplehash[CTINFO2DIR(info)].tuple.src.u3.ip;
	ip_send_check(ip_hdr(skb));
}

void nat64_conntrack_read_before_nat6(const struct sk_buff *skb, struct nat64_half *half)
{
	enum ip_conntrack_info info;
	const struct nf_conn *ct = nf_ct_get(skb, &info);
	const struct nf_conntrack_tuple *tuple;

	if (!ct || !(ct->status & IPS_NAT_MASK))
		return;
	tuple = &ct->tuplehash[CTINFO2DIR(info)].tuple;
	memcpy(&half->source, &tuple->src.u3, sizeof(half->source));
	memcpy(&half->destination, &tuple->dst.u3, sizeof(half->destination));
	half->source_port = tuple->src.u.all;
	half->destination_port = half->upper == NAT64_ECHO ? tuple->src.u.icmp.id : tuple->dst.u.all;
}

/* Of the properties that make "flow add" skip an entry, only this bit needs no extension. */
void __nat64_conntrack_forbid_offload(const struct sk_buff *skb)
{
	enum ip_conntrack_info info;
	struct nf_conn *ct = nf_ct_get(skb, &info);

	if (!ct || nf_ct_is_template(ct))
		return;
	/* The lock orders this with nat64_conntrack_allow_offload(). */
	spin_lock_bh(&ct->lock);
	set_bit(IPS_NAT_CLASH_BIT, &ct->status);
	spin_unlock_bh(&ct->lock);
	/* The bit also keeps conntrack from assuring a UDP stream, which a full table would then evict. */
	if (nf_ct_protonum(ct) != IPPROTO_UDP)
		return;
	if ((READ_ONCE(ct->status) & (IPS_SEEN_REPLY | IPS_ASSURED)) != IPS_SEEN_REPLY)
		return;
	if (time_after(jiffies, ct->proto.udp.stream_ts))
		set_bit(IPS_ASSURED_BIT, &ct->status);
}

bool nat64_conntrack_is_established(const struct nf_conn *ct)
{
	const unsigned long wanted = IPS_CONFIRMED | IPS_SEEN_REPLY;

	/* An entry of a real NAT clash has a fixed timeout. */
	if ((READ_ONCE(ct->status) & (wanted | IPS_DYING | IPS_FIXED_TIMEOUT | IPS_SEQ_ADJUST)) != wanted)
		return false;
	if (nf_ct_protonum(ct) == IPPROTO_TCP)
		return READ_ONCE(ct->proto.tcp.state) == TCP_CONNTRACK_ESTABLISHED;
	return nf_ct_protonum(ct) == IPPROTO_UDP;
}

/* When a flowtable's entry ends, the kernel deducts its timeout from conntrack's, although the flow may be active. */
static bool nat64_conntrack_outlives_offload(const struct nf_conn *ct)
{
#if IS_ENABLED(CONFIG_NF_FLOW_TABLE)
	const struct nf_tcp_net *tcp = nf_tcp_pernet(nf_ct_net(ct));
	const struct nf_udp_net *udp = nf_udp_pernet(nf_ct_net(ct));

	if (nf_ct_protonum(ct) == IPPROTO_TCP)
		return tcp->timeouts[TCP_CONNTRACK_ESTABLISHED] > tcp->offload_timeout;
	return udp->timeouts[UDP_CT_REPLIED] > udp->offload_timeout;
#else
	return false;
#endif
}

bool nat64_conntrack_allow_offload(const struct sk_buff *skb)
{
	struct nf_conn *ct = (struct nf_conn *)skb_nfct(skb);
	bool is_alone;

	if (!ct || test_bit(IPS_OFFLOAD_BIT, &ct->status) || !nat64_conntrack_is_established(ct))
		return false;
	if (!nat64_conntrack_outlives_offload(ct))
		return false;
	/*
	 * Another packet, on a CPU or in NFQUEUE, could add the flow with a real route. It would hold a reference beside
	 * the table's and this packet's. A packet that comes later forbids offloading again before it reaches a chain.
	 */
	spin_lock_bh(&ct->lock);
	is_alone = refcount_read(&ct->ct_general.use) == 2;
	if (is_alone)
		clear_bit(IPS_NAT_CLASH_BIT, &ct->status);
	spin_unlock_bh(&ct->lock);
	return is_alone;
}

void nat64_conntrack_refresh(struct nf_conn *ct, u32 time)
{
	if (!nat64_conntrack_is_established(ct))
		return;
	if (nf_ct_protonum(ct) == IPPROTO_TCP)
		time += nf_tcp_pernet(nf_ct_net(ct))->timeouts[TCP_CONNTRACK_ESTABLISHED];
	else
		time += nf_udp_pernet(nf_ct_net(ct))->timeouts[UDP_CT_REPLIED];
	if ((s32)(time - READ_ONCE(ct->timeout)) > 0)
		WRITE_ONCE(ct->timeout, time);
}

#else

bool nat64_conntrack_is_established(const struct nf_conn *ct)
{
	return false;
}

bool nat64_conntrack_allow_offload(const struct sk_buff *skb)
{
	return false;
}

void nat64_conntrack_refresh(struct nf_conn *ct, u32 time)
{
}

bool nat64_conntrack_is_reply(const struct sk_buff *skb)
{
	return false;
}

void nat64_conntrack_forget_source_nat(const struct sk_buff *skb)
{
}

bool nat64_conntrack_claim(const struct nat64_entry *entry, const struct sk_buff *skb, u8 family)
{
	return true;
}

void nat64_conntrack_restore_source(struct sk_buff *skb)
{
}

void nat64_conntrack_read_before_nat6(const struct sk_buff *skb, struct nat64_half *half)
{
}

void __nat64_conntrack_forbid_offload(const struct sk_buff *skb)
{
}

bool nat64_conntrack_finish(const struct nat64_pass *pass, struct sk_buff *skb)
{
	return true;
}

#endif
