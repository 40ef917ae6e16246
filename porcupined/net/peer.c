// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/net/peer.h"

#include "porcupined/net/loop.h"

struct origin peer_identify(const struct rules *rules, const struct sockaddr *address, bool via_local)
{
	struct origin origin = origin_identify(rules, address);

	origin.local &= via_local;
	return origin;
}

struct origin peer_identify_ticket(const struct rules *rules, const struct connection_ticket *ticket)
{
	/* 100::1 is for discarded traffic (RFC 6666), so no real client shares the webmail's limits. */
	static const struct origin webmail = { .client.s6_addr = { 1, [15] = 1 }, .key = 1 };

	return ticket->is_webmail ? webmail : peer_identify(rules, &ticket->peer.any, true);
}

bool peer_is_exempt(const struct rules *rules, const struct origin *origin)
{
	if (origin->local && rules->settings.exempt_loopback)
		return true;
	return origin_is_trusted(rules, &origin->address);
}

void peer_request_complete(struct capacity_request *request, const struct rules *rules, bool has_login)
{
	/* Any client of SMTP can have a spool file opened. */
	request->descriptors = has_login || request->trusted ? 1 : 2;
	request->now = loop_monotonic_ms();
	request->total_max = rules->settings.connections;
	request->client_max = request->trusted ? 0 : rules->settings.connections_per_address;
	request->reserved = rules->settings.reserved_connections;
}

struct in6_addr peer_waiting_client(struct in6_addr client)
{
	for (size_t i = 0; i < sizeof(client.s6_addr); i++)
		client.s6_addr[i] ^= 0xff;
	return client;
}
