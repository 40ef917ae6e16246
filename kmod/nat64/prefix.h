/* SPDX-License-Identifier: GPL-2.0-only */
/* The prefix of an IPv6 address, such as a subscriber's. */
#ifndef OSNC_NAT64_PREFIX_H
#define OSNC_NAT64_PREFIX_H

#include "kmod/nat64/core/core.h"
#include "kmod/nat64/primitive.h"

/* Clears all but the first @length bits. */
static inline void nat64_prefix_mask(struct nat64_in6 *address, u32 length)
{
	u32 word;

	for (word = 0; word < 4; word++) {
		u32 bits = length > 32 * word ? length - 32 * word : 0;

		if (bits < 32)
			address->word[word] &= cpu_to_be32(bits ? ~0U << (32 - bits) : 0);
	}
}

#endif
