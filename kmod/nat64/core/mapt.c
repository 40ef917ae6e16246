// SPDX-License-Identifier: GPL-2.0-only
/*
 * The addresses of a MAP-T packet (RFC 7599 8 and 9). Each packet has a customer end and a remote end. At a BR, the
 * customer is any CE and the remote end follows the default rule. At a CE, the customer is that CE, and the remote end
 * follows a forwarding rule or the default rule.
 */
#include "kmod/nat64/core/address.h"
#include "kmod/nat64/core/mapt_lookup.h"
#include "kmod/nat64/core/protocol.h"

/* RFC 7599 5.1. It has a shortcut here, since address.c places the IPv4 address byte by byte. */
#define USUAL_DEFAULT_LENGTH 64

/* What an endpoint has of a port. */
enum mapt_port {
	MAPT_PORT_KNOWN,  /* or an echo's identifier */
	MAPT_PORT_HIDDEN, /* a later fragment, or the sender of an ICMP error */
	MAPT_PORT_NONE,   /* a protocol that a shared address cannot carry */
};

static NAT64_INLINE int mapt_is_icmp(__u8 protocol)
{
	return protocol == PROTOCOL_ICMP4 || protocol == PROTOCOL_ICMP6;
}

static NAT64_INLINE int mapt_has_ports(__u8 protocol)
{
	return protocol == PROTOCOL_TCP || protocol == PROTOCOL_UDP;
}

static NAT64_INLINE enum mapt_port mapt_port_of(const struct nat64_half *half)
{
	if (half->upper <= NAT64_ECHO)
		return MAPT_PORT_KNOWN;
	return mapt_has_ports(half->protocol) || mapt_is_icmp(half->protocol) ? MAPT_PORT_HIDDEN : MAPT_PORT_NONE;
}

/* ---- the default mapping rule ---- */

static NAT64_INLINE enum nat64_verdict mapt_default_to6(const struct nat64_config *config, __be32 v4,
							struct nat64_in6 *v6)
{
	__be64 identifier;

	if (nat64_wkp_refuses(config, v4))
		return NAT64_WKP_NON_GLOBAL;
	if (config->pool6.length != USUAL_DEFAULT_LENGTH) {
		nat64_put(&config->pool6, v4, v6);
		return NAT64_OK;
	}
	identifier = __cpu_to_be64((__u64)__be32_to_cpu(v4) << 24);
	NAT64_COPY(&v6->word[0], &config->pool6.address, 8);
	NAT64_COPY(&v6->word[2], &identifier, 8);
	return NAT64_OK;
}

static NAT64_INLINE enum nat64_verdict mapt_default_to4(const struct nat64_config *config, const struct nat64_in6 *v6,
							__be32 *v4)
{
	const __u64 identifier = mapt_address6_half(v6, 1);
	enum nat64_verdict verdict = NAT64_OK;

	if (config->pool6.length == USUAL_DEFAULT_LENGTH && !(identifier >> 56) &&
	    mapt_address6_half(v6, 0) == mapt_address6_half(&config->pool6.address, 0))
		*v4 = __cpu_to_be32((__u32)(identifier >> 24));
	else
		verdict = nat64_take(&config->pool6, v6, v4);
	if (verdict != NAT64_OK)
		return verdict;
	if (nat64_wkp_refuses(config, *v4))
		return NAT64_WKP_NON_GLOBAL;
	return nat64_scoped4(*v4) ? NAT64_SCOPE : NAT64_OK;
}

/* ---- forwarding rules ---- */

/* Only a CE has a basic rule, so a BR need not look at the slot. */
static NAT64_INLINE int mapt_forwards(int is_edge, const struct nat64_mapt_slot *slot)
{
	return !is_edge || !slot->rule.end_user_length || slot->rule.mesh;
}

/* NAT64_NOT_OURS: no forwarding rule has the address. */
static NAT64_INLINE enum nat64_verdict mapt_rule_to6(const struct nat64_mapt *table, int is_edge, __be32 v4,
						     enum mapt_port kind, __be16 port, struct nat64_in6 *v6)
{
	const __u32 address = __be32_to_cpu(v4);
	const struct nat64_mapt_range *range = mapt_range_find(table, NAT64_MAPT_V4, address);
	const struct nat64_mapt_slot *slot;
	__u32 psid;

	if (!range)
		return NAT64_NOT_OURS;
	slot = &table->slot[range->rule];
	if (!mapt_forwards(is_edge, slot))
		return NAT64_NOT_OURS;
	if (kind != MAPT_PORT_KNOWN && slot->psid_bits)
		return kind == MAPT_PORT_HIDDEN ? NAT64_FRAGMENT_UNKNOWN : NAT64_UNKNOWN_L4;
	slot = mapt_slot_of_port(table, range, __be16_to_cpu(port), &psid);
	if (!slot)
		return NAT64_MAP_PORT;
	mapt_address6_put(mapt_prefix6(slot, address, psid), address, psid, v6);
	return NAT64_OK;
}

/* Whether the address is the MAP address of the CE whose prefix it has. Sets that CE's IPv4 address and PSID. */
static NAT64_INLINE int mapt_address6_read(const struct nat64_mapt_slot *slot, const struct nat64_in6 *v6, __be32 *v4,
					   __u32 *psid)
{
	const __u64 prefix = mapt_address6_half(v6, 0), identifier = mapt_address6_half(v6, 1);
	const __u64 subnet = prefix & mapt_low_bits(64 - slot->rule.length6 - slot->rule.ea_length);
	const __u64 expected = (__u64)mapt_address4(slot, prefix, psid) << 16 | *psid;

	*v4 = __cpu_to_be32((__u32)(identifier >> 16));
	return !subnet && (identifier & ~(mapt_low_bits(slot->host_bits) << 16)) == expected;
}

/* RFC 7599 8.2, 8.3: the address and the port must be consistent. NAT64_NOT_OURS: no forwarding rule has it. */
static NAT64_INLINE enum nat64_verdict mapt_rule_to4(const struct nat64_mapt *table, int is_edge,
						     const struct nat64_in6 *v6, enum mapt_port kind, __be16 port,
						     __be32 *v4)
{
	const struct nat64_mapt_slot *slot = mapt_slot_find(table, NAT64_MAPT_V6, mapt_address6_half(v6, 0));
	__u32 psid;

	if (!slot || !mapt_forwards(is_edge, slot))
		return NAT64_NOT_OURS;
	if (!mapt_address6_read(slot, v6, v4, &psid))
		return NAT64_MAP_SOURCE;
	if (!slot->psid_bits)
		return NAT64_OK;
	if (kind != MAPT_PORT_KNOWN)
		return kind == MAPT_PORT_HIDDEN ? NAT64_OK : NAT64_UNKNOWN_L4;
	return mapt_port_psid(slot, __be16_to_cpu(port)) == (int)psid ? NAT64_OK : NAT64_MAP_SOURCE;
}

/* ---- a CE's own address ---- */

static int mapt_is_packed(const struct nat64_mapt_slot *slot)
{
	return slot->rule.packed && slot->rule.psid_offset; /* without an offset, the set is one range anyway */
}

/* The port of the set that a packed port stands for, or 0. */
static __u32 mapt_port_unpack(const struct nat64_mapt_slot *slot, __u32 psid, __u32 packed)
{
	const unsigned int run = mapt_run_bits(slot);
	const __u32 index = packed - NAT64_MAPT_FIRST_PACKED_PORT, range = (index >> run) + 1;

	if (packed < NAT64_MAPT_FIRST_PACKED_PORT || range >> slot->rule.psid_offset)
		return 0;
	return (range << slot->psid_bits | psid) << run | (index & mapt_low_bits(run));
}

static __u32 mapt_port_pack(const struct nat64_mapt_slot *slot, __u32 port)
{
	const unsigned int run = mapt_run_bits(slot);
	const __u32 range = port >> (16 - slot->rule.psid_offset);

	return NAT64_MAPT_FIRST_PACKED_PORT + ((range - 1) << run | (port & mapt_low_bits(run)));
}

/* NAT64_NOT_OURS: the address is not the CE's. */
static enum nat64_verdict mapt_own_to6(const struct nat64_mapt *table, __be32 v4, enum mapt_port kind, __be16 *port,
				       struct nat64_in6 *v6)
{
	const struct nat64_mapt_slot *slot = &table->slot[table->basic - 1];
	const __u32 address = __be32_to_cpu(v4);
	__u32 psid;

	if ((address ^ mapt_address4(slot, slot->rule.end_user, &psid)) >> slot->host_bits)
		return NAT64_NOT_OURS;
	mapt_address6_put(slot->rule.end_user, address, psid, v6);
	if (!slot->psid_bits)
		return NAT64_OK;
	if (kind != MAPT_PORT_KNOWN)
		return kind == MAPT_PORT_HIDDEN ? NAT64_OK : NAT64_UNKNOWN_L4;
	if (mapt_is_packed(slot))
		*port = __cpu_to_be16(mapt_port_unpack(slot, psid, __be16_to_cpu(*port)));
	return mapt_port_psid(slot, __be16_to_cpu(*port)) == (int)psid ? NAT64_OK : NAT64_MAP_SOURCE;
}

static enum nat64_verdict mapt_own_to4(const struct nat64_mapt *table, const struct nat64_in6 *v6, enum mapt_port kind,
				       __be16 *port, __be32 *v4)
{
	const struct nat64_mapt_slot *slot = &table->slot[table->basic - 1];
	__u32 psid;

	if (mapt_address6_half(v6, 0) != slot->rule.end_user || !mapt_address6_read(slot, v6, v4, &psid))
		return NAT64_NOT_OURS;
	if (!slot->psid_bits)
		return NAT64_OK;
	if (kind != MAPT_PORT_KNOWN)
		return kind == MAPT_PORT_HIDDEN ? NAT64_OK : NAT64_UNKNOWN_L4;
	if (mapt_port_psid(slot, __be16_to_cpu(*port)) != (int)psid)
		return NAT64_MAP_PORT;
	if (mapt_is_packed(slot))
		*port = __cpu_to_be16(mapt_port_pack(slot, __be16_to_cpu(*port)));
	return NAT64_OK;
}

/* ---- the two ends. is_edge is a constant for most packets. ---- */

static NAT64_INLINE enum nat64_verdict mapt_customer_to6(const struct nat64_config *config, int is_edge, __be32 v4,
							 enum mapt_port kind, __be16 *port, struct nat64_in6 *v6)
{
	if (is_edge)
		return mapt_own_to6(config->mapt, v4, kind, port, v6);
	return mapt_rule_to6(config->mapt, is_edge, v4, kind, *port, v6);
}

static NAT64_INLINE enum nat64_verdict mapt_customer_to4(const struct nat64_config *config, int is_edge,
							 const struct nat64_in6 *v6, enum mapt_port kind, __be16 *port,
							 __be32 *v4)
{
	if (is_edge)
		return mapt_own_to4(config->mapt, v6, kind, port, v4);
	return mapt_rule_to4(config->mapt, is_edge, v6, kind, *port, v4);
}

static NAT64_INLINE enum nat64_verdict mapt_remote_to6(const struct nat64_config *config, int is_edge, __be32 v4,
						       enum mapt_port kind, __be16 port, struct nat64_in6 *v6)
{
	if (is_edge) {
		const enum nat64_verdict verdict = mapt_rule_to6(config->mapt, is_edge, v4, kind, port, v6);

		if (verdict != NAT64_NOT_OURS)
			return verdict;
	}
	return mapt_default_to6(config, v4, v6);
}

static NAT64_INLINE enum nat64_verdict mapt_remote_to4(const struct nat64_config *config, int is_edge,
						       const struct nat64_in6 *v6, enum mapt_port kind, __be16 port,
						       __be32 *v4)
{
	const enum nat64_verdict verdict = mapt_default_to4(config, v6, v4);

	if (!is_edge || verdict != NAT64_NOT_OURS)
		return verdict;
	return mapt_rule_to4(config->mapt, is_edge, v6, kind, port, v4);
}

/* ---- one IP header. NAT64_NOT_OURS concerns only its destination. ---- */

static NAT64_INLINE enum nat64_verdict mapt_half_46(const struct nat64_config *config, int is_edge, int from_customer,
						    const struct nat64_half *half, struct nat64_map_half *map)
{
	const enum mapt_port kind = mapt_port_of(half);
	enum nat64_verdict verdict;

	map->source_port = half->source_port;
	map->destination_port = half->destination_port;
	if (!from_customer) {
		verdict = mapt_customer_to6(config, is_edge, half->destination.v4, kind, &map->destination_port,
					    &map->destination.v6);
		if (verdict != NAT64_OK)
			return verdict;
		if (is_edge && half->upper == NAT64_ECHO)
			map->source_port = map->destination_port;
		return mapt_remote_to6(config, is_edge, half->source.v4, kind, map->source_port, &map->source.v6);
	}
	verdict = mapt_customer_to6(config, is_edge, half->source.v4, kind, &map->source_port, &map->source.v6);
	if (verdict != NAT64_OK)
		return verdict == NAT64_NOT_OURS ? NAT64_SOURCE_UNMAPPED : verdict;
	if (is_edge && half->upper == NAT64_ECHO)
		map->destination_port = map->source_port;
	return mapt_remote_to6(config, is_edge, half->destination.v4, kind, map->destination_port,
			       &map->destination.v6);
}

static NAT64_INLINE enum nat64_verdict mapt_half_64(const struct nat64_config *config, int is_edge, int from_customer,
						    const struct nat64_half *half, struct nat64_map_half *map)
{
	const enum mapt_port kind = mapt_port_of(half);
	enum nat64_verdict verdict;

	map->source_port = half->source_port;
	map->destination_port = half->destination_port;
	if (from_customer) {
		verdict = mapt_remote_to4(config, is_edge, &half->destination.v6, kind, half->destination_port,
					  &map->destination.v4);
		if (verdict != NAT64_OK)
			return verdict;
		verdict =
			mapt_customer_to4(config, is_edge, &half->source.v6, kind, &map->source_port, &map->source.v4);
		if (is_edge && half->upper == NAT64_ECHO)
			map->destination_port = map->source_port;
	} else {
		verdict = mapt_customer_to4(config, is_edge, &half->destination.v6, kind, &map->destination_port,
					    &map->destination.v4);
		if (verdict != NAT64_OK)
			return verdict;
		verdict = mapt_remote_to4(config, is_edge, &half->source.v6, kind, half->source_port, &map->source.v4);
		if (is_edge && half->upper == NAT64_ECHO)
			map->source_port = map->destination_port;
	}
	return verdict == NAT64_NOT_OURS ? NAT64_SOURCE_UNMAPPED : verdict;
}

/* ---- packets ---- */

int nat64_mapt_covers_4(const struct nat64_config *config, __be32 destination)
{
	if (nat64_scoped4(destination))
		return 0;
	return config->mapt->basic || mapt_range_find(config->mapt, NAT64_MAPT_V4, __be32_to_cpu(destination));
}

int nat64_mapt_is_own_4(const struct nat64_mapt *table, __be32 address)
{
	struct nat64_in6 unused;

	return table->basic && mapt_own_to6(table, address, MAPT_PORT_HIDDEN, NULL, &unused) == NAT64_OK;
}

int nat64_mapt_covers_6(const struct nat64_config *config, const struct nat64_in6 *destination)
{
	__be16 port = 0;
	__be32 v4;

	if (config->mapt->basic)
		return mapt_own_to4(config->mapt, destination, MAPT_PORT_HIDDEN, &port, &v4) == NAT64_OK;
	return nat64_take(&config->pool6, destination, &v4) != NAT64_NOT_OURS;
}

/* An error goes to the sender of the packet that it quotes, whose port selects the CE. */
NAT64_RARE enum nat64_verdict mapt_error_46(const struct nat64_config *config, const struct nat64_flow *flow,
					    struct nat64_map *map)
{
	const int is_edge = config->mapt->basic != 0;
	const __be32 *own = config->error_source6.word;
	enum nat64_verdict verdict;

	if (!nat64_mapt_covers_4(config, flow->outer.destination.v4))
		return NAT64_NOT_OURS;
	if (flow->outer.destination.v4 != flow->inner.source.v4 ||
	    mapt_half_46(config, is_edge, !is_edge, &flow->inner, &map->inner) != NAT64_OK)
		return NAT64_ICMP_INNER;
	map->outer = (struct nat64_map_half){ .source = map->inner.destination, .destination = map->inner.source };
	if (config->error_from_destination)
		return NAT64_OK;
	if (is_edge) {
		/* The error of a router behind the CE keeps the destination's address: the BR would drop any other. */
		mapt_own_to6(config->mapt, flow->outer.source.v4, MAPT_PORT_HIDDEN, NULL, &map->outer.source.v6);
		return NAT64_OK;
	}
	verdict = mapt_default_to6(config, flow->outer.source.v4, &map->outer.source.v6);
	if (verdict == NAT64_OK || !(own[0] | own[1] | own[2] | own[3]))
		return verdict;
	map->outer.source.v6 = config->error_source6;
	return NAT64_OK;
}

NAT64_RARE enum nat64_verdict mapt_error_64(const struct nat64_config *config, const struct nat64_flow *flow,
					    __u32 error_hash, struct nat64_map *map)
{
	const struct nat64_in6 *to = &flow->outer.destination.v6, *quoted = &flow->inner.source.v6;
	const int is_edge = config->mapt->basic != 0;
	enum nat64_verdict verdict;

	if (!nat64_mapt_covers_6(config, to))
		return NAT64_NOT_OURS;
	if (mapt_address6_half(to, 0) != mapt_address6_half(quoted, 0) ||
	    mapt_address6_half(to, 1) != mapt_address6_half(quoted, 1) ||
	    mapt_half_64(config, is_edge, is_edge, &flow->inner, &map->inner) != NAT64_OK)
		return NAT64_ICMP_INNER;
	map->outer = (struct nat64_map_half){ .source = map->inner.destination, .destination = map->inner.source };
	if (config->error_from_destination)
		return NAT64_OK;
	if (is_edge)
		verdict =
			mapt_remote_to4(config, 1, &flow->outer.source.v6, MAPT_PORT_HIDDEN, 0, &map->outer.source.v4);
	else
		verdict = mapt_rule_to4(config->mapt, 0, &flow->outer.source.v6, MAPT_PORT_HIDDEN, 0,
					&map->outer.source.v4);
	if (verdict == NAT64_OK)
		return NAT64_OK;
	if (!config->error_pool4_count)
		return NAT64_SOURCE_UNMAPPED;
	map->outer.source.v4 = config->error_pool4[error_hash % config->error_pool4_count];
	return NAT64_OK;
}

NAT64_RARE enum nat64_verdict mapt_edge_46(const struct nat64_config *config, const struct nat64_flow *flow,
					   struct nat64_map *map)
{
	if (nat64_scoped4(flow->outer.destination.v4))
		return NAT64_NOT_OURS;
	return mapt_half_46(config, 1, 1, &flow->outer, &map->outer);
}

NAT64_RARE enum nat64_verdict mapt_edge_64(const struct nat64_config *config, const struct nat64_flow *flow,
					   struct nat64_map *map)
{
	return mapt_half_64(config, 1, 0, &flow->outer, &map->outer);
}

enum nat64_verdict nat64_mapt_46(const struct nat64_config *config, const struct nat64_flow *flow,
				 struct nat64_map *map)
{
	map->hairpin = map->embedded = 0;
	if (flow->outer.upper == NAT64_ERROR)
		return mapt_error_46(config, flow, map);
	if (config->mapt->basic)
		return mapt_edge_46(config, flow, map);
	return mapt_half_46(config, 0, 0, &flow->outer, &map->outer);
}

enum nat64_verdict nat64_mapt_64(const struct nat64_config *config, const struct nat64_flow *flow, __u32 error_hash,
				 struct nat64_map *map)
{
	enum nat64_verdict verdict;

	map->hairpin = 0;
	if (flow->outer.upper == NAT64_ERROR)
		verdict = mapt_error_64(config, flow, error_hash, map);
	else if (config->mapt->basic)
		return mapt_edge_64(config, flow, map);
	else
		verdict = mapt_half_64(config, 0, 1, &flow->outer, &map->outer);
	if (verdict != NAT64_OK || config->mapt->basic || config->hairpin == NAT64_HAIRPIN_OFF)
		return verdict;
	/* Hub and spoke: the destination is another CE. */
	if (mapt_range_find(config->mapt, NAT64_MAPT_V4, __be32_to_cpu(map->outer.destination.v4)))
		map->hairpin = 1;
	return NAT64_OK;
}

int nat64_mapt_needs_datagram(const struct nat64_config *config, const struct nat64_flow *flow)
{
	const struct nat64_mapt_slot *slot;
	__be32 destination = flow->outer.destination.v4;

	if (!mapt_has_ports(flow->outer.protocol))
		return mapt_is_icmp(flow->outer.protocol);
	/* From IPv6, only a BR's hairpin selects a CE by port. */
	if (flow->family == 6 &&
	    (config->mapt->basic || mapt_default_to4(config, &flow->outer.destination.v6, &destination) != NAT64_OK))
		return 0;
	slot = mapt_slot_find(config->mapt, NAT64_MAPT_V4, __be32_to_cpu(destination));
	return slot && slot->psid_bits && mapt_forwards(config->mapt->basic != 0, slot);
}
