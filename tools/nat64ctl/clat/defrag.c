// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A stateless instance cannot translate fragments of ICMP messages, such as large pings. Connection tracking reassembles
 * them first. Any nftables rule with a ct expression turns it on, even in a chain that no packet enters.
 */
#include <errno.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/clat/nftables.h"
#include "tools/nat64ctl/clat/path.h"

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>

static int clat_defrag_put_expressions(struct nl_msg *message, const void *unused)
{
	struct clat_nft_expression ct;

	return clat_nft_expression_begin(message, "ct", &ct) || nla_put_u32(message, NFTA_CT_DREG, htonl(NFT_REG_1)) ||
	       nla_put_u32(message, NFTA_CT_KEY, htonl(NFT_CT_STATE)) || clat_nft_expression_end(message, &ct);
}

int clat_defrag_enable(void)
{
	static const struct clat_nft_table table = { .family = NFPROTO_INET,
						     .name = "clat",
						     .chain = "defrag",
						     .put_expressions = clat_defrag_put_expressions };
	KEEL_AUTO_CLOSE int netfilter = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);

	return netfilter < 0 ? -errno : clat_nft_create(netfilter, &table);
}
