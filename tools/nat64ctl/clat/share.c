// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Shares the host's IPv6 address: the CLAT gets a unique local address, which the host masquerades. The table belongs to
 * its socket, so the kernel removes it when the process ends, and "nft flush ruleset" spares it.
 */
#include <errno.h>
#include <netinet/ip6.h>
#include <stdio.h>
#include <sys/random.h>

#include "tools/nat64ctl/clat/nftables.h"
#include "tools/nat64ctl/clat/path.h"

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>

#define SOURCE_NAT_PRIORITY 100

static int clat_share_put_chain(struct nl_msg *message)
{
	struct nlattr *hook = nla_nest_start(message, NFTA_CHAIN_HOOK | NLA_F_NESTED);

	if (!hook || nla_put_u32(message, NFTA_HOOK_HOOKNUM, htonl(NF_INET_POST_ROUTING)) ||
	    nla_put_u32(message, NFTA_HOOK_PRIORITY, htonl(SOURCE_NAT_PRIORITY)))
		return -ENOMEM;
	return nla_nest_end(message, hook) || nla_put_string(message, NFTA_CHAIN_TYPE, "nat");
}

static int clat_share_put_load(struct nl_msg *message)
{
	struct clat_nft_expression load;

	if (clat_nft_expression_begin(message, "payload", &load) ||
	    nla_put_u32(message, NFTA_PAYLOAD_DREG, htonl(NFT_REG_1)) ||
	    nla_put_u32(message, NFTA_PAYLOAD_BASE, htonl(NFT_PAYLOAD_NETWORK_HEADER)))
		return -ENOMEM;
	return nla_put_u32(message, NFTA_PAYLOAD_OFFSET, htonl(offsetof(struct ip6_hdr, ip6_src))) ||
	       nla_put_u32(message, NFTA_PAYLOAD_LEN, htonl(sizeof(struct in6_addr))) ||
	       clat_nft_expression_end(message, &load);
}

static int clat_share_put_comparison(struct nl_msg *message, const struct in6_addr *address)
{
	struct clat_nft_expression compare;
	struct nlattr *data;

	if (clat_nft_expression_begin(message, "cmp", &compare) ||
	    nla_put_u32(message, NFTA_CMP_SREG, htonl(NFT_REG_1)) ||
	    nla_put_u32(message, NFTA_CMP_OP, htonl(NFT_CMP_EQ)))
		return -ENOMEM;
	data = nla_nest_start(message, NFTA_CMP_DATA | NLA_F_NESTED);
	if (!data || nla_put(message, NFTA_DATA_VALUE, sizeof(*address), address))
		return -ENOMEM;
	return nla_nest_end(message, data) || clat_nft_expression_end(message, &compare);
}

/* ip6 saddr ADDRESS masquerade */
static int clat_share_put_expressions(struct nl_msg *message, const void *address)
{
	struct clat_nft_expression masquerade;

	if (clat_share_put_load(message) || clat_share_put_comparison(message, address))
		return -ENOMEM;
	return clat_nft_expression_begin(message, "masq", &masquerade) || clat_nft_expression_end(message, &masquerade);
}

int clat_share_start(struct clat_path *path, struct in6_addr *address, struct keel_buffer *error)
{
	char name[sizeof("nat64-clat-") + IF_NAMESIZE];
	const struct clat_nft_table table = { .family = NFPROTO_IPV6,
					      .flags = NFT_TABLE_F_OWNER,
					      .name = name,
					      .chain = "postrouting",
					      .put_chain = clat_share_put_chain,
					      .put_expressions = clat_share_put_expressions,
					      .context = address };
	int ret;

	if (getrandom(address, sizeof(*address), 0) != sizeof(*address))
		return -errno;
	address->s6_addr[0] = 0xfd;
	snprintf(name, sizeof(name), "nat64-clat-%s", path->uplink);
	path->sharing = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
	ret = path->sharing < 0 ? -errno : clat_nft_create(path->sharing, &table);
	if (ret)
		keel_buffer_printf(error, "cannot create the nftables table %s: %s%s", name, strerror(-ret),
				   ret == -EPERM ? "; is another CLAT running on this device?" : "");
	return ret;
}
