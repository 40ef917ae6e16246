// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/hazard.h"

#include <stdio.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/networks.h"
#include "tools/lib/keel/size.h"

#define MAPPED_BITS 96
#define NETWORK_SIZE (INET6_ADDRSTRLEN + sizeof("[]/128"))

/* The shortest prefixes of a public network. */
struct prefix_limit {
	unsigned ipv4, ipv6;
};

/* No single organisation uses a larger network. */
static const struct prefix_limit possible_prefixes = { .ipv4 = 12, .ipv6 = 19 };
/* A larger network than a university's usually belongs to a provider, and all its customers could relay. */
static const struct prefix_limit usual_prefixes = { .ipv4 = 16, .ipv6 = 32 };

static const char *value_get(const json_t *active, const char *name)
{
	return json_string_value(json_object_get(active, name)) ?: "";
}

/* Counts an IPv4 network's prefix in its IPv4-mapped form. */
static unsigned long prefix_bits(const char *network)
{
	const char *slash = strchr(network, '/');

	if (!slash)
		return 128;
	return strtoul(slash + 1, NULL, 10) + (strchr(network, ':') ? 0 : MAPPED_BITS);
}

/* Knows only those private networks that are larger than the limits above. */
static bool network_is_private(const struct in6_addr *address, unsigned long bits)
{
	static char *const networks[] = { "10.0.0.0/8",    "100.64.0.0/10", "127.0.0.0/8", "172.16.0.0/12",
					  "198.18.0.0/15", "fc00::/7",      "fe80::/10" };

	for (size_t i = 0; i < KEEL_COUNT(networks); i++) {
		KEEL_CLEANUP(keel_networks_free) struct keel_networks one = { 0 };

		keel_networks_parse((char *const[]){ networks[i], NULL }, &one, "", NULL);
		if (bits >= prefix_bits(networks[i]) && keel_networks_contain(&one, address))
			return true;
	}
	return false;
}

static bool network_exceeds(const char *network, const struct prefix_limit *limit)
{
	const struct in6_addr address = keel_networks_address_parse(network);
	const unsigned long bits = prefix_bits(network);
	const unsigned long least = IN6_IS_ADDR_V4MAPPED(&address) ? MAPPED_BITS + limit->ipv4 : limit->ipv6;

	return bits < least && !network_is_private(&address, bits);
}

/* Returns whether a relay network exceeds the limit; 'network' then has the first that does. */
static bool relay_find(const json_t *active, const struct prefix_limit *limit, char network[NETWORK_SIZE])
{
	const char *rest = value_get(active, "smtp.relay_networks");

	while (*rest) {
		const size_t len = strcspn(rest, ", ");

		snprintf(network, NETWORK_SIZE, "%.*s", (int)len, rest);
		rest += len + strspn(rest + len, ", ");
		if (network_exceeds(network, limit))
			return true;
	}
	return false;
}

static json_t *relay_examine(const json_t *active)
{
	char network[NETWORK_SIZE];

	if (!relay_find(active, &possible_prefixes, network))
		return NULL;
	return json_sprintf("smtp.relay_networks has %s, so the site is an open relay that spammers can use: list only "
			    "your own hosts",
			    network);
}

static json_t *wide_relay_examine(const json_t *active)
{
	char network[NETWORK_SIZE];

	if (relay_find(active, &possible_prefixes, network) || !relay_find(active, &usual_prefixes, network))
		return NULL;
	return json_sprintf("smtp.relay_networks has %s, so every host of that large public network can send mail "
			    "without a login: if it belongs to a provider, list only your own hosts",
			    network);
}

static json_t *quota_examine(const json_t *active)
{
	uint64_t bytes;

	if (keel_size_parse(value_get(active, "quota.default"), 'B', &bytes) || !hazard_quota_is_tiny(bytes))
		return NULL;
	return json_sprintf("quota.default stops mail, since " HAZARD_QUOTA_FORMAT, bytes);
}

static bool passwords_are_off(const json_t *active)
{
	return !strcmp(value_get(active, "auth.own_password"), "never");
}

/* 'setting' is the one that a way of logging in needs besides the issuer. */
static bool provider_is_set(const json_t *active, const char *setting)
{
	return *value_get(active, "oauth.issuer") && *value_get(active, setting);
}

static json_t *logins_examine(const json_t *active)
{
	if (!passwords_are_off(active))
		return NULL;
	if (provider_is_set(active, "oauth.audience") || provider_is_set(active, "oauth.web_client_id"))
		return NULL;
	return json_string("auth.own_password is never, but single sign-on is not set up, so users and administrators "
			   "cannot log in, except with an application password: set oauth.issuer, oauth.audience and "
			   "oauth.web_client_id, or allow passwords");
}

static json_t *web_logins_examine(const json_t *active)
{
	if (!passwords_are_off(active))
		return NULL;
	if (!provider_is_set(active, "oauth.audience") || provider_is_set(active, "oauth.web_client_id"))
		return NULL;
	return json_string("auth.own_password is never, but oauth.web_client_id is empty, so the console and the "
			   "portal accept no login: set that client, or use the value web");
}

static const struct hazard {
	const char *setting;
	json_t *(*examine)(const json_t *active); /* returns the text of the warning, or NULL */
	bool may_be_wanted;
} hazards[] = {
	{ .setting = "smtp.relay_networks", .examine = relay_examine },
	{ .setting = "smtp.relay_networks", .examine = wide_relay_examine, .may_be_wanted = true },
	{ .setting = "quota.default", .examine = quota_examine },
	{ .setting = "auth.own_password", .examine = logins_examine },
	{ .setting = "auth.own_password", .examine = web_logins_examine, .may_be_wanted = true },
};

static void warning_append(json_t *warnings, const struct hazard *hazard, json_t *text)
{
	json_array_append_new(warnings,
			      json_pack("{s:s, s:O, s:b}", "setting", hazard->setting, "text", text, "unsafe", true));
}

json_t *hazards_find(const json_t *active)
{
	json_t *warnings = json_array();

	for (const struct hazard *hazard = hazards; hazard < hazards + KEEL_COUNT(hazards); hazard++) {
		json_auto_t *text = hazard->examine(active);

		if (text && !hazard->may_be_wanted)
			warning_append(warnings, hazard, text);
	}
	return warnings;
}

json_t *hazards_of_change(const json_t *before, const json_t *after, const char *name)
{
	json_t *warnings = json_array();

	for (const struct hazard *hazard = hazards; hazard < hazards + KEEL_COUNT(hazards); hazard++) {
		json_auto_t *earlier = hazard->examine(before), *text = hazard->examine(after);

		if (text && (!earlier || !strcmp(name, hazard->setting)))
			warning_append(warnings, hazard, text);
	}
	return warnings;
}
