// SPDX-License-Identifier: GPL-2.0-or-later
/* Router advertisements take precedence over DNS, which is queried only while they offer no prefix. */
#include <sys/param.h>

#include "tools/nat64ctl/clat/core/clat.h"

#define SECOND UINT64_C(1000)
#define SOLICIT_DELAY_MIN (4 * SECOND) /* RFC 7559 2 */
#define SOLICIT_DELAY_MAX (3600 * SECOND)
#define QUERY_DELAY_MAX (64 * SECOND)
#define REFRESH_EARLY_SECONDS 10 /* RFC 7050 3: before the record expires */
#define REFRESH_SECONDS_MIN 5
#define REFRESH_SECONDS_MAX 3600

void clat_discovery_init(struct clat_discovery *discovery, uint64_t now)
{
	/* The first query waits for the answer to the solicitation, which may name the prefix or the servers. */
	*discovery = (struct clat_discovery){
		.solicit_at = now, .solicit_delay = SOLICIT_DELAY_MIN, .query_at = now + SECOND, .query_delay = SECOND
	};
}

static void clat_discovery_expire(struct clat_discovery *discovery, uint64_t now)
{
	size_t offers = 0, servers = 0;

	for (size_t i = 0; i < discovery->offers; i++)
		if (discovery->offer[i].expiry > now)
			discovery->offer[offers++] = discovery->offer[i];
	for (size_t i = 0; i < discovery->servers; i++)
		if (discovery->server[i].expiry > now)
			discovery->server[servers++] = discovery->server[i];
	discovery->offers = offers;
	discovery->servers = servers;
}

static struct clat_offer *clat_discovery_find_offer(struct clat_discovery *discovery, const struct in6_addr *router,
						    const struct clat_prefix *prefix)
{
	for (size_t i = 0; i < discovery->offers; i++)
		if (IN6_ARE_ADDR_EQUAL(&discovery->offer[i].router, router) &&
		    clat_prefix_equal(&discovery->offer[i].prefix, prefix))
			return &discovery->offer[i];
	return NULL;
}

static void clat_discovery_update_offers(struct clat_discovery *discovery, const struct clat_advert *advert,
					 uint64_t now)
{
	bool replaces = false;

	/* A reconfigured router often announces its new prefix without withdrawing the old one. */
	for (size_t i = 0; i < advert->prefixes; i++)
		replaces |= advert->prefix[i].lifetime > 0;
	for (size_t i = 0; i < discovery->offers && replaces; i++)
		if (IN6_ARE_ADDR_EQUAL(&discovery->offer[i].router, &advert->router))
			discovery->offer[i].expiry = now;
	for (size_t i = 0; i < advert->prefixes; i++) {
		struct clat_offer *offer =
			clat_discovery_find_offer(discovery, &advert->router, &advert->prefix[i].prefix);

		if (offer)
			offer->expiry = now + advert->prefix[i].lifetime * SECOND;
	}
	clat_discovery_expire(discovery, now);
	for (size_t i = 0; i < advert->prefixes && discovery->offers < CLAT_PREFIXES_MAX; i++)
		if (advert->prefix[i].lifetime &&
		    !clat_discovery_find_offer(discovery, &advert->router, &advert->prefix[i].prefix))
			discovery->offer[discovery->offers++] =
				(struct clat_offer){ advert->router, advert->prefix[i].prefix,
						     now + advert->prefix[i].lifetime * SECOND };
}

static void clat_discovery_update_server(struct clat_discovery *discovery, const struct in6_addr *address,
					 uint32_t lifetime, uint64_t now)
{
	size_t i = 0;

	while (i < discovery->servers && !IN6_ARE_ADDR_EQUAL(&discovery->server[i].address, address))
		i++;
	if (i == discovery->servers) {
		if (!lifetime || i == CLAT_SERVERS_MAX)
			return;
		discovery->servers++;
		discovery->query_at = MIN(discovery->query_at, now + SECOND);
		discovery->query_delay = SECOND;
	}
	discovery->server[i] = (struct clat_server){ *address, now + lifetime * SECOND };
	clat_discovery_expire(discovery, now);
}

void clat_discovery_advert(struct clat_discovery *discovery, const struct clat_advert *advert, uint64_t now)
{
	discovery->solicit_at = CLAT_NEVER;
	clat_discovery_update_offers(discovery, advert, now);
	for (size_t i = 0; i < advert->servers; i++)
		clat_discovery_update_server(discovery, &advert->server[i].address, advert->server[i].lifetime, now);
}

void clat_discovery_fail(struct clat_discovery *discovery, uint64_t now)
{
	discovery->querying = false;
	discovery->query_at = MIN(discovery->query_at, now + discovery->query_delay);
	discovery->query_delay = MIN(discovery->query_delay * 2, QUERY_DELAY_MAX);
}

void clat_discovery_answer(struct clat_discovery *discovery, const struct in6_addr *records, size_t count, uint32_t ttl,
			   uint64_t now)
{
	const uint32_t refresh = MAX(ttl, REFRESH_SECONDS_MIN + REFRESH_EARLY_SECONDS) - REFRESH_EARLY_SECONDS;
	struct clat_prefix chosen = { 0 }, prefix;

	/* Servers rotate their records, so the prefix in use stays as long as the answer has it. */
	for (size_t i = 0; i < count; i++)
		if (clat_prefix_extract(&records[i], &prefix) &&
		    (!chosen.length || clat_prefix_equal(&prefix, &discovery->resolved)))
			chosen = prefix;
	discovery->resolved = chosen;
	if (!chosen.length) {
		clat_discovery_fail(discovery, now);
		return;
	}
	discovery->querying = false;
	discovery->query_at = MIN(discovery->query_at, now + MIN(refresh, REFRESH_SECONDS_MAX) * SECOND);
	discovery->query_delay = SECOND;
}

unsigned clat_discovery_step(struct clat_discovery *discovery, uint64_t now)
{
	unsigned actions = 0;

	clat_discovery_expire(discovery, now);
	if (now >= discovery->solicit_at) {
		actions |= CLAT_SOLICIT;
		discovery->solicit_at = now + discovery->solicit_delay;
		discovery->solicit_delay = MIN(discovery->solicit_delay * 2, SOLICIT_DELAY_MAX);
	}
	if (discovery->offers) {
		discovery->resolved = (struct clat_prefix){ 0 };
		discovery->query_at = now;
		discovery->query_delay = SECOND;
	} else if (!discovery->querying && now >= discovery->query_at) {
		actions |= CLAT_QUERY;
		discovery->querying = true;
		discovery->query_at = CLAT_NEVER;
	}
	return actions;
}

uint64_t clat_discovery_deadline(const struct clat_discovery *discovery)
{
	uint64_t deadline = discovery->solicit_at;

	if (!discovery->offers && !discovery->querying)
		deadline = MIN(deadline, discovery->query_at);
	for (size_t i = 0; i < discovery->offers; i++)
		deadline = MIN(deadline, discovery->offer[i].expiry);
	return deadline;
}

struct clat_prefix clat_discovery_prefix(const struct clat_discovery *discovery)
{
	return discovery->offers ? discovery->offer[0].prefix : discovery->resolved;
}
