// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/error_source.h"

#include <net/addrconf.h>
#include <net/l3mdev.h>

#include "kmod/nat64/device.h"
#include "kmod/nat64/route.h"

static void nat64_error_source_set4(struct net *net, const struct net_device *in, struct nat64_map *map)
{
	__be32 own;

	/* The packet is received on the device, where IPv4 would drop a local source address as a martian. */
	if (in && nat64_device_is(in))
		return;
	own = nat64_route_own4(net, in, map->outer.destination.v4);
	if (own)
		map->outer.source.v4 = own;
}

static void nat64_error_source_set6(struct net *net, const struct net_device *in, struct nat64_map *map)
{
	struct in6_addr destination, own;

	memcpy(&destination, &map->outer.destination.v6, sizeof(destination));
	if (!ipv6_dev_get_saddr(net, l3mdev_master_dev_rcu(in), &destination, 0, &own) &&
	    ipv6_addr_src_scope(&own) > IPV6_ADDR_SCOPE_LINKLOCAL)
		memcpy(&map->outer.source.v6, &own, sizeof(own));
}

enum nat64_verdict nat64_error_source_map(struct net *net, const struct net_device *in,
					  const struct nat64_config *config, const struct nat64_flow *flow,
					  struct nat64_map *map, enum nat64_verdict refused)
{
	struct nat64_config retry = *config;

	if (refused != NAT64_SOURCE_UNMAPPED && refused != NAT64_WKP_NON_GLOBAL && refused != NAT64_BAD_SUFFIX)
		return refused;
	/* The destination of the packet in error remains the source if the router has no usable address. */
	retry.error_from_destination = 1;
	if ((flow->family == 6 ? nat64_map_64 : nat64_map_46)(&retry, flow, 0, map) != NAT64_OK)
		return refused;
	rcu_read_lock();
	if (flow->family == 6)
		nat64_error_source_set4(net, in, map);
	else
		nat64_error_source_set6(net, in, map);
	rcu_read_unlock();
	return NAT64_OK;
}
