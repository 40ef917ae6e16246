// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A stateless instance cannot translate fragments of ICMP messages, such as large pings. Connection tracking reassembles
 * them first. Any nftables rule with a ct expression turns it on, even in a chain that no packet enters.
 */
#include <errno.h>
#include <netlink/attr.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/rtnetlink.h"
#include "tools/nat64ctl/clat/path.h"

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#define NFT_TYPE(command) (NFNL_SUBSYS_NFTABLES << 8 | (command))

static int clat_defrag_put_expression(struct nl_msg *message)
{
	struct nlattr *list = nla_nest_start(message, NFTA_RULE_EXPRESSIONS | NLA_F_NESTED);
	struct nlattr *element = nla_nest_start(message, NFTA_LIST_ELEM | NLA_F_NESTED);
	struct nlattr *data = nla_nest_start(message, NFTA_EXPR_DATA | NLA_F_NESTED);

	return !list || !element || !data || nla_put_u32(message, NFTA_CT_DREG, htonl(NFT_REG_1)) ||
	       nla_put_u32(message, NFTA_CT_KEY, htonl(NFT_CT_STATE)) || nla_nest_end(message, data) ||
	       nla_put_string(message, NFTA_EXPR_NAME, "ct") || nla_nest_end(message, element) ||
	       nla_nest_end(message, list);
}

static int clat_defrag_put_attributes(struct nl_msg *message, int type)
{
	switch (type) {
	case NFT_TYPE(NFT_MSG_NEWTABLE):
		return nla_put_string(message, NFTA_TABLE_NAME, "clat");
	case NFT_TYPE(NFT_MSG_NEWCHAIN):
		return nla_put_string(message, NFTA_CHAIN_TABLE, "clat") ||
		       nla_put_string(message, NFTA_CHAIN_NAME, "defrag");
	case NFT_TYPE(NFT_MSG_NEWRULE):
		nlmsg_hdr(message)->nlmsg_flags |= NLM_F_ACK;
		return nla_put_string(message, NFTA_RULE_TABLE, "clat") ||
		       nla_put_string(message, NFTA_RULE_CHAIN, "defrag") || clat_defrag_put_expression(message);
	default:
		return 0;
	}
}

static int clat_defrag_append(struct keel_buffer *batch, int type)
{
	const struct nfgenmsg header = { .nfgen_family = NFPROTO_INET, .res_id = htons(NFNL_SUBSYS_NFTABLES) };
	struct nl_msg *message = nlmsg_alloc_simple(type, NLM_F_REQUEST | NLM_F_CREATE);
	int ret = -ENOMEM;

	if (message && !nlmsg_append(message, (void *)&header, sizeof(header), NLMSG_ALIGNTO) &&
	    !clat_defrag_put_attributes(message, type))
		ret = keel_buffer_append(batch, nlmsg_hdr(message), nlmsg_hdr(message)->nlmsg_len);
	nlmsg_free(message);
	return ret;
}

int clat_defrag_enable(void)
{
	static const int types[] = { NFNL_MSG_BATCH_BEGIN, NFT_TYPE(NFT_MSG_NEWTABLE), NFT_TYPE(NFT_MSG_NEWCHAIN),
				     NFT_TYPE(NFT_MSG_NEWRULE), NFNL_MSG_BATCH_END };
	KEEL_AUTO_CLOSE int netfilter = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer batch = { 0 };
	struct {
		struct nlmsghdr header;
		int error;
	} answer = { 0 };

	if (netfilter < 0)
		return -errno;
	for (size_t i = 0; i < KEEL_COUNT(types); i++)
		if (clat_defrag_append(&batch, types[i]))
			return -ENOMEM;
	/* The kernel answers before send() returns: with the first error, or with the rule's acknowledgement. */
	if (send(netfilter, batch.data, batch.len, 0) < 0 || recv(netfilter, &answer, sizeof(answer), MSG_DONTWAIT) < 0)
		return -errno;
	return answer.error;
}
