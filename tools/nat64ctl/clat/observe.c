// SPDX-License-Identifier: GPL-2.0-or-later
/* Reads the state of the host and of the CLAT's namespace. Events only say when to read it again. */
#include <errno.h>
#include <ifaddrs.h>

#include "tools/nat64ctl/clat/path.h"
#include "tools/nat64ctl/fib.h"
#include "tools/nat64ctl/link.h"

struct clat_route_search {
	const struct clat_path *path;
	struct clat_observation *seen;
	const struct ifaddrs *addresses;
};

static bool clat_is_link_local4(uint32_t address)
{
	return ntohl(address) >> 16 == 0xa9fe;
}

/* Whether packets on this route get a source in 169.254.0.0/16, which a host assigns itself when DHCP fails. */
static bool clat_route_is_link_local(const struct fib_route *route, const struct ifaddrs *addresses)
{
	bool found = false;

	if (route->source.s6_addr32[0])
		return clat_is_link_local4(route->source.s6_addr32[0]);
	for (const struct ifaddrs *own = addresses; own; own = own->ifa_next) {
		if (!own->ifa_addr || own->ifa_addr->sa_family != AF_INET ||
		    if_nametoindex(own->ifa_name) != route->device)
			continue;
		if (!clat_is_link_local4(((const struct sockaddr_in *)own->ifa_addr)->sin_addr.s_addr))
			return false;
		found = true;
	}
	return found;
}

/* Only the uplink counts as native: a default route through another device may be a tunnel that runs over the CLAT. */
static int clat_observe_route4(const struct fib_route *route, void *arg)
{
	const struct clat_route_search *search = arg;
	struct clat_observation *seen = search->seen;

	if (route->length || route->type != RTN_UNICAST || !route->device)
		return 0;
	if (route->device == search->path->device_index) {
		seen->has_default_route |= route->table == RT_TABLE_MAIN;
	} else if (!clat_route_is_link_local(route, search->addresses)) {
		seen->native |= route->device == seen->link;
	} else if (route->table == RT_TABLE_MAIN) {
		if (!seen->has_link_local_route || route->metric < seen->link_local_metric)
			seen->link_local_metric = route->metric;
		seen->has_link_local_route = true;
	}
	return 0;
}

int clat_observe_uplink(const struct clat_path *path, struct clat_observation *seen, uint64_t *attachment,
			struct keel_buffer *error)
{
	struct clat_route_search search = { .path = path, .seen = seen };
	struct link_state uplink;
	struct ifaddrs *addresses;
	int ret = link_get(path->host, path->uplink, &uplink, error);

	if (ret && ret != -ENODEV)
		return ret;
	keel_buffer_clear(error);
	*seen = (struct clat_observation){ .link = uplink.running && uplink.mtu6 ? uplink.index : 0,
					   .mtu = uplink.mtu6 };
	*attachment = (uint64_t)seen->link << 32 | uplink.carrier_changes;
	if (getifaddrs(&addresses)) {
		ret = -errno;
		keel_buffer_printf(error, "cannot list the host's addresses: %s", strerror(-ret));
		return ret;
	}
	search.addresses = addresses;
	ret = fib_dump(path->host, AF_INET, clat_observe_route4, &search, error);
	freeifaddrs(addresses);
	return ret;
}

bool clat_observe_single_address(const struct in6_addr *address)
{
	struct ifaddrs *addresses;
	bool single = false;

	if (getifaddrs(&addresses))
		return false;
	for (const struct ifaddrs *own = addresses; own; own = own->ifa_next)
		if (own->ifa_addr && own->ifa_addr->sa_family == AF_INET6 &&
		    IN6_ARE_ADDR_EQUAL(&((const struct sockaddr_in6 *)own->ifa_addr)->sin6_addr, address))
			single = ((const struct sockaddr_in6 *)own->ifa_netmask)->sin6_addr.s6_addr[15] == 0xff;
	freeifaddrs(addresses);
	return single;
}

bool clat_observe_forwarding(void)
{
	return number_in("/proc/sys/net/ipv6/conf/all/forwarding") > 0;
}

static enum clat_address_state clat_observe_address(const struct clat_path *path, const struct in6_addr *address)
{
	const struct in6_addr address4 = { .s6_addr32 = { path->address4.s_addr } };
	struct link_state device;
	int flags;

	if (!path->device[0] || link_get(path->host, path->device, &device, NULL) || !device.up ||
	    link_address_flags(path->host, path->device_index, AF_INET, &address4) < 0)
		return CLAT_ADDRESS_MISSING;
	flags = link_address_flags(path->inner, path->wan_index, AF_INET6, address);
	if (flags < 0)
		return CLAT_ADDRESS_MISSING;
	if (flags & IFA_F_DADFAILED)
		return CLAT_ADDRESS_DUPLICATE;
	return flags & IFA_F_TENTATIVE ? CLAT_ADDRESS_TENTATIVE : CLAT_ADDRESS_READY;
}

void clat_observe_path(const struct clat_path *path, const struct in6_addr *address, struct clat_observation *seen)
{
	struct in6_addr destination;
	struct fib_route route;

	if (!seen->link || !seen->prefix.length)
		return;
	destination = clat_prefix_embed(&seen->prefix, (const uint8_t[]){ 192, 0, 0, 170 });
	if (fib_lookup6(path->host, &destination, seen->link, &route) || route.type != RTN_UNICAST ||
	    route.device != seen->link)
		return;
	seen->routed = true;
	seen->gateway = route.gateway;
	seen->metric6 = route.metric;
	if (link_address_flags(path->host, seen->link, AF_INET6, &route.source) >= 0)
		seen->source = route.source;
	seen->address = clat_observe_address(path, address);
}
