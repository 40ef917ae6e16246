/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * address-per-host: a subscriber is one IPv6 address, its block is a whole pool4 address, and its mappings keep their
 * ports. The log and fail-over see ordinary blocks.
 */
#ifndef OSNC_NAT64_HOST_H
#define OSNC_NAT64_HOST_H

#include "kmod/nat64/state.h"

/* Hosts can invent addresses, so each block counts for these groups of senders. */
enum nat64_host_group { NAT64_HOST_DEVICE, NAT64_HOST_NEIGHBOUR, NAT64_HOST_NETWORK, NAT64_HOST_GROUPS };

/* Follows the ports of a whole block, in place of their bitmaps. */
struct nat64_host_keys {
	u32 group[NAT64_HOST_GROUPS];
	bool is_counted; /* false in a block from the fail-over peer */
};

static inline bool nat64_table_is_per_host(const struct nat64_table *table)
{
	return table->shape.block_size == NAT64_BLOCK_WHOLE;
}

/* With the subscriber's lock held: gives a new BIB entry the address of its host, and its own port. */
enum nat64_verdict nat64_host_assign(struct nat64_table *table, struct nat64_bib *bib, const struct nat64_visit *visit);
/* The same without an effect. subscriber is NULL if it does not exist yet. */
enum nat64_verdict nat64_host_foresee(struct nat64_table *table, const struct nat64_subscriber *subscriber,
				      const struct nat64_key6 *key, const struct nat64_visit *visit, enum nat64_l4 l4);

/* With the pool lock held: takes an address for a new block, and counts it for the sender. Returns 0 or -ENOSPC. */
int nat64_host_place(struct nat64_table *table, const struct nat64_in6 *host, const struct nat64_visit *visit,
		     struct nat64_block *block);
/* Before a block is freed. */
void nat64_host_uncount(struct nat64_table *table, const struct nat64_block *block);

/* With the subscriber's lock held: whether a static BIB entry has this port of the block. */
bool nat64_host_port_is_static(struct nat64_table *table, const struct nat64_block *block, enum nat64_l4 l4, u16 port);

/* With the binding lock held: false if sessions are scarce and the addresses of the entry's sender exceed one quota. */
bool nat64_host_allows_session(struct nat64_table *table, const struct nat64_policy *policy,
			       const struct nat64_bib *bib);

#endif
