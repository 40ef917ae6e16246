// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/check_uplink.h"

#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/entries.h"
#include "tools/nat64ctl/text.h"

#define UNUSUAL_LOOPBACK 0x7f404040 /* 127.64.64.64 */

bool check_read_local_ports(unsigned long *low, unsigned long *high)
{
	FILE *file = fopen("/proc/sys/net/ipv4/ip_local_port_range", "re");
	char range[32] = "", *rest;

	if (!file)
		return false;
	if (!fgets(range, sizeof(range), file))
		range[0] = 0;
	fclose(file);
	*low = strtoul(range, &rest, 10);
	*high = strtoul(rest, NULL, 10);
	return *high;
}

static void uplink_note_wide(const struct own *instance)
{
	unsigned long low, high;
	char amount[32] = "no";

	if (!instance->wide_pool || !check_read_local_ports(&low, &high) || low >= 1024 + CHECK_FEW_PORTS)
		return;
	if (low > 1024)
		snprintf(amount, sizeof(amount), "only %lu", low - 1024);
	printf("note: instance %s: wide-pool adds %s ports, because net.ipv4.ip_local_port_range starts at %lu: "
	       "raise its start to 32768 and load the configuration again\n",
	       instance->name, amount, low);
}

/* Whether a socket has the port on all addresses. Only such a one conflicts with an unusual loopback address. */
static bool uplink_port_is_served(const struct fixed *forward)
{
	const struct sockaddr_in address = { .sin_family = AF_INET,
					     .sin_port = htons(forward->pool_port),
					     .sin_addr.s_addr = htonl(UNUSUAL_LOOPBACK) };
	const int type = forward->l4 == OSNC_NAT64_L4_TCP ? SOCK_STREAM : SOCK_DGRAM;
	int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
	const bool served = bind(fd, (const struct sockaddr *)&address, sizeof(address)) && errno == EADDRINUSE;

	keel_close_at(&fd);
	return served;
}

/* The kernel lists them as in "22,8000-8099". */
static bool uplink_port_is_reserved(unsigned long port)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 }, ignored = { 0 };
	char *rest;

	if (text_read("/proc/sys/net/ipv4/ip_local_reserved_ports", &list, &ignored) || !list.len)
		return false;
	rest = (char *)list.data;
	do {
		const unsigned long first = strtoul(rest, &rest, 10);
		const unsigned long last = *rest == '-' ? strtoul(rest + 1, &rest, 10) : first;

		if (first <= port && port <= last)
			return true;
	} while (*rest++ == ',');
	return false;
}

static bool uplink_port_is_ephemeral(unsigned long port)
{
	unsigned long low, high;

	if (!check_read_local_ports(&low, &high) || port < low || port > high)
		return false;
	return !uplink_port_is_reserved(port);
}

static void uplink_note_forward(const struct own *instance, const struct fixed *forward)
{
	const char *protocol = forward->l4 == OSNC_NAT64_L4_TCP ? "TCP" : "UDP";

	if (uplink_port_is_served(forward))
		printf("note: instance %s: %s port %u is not forwarded, because a server on the router has it on all "
		       "addresses: bind that server to the LAN's address, or forward another port\n",
		       instance->name, protocol, forward->pool_port);
	else if (uplink_port_is_ephemeral(forward->pool_port))
		printf("note: instance %s: the router's own sockets can take the forwarded %s port %u: add it to "
		       "net.ipv4.ip_local_reserved_ports\n",
		       instance->name, protocol, forward->pool_port);
}

static void uplink_note_forwards(struct keel_netlink *kernel, const struct own *instance)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ignored = { 0 };
	KEEL_AUTO_FREE struct fixed *forwards = NULL;
	size_t count = 0;

	if (fixed_list(kernel, instance->name, &forwards, &count, &ignored))
		return;
	for (size_t i = 0; i < count; i++)
		if (forwards[i].l4 != OSNC_NAT64_L4_ICMP)
			uplink_note_forward(instance, &forwards[i]);
}

/* The name of an IPv4 address is its label, which may have a suffix, as in "eth0:1". */
static bool uplink_owns(const char *uplink, const struct ifaddrs *address)
{
	const size_t length = strcspn(address->ifa_name, ":");

	return length == strlen(uplink) && !strncmp(address->ifa_name, uplink, length);
}

static bool uplink_has_address(const struct ifaddrs *addresses, const char *uplink)
{
	for (const struct ifaddrs *own = addresses; own; own = own->ifa_next) {
		if (!own->ifa_addr || own->ifa_addr->sa_family != AF_INET)
			continue;
		if (ntohl(((const struct sockaddr_in *)own->ifa_addr)->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET)
			continue;
		if (!*uplink || uplink_owns(uplink, own) || own->ifa_flags & IFF_LOOPBACK)
			return true;
	}
	return false;
}

void check_carrier(const struct own *instance, const struct ifaddrs *addresses, const char *uplink)
{
	const struct ifaddrs *link = addresses;

	while (link && strcmp(link->ifa_name, uplink) != 0)
		link = link->ifa_next;
	if (link && !(link->ifa_flags & IFF_RUNNING))
		printf("note: instance %s: the uplink %s has no carrier\n", instance->name, uplink);
}

static void uplink_note_link(const struct own *instance, const struct ifaddrs *addresses, const char *uplink)
{
	if (*uplink)
		check_carrier(instance, addresses, uplink);
	else
		printf("note: instance %s reaches only the router's own IPv4 networks, because it has no default route: "
		       "see that the uplink is up and has an address\n",
		       instance->name);
}

unsigned check_uplink(struct keel_netlink *kernel, const struct own *instance, const struct ifaddrs *addresses,
		      const char *uplink)
{
	const bool has_address = uplink_has_address(addresses, uplink);

	if (has_address)
		uplink_note_link(instance, addresses, uplink);
	else
		printf("instance %s has no pool4, and %s has no IPv4 address to use instead: configure the uplink, or "
		       "nat64ctl pool4 add %s PREFIX\n",
		       instance->name, *uplink ? uplink : "the router", instance->name);
	uplink_note_wide(instance);
	uplink_note_forwards(kernel, instance);
	return !has_address;
}
