// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/inbound/verification/listing.h"

#include <arpa/inet.h>
#include <stdio.h>

#include "porcupined/filter/origin/answers.h"
#include "porcupined/front/inbound/smtp_trace.h"
#include "porcupined/node/dns/block_zone.h"

bool listing_is_wanted(const struct incoming *in)
{
	char *const *names = in->c->rules->settings.junk_block_lists;

	return names && *names;
}

static bool address_is_exempt(const struct verify_rules *rules, const struct in6_addr *address)
{
	return keel_networks_contain(&rules->exempt_networks, address) ||
	       keel_networks_contain(&rules->gateways, address);
}

bool listing_client_format(const struct verification *verification, char out[INET6_ADDRSTRLEN])
{
	const struct in6_addr peer = keel_networks_address_parse(verification->origin.address);
	const struct in6_addr embedded = keel_networks_client(&peer, &verification->in->c->rules->nat64);
	const struct in6_addr *client = IN6_IS_ADDR_V4MAPPED(&embedded) ? &embedded : &peer;

	/* A gateway has not named its client. */
	if (IN6_IS_ADDR_UNSPECIFIED(client))
		return false;
	if (address_is_exempt(verification->rules, &peer) || address_is_exempt(verification->rules, client))
		return false;
	inet_ntop(AF_INET6, client, out, INET6_ADDRSTRLEN);
	return !zone_address_is_private(out);
}

void listing_find(struct verification *verification)
{
	struct incoming *in = verification->in;
	char client[INET6_ADDRSTRLEN];
	const char *found;

	if (!listing_is_wanted(in) || !listing_client_format(verification, client))
		return;
	found = json_string_value(json_array_get(zone_lookup(verification->round.answers, BLOCK_ZONE_TYPE, client), 0));
	/* The session's copy of the name outlasts the table. */
	for (char *const *name = in->c->rules->settings.junk_block_lists; found && *name; name++)
		if (!strcmp(*name, found))
			in->block_list = *name;
}

void listing_apply(struct incoming *in)
{
	size_t n;
	struct envelope_target *targets = envelope_targets(&in->envelope, &n);
	char text[BLOCK_ZONE_LEN_MAX + 128];

	if (!in->block_list || in->refusal)
		return;
	for (size_t i = 0; i < n; i++)
		targets[i].is_suspect = true;
	snprintf(text, sizeof(text), "%s is on the block list %s", in->verification->origin.address, in->block_list);
	smtp_trace_recipients(in, "verified", text);
}
