// SPDX-License-Identifier: GPL-2.0-or-later
/* What keeps a MAP-T instance from working. */
#include <arpa/inet.h>
#include <ifaddrs.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/map/map.h"
#include "tools/nat64ctl/nft.h"
#include "tools/nat64ctl/way.h"

static unsigned map_check_route6(const struct own *instance, const struct map_entry *entry)
{
	struct nl_sock *socket = keel_rtnetlink_open();
	char text[INET6_ADDRSTRLEN];
	struct in6_addr address;
	bool routed;

	memcpy(&address, entry->edge.address6, sizeof(address));
	routed = !socket || route6_device(socket, &address) == if_nametoindex(instance->device);
	nl_socket_free(socket);
	if (routed)
		return 0;
	inet_ntop(AF_INET6, &address, text, sizeof(text));
	printf("instance %s: its MAP address is not routed into %s: ip -6 route replace %s dev %s\n", instance->name,
	       instance->device, text, instance->device);
	return 1;
}

/* Only a note: policy routing may choose the device for the hosts' packets alone. */
static void map_note_route4(const struct own *instance)
{
	struct nl_sock *socket = keel_rtnetlink_open();

	if (socket && way4(socket, 0, 0, WAY4_ANY_GLOBAL_ADDRESS).device != if_nametoindex(instance->device))
		printf("note: instance %s: the IPv4 default route does not lead into %s: ip route replace default dev %s\n",
		       instance->name, instance->device, instance->device);
	nl_socket_free(socket);
}

/* Whether the rule's ports lie within one of the set's several ranges. */
static bool map_ports_contain(const struct map_ports *ports, const struct nft_snat *rule)
{
	if (rule->first < ports->first)
		return false;
	return (rule->first - ports->first) % ports->step + rule->last - rule->first < ports->size;
}

static bool map_device_has_address(const char *device, uint32_t address)
{
	struct ifaddrs *addresses = NULL;
	bool found = false;

	if (getifaddrs(&addresses))
		return false;
	for (const struct ifaddrs *own = addresses; own; own = own->ifa_next)
		if (own->ifa_addr && own->ifa_addr->sa_family == AF_INET && !strcmp(own->ifa_name, device))
			found |= ((const struct sockaddr_in *)own->ifa_addr)->sin_addr.s_addr == address;
	freeifaddrs(addresses);
	return found;
}

/* The first rule that the protocol's packets into the device meet, or NULL. */
static const struct nft_snat *map_find_source_nat(const struct nft_snat *rules, size_t count, const char *device,
						  uint8_t protocol)
{
	for (const struct nft_snat *rule = rules; rule < rules + count; rule++)
		if (nft_snat_matches_device(rule, device) && (!rule->protocol || rule->protocol == protocol))
			return rule;
	return NULL;
}

/* Source NAT must stay within the CE's address and ports. Without any, the hosts may still have those themselves. */
static unsigned map_check_source_nat(const struct own *instance, const struct map_entry *entry)
{
	static const uint8_t protocols[] = { IPPROTO_TCP, IPPROTO_UDP, IPPROTO_ICMP };
	const struct map_ports ports = map_ports_of(&entry->rule, &entry->edge);
	const unsigned first = ports.first_packed ? ports.first_packed : ports.first;
	const unsigned last = first + ports.size * (ports.first_packed ? ports.ranges : 1) - 1;
	const bool one_range = ports.first_packed || ports.ranges == 1;
	const bool may_masquerade = map_device_has_address(instance->device, entry->edge.address4);
	struct nft_snat rules[NFT_SNAT_MAX];
	const size_t count = nft_snat_list(rules);
	char address[INET_ADDRSTRLEN];
	bool fits = true, any = false;

	if (entry->edge.length4 < 32)
		return 0;
	for (size_t i = 0; i < KEEL_COUNT(protocols); i++) {
		const struct nft_snat *rule = map_find_source_nat(rules, count, instance->device, protocols[i]);

		if (!rule) {
			fits = false;
			continue;
		}
		any = true;
		fits &= rule->address ? rule->address == ntohl(entry->edge.address4) : may_masquerade;
		if (entry->edge.psid_length && one_range)
			fits &= rule->first && rule->first >= first && rule->last <= last;
		else if (entry->edge.psid_length)
			fits &= map_ports_contain(&ports, rule);
	}
	if (fits)
		return 0;
	inet_ntop(AF_INET, &entry->edge.address4, address, sizeof(address));
	printf("%sinstance %s: no source NAT on %s keeps to its address and ports: %s",
	       any ? "" : "note: ", instance->name, instance->device,
	       one_range ? "" : "set pack-ports=1, and run this again");
	if (one_range && entry->edge.psid_length)
		printf("oifname %s meta l4proto { tcp, udp, icmp } snat to %s:%u-%u", instance->device, address,
		       first ? first : 1, last);
	else if (one_range)
		printf("oifname %s snat to %s", instance->device, address);
	putchar('\n');
	return any;
}

bool map_check(struct keel_netlink *kernel, const struct own *instance, unsigned *found)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ignored = { 0 };
	const struct map_entry *entry;

	if (!instance->stateless || map_list(kernel, instance->name, &list, &ignored) || !list.len)
		return false;
	entry = (const void *)list.data;
	if (!instance->device[0])
		return true;
	for (size_t i = 0; i < list.len / sizeof(*entry); i++) {
		if (!entry[i].has_edge)
			continue;
		map_note_route4(instance);
		*found += map_check_route6(instance, &entry[i]);
		*found += map_check_source_nat(instance, &entry[i]);
		return true;
	}
	if (!instance->hooks && check_device_route6(instance)) {
		printf("note: instance %s is a border relay; for a customer edge, give its rule an end-user-prefix instead\n",
		       instance->name);
		++*found;
	}
	return true;
}
