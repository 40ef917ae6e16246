// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/sync/address.h"

#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>

int sync_address_parse(const char *text, struct keel_endpoint *endpoint, struct keel_buffer *error)
{
	const char *zone = strchr(text, '%'), *end = zone ? strrchr(zone, ']') : NULL;
	char plain[128], device[IF_NAMESIZE + 1] = "";
	bool link_local;

	if (end) {
		snprintf(plain, sizeof(plain), "%.*s%s", (int)(zone - text), text, end);
		snprintf(device, sizeof(device), "%.*s", (int)(end - zone - 1), zone + 1);
	}
	if (keel_endpoint_parse(end ? plain : text, endpoint) || endpoint->wildcard ||
	    endpoint->address.any.sa_family == AF_UNIX) {
		keel_buffer_printf(error, "'%s' is not IPV4:PORT or [IPV6]:PORT of the router with failover=first",
				   text);
		return -EINVAL;
	}
	link_local = endpoint->address.any.sa_family == AF_INET6 &&
		     IN6_IS_ADDR_LINKLOCAL(&endpoint->address.in6.sin6_addr);
	if (link_local != !!end) {
		keel_buffer_printf(error,
				   "'%s': a link-local address, and no other, names its device: [fe80::1%%sync0]:6464",
				   text);
		return -EINVAL;
	}
	if (!link_local)
		return 0;
	endpoint->address.in6.sin6_scope_id = if_nametoindex(device);
	if (endpoint->address.in6.sin6_scope_id)
		return 0;
	keel_buffer_printf(error, "'%s': device '%s' not found", text, device);
	return -ENODEV;
}
