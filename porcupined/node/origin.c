// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/origin.h"

#include <arpa/inet.h>

static bool address_is_translated(const struct rules *rules, const struct in6_addr *address)
{
	if (!keel_networks_contain(&rules->nat64, address))
		return false;
	/* Milters trust the loopback network, from which no translator forwards. */
	return keel_networks_client(address, &rules->nat64).s6_addr[12] != IN_LOOPBACKNET;
}

struct origin origin_identify(const struct rules *rules, const struct sockaddr *peer)
{
	struct origin origin = { .address = keel_networks_address(peer) };

	origin.local = keel_endpoint_peer(peer, origin.text, &origin.key);
	origin.client = keel_networks_client(&origin.address, &rules->nat64);
	if (IN6_IS_ADDR_V4MAPPED(&origin.client))
		origin.key = (uint64_t)0xffff << 48 | origin.client.s6_addr32[3];
	if (address_is_translated(rules, &origin.address))
		inet_ntop(AF_INET, &origin.client.s6_addr32[3], origin.text, sizeof(origin.text));
	return origin;
}

bool origin_is_trusted(const struct rules *rules, const struct in6_addr *address)
{
	const struct in6_addr client = keel_networks_client(address, &rules->nat64);

	if (keel_networks_contain(&rules->trusted, address))
		return true;
	return address_is_translated(rules, address) && keel_networks_contain(&rules->trusted, &client);
}
