// SPDX-License-Identifier: GPL-2.0-only
/* MAP-T rules to and from netlink. */
#include <net/sock.h>

#include "kmod/compat/genl.h"
#include "kmod/nat64/attribute.h"
#include "kmod/nat64/mapt_rules.h"
#include "kmod/nat64/netlink.h"

#define KNOWN_FLAGS (OSNC_NAT64_MAP_F_MESH | OSNC_NAT64_MAP_F_PACK_PORTS)

static_assert(OSNC_NAT64_MAP_FIRST_PACKED_PORT == NAT64_MAPT_FIRST_PACKED_PORT);

static int mapt_rule_read(const struct nlattr *attr, struct nat64_mapt_rule *rule, struct netlink_ext_ack *extack)
{
	struct osnc_nat64_map_rule given;
	__be64 prefix6, end_user;

	if (!attr) {
		NL_SET_ERR_MSG(extack, "map: the rule is missing");
		return -EINVAL;
	}
	nla_memcpy(&given, attr, sizeof(given));
	if (given.flags & ~KNOWN_FLAGS || memchr_inv(given.reserved, 0, sizeof(given.reserved))) {
		NL_SET_ERR_MSG(extack, "map: the rule has unknown flags");
		return -EOPNOTSUPP;
	}
	if (memchr_inv(given.prefix6 + 8, 0, 8) || memchr_inv(given.end_user + 8, 0, 8)) {
		NL_SET_ERR_MSG(extack, "map: an IPv6 prefix has bits set beyond the first 64");
		return -EINVAL;
	}
	memcpy(&prefix6, given.prefix6, sizeof(prefix6));
	memcpy(&end_user, given.end_user, sizeof(end_user));
	*rule = (struct nat64_mapt_rule){
		.prefix6 = be64_to_cpu(prefix6),
		.end_user = be64_to_cpu(end_user),
		.prefix4 = be32_to_cpu(given.prefix4),
		.psid = given.psid,
		.psid_length = given.psid_length,
		.psid_offset = given.psid_offset,
		.length6 = given.length6,
		.length4 = given.length4,
		.ea_length = given.ea_length,
		.end_user_length = given.end_user_length,
		.mesh = !!(given.flags & OSNC_NAT64_MAP_F_MESH),
		.packed = !!(given.flags & OSNC_NAT64_MAP_F_PACK_PORTS),
	};
	return 0;
}

static int mapt_rule_put(struct sk_buff *message, const struct nat64_mapt_rule *rule)
{
	const __be64 prefix6 = cpu_to_be64(rule->prefix6), end_user = cpu_to_be64(rule->end_user);
	struct osnc_nat64_map_rule out = {
		.prefix4 = cpu_to_be32(rule->prefix4),
		.psid = rule->psid,
		.psid_length = rule->psid_length,
		.psid_offset = rule->psid_offset,
		.length6 = rule->length6,
		.length4 = rule->length4,
		.ea_length = rule->ea_length,
		.end_user_length = rule->end_user_length,
		.flags = (rule->mesh ? OSNC_NAT64_MAP_F_MESH : 0) | (rule->packed ? OSNC_NAT64_MAP_F_PACK_PORTS : 0),
	};

	memcpy(out.prefix6, &prefix6, sizeof(prefix6));
	memcpy(out.end_user, &end_user, sizeof(end_user));
	return nla_put(message, OSNC_NAT64_ATTR_MAP_RULE, sizeof(out), &out);
}

static int mapt_edge_put(struct sk_buff *message, const struct nat64_mapt_edge *edge)
{
	struct osnc_nat64_map_edge out = {
		.address4 = cpu_to_be32(edge->address4),
		.psid = edge->psid,
		.psid_length = edge->psid_length,
		.length4 = edge->length4,
	};
	struct nat64_in6 address;

	nat64_mapt_edge_address(edge, &address);
	memcpy(out.address6, &address, sizeof(address));
	return nla_put(message, OSNC_NAT64_ATTR_MAP_EDGE, sizeof(out), &out);
}

int nat64_mapt_netlink_add(struct nat64_net *nn, struct nat64_draft *draft, const char *name, struct genl_info *info)
{
	struct nat64_draft_entry *entry = nat64_draft_entry(draft, name, info->extack);
	struct nat64_mapt_rule rule;
	int ret;

	if (!entry)
		return -ENOENT;
	ret = mapt_rule_read(info->attrs[OSNC_NAT64_ATTR_MAP_RULE], &rule, info->extack);
	if (ret)
		return ret;
	return nat64_mapt_rules_add(entry, &rule, info->extack);
}

int nat64_mapt_netlink_remove(struct nat64_net *nn, struct nat64_draft *draft, const char *name, struct genl_info *info)
{
	struct nat64_draft_entry *entry = nat64_draft_entry(draft, name, info->extack);
	struct nat64_mapt_rule rule;
	int ret;

	if (!entry)
		return -ENOENT;
	if (!info->attrs[OSNC_NAT64_ATTR_MAP_RULE])
		return nat64_mapt_rules_remove(entry, NULL, info->extack);
	ret = mapt_rule_read(info->attrs[OSNC_NAT64_ATTR_MAP_RULE], &rule, info->extack);
	if (ret)
		return ret;
	return nat64_mapt_rules_remove(entry, &rule, info->extack);
}

static int mapt_edge_find(const struct nat64_mapt *table, struct genl_info *info, struct nat64_mapt_edge *edge)
{
	const struct nlattr *address = info->attrs[OSNC_NAT64_ATTR_MAP_ADDRESS];
	const struct nlattr *port = info->attrs[OSNC_NAT64_ATTR_MAP_PORT];
	__be64 prefix;

	if (address && nla_len(address) == sizeof(struct nat64_in6)) {
		nla_memcpy(&prefix, address, sizeof(prefix));
		if (table && nat64_mapt_edge_of_prefix(table, be64_to_cpu(prefix), edge))
			return 0;
		NL_SET_ERR_MSG(info->extack, "map: no rule contains this prefix");
		return -ENOENT;
	}
	if (!address || nla_len(address) != sizeof(__be32) || !port) {
		NL_SET_ERR_MSG(info->extack, "map: a lookup needs an IPv6 address, or an IPv4 address and a port");
		return -EINVAL;
	}
	if (table && nat64_mapt_edge_of_port(table, be32_to_cpu(nla_get_be32(address)), nla_get_u16(port), edge))
		return 0;
	NL_SET_ERR_MSG(info->extack, "map: no customer edge has this address and port");
	return -ENOENT;
}

int nat64_mapt_netlink_lookup(struct nat64_net *nn, struct genl_info *info)
{
	const char *name = nat64_attribute_name(info->attrs, info->extack);
	const struct nat64_entry *entry;
	struct nat64_mapt_edge edge;
	struct sk_buff *message;
	void *header;
	int ret;

	if (!name)
		return -EINVAL;
	entry = nat64_netlink_entry(nn, name, info->extack);
	if (!entry)
		return -ENOENT;
	ret = mapt_edge_find(entry->rules->core.mapt, info, &edge);
	if (ret)
		return ret;
	message = genlmsg_new(NLMSG_GOODSIZE, GFP_KERNEL);
	if (!message)
		return -ENOMEM;
	header = genlmsg_put_reply(message, info, &nat64_family, 0, OSNC_NAT64_CMD_MAP_GET);
	if (!header || mapt_rule_put(message, edge.rule) || mapt_edge_put(message, &edge)) {
		nlmsg_free(message);
		return -EMSGSIZE;
	}
	genlmsg_end(message, header);
	return genlmsg_reply(message, info);
}

static int mapt_dump_rule(struct sk_buff *message, struct netlink_callback *cb, const struct nat64_mapt *table,
			  u32 index)
{
	void *header = genlmsg_put(message, NETLINK_CB(cb->skb).portid, cb->nlh->nlmsg_seq, &nat64_family, NLM_F_MULTI,
				   OSNC_NAT64_CMD_MAP_GET);
	struct nat64_mapt_edge edge;
	int ret;

	if (!header)
		return -EMSGSIZE;
	genl_dump_check_consistent(cb, header);
	ret = mapt_rule_put(message, &table->slot[index].rule);
	if (!ret && table->basic == index + 1) {
		nat64_mapt_edge_own(table, &edge);
		ret = mapt_edge_put(message, &edge);
	}
	if (ret)
		genlmsg_cancel(message, header);
	else
		genlmsg_end(message, header);
	return ret;
}

/* Resumes by position, in cb->args[0]; a commit in between sets NLM_F_DUMP_INTR. */
int nat64_mapt_netlink_dump(struct sk_buff *message, struct netlink_callback *cb)
{
	struct nat64_net *nn = nat64_net(sock_net(message->sk));
	const char *name = nat64_attribute_name(compat_genl_dump_attrs(cb), cb->extack);
	const struct nat64_entry *entry;
	const struct nat64_mapt *table;

	if (!name)
		return -EINVAL;
	mutex_lock(&nn->lock);
	entry = nat64_netlink_entry(nn, name, cb->extack);
	table = entry ? entry->rules->core.mapt : NULL;
	cb->seq = nn->generation + 1;
	while (table && cb->args[0] < table->count && !mapt_dump_rule(message, cb, table, cb->args[0]))
		cb->args[0]++;
	mutex_unlock(&nn->lock);
	return entry ? message->len : -ENOENT;
}
