// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/clat/nftables.h"

#include <arpa/inet.h>
#include <errno.h>

#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/cleanup.h"

#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#define NFT_TYPE(command) (NFNL_SUBSYS_NFTABLES << 8 | (command))

int clat_nft_expression_begin(struct nl_msg *message, const char *name, struct clat_nft_expression *expression)
{
	expression->element = nla_nest_start(message, NFTA_LIST_ELEM | NLA_F_NESTED);
	if (!expression->element || nla_put_string(message, NFTA_EXPR_NAME, name))
		return -ENOMEM;
	expression->data = nla_nest_start(message, NFTA_EXPR_DATA | NLA_F_NESTED);
	return expression->data ? 0 : -ENOMEM;
}

int clat_nft_expression_end(struct nl_msg *message, const struct clat_nft_expression *expression)
{
	return nla_nest_end(message, expression->data) || nla_nest_end(message, expression->element);
}

static int clat_nft_put_rule(struct nl_msg *message, const struct clat_nft_table *table)
{
	struct nlattr *list;

	nlmsg_hdr(message)->nlmsg_flags |= NLM_F_ACK;
	if (nla_put_string(message, NFTA_RULE_TABLE, table->name) ||
	    nla_put_string(message, NFTA_RULE_CHAIN, table->chain))
		return -ENOMEM;
	list = nla_nest_start(message, NFTA_RULE_EXPRESSIONS | NLA_F_NESTED);
	return !list || table->put_expressions(message, table->context) || nla_nest_end(message, list);
}

static int clat_nft_put_attributes(struct nl_msg *message, int type, const struct clat_nft_table *table)
{
	switch (type) {
	case NFT_TYPE(NFT_MSG_NEWTABLE):
		return nla_put_string(message, NFTA_TABLE_NAME, table->name) ||
		       nla_put_u32(message, NFTA_TABLE_FLAGS, htonl(table->flags));
	case NFT_TYPE(NFT_MSG_NEWCHAIN):
		if (table->put_chain && table->put_chain(message))
			return -ENOMEM;
		return nla_put_string(message, NFTA_CHAIN_TABLE, table->name) ||
		       nla_put_string(message, NFTA_CHAIN_NAME, table->chain);
	case NFT_TYPE(NFT_MSG_NEWRULE):
		return clat_nft_put_rule(message, table);
	default:
		return 0;
	}
}

static int clat_nft_append(struct keel_buffer *batch, int type, const struct clat_nft_table *table)
{
	const struct nfgenmsg header = { .nfgen_family = table->family, .res_id = htons(NFNL_SUBSYS_NFTABLES) };
	struct nl_msg *message = nlmsg_alloc_simple(type, NLM_F_REQUEST | NLM_F_CREATE);
	int ret = -ENOMEM;

	if (message && !nlmsg_append(message, (void *)&header, sizeof(header), NLMSG_ALIGNTO) &&
	    !clat_nft_put_attributes(message, type, table))
		ret = keel_buffer_append(batch, nlmsg_hdr(message), nlmsg_hdr(message)->nlmsg_len);
	nlmsg_free(message);
	return ret;
}

int clat_nft_create(int netfilter, const struct clat_nft_table *table)
{
	static const int types[] = { NFNL_MSG_BATCH_BEGIN, NFT_TYPE(NFT_MSG_NEWTABLE), NFT_TYPE(NFT_MSG_NEWCHAIN),
				     NFT_TYPE(NFT_MSG_NEWRULE), NFNL_MSG_BATCH_END };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer batch = { 0 };
	struct {
		struct nlmsghdr header;
		int error;
	} answer = { 0 };

	for (size_t i = 0; i < KEEL_COUNT(types); i++)
		if (clat_nft_append(&batch, types[i], table))
			return -ENOMEM;
	/* The kernel answers before send() returns: with the first error, or with the rule's acknowledgement. */
	if (send(netfilter, batch.data, batch.len, 0) < 0 || recv(netfilter, &answer, sizeof(answer), MSG_DONTWAIT) < 0)
		return -errno;
	return answer.error;
}
