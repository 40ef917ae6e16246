// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/dstcache.h"

#include <linux/hash.h>
#include <linux/mm.h>
#include <linux/percpu.h>
#include <linux/preempt.h>
#include <linux/slab.h>
#include <net/ip6_fib.h>
#include <net/nexthop.h>

#include "kmod/compat/route.h"
#include "kmod/nat64/namespace.h"

#define ORDER 8
#define EVICT_EVERY 8 /* misses */

struct kept4 {
	__be32 destination, source;
	int l3mdev, oif;
	u8 tos;
	struct rtable *route; /* a reference, or NULL */
};

struct kept6 {
	struct in6_addr destination, source;
	int iif;
	u32 cookie, deletions;
	struct dst_entry *dst; /* a reference, or NULL */
};

struct nat64_dstcache {
	struct kept4 four[1 << ORDER];
	struct kept6 six[1 << ORDER];
	u32 misses6;
};

/* A route that sessions know by its number, which never comes back: place in the lowest bits. */
struct way {
	struct rcu_head rcu;
	struct dst_entry *dst; /* a reference */
	u64 number;
	unsigned long born;
	u32 cookie, deletions;
	int iif;
};

#define WAY_ORDER 14 /* a provider has a route for each subscriber */
#define WAY_SET 4    /* adjacent places in which a route may be */
#define WAY_LEAST HZ /* what is younger, and stands, is not put out for another */

struct nat64_ways {
	struct way __rcu *way[1 << WAY_ORDER];
};

/* ---- beginning and end ----------------------------------------------------------------------------------------- */

static void release(struct nat64_dstcache *cache)
{
	unsigned int i;

	for (i = 0; cache && i < 1 << ORDER; i++) {
		if (cache->four[i].route)
			ip_rt_put(cache->four[i].route);
		dst_release(cache->six[i].dst);
	}
	kvfree(cache);
}

int nat64_dstcache_begin(struct nat64_net *nn)
{
	struct nat64_dstcache *__percpu *caches;
	int cpu;

	if (nn->dstcache)
		return 0;
	if (!nn->ways) {
		nn->ways = kvzalloc(sizeof(*nn->ways), GFP_KERNEL_ACCOUNT);
		if (!nn->ways)
			return -ENOMEM;
	}
	caches = alloc_percpu_gfp(struct nat64_dstcache *, GFP_KERNEL_ACCOUNT | __GFP_ZERO);
	if (!caches)
		return -ENOMEM;
	for_each_possible_cpu(cpu)
	{
		struct nat64_dstcache *cache = kvzalloc_node(sizeof(*cache), GFP_KERNEL_ACCOUNT, cpu_to_node(cpu));

		if (!cache)
			goto fail;
		*per_cpu_ptr(caches, cpu) = cache;
	}
	/* whose packets find it, has found its rules before: see nat64_hook_register() */
	smp_store_release(&nn->dstcache, caches);
	return 0;
fail:
	for_each_possible_cpu(cpu) release(*per_cpu_ptr(caches, cpu));
	free_percpu(caches);
	return -ENOMEM;
}

static void way_free(struct rcu_head *rcu)
{
	struct way *way = container_of(rcu, struct way, rcu);

	dst_release(way->dst);
	kfree(way);
}

void nat64_dstcache_end(struct nat64_net *nn)
{
	unsigned int i;
	int cpu;

	for (i = 0; nn->ways && i < 1 << WAY_ORDER; i++) {
		struct way *way = rcu_dereference_protected(nn->ways->way[i], true);

		if (way)
			way_free(&way->rcu);
	}
	kvfree(nn->ways);
	nn->ways = NULL;
	if (!nn->dstcache)
		return;
	for_each_possible_cpu(cpu) release(*per_cpu_ptr(nn->dstcache, cpu));
	free_percpu(nn->dstcache);
	nn->dstcache = NULL;
}

/* This CPU's. NULL where another packet might come in between. */
static struct nat64_dstcache *mine(const struct nat64_net *nn)
{
	return likely(in_softirq()) ? *this_cpu_ptr(nn->dstcache) : NULL;
}

/* ---- IPv4 ------------------------------------------------------------------------------------------------------ */

static bool decides_more4(const struct net *net)
{
#ifdef CONFIG_IP_MULTIPLE_TABLES
	if (net->ipv4.fib_has_custom_rules)
		return true;
#endif
#ifdef CONFIG_IP_ROUTE_MULTIPATH
	if (READ_ONCE(net->ipv4.sysctl_fib_multipath_hash_policy))
		return true;
#endif
	return false;
}

static struct kept4 *slot4(struct nat64_dstcache *cache, const struct flowi4 *wanted)
{
	return &cache->four[hash_32((__force u32)wanted->daddr ^ (__force u32)wanted->saddr * 3, ORDER)];
}

struct rtable *nat64_dstcache_get4(struct nat64_net *nn, const struct flowi4 *wanted)
{
	struct nat64_dstcache *cache = mine(nn);
	const struct kept4 *kept;

	if (unlikely(!cache || decides_more4(nn->net)))
		return NULL;
	kept = slot4(cache, wanted);
	if (!kept->route || kept->destination != wanted->daddr || kept->source != wanted->saddr ||
	    kept->l3mdev != wanted->flowi4_l3mdev || kept->oif != wanted->flowi4_oif ||
	    kept->tos != compat_flowi4_tos(wanted))
		return NULL;
	if (!dst_check(&kept->route->dst, 0))
		return NULL;
	dst_hold(&kept->route->dst);
	return kept->route;
}

void nat64_dstcache_put4(struct nat64_net *nn, const struct flowi4 *wanted, struct rtable *route)
{
	struct nat64_dstcache *cache = mine(nn);
	struct kept4 *kept;

	if (!cache || decides_more4(nn->net) || dst_xfrm(&route->dst))
		return;
	kept = slot4(cache, wanted);
	if (kept->route)
		ip_rt_put(kept->route);
	dst_hold(&route->dst);
	*kept = (struct kept4){
		.destination = wanted->daddr,
		.source = wanted->saddr,
		.l3mdev = wanted->flowi4_l3mdev,
		.oif = wanted->flowi4_oif,
		.tos = compat_flowi4_tos(wanted),
		.route = route,
	};
}

/* ---- IPv6 ------------------------------------------------------------------------------------------------------ */

static bool decides_more6(const struct net *net)
{
#ifdef CONFIG_IPV6_MULTIPLE_TABLES
	if (net->ipv6.fib6_has_custom_rules)
		return true;
#endif
	return false;
}

/*
 * All routes of a nexthop object share one dst, which stays valid when one of them is deleted. Such a dst therefore
 * counts only until the next deletion of any route.
 */
static bool nat64_dstcache_route_gone(const struct nat64_net *nn, const struct dst_entry *dst, u32 deletions)
{
	return ((const struct rt6_info *)dst)->sernum && deletions != nat64_dstcache_deletions(nn->net);
}

/* The source is part of the key only if a route depends on it, so that all peers of a host share one entry. */
static struct kept6 *slot6(const struct net *net, struct nat64_dstcache *cache, const struct flowi6 *wanted)
{
	const u32 *to = (__force const u32 *)wanted->daddr.s6_addr32,
		  *from = (__force const u32 *)wanted->saddr.s6_addr32;
	u32 key = to[3] ^ to[2] ^ to[1];

	if (fib6_routes_require_src(net))
		key ^= (from[3] ^ from[2] ^ from[1]) * 3;
	return &cache->six[hash_32(key, ORDER)];
}

struct dst_entry *nat64_dstcache_get6(struct nat64_net *nn, const struct flowi6 *wanted)
{
	struct nat64_dstcache *cache = mine(nn);
	const struct kept6 *kept;

	if (unlikely(!cache || decides_more6(nn->net)))
		return NULL;
	kept = slot6(nn->net, cache, wanted);
	if (!kept->dst || kept->iif != wanted->flowi6_iif || !ipv6_addr_equal(&kept->destination, &wanted->daddr) ||
	    (fib6_routes_require_src(nn->net) && !ipv6_addr_equal(&kept->source, &wanted->saddr)))
		return NULL;
	if (nat64_dstcache_route_gone(nn, kept->dst, kept->deletions))
		return NULL;
	return dst_check(kept->dst, kept->cookie);
}

/* Whether its next hop may have been chosen from several: by a hash over ports. */
static bool one_of_several(const struct rt6_info *route)
{
	const struct fib6_info *from = rcu_dereference(route->from);

	if (!from)
		return true;
	/* from is the first route that used the nexthop object; this packet may have come through a group. */
	if (from->nh)
		return from->nh->is_group || !list_empty(&from->nh->grp_list);
	return READ_ONCE(from->fib6_nsiblings);
}

void nat64_dstcache_put6(struct nat64_net *nn, const struct flowi6 *wanted, struct dst_entry *dst, u32 deletions)
{
	struct rt6_info *route = (struct rt6_info *)dst;
	struct nat64_dstcache *cache = mine(nn);
	struct kept6 *kept;

	if (!cache)
		return;
	kept = slot6(nn->net, cache, wanted);
	/* With far more destinations than slots, as on a MAP-T relay, most entries would go before their first use. */
	if (kept->dst && !ipv6_addr_equal(&kept->destination, &wanted->daddr) && ++cache->misses6 % EVICT_EVERY)
		return;
	if (dst->error || decides_more6(nn->net) || one_of_several(route) || !dst_hold_safe(dst))
		return;
	dst_release(kept->dst);
	*kept = (struct kept6){
		.destination = wanted->daddr,
		.source = wanted->saddr,
		.iif = wanted->flowi6_iif,
		.cookie = rt6_get_cookie(route),
		.deletions = deletions,
		.dst = dst,
	};
}

/* ---- sessions' ways -------------------------------------------------------------------------------------------- */

static struct dst_entry *nat64_dstcache_check_way(const struct nat64_net *nn, const struct way *way)
{
	if (nat64_dstcache_route_gone(nn, way->dst, way->deletions))
		return NULL;
	return dst_check(way->dst, way->cookie);
}

struct dst_entry *nat64_dstcache_way(struct nat64_net *nn, u64 number, int iif)
{
	const struct way *way;

	if (!number || unlikely(!nn->ways || decides_more6(nn->net)))
		return NULL;
	way = rcu_dereference(nn->ways->way[number & ((1 << WAY_ORDER) - 1)]);
	if (!way || way->number != number || way->iif != iif)
		return NULL;
	return nat64_dstcache_check_way(nn, way);
}

/* Puts the route in the place of old. Returns its number, or 0 without memory or if another CPU was faster. */
static u64 nat64_dstcache_replace_way(struct nat64_ways *ways, u32 at, struct way *old, const struct way *wanted)
{
	/* of all namespaces: a device, and its sessions with it, may go to another */
	static atomic64_t last_number = ATOMIC64_INIT(0);
	struct way *way = kmalloc(sizeof(*way), GFP_ATOMIC | __GFP_ACCOUNT | __GFP_NOWARN);
	u64 number;

	if (!way || !dst_hold_safe(wanted->dst)) {
		kfree(way);
		return 0;
	}
	number = (u64)atomic64_inc_return(&last_number) << WAY_ORDER | at;
	*way = *wanted;
	way->number = number;
	way->born = jiffies;
	if (unrcu_pointer(cmpxchg(&ways->way[at], RCU_INITIALIZER(old), RCU_INITIALIZER(way))) != old) {
		way_free(&way->rcu);
		return 0;
	}
	if (old)
		call_rcu(&old->rcu, way_free);
	return number;
}

u64 nat64_dstcache_keep_way(struct nat64_net *nn, struct dst_entry *dst, int iif, u32 deletions)
{
	struct rt6_info *route = (struct rt6_info *)dst;
	const u32 home = (hash_ptr(dst, 32) + (u32)iif * GOLDEN_RATIO_32) >> (32 - WAY_ORDER);
	struct nat64_ways *ways = nn->ways;
	struct way *way, wanted = { .dst = dst, .deletions = deletions, .iif = iif };
	u32 i;

	if (!ways || dst->error || decides_more6(nn->net) || one_of_several(route))
		return 0;
	wanted.cookie = rt6_get_cookie(route);
	for (i = 0; i < WAY_SET; i++) {
		way = rcu_dereference(ways->way[home ^ i]);
		if (way && way->dst == dst && way->cookie == wanted.cookie && way->iif == iif &&
		    !nat64_dstcache_route_gone(nn, dst, way->deletions))
			return way->number;
	}
	for (i = 0; i < WAY_SET; i++) {
		way = rcu_dereference(ways->way[home ^ i]);
		if (!way || !nat64_dstcache_check_way(nn, way))
			return nat64_dstcache_replace_way(ways, home ^ i, way, &wanted);
	}
	way = rcu_dereference(ways->way[home]);
	if (!time_after(jiffies, way->born + WAY_LEAST))
		return 0;
	return nat64_dstcache_replace_way(ways, home, way, &wanted);
}
