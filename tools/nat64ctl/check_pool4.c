// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/check_pool4.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <stdio.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/check_bypass.h"
#include "tools/nat64ctl/check_marks.h"
#include "tools/nat64ctl/check_uplink.h"
#include "tools/nat64ctl/entries.h"
#include "tools/nat64ctl/nft.h"
#include "tools/nat64ctl/way.h"

#define FEW_BLOCKS 256 /* fewer than the addresses that the hosts of a LAN use */

struct pool4_check {
	const struct own *instance;
	struct entries entries;
	struct ifaddrs *addresses;
	struct nl_sock *route;
	char uplink[IF_NAMESIZE]; /* interface of the default route, or empty */
	struct nft_snat rules[NFT_SNAT_MAX];
	size_t rule_count;
};

static uint32_t pool4_address(const struct pool4_entry *entry)
{
	return ntohl(entry->prefix.address.s_addr);
}

static bool pool4_contains(const struct pool4_entry *entry, uint32_t address)
{
	return !((uint64_t)(address ^ pool4_address(entry)) >> (32 - entry->prefix.length));
}

/* The interface that has an address within the entry, or NULL. */
static const char *pool4_owner(const struct pool4_check *check, const struct pool4_entry *entry)
{
	for (const struct ifaddrs *own = check->addresses; own; own = own->ifa_next)
		if (own->ifa_addr && own->ifa_addr->sa_family == AF_INET &&
		    pool4_contains(entry, ntohl(((const struct sockaddr_in *)own->ifa_addr)->sin_addr.s_addr)))
			return own->ifa_name;
	return NULL;
}

/* The number of unprivileged ports of an address that are not in pool4. */
static unsigned pool4_count_spare_ports(const struct pool4_check *check, uint32_t address)
{
	unsigned spare = 65536 - 1024;

	for (size_t i = 0; i < check->entries.count; i++) {
		const struct pool4_entry *entry = &check->entries.entry[i].pool4;

		if (pool4_contains(entry, address) && entry->last >= 1024)
			spare -= entry->last + 1U - (entry->first < 1024 ? 1024 : entry->first);
	}
	return spare;
}

/* A rule with a port range matches only TCP and UDP; a later one without a range is taken to be for the rest. */
static unsigned pool4_check_shared_ports(const struct pool4_check *check, const struct pool4_entry *entry,
					 const char *text)
{
	const char *owner = pool4_owner(check, entry);
	const bool below = entry->first - 1024 > 65535 - entry->last;
	bool ranged = false;

	if (owner && check->instance->automatic &&
	    pool4_count_spare_ports(check, pool4_address(entry)) >= CHECK_FEW_PORTS)
		return 0;
	for (const struct nft_snat *rule = check->rules; rule < check->rules + check->rule_count; rule++) {
		if (rule->address ? !pool4_contains(entry, rule->address)
				  : !owner || !nft_snat_matches_device(rule, owner))
			continue;
		ranged |= rule->first != 0;
		if (rule->first ? rule->first > entry->last || rule->last < entry->first : ranged)
			continue;
		printf("instance %s: IPv4 source NAT also assigns ports %u-%u of %s, so flows can collide: ",
		       check->instance->name, entry->first, entry->last, text);
		if (entry->first <= 1024 && entry->last == 65535)
			printf("give pool4 only the ports 61000-65535 and source NAT the rest\n");
		else
			printf("put this rule first: oifname %s meta l4proto { tcp, udp } masquerade to :%d-%d\n",
			       owner ? owner : check->uplink, below ? 1024 : entry->last + 1,
			       below ? entry->first - 1 : 65535);
		return 1;
	}
	return 0;
}

/* Packets that the hooks translate have no IPv4 conntrack entry, so masquerading skips them. */
static unsigned pool4_check_private(const struct pool4_check *check, const struct pool4_entry *entry, const char *text)
{
	const char *name = check->instance->name;

	if (!prefix4_is_private(pool4_address(entry)) || pool4_owner(check, entry) || !check->uplink[0])
		return 0;
	for (size_t i = 0; i < check->rule_count; i++) {
		if (!nft_snat_matches_device(&check->rules[i], check->uplink))
			continue;
		printf("instance %s: pool4 %s is private, and source NAT on %s does not apply to translated packets: "
		       "remove the entry, and the instance uses the address of %s (nat64ctl pool4 remove %s %s %u-%u)\n",
		       name, text, check->uplink, check->uplink, name, text, entry->first, entry->last);
		return 1;
	}
	return 0;
}

static unsigned pool4_check_device_route(const struct pool4_check *check, const struct pool4_entry *entry,
					 const char *text)
{
	const char *device = check->instance->device;

	if (way4(check->route, 0, 0, pool4_address(entry)).device == if_nametoindex(device)) {
		/* Only a note: an upstream router or iptables-legacy may do the source NAT. */
		if (prefix4_is_private(pool4_address(entry)) && !check->rule_count)
			printf("note: instance %s: pool4 %s is private, and nftables has no source NAT: to reach the "
			       "Internet, add to a postrouting chain: ip saddr %s masquerade\n",
			       check->instance->name, text, text);
		return 0;
	}
	if (pool4_owner(check, entry))
		printf("instance %s: pool4 %s has an address of this router, which cannot be routed into %s: "
		       "use a private address and masquerading, or hooks=1\n",
		       check->instance->name, text, device);
	else
		printf("instance %s: pool4 %s is not routed into %s: ip route add %s dev %s\n", check->instance->name,
		       text, device, text, device);
	return 1;
}

static unsigned pool4_check_transit(const struct pool4_check *check, const struct pool4_entry *entry, const char *text)
{
	const char *owner = pool4_owner(check, entry);

	if (owner) {
		printf("instance %s: pool4 %s has an address of %s, which IPv4 rejects as a source in transit mode: "
		       "use unused addresses and masquerading\n",
		       check->instance->name, text, owner);
		return 1;
	}
	if (way4(check->route, 0, 0, pool4_address(entry)).device != if_nametoindex("lo"))
		printf("note: instance %s: pool4 %s is not routed to lo, so routing rules and the router's own replies can "
		       "miss it: set lo up and reload the configuration\n",
		       check->instance->name, text);
	return 0;
}

/* One address whose ports start above the local port range: the form of an entry for the router's own address. */
static bool pool4_was_own(const struct pool4_check *check)
{
	const struct pool4_entry *entry = &check->entries.entry[0].pool4;
	unsigned long low, high;

	if (check->entries.count != 1 || entry->prefix.length != 32 || !check_read_local_ports(&low, &high))
		return false;
	return entry->first > high && !pool4_owner(check, entry);
}

static void pool4_note_addresses(const struct pool4_check *check)
{
	unsigned addresses = 0;

	for (size_t i = 0; i < check->entries.count; i++)
		addresses += 1U << (32 - check->entries.entry[i].pool4.prefix.length);
	if (addresses < FEW_BLOCKS)
		printf("note: instance %s: with address-per-host, pool4 serves at most %u IPv6 addresses at a time: "
		       "use a larger prefix, such as a /18\n",
		       check->instance->name, addresses);
}

static void pool4_note_blocks(const struct pool4_check *check)
{
	const struct own *instance = check->instance;
	uint64_t blocks = 0;

	if (instance->address_per_host) {
		pool4_note_addresses(check);
		return;
	}
	if (instance->subscriber_length <= 64 || instance->block_size <= 16)
		return;
	for (size_t i = 0; i < check->entries.count; i++) {
		const struct pool4_entry *entry = &check->entries.entry[i].pool4;

		blocks += (uint64_t)((unsigned)(entry->last - entry->first) / instance->block_size + 1)
			  << (32 - entry->prefix.length);
	}
	if (blocks < FEW_BLOCKS)
		printf("note: instance %s: pool4 has %u port blocks and so serves at most %u IPv6 addresses at a time: "
		       "create the instance with block-size=16 or subscriber-length=64\n",
		       instance->name, (unsigned)blocks, (unsigned)blocks);
}

static unsigned pool4_check_entries(struct keel_netlink *kernel, const struct pool4_check *check)
{
	const struct own *instance = check->instance;
	const bool was_own = instance->hooks && !instance->transit && pool4_was_own(check);
	char text[PREFIX_TEXT];
	unsigned found = 0, unanswered;

	for (size_t i = 0; i < check->entries.count; i++) {
		const struct pool4_entry *entry = &check->entries.entry[i].pool4;

		prefix4_show(&entry->prefix.address, entry->prefix.length, text);
		if (instance->transit)
			found += pool4_check_transit(check, entry, text);
		else if (instance->hooks)
			found += pool4_check_shared_ports(check, entry, text) + pool4_check_private(check, entry, text);
		else if (instance->device[0])
			found += pool4_check_device_route(check, entry, text);
	}
	pool4_note_blocks(check);
	check_marks(instance);
	unanswered = check_arp(kernel, instance->name, was_own);
	if (was_own && !unanswered)
		printf("note: instance %s: pool4 %s is not an address of this router; if it was before a new lease, remove "
		       "it (nat64ctl pool4 remove): an instance without a pool4 follows the lease\n",
		       instance->name, text);
	return found + unanswered;
}

/* The hooks take every packet to pool6, even one for the router itself. */
static void pool6_note_local(const struct own *instance, const struct ifaddrs *addresses)
{
	for (const struct ifaddrs *own = addresses; own; own = own->ifa_next) {
		const struct sockaddr_in6 *address = (const void *)own->ifa_addr;

		if (!address || address->sin6_family != AF_INET6)
			continue;
		if (memcmp(&address->sin6_addr, &instance->pool6, instance->length / 8) != 0)
			continue;
		printf("note: instance %s: pool6 contains an address of %s, which hosts then cannot reach: choose an "
		       "unused prefix\n",
		       instance->name, own->ifa_name);
		return;
	}
}

unsigned check_pool4(struct keel_netlink *kernel, const struct own *instance)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct pool4_check check = { .instance = instance, .route = keel_rtnetlink_open() };
	const bool automatic = instance->automatic && instance->hooks && !instance->failover && !instance->transit;
	unsigned found = 1;

	if (!check.route || getifaddrs(&check.addresses) ||
	    entries_read_pool4(kernel, instance->name, &check.entries, &error)) {
		printf("instance %s: cannot read its pool4 or the router's addresses: %s\n", instance->name,
		       error.len ? keel_buffer_text(&error) : strerror(errno));
	} else if (!check.entries.count && automatic) {
		if_indextoname(way4(check.route, 0, 0, WAY4_ANY_GLOBAL_ADDRESS).device, check.uplink);
		found = check_uplink(kernel, instance, check.addresses, check.uplink);
	} else if (!check.entries.count) {
		printf("instance %s has no pool4 and translates nothing: nat64ctl pool4 add %s PREFIX\n",
		       instance->name, instance->name);
	} else {
		if_indextoname(way4(check.route, 0, 0, WAY4_ANY_GLOBAL_ADDRESS).device, check.uplink);
		check_carrier(instance, check.addresses, check.uplink);
		check.rule_count = nft_snat_list(check.rules);
		found = pool4_check_entries(kernel, &check);
	}
	if (instance->hooks)
		pool6_note_local(instance, check.addresses);
	if (instance->hooks && (automatic || check.entries.count))
		found += check_bypass(instance, &check.entries, check.uplink);
	free(check.entries.entry);
	freeifaddrs(check.addresses);
	nl_socket_free(check.route);
	return found;
}
