// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/check_marks.h"

#include <endian.h>
#include <inttypes.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdio.h>

#include "tools/nat64ctl/nft.h"

/* The program behind a queue can set a mark with its verdict, as Suricata does. */
static bool marks_expression_sets(const struct nlattr *expression)
{
	const struct nlattr *target = nft_find(nft_expression_data(expression, "target"), NFTA_TARGET_NAME);
	const struct nlattr *meta = nft_expression_data(expression, "meta");

	if (target)
		return !nla_strcmp(target, "MARK") || !nla_strcmp(target, "CONNMARK") || !nla_strcmp(target, "NFQUEUE");
	if (meta)
		return nft_get_u32(meta, NFTA_META_KEY) == NFT_META_MARK && nft_find(meta, NFTA_META_SREG);
	return nft_expression_data(expression, "queue");
}

static int marks_note_rule(struct nl_msg *message, void *arg)
{
	struct nlmsghdr *header = nlmsg_hdr(message);
	const struct nfgenmsg *about = nlmsg_data(header);
	struct nlattr *attrs[NFTA_RULE_MAX + 1], *expression;
	const struct own *instance = arg;
	bool sets_mark = false;
	int left;

	if (about->nfgen_family != NFPROTO_BRIDGE)
		return NL_OK;
	if (nlmsg_parse(header, sizeof(*about), attrs, NFTA_RULE_MAX, NULL) || !attrs[NFTA_RULE_EXPRESSIONS])
		return NL_OK;
	nla_for_each_nested(expression, attrs[NFTA_RULE_EXPRESSIONS], left)
		sets_mark |= marks_expression_sets(expression);
	if (!sets_mark)
		return NL_OK;
	printf("note: instance %s: the rule %s %s %s handle %" PRIu64
	       " can set a mark, which translation clears: if IPv4 "
	       "rules need it for IPv6 hosts, set it in a prerouting chain too\n",
	       instance->name, nft_family_name(about->nfgen_family), nla_get_string(attrs[NFTA_RULE_TABLE]),
	       nla_get_string(attrs[NFTA_RULE_CHAIN]), be64toh(nla_get_u64(attrs[NFTA_RULE_HANDLE])));
	return NL_OK;
}

void check_marks(const struct own *instance)
{
	if (instance->transit)
		nft_dump(NFT_MSG_GETRULE, marks_note_rule, (void *)instance);
}
