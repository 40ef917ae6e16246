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

struct marks_check {
	const struct own *instance;
	const struct entries *pool4;
};

static bool marks_has_entry(const struct entries *pool4, uint32_t mark)
{
	for (size_t i = 0; i < pool4->count; i++)
		if (pool4->entry[i].pool4.mark == mark)
			return true;
	return false;
}

/* Whether the expression loads a constant that is the mark of a pool4 entry. */
static bool marks_expression_loads_known(const struct nlattr *expression, const struct entries *pool4)
{
	const struct nlattr *data = nft_find(nft_expression_data(expression, "immediate"), NFTA_IMMEDIATE_DATA);
	const struct nlattr *value = nft_find(data, NFTA_DATA_VALUE);

	return value && nla_len(value) == sizeof(uint32_t) && marks_has_entry(pool4, nla_get_u32(value));
}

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

/* What the marks of a table of this family do to the instance, and the remedy; NULL if they do no harm. */
static const char *marks_effect(const struct own *instance, uint8_t family)
{
	if (instance->transit && !instance->separate_marks)
		return "which the other family's rules then see, and which selects the pool4 entry: set separate-marks=1";
	if (instance->transit && family == NFPROTO_BRIDGE)
		return "which translation clears: if IPv4 rules need it for IPv6 hosts, set it in a prerouting chain too";
	/* Only a packet from IPv6 selects a pool4 entry. */
	if (instance->separate_marks || family == NFPROTO_IPV4)
		return NULL;
	return "and a new flow that reaches the translator with a mark that no pool4 entry has is dropped: "
	       "set separate-marks=1";
}

static int marks_note_rule(struct nl_msg *message, void *arg)
{
	struct nlmsghdr *header = nlmsg_hdr(message);
	const struct nfgenmsg *about = nlmsg_data(header);
	struct nlattr *attrs[NFTA_RULE_MAX + 1], *expression;
	const struct marks_check *check = arg;
	const struct own *instance = check->instance;
	const char *effect = marks_effect(instance, about->nfgen_family);
	bool sets_mark = false, is_known = false;
	int left;

	if (!effect)
		return NL_OK;
	if (nlmsg_parse(header, sizeof(*about), attrs, NFTA_RULE_MAX, NULL) || !attrs[NFTA_RULE_EXPRESSIONS])
		return NL_OK;
	nla_for_each_nested(expression, attrs[NFTA_RULE_EXPRESSIONS], left)
	{
		sets_mark |= marks_expression_sets(expression) && !is_known;
		is_known = !instance->transit && marks_expression_loads_known(expression, check->pool4);
	}
	if (!sets_mark)
		return NL_OK;
	printf("note: instance %s: the rule %s %s %s handle %" PRIu64 " can set a mark, %s\n", instance->name,
	       nft_family_name(about->nfgen_family), nla_get_string(attrs[NFTA_RULE_TABLE]),
	       nla_get_string(attrs[NFTA_RULE_CHAIN]), be64toh(nla_get_u64(attrs[NFTA_RULE_HANDLE])), effect);
	return NL_OK;
}

void check_marks(const struct own *instance, const struct entries *pool4)
{
	struct marks_check check = { .instance = instance, .pool4 = pool4 };

	/* A pool4 whose entries all have marks is meant to refuse the others. */
	if (instance->transit || marks_has_entry(pool4, 0))
		nft_dump(NFT_MSG_GETRULE, marks_note_rule, &check);
}
