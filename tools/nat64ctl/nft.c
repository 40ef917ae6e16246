// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/nft.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_nat.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/nfnetlink.h>
#include <netinet/ip6.h>
#include <netlink/attr.h>
#include <netlink/netlink.h>
#include <sys/param.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/rtnetlink.h"

/* What the expressions of one rule have established so far. */
struct nft_rule {
	struct nft_snat snat;
	uint8_t registers[NFT_REG_MAX + 1][NFT_REG_SIZE];
	uint32_t meta_key; /* of the preceding expression, or UINT32_MAX */
	bool is_snat;
};

struct nft_dump {
	struct nft_snat *rules;
	size_t count;
};

struct nlattr *nft_find(const struct nlattr *nest, int type)
{
	return nest ? nla_find(nla_data(nest), nla_len(nest), type) : NULL;
}

uint32_t nft_get_u32(const struct nlattr *nest, int type)
{
	const struct nlattr *attr = nft_find(nest, type);

	return attr && nla_len(attr) == sizeof(uint32_t) ? ntohl(nla_get_u32(attr)) : UINT32_MAX;
}

const char *nft_family_name(uint8_t family)
{
	static const char *const names[] = {
		[NFPROTO_INET] = "inet",     [NFPROTO_IPV4] = "ip",       [NFPROTO_ARP] = "arp",
		[NFPROTO_NETDEV] = "netdev", [NFPROTO_BRIDGE] = "bridge", [NFPROTO_IPV6] = "ip6",
	};

	return family < KEEL_COUNT(names) && names[family] ? names[family] : "unknown";
}

/* The big-endian number of size bytes in the register that an attribute names, or 0. */
static uint32_t nft_get_register(const struct nft_rule *rule, const struct nlattr *data, int type, size_t size)
{
	const uint32_t index = nft_get_u32(data, type);
	uint32_t value = 0;

	for (size_t i = 0; index <= NFT_REG_MAX && i < size; i++)
		value = value << 8 | rule->registers[index][i];
	return value;
}

static void nft_parse_immediate(struct nft_rule *rule, const struct nlattr *data)
{
	const uint32_t index = nft_get_u32(data, NFTA_IMMEDIATE_DREG);
	const struct nlattr *value = nft_find(nft_find(data, NFTA_IMMEDIATE_DATA), NFTA_DATA_VALUE);

	if (value && index <= NFT_REG_MAX)
		nla_memcpy(rule->registers[index], value, NFT_REG_SIZE);
}

static void nft_parse_cmp(struct nft_rule *rule, const struct nlattr *data)
{
	const struct nlattr *value = nft_find(nft_find(data, NFTA_CMP_DATA), NFTA_DATA_VALUE);

	if (!value || nft_get_u32(data, NFTA_CMP_OP) != NFT_CMP_EQ)
		return;
	if (rule->meta_key == NFT_META_OIFNAME) {
		nla_memcpy(rule->snat.device, value, IF_NAMESIZE - 1);
		rule->snat.device_is_prefix = !memchr(nla_data(value), 0, (size_t)nla_len(value));
	} else if (rule->meta_key == NFT_META_L4PROTO) {
		rule->snat.protocol = nla_get_u8(value);
	} else if (rule->meta_key == NFT_META_OIF && nla_len(value) == sizeof(uint32_t)) {
		if_indextoname(nla_get_u32(value), rule->snat.device);
	}
}

static void nft_parse_ports(struct nft_rule *rule, const struct nlattr *data, int first, int last)
{
	rule->is_snat = true;
	rule->snat.first = (uint16_t)nft_get_register(rule, data, first, 2);
	rule->snat.last = (uint16_t)nft_get_register(rule, data, last, 2);
}

/* The MASQUERADE and SNAT targets of iptables-nft. */
static void nft_parse_target(struct nft_rule *rule, const struct nlattr *data)
{
	const struct nlattr *name = nft_find(data, NFTA_TARGET_NAME), *info = nft_find(data, NFTA_TARGET_INFO);
	struct nf_nat_ipv4_multi_range_compat old = { 0 };
	struct nf_nat_range range = { 0 };

	if (!name || !info || (nla_strcmp(name, "MASQUERADE") && nla_strcmp(name, "SNAT")))
		return;
	rule->is_snat = true;
	if (nft_get_u32(data, NFTA_TARGET_REV)) {
		nla_memcpy(&range, info, sizeof(range));
	} else {
		nla_memcpy(&old, info, sizeof(old));
		range.min_addr.ip = old.range[0].min_ip;
		range.min_proto = old.range[0].min;
		range.max_proto = old.range[0].max;
	}
	rule->snat.address = ntohl(range.min_addr.ip);
	rule->snat.first = ntohs(range.min_proto.all);
	rule->snat.last = ntohs(range.max_proto.all);
}

static void nft_parse_expression(struct nft_rule *rule, const struct nlattr *expression)
{
	const struct nlattr *name = nft_find(expression, NFTA_EXPR_NAME), *data = nft_find(expression, NFTA_EXPR_DATA);

	if (!name)
		return;
	if (!nla_strcmp(name, "immediate")) {
		nft_parse_immediate(rule, data);
	} else if (!nla_strcmp(name, "cmp")) {
		nft_parse_cmp(rule, data);
	} else if (!nla_strcmp(name, "target")) {
		nft_parse_target(rule, data);
	} else if (!nla_strcmp(name, "masq")) {
		nft_parse_ports(rule, data, NFTA_MASQ_REG_PROTO_MIN, NFTA_MASQ_REG_PROTO_MAX);
	} else if (!nla_strcmp(name, "nat") && nft_get_u32(data, NFTA_NAT_TYPE) == NFT_NAT_SNAT &&
		   nft_get_u32(data, NFTA_NAT_FAMILY) != NFPROTO_IPV6) {
		nft_parse_ports(rule, data, NFTA_NAT_REG_PROTO_MIN, NFTA_NAT_REG_PROTO_MAX);
		rule->snat.address = nft_get_register(rule, data, NFTA_NAT_REG_ADDR_MIN, 4);
	}
	rule->meta_key = nla_strcmp(name, "meta") ? UINT32_MAX : nft_get_u32(data, NFTA_META_KEY);
}

static int nft_parse_rule(struct nl_msg *message, void *arg)
{
	const struct nfgenmsg *header = nlmsg_data(nlmsg_hdr(message));
	struct nlattr *list = nlmsg_find_attr(nlmsg_hdr(message), sizeof(*header), NFTA_RULE_EXPRESSIONS), *expression;
	struct nft_rule rule = { .meta_key = UINT32_MAX };
	struct nft_dump *dump = arg;
	int left;

	if (!list || (header->nfgen_family != NFPROTO_IPV4 && header->nfgen_family != NFPROTO_INET))
		return NL_OK;
	nla_for_each_nested(expression, list, left) nft_parse_expression(&rule, expression);
	if (rule.snat.last < rule.snat.first)
		rule.snat.last = rule.snat.first;
	if (rule.is_snat && dump->count < NFT_SNAT_MAX)
		dump->rules[dump->count++] = rule.snat;
	return NL_OK;
}

void nft_dump(int command, int (*parse)(struct nl_msg *message, void *arg), void *arg)
{
	const struct nfgenmsg header = { .nfgen_family = NFPROTO_UNSPEC, .version = NFNETLINK_V0 };
	const int type = NFNL_SUBSYS_NFTABLES << 8 | command;
	struct nl_sock *socket = nl_socket_alloc();

	if (socket && !nl_connect(socket, NETLINK_NETFILTER))
		keel_rtnetlink_ask(socket, keel_rtnetlink_message(type, NLM_F_DUMP, &header, sizeof(header)), parse,
				   arg, NULL);
	nl_socket_free(socket);
}

size_t nft_snat_list(struct nft_snat rules[NFT_SNAT_MAX])
{
	struct nft_dump dump = { .rules = rules };

	nft_dump(NFT_MSG_GETRULE, nft_parse_rule, &dump);
	return dump.count;
}

/* An attribute of a message about an ip6 or inet table, or NULL. */
static struct nlattr *nft_find6(struct nl_msg *message, int type)
{
	const struct nfgenmsg *header = nlmsg_data(nlmsg_hdr(message));

	if (header->nfgen_family != NFPROTO_IPV6 && header->nfgen_family != NFPROTO_INET)
		return NULL;
	return nlmsg_find_attr(nlmsg_hdr(message), sizeof(*header), type);
}

static bool nft_chain_drops_forwarded(struct nl_msg *message)
{
	const struct nlattr *policy = nft_find6(message, NFTA_CHAIN_POLICY);

	if (nft_get_u32(nft_find6(message, NFTA_CHAIN_HOOK), NFTA_HOOK_HOOKNUM) != NF_INET_FORWARD)
		return false;
	return policy && ntohl(nla_get_u32(policy)) == NF_DROP;
}

static int nft_forward_parse_chain(struct nl_msg *message, void *arg)
{
	struct nft_forward *forward = arg;

	forward->drops |= nft_chain_drops_forwarded(message);
	return NL_OK;
}

static void nft_forward_parse_expression(struct nft_forward *forward, const struct nlattr *expression)
{
	const struct nlattr *name = nft_find(expression, NFTA_EXPR_NAME), *data = nft_find(expression, NFTA_EXPR_DATA);

	if (!name)
		return;
	if (!nla_strcmp(name, "objref")) {
		forward->assigns_helper |= nft_get_u32(data, NFTA_OBJREF_IMM_TYPE) == NFT_OBJECT_CT_HELPER;
	} else if (!nla_strcmp(name, "target")) {
		const struct nlattr *target = nft_find(data, NFTA_TARGET_NAME);

		forward->assigns_helper |= target && !nla_strcmp(target, "CT");
	} else if (!nla_strcmp(name, "fib")) {
		forward->checks_source |= nft_get_u32(data, NFTA_FIB_FLAGS) & NFTA_FIB_F_SADDR &&
					  nft_get_u32(data, NFTA_FIB_RESULT) != NFT_FIB_RESULT_ADDRTYPE;
	} else if (!nla_strcmp(name, "match")) {
		const struct nlattr *match = nft_find(data, NFTA_MATCH_NAME);

		forward->checks_source |= match && !nla_strcmp(match, "rpfilter");
	} else if (!nla_strcmp(name, "meta")) {
		forward->reads_mark |= nft_get_u32(data, NFTA_META_KEY) == NFT_META_MARK &&
				       nft_find(data, NFTA_META_DREG);
	}
}

static int nft_forward_parse_rule(struct nl_msg *message, void *arg)
{
	struct nlattr *list = nft_find6(message, NFTA_RULE_EXPRESSIONS), *expression;
	int left;

	if (!list)
		return NL_OK;
	nla_for_each_nested(expression, list, left) nft_forward_parse_expression(arg, expression);
	return NL_OK;
}

struct nft_forward nft_forward_read(void)
{
	struct nft_forward forward = { 0 };

	nft_dump(NFT_MSG_GETCHAIN, nft_forward_parse_chain, &forward);
	nft_dump(NFT_MSG_GETRULE, nft_forward_parse_rule, &forward);
	return forward;
}

/* The search for a rule that admits new connections. */
struct nft_search {
	const struct prefix6 *destination;
	struct keel_buffer *chain;
	bool admitted;
};

const struct nlattr *nft_expression_data(const struct nlattr *expression, const char *kind)
{
	const struct nlattr *name = nft_find(expression, NFTA_EXPR_NAME);

	return name && !nla_strcmp(name, kind) ? nft_find(expression, NFTA_EXPR_DATA) : NULL;
}

bool nft_expression_may_accept(const struct nlattr *expression)
{
	const struct nlattr *value = nft_find(nft_expression_data(expression, "immediate"), NFTA_IMMEDIATE_DATA);
	const struct nlattr *verdict = nft_find(value, NFTA_DATA_VERDICT);

	if (verdict)
		return nft_get_u32(verdict, NFTA_VERDICT_CODE) != NF_DROP;
	if (nft_get_u32(nft_expression_data(expression, "lookup"), NFTA_LOOKUP_DREG) == NFT_REG_VERDICT)
		return true;
	return nft_expression_data(expression, "queue") || nft_expression_data(expression, "target");
}

bool nft_state_excludes_new(const struct nlattr *load, const struct nlattr *bitwise, const struct nlattr *cmp)
{
	const struct nlattr *mask = nft_find(nft_expression_data(bitwise, "bitwise"), NFTA_BITWISE_MASK);
	const struct nlattr *states = nft_find(mask, NFTA_DATA_VALUE);

	if (nft_get_u32(nft_expression_data(load, "ct"), NFTA_CT_KEY) != NFT_CT_STATE)
		return false;
	if (nft_get_u32(nft_expression_data(cmp, "cmp"), NFTA_CMP_OP) != NFT_CMP_NEQ)
		return false;
	return states && !(nla_get_u32(states) & (NF_CT_STATE_BIT(IP_CT_NEW) | NF_CT_STATE_UNTRACKED_BIT));
}

/* Whether two consecutive expressions ask for IPv4, an absent input interface or another destination. */
static bool nft_match_excludes(const struct nlattr *load, const struct nlattr *cmp, const struct prefix6 *destination)
{
	const struct nlattr *data = nft_expression_data(cmp, "cmp"), *payload = nft_expression_data(load, "payload");
	const struct nlattr *value = nft_find(nft_find(data, NFTA_CMP_DATA), NFTA_DATA_VALUE);
	const uint32_t key = nft_get_u32(nft_expression_data(load, "meta"), NFTA_META_KEY);

	if (!value || nft_get_u32(data, NFTA_CMP_OP) != NFT_CMP_EQ)
		return false;
	if (key == NFT_META_NFPROTO)
		return nla_get_u8(value) != NFPROTO_IPV6;
	/* A name without its terminator is a wildcard. */
	if (key == NFT_META_IIFNAME)
		return memchr(nla_data(value), 0, (size_t)nla_len(value)) && !if_nametoindex(nla_data(value));
	if (nft_get_u32(payload, NFTA_PAYLOAD_BASE) != NFT_PAYLOAD_NETWORK_HEADER)
		return false;
	if (nft_get_u32(payload, NFTA_PAYLOAD_OFFSET) != offsetof(struct ip6_hdr, ip6_dst))
		return false;
	return memcmp(nla_data(value), &destination->address, (size_t)MIN(nla_len(value), destination->length / 8)) !=
	       0;
}

/* Appends "FAMILY TABLE CHAIN" if the message is about an ip6 or inet table. */
static void nft_chain_name(struct nl_msg *message, int table_type, int chain_type, struct keel_buffer *name)
{
	const struct nlattr *table = nft_find6(message, table_type), *chain = nft_find6(message, chain_type);
	const struct nfgenmsg *header = nlmsg_data(nlmsg_hdr(message));

	if (table && chain)
		keel_buffer_printf(name, "%s %s %s", header->nfgen_family == NFPROTO_INET ? "inet" : "ip6",
				   nla_get_string(table), nla_get_string(chain));
}

static int nft_search_rule(struct nl_msg *message, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer chain = { 0 };
	struct nlattr *list = nft_find6(message, NFTA_RULE_EXPRESSIONS), *expression;
	const struct nlattr *last = NULL, *second_last = NULL;
	struct nft_search *search = arg;
	int left;

	nft_chain_name(message, NFTA_RULE_TABLE, NFTA_RULE_CHAIN, &chain);
	if (!list || !chain.len || strcmp(keel_buffer_text(&chain), keel_buffer_text(search->chain)) != 0)
		return NL_OK;
	nla_for_each_nested(expression, list, left)
	{
		if (nft_state_excludes_new(second_last, last, expression))
			break;
		if (nft_match_excludes(last, expression, search->destination))
			break;
		search->admitted |= nft_expression_may_accept(expression);
		second_last = last;
		last = expression;
	}
	return NL_OK;
}

static int nft_search_chain(struct nl_msg *message, void *arg)
{
	struct nft_search *search = arg;

	if (search->chain->len || !nft_chain_drops_forwarded(message))
		return NL_OK;
	nft_chain_name(message, NFTA_CHAIN_TABLE, NFTA_CHAIN_NAME, search->chain);
	search->admitted = false;
	nft_dump(NFT_MSG_GETRULE, nft_search_rule, search);
	if (search->admitted)
		keel_buffer_clear(search->chain);
	return NL_OK;
}

bool nft_forward_blocks(const struct prefix6 *destination, struct keel_buffer *name)
{
	struct nft_search search = { .destination = destination, .chain = name };

	nft_dump(NFT_MSG_GETCHAIN, nft_search_chain, &search);
	return name->len;
}

bool nft_snat_matches_device(const struct nft_snat *rule, const char *device)
{
	if (!rule->device[0] || rule->device_is_prefix)
		return !strncmp(device, rule->device, strlen(rule->device));
	return !strcmp(device, rule->device);
}
