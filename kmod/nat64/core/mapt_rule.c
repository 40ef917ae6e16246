// SPDX-License-Identifier: GPL-2.0-only
/* Validates MAP rules and keeps their table. */
#include "kmod/nat64/core/address.h"
#include "kmod/nat64/core/mapt_lookup.h"

static const char *mapt_rule_check_prefixes(const struct nat64_mapt_rule *rule)
{
	if (!rule->length6 || rule->length6 + rule->ea_length > 64)
		return "map: the IPv6 prefix and the EA bits must have 1 to 64 bits together";
	if (!rule->length4 || rule->length4 > 32)
		return "map: the IPv4 prefix must have 1 to 32 bits";
	if (rule->prefix6 & mapt_low_bits(64 - rule->length6) || rule->prefix4 & mapt_low_bits(32 - rule->length4))
		return "map: a prefix has bits set beyond its length";
	if (nat64_scoped4(__cpu_to_be32(rule->prefix4)) || rule->prefix6 >> 56 == 0xff)
		return "map: the prefixes must be routable unicast";
	return NULL;
}

static const char *mapt_rule_check_ports(const struct nat64_mapt_rule *rule)
{
	const int embedded = rule->length4 + rule->ea_length - 32;

	if (rule->psid_length && embedded)
		return "map: psid needs EA bits that end exactly with the IPv4 address";
	if (rule->psid_offset + rule->psid_length + (embedded > 0 ? embedded : 0) > 16)
		return "map: psid-offset and the PSID exceed the 16 bits of a port";
	if (rule->psid >> rule->psid_length)
		return "map: psid does not fit its length";
	return NULL;
}

/* A DHCPv6 server may repeat the PSID that the EA bits give (RFC 7598 4.5). Such a rule is kept without it. */
static const char *mapt_rule_drop_repeated_psid(struct nat64_mapt_rule *rule)
{
	const int embedded = rule->length4 + rule->ea_length - 32;
	const unsigned int length = rule->length6 + rule->ea_length;

	if (!rule->end_user_length || !rule->psid_length || rule->psid_length != embedded)
		return NULL;
	if (rule->psid != (rule->end_user >> (64 - length) & mapt_low_bits(embedded)))
		return "map: psid differs from the one in end-user-prefix";
	rule->psid = 0;
	rule->psid_length = 0;
	return NULL;
}

static const char *mapt_rule_check_end_user(const struct nat64_mapt_rule *rule)
{
	const unsigned int length = rule->length6 + rule->ea_length;

	if (!rule->end_user_length) {
		if (rule->end_user || rule->mesh || rule->packed)
			return "map: mesh and pack-ports need end-user-prefix";
		return NULL;
	}
	if (rule->end_user_length < length || rule->end_user_length > 64)
		return "map: end-user-prefix must cover the IPv6 prefix and the EA bits, and have at most 64 bits";
	if ((rule->end_user ^ rule->prefix6) >> (64 - rule->length6))
		return "map: end-user-prefix is outside the rule's IPv6 prefix";
	if (rule->end_user & mapt_low_bits(64 - length))
		return "map: end-user-prefix has bits set after the EA bits, so the border relay cannot reach it";
	return NULL;
}

static const char *mapt_rule_check_conflict(const struct nat64_mapt_rule *rule, const struct nat64_mapt_rule *other)
{
	const int disjoint_ports = rule->psid_length && rule->psid_length == other->psid_length &&
				   rule->psid_offset == other->psid_offset && rule->psid != other->psid;

	if (rule->prefix6 == other->prefix6 && rule->length6 == other->length6)
		return "map: another rule has this IPv6 prefix";
	if (rule->prefix4 == other->prefix4 && rule->length4 == other->length4 && !disjoint_ports)
		return "map: another rule has this IPv4 prefix, and not just another psid of the same length";
	if (rule->end_user_length && other->end_user_length)
		return "map: another rule has an end-user-prefix; a second MAP domain needs its own instance";
	return NULL;
}

static const char *mapt_rule_check(const struct nat64_mapt *table, struct nat64_mapt_rule *rule)
{
	const char *reason = mapt_rule_check_prefixes(rule);

	if (!reason)
		reason = mapt_rule_drop_repeated_psid(rule);
	if (!reason)
		reason = mapt_rule_check_ports(rule);
	if (!reason)
		reason = mapt_rule_check_end_user(rule);
	for (__u32 i = 0; i < table->count && !reason; i++)
		reason = mapt_rule_check_conflict(rule, &table->slot[i].rule);
	if (!reason && table->count == NAT64_MAPT_RULES_MAX)
		reason = "map: an instance has at most 4096 rules";
	return reason;
}

/* Inserts the range of the table's last rule, and links all ranges again. */
static void mapt_range_insert(struct nat64_mapt *table, enum nat64_mapt_family family, __u64 first, __u64 last)
{
	__u32 at;

	for (at = table->count - 1; at; at--) {
		const struct nat64_mapt_range *before = &table->slot[at - 1].range[family];

		if (before->first < first || (before->first == first && before->last >= last))
			break;
		table->slot[at].range[family] = *before;
	}
	table->slot[at].range[family] = (struct nat64_mapt_range){ first, last, table->count - 1, 0 };
	for (; at < table->count; at++) {
		struct nat64_mapt_range *range = &table->slot[at].range[family];

		range->parent = at;
		while (range->parent && table->slot[range->parent - 1].range[family].last < range->first)
			range->parent = table->slot[range->parent - 1].range[family].parent;
	}
}

const char *nat64_mapt_add(struct nat64_mapt *table, const struct nat64_mapt_rule *given)
{
	struct nat64_mapt_rule copy = *given, *rule = &copy;
	const char *reason = mapt_rule_check(table, rule);
	const int embedded = rule->length4 + rule->ea_length - 32;
	struct nat64_mapt_slot *slot;

	if (reason)
		return reason;
	slot = &table->slot[table->count++];
	slot->rule = *rule;
	slot->ea_psid_bits = embedded > 0 ? embedded : 0;
	slot->host_bits = embedded < 0 ? -embedded : 0;
	slot->psid_bits = slot->ea_psid_bits + rule->psid_length;
	if (rule->end_user_length)
		table->basic = table->count;
	mapt_range_insert(table, NAT64_MAPT_V4, rule->prefix4, rule->prefix4 | mapt_low_bits(32 - rule->length4));
	mapt_range_insert(table, NAT64_MAPT_V6, rule->prefix6, rule->prefix6 | mapt_low_bits(64 - rule->length6));
	return NULL;
}

static void mapt_edge_fill(const struct nat64_mapt_slot *slot, __u64 prefix6, struct nat64_mapt_edge *edge)
{
	__u32 psid;

	edge->address4 = mapt_address4(slot, prefix6, &psid);
	edge->prefix6 = mapt_prefix6(slot, edge->address4, psid);
	edge->psid = psid;
	edge->length4 = 32 - slot->host_bits;
	edge->psid_length = slot->psid_bits;
	edge->rule = &slot->rule;
}

int nat64_mapt_edge_of_port(const struct nat64_mapt *table, __u32 address, __u16 port, struct nat64_mapt_edge *edge)
{
	const struct nat64_mapt_range *range = mapt_range_find(table, NAT64_MAPT_V4, address);
	const struct nat64_mapt_slot *slot;
	__u32 psid;

	if (!range)
		return 0;
	slot = mapt_slot_of_port(table, range, port, &psid);
	if (!slot)
		return 0;
	mapt_edge_fill(slot, mapt_prefix6(slot, address, psid), edge);
	return 1;
}

int nat64_mapt_edge_of_prefix(const struct nat64_mapt *table, __u64 prefix, struct nat64_mapt_edge *edge)
{
	const struct nat64_mapt_slot *slot = mapt_slot_find(table, NAT64_MAPT_V6, prefix);

	if (!slot)
		return 0;
	mapt_edge_fill(slot, prefix, edge);
	return 1;
}

void nat64_mapt_edge_own(const struct nat64_mapt *table, struct nat64_mapt_edge *edge)
{
	const struct nat64_mapt_slot *slot = &table->slot[table->basic - 1];

	mapt_edge_fill(slot, slot->rule.end_user, edge);
}

void nat64_mapt_edge_address(const struct nat64_mapt_edge *edge, struct nat64_in6 *address)
{
	mapt_address6_put(edge->prefix6, edge->address4, edge->psid, address);
}
