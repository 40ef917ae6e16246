// SPDX-License-Identifier: GPL-2.0-or-later
/* The nodes' addresses and their reverse names. */
#include <stdio.h>

#include "porcupined/admin/domain/zone/check.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/networks.h"

#define STRAY_REMEDY "remove that record, unless it leads here"

static const char *address_type(const char *address)
{
	return strchr(address, ':') ? "AAAA" : "A";
}

static bool host_is_of_site(const struct site *site, const char *host)
{
	return zone_contains(site->exchangers, host) || zone_contains(site->hosts, host);
}

enum zone_target zone_target_classify(struct zone_check *check, const char *host)
{
	json_auto_t *addresses = NULL;

	if (host_is_of_site(&check->facts->site, host))
		return ZONE_TARGET_OURS;
	if (!*host)
		return ZONE_TARGET_MISSING;
	addresses = zone_lookup_addresses(check->answers, host);
	if (!addresses)
		return ZONE_TARGET_UNKNOWN;
	if (!json_array_size(addresses))
		return ZONE_TARGET_MISSING;
	if (zone_intersects(addresses, check->addresses))
		return ZONE_TARGET_OURS;
	return check->addresses_unknown ? ZONE_TARGET_UNKNOWN : ZONE_TARGET_OTHER;
}

bool zone_target_report_stray(struct zone_check *check, const char *host)
{
	json_auto_t *addresses = zone_lookup_addresses(check->answers, host);
	const char *address;

	if (check->addresses_unknown)
		return false;
	ZONE_EACH(addresses, address) {
		if (zone_contains(check->addresses, address) || zone_contains(check->strays, address))
			continue;
		zone_report(check, ZONE_WARNING, "%s also has %s, which is not an address of a node: " STRAY_REMEDY,
			    host, address);
		return true;
	}
	return false;
}

void zone_target_note_alias(struct zone_check *check, const char *host, bool needed)
{
	const struct site *site = &check->facts->site;
	json_auto_t *addresses = zone_lookup_addresses(check->answers, host);
	json_auto_t *own = zone_lookup_addresses(check->answers, check->facts->hostname), *shared = NULL;

	if (host_is_of_site(site, host) || json_object_get(check->tls_names, host))
		return;
	if (!zone_contains(site->exchangers, site_host(site, 0)))
		shared = zone_lookup_addresses(check->answers, site_host(site, 0));
	if (!zone_intersects(addresses, own) && !zone_intersects(addresses, shared))
		return;
	json_object_set_new(check->tls_names, host, json_boolean(needed));
	json_array_append_new(check->aliases, json_string(host));
}

/* ---- A and AAAA ---- */

/* The clients' host may be a load balancer or a translator, but hardly beside nodes in the same address family. */
static bool shared_address_is_stray(struct zone_check *check, const char *host, const char *address)
{
	if (check->addresses_unknown || zone_contains(check->addresses, address))
		return false;
	return zone_intersects(zone_lookup(check->answers, address_type(address), host), check->addresses);
}

/* A machine with a private source in the address's family is behind NAT, and any address may be its router's. */
static bool own_address_is_stray(const struct zone_facts *facts, const char *address)
{
	bool is_public = false;
	const char *source;

	if (facts->site.hostname_is_shared || zone_contains(facts->own_addresses, address))
		return false;
	ZONE_EACH(facts->own_sources, source) {
		if (!zone_address_is_private(source))
			is_public = true;
		else if (!strcmp(address_type(source), address_type(address)))
			return false;
	}
	return is_public;
}

/* Returns false if the address is not the site's. If the name has no other, it may be a router's, and counts. */
static bool own_address_check(struct zone_check *check, json_t *addresses, const char *address)
{
	zone_report(check, ZONE_WARNING,
		    "%s is not an address of this machine, so mail may reach another server: " STRAY_REMEDY, address);
	if (!zone_intersects(addresses, check->facts->own_addresses))
		return true;
	json_array_append_new(check->strays, json_string(address));
	return false;
}

static void host_report_missing(struct zone_check *check, json_t *candidates)
{
	const char *address;

	zone_report(check, ZONE_ERROR, "no A or AAAA record: publish its public address (behind NAT, the router's)");
	ZONE_EACH(candidates, address)
		if (!zone_address_is_private(address))
			zone_fix(check, address_type(address), json_string(address));
}

/* A private source is translated to an address that only DNS can tell. */
static void sources_check(struct zone_check *check, json_t *addresses)
{
	const struct zone_facts *facts = check->facts;
	const char *source;

	if (*facts->smarthost || json_array_size(facts->route_sources))
		return;
	ZONE_EACH(facts->own_sources, source) {
		if (zone_address_is_private(source) || zone_contains(addresses, source))
			continue;
		zone_report(check, ZONE_WARNING, "this node sends from %s, which is not an address of its name",
			    source);
		zone_fix(check, address_type(source), json_string(source));
		json_object_set_new(check->senders, source, json_string(facts->hostname));
	}
}

static void host_check(struct zone_check *check, const char *host, bool is_node)
{
	const bool is_self = !strcmp(host, check->facts->hostname);
	json_auto_t *addresses = NULL;
	const char *address;

	zone_select(check, "", host);
	if (!site_host_is_full(host)) {
		zone_report(check, ZONE_ERROR, "not a full host name: set hostname in porcupined.conf, and reload");
		return;
	}
	if (is_self || !is_node)
		json_object_set_new(check->tls_names, host, json_true());
	addresses = zone_lookup_addresses(check->answers, host);
	if (!addresses) {
		check->addresses_unknown = true;
		zone_report_unknown(check, host);
		return;
	}
	if (!json_array_size(addresses)) {
		json_t *own = is_self ? check->facts->own_sources : NULL;

		host_report_missing(check, is_node ? own : check->addresses);
		return;
	}
	ZONE_EACH(addresses, address) {
		if (!is_node && shared_address_is_stray(check, host, address)) {
			zone_report(check, ZONE_WARNING, "%s is not an address of a node: " STRAY_REMEDY, address);
			continue;
		}
		if (zone_address_is_private(address)) {
			zone_report(check, ZONE_WARNING,
				    "%s is a private address; if other sites see another, set queue.dns to a resolver "
				    "with their view",
				    address);
			continue;
		}
		if (!is_self || !own_address_is_stray(check->facts, address))
			zone_report(check, ZONE_OK, "%s", address);
		else if (!own_address_check(check, addresses, address))
			continue;
		if (is_node)
			json_object_set_new(check->senders, address, json_string(host));
	}
	ZONE_EACH(addresses, address)
		if (!zone_contains(check->strays, address))
			json_array_append_new(check->addresses, json_string(address));
	if (is_self)
		sources_check(check, addresses);
}

void zone_check_addresses(struct zone_check *check)
{
	const struct zone_facts *facts = check->facts;
	json_auto_t *sources = json_object();
	const char *host, *source;

	ZONE_EACH(facts->site.exchangers, host)
		host_check(check, host, true);
	ZONE_EACH(facts->site.hosts, host)
		if (!zone_contains(facts->site.exchangers, host))
			host_check(check, host, false);
	ZONE_EACH(facts->route_sources, source)
		if (!zone_address_is_private(source))
			json_object_set_new(sources, source, json_string(""));
	if (json_object_size(sources)) {
		json_object_update_existing(sources, check->senders);
		json_object_clear(check->senders);
		json_object_update(check->senders, sources);
	}
}

/* ---- PTR ---- */

static const char *reverse_select(struct zone_check *check, const char *text)
{
	const struct in6_addr address = keel_networks_address_parse(text);
	const uint8_t *bytes = address.s6_addr;
	char labels[65];

	if (IN6_IS_ADDR_V4MAPPED(&address)) {
		snprintf(labels, sizeof(labels), "%u.%u.%u.%u.", bytes[15], bytes[14], bytes[13], bytes[12]);
		return zone_select(check, labels, "in-addr.arpa");
	}
	for (size_t i = 0; i < 16; i++)
		snprintf(labels + 4 * i, 5, "%x.%x.", bytes[15 - i] & 15, bytes[15 - i] >> 4);
	return zone_select(check, labels, "ip6.arpa");
}

/* Receivers require a name that leads back to the address, and prefer the one in EHLO. */
static void ptr_check(struct zone_check *check, const char *address, const char *host)
{
	json_t *names = zone_lookup(check->answers, "PTR", reverse_select(check, address));
	const char *name, *confirmed = NULL, *unanswered = names ? NULL : address;

	ZONE_EACH(names, name) {
		json_t *forward = zone_lookup(check->answers, address_type(address), name);

		if (!forward)
			unanswered = name;
		if (!zone_contains(forward, address))
			continue;
		if (!*host || zone_contains(check->facts->site.exchangers, name)) {
			zone_report(check, ZONE_OK, "%s", name);
			return;
		}
		confirmed = name;
	}
	if (unanswered) {
		zone_report_unknown(check, unanswered);
		return;
	}
	if (confirmed)
		zone_report(check, ZONE_WARNING, "%s is named %s, not %s; its provider sets this record", address,
			    confirmed, host);
	else if (json_array_size(names))
		zone_report(check, ZONE_ERROR, "%s is named %s, which does not have that address", address,
			    json_string_value(json_array_get(names, 0)));
	else
		zone_report(check, ZONE_ERROR, "%s has no PTR record; its provider sets this record", address);
	if (*host && !zone_contains(names, host))
		zone_fix(check, "PTR", json_sprintf("%s.", host));
}

void zone_check_ptr(struct zone_check *check)
{
	const char *address;
	json_t *host;

	if (*check->facts->smarthost) {
		zone_report(check, ZONE_OK, "not needed: mail leaves through %s", check->facts->smarthost);
		return;
	}
	json_object_foreach(check->senders, address, host)
		ptr_check(check, address, json_string_value(host));
}
