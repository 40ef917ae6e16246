// SPDX-License-Identifier: GPL-2.0-or-later
/* Reads the state of the host and of the CLAT's namespace. Events only say when to read it again. */
#include <errno.h>

#include "tools/nat64ctl/clat/path.h"
#include "tools/nat64ctl/fib.h"
#include "tools/nat64ctl/link.h"

struct clat_route_search {
	const struct clat_path *path;
	struct clat_observation *seen;
};

/* Only the uplink counts as native: a default route through another device may be a tunnel that runs over the CLAT. */
static int clat_observe_route4(const struct fib_route *route, void *arg)
{
	const struct clat_route_search *search = arg;

	if (route->length || route->type != RTN_UNICAST || !route->device)
		return 0;
	search->seen->native |= route->device == search->seen->link;
	search->seen->has_default_route |= route->device == search->path->device_index && route->table == RT_TABLE_MAIN;
	return 0;
}

int clat_observe_uplink(const struct clat_path *path, struct clat_observation *seen, uint64_t *attachment,
			struct keel_buffer *error)
{
	struct clat_route_search search = { .path = path, .seen = seen };
	struct link_state uplink;
	const int ret = link_get(path->host, path->uplink, &uplink, error);

	if (ret && ret != -ENODEV)
		return ret;
	keel_buffer_clear(error);
	*seen = (struct clat_observation){ .link = uplink.running && uplink.mtu6 ? uplink.index : 0,
					   .mtu = uplink.mtu6 };
	*attachment = (uint64_t)seen->link << 32 | uplink.carrier_changes;
	return fib_dump(path->host, AF_INET, clat_observe_route4, &search, error);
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
	if (link_address_flags(path->host, seen->link, AF_INET6, &route.source) >= 0)
		seen->source = route.source;
	seen->address = clat_observe_address(path, address);
}
