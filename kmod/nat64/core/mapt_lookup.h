/* SPDX-License-Identifier: GPL-2.0-only */
/* The longest match over MAP rules, and the arithmetic of RFC 7597 5.1 and 5.2. Inline, since packets run it. */
#ifndef OSNC_NAT64_CORE_MAPT_LOOKUP_H
#define OSNC_NAT64_CORE_MAPT_LOOKUP_H

#include "kmod/nat64/core/mapt.h"
#include "kmod/nat64/core/octets.h"

/* count is less than 64. */
static NAT64_INLINE __u64 mapt_low_bits(unsigned int count)
{
	return (1ULL << count) - 1;
}

/* The longest range that contains key, or NULL. Of equal ranges, it is the last; the others are its parents. */
static NAT64_INLINE const struct nat64_mapt_range *mapt_range_find(const struct nat64_mapt *table,
								   enum nat64_mapt_family family, __u64 key)
{
	__u32 low = 0, high = table->count;

	while (low < high) {
		const __u32 middle = (low + high) / 2;

		if (table->slot[middle].range[family].first <= key)
			low = middle + 1;
		else
			high = middle;
	}
	while (low) {
		const struct nat64_mapt_range *range = &table->slot[low - 1].range[family];

		if (key <= range->last)
			return range;
		low = range->parent;
	}
	return NULL;
}

static NAT64_INLINE const struct nat64_mapt_slot *mapt_slot_find(const struct nat64_mapt *table,
								 enum nat64_mapt_family family, __u64 key)
{
	const struct nat64_mapt_range *range = mapt_range_find(table, family, key);

	return range ? &table->slot[range->rule] : NULL;
}

/* The number of port bits after the PSID. */
static NAT64_INLINE unsigned int mapt_run_bits(const struct nat64_mapt_slot *slot)
{
	return 16 - slot->rule.psid_offset - slot->psid_bits;
}

/* The PSID of a port of a shared address, or -1 for the lowest ports, which no set has. */
static NAT64_INLINE int mapt_port_psid(const struct nat64_mapt_slot *slot, __u32 port)
{
	const unsigned int offset = slot->rule.psid_offset;

	if (offset && !(port >> (16 - offset)))
		return -1;
	return port >> mapt_run_bits(slot) & mapt_low_bits(slot->psid_bits);
}

/* Rules with provisioned PSIDs may have the same IPv4 prefix. Returns the one that has the port, or NULL. */
static NAT64_INLINE const struct nat64_mapt_slot *
mapt_slot_of_port(const struct nat64_mapt *table, const struct nat64_mapt_range *range, __u32 port, __u32 *psid)
{
	for (;;) {
		const struct nat64_mapt_slot *slot = &table->slot[range->rule];
		const int found = slot->psid_bits ? mapt_port_psid(slot, port) : 0;
		const struct nat64_mapt_range *parent;

		if (found >= 0 && (slot->ea_psid_bits || found == slot->rule.psid)) {
			*psid = found;
			return slot;
		}
		if (!range->parent)
			return NULL;
		parent = &table->slot[range->parent - 1].range[NAT64_MAPT_V4];
		if (parent->first != range->first || parent->last != range->last)
			return NULL;
		range = parent;
	}
}

/* The IPv6 prefix of the CE that has this address and PSID. */
static NAT64_INLINE __u64 mapt_prefix6(const struct nat64_mapt_slot *slot, __u32 address, __u32 psid)
{
	const struct nat64_mapt_rule *rule = &slot->rule;
	const __u64 suffix = (__u64)(address ^ rule->prefix4) >> slot->host_bits;
	const __u64 ea = suffix << slot->ea_psid_bits | (psid & mapt_low_bits(slot->ea_psid_bits));

	return rule->prefix6 | ea << (64 - rule->length6 - rule->ea_length);
}

/* The reverse: the first IPv4 address and the PSID of the CE that has this prefix. */
static NAT64_INLINE __u32 mapt_address4(const struct nat64_mapt_slot *slot, __u64 prefix6, __u32 *psid)
{
	const struct nat64_mapt_rule *rule = &slot->rule;
	const __u64 ea = (prefix6 ^ rule->prefix6) >> (64 - rule->length6 - rule->ea_length);

	*psid = rule->psid | (ea & mapt_low_bits(slot->ea_psid_bits));
	return rule->prefix4 | (__u32)(ea >> slot->ea_psid_bits << slot->host_bits);
}

/* Within an IPv4 prefix, the interface identifier has the whole address: nothing else could carry its host bits. */
static NAT64_INLINE void mapt_address6_put(__u64 prefix6, __u32 address, __u32 psid, struct nat64_in6 *v6)
{
	const __be64 halves[2] = { __cpu_to_be64(prefix6), __cpu_to_be64((__u64)address << 16 | psid) };

	NAT64_COPY(v6, halves, sizeof(halves));
}

static NAT64_INLINE __u64 mapt_address6_half(const struct nat64_in6 *v6, unsigned int which)
{
	__be64 half;

	NAT64_COPY(&half, which ? &v6->word[2] : &v6->word[0], sizeof(half));
	return __be64_to_cpu(half);
}

#endif
