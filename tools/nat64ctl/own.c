// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Whether what this host itself sends is translated: it needs a route to pool6, and a stateless instance a source that it can map; and by IPv4, routes by which
 * what is for the hosts of the EAMT comes in again.
 */
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "kmod/include/uapi/linux/osnc_nat64.h"
#include "tools/lib/keel/rtnetlink.h"
#include "tools/nat64ctl/command.h"
#include "tools/nat64ctl/way.h"

#define GLOBAL4 "\x08\x08\x08\x08" /* any address that has nothing special about it; nothing is sent there */

/* An address of the prefix (RFC 6052 2.2; length in bits). */
static struct in6_addr embedded(const struct own *own)
{
	struct in6_addr address = own->pool6;
	unsigned at = own->length / 8;

	for (int i = 0; i < 4; i++, at++) {
		if (at == 8)
			at++;
		address.s6_addr[at] = (uint8_t)GLOBAL4[i];
	}
	return address;
}

/* The source that the kernel would choose: 0, or -1 if there is no route. */
static int source_to(const struct in6_addr *destination, struct in6_addr *source)
{
	struct sockaddr_in6 name = { .sin6_family = AF_INET6, .sin6_port = htons(9), .sin6_addr = *destination };
	socklen_t size = sizeof(name);
	const int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	int ret = -1;

	if (fd < 0)
		return -1;
	if (!connect(fd, (struct sockaddr *)&name, sizeof(name)) && !getsockname(fd, (struct sockaddr *)&name, &size)) {
		*source = name.sin6_addr;
		ret = 0;
	}
	close(fd);
	return ret;
}

/* The device of IPv4's default route, for the advice. */
static void way_out(char device[32])
{
	FILE *file = fopen("/proc/net/route", "re");
	char line[512], name[32];
	unsigned destination;

	strcpy(device, "DEVICE");
	while (file && fgets(line, sizeof(line), file))
		if (sscanf(line, "%31s %x", name, &destination) == 2 && !destination) {
			strcpy(device, name);
			break;
		}
	if (file)
		fclose(file);
}

static int look(uint8_t command, struct nlattr **attrs, void *arg)
{
	bool *unmapped = arg;

	*unmapped = !strcmp(nla_get_string(attrs[OSNC_NAT64_ATTR_VERDICT_NAME]), "source_unmapped");
	return 0;
}

static bool is_unmapped(struct keel_netlink *kernel, const struct own *own, const struct in6_addr *source,
			const struct in6_addr *destination)
{
	/* a UDP datagram without payload */
	uint8_t packet[48] = { 0x60, [5] = 8, [6] = 17, [7] = 64, [41] = 9, [43] = 9, [45] = 8, [47] = 1 };
	struct nl_msg *message = instance_message(kernel, OSNC_NAT64_CMD_EXPLAIN, 0, own->name);
	struct keel_buffer error = { 0 };
	bool unmapped = false;

	memcpy(packet + 8, source, 16);
	memcpy(packet + 24, destination, 16);
	if (message && nla_put(message, OSNC_NAT64_ATTR_PACKET, sizeof(packet), packet)) {
		nlmsg_free(message);
		message = NULL;
	}
	/* what cannot be found out is not told */
	if (keel_netlink_ask(kernel, message, OSNC_NAT64_ATTR_MAX, look, &unmapped, &error))
		unmapped = false;
	keel_buffer_free(&error);
	return unmapped;
}

void check_own(struct keel_netlink *kernel, const struct own *own)
{
	const struct in6_addr destination = embedded(own);
	char prefix[INET6_ADDRSTRLEN], address[INET6_ADDRSTRLEN], device[32];
	struct in6_addr source;

	inet_ntop(AF_INET6, &own->pool6, prefix, sizeof(prefix));
	way_out(device);
	if (source_to(&destination, &source)) {
		printf("note: local programs have no IPv6 route to %s/%u: ip -6 route add %s/%u dev %s\n", prefix,
		       own->length, prefix, own->length, device);
		return;
	}
	if (!own->stateless || !is_unmapped(kernel, own, &source, &destination))
		return;
	inet_ntop(AF_INET6, &source, address, sizeof(address));
	printf("note: local programs would send to %s/%u from %s, which has no IPv4 mapping; "
	       "add a dedicated source address: ip address add IPV6 dev lo; "
	       "nat64ctl eamt add %s IPV4 IPV6; ip -6 route replace %s/%u dev %s src IPV6\n",
	       prefix, own->length, address, own->name, prefix, own->length, device);
}

unsigned check_device_route6(const struct own *own)
{
	const struct in6_addr destination = embedded(own);
	struct nl_sock *route = keel_rtnetlink_open();
	const bool routed = !route || route6_device(route, &destination) == if_nametoindex(own->device);
	char prefix[INET6_ADDRSTRLEN];

	nl_socket_free(route);
	if (routed)
		return 0;
	inet_ntop(AF_INET6, &own->pool6, prefix, sizeof(prefix));
	printf("instance %s: pool6 is not routed into %s: ip -6 route replace %s/%u dev %s\n", own->name, own->device,
	       prefix, own->length, own->device);
	return 1;
}

struct past {
	struct nl_sock *route;
	struct ifaddrs *own;
	char example[INET_ADDRSTRLEN];
	unsigned length, entries;
};

static bool is_here(const struct past *past, const uint8_t v6[16])
{
	for (const struct ifaddrs *own = past->own; own; own = own->ifa_next)
		if (own->ifa_addr && own->ifa_addr->sa_family == AF_INET6 &&
		    !memcmp(&((const struct sockaddr_in6 *)own->ifa_addr)->sin6_addr, v6, 16))
			return true;
	return false;
}

static int look_at_eam(uint8_t command, struct nlattr **attrs, void *arg)
{
	struct nlattr *eam[OSNC_NAT64_EAM_MAX + 1] = { NULL };
	struct past *past = arg;
	struct in_addr v4;

	if (!attrs[OSNC_NAT64_ATTR_EAM] ||
	    nla_parse_nested(eam, OSNC_NAT64_EAM_MAX, attrs[OSNC_NAT64_ATTR_EAM], NULL) || !eam[OSNC_NAT64_EAM_V4] ||
	    !eam[OSNC_NAT64_EAM_V4_LENGTH] || !eam[OSNC_NAT64_EAM_V6])
		return 0;
	v4.s_addr = nla_get_u32(eam[OSNC_NAT64_EAM_V4]);
	if (is_here(past, nla_data(eam[OSNC_NAT64_EAM_V6])) ||
	    way4(past->route, 0, 0, ntohl(v4.s_addr)).device == if_nametoindex("lo") || past->entries++)
		return 0;
	inet_ntop(AF_INET, &v4, past->example, sizeof(past->example));
	past->length = nla_get_u8(eam[OSNC_NAT64_EAM_V4_LENGTH]);
	return 0;
}

void check_own4(struct keel_netlink *kernel, const char *instance)
{
	struct past past = { .route = keel_rtnetlink_open() };
	struct keel_buffer error = { 0 };

	/* what cannot be found out is not told */
	if (past.route && !getifaddrs(&past.own) &&
	    !keel_netlink_ask(kernel, instance_message(kernel, OSNC_NAT64_CMD_EAMT_GET, NLM_F_DUMP, instance),
			      OSNC_NAT64_ATTR_MAX, look_at_eam, &past, &error) &&
	    past.entries) {
		printf("note: local IPv4 traffic to %s/%u", past.example, past.length);
		if (past.entries > 1)
			printf(" and %u more of the EAMT", past.entries - 1);
		printf(" bypasses the translator: ip route add %s/%u dev lo mtu 1480\n", past.example, past.length);
	}
	keel_buffer_free(&error);
	freeifaddrs(past.own);
	nl_socket_free(past.route);
}
