// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/nft_path.h"

#include <netinet/in.h>

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/xt_rpfilter.h>
#include <netlink/attr.h>
#include <netlink/msg.h>

#include "tools/nat64ctl/nft.h"

struct path_search {
	uint8_t family;
	enum nft_path_filter found;
	struct nl_msg *chain;
	bool may_exempt; /* an earlier rule of that chain may accept the packet */
};

/* What the expressions of one rule have established so far. */
struct path_rule {
	enum nft_path_filter filter;
	bool has_condition; /* a match that is not understood */
	bool is_for_others; /* the other family, or ICMP */
};

static struct nlattr *path_find(struct nl_msg *message, int type)
{
	return nlmsg_find_attr(nlmsg_hdr(message), sizeof(struct nfgenmsg), type);
}

static uint8_t path_family(struct nl_msg *message)
{
	return ((const struct nfgenmsg *)nlmsg_data(nlmsg_hdr(message)))->nfgen_family;
}

static bool path_is_in_chain(struct nl_msg *rule, struct nl_msg *chain)
{
	if (path_family(rule) != path_family(chain))
		return false;
	return !nla_strcmp(path_find(rule, NFTA_RULE_TABLE), nla_get_string(path_find(chain, NFTA_CHAIN_TABLE))) &&
	       !nla_strcmp(path_find(rule, NFTA_RULE_CHAIN), nla_get_string(path_find(chain, NFTA_CHAIN_NAME)));
}

static void path_parse_cmp(struct path_rule *rule, const struct nlattr *load, const struct nlattr *cmp, uint8_t family)
{
	const struct nlattr *value = nft_find(nft_find(cmp, NFTA_CMP_DATA), NFTA_DATA_VALUE);
	const uint32_t key = nft_get_u32(nft_expression_data(load, "meta"), NFTA_META_KEY);
	const struct nlattr *fib = nft_expression_data(load, "fib");
	const uint32_t flags = nft_get_u32(fib, NFTA_FIB_FLAGS);
	const bool routes_source = nft_get_u32(fib, NFTA_FIB_RESULT) == NFT_FIB_RESULT_OIF && flags & NFTA_FIB_F_SADDR;
	uint32_t device = 0;

	if (!value || nft_get_u32(cmp, NFTA_CMP_OP) != NFT_CMP_EQ) {
		rule->has_condition = true;
		return;
	}
	nla_memcpy(&device, value, sizeof(device));
	if (key == NFT_META_NFPROTO)
		rule->is_for_others |= nla_get_u8(value) != family;
	else if (key == NFT_META_L4PROTO && (nla_get_u8(value) == IPPROTO_ICMPV6 || nla_get_u8(value) == IPPROTO_ICMP))
		rule->is_for_others = true;
	else if (routes_source && !device)
		rule->filter = flags & NFTA_FIB_F_IIF ? NFT_PATH_STRICT : NFT_PATH_LOOSE;
	else
		rule->has_condition = true;
}

/* A match of iptables-nft. */
static void path_parse_match(struct path_rule *rule, const struct nlattr *match)
{
	struct xt_rpfilter_info info = { 0 };

	if (!nla_strcmp(nft_find(match, NFTA_MATCH_NAME), "rpfilter"))
		nla_memcpy(&info, nft_find(match, NFTA_MATCH_INFO), sizeof(info));
	if (info.flags & XT_RPFILTER_INVERT)
		rule->filter = info.flags & XT_RPFILTER_LOOSE ? NFT_PATH_LOOSE : NFT_PATH_STRICT;
	else
		rule->has_condition = true;
}

static bool path_expression_is_neutral(const struct nlattr *expression)
{
	if (nft_expression_data(expression, "meta") || nft_expression_data(expression, "fib"))
		return true;
	return nft_expression_data(expression, "counter") || nft_expression_data(expression, "log");
}

static int path_parse_rule(struct nl_msg *message, void *arg)
{
	struct nlattr *list = path_find(message, NFTA_RULE_EXPRESSIONS), *expression;
	const struct nlattr *last = NULL, *verdict;
	struct path_search *search = arg;
	struct path_rule rule = { 0 };
	int left;

	if (!list || search->may_exempt || !path_is_in_chain(message, search->chain))
		return NL_OK;
	nla_for_each_nested(expression, list, left)
	{
		const struct nlattr *cmp = nft_expression_data(expression, "cmp");
		const struct nlattr *match = nft_expression_data(expression, "match");

		if (cmp)
			path_parse_cmp(&rule, last, cmp, search->family);
		else if (match)
			path_parse_match(&rule, match);
		else if (!path_expression_is_neutral(expression) && !nft_expression_data(expression, "immediate"))
			rule.has_condition = true;
		if (rule.is_for_others)
			return NL_OK;
		search->may_exempt |= nft_expression_may_accept(expression);
		last = expression;
	}
	verdict = nft_find(nft_find(nft_expression_data(last, "immediate"), NFTA_IMMEDIATE_DATA), NFTA_DATA_VERDICT);
	if (nft_get_u32(verdict, NFTA_VERDICT_CODE) == NF_DROP && !rule.has_condition && rule.filter > search->found)
		search->found = rule.filter;
	return NL_OK;
}

static int path_parse_chain(struct nl_msg *message, void *arg)
{
	const uint32_t hook = nft_get_u32(path_find(message, NFTA_CHAIN_HOOK), NFTA_HOOK_HOOKNUM);
	struct path_search *search = arg;

	if (path_family(message) != NFPROTO_INET && path_family(message) != search->family)
		return NL_OK;
	if (hook != NF_INET_PRE_ROUTING && hook != NF_INET_FORWARD)
		return NL_OK;
	search->chain = message;
	search->may_exempt = false;
	nft_dump(NFT_MSG_GETRULE, path_parse_rule, search);
	return NL_OK;
}

enum nft_path_filter nft_path_filter_find(uint8_t family)
{
	struct path_search search = { .family = family };

	nft_dump(NFT_MSG_GETCHAIN, path_parse_chain, &search);
	return search.found;
}
