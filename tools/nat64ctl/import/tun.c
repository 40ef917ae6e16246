// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/import/tun.h"

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/device_address.h"

struct tun_routes {
	unsigned device;
	struct keel_buffer list; /* struct fib_route */
};

static int tun_collect_route(const struct fib_route *route, void *arg)
{
	struct tun_routes *routes = arg;

	/* The kernel's own routes return with the addresses. */
	if (route->device != routes->device || route->type != RTN_UNICAST || route->protocol == RTPROT_KERNEL)
		return 0;
	return keel_buffer_append(&routes->list, route, sizeof(*route));
}

static void tun_copy_route(struct import *import, const struct fib_route *route)
{
	const uint32_t plain_metric = route->family == AF_INET ? 0 : FIB_DEFAULT_METRIC6;
	char text[PREFIX_TEXT];

	if (route->family == AF_INET)
		prefix4_show(&route->destination, route->length, text);
	else
		prefix6_show(&route->destination, route->length, text);
	if (route->table != RT_TABLE_MAIN) {
		import_note(import, "no equivalent: the route to %s in table %u; add it after each load", text,
			    route->table);
		return;
	}
	if (route->metric != plain_metric || route->has_options || !IN6_IS_ADDR_UNSPECIFIED(&route->source))
		import_note(import, "route %s: its metric, MTU, source and other options are left out", text);
	keel_buffer_printf(&import->statements, "route %s %s\n", import->name, text);
}

static bool tun_route_is_repeated(const struct fib_route *route, size_t at)
{
	for (size_t i = 0; i < at; i++)
		if (route[i].table == route[at].table && route[i].family == route[at].family &&
		    route[i].length == route[at].length &&
		    IN6_ARE_ADDR_EQUAL(&route[i].destination, &route[at].destination))
			return true;
	return false;
}

bool import_tun_copy(struct import *import)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer addresses = { 0 };
	struct tun_routes routes = { .device = if_nametoindex(import->name) };
	struct nl_sock *socket = routes.device ? keel_rtnetlink_open() : NULL;
	const bool found = socket && !fib_dump(socket, AF_UNSPEC, tun_collect_route, &routes, NULL) &&
			   routes.list.len && !link_address_list(socket, &addresses, NULL);
	const struct link_address *address = (const void *)addresses.data;
	const struct fib_route *route = (const void *)routes.list.data;
	char text[PREFIX_TEXT];

	for (size_t i = 0; found && i < addresses.len / sizeof(*address); i++)
		if (address[i].device == routes.device && !IN6_IS_ADDR_LINKLOCAL(&address[i].local))
			keel_buffer_printf(&import->statements, "address %s %s\n", import->name,
					   device_address_show(&address[i], text));
	for (size_t i = 0; found && i < routes.list.len / sizeof(*route); i++)
		if (!tun_route_is_repeated(route, i))
			tun_copy_route(import, &route[i]);
	keel_buffer_free(&routes.list);
	nl_socket_free(socket);
	return found;
}
