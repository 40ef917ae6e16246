// SPDX-License-Identifier: GPL-2.0-or-later
#include <string.h>

#include "tools/nat64ctl/clat/core/clat.h"

#define U_OCTET 8 /* bits 64 to 71, which are zero in every IPv4-embedded address */

static const uint8_t clat_prefix_lengths[] = { 96, 64, 56, 48, 40, 32 };

bool clat_prefix_is_valid(const struct clat_prefix *prefix)
{
	const struct in6_addr *address = &prefix->address;

	if (!memchr(clat_prefix_lengths, prefix->length, sizeof(clat_prefix_lengths)) || address->s6_addr[U_OCTET])
		return false;
	for (size_t i = prefix->length / 8; i < sizeof(*address); i++)
		if (address->s6_addr[i])
			return false;
	/* ::/32 has the IPv4-mapped addresses, which some resolvers return for names without AAAA records. */
	return address->s6_addr32[0] && !IN6_IS_ADDR_MULTICAST(address) && !IN6_IS_ADDR_LINKLOCAL(address);
}

bool clat_prefix_equal(const struct clat_prefix *a, const struct clat_prefix *b)
{
	return a->length == b->length && IN6_ARE_ADDR_EQUAL(&a->address, &b->address);
}

struct in6_addr clat_prefix_embed(const struct clat_prefix *prefix, const uint8_t v4[4])
{
	struct in6_addr address = prefix->address;

	for (size_t i = 0, at = prefix->length / 8; i < 4; i++, at++) {
		at += at == U_OCTET;
		address.s6_addr[at] = v4[i];
	}
	return address;
}

/*
 * The longest prefix wins. A shorter match is then part of that prefix, which resolves the ambiguity of RFC 7050 3
 * without the second record, provided that the suffix is zero as RFC 6052 2.2 recommends.
 */
bool clat_prefix_extract(const struct in6_addr *record, struct clat_prefix *prefix)
{
	for (size_t i = 0; i < sizeof(clat_prefix_lengths); i++) {
		struct clat_prefix candidate = { .length = clat_prefix_lengths[i] };
		const size_t significant = candidate.length / 8 + 4 + (candidate.length > 32 && candidate.length < 96);

		memcpy(&candidate.address, record, candidate.length / 8);
		for (uint8_t last = 170; last <= 171; last++) {
			const struct in6_addr expected = clat_prefix_embed(&candidate, (uint8_t[]){ 192, 0, 0, last });

			if (!memcmp(&expected, record, significant) && clat_prefix_is_valid(&candidate)) {
				*prefix = candidate;
				return true;
			}
		}
	}
	return false;
}
