// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/amend.h"

#include <linux/netfilter.h>
#include <linux/netfilter_ipv4.h>
#include <linux/udp.h>
#include <net/ip.h>

#include "kmod/nat64/device.h"
#include "kmod/nat64/path.h"

static bool nat64_amend_is_wanted(const struct nat64_entry *entry)
{
	const struct nat64_rules *rules = entry ? entry->rules : NULL;

	if (!rules || !rules->core.amend_udp_zero)
		return false;
	if (rules->mode == OSNC_NAT64_STATEFUL)
		return !rules->settings.value[OSNC_NAT64_SETTING_HOOKS];
	return rules->core.mapt && rules->core.mapt->basic;
}

/* A datagram that is left without a checksum is counted by the translation. */
static void nat64_amend_datagram(struct sk_buff *skb)
{
	const unsigned int offset = ip_hdrlen(skb);
	struct udphdr copy, *udp = skb_header_pointer(skb, offset, sizeof(copy), &copy);
	unsigned int length;

	if (!udp || udp->check)
		return;
	length = ntohs(udp->len);
	if (length < sizeof(*udp) || length > skb->len - offset || skb_ensure_writable(skb, offset + sizeof(*udp)))
		return;
	udp = (struct udphdr *)(skb->data + offset);
	udp->check = csum_tcpudp_magic(ip_hdr(skb)->saddr, ip_hdr(skb)->daddr, length, IPPROTO_UDP,
				       skb_checksum(skb, (int)offset, (int)length, 0));
	if (!udp->check)
		udp->check = CSUM_MANGLED_0;
	skb->ip_summed = CHECKSUM_NONE;
}

static unsigned int nat64_amend_hook(void *private, struct sk_buff *skb, const struct nf_hook_state *state)
{
	if (ip_hdr(skb)->protocol != IPPROTO_UDP || !nat64_device_is(state->out))
		return NF_ACCEPT;
	if (ip_is_fragment(ip_hdr(skb)) || skb_is_gso(skb) || skb->ip_summed == CHECKSUM_PARTIAL)
		return NF_ACCEPT;
	if (nat64_amend_is_wanted(nat64_device_entry(state->out)))
		nat64_amend_datagram(skb);
	return NF_ACCEPT;
}

static const struct nf_hook_ops nat64_amend_ops = {
	.hook = nat64_amend_hook,
	.pf = NFPROTO_IPV4,
	.hooknum = NF_INET_POST_ROUTING,
	.priority = NF_IP_PRI_LAST - 1, /* after source NAT */
};

void nat64_amend_commit(struct nat64_net *nn, const struct nat64_snapshot *snapshot)
{
	bool is_wanted = false;
	u32 i;

	for (i = 0; snapshot && i < snapshot->count; i++)
		is_wanted |= nat64_amend_is_wanted(&snapshot->entry[i]);
	if (is_wanted == nn->amends)
		return;
	if (!is_wanted) {
		nf_unregister_net_hook(nn->net, &nat64_amend_ops);
		nn->amends = false;
		return;
	}
	/* The commit cannot fail any more; the next one tries again. */
	nn->amends = !nf_register_net_hook(nn->net, &nat64_amend_ops);
	if (!nn->amends)
		pr_warn("nat64: cannot register a hook: a device drops fragmented UDP without a checksum\n");
}
