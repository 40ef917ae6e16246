// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/mapcache.h"

#include <linux/hash.h>
#include <linux/percpu.h>
#include <linux/preempt.h>
#include <linux/random.h>
#include <linux/string.h>

#include "kmod/nat64/namespace.h"

#define ORDER 7

struct kept64 {
	struct nat64_in6 source, destination;
	u64 serial; /* of the rules; 0: nothing is kept */
	__be32 source4, destination4;
	u8 hairpin;
};

struct kept46 {
	__be32 source, destination;
	u64 serial;
	struct nat64_in6 source6, destination6;
	u8 embedded;
};

struct nat64_mapcache {
	struct kept64 from6[1 << ORDER];
	struct kept46 from4[1 << ORDER];
};

struct nat64_mapcache __percpu *nat64_mapcache_new(void)
{
	return alloc_percpu_gfp(struct nat64_mapcache, GFP_KERNEL_ACCOUNT | __GFP_ZERO);
}

void nat64_mapcache_free(struct nat64_mapcache __percpu *caches)
{
	free_percpu(caches);
}

/* Which of several RFC 6791 addresses an error gets. */
static noinline u32 any_error_source(void)
{
	return get_random_u32();
}

static enum nat64_verdict map_anew(const struct nat64_config *config, const struct nat64_flow *flow,
				   struct nat64_map *map)
{
	const u32 hash = flow->outer.upper == NAT64_ERROR ? any_error_source() : 0;

	return flow->family == 6 ? nat64_map_64(config, flow, hash, map) : nat64_map_46(config, flow, hash, map);
}

/* Nothing may come in between two steps of one packet: not so where bottom halves are on. */
static bool keeps(const struct nat64_flow *flow)
{
	return likely(flow->outer.upper != NAT64_ERROR && !flow->hairpin && in_softirq());
}

static void take_ports(const struct nat64_flow *flow, struct nat64_map *map)
{
	map->outer.source_port = flow->outer.source_port;
	map->outer.destination_port = flow->outer.destination_port;
}

static bool same(const struct nat64_in6 *a, const struct nat64_in6 *b)
{
	u64 x[2], y[2];

	memcpy(x, a, sizeof(x));
	memcpy(y, b, sizeof(y));
	return !((x[0] ^ y[0]) | (x[1] ^ y[1]));
}

enum nat64_verdict nat64_mapcache_64(const struct nat64_entry *entry, const struct nat64_flow *flow,
				     struct nat64_map *map)
{
	const struct nat64_in6 *from = &flow->outer.source.v6, *to = &flow->outer.destination.v6;
	const struct nat64_rules *rules = entry->rules;
	enum nat64_verdict verdict;
	struct kept64 *kept;

	if (unlikely(!keeps(flow)))
		return map_anew(&rules->core, flow, map);
	kept = &this_cpu_ptr(entry->instance->mapcache)
			->from6[hash_32((__force u32)(to->word[3] ^ to->word[1] ^ from->word[1]) ^
						(__force u32)(from->word[3] ^ from->word[2]) * 3,
					ORDER)];
	if (likely(kept->serial == rules->serial && same(&kept->destination, to) && same(&kept->source, from))) {
		map->outer.source.v4 = kept->source4;
		map->outer.destination.v4 = kept->destination4;
		map->hairpin = kept->hairpin;
		take_ports(flow, map);
		return NAT64_OK;
	}
	verdict = nat64_map_64(&rules->core, flow, 0, map);
	if (verdict == NAT64_OK)
		*kept = (struct kept64){ .source = *from,
					 .destination = *to,
					 .serial = rules->serial,
					 .source4 = map->outer.source.v4,
					 .destination4 = map->outer.destination.v4,
					 .hairpin = map->hairpin };
	return verdict;
}

enum nat64_verdict nat64_mapcache_46(const struct nat64_entry *entry, const struct nat64_flow *flow,
				     struct nat64_map *map)
{
	const __be32 from = flow->outer.source.v4, to = flow->outer.destination.v4;
	const struct nat64_rules *rules = entry->rules;
	enum nat64_verdict verdict;
	struct kept46 *kept;

	if (unlikely(!keeps(flow)))
		return map_anew(&rules->core, flow, map);
	kept = &this_cpu_ptr(entry->instance->mapcache)->from4[hash_32((__force u32)to ^ (__force u32)from * 3, ORDER)];
	if (likely(kept->serial == rules->serial && kept->destination == to && kept->source == from)) {
		map->outer.source.v6 = kept->source6;
		map->outer.destination.v6 = kept->destination6;
		map->embedded = kept->embedded;
		map->hairpin = 0;
		take_ports(flow, map);
		return NAT64_OK;
	}
	/* Packets of later instances come by here, and must not pay for a mapping that is then discarded. */
	verdict = rules->embed_destinations ? nat64_map_46(&rules->core, flow, 0, map)
					    : nat64_map_explicit_46(&rules->core, flow, map);
	if (verdict == NAT64_OK)
		*kept = (struct kept46){ .source = from,
					 .destination = to,
					 .serial = rules->serial,
					 .source6 = map->outer.source.v6,
					 .destination6 = map->outer.destination.v6,
					 .embedded = map->embedded };
	return verdict;
}
