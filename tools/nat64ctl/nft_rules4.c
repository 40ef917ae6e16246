// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/nft_rules4.h"

#include <arpa/inet.h>
#include <endian.h>
#include <linux/if_ether.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/nfnetlink.h>
#include <netinet/ip.h>
#include <netlink/attr.h>
#include <netlink/netlink.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/rtnetlink.h"
#include "tools/nat64ctl/link.h"
#include "tools/nat64ctl/nft.h"

#define RULES4_VLAN_HLEN 4

/* What the preceding expressions have loaded. */
enum rules4_operand { RULES4_OTHER, RULES4_ADDRESS, RULES4_NFPROTO, RULES4_ETHERTYPE, RULES4_OIFNAME, RULES4_OIF };

struct rules4_reader {
	struct keel_buffer *rules;
	const uint32_t *addresses;
	size_t count;
	const char *uplink;
	/* of the current rule */
	struct nft_rule4 rule;
	enum rules4_operand operand;
	struct nft_match4 *match; /* of RULES4_ADDRESS, within rule */
	uint32_t mask;            /* of that address */
	bool only_ipv6;
};

/* Expressions, and targets of iptables-nft, whose name tells their action. */
static const struct {
	const char *name;
	enum nft_action action;
} rules4_actions[] = {
	{ "reject", NFT_ACTION_DROP },   { "REJECT", NFT_ACTION_DROP },     { "queue", NFT_ACTION_DROP },
	{ "NFQUEUE", NFT_ACTION_DROP },  { "DNAT", NFT_ACTION_DNAT },       { "redir", NFT_ACTION_DNAT },
	{ "REDIRECT", NFT_ACTION_DNAT }, { "tproxy", NFT_ACTION_DNAT },     { "TPROXY", NFT_ACTION_DNAT },
	{ "masq", NFT_ACTION_SNAT },     { "MASQUERADE", NFT_ACTION_SNAT }, { "SNAT", NFT_ACTION_SNAT },
	{ "MARK", NFT_ACTION_MARK },     { "CONNMARK", NFT_ACTION_MARK },   { "fwd", NFT_ACTION_FWD },
};

/* A value of up to four bytes, as the leading ones of an address in host order. */
static uint32_t rules4_get_address(const struct nlattr *data, int type)
{
	const struct nlattr *value = nft_find(nft_find(data, type), NFTA_DATA_VALUE);
	uint32_t address = 0;

	if (value)
		nla_memcpy(&address, value, sizeof(address));
	return ntohl(address);
}

static void rules4_match_range(struct rules4_reader *reader, uint32_t first, uint32_t last)
{
	reader->match->is_read = true;
	for (size_t i = 0; i < reader->count; i++) {
		const uint32_t address = reader->addresses[i] & reader->mask;

		reader->match->names_address |= first <= address && address <= last;
	}
}

static bool rules4_set_contains(const struct nft_rule4 *rule, const char *set, uint32_t address)
{
	const struct nfgenmsg header = { .nfgen_family = rule->family, .version = NFNETLINK_V0 };
	const int type = NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETSETELEM;
	struct nl_msg *message = keel_rtnetlink_message(type, 0, &header, sizeof(header));
	static const int path[] = { NFTA_SET_ELEM_LIST_ELEMENTS, NFTA_LIST_ELEM, NFTA_SET_ELEM_KEY };
	struct nl_sock *socket = nl_socket_alloc();
	struct nlattr *nests[KEEL_COUNT(path)];
	bool contains = false;

	if (message && socket && !nl_connect(socket, NETLINK_NETFILTER)) {
		/* Two names and an address always fit. */
		nla_put_string(message, NFTA_SET_ELEM_LIST_TABLE, rule->table);
		nla_put_string(message, NFTA_SET_ELEM_LIST_SET, set);
		for (size_t i = 0; i < KEEL_COUNT(path); i++)
			nests[i] = nla_nest_start(message, path[i] | NLA_F_NESTED);
		nla_put_u32(message, NFTA_DATA_VALUE, htonl(address));
		for (size_t i = KEEL_COUNT(path); i > 0; i--)
			nla_nest_end(message, nests[i - 1]);
		contains = !keel_rtnetlink_ask(socket, message, NULL, NULL, NULL);
	} else {
		nlmsg_free(message);
	}
	nl_socket_free(socket);
	return contains;
}

static void rules4_parse_lookup(struct rules4_reader *reader, const struct nlattr *data)
{
	const struct nlattr *set = nft_find(data, NFTA_LOOKUP_SET);

	if (nft_get_u32(data, NFTA_LOOKUP_DREG) == NFT_REG_VERDICT)
		reader->rule.action = NFT_ACTION_JUMP;
	if (reader->operand != RULES4_ADDRESS || !set)
		return;
	reader->match->is_read = true;
	reader->match->negated = nft_get_u32(data, NFTA_LOOKUP_FLAGS) == NFT_LOOKUP_F_INV;
	for (size_t i = 0; i < reader->count && !reader->match->names_address; i++)
		reader->match->names_address =
			rules4_set_contains(&reader->rule, nla_get_string(set), reader->addresses[i] & reader->mask);
}

/* nft joins adjacent matches, so MAC addresses may precede the EtherType. */
static bool rules4_is_ethertype_ipv4(const struct nlattr *cmp)
{
	const struct nlattr *value = nft_find(nft_find(cmp, NFTA_CMP_DATA), NFTA_DATA_VALUE);
	const uint16_t type = htons(ETH_P_IP);

	if (!value || nla_len(value) < (int)sizeof(type))
		return false;
	return !memcmp((const char *)nla_data(value) + nla_len(value) - sizeof(type), &type, sizeof(type));
}

static bool rules4_names_uplink(const struct rules4_reader *reader, const struct nlattr *cmp)
{
	const struct nlattr *value = nft_find(nft_find(cmp, NFTA_CMP_DATA), NFTA_DATA_VALUE);

	if (!value)
		return false;
	if (reader->operand == RULES4_OIF)
		return nla_get_u32(value) == if_nametoindex(reader->uplink);
	/* A name without its terminator is a wildcard. */
	return !strncmp(reader->uplink, nla_data(value), (size_t)nla_len(value));
}

static void rules4_parse_cmp(struct rules4_reader *reader, const struct nlattr *data)
{
	const uint32_t value = rules4_get_address(data, NFTA_CMP_DATA), operation = nft_get_u32(data, NFTA_CMP_OP);
	const bool is_nfproto = reader->operand == RULES4_NFPROTO;

	if (reader->operand == RULES4_ADDRESS && operation <= NFT_CMP_NEQ) {
		reader->match->negated = operation == NFT_CMP_NEQ;
		rules4_match_range(reader, value, value);
	} else if (reader->operand == RULES4_OIFNAME || reader->operand == RULES4_OIF) {
		if (reader->uplink[0] && operation <= NFT_CMP_NEQ)
			reader->rule.misses_uplink |= rules4_names_uplink(reader, data) != (operation == NFT_CMP_EQ);
	} else if ((is_nfproto || reader->operand == RULES4_ETHERTYPE) && operation == NFT_CMP_EQ) {
		reader->rule.only_ipv4 = is_nfproto ? value >> 24 == NFPROTO_IPV4 : rules4_is_ethertype_ipv4(data);
		reader->only_ipv6 = !reader->rule.only_ipv4;
	}
}

static void rules4_parse_verdict(struct nft_rule4 *rule, const struct nlattr *data)
{
	const struct nlattr *verdict = nft_find(nft_find(data, NFTA_IMMEDIATE_DATA), NFTA_DATA_VERDICT);
	const struct nlattr *chain = nft_find(verdict, NFTA_VERDICT_CHAIN);

	if (chain)
		nla_strlcpy(rule->target, chain, sizeof(rule->target));
	/* "meta mark set 1 accept" is about the mark. */
	if (!verdict || rule->action != NFT_ACTION_NONE)
		return;
	if (chain)
		rule->action = NFT_ACTION_JUMP;
	else
		rule->action = nft_get_u32(verdict, NFTA_VERDICT_CODE) == NF_DROP ? NFT_ACTION_DROP : NFT_ACTION_ACCEPT;
}

static void rules4_parse_action(struct nft_rule4 *rule, const struct nlattr *name, const struct nlattr *data)
{
	if (!nla_strcmp(name, "immediate")) {
		rules4_parse_verdict(rule, data);
	} else if (!nla_strcmp(name, "nat")) {
		rule->action = nft_get_u32(data, NFTA_NAT_TYPE) == NFT_NAT_SNAT ? NFT_ACTION_SNAT : NFT_ACTION_DNAT;
		rule->only_ipv4 |= nft_get_u32(data, NFTA_NAT_FAMILY) == NFPROTO_IPV4;
	} else if (!nla_strcmp(name, "meta") && nft_find(data, NFTA_META_SREG)) {
		rule->action = NFT_ACTION_MARK;
	} else if (!nla_strcmp(name, "ct") && nft_get_u32(data, NFTA_CT_KEY) == NFT_CT_MARK) {
		if (nft_find(data, NFTA_CT_SREG))
			rule->action = NFT_ACTION_MARK;
	} else if (!nla_strcmp(name, "target")) {
		name = nft_find(data, NFTA_TARGET_NAME);
	}
	for (size_t i = 0; name && i < KEEL_COUNT(rules4_actions); i++)
		if (!nla_strcmp(name, rules4_actions[i].name))
			rule->action = rules4_actions[i].action;
}

static enum rules4_operand rules4_load_address(struct rules4_reader *reader, struct nft_match4 *match, uint32_t length)
{
	reader->match = match;
	match->is_present = true;
	/* nft loads only the whole bytes of a prefix. */
	reader->mask = length < sizeof(uint32_t) ? ~(UINT32_MAX >> 8 * length) : UINT32_MAX;
	return RULES4_ADDRESS;
}

static enum rules4_operand rules4_parse_payload(struct rules4_reader *reader, const struct nlattr *payload)
{
	const uint32_t base = nft_get_u32(payload, NFTA_PAYLOAD_BASE);
	const uint32_t offset = nft_get_u32(payload, NFTA_PAYLOAD_OFFSET);
	const uint32_t length = nft_get_u32(payload, NFTA_PAYLOAD_LEN), end = offset + length;

	if (base == NFT_PAYLOAD_LL_HEADER && (end == ETH_HLEN || end == ETH_HLEN + RULES4_VLAN_HLEN))
		return RULES4_ETHERTYPE;
	if (base == NFT_PAYLOAD_NETWORK_HEADER && offset == offsetof(struct iphdr, saddr))
		return rules4_load_address(reader, &reader->rule.source, length);
	if (base == NFT_PAYLOAD_NETWORK_HEADER && offset == offsetof(struct iphdr, daddr))
		return rules4_load_address(reader, &reader->rule.destination, length);
	return RULES4_OTHER;
}

static enum rules4_operand rules4_parse_load(struct rules4_reader *reader, const struct nlattr *expression)
{
	const struct nlattr *match = nft_find(nft_expression_data(expression, "match"), NFTA_MATCH_NAME);
	const uint32_t key = nft_get_u32(nft_expression_data(expression, "meta"), NFTA_META_KEY);

	if (key == NFT_META_NFPROTO)
		return RULES4_NFPROTO;
	if (key == NFT_META_OIFNAME)
		return RULES4_OIFNAME;
	if (key == NFT_META_OIF)
		return RULES4_OIF;
	if (key == NFT_META_PROTOCOL)
		return RULES4_ETHERTYPE;
	if (nft_get_u32(nft_expression_data(expression, "ct"), NFTA_CT_KEY) == NFT_CT_SRC_IP) {
		reader->rule.only_ipv4 = true;
		return rules4_load_address(reader, &reader->rule.source, sizeof(uint32_t));
	}
	/* Their addresses are not read, so the rule is reported. */
	if (match && (!nla_strcmp(match, "set") || !nla_strcmp(match, "iprange")))
		return rules4_load_address(reader, &reader->rule.source, sizeof(uint32_t));
	return rules4_parse_payload(reader, nft_expression_data(expression, "payload"));
}

static bool rules4_checks_path(const struct nlattr *expression)
{
	const struct nlattr *match = nft_find(nft_expression_data(expression, "match"), NFTA_MATCH_NAME);
	const struct nlattr *fib = nft_expression_data(expression, "fib");

	if (!fib)
		return match && !nla_strcmp(match, "rpfilter");
	return nft_get_u32(fib, NFTA_FIB_FLAGS) & NFTA_FIB_F_SADDR &&
	       nft_get_u32(fib, NFTA_FIB_RESULT) != NFT_FIB_RESULT_ADDRTYPE;
}

static void rules4_parse_expression(struct rules4_reader *reader, const struct nlattr *expression)
{
	const struct nlattr *name = nft_find(expression, NFTA_EXPR_NAME), *data = nft_find(expression, NFTA_EXPR_DATA);

	if (!name)
		return;
	if (!nla_strcmp(name, "bitwise")) {
		reader->mask &= rules4_get_address(data, NFTA_BITWISE_MASK);
	} else if (!nla_strcmp(name, "cmp")) {
		rules4_parse_cmp(reader, data);
	} else if (!nla_strcmp(name, "lookup")) {
		rules4_parse_lookup(reader, data);
	} else if (!nla_strcmp(name, "range") && reader->operand == RULES4_ADDRESS) {
		reader->match->negated = nft_get_u32(data, NFTA_RANGE_OP) == NFT_RANGE_NEQ;
		rules4_match_range(reader, rules4_get_address(data, NFTA_RANGE_FROM_DATA),
				   rules4_get_address(data, NFTA_RANGE_TO_DATA));
	} else {
		reader->operand = rules4_parse_load(reader, expression);
		reader->rule.checks_path |= rules4_checks_path(expression);
		rules4_parse_action(&reader->rule, name, data);
	}
}

static struct nlattr *rules4_find(struct nl_msg *message, int type)
{
	return nlmsg_find_attr(nlmsg_hdr(message), sizeof(struct nfgenmsg), type);
}

static bool rules4_is_link_family(uint8_t family)
{
	return family == NFPROTO_NETDEV || family == NFPROTO_BRIDGE;
}

/* False if the message is not about an ip, inet, netdev or bridge table. */
static bool rules4_begin(struct rules4_reader *reader, struct nl_msg *message, int table_type, int chain_type)
{
	const struct nlattr *table = rules4_find(message, table_type), *chain = rules4_find(message, chain_type);
	const uint8_t family = ((const struct nfgenmsg *)nlmsg_data(nlmsg_hdr(message)))->nfgen_family;

	if (!table || !chain)
		return false;
	if (family != NFPROTO_IPV4 && family != NFPROTO_INET && !rules4_is_link_family(family))
		return false;
	reader->rule = (struct nft_rule4){ .family = family, .only_ipv4 = family == NFPROTO_IPV4 };
	reader->operand = RULES4_OTHER;
	reader->only_ipv6 = false;
	nla_strlcpy(reader->rule.table, table, sizeof(reader->rule.table));
	nla_strlcpy(reader->rule.chain, chain, sizeof(reader->rule.chain));
	return true;
}

/* A translated packet repeats the ingress chains of its input device, but not those of a port or parent below it. */
static unsigned rules4_ingress_hooks(const struct nlattr *hook)
{
	const struct nlattr *single = nft_find(hook, NFTA_HOOK_DEV);
	struct nlattr *list = nft_find(hook, NFTA_HOOK_DEVS), *name;
	struct nl_sock *socket = keel_rtnetlink_open();
	bool is_lower = !socket;
	int left;

	if (socket && list) {
		nla_for_each_nested(name, list, left) is_lower |= link_may_be_lower(socket, nla_get_string(name));
	} else if (socket && single) {
		is_lower = link_may_be_lower(socket, nla_get_string(single));
	}
	nl_socket_free(socket);
	return is_lower ? NFT_HOOK_INGRESS | NFT_HOOK_LINK : NFT_HOOK_INGRESS;
}

static unsigned rules4_chain_hooks(uint8_t family, const struct nlattr *hook)
{
	const uint32_t number = nft_get_u32(hook, NFTA_HOOK_HOOKNUM);

	if (family == NFPROTO_NETDEV && number == NF_NETDEV_INGRESS)
		return rules4_ingress_hooks(hook);
	if (rules4_is_link_family(family))
		return NFT_HOOK_LINK;
	return number == NF_INET_INGRESS ? rules4_ingress_hooks(hook) : 1U << number;
}

static int rules4_parse_chain(struct nl_msg *message, void *arg)
{
	const struct nlattr *hook = rules4_find(message, NFTA_CHAIN_HOOK);
	const struct nlattr *policy = rules4_find(message, NFTA_CHAIN_POLICY);
	struct rules4_reader *reader = arg;

	if (nft_get_u32(hook, NFTA_HOOK_HOOKNUM) > NF_INET_INGRESS)
		return NL_OK;
	if (!rules4_begin(reader, message, NFTA_CHAIN_TABLE, NFTA_CHAIN_NAME))
		return NL_OK;
	reader->rule.hooks = rules4_chain_hooks(reader->rule.family, hook);
	reader->rule.action = policy && ntohl(nla_get_u32(policy)) == NF_DROP ? NFT_ACTION_DROP : NFT_ACTION_ACCEPT;
	memcpy(reader->rule.target, reader->rule.chain, sizeof(reader->rule.target));
	keel_buffer_append(reader->rules, &reader->rule, sizeof(reader->rule));
	return NL_OK;
}

/* Whether three consecutive expressions ask for a known connection, or a status such as dnat. */
static bool rules4_excludes_new(const struct nlattr *load, const struct nlattr *bitwise, const struct nlattr *cmp)
{
	if (nft_get_u32(nft_expression_data(load, "ct"), NFTA_CT_KEY) == NFT_CT_STATUS)
		return nft_get_u32(nft_expression_data(cmp, "cmp"), NFTA_CMP_OP) == NFT_CMP_NEQ;
	return nft_state_excludes_new(load, bitwise, cmp);
}

static bool rules4_may_admit(const struct nlattr *list)
{
	const struct nlattr *last = NULL, *second_last = NULL, *expression;
	int left;

	nla_for_each_nested(expression, list, left)
	{
		if (rules4_excludes_new(second_last, last, expression))
			return false;
		if (nft_expression_may_accept(expression))
			return true;
		second_last = last;
		last = expression;
	}
	return false;
}

static int rules4_parse_rule(struct nl_msg *message, void *arg)
{
	struct nlattr *list = rules4_find(message, NFTA_RULE_EXPRESSIONS), *expression;
	const struct nlattr *handle = rules4_find(message, NFTA_RULE_HANDLE);
	struct rules4_reader *reader = arg;
	int left;

	if (!list || !handle || !rules4_begin(reader, message, NFTA_RULE_TABLE, NFTA_RULE_CHAIN))
		return NL_OK;
	reader->rule.handle = be64toh(nla_get_u64(handle));
	nla_for_each_nested(expression, list, left) rules4_parse_expression(reader, expression);
	reader->rule.may_admit = !reader->rule.target[0] && rules4_may_admit(list);
	if (!reader->only_ipv6)
		keel_buffer_append(reader->rules, &reader->rule, sizeof(reader->rule));
	return NL_OK;
}

/* Passes the hooks of a base chain or a jump on to the rules of its target. The kernel refuses loops of jumps. */
static void rules4_spread_hooks(struct nft_rule4 *rules, size_t count, const struct nft_rule4 *from)
{
	for (struct nft_rule4 *rule = rules; from->target[0] && rule < rules + count; rule++) {
		if (rule->family != from->family || (rule->hooks & from->hooks) == from->hooks)
			continue;
		if (strcmp(rule->chain, from->target) != 0 || strcmp(rule->table, from->table) != 0)
			continue;
		rule->hooks |= from->hooks;
		rules4_spread_hooks(rules, count, rule);
	}
}

/* The hooks of the base chains in the rule's table. Those lead the list. */
static unsigned rules4_table_hooks(const struct nft_rule4 *rules, size_t count, const struct nft_rule4 *rule)
{
	unsigned hooks = 0;

	for (size_t i = 0; i < count && !rules[i].handle; i++)
		if (rules[i].family == rule->family && !strcmp(rules[i].table, rule->table))
			hooks |= rules[i].hooks;
	return hooks;
}

void nft_rules4_read(struct keel_buffer *rules, const uint32_t *addresses, size_t count, const char *uplink)
{
	struct rules4_reader reader = { .rules = rules, .addresses = addresses, .count = count, .uplink = uplink };
	struct nft_rule4 *list;
	size_t length;

	nft_dump(NFT_MSG_GETCHAIN, rules4_parse_chain, &reader);
	nft_dump(NFT_MSG_GETRULE, rules4_parse_rule, &reader);
	list = (void *)rules->data;
	length = rules->len / sizeof(*list);
	for (size_t i = 0; i < length && !list[i].handle; i++)
		rules4_spread_hooks(list, length, &list[i]);
	/* A verdict map, whose elements are not read, may lead to the remaining chains from any hook of their table. */
	for (size_t i = 0; i < length; i++) {
		if (list[i].hooks)
			continue;
		list[i].hooks = rules4_table_hooks(list, length, &list[i]);
		rules4_spread_hooks(list, length, &list[i]);
	}
}
